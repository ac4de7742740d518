// Package clock keeps the cluster's time on one node. That time advances with elapsed time, and is set only by a
// majority of the voters' clocks, so that one wrong clock dates nothing.
//
// The package asks no other node, and stores nothing. Package membership does both.
package clock

import (
	"cmp"
	"fmt"
	"slices"
	"sync"
	"time"
)

const (
	// Tolerance is how far clocks may differ and still agree.
	Tolerance = time.Minute
	// MaxStep is the largest jump that the only voter's clock may make. It is the audit verifier's default tolerance.
	MaxStep = 5 * time.Minute
	// precision is twice the largest error of a reading over the network. A smaller difference is not corrected.
	precision = time.Second
	// patience is the number of rounds in a row that must call for a step beyond Tolerance. A round reads the clocks at
	// slightly different moments, so a single one could show a majority that never existed.
	patience = 3
)

// Clock is the cluster's time as one node knows it. It is safe for concurrent use.
type Clock struct {
	system func() time.Time

	mu       sync.Mutex
	setAt    time.Time     // the system clock when the time was last set
	offset   time.Duration // how far the time was ahead of setAt
	recorded Record
	stepping int // rounds in a row that have called for a large step
	status   Status
}

// Status is the result of the last round in which enough clocks were read.
type Status struct {
	// Known is false from the start of the node until that round. Nothing may be dated until then.
	Known bool
	// Unconfirmed is set while no majority of the clocks supports the time.
	Unconfirmed bool
	// Skew is how far this node's clock is ahead of the time.
	Skew time.Duration
	// Voters holds the readings of that round.
	Voters []Reading
}

// Reading says how far a node's clock is ahead of the time.
type Reading struct {
	Node  string
	Ahead time.Duration
}

// Round is one reading of the members' clocks.
type Round struct {
	Voters   int       // their number, including those that did not answer
	Readings []Reading // of the voters that answered
	// Guide is how far another node's time is ahead of this one's, or nil. That node is the leader, or any that knows the
	// time if this one does not.
	Guide *time.Duration
}

// Record is what the state knows about the time before this node started.
type Record struct {
	At   time.Time     // when the cluster last ran
	Skew time.Duration // of the leader's clock at that time, if it was unconfirmed
}

// New returns a Clock that reads the system clock, and measures elapsed time by its monotonic readings.
func New(system func() time.Time) *Clock { return &Clock{system: system, setAt: system()} }

// Now returns the cluster's time. While the system clock is right, that is the system clock itself.
func (c *Clock) Now() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := c.system()
	return Shift(now, -c.skew(now))
}

// System returns the time of this server's own clock, which may be wrong.
func (c *Clock) System() time.Time { return c.system().Round(0) }

// Source returns the function that New was given.
func (c *Clock) Source() func() time.Time { return c.system }

// Agrees reports whether the time is known, and this server's clock shows it.
func (c *Clock) Agrees() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.status.Known && c.skew(c.system()).Abs() <= Tolerance
}

// skew returns how far a reading of the system clock is ahead of the time.
func (c *Clock) skew(now time.Time) time.Duration {
	jumped := now.Round(0).Sub(c.setAt) - now.Sub(c.setAt)
	if skew := jumped - c.offset; skew.Abs() > precision {
		return skew
	}
	return 0
}

// Status returns how well the clocks support the time.
func (c *Clock) Status() Status {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.status
}

// Resume gives the clock the state's record. It must be called before the first Update.
func (c *Clock) Resume(r Record) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.recorded = r
}

// Confirm sets an unconfirmed time to the only voter's clock, because people have vouched for that.
func (c *Clock) Confirm() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.recorded = (Record{}); c.status.Unconfirmed && len(c.status.Voters) == 1 {
		c.offset += c.status.Voters[0].Ahead
		c.status = Status{Known: true}
	}
}

// Update corrects the time after a round, and returns by how much.
func (c *Clock) Update(r Round) (step time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := c.system()
	skew := c.skew(now)
	var clocks []time.Duration
	for _, one := range r.Readings {
		clocks = append(clocks, one.Ahead)
	}
	slices.Sort(clocks)
	enough := len(clocks) > r.Voters/2
	switch {
	case r.Guide != nil:
		step = *r.Guide
	case !enough:
		return 0
	case !c.status.Known:
		step = c.recorded.estimate(now.Add(-skew).Round(0), clocks)
	}
	agreed, confirmed := majority(clocks, r.Voters, step)
	if confirmed {
		step = agreed
	}
	if c.stepping++; c.status.Known && step.Abs() > Tolerance && c.stepping < patience {
		return 0
	}
	switch {
	case (skew - step).Abs() <= precision:
		step = skew
	case step.Abs() <= precision:
		step = 0
	}
	c.setAt, c.offset, c.stepping = now, step-skew, 0
	c.status.Known, c.status.Skew = true, skew-step
	if enough {
		c.status.Unconfirmed, c.status.Voters = !confirmed, nil
		for _, one := range r.Readings {
			c.status.Voters = append(c.status.Voters, Reading{one.Node, one.Ahead - step})
		}
	}
	return step
}

// majority finds the closest group of sorted clocks that is a majority of the voters, and reports whether it agrees. It
// returns the group's clock that is nearest to the expected time.
func majority(clocks []time.Duration, voters int, expected time.Duration) (nearest time.Duration, agrees bool) {
	var group []time.Duration
	size, spread := voters/2+1, Tolerance
	for ; len(clocks) >= size; clocks = clocks[1:] {
		if clocks[size-1] <= clocks[0]+spread {
			group, spread = clocks[:size], clocks[size-1]-clocks[0]
		}
	}
	if group == nil {
		return 0, false
	}
	nearest = slices.MinFunc(group, func(a, b time.Duration) int { return cmp.Compare((a - expected).Abs(), (b - expected).Abs()) })
	return nearest, voters > 1 || (nearest-expected).Abs() <= MaxStep
}

// estimate returns how far the time is ahead of now if no node has kept it: the earliest of the sorted clocks that is
// not before the record. A time that is too early is the lesser harm, because it corrects itself.
func (r Record) estimate(now time.Time, clocks []time.Duration) time.Duration {
	// A restart confirms a smaller skew, such as that of a virtual machine that was paused.
	if len(clocks) == 1 && r.Skew > 24*time.Hour {
		clocks = []time.Duration{clocks[0] - r.Skew, clocks[0]}
	}
	for _, ahead := range clocks {
		if now.Add(ahead + Tolerance).After(r.At) {
			return ahead
		}
	}
	return r.At.Sub(now)
}

// Describe says in words how far a clock is ahead.
func Describe(ahead time.Duration) string {
	const day = 24 * time.Hour
	amount := ahead.Abs().Round(time.Second).String()
	if ahead.Abs() >= 2*day {
		amount = fmt.Sprintf("%d days", ahead.Abs().Round(day)/day)
	}
	switch {
	case ahead > precision:
		return amount + " ahead"
	case ahead < -precision:
		return amount + " behind"
	}
	return "in step"
}
