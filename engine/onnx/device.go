package onnx

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// batchMost pictures go into one run on a card (ours: it bounds the card's memory and a picture's wait).
	batchMost = 32
	// cardWork is how many verifications fill the batches of one card (ours: half a batch
	// each of what a verification asks for one by one).
	cardWork = 16
	// cardRest is how long a card that has failed is left alone (ours: a driver that
	// resets it takes some seconds).
	cardRest = time.Minute
)

// ErrLost says that a card can only be used again by another process: CUDA works no
// more in one that has made an illegal access.
var ErrLost = errors.New("the device is lost to this process")

// Device runs networks beside the processor: a graphics card.
type Device interface {
	Name() string
	// Load a network whose first dimension is the batch.
	Load(name string, model []byte, input string, outputs []string) (Loaded, error)
}

// Loaded is a network on a device.
type Loaded interface {
	// Run one batch; its outputs hold until the next. It is called by one at a time.
	// Error: ErrLost.
	Run(shape []int64, data []float32) ([]Output, error)
	Close() error
}

// card is a device and how it does.
type card struct {
	Device
	lost func(device string, cause error)

	waiting, batches, pictures, failures, busy atomic.Int64

	mu      sync.Mutex
	rests   time.Time // not used until then
	problem string
	ended   bool // for this process
}

// able to work, as far as is known.
func (c *card) able() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return !c.ended && !time.Now().Before(c.rests)
}

func (c *card) gone() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.ended
}

// rest until a moment, for a reason.
func (c *card) rest(until time.Time, problem string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.rests, c.problem = until, problem
}

// failed at what the processor could do.
func (c *card) failed(err error) {
	c.failures.Add(1)
	c.rest(time.Now().Add(cardRest), err.Error())
	if !errors.Is(err, ErrLost) {
		return
	}
	c.mu.Lock()
	first := !c.ended
	c.ended = true
	c.mu.Unlock()
	if first && c.lost != nil {
		c.lost(c.Name(), err)
	}
}

// works again.
func (c *card) works() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.problem != "" && !time.Now().Before(c.rests) {
		c.problem = ""
	}
}

// DeviceStatus says how a card does.
type DeviceStatus struct {
	Name              string
	Waiting           int64 // pictures that wait for it
	Batches, Pictures int64 // that it has done
	Failures          int64
	Busy              time.Duration
	Problem           string    // the last failure; empty once it works again
	Rests             time.Time // it is not used until then
	Health            *Health   // nil: unknown
}

// Devices beside the processor. One that is as hot as it may be gets a rest.
func (r *Runtime) Devices() (all []DeviceStatus) {
	for _, c := range r.cards {
		var health *Health
		if d, ok := c.Device.(interface{ Health() (Health, bool) }); ok {
			if h, ok := d.Health(); ok {
				health = &h
			}
		}
		if health != nil && health.Most > 0 && health.Degrees >= health.Most {
			c.rest(time.Now().Add(cardRest), fmt.Sprintf("it has %d °C, and slows down at %d", health.Degrees, health.Most))
		}
		c.mu.Lock()
		all = append(all, DeviceStatus{c.Name(), c.waiting.Load(), c.batches.Load(), c.pictures.Load(), c.failures.Load(), time.Duration(c.busy.Load()), c.problem, c.rests, health})
		c.mu.Unlock()
	}
	return all
}

// Able is how much of Workers is there now: less while a card rests.
func (r *Runtime) Able() int {
	n := r.workers.count
	for _, c := range r.cards {
		if c.able() {
			n += cardWork
		}
	}
	return n
}

// card for the next run: the one with the least to do. nil: the processor.
func (r *Runtime) card() (least *card) {
	for _, c := range r.cards {
		if c.able() && (least == nil || c.waiting.Load() < least.waiting.Load()) {
			least = c
		}
	}
	if least != nil && r.both && least.waiting.Load() >= batchMost && r.workers.idle() > 0 {
		return nil
	}
	return least
}
