package standing

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"gatehouse/appliance/kyc/records"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// Contradiction is an approval with something that stands against it.
type Contradiction struct {
	Approval *command.Session
	Objection
}

// Contradictions returns the approvals that a confirmed finding or a conflict stands against, which earlier versions have allowed.
// The most serious come first, and then the oldest. It changes nothing. Its time grows with the number of customers.
func (s *Service) Contradictions(ctx context.Context, tenant string) ([]Contradiction, error) {
	if _, isFiled, err := s.filing(tenant); err != nil || !isFiled {
		return nil, cmp.Or(err, ErrNotFiled)
	}

	all, err := records.ReportOnPeople(ctx, s.Store, tenant, "contradictions", func(u *command.Subject) (found []Contradiction, err error) {
		err = s.contradictionsOf(ctx, u, func(some []Contradiction) error {
			found = append(found, slices.DeleteFunc(some, func(c Contradiction) bool { return !state.IsCleared(c.Approval) })...)
			return nil
		})
		if records.IsUnreadable(err) {
			err = nil
		}
		return found, err
	})
	slices.SortStableFunc(all, func(a, b Contradiction) int {
		return cmp.Or(cmp.Compare(a.rank(), b.rank()), cmp.Compare(a.Approval.Id, b.Approval.Id))
	})
	return all, err
}

// ErrNotFiled means that the upgrade is not finalised, or that the leader is still turning earlier decisions into findings.
var ErrNotFiled = errors.New("the earlier sessions have not been filed yet")

func (c Contradiction) rank() int {
	return slices.Index([]bool{c.Finding != nil, state.IsHitReason(c.Reason), c.Reason == ReasonOtherFace, c.Reason == ReasonOtherHolder, c.Second, true}, true)
}

// contradictionsOf calls add with the conflicts of a person's approvals, and with whoever shares that person's findings.
func (s *Service) contradictionsOf(ctx context.Context, u *command.Subject, add func([]Contradiction) error) error {
	p, err := s.Of(u.Tenant, u.Id)
	if err != nil {
		return err
	}
	var own []Contradiction
	for _, x := range p.OnFile {
		hidden, err := s.hiddenAlerts(ctx, x)
		if err != nil {
			return err
		}
		for _, h := range hidden {
			own = append(own, Contradiction{x, Objection{Reason: h.Category.Reason(), Text: "an alert has stronger facts than those of its false positive"}})
		}
	}

	conflicts, err := s.conflictsOf(ctx, u.Tenant, p)
	if err != nil {
		return err
	}
	for _, c := range conflicts {
		if c.isReported() {
			own = append(own, Contradiction{p.session(c.entry.Session), objectionTo(c.Change)})
		}
	}

	reaching := slices.DeleteFunc(slices.Clone(p.Findings), func(f *Finding) bool { return !p.reaches(f) })
	return cmp.Or(add(own), s.eachSharer(ctx, u.Tenant, p, reaching, add))
}
