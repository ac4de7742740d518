package document

import (
	"cmp"
	"math"
	"slices"

	"gatehouse/engine/document/mrz"
	"gatehouse/engine/picture"
)

// Limits for outlines, set on the tuning designs of 'eval camera'. They are scores of a scoredQuad.
const (
	minAroundMRZ  = 0.3  // an MRZ in its place leaves little doubt
	minAroundText = 0.55 // three clear edges
	minToSearch   = 0.45 // enough to look for an MRZ in it
	minAlone      = 0.7  // four clear edges, for an outline whose content is unknown
	rivalMargin   = 0.05 // an outline that scores this much less than the best may be the true one
	maxAlone      = 3
)

// fewestLines is the least that a document prints: two names and a date.
const fewestLines = 3

// rerank returns the outlines that a document's content fits and that reach least, best first. fit gets the transform from the
// picture to an outline's unit square, and returns what to add to its score. The outlines are read along right.
func rerank(all []scoredQuad, right vec, least float64, fit func(q quad, toUnit picture.Transform) (bonus float64, ok bool)) (out []scoredQuad) {
	for _, q := range all {
		q.quad = q.facing(right)
		toUnit, _ := q.transform().Invert() // It is convex.
		if bonus, ok := fit(q.quad, toUnit); ok && q.score+bonus >= least {
			out = append(out, scoredQuad{q.quad, q.score + bonus})
		}
	}
	slices.SortStableFunc(out, func(a, b scoredQuad) int { return cmp.Compare(b.score, a.score) })
	return slices.DeleteFunc(out, func(q scoredQuad) bool { return q.score < out[0].score-rivalMargin })
}

// outside returns how far v lies outside a range.
func outside(v, from, to float64) float64 { return max(0, from-v, v-to) }

// aroundMRZ returns the outlines that have an MRZ where Doc 9303 puts it: along the lower edge, and nearly as wide as the page.
func (s *scene) aroundMRZ(place quad, f mrz.Format) []scoredQuad {
	const perMisplacement, most = 4, 0.05 // most is a fraction of the page
	want := passportAspect
	if f == mrz.TD1 {
		want = cardAspect
	}
	return rerank(s.quads(), place.right(), minAroundMRZ, func(q quad, toUnit picture.Transform) (float64, bool) {
		left, right := place[3].through(toUnit), place[2].through(toUnit)
		aspect, _, _ := q.shape(vec{float64(s.p.Width), float64(s.p.Height)})
		off := outside(left.x, 0.01, 0.08) + outside(right.x, 0.92, 0.99) + outside((left.y+right.y)/2, 0.9, 0.99) + outside(left.y-right.y, -0.02, 0.02)
		return -perMisplacement*off - outside(math.Log(aspect/want), -0.05, 0.05), off < most
	})
}

// aroundText returns the outlines that hold lines of text along their long side, and cut none. Each must hold the given points.
func (s *scene) aroundText(lines []box, right vec, points ...vec) []scoredQuad {
	const (
		plenty          = 6 // lines
		perLine, perCut = 0.02, 0.04
		slack           = 0.02 // of the page
	)
	lines = slices.DeleteFunc(slices.Clone(lines), func(b box) bool { return b.ratio() < 2 })
	return rerank(s.withoutInnerFrames(lines), right, minAroundText, func(q quad, toUnit picture.Transform) (float64, bool) {
		along, cut := 0, 0
		for _, b := range lines {
			if !q.contains(b.c) {
				continue
			}
			half := b.u.times(max(b.long-b.short, 0) / 2)
			from, to := b.c.sub(half).through(toUnit), b.c.add(half).through(toUnit)
			switch {
			case min(from.x, to.x, from.y, to.y) < -slack || max(from.x, to.x, from.y, to.y) > 1+slack:
				cut++
			case math.Abs(to.y-from.y) < 0.2*math.Abs(to.x-from.x):
				along++
			}
		}
		return perLine*float64(min(along, plenty)-plenty) - perCut*float64(cut),
			along >= fewestLines && !slices.ContainsFunc(points, func(p vec) bool { return !q.contains(p) })
	})
}

// withoutInnerFrames returns the picture's outlines, except for those that may be printed on the document. In a tight crop, the
// portrait's frame or a field of colour is the clearest outline, and text lies around it.
func (s *scene) withoutInnerFrames(lines []box) []scoredQuad {
	if !s.mayBeTightCrop() {
		return s.quads()
	}
	return slices.DeleteFunc(slices.Clone(s.quads()), func(q scoredQuad) bool {
		around := 0
		for _, l := range lines {
			if !q.contains(l.c) {
				around++
			}
		}
		return around > 0 && (q.score < minAlone || 2*around > len(lines))
	})
}

// alone returns the outlines that reach least and overlap neither each other nor one of known, whatever they hold.
func (s *scene) alone(least float64, known ...quad) (found []quad) {
	for _, q := range s.quads() {
		if q.score >= least && len(found) < maxAlone && !slices.ContainsFunc(slices.Concat(known, found), q.overlaps) {
			found = append(found, q.quad)
		}
	}
	return found
}

// mayBeTightCrop reports whether the picture itself has the shape of a document.
func (s *scene) mayBeTightCrop() bool {
	const least, most = 1.36, 1.72 // between 4:3 and 16:9
	aspect := float64(max(s.p.Width, s.p.Height)) / float64(min(s.p.Width, s.p.Height))
	return aspect >= least && aspect <= most
}

// clearest returns the outline that edges alone suggest, with its rivals, or nil.
func (s *scene) clearest() []scoredQuad {
	const largestFrame = 0.35 // of a document's area
	all := s.quads()
	if len(all) > 0 && s.mayBeTightCrop() && (all[0].score < minAlone || all[0].area() < largestFrame*float64(s.p.Width*s.p.Height)) {
		return nil
	}
	return withRivals(all)
}

func withRivals(all []scoredQuad) []scoredQuad {
	if len(all) == 0 {
		return nil
	}
	return rerank(all, all[0].right(), minAroundText, func(q quad, _ picture.Transform) (float64, bool) { return 0, q.overlaps(all[0].quad) })
}

// cardPlaces returns where a card may be, likeliest first and each as a list of rivals: around the picture's text, and within its
// clearest edges. The detector misses the text of a card that is small, dim or on its side.
func (s *scene) cardPlaces(lines []box) [][]scoredQuad {
	places := [][]scoredQuad{s.aroundText(lines, vec{1, 0}), withRivals(s.withoutInnerFrames(lines))}
	places = slices.CompactFunc(slices.DeleteFunc(places, func(p []scoredQuad) bool { return len(p) == 0 }), isSamePlace)
	if len(places) > 1 && places[1][0].score > places[0][0].score+2*rivalMargin { // The text may be a newspaper's.
		slices.Reverse(places)
	}
	return places
}

// isSamePlace reports whether the best of two lists of rivals enclose about the same area.
func isSamePlace(a, b []scoredQuad) bool {
	const sameArea = 0.2 // the difference of the logarithms
	return len(a) > 0 && len(b) > 0 && a[0].overlaps(b[0].quad) && math.Abs(math.Log(a[0].area()/b[0].area())) <= sameArea
}
