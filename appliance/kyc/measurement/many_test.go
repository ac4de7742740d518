package measurement_test

import (
	"context"
	"encoding/json"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/engine"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/onnx"
	"gatehouse/store/testtier"
)

// Concurrent callers get the same result as a single one.
func TestManyVerifications(t *testing.T) {
	testtier.Full(t)
	v := measurement.New(enginetest.Shared(t), rules(t), clock(today)).WithSpecimenWaiver()
	evidence := []measurement.Evidence{
		{Document: passport(t).jpeg, Selfie: photo(t, "obama2")},
		{Document: draw(t, mrz.TD3, 9, nil).jpeg, Selfie: photo(t, "biden")},
	}
	alone := make([]string, len(evidence))
	for i, in := range evidence {
		alone[i] = essence(t, verified(t, v, in))
	}
	var wg sync.WaitGroup
	for i := range testtier.Sweep(8, 64) {
		wg.Go(func() {
			r, err := v.Verify(context.Background(), evidence[i%len(evidence)])
			if err != nil {
				t.Errorf("verification %d: %v", i, err)
				return
			}
			if got := essence(t, r); got != alone[i%len(evidence)] {
				t.Errorf("verification %d gives\n%s\nalone\n%s", i, got, alone[i%len(evidence)])
			}
		})
	}
	wg.Wait()
}

// Verifications leak no memory, goroutines or files.
func TestVerificationsLeakNothing(t *testing.T) {
	testtier.Full(t)
	c := enginetest.Config(t)
	c.Runtime.Workers = 1 // a model's arena grows whenever more of its inferences overlap than ever before
	e, err := engine.Open(c)
	if err != nil {
		t.Fatal(err)
	}
	defer e.Close()
	v := measurement.New(e, rules(t), clock(today)).WithSpecimenWaiver()
	in := measurement.Evidence{Document: passport(t).jpeg, Selfie: photo(t, "obama2")}
	for range 4 { // the runtime plans a model's memory after its first run
		verified(t, v, in)
	}
	before := enginetest.Measure(t)
	for range testtier.Sweep(8, 64) {
		verified(t, v, in)
	}
	before.CheckNoLeak(t, 4<<20)
}

// essence is a result without its times, numbers to 1e-5.
func essence(t *testing.T, r *measurement.Result) string {
	t.Helper()
	var lines []string
	for _, s := range timeless(r).Signals {
		line := s.Name + " " + string(s.Status)
		if s.Value != nil {
			line += strconv.FormatFloat(*s.Value, 'f', 5, 64)
		}
		lines = append(lines, line)
	}
	b, err := json.Marshal([]any{r.Decision, r.Reasons, lines, r.Document.MRZ.Lines})
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

// A cancelled verification stops with the caller's cause and no result, and does not affect the next one.
func TestCancelled(t *testing.T) {
	testtier.Full(t)
	wide := 4000
	if testtier.RaceDetector { // loops over pixels take ten times as long
		wide = 2000
	}
	v := measurement.New(enginetest.Open(t), rules(t), clock(today)).WithSpecimenWaiver()
	selfie := decoded(t, photo(t, "obama3"))
	in := measurement.Evidence{Document: jpeg(t, scaled(passport(t).Picture, wide)), Selfie: jpeg(t, scaled(selfie, wide)),
		Frames: [][]byte{photo(t, "obama2")}}
	want := essence(t, verified(t, v, in))
	enginetest.Stops(t, func(ctx context.Context) error {
		r, err := v.Verify(ctx, in)
		assert.NotEqual(t, err == nil, r == nil, "Verify == nil: %v, %v", r, err)
		return err
	})
	if got := essence(t, verified(t, v, in)); got != want {
		t.Errorf("after cancelled runs\n%s\nbefore\n%s", got, want)
	}
}

// On a busy engine, cancellation stops both queued and running verifications.
func TestCancelledBehindBusyWorkers(t *testing.T) {
	testtier.Full(t)
	e := enginetest.Open(t)
	v := measurement.New(e, rules(t), clock(today)).WithSpecimenWaiver()
	in := measurement.Evidence{Document: passport(t).jpeg, Selfie: photo(t, "obama2")}
	inside, leave, held := make(chan struct{}), make(chan struct{}), make(chan error, e.Workers())
	for i := range e.Workers() {
		n := e.Faces.Networks()[i%5]
		go func() {
			held <- n.Feed(context.Background(), n.Target, 1, func(int, []float32) {}, func([]onnx.Output) error {
				inside <- struct{}{}
				<-leave
				return nil
			})
		}()
		<-inside
	}
	var wg sync.WaitGroup
	for range 4 * e.Workers() {
		wg.Go(func() {
			ctx, cancel := context.WithTimeout(context.Background(), 30*time.Millisecond)
			defer cancel()
			// else it waits for ever
			r, err := v.Verify(ctx, in)
			assert.Nil(t, r, "Verify")
			assert.ErrorIs(t, err, context.DeadlineExceeded)
		})
	}
	wg.Wait()
	close(leave)
	for range e.Workers() {
		if err := <-held; err != nil {
			t.Error(err)
		}
	}
	verified(t, v, in)
}
