package ocr

import (
	"slices"

	"gatehouse/engine/document/geom"
	"gatehouse/engine/picture"
)

const (
	// stripBox is the height of a line's box in its strip, which is twice as high.
	stripBox = 48
	// accentsAbove and accentsBelow are how far the accents reach, in heights of a capital. Vietnamese stacks two.
	accentsAbove, accentsBelow = 0.62, 0.45
	// inkLevel and haloLevel are the grey values below which a pixel is a stroke, or its blurred edge.
	inkLevel, haloLevel = 150, 215
)

// strip is one line in black on white, without its neighbours. The spellers were trained on clean scans, and lose accents
// unless the letters have the size and the place that they expect. The detector's box gives neither.
type strip struct {
	grey          []byte
	width, height int
	scale         float64 // the picture's pixels for each of its own
	// These bound the letters without their accents.
	left, top, right, bottom int
}

// newStrip cuts a line out of a picture. It returns nil if the line has no letters.
func newStrip(p *picture.Picture, b geom.Box, flipped bool) *strip {
	du := b.Along.Times(max(b.Short, 1) / stripBox)
	if flipped {
		du = du.Times(-1)
	}
	dv := du.Normal()
	s := &strip{width: int(stripBox*b.Long/max(b.Short, 1)) + stripBox/4, height: 2 * stripBox, scale: du.Length()}
	origin := b.Centre.Sub(du.Times(float64(s.width) / 2)).Sub(dv.Times(stripBox))
	cut := p.Extract(s.width, s.height, picture.Affine(du.X, dv.X, origin.X, du.Y, dv.Y, origin.Y), picture.Replicate)
	s.grey = cut.Grey(cut.Bounds(), s.width, s.height)
	s.stretchContrast()
	s.findLetters()
	if s.bottom-s.top < stripBox/5 || s.right <= s.left {
		return nil
	}
	s.eraseNeighbours()
	return s
}

func (s *strip) stretchContrast() {
	box := slices.Sorted(slices.Values(s.grey[s.width*stripBox/2:][:s.width*stripBox]))
	ink, paper := int(box[len(box)/40]), int(box[len(box)*6/10])
	for i, v := range s.grey {
		s.grey[i] = byte(255 - min(max(255*(paper-int(v))/max(paper-ink, 1), 0), 255))
	}
}

// ink counts the pixels of strokes in a rectangle.
func (s *strip) ink(left, top, right, bottom int) (n int) {
	for y := max(top, 0); y < min(bottom, s.height); y++ {
		for _, v := range s.grey[y*s.width:][left:right] {
			if v < inkLevel {
				n++
			}
		}
	}
	return n
}

// findLetters grows a band from the middle while its rows have a good share of the middle's ink.
func (s *strip) findLetters() {
	const middle, share = stripBox / 6, 0.35
	least := int(share * float64(s.ink(0, stripBox-middle, s.width, stripBox+middle)) / (2 * middle))
	s.top, s.bottom, s.right = stripBox, stripBox, s.width
	for s.ink(0, s.top-1, s.width, s.top) > least {
		s.top--
	}
	for s.ink(0, s.bottom, s.width, s.bottom+1) > least {
		s.bottom++
	}
	for s.left < s.right && s.ink(s.left, s.top, s.left+1, s.bottom) == 0 {
		s.left++
	}
	for s.left < s.right && s.ink(s.right-1, s.top, s.right, s.bottom) == 0 {
		s.right--
	}
}

// pixels converts heights of a capital.
func (s *strip) pixels(capitals float64) int { return int(capitals*float64(s.bottom-s.top) + 0.5) }

// eraseNeighbours whitens what lies beyond the accents, and the strokes that come in from there.
func (s *strip) eraseNeighbours() {
	var open []int
	erase := func(i int) {
		if s.grey[i] < haloLevel {
			open = append(open, i)
		}
		s.grey[i] = 255
	}
	first, last := s.top-s.pixels(accentsAbove), s.bottom+s.pixels(accentsBelow)
	for i := range s.grey {
		if i < first*s.width || i >= last*s.width {
			erase(i)
		}
	}
	for len(open) > 0 {
		at := open[0]
		open = open[1:]
		for _, i := range []int{at - 1, at + 1, at - s.width, at + s.width} {
			// An accent that touches a neighbour keeps its inner two thirds.
			if y := i / s.width; i >= 0 && i < len(s.grey) && (3*y < 2*first+s.top || 3*y > 2*last+s.bottom) {
				erase(i)
			}
		}
	}
}

// capitalPixels returns the height of a capital in the picture.
func (s *strip) capitalPixels() float64 { return float64(s.bottom-s.top) * s.scale }

// findMarks returns how far each mark above and below the letters reaches, in heights of a capital.
func (s *strip) findMarks() (above, below []float64) {
	const near, far, apart = 0.13, 0.27, 0.22 // The dots of a diaeresis are closer.
	find := func(edge, direction int) (marks []float64) {
		last := -s.width
		for x := s.left; x < s.right; x++ {
			for d := s.pixels(near); d < s.pixels(accentsAbove); d++ {
				y, isNew := edge+direction*d, x-last > s.pixels(apart)
				if s.ink(x, y, x+1, y+1) == 0 || isNew && d >= s.pixels(far) {
					continue
				}
				if isNew {
					marks = append(marks, 0)
				}
				marks[len(marks)-1], last = max(marks[len(marks)-1], float64(d+1)/float64(s.bottom-s.top)), x
			}
		}
		return marks
	}
	return find(s.top-1, -1), find(s.bottom, 1)
}

// HasMarks reports whether a line has ink above or below its letters. It runs no model.
func HasMarks(p *picture.Picture, b geom.Box, flipped bool) bool {
	s := newStrip(p, b, flipped)
	if s == nil {
		return false
	}
	above, below := s.findMarks()
	return len(above)+len(below) > 0
}

// framing is the paper around the letters in a speller's input, in heights of a capital, and how much they are stretched.
type framing struct{ above, below, beside, stretch float64 }

// frame returns a speller's input.
func (s *strip) frame(f framing, height int) []float32 {
	capital := float64(s.bottom - s.top)
	w, h := float64(s.right-s.left)+2*f.beside*capital, capital*(1+f.above+f.below)
	width := min(max(int(w/h*float64(height)*f.stretch), minWidth), MaxWidth)
	t := picture.Target{Width: width, Height: height, Colour: picture.Grey, Mean: []float32{127.5}, Std: []float32{127.5}}
	input := make([]float32, width*height)
	crop := picture.Crop(float64(s.left)-f.beside*capital, float64(s.top)-f.above*capital, w, h, width, height)
	picture.FromGrey(s.width, s.height, s.grey).Warp(input, &t, crop, picture.Replicate)
	return input
}
