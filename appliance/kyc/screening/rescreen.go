package screening

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/base/barrier"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/base/walk"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// This file offers the runs of rescreening as background jobs, and says which are late. DESIGN.md describes them.

const (
	// rescreeningKind is the kind of a run's job.
	rescreeningKind = "rescreening"
	// We chose these deadlines. At the sizing guide's figures, they leave room for the first run of a list over two million customers.
	sanctionsWithin = 4 * time.Hour
	milderWithin    = 24 * time.Hour
	// stalledAfter is how long rescreening may fail before it counts as stalled. A leader election, or a second attempt to load the
	// lists, takes less.
	stalledAfter = time.Minute
	// pageSize is the number of rows read per view. An open view blocks writes to the state.
	pageSize = 512
)

// HitReason is the reason code of cases opened for a screening hit, unless its category has one of its own.
const HitReason = ruleset.HitReason

// RescreeningJobs returns the unfinished runs of all lists. Only an unsealed leader can run them.
func (s *Service) RescreeningJobs() (jobs []walk.Job, err error) {
	tenants, err := s.tenants()
	if err != nil {
		return nil, err
	}

	for _, t := range tenants {
		lists, err := s.loadLists(t.Id)
		if err != nil {
			return nil, err
		}
		for _, l := range lists {
			for _, r := range state.PendingRuns(l) {
				j := s.rescreeningJob(l, r)
				if !s.canRescreen(t) {
					j.Run = nil
				}
				jobs = append(jobs, j)
			}
		}
	}
	return jobs, nil
}

func (s *Service) canRescreen(t *command.Tenant) bool {
	if !s.Leading() || s.Keys.Sealed() || s.Keys.TenantLocked(t.Id, t.Key) {
		return false
	}
	return s.State.View(func(v *state.View) error { return barrier.CheckTenant(v, t.Id) }) == nil
}

func (s *Service) rescreeningJob(l *command.List, r *command.Repeat) walk.Job {
	j := walk.Job{
		Key:      walk.Key{Kind: rescreeningKind, Tenant: l.Tenant, Name: "list " + l.Name, Serial: r.StartedNs},
		Priority: priorityOf(r.Milder),
		Since:    time.Unix(0, r.StartedNs),
		Within:   sanctionsWithin,
		Done:     r.Passed,
		Total:    r.Total,
	}
	if r.Milder {
		j.Within = milderWithin
	}

	j.Run = func(ctx context.Context, w *walk.Worker) error {
		if err := s.rescreen(ctx, w, l.Tenant, l.Name, r.StartedNs); !isListChanged(err) {
			return err
		}
		return nil // it goes on with the new version
	}
	return j
}

func priorityOf(milder bool) walk.Priority {
	if milder {
		return walk.Normal
	}
	return walk.Urgent
}

func isListChanged(err error) bool {
	return errors.Is(err, proposal.Refusal(state.ListChanged)) || errors.Is(err, proposal.Refusal(state.NoList))
}

// sessionsAfter returns the ids of a tenant's next sessions.
func (s *Service) sessionsAfter(tenant, after string, limit int) ([]string, error) {
	return state.Read(s.State, func(v *state.View) ([]string, error) { return v.SessionIDs(tenant, after, limit), nil })
}

func (s *Service) countSessions(ctx context.Context, w *walk.Worker, tenant string) (total uint64, err error) {
	for after := ""; after != state.AfterAll && err == nil; {
		err = w.Step(ctx, func() error {
			page, err := s.sessionsAfter(tenant, after, maxShare)
			total += uint64(len(page))
			after = state.AfterAll
			if len(page) == maxShare {
				after = page[len(page)-1]
			}
			return err
		})
	}
	return total, err
}

// skippedError returns the error of a run that has skipped some sessions, for the given causes.
func skippedError(causes map[string]error) error {
	first := slices.Min(slices.Collect(maps.Keys(causes)))
	return fmt.Errorf("%d skipped, starting with session %s: %w", len(causes), first, causes[first])
}

// IsRescreening reports whether a job is one that DescribeStalls answers for.
func IsRescreening(j walk.Status) bool {
	return j.Kind == rescreeningKind || j.Kind == fullRescreeningKind
}

// OldestListing returns the age of the oldest change of a list that has not reached every customer, or 0.
func OldestListing(jobs []walk.Status, now time.Time) (age time.Duration) {
	for _, j := range jobs {
		if j.Kind == rescreeningKind {
			age = max(age, now.Sub(j.Since))
		}
	}
	return age
}

// DescribeStalls describes the most urgent rescreening that is overdue or has been failing for a minute, or returns "". It names no
// person.
func DescribeStalls(jobs []walk.Status, now time.Time) string {
	var details []string
	for _, j := range jobs {
		isFailing := j.Failure != nil && now.Sub(j.FailingSince) >= stalledAfter
		if !IsRescreening(j) || !(isFailing || j.IsOverdue(now)) {
			continue
		}

		detail := "the full rescreening of " + j.Tenant + " is incomplete"
		if j.Kind == rescreeningKind {
			detail = fmt.Sprintf("a listing on the %s of %s is %s old, and has not reached every customer: %s",
				j.Name, j.Tenant, walk.Round(now.Sub(j.Since)), j.Progress())
		}
		if isFailing {
			detail += ": " + clip(j.Failure.Error(), 200)
		}
		details = append(details, detail)
	}

	if len(details) > 1 {
		return fmt.Sprintf("%s (and %d more)", details[0], len(details)-1)
	}
	return strings.Join(details, "")
}
