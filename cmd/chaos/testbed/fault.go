package testbed

import (
	"encoding/json"
	"fmt"
	"slices"
	"sync"
	"time"
)

// Fault is an active fault. It lasts until End is called or the test bed is closed.
type Fault struct {
	Number int // in the timeline
	Name   string
	Where  string

	lab *Bed
	key string
	end func() error

	mu    sync.Mutex
	ended bool
}

// Event is an entry in the timeline.
type Event struct {
	At     time.Time `json:"at"`
	What   string    `json:"what"`             // begin, end; open, start, exit, close
	Number int       `json:"number,omitempty"` // of the fault
	Fault  string    `json:"fault,omitempty"`
	Where  string    `json:"where,omitempty"`
	Detail string    `json:"detail,omitempty"`
}

// begin starts a fault. Only one fault with a given non-empty key can be active.
func (l *Bed) begin(name, where, detail string, needs Ability, key string, do func() (func() error, error)) (*Fault, error) {
	if err := l.able[needs]; err != nil {
		return nil, fmt.Errorf("%s of %s: %w", name, where, err)
	}
	f := &Fault{Name: name, Where: where, lab: l, key: key}
	l.mu.Lock()
	switch {
	case l.closed:
		l.mu.Unlock()
		return nil, ErrClosed
	case key != "" && l.taken[key]:
		l.mu.Unlock()
		return nil, fmt.Errorf("%s of %s is %w", name, where, ErrActive)
	case key != "":
		l.taken[key] = true
	}
	l.number++
	f.Number = l.number
	l.beginning.Add(1)
	l.mu.Unlock()
	defer l.beginning.Done()

	var err error
	f.end, err = do()
	if err != nil {
		l.release(key)
		return nil, fmt.Errorf("%s of %s: %w", name, where, err)
	}
	l.mu.Lock()
	l.faults = append(l.faults, f)
	l.mu.Unlock()
	l.record(Event{What: "begin", Number: f.Number, Fault: name, Where: where, Detail: detail})
	return f, nil
}

func (l *Bed) release(key string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.taken, key)
}

// End ends the fault. It does nothing if the fault has ended, and may be retried after an error.
func (f *Fault) End() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.ended {
		return nil
	}
	if err := f.end(); err != nil {
		return fmt.Errorf("end of %s of %s: %w", f.Name, f.Where, err)
	}
	f.ended = true
	l := f.lab
	l.mu.Lock()
	l.faults = slices.DeleteFunc(l.faults, func(o *Fault) bool { return o == f })
	l.mu.Unlock()
	l.release(f.key)
	l.record(Event{What: "end", Number: f.Number, Fault: f.Name, Where: f.Where})
	return nil
}

// record appends an event to the timeline.
func (l *Bed) record(e Event) {
	l.mu.Lock()
	defer l.mu.Unlock()
	e.At = time.Now()
	l.events = append(l.events, e)
	if b, err := json.Marshal(e); err == nil {
		_, _ = l.timeline.Write(append(b, '\n')) // the timeline is best effort
	}
}

// Timeline returns the events so far. They are also in DIR/timeline.jsonl.
func (l *Bed) Timeline() []Event {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.events)
}
