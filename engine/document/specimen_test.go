package document_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"gatehouse/engine"
	"gatehouse/engine/document"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/specimen"
	"gatehouse/store/testtier"
)

var today = time.Date(2026, 11, 24, 0, 0, 0, 0, time.UTC)

// draw returns the specimen for a seed, with camera effects if photographed is set.
func draw(t testing.TB, f mrz.Format, seed uint64, photographed bool) *specimen.Specimen {
	t.Helper()
	portrait, err := engine.Decode(context.Background(), enginetest.Asset(t, "samples/obama.jpg"))
	if err != nil {
		t.Fatal(err)
	}
	s, err := specimen.Draw(specimen.Options{Format: f, Seed: seed, Portrait: portrait, Today: today, Font: enginetest.Asset(t, "OCRB.otf")})
	if err != nil {
		t.Fatal(err)
	}
	if photographed {
		if s.Image, err = specimen.Photograph(s.Image, seed); err != nil {
			t.Fatal(err)
		}
	}
	return s
}

// A hundred documents of all formats are read, half of them photographed. Some may be misread, but a trusted
// reading must be exact.
func TestReadsHundredSpecimens(t *testing.T) {
	testtier.Full(t)
	e := enginetest.Shared(t)
	seeds, printed := uint64(testtier.Sweep(8, 20)), uint64(testtier.Sweep(2, 4))
	type outcome struct {
		name                  string
		exact, valid, trusted bool
		got, want             []string
	}
	var (
		mu  sync.Mutex
		all []outcome
		wg  sync.WaitGroup
	)
	slots := make(chan struct{}, e.Workers())
	for _, f := range specimen.Formats() {
		for seed := range seeds {
			wg.Add(1)
			slots <- struct{}{}
			go func() {
				defer wg.Done()
				defer func() { <-slots }()
				photographed := seed%2 == 1
				s := draw(t, f, seed, photographed)
				d, err := e.Documents.Read(context.Background(), s.Image, document.Options{Today: today})
				if err == nil && (!d.Trusted || seed < printed) { // Reading the printed data takes five times as long.
					d, err = e.Documents.Read(context.Background(), s.Image, document.Options{Today: today, Text: document.TextCompared})
				}
				if err != nil {
					t.Error(err)
					return
				}
				o := outcome{name: fmt.Sprintf("%s seed %d photographed %t", f, seed, photographed), want: s.Lines}
				if d.MRZ != nil {
					o.got, o.valid, o.trusted = d.MRZ.Lines, d.MRZ.Valid, d.Trusted
				}
				o.exact = slices.Equal(o.got, o.want)
				if o.exact && (d.MRZ.Format != f || d.Country != "UTO" || d.MRZ.Fields.Number != s.Fields.Number ||
					d.MRZ.Fields.Birth.ISO != s.Fields.Birth.ISO) {
					t.Errorf("%s: fields %+v, want %+v", o.name, d.MRZ.Fields, s.Fields)
				}
				mu.Lock()
				all = append(all, o)
				mu.Unlock()
			}()
		}
	}
	wg.Wait()
	exact, trusted := 0, 0
	for _, o := range all {
		if o.exact {
			exact++
		} else {
			t.Logf("%s valid %t trusted %t\n%s\n%s", o.name, o.valid, o.trusted, strings.Join(o.want, "\n"), strings.Join(o.got, "\n"))
		}
		if o.trusted {
			trusted++
		}
		if o.trusted && !o.exact {
			t.Errorf("%s is trusted and wrong:\n%s\n%s", o.name, strings.Join(o.want, "\n"), strings.Join(o.got, "\n"))
		}
	}
	t.Logf("%d of %d exact, %d trusted", exact, len(all), trusted)
	// All were exact on the development machine; other CPUs round differently. A small visa that fills its
	// line is not trusted, because the line may continue.
	if 100*exact < 97*len(all) || len(all)-trusted > max(1, len(all)/20) {
		t.Errorf("only %d of %d exact, %d trusted", exact, len(all), trusted)
	}
}
