package tier

import (
	"fmt"
	"time"

	"gatehouse/store/state"
)

// intakeDays is the period over which the daily intake is averaged. It has each weekday once.
const intakeDays = 7

// Status describes the storage tier. It is the same on every node, except for Free.
type Status struct {
	Enabled   bool
	AfterDays int
	Targets   []TargetStatus
	Free      int64     // bytes, in the current target; negative if unknown
	Scrubbed  time.Time // when the last complete scrub ended
	Repaired  int64     // copies that it replaced
	Lost      int64     // pictures without an intact copy
	Problem   string
}

// TargetStatus describes the current target, or a former one that is being emptied.
type TargetStatus struct {
	Address                    string
	Current                    bool
	Detached                   bool // the cluster only reads from it
	Pictures, Bytes, Deletions int64
}

// Total returns the sum of all targets.
func (s Status) Total() (sum TargetStatus) {
	for _, t := range s.Targets {
		sum.Pictures, sum.Bytes, sum.Deletions = sum.Pictures+t.Pictures, sum.Bytes+t.Bytes, sum.Deletions+t.Deletions
	}
	return sum
}

// Status returns the state of the tier without waiting for a target.
func (s *Service) Status() (out Status, err error) {
	s.mu.Lock()
	out.Free = s.free
	s.mu.Unlock()
	err = s.State.View(func(v *state.View) error {
		t, err := v.Tier()
		if err != nil || len(t.Targets) == 0 {
			return err
		}
		out.Enabled, out.AfterDays = t.Current != 0, int(time.Duration(t.AfterNs)/day)
		for _, row := range t.Targets {
			u, err := v.TierUsage(row.Number)
			if err != nil {
				return err
			}
			out.Targets = append(out.Targets, TargetStatus{row.Address, row.Number == t.Current, row.Detached, u.Pictures, u.Bytes, u.Deletions})
		}
		r, err := v.TierReport()
		if err != nil {
			return err
		}
		if out.Repaired, out.Lost, out.Problem = r.Repaired, r.Lost, r.Problem; r.ScrubbedNs != 0 {
			out.Scrubbed = time.Unix(0, r.ScrubbedNs).UTC()
		}
		both, err := v.Backups()
		switch {
		case r.Lost > 0:
			out.Problem = fmt.Sprintf("neither the tier nor a backup has an intact copy of some pictures (%d): the leader's log names them", r.Lost)
		case out.Enabled && !both.Enabled() && !state.TierTarget(t, t.Current).Detached:
			out.Problem = "no picture leaves the nodes, because no backup is enabled: run 'gatehouse backup enable'"
		}
		return err
	})
	return out, err
}

// DailyIntake returns how many bytes of pictures arrived on an average day of the last week, or since the first
// tenant was created if that is shorter.
func (s *Service) DailyIntake() (bytes float64, err error) {
	now := s.Now()
	from, since := now.Add(-intakeDays*day), now
	err = s.State.View(func(v *state.View) error {
		tenants, err := v.Tenants()
		for _, t := range tenants {
			if began := time.Unix(0, max(t.CreatedNs, v.StatisticsSince(), from.UnixNano())); began.Before(since) {
				since = began
			}
			v.Statistics(t.Id, state.AllBranches, from, now.Add(time.Hour), func(row state.StatisticsRow) {
				for c, _, n, rest := row.Next(); c != 0; c, _, n, rest = rest.Next() {
					if c == state.CountAddedBytes {
						bytes += float64(n)
					}
				}
			})
		}
		return err
	})
	return bytes / max(1, now.Sub(since).Hours()/24), err
}
