package state

import (
	"errors"
	"slices"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// This file holds the guards of command versions 5 and 6 that findings have replaced. They apply until a tenant's sessions
// are filed, and when an old log is replayed.

// sinceSameFace is the version from which a true match reaches other people with its face.
const sinceSameFace = 6

// MaxSameFace limits the sessions that one judgement names, which bounds the work of its entry.
const MaxSameFace = maxFollowers

// holdSameFace sends to compliance the sessions of other people that have the face of match's applicant, a true match.
// Their names need not be on any list, and they may be look-alikes, so each person is decided apart.
func (a *applier) holdSameFace(match *command.Case, found []string) error {
	if len(found) > MaxSameFace {
		return rule.Refuse(Malformed)
	}
	t, err := a.LoadTenant()
	if err != nil {
		return err
	}
	defer func(id string) { a.Answer.Id = id }(a.Answer.Id)
	triage := &command.Triage{Priority: match.Triage.Priority, WithinNs: match.Triage.WithinNs, Desk: QueueCompliance}
	own, leaders := LinkedSubjects(a, a.Tenant, match.Subject), map[string]*command.Case{}
	for _, id := range found {
		s, err1 := db.LoadOptional[command.Session](a, table.Sessions, table.Key(a.Tenant, id))
		c, err2 := db.LoadOptional[command.Case](a, table.Cases, table.Key(a.Tenant, id))
		live, err3 := a.IsLiveSubject(s.GetSubject())
		switch err = errors.Join(err1, err2, err3); {
		case err != nil:
		case s == nil || !live || !VerifiesPerson(s) || slices.Contains(own, s.Subject):
		case c.GetSameFaceAs() == match.Session: // an earlier judgement in the same case has done it
		case c != nil && c.State != CaseDecided:
			err = a.addSameFace(c, match, triage)
		case s.State == Approved:
			if c, err = a.revokeApproval(s, triage, ReasonSameFace); err != nil {
				return err
			}
			// Test tenants delete single sessions, so there no case follows another.
			if c.SameFaceAs = match.Session; leaders[s.Subject] != nil && t.Test == "" {
				err = a.follow(leaders[s.Subject], []*command.Case{c})
			} else {
				leaders[s.Subject], err = c, a.startReview(c)
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// addSameFace moves an undecided case to compliance. Its votes did not consider the true match, and are void.
func (a *applier) addSameFace(c, match *command.Case, triage *command.Triage) error {
	if c.SameFaceAs = match.Session; len(Votes(c)) > 0 {
		a.revealVotes(c)
		a.addStep(c, &command.Step{Action: StepRevote})
	}
	if err := a.saveCase(c); err != nil {
		return err
	}
	a.Events = append(a.Events, &command.Event{
		Id:         a.DeriveEventID(0),
		Action:     string(audit.ReviewEscalate),
		ObjectType: "case",
		ObjectId:   CaseID(c.Session),
		Subject:    c.Subject,
		Result:     string(audit.OK),
		Reason:     RecordTrueMatch,
		Facts:      map[string]string{"session": c.Session},
	})
	return a.addReason(c.Session, ReasonSameFace, triage)
}

// holdApprovedSessions takes the other approved sessions of c's person into c, because the person has become a
// true match that is not accepted. Their own names need not match the entry. The caller saves c.
func (a *applier) holdApprovedSessions(c *command.Case, category string) error {
	t, err := a.LoadTenant()
	if err != nil {
		return err
	}
	followers, err := loadFollowers(a, c)
	if err != nil {
		return err
	}
	held := 0
	for _, id := range SessionsOfPerson(a, c.Tenant, c.Subject) {
		s, err := db.Load[command.Session](a, table.Sessions, table.Key(c.Tenant, id))
		if err != nil {
			return db.CorruptRowError(table.Sessions, table.Key(c.Tenant, id), err)
		}
		if id == c.Session || !IsCleared(s) || IsReauthentication(s) {
			continue
		}
		if held++; held > maxFollowers { // the next rescreening finds the others
			return nil
		}
		f, err := a.revokeApproval(s, c.Triage, hitReason(category))
		if err != nil {
			return err
		}
		if t.Test == "" && len(followers)+held <= maxFollowers {
			err = a.follow(c, []*command.Case{f})
		} else {
			err = a.startReview(f)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// scanMatchesOfOthers returns the true matches on the given entries of all subjects but those of person. It reads
// the keys of the tenant's judgements, which only an approval with an unconfirmed alert has to pay for.
func scanMatchesOfOthers(r db.Scanner, tenant string, person []string, entries map[entryKey]bool) (found []EarlierMatch, err error) {
	if len(entries) == 0 {
		return nil, nil
	}
	r.Scan(table.Judgements, table.TenantPrefix(tenant), nil, func(k, v []byte) bool {
		parts := table.SplitKey(k, 4)
		if !entries[entryKey{parts[2], parts[3]}] || slices.Contains(person, parts[1]) {
			return true
		}
		j := Judged{&command.Judgement{}, parts[1], parts[2], parts[3]}
		if err = proto.Unmarshal(v, j.Judgement); err != nil {
			err = db.CorruptRowError(table.Judgements, k, err)
		} else if j.Same {
			found = append(found, EarlierMatch{Judged: j, OfOther: true})
		}
		return err == nil
	})
	return found, err
}
