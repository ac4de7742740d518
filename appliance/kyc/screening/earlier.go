package screening

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"gatehouse/store/state"
)

// These say why the hits of a case do not show an earlier true match.
const (
	EntryRemoved  = "entry_removed" // or expired
	EntryChanged  = "entry_changed"
	OtherCustomer = "other_customer"
	// ExactHit is no true match, but a false positive that a second person must confirm.
	ExactHit = "exact_hit"
)

// EarlierMatch is a true match that both approvers of a case must know of.
type EarlierMatch struct {
	Why                  string
	Subject, List, Entry string
	Category             Category // when it was judged
	By                   string
	At                   time.Time
}

// String describes the match in a sentence.
func (m EarlierMatch) String() string {
	who, since := "This customer", "The entry has changed since."
	switch m.Why {
	case EntryRemoved:
		since = "The entry was removed or has expired since."
	case ExactHit:
		return fmt.Sprintf("Entry %s on list %s has this customer's very name, and was judged a false positive on %s.",
			m.Entry, m.List, m.At.Format(time.DateOnly))
	case OtherCustomer:
		who, since = "Another customer", "Check whether this is the same person."
	}
	return fmt.Sprintf("%s was judged a true %s match of entry %s on list %s on %s. %s", who, m.Category.Label(), m.Entry, m.List,
		m.At.Format(time.DateOnly), since)
}

// EarlierMatches returns the true matches because of which one person cannot approve subject, other than those on
// unchanged entries of the subject's own hits.
func (s *Service) EarlierMatches(ctx context.Context, tenant, subject string) (all []EarlierMatch, err error) {
	held, _, err := s.Clearance(ctx, tenant, subject, "")
	if err != nil {
		return nil, err
	}
	own, err := s.trueMatches(ctx, tenant, subject)
	if err != nil {
		return nil, err
	}
	names, err := s.entryNames(tenant, subject)
	if err != nil {
		return nil, err
	}
	add := func(j state.Judged, why string) {
		j = names.open(j)
		all = append(all, EarlierMatch{Why: why, Subject: j.Subject, List: j.List, Entry: j.Entry, Category: cmp.Or(Category(j.Category), Sanctions),
			By: j.By.GetId(), At: time.Unix(0, j.AtNs).UTC()})
	}
	for _, m := range held.Earlier {
		switch {
		case m.OfOther:
			add(m.Judged, OtherCustomer)
		case slices.ContainsFunc(own, func(o trueMatch) bool { return o.List == m.List && o.stored == m.Entry && o.entry == nil }):
			add(m.Judged, EntryRemoved)
		default:
			add(m.Judged, EntryChanged)
		}
	}
	for _, j := range held.Unconfirmed {
		add(j, ExactHit)
	}
	for _, m := range own { // these still stand, but their hits appear unjudged
		if m.hasChanged() && m.AcceptedIn == "" {
			add(m.Judged, EntryChanged)
		}
	}
	return all, nil
}

func (m trueMatch) hasChanged() bool { return m.entry != nil && !bytes.Equal(m.entry.Sum[:], m.Sum) }
