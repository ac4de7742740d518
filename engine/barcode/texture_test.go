package barcode

import (
	"image"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/engine/picture"
)

func TestOnlyASymbolsSurroundingsAreEnlarged(t *testing.T) {
	page := picture.New(1200, 800)
	whiten(page, page.Bounds())
	paste := func(p *picture.Picture, at image.Rectangle) {
		for y := range at.Dy() {
			copy(page.Pix[3*((at.Min.Y+y)*page.Width+at.Min.X):], p.Pix[3*y*p.Width:][:3*at.Dx()])
		}
	}
	paste(tiled(300, "# ", " #"), image.Rect(20, 20, 320, 44)) // as high as a line of text
	symbol := photograph(encode(t, Symbol{QR, randomText("abcdefgh", 300)}), pose{module: 2, degrees: 20})
	at := symbol.Bounds().Add(image.Pt(700, 400))
	paste(symbol, at)
	parts := findTextured(page, newGrey(page, page.Bounds(), 1))
	require.Len(t, parts, 1)
	assert.True(t, at.Inset(20).In(parts[0]), "%v holds the symbol", parts[0])
	assert.True(t, parts[0].In(at.Inset(-80)), "%v holds little else", parts[0])
}
