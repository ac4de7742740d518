package mrzscan

import (
	"bytes"

	"gatehouse/engine/document/grey"
	"gatehouse/engine/document/outline"
	"gatehouse/engine/picture"
)

// evenLight returns a page in grey, as if it were lit evenly and lay on blank paper. The edge of a shadow breaks a line of text in
// two, and print in the margin joins it.
func evenLight(p *picture.Picture) *picture.Picture {
	const paperLevel = 220
	g := grey.Image{W: p.Width, H: p.Height, Pix: p.Brightest()}
	window := p.Width/100 | 1 // about half a character of an MRZ, and twice its strokes
	even := g.Divide(g.Blur().Close(window, window), paperLevel)
	border := int(outline.PageBorder * float64(p.Width)) // a little more than the margin, and with it the page's edge
	page := bytes.Repeat([]byte{paperLevel}, len(g.Pix))
	left, right := border+1, g.W-1-border
	for y := border + 1; y < g.H-1-border && left < right; y++ {
		copy(page[y*g.W+left:y*g.W+right], even.Pix[y*g.W+left:])
	}
	return picture.FromGrey(g.W, g.H, page)
}

// removeColouredInk returns a copy of p with only the brightest channel of each pixel. Coloured ink is as
// bright as paper in its own channel, while black print is dark in all channels.
func removeColouredInk(p *picture.Picture) *picture.Picture {
	out := *p
	out.Pix = picture.FromGrey(p.Width, p.Height, p.Brightest()).Pix
	return &out
}
