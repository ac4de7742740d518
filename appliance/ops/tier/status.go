package tier

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/ops/archiver"
	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/state/tally"
)

// intakeDays is the period over which the daily intake is averaged. It has each weekday once.
const intakeDays = 7

// Status describes the storage tier. Free and a part of Problem are this node's findings, and the rest is the same on every node.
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

// Status returns the state of the tier without waiting for a target. Its problem names everything that is wrong.
func (s *Service) Status() (out Status, err error) {
	var t *command.Tier
	var report *command.TierReport
	var both state.Backups
	out.Free = -1
	err = s.State.View(func(v *state.View) (err error) {
		if t, err = v.Tier(); err != nil || len(t.Targets) == 0 {
			return err
		}
		for _, row := range t.Targets {
			u, err := v.TierUsage(row.Number)
			if err != nil {
				return err
			}
			out.Targets = append(out.Targets, TargetStatus{row.Address, row.Number == t.Current, row.Detached, u.Pictures, u.Bytes, u.Deletions})
		}
		if report, err = v.TierReport(); err == nil {
			both, err = v.Backups()
		}
		return err
	})
	if err != nil || len(out.Targets) == 0 {
		return out, err
	}
	out.Enabled, out.AfterDays = t.Current != 0, int(time.Duration(t.AfterNs)/day)
	if out.Repaired, out.Lost = report.Repaired, report.Lost; report.ScrubbedNs != 0 {
		out.Scrubbed = time.Unix(0, report.ScrubbedNs).UTC()
	}
	var problems []string
	if out.Lost > 0 {
		problems = append(problems,
			fmt.Sprintf("neither the tier nor a backup has an intact copy of some pictures (%d): the leader's log names them", out.Lost))
	}
	for _, row := range t.Targets {
		free, seen := s.target(row).seen.describe()
		if problems = append(problems, seen...); row.Number == t.Current {
			out.Free = free
		}
	}
	if !slices.Contains(problems, report.Problem) && !strings.HasSuffix(report.Problem, archiver.ErrNoBackup.Error()) { // it is worded below
		problems = append(problems, report.Problem)
	}
	if !both.Enabled() {
		problems = append(problems, out.withoutBackup())
	}
	problems = slices.DeleteFunc(problems, func(p string) bool { return p == "" })
	out.Problem = strings.ReplaceAll(strings.Join(problems, "; "), "\n", "; ")
	return out, nil
}

// withoutBackup returns the problem of having no enabled backup. There is none if the cluster only reads its targets.
func (s Status) withoutBackup() string {
	var pictures int64
	var moving bool
	for _, t := range s.Targets {
		if !t.Detached {
			pictures, moving = pictures+t.Pictures, moving || t.Current
		}
	}
	switch {
	case pictures > 0:
		return fmt.Sprintf("no backup is enabled, so the tier holds the only copies of its pictures (%d): run 'gatehouse backup enable'", pictures)
	case moving:
		return "no picture leaves the nodes, because no backup is enabled: run 'gatehouse backup enable'"
	}
	return ""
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
			v.Statistics(t.Id, tally.AllBranches, from, now.Add(time.Hour), func(row tally.Row) {
				for c, _, n, rest := row.Next(); c != 0; c, _, n, rest = rest.Next() {
					if c == tally.CountAddedBytes {
						bytes += float64(n)
					}
				}
			})
		}
		return err
	})
	return bytes / max(1, now.Sub(since).Hours()/24), err
}
