package document

import (
	"context"
	"math"
	"slices"

	"gatehouse/engine/document/geom"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/document/outline"
)

// locateFront finds the outline of a card's front from the printed lines that link it to the MRZ, unless the side's outline holds
// them. It reports whether the picture shows the back as well.
func (s *side) locateFront(ctx context.Context, main *side) (both bool) {
	back, _ := s.whole.ToOriginal().Invert()
	var points []geom.Vec
	var right geom.Vec
	for _, places := range s.links {
		if len(places) > 0 {
			at := places[0].centre.Through(back)
			points, right = append(points, at), at.Sub(places[0].centre.Add(places[0].down).Through(back)).Normal()
		}
	}
	holds := func(q outline.Candidate) bool {
		return !slices.ContainsFunc(points, func(p geom.Vec) bool { return !q.Contains(p) })
	}
	if len(points) == 0 || main.MRZ.Format != mrz.TD1 || len(s.candidates) > 0 && holds(s.candidates[0]) {
		return false
	}
	s.candidates = s.whole.AroundText(s.wholeLines(ctx), right, points...)
	return s.MRZ != nil
}

// recordOutlines writes what is known about the document's place into its reading. both says that the picture shows both sides of
// a card, and candidates are then those of the front.
func (s *side) recordOutlines(both bool) {
	for _, sh := range s.sheets {
		s.lines = append(s.lines, sh.Boxes(sh.ToWhole.Then(s.whole.ToOriginal()))...)
	}
	var own []geom.Quad
	for _, q := range s.candidates {
		own, s.outlines = append(own, q.Quad), append(s.outlines, s.whole.OutlineOf(q.Quad))
	}
	if s.MRZ != nil {
		own = append(own, s.location.found.LeastPage())
	}
	if len(own) == 0 {
		return
	}
	for _, q := range s.whole.Alone(outline.MinAlone, own...) {
		s.others = append(s.others, s.whole.OutlineOf(q))
	}
	if len(s.candidates) == 0 {
		return
	}
	for _, q := range s.whole.Quads() {
		if q.Score >= outline.MinToSearch && !q.Contains(own[0].Centre()) { // It may lie partly under the document.
			s.frames = append(s.frames, s.whole.OutlineOf(q.Quad))
		}
	}
	if !both {
		s.Outline = &s.outlines[0]
	}
	s.cutOff = s.isCut()
}

func (s *side) isCut() bool { return len(s.candidates) > 0 && s.whole.CutsOff(s.candidates[0].Quad) }

// IsCutOff reports whether the picture lacks a part of the document that may bear print.
func (d *Document) IsCutOff() bool { return d.cutOff }

// Holds reports whether a point of this side's picture, in original pixels, lies on the document whose print was read. known is
// false if no outline was found, as in a tight crop. If the edges allow several outlines, one of them is enough.
func (d *Document) Holds(point [2]float64) (holds, known bool) {
	return slices.ContainsFunc(d.outlines, func(o Outline) bool { return o.Contains(point) }), len(d.outlines) > 0
}

// PortraitOutline returns the outline of the side that should have the portrait, or nil. It differs from Outline if the picture
// shows both sides of a card.
func (d *Document) PortraitOutline() *Outline {
	if len(d.outlines) == 0 {
		return nil
	}
	return &d.outlines[0]
}

// OtherOutlines returns what else in the picture has the shape of a document. Either long side may be its upper one.
func (d *Document) OtherOutlines() []Outline { return d.others }

// IsBackground reports whether a face of the given height, both in original pixels, is known to lie neither on the document nor on
// anything else that may be a document or a photograph. It is then a bystander, or a part of what the document lies on.
func (d *Document) IsBackground(centre [2]float64, height float64) bool {
	const widest = 9 // faces across a passport's page, with room to spare
	holds, known := d.Holds(centre)
	return known && !holds && !slices.ContainsFunc(d.frames, func(o Outline) bool { return o.Contains(centre) && o.Width() < widest*height })
}

// IsOverprinted reports whether a line of print touches a face, given its centre and its height in original pixels. Many issuers
// print a date across the ghost portrait.
func (d *Document) IsOverprinted(centre [2]float64, height float64) bool {
	return slices.ContainsFunc(d.lines, func(l geom.Box) bool {
		off := geom.XY(centre[0], centre[1]).Sub(l.Centre)
		return l.Short < 0.8*height && math.Abs(off.Dot(l.Across())) < height/2 && math.Abs(off.Dot(l.Along)) < l.Long/2+0.55*height
	})
}
