package webhook

import (
	"container/heap"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/base/egress"
	"gatehouse/appliance/base/proposal"
)

// schedule is a queue with one event for each of some sessions, whose attempts and time the test supplies.
type schedule struct {
	*endpointQueue
	now time.Time
}

func newSchedule(sessions ...string) *schedule {
	s := &schedule{now: time.Date(2026, 11, 20, 9, 0, 0, 0, time.UTC)}
	n := New(Config{Backend: proposal.Backend{Proposer: &proposal.Proposer{Now: func() time.Time { return s.now }}}})
	s.endpointQueue = newEndpointQueue(n, "ten_a", "whk_a")
	for i, session := range sessions {
		s.sessions[session] = &sessionQueue{session: session, notices: []pendingEvent{{number: uint64(i), since: s.now}}, at: s.now}
		heap.Push(&s.due, s.sessions[session])
	}
	return s
}

func (s *schedule) answer(session string, err error) {
	a := s.sessions[session]
	heap.Remove(&s.due, slices.Index(s.due, a))
	s.inFlight++
	s.finishAttempt(attemptResult{queue: a, err: err})
}

func (s *schedule) pause() time.Duration { return s.nextAttempt().Sub(s.now) }

func refusal(status int, wait time.Duration) error {
	return &egress.Failure{Code: egress.RefusedStatus, Status: status, RetryAfter: wait}
}

func TestPauseAfterARefusal(t *testing.T) {
	for _, c := range []struct {
		status               int
		asked, event, others time.Duration
	}{
		{http.StatusTooManyRequests, 0, time.Second, 0},
		{http.StatusTooManyRequests, 10 * time.Minute, 10 * time.Minute, 10 * time.Minute},
		{http.StatusServiceUnavailable, 24 * time.Hour, time.Hour, time.Hour},
		{http.StatusConflict, time.Minute, time.Minute, 0},
		{http.StatusGone, 0, time.Hour, 0},
		{http.StatusGone, time.Minute, time.Hour, 0},
	} {
		s := newSchedule("refused", "other")
		s.answer("refused", refusal(c.status, c.asked))
		assert.Equal(t, c.event, s.sessions["refused"].at.Sub(s.now), "the event's pause after %d with %v", c.status, c.asked)
		assert.Equal(t, c.others, s.pause(), "the other events' pause after %d with %v", c.status, c.asked)

		s.releaseAll(s.now)
		s.answer("other", nil)
		assert.Zero(t, s.pause(), "the pause after a resend")
	}
}

func TestAGoneEventStaysHourly(t *testing.T) {
	s := newSchedule("gone", "other")
	s.answer("gone", refusal(http.StatusGone, 0))
	s.now = s.now.Add(outageThreshold)
	s.answer("other", nil)
	assert.Equal(t, time.Hour-outageThreshold, s.pause(), "the pause after the receiver has accepted another event")

	s.now = s.nextAttempt()
	s.answer("gone", refusal(http.StatusInternalServerError, 0))
	assert.Equal(t, time.Hour, s.pause(), "the pause after another status")
}
