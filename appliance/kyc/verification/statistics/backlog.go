package statistics

import (
	"cmp"
	"context"
	"slices"
	"time"

	"gatehouse/store/state"
	"gatehouse/store/state/tally"
)

// backlogBatch is how many cases one view reads. It takes a few milliseconds, for which the node's writes wait.
const backlogBatch = 1000

// Backlog describes the cases that are open now, whatever the range of the report.
type Backlog struct {
	All, Compliance OpenCases
}

// OpenCases counts open cases.
type OpenCases struct {
	Open, Overdue int
	// LongestWait is how long the oldest case has been in its queue.
	LongestWait time.Duration
}

func (o *OpenCases) add(wait time.Duration, overdue bool) {
	o.Open, o.LongestWait = o.Open+1, max(o.LongestWait, wait)
	if overdue {
		o.Overdue++
	}
}

// addBacklog reads the open cases of the report's branch, and counts the overdue ones in its totals.
func (s *Service) addBacklog(ctx context.Context, r *Report, tenant string) error {
	now, err := state.Read(s.store.State, func(v *state.View) (int64, error) { return max(v.Time(), s.store.Now().UnixNano()), nil })
	if err != nil {
		return err
	}
	var missed []int64 // the deadlines that have passed
	byBranch := map[string]uint64{}
	for _, queue := range []string{state.QueueReview, state.QueueCompliance} {
		add := func(opened, due int64, branchOf func() string) {
			branch, overdue := "", due <= now
			if overdue || r.Query.Branch != "" {
				branch = cmp.Or(branchOf(), tally.BranchNone)
			}
			if r.Query.Branch != "" && r.Query.Branch != branch {
				return
			}
			r.Backlog.All.add(time.Duration(now-opened), overdue)
			if queue == state.QueueCompliance {
				r.Backlog.Compliance.add(time.Duration(now-opened), overdue)
			}
			if overdue {
				missed = append(missed, due)
				byBranch[branch] += r.Current.countOverdue([]int64{due}, now)
			}
		}
		for after, more := "", true; more; more = after != "" {
			err := s.store.State.View(func(v *state.View) error { after = v.EachQueued(tenant, queue, after, backlogBatch, add); return nil })
			if err = cmp.Or(err, ctx.Err()); err != nil {
				return err
			}
		}
	}
	slices.Sort(missed)
	r.Current.Overdue, r.Previous.Overdue = r.Current.countOverdue(missed, now), r.Previous.countOverdue(missed, now)
	for i := range r.Series {
		r.Series[i].Overdue = r.Series[i].countOverdue(missed, now)
	}
	for i := range r.Branches {
		r.Branches[i].Overdue = byBranch[r.Branches[i].Name]
	}
	return nil
}

// countOverdue returns how many of the sorted deadlines had passed by the end of the interval. A case thus counts in
// every interval that it has spent overdue, and no range looks better for having left it open long enough.
func (in *Interval) countOverdue(missed []int64, now int64) uint64 {
	if in.Start.UnixNano() > now {
		return 0
	}
	n, _ := slices.BinarySearch(missed, in.End.UnixNano())
	return uint64(n)
}
