package records

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/party"
	"gatehouse/appliance/kyc/person"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/appliance/kyc/screening/match"
	"gatehouse/engine/document"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// Identity is what a reviewer types from a document. It is stored sealed, as JSON.
type Identity struct {
	Name   string `json:"name"`
	Birth  string `json:"birth_date"`
	Number string `json:"document_number"`
}

// Query returns the screening query for the identity.
func (i Identity) Query() match.Query {
	q := match.Query{Kind: list.Person, Names: []string{i.Name}, Documents: []string{i.Number}}
	if birth, ok := party.ParseDate(i.Birth); ok {
		q.Births = []list.Date{birth}
	}
	return q
}

// EnteredIdentity is an identity that a reviewer typed into a case. It is stored as the note of an identify
// step.
type EnteredIdentity struct {
	Identity
	// Hits are the alerts that this identity added to the case.
	Hits []screening.Hit `json:"hits,omitempty"`
	By   string          `json:"-"`
	At   time.Time       `json:"-"`

	step int
}

// Seal encrypts e for a step of the session's case.
func (e EnteredIdentity) Seal(u *keys.Subject, session string) ([]byte, error) {
	return SealJSON(u, Place("cases", "identity", session), e)
}

// OpenIdentities decrypts the identities that were typed into a case, oldest first. c may be nil.
func OpenIdentities(u *keys.Subject, c *command.Case) ([]EnteredIdentity, error) {
	var all []EnteredIdentity
	for i, step := range c.GetSteps() {
		if step.Action != state.StepIdentify {
			continue
		}
		e := EnteredIdentity{By: step.By.GetId(), At: time.Unix(0, step.AtNs).UTC(), step: i}
		if err := OpenJSON(u, Place("cases", "identity", c.Session), step.Note, &e); err != nil {
			return nil, DamagedError(err, "an identity in the case of session "+c.Session)
		}
		all = append(all, e)
	}
	return all, nil
}

// History is everything that was read or typed about the identity of a session's customer.
// Screening uses all of it, so that neither new pictures nor a new name can hide a hit.
type History struct {
	// Queries has one query for each distinct identity with a name, the latest document first.
	Queries []match.Query
	Entered []EnteredIdentity
	// Screening is the latest stored result, with the alerts of all others. It may be nil.
	Screening *screening.Result
	// Document is the latest that was read, or nil.
	Document *document.Document
	// SetAside is that of the latest result which has any. Its names are screened too, but never stand for the customer's.
	SetAside []SetAside
	// Reasons holds the reasons of the session's case.
	Reasons []string
}

// readResults returns a session with its case and its results, the oldest first. It may have none of them.
func (s *Store) readResults(tenant, session string) (x *command.Session, c *command.Case, results []*command.Result, err error) {
	err = s.State.View(func(v *state.View) (err error) {
		if results, err = v.PreviousResults(tenant, session); err != nil {
			return err
		}
		if row, err := v.Session(tenant, session); err == nil {
			x = row
		}
		latest, err := v.Result(tenant, session)
		if err == nil {
			results = append(results, latest)
		} else if !errors.Is(err, state.ErrNotFound) {
			return err
		}
		if c, err = v.Case(tenant, session); errors.Is(err, state.ErrNotFound) {
			return nil
		}
		return err
	})
	return x, c, results, err
}

// History collects the identities and stored hits of a session.
func (s *Store) History(u *keys.Subject, tenant, session string) (*History, error) {
	_, c, results, err := s.readResults(tenant, session)
	if err != nil {
		return nil, err
	}
	h := &History{Reasons: c.GetReasons()}
	if h.Entered, err = OpenIdentities(u, c); err != nil {
		return nil, err
	}
	if len(results) == 0 {
		if h.Queries, err = s.MonitoredIdentities(u, tenant, session); err != nil {
			return nil, err
		}
	}
	for _, r := range slices.Backward(results) {
		var kept struct {
			Document  *document.Document
			Screening *screening.Result
			SetAside  []SetAside `json:"set_aside"`
		}
		if err := OpenJSON(u, Place("results", "detail", session), r.Detail, &kept); err != nil {
			return nil, DamagedError(err, "the result of session "+session)
		}
		if h.SetAside == nil {
			h.SetAside = kept.SetAside
		}
		h.Document = cmp.Or(h.Document, kept.Document)
		h.Queries = screening.AddQuery(h.Queries, measurement.HolderQuery(kept.Document))
		for _, q := range measurement.OtherHolderQueries(kept.Document) {
			h.Queries = screening.AddQuery(h.Queries, q)
		}
		if kept.Screening == nil {
			continue
		}
		for i, hit := range kept.Screening.Hits { // 0.3.0 stored entry ids as the list had them
			kept.Screening.Hits[i].Entry = list.CleanID(hit.Entry)
		}
		if h.Screening == nil {
			h.Screening = kept.Screening
		} else {
			h.Screening = h.Screening.MergeEarlier(kept.Screening.Hits...)
		}
	}
	for _, e := range slices.Backward(h.Entered) {
		h.Queries = screening.AddQuery(h.Queries, e.Query())
		h.Screening = h.Screening.MergeEarlier(e.Hits...)
	}
	return h, nil
}

// Forms returns the identity in the form in which it is compared.
func (i Identity) Forms() []person.Identity { return measurement.IdentitiesOf(i.Query()) }
