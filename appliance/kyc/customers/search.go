package customers

import (
	"context"
	"slices"
	"strings"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/subjectref"
	"gatehouse/appliance/kyc/customers/directory"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/standing"
	"gatehouse/store/state"
)

// MaxMatches is the number of customers that a search returns. More words narrow it, so there are no pages.
const MaxMatches = 50

// Matches is the outcome of a search for customers.
type Matches struct {
	directory.Result
	Customers []Match
}

// Match is a customer whom a search has found.
type Match struct {
	records.Label
	Status    string // one of Statuses
	Imported  bool   // an import has brought the person
	CreatedNs int64
}

// Search finds customers by name, date of birth, document number, reference, metadata or ID. It records the access in
// the audit log before it returns, without the search text.
func (s *Service) Search(ctx context.Context, c access.Caller, text string) (*Matches, error) {
	if !maySeeNames(c) {
		return nil, problem.New(problem.Forbidden, "only reviewers and compliance can search for customers")
	}
	r, err := s.Directory.Search(ctx, c.Tenant, text, MaxMatches)
	if err != nil {
		return nil, err
	}
	if err := s.addExactReference(c.Tenant, text, &r); err != nil {
		return nil, err
	}
	labels, err := s.readLabels(c.Tenant, r.Subjects)
	if err != nil {
		return nil, err
	}
	if err := s.discloseLabels(ctx, c, "search", labels); err != nil {
		return nil, err
	}
	out := &Matches{Result: r}
	err = s.store.State.View(func(v *state.View) error {
		for _, subject := range r.Subjects {
			l, found := labels[subject]
			row, err := v.Subject(c.Tenant, subject)
			if !found || err != nil {
				out.Total--
				continue
			}
			person, err := standing.Of(v, c.Tenant, subject)
			if err != nil {
				return err
			}
			out.Customers = append(out.Customers, Match{
				Label:     l,
				Status:    WordFor(person),
				Imported:  slices.ContainsFunc(person.Sessions, state.IsImported),
				CreatedNs: row.CreatedNs,
			})
		}
		return nil
	})
	return out, err
}

// SearchAmong is like directory.Directory.SearchAmong. It records the access in the audit log only if it finds nothing; otherwise
// the caller does so by getting their Labels.
func (s *Service) SearchAmong(ctx context.Context, c access.Caller, list, text string, among map[string][]string) ([]string, directory.Result, error) {
	if !maySeeNames(c) {
		return nil, directory.Result{}, problem.New(problem.Forbidden, "only reviewers and compliance can search for customers")
	}
	sessions, r, err := s.Directory.SearchAmong(ctx, c.Tenant, text, among)
	if err == nil && r.Total == 0 {
		err = s.auditLabels(ctx, c, list, 0)
	}
	return sessions, r, err
}

// addExactReference puts the people whose reference is text first. The state finds them, also while the index is being built.
func (s *Service) addExactReference(tenant, text string, r *directory.Result) error {
	t, err := s.store.TenantKey(tenant)
	if err != nil {
		return err
	}
	return s.store.State.View(func(v *state.View) error {
		indexes, err := subjectref.BlindIndexes(v, t, text)
		if err != nil {
			return err
		}
		people, err := subjectref.Find(v, tenant, indexes)
		for _, u := range people {
			others := slices.DeleteFunc(r.Subjects, func(one string) bool { return one == u.Id })
			r.Subjects = append([]string{u.Id}, others[:min(len(others), MaxMatches-1)]...)
		}
		r.Total = max(r.Total, len(r.Subjects))
		return err
	})
}

// SessionByShortID returns the session whose ID, or whose case's ID, a page prints as text. It returns "" if there is
// none. It discloses no personal data, but the caller must check that the user may see the session.
func (s *Service) SessionByShortID(ctx context.Context, c access.Caller, text string) (session string, err error) {
	short := directory.ShortID(text)
	if short == "" {
		return "", nil
	}
	r, err := s.Directory.Search(ctx, c.Tenant, short, MaxMatches)
	if err != nil {
		return "", err
	}
	err = s.store.State.View(func(v *state.View) error {
		for _, subject := range r.Subjects {
			for _, one := range v.SubjectSessionIDs(c.Tenant, subject, maxSessionsShown) {
				if strings.HasSuffix(one, short) {
					session = one
				}
			}
		}
		return nil
	})
	return session, err
}
