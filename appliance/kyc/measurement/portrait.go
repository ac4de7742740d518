package measurement

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine/document/printed"
	"gatehouse/engine/face"
)

// relativeHeight returns a face's height as a fraction of the picture's long side, so that faces in different
// pictures can be compared.
func (s *side) relativeHeight(p *alignedFace) float64 {
	return p.face.Box.H / (float64(max(s.picture.Width, s.picture.Height)) * s.picture.Reduction())
}

const (
	// secondPortrait is the minimum size of a second portrait, relative to the largest. Faces in a background
	// print or on a banknote are smaller.
	secondPortrait = 0.5
	// minFaceScore is the detector score from which a face is not an ornament. The packaged portraits score
	// 0.99 or more, also when printed.
	minFaceScore = 0.95
	// maxOtherPortraits bounds the work on a page full of faces. A document repeats its portrait up to three times.
	maxOtherPortraits = 3
)

// checkSingleDocument chooses the portrait, and checks that it, the MRZ and all other faces belong to one
// document. It returns the portrait's side.
func (v *verification) checkSingleDocument(ctx context.Context, sides []*side, mrzSide *side) (*side, error) {
	home, at := v.choosePortrait(sides, mrzSide)
	if v.portrait == nil {
		return nil, nil
	}
	defer func() { v.portrait.page = nil }() // It would keep the picture in memory.
	if err := v.embedPrinted(ctx, v.portrait); err != nil {
		return at, err
	}
	if at.isCut(v.portrait) {
		at.hidden = "the portrait"
	}
	if err := v.matchGhosts(ctx, sides, at, home); err != nil {
		return at, err
	}
	if err := v.checkSinglePerson(ctx, sides, at.relativeHeight(v.portrait)); err != nil {
		return at, err
	}
	for _, s := range sides {
		if s.document.OtherZones > 0 || s != mrzSide && areDifferentDocuments(s.document, mrzSide.document) {
			v.several = "two machine-readable zones"
		}
	}
	if at.isBeside(v.portrait) {
		if at.document.IsCutOff() {
			at.hidden = "the portrait"
		}
		v.several = cmp.Or(v.several, "the face lies beside the document")
	}
	front := slices.IndexFunc(sides, func(s *side) bool { return s.document.HasName() })
	switch {
	case v.several != "" || mrzSide.document.MRZ == nil:
		return at, nil
	case hasMRZOnBack(mrzSide.document) && front >= 0 && !at.document.HasName():
		// A face on the back is a ghost portrait at best, and may be a photograph that was laid there.
		v.unproven, sides[front].hidden = "the side with the name has no portrait", "the portrait"
		return at, nil
	case home && !(hasMRZOnBack(mrzSide.document) && at.document.IsLinked()):
		// A face next to a card's MRZ is not enough if the picture also shows the front, where the portrait belongs.
		return at, nil
	case at == mrzSide && !hasMRZOnBack(mrzSide.document):
		v.several = "no portrait on the page that has the machine-readable zone"
		return at, nil
	}
	v.checkLink(at)
	return at, nil
}

// choosePortrait picks the largest face beside the MRZ. If there is none, or the portrait may be on another
// side as on cards, it picks the largest on the side with the name, or of all. A face outside the document's outline is the last choice. It returns whether the
// portrait is on the MRZ's page, and its side.
func (v *verification) choosePortrait(sides []*side, mrzSide *side) (home bool, at *side) {
	on := locatePage(mrzSide.document)
	best := 0.0
	for _, s := range sides {
		for _, f := range s.faces {
			byMRZ, rank := s == mrzSide && on.contains(f.face.Box), s.relativeHeight(f) // The height is below 2.
			if byMRZ && !hasMRZOnBack(mrzSide.document) {
				rank += 2
			}
			if s.document.HasName() && hasMRZOnBack(mrzSide.document) {
				rank += 2
			}
			if !s.isBeside(f) {
				rank += 4
			}
			if rank > best {
				v.portrait, home, at, best = f, byMRZ, s, rank
			}
		}
	}
	return home, at
}

// checkSinglePerson checks that all portraits show one person. Ghost portraits have their own signal. A face on another document
// counts however small it is.
func (v *verification) checkSinglePerson(ctx context.Context, sides []*side, largest float64) error {
	others := 0
	for _, s := range sides {
		for _, f := range s.faces {
			minor := f.defect != "" || s.relativeHeight(f) < secondPortrait*largest || s.document.IsBackground(f.face.Box.Centre(), f.face.Box.Long())
			if f == v.portrait || f.ghost || f.face.Score < minFaceScore || v.portrait.defect != "" || minor && !f.foreign {
				continue
			}
			others++
			if others > maxOtherPortraits {
				v.several = "more portraits than a document has"
				return nil
			}
			if err := v.embedPrinted(ctx, f); err != nil {
				return err
			}
			c, err := v.v.engine.Faces.Compare(v.portrait.template, f.template)
			if err != nil {
				return err
			}
			if !c.Match && !c.Review {
				v.several = "portraits of two people"
				return nil
			}
		}
	}
	return nil
}

// matchGhosts compares the portrait with the ghost portraits of all sides, and keeps the worst match. at is
// the portrait's side, and home reports whether the portrait is beside the MRZ.
func (v *verification) matchGhosts(ctx context.Context, sides []*side, at *side, home bool) error {
	if v.portrait.defect != "" {
		return nil
	}
	defer v.clock.startStage("portrait")()
	faces := v.v.engine.Faces
	for _, s := range sides {
		var portrait *face.Face
		var on *pageRegion // a face beside the page is a bystander's, or another document's
		page := s.picture
		if s == at {
			portrait, page = &v.portrait.face, v.portrait.page
			if home && !hasMRZOnBack(s.document) {
				on = locatePage(s.document)
			}
		}
		ghosts, err := page.findGhosts(ctx, faces, portrait)
		if err != nil {
			return err
		}
		for _, g := range ghosts {
			g = g.Through(page.ToOriginal)
			if holds, known := s.document.Holds(g.Box.Centre()); !on.contains(g.Box) || known && !holds && s.document.Outline != nil {
				continue
			}
			m, err := page.matchGhost(ctx, faces, v.portrait, &g)
			if err != nil {
				return err
			}
			if m == nil {
				continue
			}
			// On real copies, the holder's overprinted ghosts scored from 0.23, and other people's up to 0.37.
			if !m.IsSamePerson() && s.document.IsOverprinted(g.Box.Centre(), g.Box.Long()) {
				s.markGhost(g.Box)
				continue
			}
			if v.ghost == nil || m.Score()-m.Threshold < v.ghost.Score()-v.ghost.Threshold {
				v.ghost = m
			}
			if !m.IsSamePerson() && printed.IsObstructed(s.picture.Picture, g.Box.Centre(), g.Box.Long()) {
				s.hidden = "the ghost portrait"
			}
			if on != nil || m.IsSamePerson() { // otherwise it may be the portrait of a second document
				s.markGhost(g.Box)
			}
		}
	}
	return nil
}

// markGhost marks the face in a box as a ghost portrait, if the first detection found it too.
func (s *side) markGhost(b face.Box) {
	for _, f := range s.faces {
		f.ghost = f.ghost || b.Contains(f.face.Landmarks[2])
	}
}

// addPortraitSignals adds the signals about the faces on the document.
func (v *verification) addPortraitSignals(l *signalList, spent map[string]float64) {
	l.addFact(ruleset.Portrait, v.portrait != nil, spent["portrait"])
	if v.ghost == nil {
		l.addMissing(ruleset.Ghost, "no ghost portrait, or one too poor to judge")
		return
	}
	s := l.addMeasured(ruleset.Ghost, v.ghost.Score(), v.ghost.Threshold, v.ghost.IsSamePerson(), 0)
	s.Note = fmt.Sprintf("the mean of the templates' similarity, %.2f, and the pictures' correlation, %.2f", v.ghost.Similarity, v.ghost.Correlation)
}
