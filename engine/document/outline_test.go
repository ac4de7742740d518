package document_test

import (
	"bytes"
	"testing"

	"gatehouse/engine/document"
	"gatehouse/engine/picture"
)

// markedDocument returns a grey picture with a blue document, whose upper left quarter is red.
func markedDocument(o *document.Outline) *picture.Picture {
	p := picture.New(400, 400)
	toSquare, _ := o.Transform(p).Invert()
	for i := range p.Width * p.Height {
		colour := []byte{128, 128, 128}
		if x, y := toSquare.Apply(float64(i%p.Width), float64(i/p.Width)); min(x, y) >= 0 && max(x, y) <= 0.5 {
			colour = []byte{255, 0, 0}
		} else if min(x, y) >= 0 && max(x, y) <= 1 {
			colour = []byte{0, 0, 255}
		}
		copy(p.Pix[3*i:], colour)
	}
	return p
}

func TestRectify(t *testing.T) {
	const width, border = 1000, 30
	for name, c := range map[string]struct {
		outline document.Outline
		height  int
	}{
		"a skewed card":          {document.Outline{{50, 120}, {350, 90}, {369, 279}, {69, 309}}, 631},
		"a passport on its side": {document.Outline{{310, 50}, {315, 350}, {104, 354}, {99, 54}}, 704},
		"a mirrored passport":    {document.Outline{{350, 90}, {50, 90}, {50, 301}, {350, 301}}, 704},
	} {
		original := markedDocument(&c.outline)
		reduced := original.Resize(200, 200) // as the decoder leaves a large picture
		reduced.FullWidth, reduced.FullHeight = original.Width, original.Height
		for _, p := range []*picture.Picture{original, reduced} {
			got := c.outline.Rectify(p, width)
			w, h := got.Width, got.Height
			if w != width+2*border || h != c.height+2*border {
				t.Fatalf("%s: %d × %d pixels", name, w, h)
			}
			const out, in = border - 20, border + 20
			for at, want := range map[[2]int][]byte{
				{out, out}: {128, 128, 128}, {in, in}: {255, 0, 0}, {w - in, in}: {0, 0, 255}, {in, h - in}: {0, 0, 255},
				{w - out, out}: {128, 128, 128}, {out, h - out}: {128, 128, 128},
			} {
				if colour := got.Pix[3*(at[1]*w+at[0]):][:3]; !bytes.Equal(colour, want) {
					t.Errorf("%s, reduced by %v: %v at %v, want %v", name, p.Reduction(), colour, at, want)
				}
			}
			if x, y := got.ToOriginal.Apply(border, border); int(x+0.5) != int(c.outline[0][0]) || int(y+0.5) != int(c.outline[0][1]) {
				t.Errorf("%s: the page's corner maps to %.1f, %.1f", name, x, y)
			}
		}
	}
}
