package document

import "gatehouse/engine/picture"

// evenLight returns a page in grey, as if it were lit evenly and lay on blank paper. The edge of a shadow breaks a line of text in
// two, and print in the margin joins it.
func evenLight(p *picture.Picture) *picture.Picture {
	const paperLevel = 220
	g := newGreyImage(p.Width, p.Height)
	for i := range g.px {
		g.px[i] = max(p.Pix[3*i], p.Pix[3*i+1], p.Pix[3*i+2])
	}
	window := p.Width/100 | 1 // about half a character of an MRZ, and twice its strokes
	paper, out := g.blur().morphClose(window, window), picture.New(p.Width, p.Height)
	border := int(pageBorder * float64(p.Width)) // a little more than the margin, and with it the page's edge
	for y := range p.Height {
		for x := range p.Width {
			i, v := y*p.Width+x, byte(paperLevel)
			if min(x, y, p.Width-1-x, p.Height-1-y) > border {
				v = byte(min(255, paperLevel*uint32(g.px[i])/uint32(max(paper.px[i], 1))))
			}
			out.Pix[3*i], out.Pix[3*i+1], out.Pix[3*i+2] = v, v, v
		}
	}
	return out
}

// removeColouredInk returns a copy of p with only the brightest channel of each pixel. Coloured ink is as
// bright as paper in its own channel, while black print is dark in all channels.
func removeColouredInk(p *picture.Picture) *picture.Picture {
	out := *p
	out.Pix = make([]byte, len(p.Pix))
	for i := 0; i+2 < len(p.Pix); i += 3 {
		v := max(p.Pix[i], p.Pix[i+1], p.Pix[i+2])
		out.Pix[i], out.Pix[i+1], out.Pix[i+2] = v, v, v
	}
	return &out
}
