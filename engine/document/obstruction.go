package document

import (
	"math"
	"slices"

	"gatehouse/engine/document/mrz"
	"gatehouse/engine/picture"
)

// patch is the look of a small square of a page.
type patch struct {
	ink, paper float32 // its dark and its light level
	red        float32 // how much redder than green it is
}

// patchSide is the side of a patch in samples.
const patchSide = 12

// samplePatches divides a rectangle into columns × rows patches. It starts at origin, and du and dv are the sides of a patch.
func samplePatches(p *picture.Picture, origin, du, dv vec, columns, rows int) []patch {
	du, dv = du.times(1.0/patchSide), dv.times(1.0/patchSide)
	small := p.Extract(columns*patchSide, rows*patchSide, picture.Affine(du.x, dv.x, origin.x, du.y, dv.y, origin.y), picture.Replicate)
	out := make([]patch, columns*rows)
	var levels [patchSide * patchSide]float32
	for i := range out {
		for k := range levels {
			px := small.Pix[3*((i/columns*patchSide+k/patchSide)*small.Width+i%columns*patchSide+k%patchSide):][:3]
			levels[k] = (float32(px[0]) + 2*float32(px[1]) + float32(px[2])) / 4
			out[i].red += (float32(px[0]) - float32(px[1])) / float32(len(levels))
		}
		slices.Sort(levels[:])
		out[i].ink, out[i].paper = levels[len(levels)/20], levels[len(levels)*4/5]
	}
	return out
}

// usualPatch returns the median paper of some patches, and the ink of their darkest.
func usualPatch(all []patch) patch {
	rank := func(share float64, of func(patch) float32) float32 {
		values := make([]float32, len(all))
		for i, p := range all {
			values[i] = of(p)
		}
		slices.Sort(values)
		return values[int(share*float64(len(values)))]
	}
	return patch{rank(0.15, func(p patch) float32 { return p.ink }), rank(0.5, func(p patch) float32 { return p.paper }),
		rank(0.5, func(p patch) float32 { return p.red })}
}

// isGlare reports whether a patch is lighter than the page's paper and has lost its ink. Paper that is itself white shows no glare.
func (p patch) isGlare(usual patch) bool {
	const white, lighter = 250, 20 // grey levels
	return usual.paper < white-lighter/2 && p.paper >= min(usual.paper+lighter, white) && p.ink > (usual.ink+usual.paper)/2
}

// redder is how many grey levels pale skin is redder than paper, at the least.
const redder = 20

// isCover reports whether a patch is free of print, and darker or redder than the page's paper. Skin of every colour is one of the two.
func (p patch) isCover(usual patch) bool {
	// A shadow keeps the ratio of ink to paper.
	return (p.paper-p.ink)*usual.paper < (usual.paper-usual.ink)*p.paper/2 && (p.paper < 0.7*usual.paper || p.red > usual.red+redder)
}

// obstruction reports whether glare or a cover lies on a line, and whether one lies just beyond an end, where it may hide more of it.
func (l *printedLine) obstruction() (on, beside bool) {
	const beyond = 2 // patches
	n := int(math.Ceil(2*l.long/l.short)) + 2*beyond
	du, dv := l.u.times(l.short/2), l.v().times(l.short)
	all := samplePatches(l.sheet.p, l.c.sub(du.times(float64(n)/2)).sub(dv.times(0.5)), du, dv, n, 1)
	usual := usualPatch(all)
	usual.paper = min(usual.paper, l.sheet.paper()) // Glare may lie on most of the line.
	for i, p := range all {
		if p.isGlare(usual) || p.isCover(usual) {
			inside := i > beyond && i < n-beyond-1
			on, beside = on || inside, beside || !inside
		}
	}
	return on, beside
}

// paper returns the grey level of the paper under a sheet's lines.
func (s *sheet) paper() float32 {
	var all []patch
	for _, l := range s.lines {
		du, dv := l.u.times(l.short), l.v().times(l.short)
		all = append(all, samplePatches(s.p, l.c.sub(du.add(dv).times(0.5)), du, dv, 1, 1)...)
	}
	return usualPatch(all).paper
}

// isBlurred reports whether the strokes of a line run into each other, as where a part of the page is out of focus or smeared.
func (l *printedLine) isBlurred() bool {
	const (
		height = 24 // samples
		// minSteepness is the share of a line's contrast that its steepest edges must cross between two samples.
		minSteepness = 0.22
	)
	w := int(min(height*l.ratio(), maxWidth))
	du, dv := l.u.times(l.long/float64(w)), l.v().times(l.short/height)
	origin := l.corners()[0]
	luma := l.sheet.p.Extract(w, height, picture.Affine(du.x, dv.x, origin.x, du.y, dv.y, origin.y), picture.Replicate).Luma(w, height)
	var steps []float32
	for i := 1; i < len(luma); i++ {
		if i%w > 0 {
			steps = append(steps, max(luma[i]-luma[i-1], luma[i-1]-luma[i]))
		}
	}
	slices.Sort(luma)
	slices.Sort(steps)
	return len(steps) > 0 && steps[len(steps)*98/100] < minSteepness*(luma[len(luma)*9/10]-luma[len(luma)/50])
}

// hidesDifference reports whether glare, a cover or blur explains why a line does not say value. It does if characters are missing
// next to an obstruction, or if a few differ under one. A line that clearly says something else is never explained.
func (l *printedLine) hidesDifference(forms []string, slight bool) bool {
	isPart := l.isRemnantOf(forms)
	if !isPart && !slight {
		return false
	}
	on, beside := l.obstruction()
	return on || beside && isPart || l.isBlurred()
}

// isRemnantOf reports whether the line is a part of a value in one of its forms, and not all of it in another.
func (l *printedLine) isRemnantOf(forms []string) (is bool) {
	text := alphanumeric(mrz.Transliterate(l.text))
	if digitsOf(l.text) != "" {
		text = alphanumeric(l.text)
	}
	for _, form := range forms {
		if form = alphanumeric(form); form == text {
			return false
		}
		is = is || isRemnant(text, form)
	}
	return is
}

// isRemnant reports whether text is what remains of whole if a stretch of it is lost. A character on each side of the gap may be misread.
func isRemnant(text, whole string) bool {
	if len(text) >= len(whole) {
		return false
	}
	head, tail := 0, 0
	for head < len(text) && text[head] == whole[head] {
		head++
	}
	for tail < len(text)-head && text[len(text)-1-tail] == whole[len(whole)-1-tail] {
		tail++
	}
	return head+tail >= max(2, len(text)-2)
}

// obstructionIn reports whether glare or a cover as large as a fingertip lies among the printed data of a rectangle. It starts at
// origin, mm is a millimetre in the reading direction, and size is in millimetres.
func obstructionIn(p *picture.Picture, origin, mm, size vec) bool {
	const side, least = 2.5, 3 // millimetres of a patch; patches across an obstruction
	columns, rows := int(size.x/side), int(size.y/side)
	if columns < least || rows < least {
		return false
	}
	all := samplePatches(p, origin, mm.times(side), mm.normal().times(side), columns, rows)
	usual := usualPatch(all)
	mask := newGreyImage(columns+2, rows+2)
	for i, p := range all {
		// Nails and the edges of fingers have as much contrast as print.
		if p.isGlare(usual) || p.isCover(usual) || p.red > usual.red+1.5*redder || p.paper < usual.paper/2 {
			mask.px[(i/columns+1)*mask.w+i%columns+1] = 255
		}
	}
	return slices.Max(mask.erode(least, least).px) > 0
}

// IsObstructed reports whether glare or a cover lies on a face in p, given its centre and its height in original pixels. A faint
// portrait is compared with the paper around it.
func IsObstructed(p *picture.Picture, centre [2]float64, height float64) bool {
	const (
		across, inner = 12, 4 // patches; the inner ones lie on the face
		smooth        = 9     // grey levels; a dark face has more detail than a finger
	)
	side := height / p.Reduction() / inner
	origin := vec{centre[0], centre[1]}.times(1 / p.Reduction()).sub(vec{side, side}.times(across / 2))
	all := samplePatches(p, origin, vec{side, 0}, vec{0, side}, across, across)
	usual, hidden := usualPatch(all), 0
	for i := range inner * inner {
		if p := all[((across-inner)/2+i/inner)*across+(across-inner)/2+i%inner]; p.isGlare(usual) || p.isCover(usual) && p.paper-p.ink < smooth {
			hidden++
		}
	}
	return hidden >= inner
}

// isObstructed reports whether glare or a cover lies on the data of a visual zone. The portrait is on the left, and may look like either.
func (z visualZone) isObstructed() bool {
	left := 0.37 * z.width
	return obstructionIn(z.p, z.pixelAt(left, pageMargin), z.mm, vec{z.width - pageMargin - left, z.height - pageMargin})
}
