package reporting

import (
	"strings"
	"testing"
	"time"

	"gatehouse/appliance/kyc/screening"
	"gatehouse/engine"
	"gatehouse/store/audit"
	"gatehouse/store/state"
	"gatehouse/ui/document"
)

// An approved customer whom ongoing monitoring has sent back to review, with an alert on a corrected name.
func TestLayoutOfRescreenedCustomer(t *testing.T) {
	at := time.Date(2026, 3, 1, 9, 0, 0, 0, time.UTC)
	x := &Session{State: state.InReview, InReviewSince: at.Add(time.Hour), Case: &Case{}, Screening: &screening.Result{Names: []string{"ANNA READ"}},
		Decision: &Decision{At: at, Outcome: state.Approved, Checks: []Check{{Signal: engine.Signal{Status: engine.Passed}}, {},
			{Signal: engine.Signal{Status: engine.Passed, Note: "waived: specimens are accepted"}}}}}
	x.Corrections = []Correction{{At: at}}
	x.Corrections[0].Name = "Anna Typed"
	for range 2 {
		x.addScreened(&audit.Leaf{TS: audit.Time(x.InReviewSince.UnixNano()), Data: map[string]any{"list_watch": "v-2"}}, "")
	}
	x.completeNames()
	if len(x.Screenings) != 1 || strings.Join(x.Screenings[0].Names, ", ") != "ANNA READ, Anna Typed" {
		t.Errorf("the screenings are %v", x.Screenings)
	}
	r := &KYC{Sessions: []*Session{x, {Kind: state.KindReauthentication}}, Screening: Screening{TrueMatches: []string{"Confirmed sanctions match"}}}
	var page strings.Builder
	if err := document.HTML(t.Context(), &page, r.layOut()); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"Approved automatically by the rules on 2026-03-01 09:00:00 UTC. Back in review since 2026-03-01 10:00:00 UTC.",
		"1 of 3 checks passed, 1 waived, 1 not measured.", "Waived", "watch: v-2", "Confirmed sanctions match",
		`<td><span dir="ltr">Re-authentication<`} {
		if !strings.Contains(page.String(), want) {
			t.Errorf("the report lacks %q", want)
		}
	}
}
