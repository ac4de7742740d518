package directory

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
)

func randomRow(r *rand.Rand) *Row {
	pick := func(of ...string) string { return of[r.IntN(len(of))] }
	return &Row{Traits: Traits{Status: pick("verified", "verified", "rejected"), Risk: pick("low", "low", "medium", "high"), Country: pick("AUT", "DEU", "FRA"),
		Branch: pick("north", "south"), PEP: r.IntN(50) == 0}, Review: Day(r.IntN(1800)), Expiry: Day(r.IntN(3600)), ReviewTold: r.IntN(2) == 0}
}

// The pages of every filter together are what sorting all matching customers gives, also after changes and erasures.
func TestRegisterListsLikeASort(t *testing.T) {
	r, reg, rows := rand.New(rand.NewPCG(1, 2)), &register{}, map[string]*Row{}
	for range 30_000 {
		subject, row := fmt.Sprintf("sub_%05d", r.IntN(20_000)), randomRow(r)
		if rows[subject] = row; r.IntN(10) == 0 {
			row = nil
			delete(rows, subject)
		}
		reg.put(subject, row)
	}
	for _, f := range []Filter{{Traits: Traits{PEP: true}}, {Traits: Traits{Risk: "high", Country: "AUT", Branch: "north"}}, {Due: ReviewDue, Until: 30},
		{Due: ReviewDue, Until: 60, Untold: true}, {Due: DocumentDue, Until: 100, Traits: Traits{Status: "verified"}}, {Traits: Traits{Country: "USA"}}} {
		due := func(subject string) Day {
			return map[string]Day{ReviewDue: rows[subject].Review, DocumentDue: rows[subject].Expiry}[f.Due]
		}
		var want, got []string
		for subject, row := range rows {
			if f.admits(row.Traits) && due(subject) <= f.Until && !(f.Untold && row.ReviewTold) {
				want = append(want, subject)
			}
		}
		slices.SortFunc(want, func(a, b string) int { return cmp.Or(cmp.Compare(due(a), due(b)), cmp.Compare(b, a)) })
		for f.Limit = 50; ; {
			page, total := reg.list(&f)
			if got = append(got, page...); total != len(want) {
				t.Fatalf("%+v: %d in all, want %d", f, total, len(want))
			}
			if len(page) < f.Limit {
				break
			}
			if f.Due == "" {
				f.After = page[len(page)-1]
			} else {
				f.Skip = len(got)
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("%+v: the pages have %d customers, want %d, or another order", f, len(got), len(want))
		}
	}
}

// BenchmarkRegister lists a page of a million customers. The time for the due reviews follows their number.
func BenchmarkRegister(b *testing.B) {
	r, reg := rand.New(rand.NewPCG(1, 2)), &register{}
	for i := range 1_000_000 {
		reg.put(fmt.Sprintf("sub_%026d", i), randomRow(r))
	}
	for name, f := range map[string]Filter{"all": {}, "PEPs": {Traits: Traits{PEP: true}}, "high risk in one country": {Traits: Traits{Risk: "high",
		Country: "AUT"}},
		"expiring": {Due: DocumentDue, Until: 30}, "due 0.1 %": {Due: ReviewDue, Until: 1}, "due 1 %": {Due: ReviewDue, Until: 17},
		"due 10 %": {Due: ReviewDue, Until: 179}} {
		b.Run(name, func(b *testing.B) {
			for f.Limit = 50; b.Loop(); {
				reg.list(&f)
			}
		})
	}
}
