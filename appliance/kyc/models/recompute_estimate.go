package models

import (
	"slices"
	"sync"
	"time"

	"gatehouse/store/state"
)

// Estimate says how fast the recomputation is, as this node has seen it.
type Estimate struct {
	PerSecond float64   // faces; 0 while unknown, and when none waits
	End       time.Time // zero if PerSecond is
	Problem   string    // why the leader cannot go on; other nodes do not know
}

// Estimate returns the rate at which the waiting faces have lately become fewer, and when they will be done at that rate.
func (r *Recomputer) Estimate() (Estimate, error) {
	var p *state.TemplateProgress
	if err := r.Store.State.View(func(v *state.View) (err error) {
		p, _, err = v.TemplateProgress()
		return err
	}); err != nil {
		return Estimate{}, err
	}
	return r.meter.estimate(r.Store.Now(), p), nil
}

const (
	// rateWindow is long enough to even out a branch's bursts of verifications, during which the recomputation rests.
	rateWindow = time.Hour
	// sampleInterval keeps the window at a few hundred samples.
	sampleInterval = 10 * time.Second
)

// meter keeps recent counts of the waiting faces.
type meter struct {
	mu      sync.Mutex
	samples []sample // oldest first
	problem string
}

type sample struct {
	at      time.Time
	waiting uint64
}

func (m *meter) estimate(now time.Time, p *state.TemplateProgress) Estimate {
	m.mu.Lock()
	defer m.mu.Unlock()
	e := Estimate{Problem: m.problem}
	if p.Counting || p.Waiting == 0 {
		m.samples = nil
		return e
	}
	m.samples = slices.DeleteFunc(m.samples, func(s sample) bool { return now.Sub(s.at) > rateWindow })
	if n := len(m.samples); n == 0 || now.Sub(m.samples[n-1].at) >= sampleInterval {
		m.samples = append(m.samples, sample{now, p.Waiting})
	}
	if first := m.samples[0]; first.waiting > p.Waiting && now.After(first.at) {
		e.PerSecond = float64(first.waiting-p.Waiting) / now.Sub(first.at).Seconds()
		e.End = time.Unix(now.Unix()+int64(float64(p.Waiting)/e.PerSecond)+1, 0)
	}
	return e
}

// setProblem records why the recomputation waits, or that it does not.
func (m *meter) setProblem(err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.problem = ""; err != nil {
		m.problem = err.Error()
	}
}
