package faulttest

import (
	"time"

	"gatehouse/appliance/api"
)

// dateSlack is how far a date may be from the true time. The smallest jump of a clock is two minutes.
const dateSlack = 15 * time.Second

// sessionDates is what the checker knows about when a session began.
type sessionDates struct {
	requested time.Time // of the first call
	created   time.Time // as first served
}

// checkDates compares a session's dates with this machine's clock, which no fault touches.
func (c *checker) checkDates(key string, s *api.Session) {
	c.mu.Lock()
	defer c.mu.Unlock()
	wrong := func(field string, at time.Time) {
		if c.wrongDates++; c.wrongDates <= refusalsMax {
			c.found(WrongValue, "session %s, requested at %v, has %s %v", s.Id, c.dates[key].requested.UTC(), field, at)
		}
	}
	known := c.dates[key]
	if known.created.IsZero() {
		known.created = s.CreatedAt
	}
	if !s.CreatedAt.Equal(known.created) {
		wrong("a changed created_at", s.CreatedAt)
	}
	for field, at := range map[string]*time.Time{"created_at": &s.CreatedAt, "submitted_at": s.SubmittedAt, "finished_at": s.FinishedAt} {
		if at != nil && (known.requested.Sub(*at) > dateSlack || time.Until(*at) > dateSlack) {
			wrong(field, *at)
		}
	}
	if s.State != api.SessionStateCreated {
		return
	}
	lifetime := s.ExpiresAt.Sub(s.CreatedAt)
	if c.lifetime == 0 {
		c.lifetime = lifetime
	}
	if (lifetime - c.lifetime).Abs() > dateSlack {
		wrong("expires_at", s.ExpiresAt)
	}
}
