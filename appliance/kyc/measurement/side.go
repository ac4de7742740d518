package measurement

import (
	"cmp"
	"context"
	"math"
	"slices"

	"gatehouse/engine/document"
)

// side is one picture of the document.
type side struct {
	picture  *shot
	document *document.Document
	faces    []*alignedFace // largest first
	hidden   string         // the needed part that cannot be seen, if any
}

// maxSkew is the angle in degrees up to which the face detector finds a document's portraits in the picture as it is.
const maxSkew = 12

// analyseSide finds the faces in a picture. The detector misses the portrait of a small or skewed document, so such a document is
// searched rectified, and so is whatever else has a document's outline.
func (v *verification) analyseSide(ctx context.Context, p *shot, d *document.Document) (*side, error) {
	s := &side{picture: p, document: d}
	if d.Obstructed {
		s.hidden = "a printed field"
	}
	defer v.clock.startStage("portrait")()
	own := d.PortraitOutline()
	skewed := own != nil && own.Skew() > maxSkew
	var searched *document.Outline
	if skewed {
		if err := v.addFacesIn(ctx, s, own, false); err != nil {
			return nil, err
		}
		if len(s.faces) > 0 {
			searched = own // What else the detector sees there is the same face with wrong landmarks, or none.
		}
	}
	if err := v.addFaces(ctx, s, p, d.QuarterTurns(), searched); err != nil {
		return nil, err
	}
	if own != nil && !skewed && !hasMRZOnBack(d) {
		// Doubtful faces are dropped only if the page is then searched again. Otherwise a smaller face would become the portrait.
		all := s.faces
		if s.faces = slices.DeleteFunc(slices.Clone(all), func(f *alignedFace) bool { return f.isMisturnedIn(own) }); s.hasFaceIn(own) {
			s.faces = all
		}
		if err := v.addFacesIn(ctx, s, own, false); err != nil {
			return nil, err
		}
	}
	for _, other := range d.OtherOutlines() {
		if err := v.addFacesIn(ctx, s, &other, true); err != nil {
			return nil, err
		}
	}
	slices.SortStableFunc(s.faces, func(a, b *alignedFace) int { return cmp.Compare(b.face.Box.H, a.face.Box.H) })
	return s, nil
}

// addFacesIn adds the faces in an outline. foreign says that it is not the outline of the document that was read.
func (v *verification) addFacesIn(ctx context.Context, s *side, o *document.Outline, foreign bool) error {
	if !s.hasFaceIn(o) {
		if err := v.addFaces(ctx, s, s.picture.rectify(o), 0, nil); err != nil {
			return err
		}
	}
	for _, f := range s.faces {
		f.foreign = f.foreign || foreign && o.Contains(f.face.Box.Centre()) && !s.holds(f)
	}
	return nil
}

// addFaces adds the faces of a page that are not known yet, and do not lie in an outline that was searched.
func (v *verification) addFaces(ctx context.Context, s *side, page *shot, quarters int, searched *document.Outline) error {
	found, err := page.detectFaces(ctx, v.v.engine.Faces, quarters)
	if err != nil {
		return err
	}
	known := slices.Clone(s.faces)
	for _, f := range found {
		centre := f.Through(page.ToOriginal).Box.Centre()
		if searched != nil && searched.Contains(centre) || slices.ContainsFunc(known, func(k *alignedFace) bool { return k.face.Box.Contains(centre) }) {
			continue
		}
		who, err := page.align(v.v.engine.Faces, f)
		if err != nil {
			return err
		}
		if who != nil {
			who.page, who.onPage = page, who.face
			who.face = who.face.Through(page.ToOriginal)
			s.faces = append(s.faces, who)
		}
	}
	return nil
}

// isMisturnedIn reports whether a face lies in an outline, is doubtful, and is not upright in it. The detector sometimes misses a
// small portrait, and then finds it in a wrong rotation, in which it matches nobody.
func (f *alignedFace) isMisturnedIn(o *document.Outline) bool {
	eyes := f.face.Landmarks
	turn := math.Atan2(eyes[1][1]-eyes[0][1], eyes[1][0]-eyes[0][0]) - math.Atan2(o[1][1]-o[0][1], o[1][0]-o[0][0])
	return f.face.Score < minFaceScore && math.Abs(math.Remainder(turn, 2*math.Pi)) > math.Pi/4 && o.Contains(f.face.Box.Centre())
}

func (s *side) hasFaceIn(o *document.Outline) bool {
	return slices.ContainsFunc(s.faces, func(f *alignedFace) bool { return o.Contains(f.face.Box.Centre()) })
}

// holds reports whether a face is known to lie on the document.
func (s *side) holds(f *alignedFace) bool {
	holds, _ := s.document.Holds(f.face.Box.Centre())
	return holds
}

// isBeside reports whether a face is known to lie outside the document.
func (s *side) isBeside(f *alignedFace) bool {
	holds, known := s.document.Holds(f.face.Box.Centre())
	return known && !holds
}

// isCut reports whether the picture's edge runs through a face on a document that leaves the picture.
func (s *side) isCut(f *alignedFace) bool {
	const slack = 0.05 // of the face's size
	b, k := f.face.Box, s.picture.Reduction()
	return s.document.IsCutOff() &&
		(b.X < -slack*b.W || b.Y < -slack*b.H || b.X+(1-slack)*b.W > k*float64(s.picture.Width) || b.Y+(1-slack)*b.H > k*float64(s.picture.Height))
}
