package document_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/engine/document"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
	"gatehouse/store/testtier"
)

// spoilLetter paints over the third letter of the MRZ's surname. ink returns a pixel's new grey level, or -1.
func spoilLetter(s *specimen.Specimen, ink func(x, y int) int) *picture.Picture {
	const place = 7
	p, line := *s.Image, s.LineBoxes[0]
	p.Pix = append([]byte(nil), p.Pix...)
	pitch := float64(line.Dx()) / float64(len(s.Lines[0]))
	for y := line.Min.Y; y < line.Max.Y; y++ {
		for x := line.Min.X + int(place*pitch); x < line.Min.X+int((place+1)*pitch); x++ {
			if grey := ink(x, y); grey >= 0 {
				copy(p.Pix[3*(y*p.Width+x):], strings.Repeat(string([]byte{byte(grey)}), 3))
			}
		}
	}
	return &p
}

func TestPrintSettlesOneUnclearLetterButNoCoveredOne(t *testing.T) {
	testtier.Full(t)
	s := draw(t, mrz.TD3, 3, false)
	scribbled := spoilLetter(s, func(x, y int) int {
		if (x+y)%12 < 3 {
			return 30
		}
		return 225
	})
	alone, err := enginetest.Shared(t).Documents.Read(t.Context(), scribbled, document.Options{Today: today})
	require.NoError(t, err)
	require.True(t, alone.MRZ.HasDoubtfulLetter(), "the MRZ alone must have one doubtful letter: %+v", alone.MRZ)
	d := read(t, scribbled)
	assert.True(t, d.Trusted, "trusted with the print")
	assert.Equal(t, s.Lines, d.MRZ.Lines, "the lines")

	for name, grey := range map[string]int{"black": 10, "white": 255} {
		d := read(t, spoilLetter(s, func(int, int) int { return grey }))
		assert.False(t, d.Trusted, "trusted under a %s cover", name)
		assert.NotEmpty(t, d.MRZ.Hidden, "hidden characters under a %s cover", name)
	}
}
