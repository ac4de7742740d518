package finalise

import (
	"cmp"
	"context"
	"fmt"

	"gatehouse/appliance/kyc/records"
	"gatehouse/store/state"
)

// maxSearchedFindings limits the people with a confirmed finding whose faces the preview searches for. A search among a million
// customers takes ten milliseconds, so those of a large archive would outlast the request.
const maxSearchedFindings = 1000

// holdWarnings counts the customers whose rows disagree, and to whom the migration of the statuses will give a case.
func (s *Service) holdWarnings(ctx context.Context, tenant string) (all []string, _ error) {
	own, sources, err := s.findDisagreements(ctx, tenant)
	if err != nil {
		return nil, err
	}

	held := map[string]bool{}
	unsearched := max(0, len(sources)-maxSearchedFindings)
	if s.Standing.Store.IsLocked(tenant) { // which is a condition of its own
		unsearched = len(sources)
	}
	for _, subject := range sources[unsearched:] { // the newest
		reached, err := s.Standing.CustomersToHold(ctx, tenant, subject)
		if err != nil && !records.IsUnreadable(err) {
			return nil, err
		}
		for _, customer := range reached {
			held[customer] = true
		}
	}

	if n := own + len(held); n > 0 {
		all = append(all, fmt.Sprintf("customers who are approved beside their own alert, true match, confirmed fraud or blocklist entry will be held, "+
			"and get a case: %d; look at the compliance queue after finalising", n))
	}
	if unsearched > 0 {
		all = append(all, fmt.Sprintf("confirmed findings that the preview has not compared with the customers: %d; 'gatehouse report faces' compares all",
			unsearched))
	}
	return all, nil
}

// findDisagreements counts the customers whom their own alert holds without a case, and returns the subjects with a confirmed finding.
func (s *Service) findDisagreements(ctx context.Context, tenant string) (own int, sources []string, err error) {
	for after, more := "", true; more && err == nil; {
		err = cmp.Or(ctx.Err(), s.State.View(func(v *state.View) error {
			page, err := v.Subjects(tenant, after, pageSize)
			more = len(page) == pageSize
			for _, u := range page {
				isHeld, err1 := v.IsHeldWithoutCase(u)
				isSource, err2 := state.HasConfirmedFinding(v, u)
				if err := cmp.Or(err1, err2); err != nil {
					return err
				}
				if isHeld {
					own++
				}
				if isSource {
					sources = append(sources, u.Id)
				}
				after = u.Id
			}
			return err
		}))
	}
	return own, sources, err
}
