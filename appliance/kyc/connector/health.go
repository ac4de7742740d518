package connector

import (
	"sync"
	"time"

	"gatehouse/appliance/base/access"
)

const (
	// failingAfter is the number of verifications in a row without an answer that raises the alarm.
	failingAfter = 3
	// forgetAfter ends the alarm of a connector that is no longer asked, such as one that was removed.
	forgetAfter = time.Hour
)

// Streak describes the latest verifications on this node for which a connector gave no answer.
type Streak struct {
	Failures int
	At       time.Time // of the last one
	Error    string
}

// Health holds this node's statistics since its start, over all tenants except those for tests.
type Health struct {
	Answered, Failed uint64
	Failing          int // connectors that keep failing
}

type connectorKey struct{ tenant, name string }

type healthLog struct {
	mu               sync.Mutex
	streaks          map[connectorKey]Streak
	answered, failed uint64
}

// recordHealth records whether a connector has answered for a verification.
func (s *Service) recordHealth(c access.Caller, d Definition, failure error) {
	if c.Test != "" {
		return
	}
	h, at := &s.health, connectorKey{c.Tenant, d.Name}
	h.mu.Lock()
	defer h.mu.Unlock()
	if failure == nil {
		h.answered++
		delete(h.streaks, at)
		return
	}
	h.failed++
	streak := Streak{h.streaks[at].Failures + 1, s.Store.Now(), plainText(failure.Error())}
	if h.streaks[at] = streak; streak.Failures == failingAfter {
		s.Store.Log.Warn("a connector keeps failing, so customers go to review", "tenant", c.Tenant, "connector", d.Name, "error", streak.Error)
	}
}

// Health returns the statistics for the metrics.
func (s *Service) Health() Health {
	h := &s.health
	h.mu.Lock()
	defer h.mu.Unlock()
	out := Health{Answered: h.answered, Failed: h.failed}
	for _, streak := range h.streaks {
		if streak.Failures >= failingAfter && s.Store.Now().Sub(streak.At) < forgetAfter {
			out.Failing++
		}
	}
	return out
}

func (h *healthLog) streak(tenant, name string) Streak {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.streaks[connectorKey{tenant, name}]
}
