package engine_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"gatehouse/engine"
	"gatehouse/engine/document"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/onnx"
	"gatehouse/engine/picture"
	"gatehouse/store/testtier"
)

// A cancelled call returns the cause and no partial result, and does not affect the next one. A long document
// read stops promptly.
func TestCancelled(t *testing.T) {
	testtier.Full(t)
	e := enginetest.Open(t)
	if err := e.Warm(); err != nil {
		t.Fatal(err)
	}
	wide := 4000 // 11 megapixels
	if testtier.RaceDetector {
		wide = 2000 // its loops over pixels take ten times as long
	}
	big, blank := scaled(passport(t).Image, wide), picture.New(wide, wide*3/4)
	found, err := e.Faces.Detect(t.Context(), big)
	if err != nil || len(found) == 0 {
		t.Fatalf("%d faces, %v", len(found), err)
	}
	for _, c := range []struct {
		name string
		work func(context.Context) error
	}{
		{"read", func(ctx context.Context) error {
			d, err := e.Documents.Read(ctx, big, document.Options{Today: today, Text: document.TextCompared})
			if err == nil && (d.MRZ == nil || len(d.Text) == 0) {
				t.Errorf("half a reading without an error: %+v", d)
			}
			return err
		}},
		{"detect", func(ctx context.Context) error {
			f, err := e.Faces.Detect(ctx, big)
			if err == nil && len(f) == 0 {
				t.Error("no face and no error")
			}
			return err
		}},
		{"detect in vain", func(ctx context.Context) error { _, err := e.Faces.Detect(ctx, blank); return err }},
		{"embed", func(ctx context.Context) error {
			v, err := e.Faces.Embed(ctx, big, &found[0])
			if err == nil && len(v.Vector) == 0 {
				t.Error("no template and no error")
			}
			return err
		}},
		{"liveness", func(ctx context.Context) error { _, err := e.Faces.AssessLiveness(ctx, big, &found[0]); return err }},
	} {
		t.Run(c.name, func(t *testing.T) {
			if c.name == "read" {
				enginetest.Stops(t, c.work)
			}
			for _, delay := range []time.Duration{0, 1, 5, 20, 60} { // cancel at different stages
				ctx, cancel := context.WithCancel(context.Background())
				stop := time.AfterFunc(delay*time.Millisecond, cancel)
				if err := c.work(ctx); err != nil && !errors.Is(err, context.Canceled) {
					t.Errorf("cancelled after %v ms: %v", int(delay), err)
				}
				stop.Stop()
				cancel()
			}
			if err := c.work(context.Background()); err != nil {
				t.Errorf("after cancelled calls the engine says %v", err)
			}
		})
	}
}

// Cancellation works while every worker is busy.
func TestCancelledBehindBusyWorkers(t *testing.T) {
	testtier.Full(t)
	c := engine.Config{Runtime: enginetest.Runtime(t), Pack: enginetest.Pack(t)}
	c.Runtime.Workers = 2
	e, err := engine.Open(c)
	if err != nil {
		t.Fatal(err)
	}
	defer e.Close()
	jpeg := enginetest.Asset(t, "samples/obama.jpg")
	p := scaled(sample(t, "obama"), 300)
	found, err := e.Faces.Detect(t.Context(), p)
	if err != nil || len(found) == 0 {
		t.Fatalf("%d faces, %v", len(found), err)
	}
	inside, leave, held := make(chan struct{}), make(chan struct{}), make(chan error, 2)
	for _, n := range e.Networks()[:2] {
		go func() {
			held <- n.Feed(context.Background(), n.Target, 1, func(int, []float32) {}, func([]onnx.Output) error {
				inside <- struct{}{}
				<-leave
				return nil
			})
		}()
		<-inside
	}
	works := map[string]func(context.Context) error{
		"Decode": func(ctx context.Context) error { _, err := e.Decode(ctx, jpeg); return err },
		"Detect": func(ctx context.Context) error { _, err := e.Faces.Detect(ctx, p); return err },
		"Embed":  func(ctx context.Context) error { _, err := e.Faces.Embed(ctx, p, &found[0]); return err },
		"Read": func(ctx context.Context) error {
			_, err := e.Documents.Read(ctx, p, document.Options{Today: today, Text: document.TextCompared})
			return err
		},
	}
	for name, work := range works {
		ctx, cancel := context.WithCancel(context.Background())
		time.AfterFunc(30*time.Millisecond, cancel)
		if err := work(ctx); !errors.Is(err, context.Canceled) { // else it waits for ever
			t.Errorf("%s without a worker: %v", name, err)
		}
	}
	close(leave)
	if err := errors.Join(<-held, <-held); err != nil {
		t.Error(err)
	}
	for name, work := range works {
		if err := work(context.Background()); err != nil {
			t.Errorf("%s, the workers being free again: %v", name, err)
		}
	}
}

// BenchmarkCancelled measures how long a read takes to return after cancellation.
func BenchmarkCancelled(b *testing.B) {
	e := enginetest.Open(b)
	p := scaled(passport(b).Image, 4000)
	var late time.Duration
	for b.Loop() {
		ctx, cancel := context.WithCancel(context.Background())
		at := make(chan time.Time, 1)
		time.AfterFunc(100*time.Millisecond, func() {
			at <- time.Now()
			cancel()
		})
		if _, err := e.Documents.Read(ctx, p, document.Options{Today: today, Text: document.TextCompared}); !errors.Is(err, context.Canceled) {
			b.Fatal(err)
		}
		late += time.Since(<-at)
	}
	b.ReportMetric(float64(late.Microseconds())/1e3/float64(b.N), "ms/late")
}
