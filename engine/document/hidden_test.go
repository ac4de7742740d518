package document_test

import (
	"context"
	"slices"
	"strings"
	"testing"

	"gatehouse/engine/document"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
	"gatehouse/store/testtier"
)

func read(t *testing.T, p *picture.Picture) *document.Document {
	t.Helper()
	d, err := enginetest.Shared(t).Documents.Read(context.Background(), p, document.Options{Today: today, Text: document.TextCompared})
	if err != nil {
		t.Fatal(err)
	}
	return d
}

// If part of the MRZ is occluded, no character is invented and trusted. 'make eval-zones' checks the same on
// three thousand pictures.
func TestHiddenCharacters(t *testing.T) {
	testtier.Full(t)
	formats := specimen.Formats()
	named, total := 0, 0
	for i, o := range specimen.Obstructions() {
		// The sample has each obstruction either scanned or photographed, the full sweep both.
		for j := range testtier.Sweep(1, 2) {
			photographed := (i+j)%2 == 1
			total++
			seed := uint64(i)
			s := draw(t, formats[i%len(formats)], seed, false)
			p, err := s.ObstructMRZ(o, seed)
			if err == nil && photographed {
				p, err = specimen.Photograph(p, seed)
			}
			if err != nil {
				t.Fatal(err)
			}
			d := read(t, p)
			if d.MRZ == nil {
				continue
			}
			if len(d.MRZ.Hidden) > 0 {
				named++
			}
			if d.Trusted && (len(d.MRZ.Hidden) > 0 || !slices.Equal(d.MRZ.Lines, s.Lines)) {
				t.Errorf("%s, photographed %t, is trusted and wrong:\n%s\n%s", o, photographed, strings.Join(s.Lines, "\n"), strings.Join(d.MRZ.Lines, "\n"))
			}
		}
	}
	if 2*named < total {
		t.Errorf("only %d of %d are said to be hidden in part", named, total)
	}
}

// Webcam programs save mirrored pictures.
func TestMirrored(t *testing.T) {
	testtier.Full(t)
	s := draw(t, mrz.TD3, 3, false)
	d := read(t, s.Image.Mirror())
	if !d.Mirrored || !d.Trusted || !slices.Equal(d.MRZ.Lines, s.Lines) {
		t.Errorf("mirrored %t, trusted %t, read %+v, want %q", d.Mirrored, d.Trusted, d.MRZ, s.Lines)
	}
}

// The left part of a large page has the shape of a small one, check digits included.
func TestCutOffOnTheRight(t *testing.T) {
	testtier.Full(t)
	const pitch, margin = 2.54, 5 // MRZ dimensions in mm (Doc 9303-3, 4.4)
	for f, width := range map[mrz.Format]float64{mrz.MRVA: 120, mrz.TD3: 125} {
		for seed := range uint64(testtier.Sweep(1, 3)) {
			s := draw(t, f, seed, false)
			for _, columns := range []float64{35.5, 36.2, 36.8} {
				w := int((margin + columns*pitch) / width * float64(s.Image.Width))
				d := read(t, s.Image.Extract(w, s.Image.Height, picture.Crop(0, 0, float64(w), float64(s.Image.Height), w, s.Image.Height), picture.Replicate))
				if d.Trusted {
					t.Errorf("%s, of which %.1f columns are seen, is trusted:\n%s\n%s", f, columns, strings.Join(s.Lines, "\n"),
						strings.Join(d.MRZ.Lines, "\n"))
				}
			}
		}
	}
}
