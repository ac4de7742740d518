package printed

import (
	"math"
	"slices"
)

// fadesIntoGlare reports whether a line runs into a burnt-out spot. All readings then agree on what is left of it. The test is stricter
// than Text.obstruction, which only explains a difference that is already known.
func (s *Sheet) fadesIntoGlare(l *Line) bool {
	const (
		beyond             = 2     // patches at each end
		white              = 243   // the darkest level of a burnt-out patch
		lighter, brightest = 5, 35 // levels above the line's paper: next to paled ink, and anywhere
		atEnd              = 18    // and where the line might have gone on
		pale               = 0.65  // of the darkest ink
	)
	n := int(math.Ceil(2*l.Ratio())) + 2*beyond
	du, dv := l.Along.Times(l.Short/2), l.Across().Times(0.6*l.Short)
	all := samplePatches(s.Picture, l.Centre.Sub(du.Times(float64(n)/2)).Sub(dv.Times(0.5)), du, dv, n, 1)
	if !slices.ContainsFunc(all, func(p patch) bool { return p.ink >= white }) {
		return false
	}
	paper := float32(0) // Blur darkens it between the letters, so the lighter of the line's margins counts.
	for _, edge := range []float64{-0.5, 0.35} {
		origin := l.Centre.Sub(du.Times(float64(n) / 2)).Add(l.Across().Times(edge * l.Short))
		var levels []float32
		for _, p := range samplePatches(s.Picture, origin, du, l.Across().Times(0.15*l.Short), n, 1) {
			levels = append(levels, p.paper)
		}
		slices.Sort(levels)
		paper = max(paper, levels[n/4])
	}
	ink, darkest := blotsIn(s.Picture, l.Box), 0.0
	for _, b := range ink {
		darkest = max(darkest, b.darkness)
	}
	for i, p := range all {
		x := (float64(i-beyond) + 0.5) * inkRows / 2
		paled := slices.ContainsFunc(ink, func(b blot) bool { return b.darkness < pale*darkest && b.left-inkRows < x && x < b.right+inkRows })
		isAtEnd := i <= beyond || i >= n-beyond-1
		if p.ink >= white && (p.ink > paper+brightest || (isAtEnd && p.ink > paper+atEnd) || (paled && p.ink > paper+lighter)) {
			return true
		}
	}
	return false
}

// isBesideCover reports whether a finger lies at an end of a line, where it may cover more of it, and whether glare lies below it, where a
// name may have another line.
func (s *Sheet) isBesideCover(l *Line) (finger, glareBelow bool) {
	const beyond, white, lighter = 2, 243, 18 // patches at each end, and grey levels
	n := int(math.Ceil(2*l.Ratio())) + 2*beyond
	du, dv := l.Along.Times(l.Short/2), l.Across().Times(0.6*l.Short)
	origin := l.Centre.Sub(du.Times(float64(n) / 2)).Sub(dv.Times(0.5))
	all := samplePatches(s.Picture, origin, du, dv, n, 1)
	usual := usualPatch(all)
	isFinger := func(some []patch) bool { // Pink ornaments are half as red.
		return !slices.ContainsFunc(some, func(p patch) bool { return !p.isSkin(usual, 2*redder) || !p.isCover(usual) })
	}

	below := samplePatches(s.Picture, origin.Add(s.Right.Normal().Times(1.1*l.Short)), du, dv, n, 1)
	burnt := slices.DeleteFunc(below, func(p patch) bool { return p.ink < white || p.ink < usual.paper+lighter })
	return isFinger(all[:beyond]) || isFinger(all[n-beyond:]), len(burnt) > beyond
}
