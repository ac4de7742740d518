package measurement

import (
	"sync"
	"time"
)

// stopwatch adds up the wall time of stages.
type stopwatch struct {
	start time.Time
	mu    sync.Mutex
	spent map[string]time.Duration
}

func newStopwatch() *stopwatch {
	return &stopwatch{start: time.Now(), spent: map[string]time.Duration{}}
}

// startStage starts timing a stage, and returns a function that stops the timer.
func (s *stopwatch) startStage(stage string) func() {
	start := time.Now()
	return func() { s.add(stage, time.Since(start)) }
}

func (s *stopwatch) add(stage string, d time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.spent[stage] += d
}

// milliseconds returns the duration of each stage, and the overall duration as "total".
func (s *stopwatch) milliseconds() map[string]float64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	out := map[string]float64{"total": ms(time.Since(s.start))}
	for stage, d := range s.spent {
		out[stage] = ms(d)
	}
	return out
}

// ms converts d to milliseconds with one decimal.
func ms(d time.Duration) float64 { return float64(d.Microseconds()/100) / 10 }
