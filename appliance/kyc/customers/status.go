package customers

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/base/subjectref"
	"gatehouse/appliance/kyc/standing"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// The words in which staff and the API's lists read a person's status.
const (
	Verified    = "verified"
	UnderReview = "review"
	Monitored   = "monitored" // from the bank's file
	Rejected    = "rejected"
	Former      = "former"
	Unverified  = "unverified"
)

// Statuses returns all of those words.
func Statuses() []string {
	return []string{Verified, UnderReview, Monitored, Rejected, Former, Unverified}
}

// WordFor returns the word for a person's status. It decides nothing: the sessions only say how somebody has become clear, or why
// they are no customer.
func WordFor(p *standing.Standing) string {
	has := func(fits func(*command.Session) bool) bool {
		return slices.ContainsFunc(p.Sessions, func(x *command.Session) bool { return !state.IsReauthentication(x) && fits(x) })
	}

	switch isClear := p.Status == state.StatusClear; {
	case p.Status == state.StatusHeld:
		return UnderReview
	case isClear && slices.ContainsFunc(p.OnFile, isVerification):
		return Verified
	case isClear && slices.ContainsFunc(p.OnFile, state.IsMonitoring):
		return Monitored
	case isClear:
		return Unverified // a document was checked, but not who presented it
	case p.Status == "" && has(state.HasUndecidedCase):
		return UnderReview
	case p.HasEnded:
		return Former
	case has(isRejection), has(wasApproved):
		return Rejected
	case slices.ContainsFunc(p.OnFile, state.IsMonitoring):
		return Former
	}
	return Unverified
}

func isVerification(x *command.Session) bool { return state.VerifiesPerson(x) && !isRejection(x) }

func wasApproved(x *command.Session) bool { return !state.IsMonitoring(x) && x.Past.GetApproved() }

// isRejection reports whether a session was rejected, here or in the bank's archive. An appeal may be open.
func isRejection(x *command.Session) bool {
	imported := state.ImportedStatus(x)
	return x.State == state.Rejected || x.Past.GetRejected() || imported == state.ImportedRejected || imported == state.ImportedFraud
}

// Status returns the status of the customer with a reference, or state.StatusNone. It records the access in the audit log before it
// returns, without the reference.
func (s *Service) Status(ctx context.Context, c access.Caller, reference string) (string, error) {
	if err := s.store.Cluster.Read(ctx); err != nil {
		return "", err
	}
	t, err := s.store.TenantKey(c.Tenant)
	if err != nil {
		return "", err
	}

	var subject, status string
	err = s.store.State.View(func(v *state.View) error {
		if err := requireNoBranch(v, c); err != nil {
			return err
		}
		indexes, err := subjectref.BlindIndexes(v, t, reference)
		if err != nil {
			return err
		}
		people, err := subjectref.Find(v, c.Tenant, indexes)
		if err != nil {
			return err
		}
		subject, status, err = strictestStatus(v, people)
		return err
	})
	if err != nil {
		return "", err
	}

	e := proposal.Event(c, audit.AccessSubject, "tenant", c.Tenant)
	if subject != "" {
		e.ObjectType = "subject"
		e.ObjectId = subject
		e.Subject = subject
	}
	return cmp.Or(status, state.StatusNone), s.store.Record(ctx, c, e)
}

// requireNoBranch refuses a branch's key, because whatever a branch knows may reach the customer.
func requireNoBranch(v *state.View, c access.Caller) error {
	client, err := v.Client(c.Tenant, c.Client)
	if err != nil && !errors.Is(err, state.ErrNotFound) {
		return err
	}
	if client.GetBranch() == "" && c.OwnBranch == "" {
		return nil
	}
	return problem.New(problem.Forbidden, "a key with a branch cannot ask for a customer's status").WithAdvice("refer to the back office")
}

// strictestStatus returns one of the subjects of a reference with their status. They can be several people if an earlier release has
// told two spellings apart, and the reference is then clear only if no customer among them is anything else.
func strictestStatus(v *state.View, people []*command.Subject) (subject, status string, err error) {
	order := []string{"", state.StatusClear, state.StatusEnded, state.StatusHeld}
	for _, u := range people {
		own, err := v.CustomerStatus(u.Tenant, u.Id)
		if err != nil {
			return "", "", err
		}
		if subject == "" || slices.Index(order, own) > slices.Index(order, status) {
			subject = u.Id
			status = own
		}
	}
	return subject, status, nil
}
