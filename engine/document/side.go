package document

import (
	"slices"

	"gatehouse/engine/picture"
)

// side is one picture of a document.
type side struct {
	*Document
	// original is the picture as it was taken, and whole the same or its mirror image.
	original *picture.Picture
	whole    *detections
	// detections is what is being read: whole, or else the document alone.
	detections *detections
	rectified  bool              // the picture of detections is the upright document, with a narrow margin
	toWhole    picture.Transform // from the rectified picture
	sheets     []*sheet
	// mrzPlace is the MRZ's rectangle in whole, and candidates are the document's possible outlines there, best first.
	mrzPlace   quad
	candidates []scoredQuad
}

func newSide(d *Document, p *picture.Picture) *side {
	whole := &detections{p: p}
	return &side{Document: d, original: p, whole: whole, detections: whole}
}

// mirror makes the side read the picture's mirror image.
func (s *side) mirror() {
	s.whole = &detections{p: s.original.Mirror()}
	s.detections, s.rectified, s.candidates = s.whole, false, nil
}

// wholeToOriginal maps the pixels of whole to the original's.
func (s *side) wholeToOriginal() picture.Transform {
	k := s.original.Reduction()
	if s.whole.p != s.original {
		return picture.Affine(-k, 0, k*float64(s.original.Width), 0, k, 0)
	}
	return picture.Affine(k, 0, 0, 0, k, 0)
}

// sheetToWhole maps the pixels of one of the side's sheets to those of whole.
func (s *side) sheetToWhole(sh *sheet) picture.Transform {
	switch {
	case sh.p == s.whole.p:
		return picture.Identity()
	case sh.toWhole != nil:
		return *sh.toWhole
	}
	return s.toWhole
}

// outlineOf returns a quadrilateral of whole in original pixels.
func (s *side) outlineOf(q quad) Outline {
	q = q.through(s.wholeToOriginal())
	return Outline{{q[0].x, q[0].y}, {q[1].x, q[1].y}, {q[2].x, q[2].y}, {q[3].x, q[3].y}}
}

// view returns what lies in an outline of whole, and the transform back to whole.
func (s *side) view(q quad, width int) (*detections, picture.Transform) {
	o := s.outlineOf(q)
	page := o.Rectify(s.original, width)
	back, _ := s.wholeToOriginal().Invert()
	return &detections{p: page.Picture}, page.ToOriginal.Then(back)
}

// rectify makes the side read the document in its best outline.
func (s *side) rectify(width int) {
	s.detections, s.toWhole = s.view(s.candidates[0].quad, width)
	s.rectified = true
}

// isOutside reports whether a line of the picture that is being read lies outside all of the document's possible outlines.
func (s *side) isOutside(line box) bool {
	at := line.c
	if s.rectified {
		at = at.through(s.toWhole)
	}
	return len(s.candidates) > 0 && !slices.ContainsFunc(s.candidates, func(q scoredQuad) bool { return q.contains(at) })
}

// pageWidth returns the width at which a page keeps its detail when it is rectified. More than 35 pixels for each character of an
// MRZ would add nothing.
func pageWidth(q quad) int {
	const sharpen, most = 1.2, 1700 // Interpolating at the same size would blur.
	return int(min(sharpen*max(q.side(0).length(), q.side(2).length()), most))
}

// toOriginalTexts moves the boxes of a rectified sheet's lines into the picture.
func (s *side) toOriginalTexts(sh *sheet, texts []Text) []Text {
	if sh.p == s.whole.p {
		return texts
	}
	for i, t := range texts {
		x, y, w, h := t.Box[0], t.Box[1], t.Box[2], t.Box[3]
		texts[i].Box = boxOf(quad{{x, y}, {x + w, y}, {x + w, y + h}, {x, y + h}}.through(s.sheetToWhole(sh))).boundingBox(s.original.Reduction())
	}
	return texts
}

// recordOutlines writes what is known about the document's place into its reading. both says that the picture shows both sides of
// a card, and candidates are then those of the front.
func (s *side) recordOutlines(both bool) {
	for _, sh := range s.sheets {
		toOriginal := s.sheetToWhole(sh).Then(s.wholeToOriginal())
		for _, l := range sh.lines {
			s.lines = append(s.lines, l.transform(func(v vec) vec { return v.through(toOriginal) }))
		}
	}
	var own []quad
	for _, q := range s.candidates {
		own, s.outlines = append(own, q.quad), append(s.outlines, s.outlineOf(q.quad))
	}
	if s.MRZ != nil {
		own = append(own, s.leastPage())
	}
	if len(own) == 0 {
		return
	}
	for _, q := range s.whole.alone(minAlone, own...) {
		s.others = append(s.others, s.outlineOf(q))
	}
	if len(s.candidates) == 0 {
		return
	}
	for _, q := range s.whole.quads() {
		if q.score >= minToSearch && !q.contains(own[0].centre()) { // It may lie partly under the document.
			s.frames = append(s.frames, s.outlineOf(q.quad))
		}
	}
	if !both {
		s.Outline = &s.outlines[0]
	}
	s.cutOff = s.isCut()
}

// leastPage returns what an MRZ's page covers at the least, even if it has no outline. The frames of its portraits lie there, and are
// no other documents.
func (s *side) leastPage() quad {
	m := s.mrzPlace
	up := m.right().normal().times(-1 / cardAspect)
	return quad{m[3].add(up), m[2].add(up), m[2], m[3]}
}

// isCut reports whether the best outline leaves the picture by more than the document's unprinted border.
func (s *side) isCut() bool {
	const x, y = 0.04, 0.06 // fractions of the width and of the height
	if len(s.candidates) == 0 {
		return false
	}
	printed := quad{{x, y}, {1 - x, y}, {1 - x, 1 - y}, {x, 1 - y}}.through(s.candidates[0].transform())
	return slices.ContainsFunc(printed[:], func(c vec) bool {
		return min(c.x, c.y) < 0 || c.x > float64(s.whole.p.Width) || c.y > float64(s.whole.p.Height)
	})
}
