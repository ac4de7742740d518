package measurement_test

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/picture"
	"gatehouse/store/state"
	"gatehouse/store/testtier"
)

// pdfOf returns a PDF with one picture on each page. It has no table of objects, which the decoder does without.
func pdfOf(t *testing.T, pages ...*picture.Picture) []byte {
	var b bytes.Buffer
	var kids string
	b.WriteString("%PDF-1.4\n")
	for i, p := range pages {
		n, file := 3+3*i, jpeg(t, p)
		place := fmt.Sprintf("%d 0 0 %d 0 0 cm /P Do", p.Width, p.Height)
		kids += fmt.Sprintf("%d 0 R ", n)
		fmt.Fprintf(&b, "%d 0 obj <</Type/Page/Parent 2 0 R/MediaBox[0 0 %d %d]/Contents %d 0 R/Resources<</XObject<</P %d 0 R>>>>>> endobj\n",
			n, p.Width, p.Height, n+1, n+2)
		fmt.Fprintf(&b, "%d 0 obj <</Length %d>> stream\n%s\nendstream endobj\n", n+1, len(place), place)
		fmt.Fprintf(&b, "%d 0 obj <</Subtype/Image/Width %d/Height %d/ColorSpace/DeviceRGB/BitsPerComponent 8/Filter/DCTDecode/Length %d>> stream\n",
			n+2, p.Width, p.Height, len(file))
		fmt.Fprintf(&b, "%s\nendstream endobj\n", file)
	}
	fmt.Fprintf(&b, "1 0 obj <</Type/Catalog/Pages 2 0 R>> endobj\n2 0 obj <</Type/Pages/Count %d/Kids[%s]>> endobj\n", len(pages), kids)
	b.WriteString("trailer <</Root 1 0 R>>\n%%EOF\n")
	return b.Bytes()
}

// tiffOf returns an uncompressed TIFF with one picture on each page.
func tiffOf(pages ...*picture.Picture) []byte {
	order, file := binary.LittleEndian, []byte("II*\x00")
	for _, p := range pages {
		pixels := len(file) + 4
		file = append(order.AppendUint32(file, uint32(pixels+len(p.Pix))), p.Pix...)
		tags := [][2]int{{256, p.Width}, {257, p.Height}, {258, 8}, {262, 2}, {273, pixels}, {277, 3}, {279, len(p.Pix)}}
		file = order.AppendUint16(file, uint16(len(tags)))
		for _, tag := range tags {
			const long = 4
			file = order.AppendUint32(order.AppendUint32(order.AppendUint16(order.AppendUint16(file, uint16(tag[0])), long), 1), uint32(tag[1]))
		}
	}
	return order.AppendUint32(file, 0)
}

// ruledPage returns a page with lines to write on.
func ruledPage() *picture.Picture {
	p := picture.New(420, 600)
	for i := range p.Pix {
		if x, y := i/3%p.Width, i/3/p.Width; y%60 < 56 || x < 40 || x%100 > 80 {
			p.Pix[i] = 255
		}
	}
	return p
}

func TestADocumentIsFoundAmongThePagesOfAFile(t *testing.T) {
	testtier.Full(t)
	v := measurement.New(enginetest.Shared(t), rules(t), clock(today)).WithSpecimenWaiver()
	form := ruledPage()
	own, other := passport(t), draw(t, mrz.TD3, 9, nil)
	card := draw(t, mrz.TD1, 7, nil)
	frontFile, backFile := sides(t, card)
	front, back := decoded(t, frontFile), decoded(t, backFile)
	for name, c := range map[string]struct {
		file  []byte
		want  drawn
		fault string
	}{
		"a passport among forms":  {file: pdfOf(t, form, own.Picture, form), want: own},
		"a passport copied twice": {file: pdfOf(t, own.Picture, form, own.Picture), want: own},
		"a passport and a visa":   {file: pdfOf(t, draw(t, mrz.MRVA, 9, nil).Picture, form, own.Picture), want: own},
		"a card among forms":      {file: pdfOf(t, form, back, front, form), want: card},
		"a card alone":            {file: pdfOf(t, front, back), want: card},
		"a TIFF":                  {file: tiffOf(form, own.Picture), want: own},
		"a TIFF of two passports": {file: tiffOf(own.Picture, other.Picture), want: own},
		"two passports":           {file: pdfOf(t, own.Picture, form, other.Picture), fault: "different identity documents on pages 1 and 3"},
		"a photograph and forms":  {file: pdfOf(t, form, decoded(t, photo(t, "biden")), form), fault: "no readable identity document on its 3 pages"},
	} {
		found, err := v.FindFiledFace(t.Context(), measurement.Evidence{Document: c.file})
		require.NoError(t, err, name)
		if c.fault != "" {
			assert.Contains(t, found.Fault, c.fault, name)
			assert.Empty(t, found.Template.Vector, "the face of %s", name)
		} else if assert.Empty(t, found.Fault, name) && assert.NotNil(t, found.Document.MRZ, name) {
			assert.Equal(t, c.want.lines, found.Document.MRZ.Lines, name)
			assert.NotEmpty(t, found.Template.Vector, "the face of %s", name)
		}
	}
	shown, err := v.FiledPages(t.Context(), pdfOf(t, decoded(t, photo(t, "biden")), form, own.Picture))
	require.NoError(t, err)
	require.Len(t, shown, 1, "the pages that a reviewer sees")
	assert.Equal(t, own.Height, shown[0].Height, "the height of the passport")
}

func TestOnlyAFiledDocumentIsSearchedAndNotAtAnyLength(t *testing.T) {
	v, form := measurement.New(enginetest.Shared(t), rules(t), clock(today)), ruledPage()
	_, err := v.WithScope(measurement.Scope{Kind: state.KindDocument}).Measure(t.Context(), measurement.Evidence{Document: pdfOf(t, form, form, form)})
	assert.ErrorIs(t, err, picture.ErrPages, "three pages in a session")
	_, err = v.FindFiledFace(t.Context(), measurement.Evidence{Document: pdfOf(t, slices.Repeat([]*picture.Picture{form}, picture.MaxFiledPages+1)...)})
	assert.ErrorContains(t, err, "21 pages, at most 20")
}
