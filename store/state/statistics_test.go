package state_test

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/state/tally"
	"gatehouse/store/testtier"
)

// counted returns the sums of ten_a's counters, without their labels.
func (w *world) counted(branch string, from, to int64) map[tally.Counter]uint64 {
	sums := map[tally.Counter]uint64{}
	w.view(func(v *state.View) {
		v.Statistics("ten_a", branch, time.Unix(0, from), time.Unix(0, to), func(row tally.Row) {
			for c, _, n, rest := row.Next(); c != 0; c, _, n, rest = rest.Next() {
				sums[c] += n
			}
		})
	})
	return sums
}

func (w *world) setBranch(client, branch string) *command.Command {
	return w.command(command.Type_SET_BRANCH, "ten_a", &command.SetBranch{Client: client, Branch: branch})
}

// milestone is something that happens to a session at most once.
type milestone struct {
	session string
	counter tally.Counter
}

// recount replays a history and notes when each session first shows each milestone. It reads only what the
// sessions had before there were statistics.
func recount(t *testing.T, g *generator) (reached map[milestone]int64, branches map[string]string) {
	w := empty(t)
	w.s.DisableSync()
	if g.budget != 0 {
		w.s.SetBudget(g.budget)
	}
	reached, branches = map[milestone]int64{}, map[string]string{}
	for _, e := range g.log {
		c, _, err := command.Decode(e.Data)
		must(t, err)
		_, err = w.s.Apply([]state.Entry{e})
		must(t, err)
		w.view(func(v *state.View) {
			for _, row := range v.Rows("sessions") {
				s := &command.Session{}
				must(t, proto.Unmarshal([]byte(row), s))
				has := func(counter tally.Counter) bool { return reached[milestone{s.Id, counter}] != 0 }
				note := func(counter tally.Counter, when bool) {
					if when && !has(counter) && !state.IsMonitoring(s) {
						reached[milestone{s.Id, counter}] = min(c.ProposedAtNs, v.Time()) // a reset of the time redates a straggler
					}
				}
				if !has(tally.CountStarted) {
					creator, _ := v.Client("ten_a", c.Actor.GetId())
					branches[s.Id] = cmp.Or(creator.GetBranch(), tally.BranchNone)
				}
				note(tally.CountStarted, true)
				note(tally.CountFailed, s.State == state.Failed)
				note(tally.CountExpired, s.FinishedNs != 0 && s.Outcome == "" && !has(tally.CountFailed)) // one TICK may also erase it
				note(tally.CountRetaken, s.State == state.Collecting && s.Failure != "")
				for _, e := range s.Evidence {
					note(tally.CountRetaken, e.OnArrival)
				}
				first := !has(tally.CountApproved) && !has(tally.CountReview) && !has(tally.CountRejected)
				if its, _ := v.Case(s.Tenant, s.Id); s.Outcome == state.InReview && (its == nil || state.AwaitsList(its)) {
					first = false // it waits for a list, or has ended while it did
				}
				wasApproved := s.Outcome == state.Approved || s.Past.GetApproved() // the same entry may take it into its customer's case
				note(tally.CountApproved, first && wasApproved)
				note(tally.CountReview, first && s.Outcome == state.InReview && !wasApproved)
				note(tally.CountRejected, first && s.Outcome == state.Rejected)
				waits := has(tally.CountReview) && !has(tally.CountReviewApproved) && !has(tally.CountReviewRejected)
				note(tally.CountReviewApproved, waits && s.Outcome == state.Approved)
				note(tally.CountReviewRejected, waits && s.Outcome == state.Rejected)
			}
		})
	}
	return reached, branches
}

// The histories have retakes, retries, replays, four eyes, reopened cases, rescreening and erasure, and end
// with everybody erased.
func TestStatisticsEqualARecount(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	milestones := []tally.Counter{tally.CountStarted, tally.CountExpired, tally.CountFailed, tally.CountRetaken, tally.CountApproved,
		tally.CountReview, tally.CountRejected, tally.CountReviewApproved, tally.CountReviewRejected}
	seen := map[tally.Counter]uint64{}
	isUnseen := func(c tally.Counter) bool { return seen[c] == 0 }
	for seed := uint64(0); seed < 12 || seed < 60 && slices.ContainsFunc(milestones, isUnseen); seed++ { // a new move changes every history
		g := newGenerator(t, seed)
		g.lenient, g.noRestore = true, true // TestGenerator runs Check
		g.kind = ""                         // a load test deletes the rows that the recount reads
		must(t, play(func() {
			g.found(command.Version)
			for n := range 5 {
				g.moves(movesPerRun / 3)
				g.step(g.setBranch("cli_admin", fmt.Sprint("branch ", n%3)))
			}
			g.windDown()
		}))
		reached, branches := recount(t, g)
		g.reopen()
		quarter := int64(15 * time.Minute)
		edges := []int64{0, (g.now + day) / quarter * quarter}
		for _, at := range reached {
			edges = append(edges, at/quarter*quarter, at/quarter*quarter+quarter)
		}
		edges = sortedSet(edges)
		for n := range 40 {
			from, to := oneOf(g, edges...), oneOf(g, edges...)
			branch := oneOf(g, tally.AllBranches, tally.BranchNone, "branch 0", "branch 1", "branch 2")
			if from, to = min(from, to), max(from, to); n == 0 {
				from = 0
				to = edges[len(edges)-1]
				branch = tally.AllBranches
			}
			want, got := map[tally.Counter]uint64{}, g.counted(branch, from, to)
			for m, at := range reached {
				if from <= at && at < to && (branch == tally.AllBranches || branch == branches[m.session]) {
					want[m.counter]++
				}
			}
			for _, c := range milestones {
				if seen[c] += got[c]; got[c] != want[c] {
					t.Fatalf("seed %d, branch %q, %d to %d: counter %d is %d, and the recount %d", seed, branch, from, to, c, got[c], want[c])
				}
			}
			if got[tally.CountTimeToDecide] != want[tally.CountReviewApproved]+want[tally.CountReviewRejected] {
				t.Fatalf("seed %d: %d times to decide, but the recount has %v", seed, got[tally.CountTimeToDecide], want)
			}
		}
	}
	for _, c := range milestones {
		if seen[c] == 0 {
			t.Errorf("no history has counter %d", c)
		}
	}
}

func sortedSet(all []int64) []int64 {
	slices.Sort(all)
	return slices.Compact(all)
}

func TestStatisticsOfACase(t *testing.T) {
	w := foundedAt(t, command.Version)
	for _, id := range []string{"ses_early", "ses_late"} {
		w.collected(id)
		w.ok(w.submit(id))
		w.ok(w.complete(id, 1, state.InReview))
	}
	w.ok(w.claim("ses_early", "cli_reviewer"))
	w.now += int64(2*time.Minute - time.Millisecond)
	w.ok(w.vote("ses_early", "cli_reviewer", state.Approved))
	w.ok(w.claim("ses_late", "cli_reviewer")) // and abandoned
	w.now += 2 * day
	w.ok(w.settle("ses_late", state.Rejected))
	got := w.counted(tally.AllBranches, 0, w.now+day)
	want := map[tally.Counter]uint64{
		tally.CountStarted:        2,
		tally.CountAddedBytes:     20_000,
		tally.CountReview:         2,
		tally.CountReviewReason:   2,
		tally.CountTimeToResult:   2,
		tally.CountTimeToDecide:   2,
		tally.CountReviewApproved: 1,
		tally.CountReviewRejected: 1,
		tally.CountReviewerReason: 1,
		tally.CountDeadlinesMet:   1,
		tally.CountReviewMS:       uint64((2*time.Minute + state.ClaimLease + time.Millisecond).Milliseconds()),
	}
	if !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestStatisticsBeginWithTheUpgrade(t *testing.T) {
	w := foundedAt(t, 4)
	w.collected("ses_1")
	w.ok(w.submit("ses_1"))
	if got := w.counted(tally.AllBranches, 0, w.now+day); len(got) > 0 {
		t.Errorf("version 4 counted %v", got)
	}
	w.ok(w.finalise(command.Version))
	since := w.now
	w.ok(w.complete("ses_1", 1, state.Approved))
	w.view(func(v *state.View) {
		if v.StatisticsSince() != since {
			t.Errorf("counted since %d, want %d", v.StatisticsSince(), since)
		}
	})
	if got := w.counted(tally.BranchNone, 0, w.now+day); got[tally.CountApproved] != 1 || got[tally.CountStarted] != 0 {
		t.Errorf("counted %v", got)
	}
}

func TestStatisticsEndWithTheirRetentionPeriod(t *testing.T) {
	const day = int64(24 * time.Hour)
	w := foundedAt(t, command.Version)
	start := w.now
	for _, age := range []int64{400, 50, 10} {
		for _, tenant := range []string{"ten_a", "ten_b"} {
			must(t, w.s.SeedStatistics(tenant, "Harbour", start-age*day, tally.Tally{Counter: tally.CountStarted, N: 1}))
		}
	}
	w.ok(w.changePolicy(state.Settings,
		&command.ChangePolicy{Policy: &command.Policy{Tenant: "ten_a", Sealed: []byte("sealed"), Sum: hash("settings"), StatisticsDays: 40}}))
	want := func(when string, n uint64) {
		t.Helper()
		for _, branch := range []string{tally.AllBranches, "Harbour"} {
			byDays, byQuarters := w.counted(branch, 0, w.now)[tally.CountStarted], uint64(0)
			for _, age := range []int64{400, 50, 10} {
				byQuarters += w.counted(branch, start-age*day, start-age*day+int64(time.Hour))[tally.CountStarted]
			}
			if byDays != n || byQuarters != n {
				t.Errorf("%s, branch %q: %d by days and %d by quarter hours, want %d", when, branch, byDays, byQuarters, n)
			}
		}
	}
	w.ok(w.tick(start + 1000*day))
	want("after the clock has jumped", 3)
	for _, step := range []struct {
		until int64
		left  uint64
	}{{start + day - int64(time.Hour), 3}, {start + 3*day, 1}} {
		for at := step.until - 2*day; at <= step.until; at += int64(30 * time.Minute) {
			w.ok(w.tick(at))
		}
		want(time.Duration(step.until-start).String()+" after the change", step.left)
	}
	w.view(func(v *state.View) {
		rows := 0
		v.Statistics("ten_b", "Harbour", time.Unix(0, 0), time.Unix(0, start), func(tally.Row) { rows++ })
		if rows != 3 {
			t.Errorf("another tenant has %d rows left", rows)
		}
	})
}
