package screening_test

import (
	"math"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/kyc/screening/match"
)

func TestManualSearch(t *testing.T) {
	w := founded(t)
	w.activated(bank, "own", map[string][]byte{"own.csv": []byte("id,type,name,documents\n1,person,Anna Maria Eriksson,L898902C3\n")})
	search := func(q screening.NameRequest) (*screening.Result, error) {
		r, _, err := w.lists.ScreenName(t.Context(), officer(bank, "a"), q, nil)
		return r, err
	}
	for _, c := range []struct {
		asked                    screening.NameRequest
		alerts, hits, candidates int
		says                     string
	}{
		{screening.NameRequest{Name: "Anna Eriksson"}, 1, 1, 0, "all words of the shorter name fit"},
		{screening.NameRequest{Name: "Anna Eriksson", Threshold: new(0.99)}, 0, 1, 0, "too common to reach the threshold"},
		{screening.NameRequest{Name: "Eriksson"}, 0, 1, 0, "the only word fits"},
		{screening.NameRequest{Name: "Greta Eriksson"}, 0, 0, 1, ""},
		{screening.NameRequest{Name: "Greta Eriksson", Threshold: new(0.55)}, 1, 1, 0, ""},
		{screening.NameRequest{Documents: []string{"l898 902c3"}}, 1, 1, 0, "document: the same"},
		{screening.NameRequest{Name: "L898902C3"}, 1, 1, 0, "document: the same"},
	} {
		r, err := search(c.asked)
		must(t, err)
		if r.Alerts() != c.alerts || len(r.Hits) != c.hits || len(r.Candidates) != c.candidates || r.Missing != "" {
			t.Errorf("%+v: %+v; want %d alerts, %d hits and %d candidates", c.asked, r, c.alerts, c.hits, c.candidates)
		} else if c.says != "" {
			parts := r.Hits[0].Parts
			if got := screening.Explain(match.Part(parts[len(parts)-1])); !strings.Contains(got, c.says) {
				t.Errorf("%+v: explained as %q", c.asked, got)
			}
		}
	}
	for _, c := range []struct {
		asked   screening.NameRequest
		alerts  int
		missing string
	}{
		{screening.NameRequest{Name: "???"}, 0, "the name has no letter or digit"},
		{screening.NameRequest{Name: "Anna Eriksson", Birth: "2990"}, 1, "the date of birth is in the future and was ignored"},
		{screening.NameRequest{Name: "Anna Eriksson", Nationalities: []string{"Utopia"}}, 1, "a nationality is not a known country and was ignored"},
		{screening.NameRequest{Name: "Anna Eriksson", Nationalities: []string{"SWE"}}, 1, ""},
		{screening.NameRequest{Name: "Eriksson", Threshold: new(0.7)}, 1, ""},
	} {
		r, err := search(c.asked)
		must(t, err)
		assert.Equal(t, c.alerts, r.Alerts(), "%+v: Alerts", c.asked)
		assert.Equal(t, c.missing, r.Missing, "%+v: Missing", c.asked)
	}
	for _, q := range []screening.NameRequest{{}, {Documents: []string{"12"}}, {Name: "A", Threshold: new(80.0)}, {Name: "A", Threshold: new(math.NaN())}} {
		if _, err := search(q); err == nil {
			t.Errorf("%+v was accepted", q)
		}
	}
}

func TestChosenThresholdAppliesToWeakAliases(t *testing.T) {
	w := founded(t)
	w.activated(bank, "ofac-sdn", map[string][]byte{"sdn.csv": []byte(`1,"SPECIMEN, Otto","individual","SDNT",` +
		strings.Repeat("-0- ,", 7) + `"a.k.a. 'Fothergill'."` + "\r\n")})
	for alerts, threshold := range []*float64{nil, new(0.7)} {
		r, _, err := w.lists.ScreenName(t.Context(), officer(bank, "a"), screening.NameRequest{Name: "Fothergill", Threshold: threshold}, nil)
		must(t, err)
		if len(r.Hits) != 1 || !r.Hits[0].Weak || r.Alerts() != alerts {
			t.Errorf("want %d alerts: %+v", alerts, r)
		}
	}
}
