package histories

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/standing"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/engine/specimen"
	"gatehouse/store/state"
	"gatehouse/store/testtier"
)

// These rates are assumptions, and come from no bank.
const (
	// Of people.
	importedRate = 0.30 // are in the bank's archive, half of them with a photograph
	formerRate   = 0.03 // of those have left, and come back
	renewalRate  = 0.25 // return with a renewed passport, which is more than a year has, because returns are what has contacts
	loginRate    = 0.50 // re-authenticate

	// Of attempts.
	abandonedRate = 0.10 // are left after the passport
	expiredRate   = 0.03 // have an expired passport
	blurredRate   = 0.15 // need a retake, of which a fifth is never sent
	misreadRate   = 0.02 // have a wrong letter in the name, which no check digit covers
	doubtfulRate  = 0.02 // have a doubtful match, which staff approve the next day

	// Of those who try again.
	impatientRate    = 0.10 // do so while their case waits
	newReferenceRate = 0.20 // get a new reference, unless they are customers
)

// year is a bank whose customers are all honest.
type year struct {
	*rand.Rand
	t            *testing.T
	bank         *banktest.Bank
	today        int
	agenda       [366][]func()
	applications []*session.Session // as the rules have decided them
}

// regular is one of them.
type regular struct {
	banktest.Person
	reference  string
	isCustomer bool
}

func (y *year) happens(rate float64) bool { return y.Float64() < rate }

func (y *year) in(days int, do func()) {
	if day := y.today + days; day < len(y.agenda) {
		y.agenda[day] = append(y.agenda[day], do)
	}
}

func (y *year) word() (word string) {
	for range 4 {
		word += string("BDFGKLMNPRSTVZ"[y.IntN(14)]) + string("AEIOU"[y.IntN(5)])
	}
	return word
}

func (y *year) passportNumber() string { return fmt.Sprintf("N%08d", 10_000_000+y.IntN(90_000_000)) }

// addPerson plans somebody's year, and returns their row in the archive, if they have one.
func (y *year) addPerson(n int) (rows []banktest.Row) {
	birth := time.Date(1950, time.January, 1+y.IntN(50*365), 0, 0, 0, 0, time.UTC).Format(time.DateOnly)
	p := &regular{reference: fmt.Sprint("K-", n)}
	p.Person = banktest.Person{Face: p.reference, GivenNames: y.word(), Surname: y.word(), Birth: birth, Number: y.passportNumber()}
	if y.happens(importedRate) {
		p.isCustomer = true
		rows = append(rows, p.Row(p.reference))
		if y.happens(0.5) {
			rows[0].Pictures = []banktest.Picture{p.Selfie()}
		}
		if y.happens(formerRate) {
			rows[0].Status = state.ImportedFormer
		}
	}

	start := y.IntN(300)
	y.in(start, func() { y.apply(p) })
	if y.happens(loginRate) {
		y.in(start+10+y.IntN(25), func() { y.reauthenticate(p) })
	}
	if y.happens(renewalRate) {
		y.in(start+35+y.IntN(30), func() {
			p.Number = y.passportNumber()
			y.apply(p)
		})
	}
	return rows
}

func (y *year) apply(p *regular) {
	passport, selfie := p.Passport(), p.Selfie()
	if y.happens(misreadRate) {
		passport.Person.Surname = p.Surname[:2] + "H" + p.Surname[3:]
	}
	if y.happens(doubtfulRate) {
		selfie = selfie.With(specimen.Review)
	}

	s := y.bank.Create(state.KindIdentity, p.reference)
	switch {
	case y.happens(abandonedRate):
		require.NoError(y.t, y.bank.Put(s, passport), "uploading a passport")
	case y.happens(expiredRate):
		passport.Person.Number = y.passportNumber()
		s = y.bank.Submit(s, passport.With("document.expired"), selfie)
	case y.happens(blurredRate):
		if s = y.bank.Submit(s, passport.With("document.blurred"), selfie); s.State == state.Collecting && y.happens(0.8) {
			s = y.bank.Submit(s, passport)
		}
	default:
		s = y.bank.Submit(s, passport, selfie)
	}
	y.applications = append(y.applications, s)

	switch s.State {
	case state.Approved:
		p.isCustomer = true
	case state.InReview:
		if y.happens(impatientRate) {
			y.apply(p)
		}
		p.isCustomer = true
		y.in(1, func() { y.approve(s) })
	default:
		if !p.isCustomer && y.happens(newReferenceRate) {
			p.reference += "x"
		}
		y.in(y.IntN(3), func() { y.apply(p) })
	}
}

func (y *year) approve(s *session.Session) {
	for _, by := range staff[carefulPair] {
		if y.bank.State(s) == state.InReview {
			y.bank.Approve(by, s, "confirmed")
		}
	}
}

// reauthenticate is not counted, because it has no contacts. It is one, though.
func (y *year) reauthenticate(p *regular) {
	selfie := p.Selfie()
	if y.happens(doubtfulRate) {
		selfie = selfie.With(specimen.Review)
	}
	if s, err := y.bank.TryCreate(session.Request{Kind: state.KindReauthentication, Reference: p.reference}); err == nil {
		y.bank.Submit(s, selfie)
	}
}

// TestYearOfHonestCustomers counts the applications that rule 2 sends to review. SEED=N plays another year, and
// PEOPLE=N one of that size.
func TestYearOfHonestCustomers(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	y := &year{Rand: rand.New(rand.NewPCG(numberFromEnv(t, "SEED", 1), 0)), t: t, bank: banktest.New(newInMemory(t))}
	var archive []banktest.Row
	for n := range int(numberFromEnv(t, "PEOPLE", uint64(testtier.Sweep(500, 5_000)))) {
		archive = append(archive, y.addPerson(n)...)
	}
	y.bank.Import(archive...)

	for ; y.today < len(y.agenda); y.today++ {
		for i := 0; i < len(y.agenda[y.today]); i++ { // it grows
			y.agenda[y.today][i]()
		}
		y.bank.Cluster.Advance(24 * time.Hour)
		y.bank.Sessions.CheckExpiring(t.Context())
		require.NoError(t, errorOf(y.bank.Cluster.ProcessDue(t.Context())), "processing what is due")
		require.NoError(t, y.bank.CatchUp(t.Context()), "following up on findings")
	}

	inReview := filter(y.applications, func(s *session.Session) bool { return s.State == state.InReview })
	byContact := filter(inReview, func(s *session.Session) bool {
		return slices.Contains(s.Reasons, standing.ReasonContact) || slices.Contains(s.Reasons, state.ReasonSharedFinding)
	})
	percent := 100 * float64(len(byContact)) / float64(len(y.applications))
	t.Logf("%d applications, %d in review, %d of them (%.2f %% of all) because of rule 2", len(y.applications), len(inReview), len(byContact), percent)
	assert.LessOrEqual(t, percent, 1.0, "the percentage of applications that rule 2 sends to review")
}
