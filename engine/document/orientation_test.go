package document_test

import (
	"slices"
	"testing"
	"time"

	"gatehouse/engine"
	"gatehouse/engine/document"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/specimen"
)

// Upside down, a line of digits can be recognised as other digits with high confidence, as with the first seed on this day.
func TestUpsideDown(t *testing.T) {
	e := enginetest.Shared(t)
	portrait, err := engine.Decode(t.Context(), enginetest.Asset(t, "samples/obama.jpg"))
	if err != nil {
		t.Fatal(err)
	}
	day := time.Date(2026, 12, 29, 0, 0, 0, 0, time.UTC)
	for seed := range uint64(enginetest.Sweep(2, 100)) {
		s, err := specimen.Draw(specimen.Options{Format: mrz.TD3, Seed: seed + 1, Portrait: portrait, Today: day, Font: enginetest.Asset(t, "OCRB.otf")})
		if err != nil {
			t.Fatal(err)
		}
		d, err := e.Documents.Read(t.Context(), s.Image.Rotate(2), document.Options{Today: day})
		if err != nil {
			t.Fatal(err)
		}
		if d.MRZ == nil || !slices.Equal(d.MRZ.Lines, s.Lines) || d.Mirrored {
			t.Errorf("seed %d: read %+v (mirrored: %v), want %q", seed+1, d.MRZ, d.Mirrored, s.Lines)
		}
	}
}
