package state

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// This file is the migration to records. What it derives is part of the state's hash from version 8 on, so it must never change.

// WeighedFace begins the key in Past.weighed with which version 7 says that people have accepted another face. The session, its
// attempt and the session whose face it replaces follow.
const WeighedFace = "face/"

// deriveRecord returns the record that the sessions of some linked subjects imply. Its entries have nothing sealed.
func deriveRecord(r db.Scanner, tenant string, subjects []string) (*Record, error) {
	var sources []*command.Session
	casesOf := map[string]*command.Case{}
	for _, subject := range subjects {
		for _, id := range sessionsOfSubject(r, tenant, subject) {
			s, err := db.Load[command.Session](r, table.Sessions, table.Key(tenant, id))
			if err != nil {
				return nil, db.CorruptRowError(table.Sessions, table.Key(tenant, id), err)
			}
			is, err := wasAccepted(r, s)
			if is {
				sources = append(sources, s)
				casesOf[id], err = db.LoadOptional[command.Case](r, table.Cases, table.Key(tenant, id))
			}
			if err != nil {
				return nil, err
			}
		}
	}

	record := &Record{}
	for _, s := range inOrderOfAcceptance(sources, casesOf) {
		c := casesOf[s.Id]
		steps := c.GetSteps()
		if s.Past != nil {
			steps = steps[:min(len(steps), int(s.Past.Steps))]
		}
		record.addDerived(s, steps, s.Past.GetWeighed())
		switch {
		case s.Past.GetRevoked(): // version 7 has reviewed what rested on it
			record.Entry(s.Id).RevokedBy = max(1, countVotes(Votes(c), Rejected))
		case c.GetDisputed() && !IsCleared(s): // by a restore to a time before the sessions were filed
			record.Entry(s.Id).RevokedBy = 1
		}
	}
	return record, nil
}

// wasAccepted reports whether a session was imported or approved at any time.
func wasAccepted(r db.Scanner, s *command.Session) (bool, error) {
	switch {
	case s.State == Erased || IsReauthentication(s):
		return false, nil
	case IsOnFile(s) || (s.Past.GetApproved() && !IsMonitoring(s)):
		return true, nil
	case s.Marks != nil || IsMonitoring(s) || !HasUndecidedCase(s):
		return false, nil
	}
	return isApprovalUnderReview(r, s) // before version 7, a session has no past
}

// inOrderOfAcceptance sorts sessions by their first approval, but puts one that has replaced a face behind the session that had it.
func inOrderOfAcceptance(all []*command.Session, casesOf map[string]*command.Case) []*command.Session {
	times := make(map[string]int64, len(all))
	for _, s := range all {
		times[s.Id] = firstAcceptedNs(s, casesOf[s.Id])
	}

	places := maps.Clone(times)
	for _, s := range all {
		for _, k := range s.Past.GetWeighed() {
			if rest, is := strings.CutPrefix(k, WeighedFace+s.Id+"/"); is {
				_, replaced, _ := strings.Cut(rest, "/")
				places[s.Id] = max(places[s.Id], times[replaced]+1)
			}
		}
	}

	slices.SortFunc(all, func(a, b *command.Session) int {
		return cmp.Or(cmp.Compare(places[a.Id], places[b.Id]), cmp.Compare(a.Id, b.Id))
	})
	return all
}

// firstAcceptedNs returns when people approved a session before its case, which may be nil, was first reopened. If they did not, it
// returns when the session was created.
func firstAcceptedNs(s *command.Session, c *command.Case) int64 {
	ns := s.CreatedNs
	for _, step := range c.GetSteps() {
		if step.Action == StepReopen {
			break
		}
		if step.Outcome == Approved {
			ns = step.AtNs
		}
	}
	return ns
}

// addDerived adds the entry of a session whose proposer has compared it with no record. steps are those of its case until the last
// approval, and weighed is what the approvers have seen.
func (r *Record) addDerived(s *command.Session, steps []*command.Step, weighed []string) {
	isTyped := slices.ContainsFunc(steps, func(step *command.Step) bool { return step.Action == StepIdentify })
	e := &command.PersonEntry{
		Documents:  s.Marks.GetDocuments(),
		Names:      len(r.Entries) == 0 || isTyped || s.Marks.GetOtherIdentity(),
		AtNs:       cmp.Or(s.SubmittedNs, s.CreatedNs),
		People:     mostApprovals(steps),
		LookAlikes: addLookAlikes(nil, weighed),
	}

	switch {
	case IsMonitoring(s):
		e.People = 1
		if HasImportedFace(s) {
			e.Face = FaceImported
		}
	case LacksSignedFace(s):
	case VerifiesPerson(s):
		e.Face = FaceSelfie
	default:
		e.Face = FacePortrait
	}
	if s.State != Approved && len(e.Documents) > 1 { // nobody may have accepted the later ones
		e.Documents = e.Documents[:1]
	}

	replaces := s.Marks.GetOtherFace() || slices.ContainsFunc(weighed, func(k string) bool { return strings.HasPrefix(k, WeighedFace+s.Id) })
	isJoined := slices.ContainsFunc(steps, func(step *command.Step) bool { return step.Reason == ReasonSameOnFile })
	for _, earlier := range r.Entries {
		if isJoined && earlier.Subject != s.Subject { // that customer was joined because their face matches
			continue
		}
		outranks := e.Face == FaceSelfie || earlier.Face == FacePortrait
		if replaces && e.People == twoPeople && outranks && HasFace(earlier) {
			earlier.ReplacedAs = earlierUnknown
		}
	}
	r.add(s, e)
}

// mostApprovals returns the most people who have voted for one approval of a case.
func mostApprovals(steps []*command.Step) (people uint32) {
	for i, step := range steps {
		if step.Outcome == Approved {
			people = max(people, countVotes(Votes(&command.Case{Steps: steps[:i+1]}), Approved))
		}
	}
	return people
}

// Recording returns the progress of a tenant's migration to records.
func (v *View) Recording(tenant string) (after string, finished bool) {
	return string(v.Get(table.Meta, table.RecordingKey(tenant))), isBackfillDone(v, table.RecordingKey(tenant))
}

// MaxStoredRecords limits the people of one STORE_RECORDS.
const MaxStoredRecords = 64

// storeRecords is the rule of STORE_RECORDS.
func (a *applier) storeRecords(p *command.StoreRecords) error {
	if _, err := a.LoadTenant(); err != nil {
		return err
	}
	if len(p.Records) > MaxStoredRecords || len(p.After) > rule.MaxName || !KeepsRecords(a, a.Tenant) {
		return rule.Refuse(Malformed)
	}

	for _, stored := range p.Records { // first, because one person's dispute may change another's revision
		if err := a.checkBases(stored.Basis); err != nil {
			return err
		}
	}
	for _, stored := range p.Records {
		if err := a.storeRecord(stored); err != nil {
			return err
		}
	}

	switch k := table.RecordingKey(a.Tenant); {
	case p.Finished:
		a.Put(table.Meta, k, nil)
	case !isBackfillDone(a, k) && p.After > string(a.Get(table.Meta, k)):
		a.Put(table.Meta, k, []byte(p.After))
	}
	return nil
}

func (a *applier) storeRecord(stored *command.StoredRecord) error {
	record, err := LoadRecord(a, a.Tenant, stored.Subject)
	if err != nil {
		return err
	}

	for _, from := range stored.Entries {
		if !areIndexes(from.Numbers) {
			return rule.Refuse(Malformed)
		}
		for _, e := range record.Entries {
			switch {
			case e.Session != from.Session:
			case e.FromFile:
				e.Numbers = from.Numbers
			case len(e.Sealed) == 0:
				e.Sealed = from.Sealed
				e.Names = e.Names || from.Names
			}
		}
	}

	for _, id := range stored.Replacing {
		record.replaceFacesBefore(id)
	}
	var disputed []string
	for _, id := range stored.Disputed {
		if e := record.Entry(id); e != nil && !e.FromFile {
			disputed = slices.Concat(disputed, record.Revoke(id, 1), []string{id})
			record.disownName(e)
		}
	}
	questioned := slices.DeleteFunc(stored.Questioned, func(id string) bool { return record.Entry(id) == nil })
	return cmp.Or(a.SaveRecord(record), a.lookForImpostors(a.Tenant, stored.Subject), a.Question(slices.Concat(disputed, questioned)))
}

// replaceFacesBefore retires the faces that came before a session's, which the entries from there on have instead.
func (r *Record) replaceFacesBefore(session string) {
	at := slices.IndexFunc(r.Entries, func(e *command.PersonEntry) bool { return e.Session == session })
	if at < 0 {
		return
	}

	(&Record{Entries: r.Entries[:at]}).replaceFaces(earlierUnknown)
	replaced := r.Entries[at].FaceFrom
	for _, e := range r.Entries[at:] {
		if e.FaceFrom == replaced {
			e.FaceFrom = session
		}
	}
}

// isApprovalUnderReview reports whether a session was approved, and has an undecided case now.
func isApprovalUnderReview(r db.Scanner, s *command.Session) (bool, error) {
	c, err := db.LoadOptional[command.Case](r, table.Cases, table.Key(s.Tenant, s.Id))
	if c == nil || c.State == CaseDecided {
		return false, err
	}
	last := ""
	for _, step := range c.Steps {
		if step.Action == StepReopen && (step.Reason == RecordTrueMatch || step.Reason == StepReasonFinding || step.Reason == RollbackReason ||
			last == Approved || slices.Contains(c.Reasons, ReasonDoubted)) {
			return true, nil
		}
		last = step.Outcome
	}
	hits, err := LoadRaisedHits(r, s.Tenant, s.Id)
	return slices.ContainsFunc(hits, (*command.Raised).GetApproved), err
}
