package document_test

import (
	"image"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/image/font"
	"golang.org/x/image/font/gofont/gomono"
	"golang.org/x/image/font/opentype"
	"golang.org/x/image/math/fixed"

	"gatehouse/engine/document"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/picture"
	"gatehouse/store/testtier"
)

// printLines returns a white page with lines in the place of an MRZ.
func printLines(t *testing.T, lines ...string) *picture.Picture {
	t.Helper()
	parsed, err := opentype.Parse(gomono.TTF)
	require.NoError(t, err)
	face, err := opentype.NewFace(parsed, &opentype.FaceOptions{Size: 33, DPI: 72})
	require.NoError(t, err)

	page := picture.New(1000, 700)
	ink := image.NewGray(image.Rect(0, 0, page.Width, page.Height))
	for i, line := range lines {
		pen := font.Drawer{Dst: ink, Src: image.White, Face: face, Dot: fixed.P(50, 590+50*i)}
		pen.DrawString(line)
	}
	for i := range page.Pix {
		page.Pix[i] = 255 - ink.Pix[i/3]
	}
	return page
}

func TestInvalidMRZIsShownAndNotUsed(t *testing.T) {
	testtier.Full(t)
	page := printLines(t, "P<UTOERIKSSON<<ANNA<MARIA<<<<<<<<<<<<<<<<<<<", "1234567891ABC1234567891123456789<<<<<<<<<<12")

	read, err := enginetest.Cached(t).Documents.Read(t.Context(), page, document.Options{Today: today})
	require.NoError(t, err)

	require.NotNil(t, read.InvalidMRZ, "the invalid MRZ, beside %+v", read.MRZ)
	assert.Equal(t, "ERIKSSON", read.InvalidMRZ.Fields.Surname, "the surname that is shown")
	assert.Contains(t, read.InvalidMRZ.Faults, "the check digit of number is wrong", "the faults")
	assert.Nil(t, read.UsableIdentity(), "the identity")
}
