package state

import (
	"cmp"
	"errors"
	"slices"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// concludeCase ends a session with the reviewers' decision. An approved applicant becomes a customer.
func (a *applier) concludeCase(c *command.Case, outcome string) error {
	k := table.Key(c.Tenant, c.Session)
	s, err := db.Load[command.Session](a, table.Sessions, k)
	if err != nil {
		return db.CorruptRowError(table.Sessions, k, err)
	}
	if outcome == Approved {
		err = a.promoteToCustomer(s)
	} else if !a.LegacyDefects {
		err = a.restoreDeadlines(s)
	}
	if err != nil {
		return err
	}
	if c.State == CaseJoined { // its own hits were withdrawn
		c.Follows = ""
	} else if err := a.dequeueCase(c); err != nil {
		return err
	}
	if err := a.releaseFollowers(c); err != nil {
		return err
	}
	wasOnFile := IsOnFile(s)
	if err := a.finishCase(c, s, outcome); err != nil || !wasOnFile || IsOnFile(s) {
		return err
	}
	return a.holdLaterApprovals(s)
}

// finishCase stores the outcome of a case that is in no queue, and notifies the webhooks.
func (a *applier) finishCase(c *command.Case, s *command.Session, outcome string) error {
	record := a.recordRejection
	if outcome == Approved {
		record = a.recordApproval
	}
	if err := cmp.Or(record(s, c), a.ruleOnCase(s, c, outcome)); err != nil {
		return err
	}
	a.countDecision(s, c, outcome)
	return a.endReview(c, s, outcome)
}

// endReview stores a session and the row of its case as decided, and notifies the webhooks.
func (a *applier) endReview(c *command.Case, s *command.Session, outcome string) error {
	c.State = CaseDecided
	a.rememberDecision(c)
	a.cancelSimulatedReview(s)
	outcome = concludedState(s, outcome)
	s.State, s.Outcome, s.FinishedNs = outcome, outcome, a.ProposedAtNs
	a.Answer.Sessions = append(a.Answer.Sessions, s.Id)
	if err := a.settleAttempts(s); err != nil {
		return err
	}
	if err := a.saveCase(c); err != nil {
		return err
	}
	return a.saveAndNotify(s)
}

// promoteToCustomer moves an applicant's face to the customers, if it is still stored.
func (a *applier) promoteToCustomer(s *command.Session) error {
	t, err := db.Load[command.Template](a, table.Templates, table.Key(s.Tenant, s.Id))
	if errors.Is(err, ErrNotFound) || err == nil && t.Enrolled < firstApplicant {
		return nil // expired, or not yet migrated and already in the right list
	}
	if err != nil {
		return err
	}
	isCustomers := VerifiesPerson(s) || (s.Imported != nil && !IsApplication(s)) // another kind has kept it only for a finding
	if err := a.unenrolFace(s.Tenant, s.Id); err != nil || !isCustomers {
		return err
	}
	t.UntilNs = 0
	return a.enrolFace(s.Tenant, FaceListSubjects, s.Subject, t)
}

// demoteToApplicant moves a customer's face back to the applicants.
func (a *applier) demoteToApplicant(s *command.Session) error {
	t, err := db.Load[command.Template](a, table.Templates, table.Key(s.Tenant, s.Id))
	if errors.Is(err, ErrNotFound) || err == nil && t.Enrolled >= firstApplicant {
		return nil
	}
	if err != nil {
		return err
	}
	if err := a.unenrolFace(s.Tenant, s.Id); err != nil {
		return err
	}
	return a.enrolApplicant(s.Tenant, s.Subject, t, a.ProposedAtNs+int64(ApplicantRetention), 0)
}

// MaxDecided is the number of a tenant's latest decisions that can be listed: about a day's for five reviewers.
const MaxDecided = 500

// sinceDecided is the version from which the state remembers them.
const sinceDecided = 5

// rememberDecision adds a case that people have decided to the ring. Readers check each case, so nothing needs to be
// removed when one is reopened, erased or rolled back.
func (a *applier) rememberDecision(c *command.Case) {
	if rule.IsLegacy(a, sinceDecided) || len(Votes(c)) == 0 {
		return
	}
	n := db.MetaUint64(a, table.Key(table.MetaDecided, c.Tenant))
	a.Put(table.Meta, table.Key(table.MetaDecided, c.Tenant, table.Uint64Key(n%MaxDecided)), []byte(c.Session))
	a.Put(table.Meta, table.Key(table.MetaDecided, c.Tenant), []byte(table.Uint64Key(n+1)))
}

// DecidedCases returns those of the last MaxDecided decided cases that still are, the latest first.
func (v *View) DecidedCases(tenant string) (all []*command.Case, err error) {
	n := db.MetaUint64(v, table.Key(table.MetaDecided, tenant))
	for i := range min(n, MaxDecided) {
		session := string(v.Get(table.Meta, table.Key(table.MetaDecided, tenant, table.Uint64Key((n-1-i)%MaxDecided))))
		c, err := db.LoadOptional[command.Case](v, table.Cases, table.Key(tenant, session))
		if err != nil {
			return nil, err
		}
		if c.GetState() == CaseDecided && len(Votes(c)) > 0 && !slices.ContainsFunc(all, func(o *command.Case) bool { return o.Session == session }) {
			all = append(all, c)
		}
	}
	return all, nil
}
