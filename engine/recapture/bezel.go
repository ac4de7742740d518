package recapture

import (
	"gatehouse/engine/document/geom"
	"gatehouse/engine/picture"
)

// A frame holds a band beside each edge of a document, clockwise from the upper one. A missing one is nil.
type frame [4]*band

// hasBezel reports whether a document lies within the dark frame of a monitor or a phone.
//
// Darkness alone says nothing, because people lay documents on dark things. A table or a keyboard has no narrow, even rim. A mat, a wallet
// or a passport's cover may have one, but it touches the document, and lacks a phone's shape. The lines of a cloth cross at its corners.
func hasBezel(p *picture.Picture, pg page) bool {
	const nearest = 3 // bands of each edge, for a title bar and a toolbar before the bezel
	if pg.whole == nil {
		return false
	}
	s := newSurroundings(p, *pg.whole)
	for _, share := range []float64{0.12, 0.22, 0.38} { // of the paper's level. The lower ones tell a bezel from a dark desktop or room.
		dark := share * s.paper()
		frames := []frame{{}}
		for edge := range 4 {
			bands, before := s.bandsBeside(edge, dark), frames
			for i := range min(len(bands), nearest) {
				for _, f := range before {
					f[edge] = &bands[i]
					frames = append(frames, f)
				}
			}
		}
		for _, f := range frames {
			if (f.holdsDisplay(s.height) || f.isPhone(s.height)) && s.countCorners(f, dark) >= 2 {
				return true
			}
		}
	}
	return false
}

// isEven reports whether the bands beside an edge and opposite it are about equally wide.
func (f frame) isEven(edge int) bool {
	const most = 1.7 // A monitor's lower rim is wider than its upper one, but then the other two are even.
	a, b := f[edge], f[edge+2]
	return a != nil && b != nil && max(a.width, b.width) < most*min(a.width, b.width)
}

// hasNarrowPair reports whether two opposite bands are even, and as narrow as those of a device. height is the document's.
func (f frame) hasNarrowPair(height float64) bool {
	const widest = 0.1 // of the room between them. A card that lies on a phone leaves 0.15.
	for edge, size := range []float64{height, 1} {
		if f.isEven(edge) && (f[edge].width+f[edge+2].width)/2 < widest*(size+f[edge].gap+f[edge+2].gap) {
			return true
		}
	}
	return false
}

// holdsDisplay reports whether something lit lies between the frame and the document. One such side is not enough, because that may be a
// passport's other page.
func (f frame) holdsDisplay(height float64) bool {
	const leastGap = 0.05 // more than the error of an outline
	lit := 0
	for _, b := range f {
		if b != nil && b.gap > leastGap {
			lit++
		}
	}
	return lit >= 2 && f.hasNarrowPair(height)
}

// isPhone reports whether the frame has the shape of a display that centres the document on black.
func (f frame) isPhone(height float64) bool {
	const leastAspect = 1.7 // Phones and wide monitors have more, and card holders and passports' covers less.
	if !f.isEven(0) || !f.isEven(1) || !f.hasNarrowPair(height) {
		return false
	}
	outer := func(edge int, size float64) float64 {
		return size + f[edge].gap + f[edge].width + f[edge+2].gap + f[edge+2].width
	}
	down, across := outer(0, height), outer(1, 1)
	return max(down, across) > leastAspect*min(down, across)
}

// countCorners returns at how many corners two bands meet and end.
func (s *surroundings) countCorners(f frame, dark float64) (n int) {
	const rounding, beyond = 0.08, 0.025
	for edge, a := range f {
		b := f[(edge+1)%4]
		if a == nil || b == nil {
			continue
		}
		across := b.along.Normal()
		corner := a.middle.Add(a.along.Times(b.middle.Sub(a.middle).Dot(across) / a.along.Dot(across)))
		ends := func(towards geom.Vec, other *band) bool {
			inner, isShown := s.at(corner.Sub(towards.Times(other.width/2 + rounding)))
			outer, goesOn := s.at(corner.Add(towards.Times(other.width/2 + beyond)))
			return isShown && inner < dark && (!goesOn || outer >= dark)
		}
		if ends(a.along, b) && ends(b.along.Times(-1), a) {
			n++
		}
	}
	return n
}
