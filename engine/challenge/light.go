package challenge

import (
	"slices"

	"gatehouse/engine/face"
	"gatehouse/engine/picture"
)

// isDim reports whether a frame has too little light for passive liveness, which then takes one honest face in ten for an attack.
// It looks at the highlights on and around the head, because the face's own brightness depends on the skin.
func isDim(s *sighting) bool {
	// Real frames have highlights from 159 levels. At 60 % of their light none of 50 was accused, and at 40 %, or 99 levels at most, five.
	const side, minHighlights = 32, 115
	b, luma := s.face.Box, make([]float32, side*side)
	t := picture.Target{Width: side, Height: side, Colour: picture.Grey, Mean: []float32{0}, Std: []float32{1}}
	s.picture.Warp(luma, &t, picture.Crop(b.X-b.W/2, b.Y-b.H/2, 2*b.W, 2*b.H, side, side), picture.Replicate)
	slices.Sort(luma)
	return luma[len(luma)*95/100] < minHighlights
}

// inDimLight returns what the liveness of a dim frame is worth. It speaks neither for nor against the try, and unless the face
// is clearly live, the step is repeated with advice.
func inDimLight(l face.Liveness) (face.Liveness, Finding) {
	l.Verdict = face.NotAssessable
	if l.Live < l.Threshold || l.Defect == face.Dark {
		return l, Unclear
	}
	return l, ""
}
