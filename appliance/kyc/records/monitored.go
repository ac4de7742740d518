package records

import (
	"errors"
	"slices"
	"strings"

	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/kyc/screening/match"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// Customer is what the bank's file says about a monitored customer.
type Customer struct {
	Kind          string   `json:"type,omitempty"`
	Names         []string `json:"names"`
	Births        []string `json:"births,omitempty"`
	Nationalities []string `json:"nationalities,omitempty"`
	Documents     []string `json:"documents,omitempty"`
	// Others describes what is screened too: the rows of earlier files, the parts of the name, and a company.
	Others []string `json:"also_screened,omitempty"`
}

// NewCustomer returns the customer of a monitoring record, which has at least one identity.
func NewCustomer(identities []match.Query) *Customer {
	q := identities[0]
	c := &Customer{Kind: string(q.Kind), Names: q.Names, Nationalities: q.Nationalities, Documents: q.Documents}
	for _, b := range q.Births {
		c.Births = append(c.Births, b.String())
	}
	for i := 1; i < len(identities); i++ {
		o := NewCustomer(identities[i : i+1])
		c.Others = append(c.Others, strings.Join(slices.Concat(o.Names, o.Births, o.Nationalities, o.Documents), ", "))
	}
	return c
}

// MonitoredIdentities returns the identity of a monitoring record, which has no result to read it from. It
// returns none for a session that has no identity yet.
func (s *Store) MonitoredIdentities(u *keys.Subject, tenant, session string) ([]match.Query, error) {
	kept, err := state.Read(s.State, func(v *state.View) (*command.Identity, error) { return v.Identity(tenant, session) })
	if errors.Is(err, state.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	all, err := screening.OpenIdentities(u, session, kept.Sealed)
	if err != nil {
		return nil, DamagedError(err, "the identity of session "+session)
	}
	return all, nil
}

// OpenReference decrypts the bank's reference for a person. It returns "" if there is none.
func OpenReference(u *keys.Subject, row *command.Subject) (string, error) {
	if len(row.Sealed) == 0 {
		return "", nil
	}
	b, err := u.Open(Place("subjects", "reference", row.Id), row.Sealed)
	if err != nil {
		return "", DamagedError(err, "the reference of subject "+row.Id)
	}
	return string(b), nil
}

// Reference returns the bank's reference for a subject or, if it has none, for a subject that is linked to it. It records
// no access.
func (s *Store) Reference(tenant, subject string) (string, error) {
	linked, err := state.Read(s.State, func(v *state.View) ([]string, error) { return v.LinkedSubjects(tenant, subject), nil })
	if err != nil {
		return "", err
	}
	for _, one := range append([]string{subject}, linked...) {
		u, row, err := s.Subject(tenant, one)
		if err != nil {
			return "", err
		}
		if len(row.Sealed) > 0 {
			return OpenReference(u, row)
		}
	}
	return "", nil
}
