package review_test

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/review"
	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/state/tally"
	"gatehouse/store/testtier"
)

// Pages of a queue that is longer than one scan batch hold the same cases as the whole list, in every order.
func TestPagesOfALongWorklist(t *testing.T) {
	testtier.Sequential(t)
	const cases, limit = 620, 50
	s, c, _, _ := openCase(t, false)
	random := rand.New(rand.NewPCG(1, 2))
	c.Do(command.Type_CREATE_CLIENT, kyctest.Bank, &command.CreateClient{Client: &command.Client{Id: "cli_admin", Tenant: kyctest.Bank}})
	isSouth := map[string]bool{}
	for range cases - 1 {
		c.Advance(time.Second)
		branch := []string{"", "south"}[random.IntN(2)]
		c.Do(command.Type_SET_BRANCH, kyctest.Bank, &command.SetBranch{Client: "cli_admin", Branch: branch})
		row := c.NewDecidedSession(state.InReview, &command.Triage{Priority: 1 + random.Uint32N(4), Desk: state.QueueReview,
			WithinNs: int64(time.Duration(1+random.IntN(48)) * time.Hour)})
		isSouth[state.CaseID(row.Id)] = branch == "south"
	}
	list := func(f review.Filter, matches int) (w *review.Worklist, ids []string) {
		t.Helper()
		w, err := s.Worklist(t.Context(), anna, f)
		if err != nil {
			t.Fatal(err)
		}
		if w.Matches != matches || w.Counts[review.Unassigned] != cases {
			t.Fatalf("%+v: %d matches and the counts %v, want %d of %d", f, w.Matches, w.Counts, matches, cases)
		}
		for _, one := range w.Cases {
			ids = append(ids, one.ID)
		}
		return w, ids
	}
	empty := review.Filter{Branch: "north", Limit: limit}
	if w, err := s.Worklist(t.Context(), anna, empty); err != nil || w.Matches != 0 || w.Counts[review.AllOpen] != cases {
		t.Errorf("a branch without cases: %+v, %v", w, err)
	}
	for _, order := range []string{"", review.ByDeadline, review.ByAge} {
		_, all := list(review.Filter{Order: order, Limit: cases}, cases)
		for _, branch := range []string{tally.BranchNone, "south"} {
			want := slices.DeleteFunc(slices.Clone(all), func(id string) bool { return isSouth[id] != (branch == "south") })
			second := review.Filter{Order: order, Branch: branch, Offset: limit, Limit: limit}
			if _, page := list(second, len(want)); !slices.Equal(page, want[limit:2*limit]) {
				t.Errorf("order %q: the second page of the branch %s holds other cases", order, branch)
			}
		}
		for asked, offset := range map[int]int{-7: 0, 0: 0, 50: 50, 133: 133, 200: 200, 550: 550, 600: 600, cases: 600, math.MaxInt: 600} {
			w, page := list(review.Filter{Order: order, Offset: asked, Limit: limit}, cases)
			if w.Offset != offset || !slices.Equal(page, all[offset:min(cases, offset+limit)]) {
				t.Errorf("order %q from %d: the page starts at %d, want %d, or holds other cases", order, asked, w.Offset, offset)
			}
		}
	}
}
