package imports

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"time"

	"gatehouse/appliance/kyc/customerfile"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/person"
	"gatehouse/appliance/kyc/screening/match"
)

// maxIdentities limits the different names and dates of birth under one reference, which are compared in pairs, and the
// values of the joined customer. A single row may have as many.
const maxIdentities = 50

// areRepetitions reports whether rows say the same of a customer. Release 0.6.0 sent each of them, and an import that it
// began must find the same leaves.
func areRepetitions(rows []*customerfile.Customer) bool {
	plain := func(c customerfile.Customer) customerfile.Customer {
		return customerfile.Customer{
			Kind:          c.Kind,
			Names:         c.Names,
			Births:        c.Births,
			Nationalities: c.Nationalities,
			Documents:     c.Documents,
			Parties:       c.Parties,
			History:       c.History,
		}
	}
	first := plain(*rows[0])
	differs := func(c *customerfile.Customer) bool { return !reflect.DeepEqual(plain(*c), first) }
	return StatusOf(rows[0]) == customerfile.StatusCustomer && !slices.ContainsFunc(rows[1:], differs)
}

// StatusOf returns one of customerfile.Statuses.
func StatusOf(c *customerfile.Customer) string {
	return cmp.Or(c.History.Status, customerfile.StatusCustomer)
}

// splitFraud returns the rows of a reference as one group or, if a customer is connected with a fraud, as the customer's and then the
// fraud's. They may be its victim, and must stay screened. They get the pictures of an open account with a fraud only if they have no
// others, because those may show an impostor, but a customer without a face could be taken over.
func splitFraud(rows []*customerfile.Customer) [][]*customerfile.Customer {
	var own, frauds []*customerfile.Customer
	hasPictures := slices.ContainsFunc(rows, func(r *customerfile.Customer) bool {
		return StatusOf(r) == customerfile.StatusCustomer && r.History.Selfie+r.History.Front+r.History.Back != ""
	})
	for _, r := range rows {
		if StatusOf(r) != customerfile.StatusFraud {
			own = append(own, r)
			continue
		}
		frauds = append(frauds, r)
		if r.History.HasAccount {
			account, h := *r, r.History
			account.History = &customerfile.History{Onboarded: h.Onboarded, LastReview: h.LastReview, Expiry: h.Expiry, Risk: h.Risk, PEP: h.PEP}
			if !hasPictures {
				account.History.Front, account.History.Back = h.Front, h.Back
				account.History.Selfie = h.Selfie
			}
			own = append(own, &account)
		}
	}

	if len(frauds) == 0 || !slices.ContainsFunc(own, func(r *customerfile.Customer) bool { return StatusOf(r) == customerfile.StatusCustomer }) {
		return [][]*customerfile.Customer{rows}
	}
	return [][]*customerfile.Customer{own, frauds}
}

// join makes one customer of the rows of a reference, whatever their order. It has the line of the first.
func join(rows []*customerfile.Customer) (*customerfile.Customer, error) {
	if err := checkOnePerson(rows); err != nil {
		return nil, err
	}
	line := rows[0].Line
	rows = slices.SortedFunc(slices.Values(rows), byPrecedence)
	c := &customerfile.Customer{Line: line, Reference: rows[0].Reference, History: joinHistories(rows)}
	for _, r := range rows {
		c.Kind, c.EarlierReference = cmp.Or(c.Kind, r.Kind), cmp.Or(c.EarlierReference, r.EarlierReference)
		c.Names = unite(c.Names, r.Names)
		c.Births = unite(c.Births, r.Births)
		c.Nationalities = unite(c.Nationalities, r.Nationalities)
		c.Documents = unite(c.Documents, r.Documents)
		c.Parties = unite(c.Parties, r.Parties)
		c.Unread = unite(c.Unread, r.Unread)
		c.PlaceholderBirth, c.UnknownNationality = c.PlaceholderBirth || r.PlaceholderBirth, c.UnknownNationality || r.UnknownNationality
		c.Unread = c.Unread[:min(len(c.Unread), maxIdentities)]
		if len(c.Names)+len(c.Births)+len(c.Nationalities)+len(c.Documents)+len(c.Parties) > maxIdentities {
			return nil, fmt.Errorf("the rows of this reference have more than %d names, dates, nationalities and documents", maxIdentities)
		}
	}
	return c, nil
}

func unite[T comparable](all, more []T) []T {
	for _, v := range more {
		if !slices.Contains(all, v) {
			all = append(all, v)
		}
	}
	return all
}

// checkOnePerson refuses rows of which any two are about wholly different people.
func checkOnePerson(rows []*customerfile.Customer) error {
	var distinct []*customerfile.Customer
	identities := func(c *customerfile.Customer) []person.Identity {
		return measurement.IdentitiesOf(match.Query{Names: c.Names, Births: c.Births})
	}
	for _, c := range rows {
		if slices.ContainsFunc(distinct, func(o *customerfile.Customer) bool {
			return o.Kind == c.Kind && slices.Equal(o.Names, c.Names) && slices.Equal(o.Births, c.Births)
		}) {
			continue
		}
		for _, o := range distinct {
			isOtherKind := o.Kind != c.Kind && o.Kind != "" && c.Kind != ""
			if isOtherKind || person.Differ(identities(o), identities(c)) == person.OtherIdentity {
				return fmt.Errorf("lines %d and %d have this reference for wholly different people: give each their own", o.Line, c.Line)
			}
		}
		if distinct = append(distinct, c); len(distinct) > maxIdentities {
			return errors.New("the reference has too many different names to be one customer's: check that its column is the right one")
		}
	}
	return nil
}

// standingRank is lower for the status that prevails. Among applications, the latest does.
func standingRank(c *customerfile.Customer) int {
	if i := slices.Index([]string{customerfile.StatusFraud, customerfile.StatusCustomer, customerfile.StatusFormer}, StatusOf(c)); i >= 0 {
		return i
	}
	return applicationRank
}

const applicationRank = 3

// byPrecedence puts first the row whose status prevails, and of those the newest. The text of the rows decides a tie, and never their lines.
func byPrecedence(a, b *customerfile.Customer) int {
	g, h := a.History, b.History
	order := cmp.Or(cmp.Compare(standingRank(a), standingRank(b)), h.Onboarded.Compare(g.Onboarded), h.Ended.Compare(g.Ended),
		h.LastReview.Compare(g.LastReview), cmp.Compare(h.Status, g.Status)) // a rejection before an open application
	if order != 0 {
		return order
	}
	text := func(c customerfile.Customer) string {
		h := *c.History
		c.Line, c.History = 0, nil
		return fmt.Sprint(c, h)
	}
	return cmp.Compare(text(*a), text(*b))
}

// joinHistories is given rows in the order of their precedence.
func joinHistories(rows []*customerfile.Customer) *customerfile.History {
	first := rows[0].History
	h := &customerfile.History{Status: first.Status, Outcome: first.Outcome, Onboarded: first.Onboarded}
	ratings, isOpen := []string{"", "low", "medium", "high"}, false
	for _, c := range rows {
		r := c.History
		h.Perpetrator = h.Perpetrator || r.Perpetrator
		h.PEP, h.Ended = h.PEP || r.PEP, later(h.Ended, r.Ended)
		if slices.Index(ratings, r.Risk) > slices.Index(ratings, h.Risk) {
			h.Risk = r.Risk
		}
		if standingRank(c) == applicationRank && c != rows[0] { // it was no onboarding, and nobody has accepted its document
			continue
		}
		isOpen = isOpen || r.Ended.IsZero() // or it is unknown when it ended, which must not shorten the retention
		h.LastReview, h.Expiry = later(h.LastReview, r.LastReview), later(h.Expiry, r.Expiry)
		if h.Onboarded.IsZero() || (!r.Onboarded.IsZero() && r.Onboarded.Before(h.Onboarded)) {
			h.Onboarded = r.Onboarded
		}
	}
	if isOpen {
		h.Ended = time.Time{}
	}
	if from := picturedRow(rows); from != nil {
		h.Front, h.Back = from.Front, from.Back
		h.Selfie = from.Selfie
	}
	return h
}

// picturedRow returns the row whose pictures stand for the person, or nil. A fraud has only its own, because the other rows may show
// the victim. A customer has none of an application that was not approved, which somebody else may have made.
func picturedRow(rows []*customerfile.Customer) (found *customerfile.History) {
	isFraud, isApplication := StatusOf(rows[0]) == customerfile.StatusFraud, standingRank(rows[0]) == applicationRank
	for _, c := range rows {
		if isFraud != (StatusOf(c) == customerfile.StatusFraud) || isApplication != (standingRank(c) == applicationRank) {
			break
		}
		switch h := c.History; {
		case isFraud && h.Selfie != "": // a finding attaches only to that
			return h
		case found == nil && h.Selfie+h.Front+h.Back != "":
			found = h
		}
	}
	return found
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}
