package document_test

import (
	"slices"
	"testing"
	"time"

	"gatehouse/engine"
	"gatehouse/engine/document"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
	"gatehouse/store/testtier"
)

// Upside down, a line of digits can be recognised as other digits with high confidence, as with the first seed on this day.
func TestUpsideDown(t *testing.T) {
	testtier.Full(t)
	e := enginetest.Shared(t)
	portrait, err := engine.Decode(t.Context(), enginetest.Asset(t, "samples/obama.jpg"))
	if err != nil {
		t.Fatal(err)
	}
	day := time.Date(2026, 12, 29, 0, 0, 0, 0, time.UTC)
	passport := func(seed uint64) *specimen.Specimen {
		s, err := specimen.Draw(specimen.Options{Format: mrz.TD3, Seed: seed, Portrait: portrait, Today: day, Font: enginetest.Asset(t, "OCRB.otf")})
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	read := func(p *picture.Picture) *document.Document {
		d, err := e.Documents.Read(t.Context(), p, document.Options{Today: day})
		if err != nil {
			t.Fatal(err)
		}
		return d
	}
	upright := passport(1000).Image
	for i := range uint64(testtier.Sweep(2, 100)) {
		seed := i + 1
		s := passport(seed)
		rotated := s.Image.Rotate(2)
		if d := read(rotated); d.MRZ == nil || !slices.Equal(d.MRZ.Lines, s.Lines) || d.Mirrored {
			t.Errorf("seed %d: read %+v (mirrored: %v), want %q", seed, d.MRZ, d.Mirrored, s.Lines)
		}
		both := picture.New(upright.Width, upright.Height+rotated.Height)
		copy(both.Pix, slices.Concat(rotated.Pix, upright.Pix))
		if d := read(both); d.OtherZones != 1 {
			t.Errorf("seed %d, with an upright passport: %d other MRZs, want 1", seed, d.OtherZones)
		}
	}
}
