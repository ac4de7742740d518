package outline

import (
	"cmp"
	"math"
	"slices"

	"gatehouse/engine/document/geom"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/picture"
)

// Limits for outlines, set on the tuning designs of 'eval camera'. They are scores of a Candidate.
const (
	minAroundMRZ  = 0.3  // an MRZ in its place leaves little doubt
	minAroundText = 0.55 // three clear edges
	MinToSearch   = 0.45 // enough to look for an MRZ in it
	MinAlone      = 0.7  // four clear edges, for an outline whose content is unknown
	rivalMargin   = 0.05 // an outline that scores this much less than the best may be the true one
	maxAlone      = 3
)

// FewestLines is the least that a document prints: two names and a date.
const FewestLines = 3

// rerank returns the outlines that a document's content fits and that reach least, best first. fit gets the transform from the
// picture to an outline's unit square, and returns what to add to its score. The outlines are read along right.
func rerank(all []Candidate, right geom.Vec, least float64, fit func(q geom.Quad, toUnit picture.Transform) (bonus float64, ok bool)) (out []Candidate) {
	for _, q := range all {
		q.Quad = q.Facing(right)
		toUnit, _ := q.Transform().Invert() // It is convex.
		if bonus, ok := fit(q.Quad, toUnit); ok && q.Score+bonus >= least {
			out = append(out, Candidate{q.Quad, q.Score + bonus})
		}
	}
	slices.SortStableFunc(out, func(a, b Candidate) int { return cmp.Compare(b.Score, a.Score) })
	return slices.DeleteFunc(out, func(q Candidate) bool { return q.Score < out[0].Score-rivalMargin })
}

// outside returns how far v lies outside a range.
func outside(v, from, to float64) float64 { return max(0, from-v, v-to) }

// AroundMRZ returns the outlines that have an MRZ where Doc 9303 puts it: along the lower edge, and nearly as wide as the page.
func (s *Scene) AroundMRZ(place geom.Quad, f mrz.Format) []Candidate {
	const perMisplacement, most = 4, 0.05 // most is a fraction of the page
	want := PassportAspect
	if f == mrz.TD1 {
		want = CardAspect
	}
	return rerank(s.Quads(), place.Right(), minAroundMRZ, func(q geom.Quad, toUnit picture.Transform) (float64, bool) {
		left, right := place[3].Through(toUnit), place[2].Through(toUnit)
		aspect, _, _ := q.Shape(geom.XY(float64(s.Picture.Width), float64(s.Picture.Height)))
		off := outside(left.X, 0.01, 0.08) + outside(right.X, 0.92, 0.99) + outside((left.Y+right.Y)/2, 0.9, 0.99) + outside(left.Y-right.Y, -0.02, 0.02)
		return -perMisplacement*off - outside(math.Log(aspect/want), -0.05, 0.05), off < most
	})
}

// AroundText returns the outlines that hold lines of text along their long side, and cut none. Each must hold the given points.
func (s *Scene) AroundText(lines []geom.Box, right geom.Vec, points ...geom.Vec) []Candidate {
	const (
		plenty          = 6 // lines
		perLine, perCut = 0.02, 0.04
		slack           = 0.02 // of the page
	)
	lines = slices.DeleteFunc(slices.Clone(lines), func(b geom.Box) bool { return b.Ratio() < 2 })
	return rerank(s.withoutInnerFrames(lines), right, minAroundText, func(q geom.Quad, toUnit picture.Transform) (float64, bool) {
		along, cut := 0, 0
		for _, b := range lines {
			if !q.Contains(b.Centre) {
				continue
			}
			half := b.Along.Times(max(b.Long-b.Short, 0) / 2)
			from, to := b.Centre.Sub(half).Through(toUnit), b.Centre.Add(half).Through(toUnit)
			switch {
			case min(from.X, to.X, from.Y, to.Y) < -slack || max(from.X, to.X, from.Y, to.Y) > 1+slack:
				cut++
			case math.Abs(to.Y-from.Y) < 0.2*math.Abs(to.X-from.X):
				along++
			}
		}
		return perLine*float64(min(along, plenty)-plenty) - perCut*float64(cut),
			along >= FewestLines && !slices.ContainsFunc(points, func(p geom.Vec) bool { return !q.Contains(p) })
	})
}

// withoutInnerFrames returns the picture's outlines, except for those that may be printed on the document. In a tight crop, the
// portrait's frame or a field of colour is the clearest outline, and text lies around it.
func (s *Scene) withoutInnerFrames(lines []geom.Box) []Candidate {
	if !s.mayBeTightCrop() {
		return s.Quads()
	}
	return slices.DeleteFunc(slices.Clone(s.Quads()), func(q Candidate) bool {
		around := 0
		for _, l := range lines {
			if !q.Contains(l.Centre) {
				around++
			}
		}
		return around > 0 && (q.Score < MinAlone || 2*around > len(lines))
	})
}

// Alone returns the outlines that reach least and overlap neither each other nor one of known, whatever they hold.
func (s *Scene) Alone(least float64, known ...geom.Quad) (found []geom.Quad) {
	for _, q := range s.Quads() {
		if q.Score >= least && len(found) < maxAlone && !slices.ContainsFunc(slices.Concat(known, found), q.Overlaps) {
			found = append(found, q.Quad)
		}
	}
	return found
}

// mayBeTightCrop reports whether the picture itself has the shape of a document.
func (s *Scene) mayBeTightCrop() bool {
	const least, most = 1.36, 1.72 // between 4:3 and 16:9
	aspect := float64(max(s.Picture.Width, s.Picture.Height)) / float64(min(s.Picture.Width, s.Picture.Height))
	return aspect >= least && aspect <= most
}

// Clearest returns the outline that edges alone suggest, with its rivals, or nil.
func (s *Scene) Clearest() []Candidate {
	const largestFrame = 0.35 // of a document's area
	all := s.Quads()
	if len(all) > 0 && s.mayBeTightCrop() && (all[0].Score < MinAlone || all[0].Area() < largestFrame*float64(s.Picture.Width*s.Picture.Height)) {
		return nil
	}
	return withRivals(all)
}

func withRivals(all []Candidate) []Candidate {
	if len(all) == 0 {
		return nil
	}
	return rerank(all, all[0].Right(), minAroundText, func(q geom.Quad, _ picture.Transform) (float64, bool) { return 0, q.Overlaps(all[0].Quad) })
}

// CardPlaces returns where a card may be, likeliest first and each as a list of rivals: around the picture's text, and within its
// clearest edges. The detector misses the text of a card that is small, dim or on its side.
func (s *Scene) CardPlaces(lines []geom.Box) [][]Candidate {
	places := [][]Candidate{s.AroundText(lines, geom.XY(1, 0)), withRivals(s.withoutInnerFrames(lines))}
	places = slices.CompactFunc(slices.DeleteFunc(places, func(p []Candidate) bool { return len(p) == 0 }), IsSamePlace)
	if len(places) > 1 && places[1][0].Score > places[0][0].Score+2*rivalMargin { // The text may be a newspaper's.
		slices.Reverse(places)
	}
	return places
}

// IsSamePlace reports whether the best of two lists of rivals enclose about the same area.
func IsSamePlace(a, b []Candidate) bool {
	const sameArea = 0.2 // the difference of the logarithms
	return len(a) > 0 && len(b) > 0 && a[0].Overlaps(b[0].Quad) && math.Abs(math.Log(a[0].Area()/b[0].Area())) <= sameArea
}
