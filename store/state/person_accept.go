package state

import (
	"cmp"
	"crypto/sha256"
	"slices"
	"strings"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// This file has the ways onto a person's record. The proposer has compared each change with the record, and the command's basis
// proves that the record is still the same.

// changeRecord changes and saves the record of a session's person, if the state keeps it. Call it before the session's own row
// changes, because a record that is not stored yet is derived from those rows.
func (a *applier) changeRecord(s *command.Session, change func(*Record)) error {
	if !KeepsRecords(a, s.Tenant) || IsReauthentication(s) {
		return nil
	}

	record, err := LoadRecord(a, s.Tenant, s.Subject)
	if err != nil {
		return err
	}
	change(record)
	return a.SaveRecord(record)
}

// newEntry returns an entry with the fields that a proposer sets.
func (a *applier) newEntry(s *command.Session, change *command.PersonChange, people uint32) (*command.PersonEntry, error) {
	from := change.Entry
	isFace := from.GetFace() == "" || from.Face == FacePortrait || (from.Face == FaceSelfie && GivesFace(s))
	isDisplacing := change.ReplacesFace || len(change.EarlierHolders) > 0
	switch {
	case len(from.GetSealed()) == 0 || from.Session != s.Id || !isFace || !areIndexes(from.Documents):
		return nil, rule.Refuse(Malformed)
	case IsMonitoring(s) || IsReauthentication(s), len(change.EarlierHolders) > MaxHeld:
		return nil, rule.Refuse(Malformed)
	case isDisplacing && (people < twoPeople || HasWallet(s)):
		return nil, rule.Refuse(Malformed)
	}

	return &command.PersonEntry{
		Sealed:      from.Sealed,
		Documents:   from.Documents,
		Names:       from.Names,
		RestsOnLink: from.RestsOnLink,
		Face:        from.Face,
		AtNs:        a.ProposedAtNs,
		People:      people,
		TakenFrom:   change.EarlierHolders,
	}, nil
}

func areIndexes(all [][]byte) bool {
	return !slices.ContainsFunc(all, func(index []byte) bool { return len(index) != sha256.Size })
}

// acceptByRules puts a session that the rules have approved on the record.
func (a *applier) acceptByRules(s *command.Session, p *command.Complete) (err error) {
	if p.Outcome != Approved || IsReauthentication(s) || !KeepsRecords(a, s.Tenant) {
		return nil
	}

	var entry *command.PersonEntry
	if p.Change != nil {
		if entry, err = a.newEntry(s, p.Change, 0); err != nil {
			return err
		}
	}
	return a.changeRecord(s, func(r *Record) {
		if entry == nil { // its proposer had yet to see the finalisation
			r.addDerived(s, nil, nil)
		} else {
			r.add(s, entry)
		}
	})
}

// acceptByVotes puts the changes of a case that has its approvals on the record. It returns the sessions of the earlier holders.
func (a *applier) acceptByVotes(c *command.Case, p *command.DecideCase) (earlier []string, err error) {
	if p.Outcome != Approved || !KeepsRecords(a, c.Tenant) {
		return nil, nil
	}
	followers, err := loadFollowers(a, c)
	if err != nil {
		return nil, err
	}

	answer := earlierHolderOf(Votes(c))
	for _, change := range p.Changes {
		id := change.Entry.GetSession()
		follows := slices.Contains(p.Followers, id) && slices.ContainsFunc(followers, func(f *command.Case) bool { return f.Session == id })
		if id != c.Session && !follows {
			return nil, rule.Refuse(SearchAgain)
		}
		s, err := db.Load[command.Session](a, table.Sessions, table.Key(c.Tenant, id))
		if err != nil {
			return nil, db.CorruptRowError(table.Sessions, table.Key(c.Tenant, id), err)
		}
		entry, err := a.newEntry(s, change, countVotes(Votes(c), Approved))
		if err != nil {
			return nil, err
		}

		// An old portrait of the same person must not cost them the face with which they re-authenticate.
		keepsFaces := answer == EarlierSamePerson && entry.Face != FaceSelfie
		err = a.changeRecord(s, func(r *Record) {
			if change.ReplacesFace && !keepsFaces {
				earlier = append(earlier, r.replaceFaces(answer, change.MatchingSubjects...)...)
			}
			r.add(s, entry)
		})
		if err != nil {
			return nil, err
		}
		if err := a.markStrangers(s, change.Strangers); err != nil {
			return nil, err
		}
		earlier = append(earlier, change.EarlierHolders...)
		earlier = slices.DeleteFunc(earlier, func(other string) bool { return other == id })
	}
	return slices.Compact(slices.Sorted(slices.Values(earlier))), nil
}

// markStrangers notes that some applications show another person than the one who has just become the customer. The rules could not
// know that, because no face was on file.
func (a *applier) markStrangers(customer *command.Session, sessions []string) error {
	if len(sessions) > MaxHeld {
		return rule.Refuse(Malformed)
	}
	for _, id := range sessions {
		s, err := a.loadLiveSession(id)
		if s != nil && s.Marks != nil && s.Subject == customer.Subject && id != customer.Id {
			s.Marks.OtherFace = true
			err = a.SaveSession(s)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// countVotes returns how many people an entry counts for an outcome.
func countVotes(votes []*command.Step, outcome string) (people uint32) {
	for _, vote := range votes {
		if vote.Outcome == outcome {
			people++
		}
	}
	return min(people, twoPeople)
}

// recordApproval does what is left to do for each session that a case approves, also for one that has proposed no change.
func (a *applier) recordApproval(s *command.Session, c *command.Case) error {
	votes := Votes(c)
	if len(votes) == 0 { // its alerts were withdrawn
		return nil
	}

	last := votes[len(votes)-1]
	return a.changeRecord(s, func(r *Record) {
		entry := r.Entry(s.Id)
		isMissing := entry == nil || !IsLive(entry)
		switch {
		case isMissing && !IsOnFile(s) && !IsMonitoring(s): // its proposer had yet to see the finalisation
			r.addDerived(s, c.Steps, last.Weighed)
		case entry.GetFromFile() && entry.RevokedBy > 0 && countVotes(votes, Approved) == twoPeople:
			r.restoreImportedFace(entry)
		}

		if entry = r.Entry(s.Id); entry != nil {
			entry.LookAlikes = addLookAlikes(entry.LookAlikes, last.Weighed)
		}
	})
}

// addLookAlikes adds the subjects that some keys of a vote name.
func addLookAlikes(subjects, weighed []string) []string {
	for _, k := range weighed {
		if subject, is := strings.CutPrefix(k, LookAlikeKey("")); is && !slices.Contains(subjects, subject) {
			subjects = append(subjects, subject)
		}
	}
	return subjects
}

// restoreImportedFace undoes the revocation of a file's entry, unless another face has come since.
func (r *Record) restoreImportedFace(entry *command.PersonEntry) {
	if entry.Face != "" && slices.ContainsFunc(r.Entries, HasFace) {
		entry.ReplacedAs = cmp.Or(entry.ReplacedAs, earlierUnknown)
	}
	entry.RevokedBy = 0
}

// recordFile keeps the one entry of a monitoring record. Its identity stays in the row that rescreening reads.
func (a *applier) recordFile(s *command.Session, change func(*command.PersonEntry)) error {
	if s.AlertsOf != "" || IsApplication(s) {
		return nil
	}

	return a.changeRecord(s, func(r *Record) {
		if r.Entry(s.Id) == nil {
			r.addDerived(s, nil, nil)
		}
		change(r.Entry(s.Id))
	})
}

// recordImportedFace says whether a monitoring record has pictures that two people have vouched for.
func (a *applier) recordImportedFace(s *command.Session, face string) error {
	return a.recordFile(s, func(e *command.PersonEntry) {
		e.Face = face
		e.Documents = s.Marks.GetDocuments()
		e.ReplacedAs = ""
		if !s.Past.GetRevoked() {
			e.RevokedBy = 0
		}
	})
}
