package screening_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/appliance/kyc/screening/match"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// A tenant sets false alert rates for PEP lists and for other lists. An exact name alerts at any rate.
func TestRates(t *testing.T) {
	w := founded(t)
	w.activated(bank, "own", map[string][]byte{"own.csv": file(t, "own.csv")})
	person := func(name string, born ...list.Date) match.Query {
		return match.Query{Names: []string{name}, Births: born}
	}
	lax, strict := 0.1, match.MinRate
	for _, c := range []struct {
		what         string
		asked        match.Query
		usual        int
		rate, pep    float64
		alerts, hits int
	}{
		{"a minister, nearly", person("Anna Greta Eriksson"), 0, 0, lax, 1, 1},
		{"who is no other list's", person("Anna Greta Eriksson"), 0, lax, 0, 0, 1},
		{"who omits her middle name", person("Anna Eriksson"), 1, 0, lax, 1, 1},
		{"a company, nearly", person("Utopya Nord Ost Trading"), 0, lax, 0, 1, 1},
		{"which is no minister", person("Utopya Nord Ost Trading"), 0, 0, lax, 0, 1},
		{"her name, and no date", person("Anna Maria Eriksson"), 1, strict, strict, 1, 1},
		{"two of her names, and another date", person("Anna Eriksson", list.Date{Year: 1950, Month: 1, Day: 3}), 0, strict, strict, 1, 1},
	} {
		w.settings = screening.Settings{}
		if r := w.search(w.lists, bank, "", c.asked); r.Alerts() != c.usual {
			t.Errorf("%s: %d alerts by the program's settings, want %d", c.what, r.Alerts(), c.usual)
		}
		w.settings = screening.Settings{AlertRate: c.rate, PEPRate: c.pep}
		if r := w.search(w.lists, bank, "", c.asked); r.Alerts() != c.alerts || len(r.Hits) != c.hits {
			t.Errorf("%s: %d alerts of %d hits, want %d of %d", c.what, r.Alerts(), len(r.Hits), c.alerts, c.hits)
		}
	}
}

// While a required list is inactive, nobody is treated as screened.
func TestRequired(t *testing.T) {
	w := founded(t)
	w.settings.Required = []string{"un"}
	r := w.search(w.lists, bank, "", anna())
	require.NotNil(t, r, "search")
	assert.Equal(t, "the list un is not in force", r.Missing, "Missing")
	w.activated(bank, "own", map[string][]byte{"own.csv": file(t, "own.csv")})
	r = w.search(w.lists, bank, "", anna())
	assert.Equal(t, 1, r.Alerts(), "Alerts")
	assert.Equal(t, "the list un is not in force", r.Missing, "Missing")
	w.activated(bank, "un", map[string][]byte{"un.xml": file(t, "un.xml")})
	assert.Empty(t, w.search(w.lists, bank, "", anna()).Missing, "Missing")
}

// Excluding a list closes its cases, and including it again reopens them.
func TestListIsLeftOut(t *testing.T) {
	w := founded(t)
	q := anna()
	w.customer("anna", &q)
	w.activated(bank, "own", map[string][]byte{"own.csv": file(t, "own.csv")})
	for _, c := range []struct {
		without []string
		state   string
	}{{nil, "review "}, {[]string{"own"}, "approved "}, {nil, "review "}} {
		var standing *command.Standing
		must(t, w.Store.State.View(func(v *state.View) (err error) { standing, err = v.PolicyStatus(bank, state.Settings); return err }))
		w.Do(command.Type_CHANGE_POLICY, bank, &command.ChangePolicy{Kind: state.Settings, Revision: standing.Revision,
			Policy: &command.Policy{Tenant: bank, Sealed: []byte("x"), Sum: sum("x"), Without: c.without}})
		if c.without != nil {
			must(t, w.Store.State.View(func(v *state.View) (err error) { standing, err = v.PolicyStatus(bank, state.Settings); return err }))
			second := officer(bank, "b")
			_, err := w.Store.Propose(t.Context(), second, command.Type_SETTLE_POLICY,
				&command.SettlePolicy{Kind: state.Settings, Change: standing.Waiting.GetChange(), Approve: true}, nil,
				proposal.Event(second, audit.ConfigApprove, state.Settings, ""))
			must(t, err)
		}
		must(t, w.lists.Rescreen(t.Context()))
		if got := w.states("anna"); got != c.state {
			t.Errorf("without %v: %s, want %s", c.without, got, c.state)
		}
		if r := w.search(w.lists, bank, "", anna()); (r == nil) != strings.HasPrefix(c.state, "approved") {
			t.Errorf("without %v: %+v", c.without, r)
		}
	}
}
