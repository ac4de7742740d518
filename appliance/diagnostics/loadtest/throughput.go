package loadtest

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"
)

var (
	// ErrPictures reports that the test pictures lead to no decision, so no rate can be measured.
	ErrPictures = errors.New("no verification was decided")
	// ErrNoRoom reports that the cluster accepts nothing, so no rate can be measured.
	ErrNoRoom = errors.New("the cluster refused every verification (429)")
)

const (
	// A measurement starts with mostCallers per worker, so that no worker waits for an upload. A node that needs
	// long for each verification refuses a queue of that length, but it admits fewestCallers.
	mostCallers, fewestCallers = 4, 2
	// refusalPause is the shortest Retry-After of a node.
	refusalPause = time.Second
	// refusalPatience is how long a measurement goes on while it is refused and nothing is decided.
	refusalPatience = 2 * time.Minute
)

// MeasureThroughput measures the verifications per minute with all workers busy, which takes a few seconds
// per worker. The result sets the rate of a schedule that has none.
//
// A refusal shows that the workers are busy, so it is neither an error nor counted. The refused caller leaves
// if enough others remain, because its uploads would take CPU time from the verifications.
func MeasureThroughput(ctx context.Context, workers int, verify func(context.Context) Outcome) (perMinute float64, err error) {
	callers := mostCallers * workers
	// The first round starts all at once and so finishes late; only the next two are measured.
	m := &throughputMeter{first: callers, last: 3 * callers, spare: callers - fewestCallers*workers, latest: time.Now()}
	var wg sync.WaitGroup
	for range callers {
		wg.Go(func() {
			for {
				o := verify(ctx)
				if ctx.Err() != nil || !m.record(o) {
					return
				}
				if o.Kind == Refused && !sleepUntil(ctx, time.Now().Add(refusalPause)) {
					return
				}
			}
		})
	}
	wg.Wait()
	if err := errors.Join(ctx.Err(), m.err); err != nil {
		return 0, err
	}
	return float64(m.last-m.first) / max(m.took, time.Millisecond).Minutes(), nil
}

// throughputMeter times the decisions from number first to number last.
type throughputMeter struct {
	first, last int

	mu           sync.Mutex
	decided      int
	spare        int // callers that may still leave
	from, latest time.Time
	took         time.Duration
	err          error
}

// record counts an outcome, and reports whether its caller should go on.
func (m *throughputMeter) record(o Outcome) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	switch {
	case m.err != nil:
	case o.Kind == "":
		m.latest = time.Now()
		if m.decided++; m.decided == m.first {
			m.from = m.latest
		} else if m.decided == m.last {
			m.took = m.latest.Sub(m.from)
		}
	case o.Kind != Refused:
		m.err = fmt.Errorf("%w: %s", ErrPictures, o.Kind)
	case m.spare > 0:
		m.spare--
		return false
	case time.Since(m.latest) > refusalPatience:
		m.err = fmt.Errorf("%w for %s; check the tenant's quota, and test when the cluster is less busy", ErrNoRoom, refusalPatience)
	}
	return m.err == nil && m.decided < m.last
}
