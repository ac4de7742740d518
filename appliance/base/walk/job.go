// Package walk runs the long walks over customers or pictures as background jobs.
//
// A job keeps its progress where its effects are, normally in the replicated state, and a Source derives the unfinished jobs
// from there. So every node can show them, and a new leader continues them. The Scheduler starts them, repeats one that fails,
// and divides the cores that live customers leave between priorities and tenants.
package walk

import (
	"context"
	"fmt"
	"time"
)

// Priority says how much of the free time a job gets beside others. None is ever starved.
type Priority int

// Priorities, the least urgent first.
const (
	Low    Priority = iota // nobody waits for it
	Normal                 // somebody does
	Urgent                 // until it ends, a customer may be approved who must not be
)

func (p Priority) String() string { return [...]string{"low", "normal", "urgent"}[p] }

// weight returns the priority's share. An urgent job loses an eighth of its speed to the normal ones of a tenant.
func (p Priority) weight() time.Duration { return [...]time.Duration{1, 4, 32}[p] }

// Key identifies a job. It holds no personal data.
type Key struct {
	Kind   string // one word, or several with underscores; it labels the metrics
	Tenant string // empty if the job is the node's or the cluster's
	Name   string // tells the jobs of one kind and tenant apart, in words for people
	// Serial tells jobs of the same name apart.
	Serial int64
}

// String returns the job's name in a message.
func (k Key) String() string {
	s := k.Kind
	if k.Name != "" {
		s += " (" + k.Name + ")"
	}
	if k.Tenant != "" {
		s += " of " + k.Tenant
	}
	return s
}

// Job is a walk that has not finished.
type Job struct {
	Key
	Priority Priority
	// Since is when it became due. If it is zero, that is when this node first saw it.
	Since time.Time
	// Within is how long it may take from then, or zero if it has no deadline.
	Within time.Duration
	// Done and Total count its rows or pictures. Total is zero while it is unknown.
	Done, Total uint64
	// Run continues it from the stored progress, and returns nil at its end or if it wants to be started afresh. It is nil on a
	// node that does not do the job now. Its context ends once the source no longer offers it.
	Run func(context.Context, *Worker) error
}

// Source returns the unfinished jobs of one part of the node. It is called every second, so it must be quick.
type Source func() ([]Job, error)

// Status is what people are told about a job.
type Status struct {
	Key
	Priority        Priority
	Since, Deadline time.Time // Deadline may be zero
	Done, Total     uint64
	// Remaining is the estimate from its recent speed, or zero if there is none yet.
	Remaining time.Duration
	// Failure is why its last run on this node has failed, and FailingSince when its runs began to.
	Failure      error
	FailingSince time.Time
}

// IsOverdue reports whether the job has passed its deadline.
func (s Status) IsOverdue(now time.Time) bool { return !s.Deadline.IsZero() && now.After(s.Deadline) }

// Progress says how far the job is.
func (s Status) Progress() string {
	if s.Total == 0 {
		return fmt.Sprintf("%d done", s.Done)
	}
	text := fmt.Sprintf("%d of %d done", s.Done, max(s.Done, s.Total))
	if s.Remaining > 0 {
		text += ", about " + Round(s.Remaining) + " left"
	}
	return text
}

// Round returns a duration as people say it.
func Round(d time.Duration) string {
	switch {
	case d < 2*time.Minute:
		return fmt.Sprintf("%.0f s", max(d, time.Second).Seconds())
	case d < 2*time.Hour:
		return fmt.Sprintf("%.0f min", d.Minutes())
	case d < 72*time.Hour:
		return fmt.Sprintf("%.0f h", d.Hours())
	}
	return fmt.Sprintf("%.0f days", d.Hours()/24)
}

// DescribeOverdue describes the first of some jobs that has passed its deadline, or returns "".
func DescribeOverdue(jobs []Status, now time.Time) string {
	for _, j := range jobs {
		if j.IsOverdue(now) {
			return fmt.Sprintf("%s has been due for %s: %s", j.Key, Round(now.Sub(j.Since)), j.Progress())
		}
	}
	return ""
}
