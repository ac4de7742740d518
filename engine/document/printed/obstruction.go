package printed

import (
	"bytes"
	"math"
	"slices"

	"gatehouse/engine/document/geom"
	"gatehouse/engine/document/grey"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/document/ocr"
	"gatehouse/engine/picture"
)

// patch is the look of a small square of a page.
type patch struct {
	ink, paper float32 // its dark and its light level
	red        float32 // how much redder than green it is
	yellow     float32 // how much greener than blue it is
}

// patchSide is the side of a patch in samples.
const patchSide = 12

// samplePatches divides a rectangle into columns × rows patches. It starts at origin, and du and dv are the sides of a patch.
func samplePatches(p *picture.Picture, origin, du, dv geom.Vec, columns, rows int) []patch {
	du, dv = du.Times(1.0/patchSide), dv.Times(1.0/patchSide)
	small := p.Extract(columns*patchSide, rows*patchSide, picture.Affine(du.X, dv.X, origin.X, du.Y, dv.Y, origin.Y), picture.Replicate)
	out := make([]patch, columns*rows)
	var levels [patchSide * patchSide]float32
	for i := range out {
		for k := range levels {
			px := small.Pix[3*((i/columns*patchSide+k/patchSide)*small.Width+i%columns*patchSide+k%patchSide):][:3]
			levels[k] = (float32(px[0]) + 2*float32(px[1]) + float32(px[2])) / 4
			out[i].red += (float32(px[0]) - float32(px[1])) / float32(len(levels))
			out[i].yellow += (float32(px[1]) - float32(px[2])) / float32(len(levels))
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
		rank(0.5, func(p patch) float32 { return p.red }), rank(0.5, func(p patch) float32 { return p.yellow })}
}

// isGlare reports whether a patch is lighter than the page's paper and has lost its ink. Paper that is itself white shows no glare.
func (p patch) isGlare(usual patch) bool {
	const white, lighter = 250, 20 // grey levels
	const yellower = 30            // Glare bleaches colours, whereas yellow ink is light and adds one.
	return p.yellow < max(usual.yellow, 0)+yellower &&
		usual.paper < white-lighter/2 && p.paper >= min(usual.paper+lighter, white) && p.ink > (usual.ink+usual.paper)/2
}

// redder is how many grey levels pale skin is redder than paper, at the least.
const redder = 20

// isSkin reports whether a patch is redder than the page's paper by some grey levels, and no ornament. Most skin is also darker than
// paper. What is not must have the hue of skin, between pink and yellow, and no print may show on it.
func (p patch) isSkin(usual patch, by float32) bool {
	const (
		pale               = 0.85     // of the paper's level
		pinkest, yellowest = 0.2, 1.5 // yellow over red: hues of 10 and 36 degrees
	)
	hasHue := p.yellow > pinkest*p.red && p.yellow < yellowest*p.red
	hasPrint := p.paper-p.ink > max(usual.paper-usual.ink, usual.paper/2)*2/3
	return p.red > usual.red+by && (p.paper < pale*usual.paper || hasHue && !hasPrint)
}

// isCover reports whether a patch is free of print, and darker or redder than the page's paper. Skin of every colour is one of the two.
func (p patch) isCover(usual patch) bool {
	// A shadow keeps the ratio of ink to paper.
	return (p.paper-p.ink)*usual.paper < (usual.paper-usual.ink)*p.paper/2 && (p.paper < 0.7*usual.paper || p.isSkin(usual, redder))
}

// obstruction reports whether glare or a cover lies on a line, and whether one lies just beyond an end, where it may hide more of it.
func (l *Text) obstruction() (on, beside bool) {
	const beyond = 2 // patches
	n := int(math.Ceil(2*l.Long/l.Short)) + 2*beyond
	du, dv := l.Along.Times(l.Short/2), l.Across().Times(l.Short)
	all := samplePatches(l.Sheet.Picture, l.Centre.Sub(du.Times(float64(n)/2)).Sub(dv.Times(0.5)), du, dv, n, 1)
	usual := usualPatch(all)
	usual.paper = min(usual.paper, l.Sheet.paper()) // Glare may lie on most of the line.
	for i, p := range all {
		if p.isGlare(usual) || p.isCover(usual) {
			inside := i > beyond && i < n-beyond-1
			on, beside = on || inside, beside || !inside
		}
	}
	return on, beside
}

// paper returns the grey level of the paper under a sheet's lines.
func (s *Sheet) paper() float32 {
	var all []patch
	for _, l := range s.Lines {
		du, dv := l.Along.Times(l.Short), l.Across().Times(l.Short)
		all = append(all, samplePatches(s.Picture, l.Centre.Sub(du.Add(dv).Times(0.5)), du, dv, 1, 1)...)
	}
	return usualPatch(all).paper
}

// isBlurred reports whether the strokes of a line run into each other, as where a part of the page is out of focus or smeared.
func (l *Text) isBlurred() bool {
	const (
		height = 24 // samples
		// minSteepness is the share of a line's contrast that its steepest edges must cross between two samples.
		minSteepness = 0.22
	)
	w := int(min(height*l.Ratio(), ocr.MaxWidth))
	du, dv := l.Along.Times(l.Long/float64(w)), l.Across().Times(l.Short/height)
	origin := l.Corners()[0]
	luma := l.Sheet.Picture.Extract(w, height, picture.Affine(du.X, dv.X, origin.X, du.Y, dv.Y, origin.Y), picture.Replicate).Luma(w, height)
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
func (l *Text) hidesDifference(forms []string, slight bool) bool {
	isPart := l.isRemnantOf(forms)
	if !isPart && !slight {
		return false
	}
	on, beside := l.obstruction()
	return on || beside && isPart || l.isBlurred()
}

// isRemnantOf reports whether the line is a part of a value in one of its forms, and not all of it in another.
func (l *Text) isRemnantOf(forms []string) (is bool) {
	text := ocr.Alphanumeric(mrz.Transliterate(l.Text))
	if ocr.DigitsOf(l.Text) != "" {
		text = ocr.Alphanumeric(l.Text)
	}
	for _, form := range forms {
		if form = ocr.Alphanumeric(form); form == text {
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

// ObstructionIn reports whether glare or a cover as large as a fingertip lies among the printed data of a rectangle. It starts at
// origin, mm is a millimetre in the reading direction, and size is in millimetres.
func ObstructionIn(p *picture.Picture, origin, mm, size geom.Vec) bool {
	const side, least = 2.5, 3 // millimetres of a patch; patches across an obstruction
	columns, rows := int(size.X/side), int(size.Y/side)
	if columns < least || rows < least {
		return false
	}
	all := samplePatches(p, origin, mm.Times(side), mm.Normal().Times(side), columns, rows)
	usual := usualPatch(all)
	mask := grey.New(columns+2, rows+2)
	for i, p := range all {
		// Nails and the edges of fingers have as much contrast as print.
		if p.isGlare(usual) || p.isCover(usual) || p.isSkin(usual, 1.5*redder) || p.paper < usual.paper/2 {
			mask.Pix[(i/columns+1)*mask.W+i%columns+1] = 255
		}
	}
	// A band along the top is a printed heading, or the table beyond the page.
	const headingRows = 4
	for row := 1; row <= min(rows, headingRows); row++ {
		if marks := mask.Pix[row*mask.W:][:mask.W]; 3*bytes.Count(marks, []byte{255}) >= 2*columns {
			clear(marks)
		}
	}
	return slices.Max(mask.Erode(least, least).Pix) > 0
}

// IsObstructed reports whether glare or a cover lies on a face in p, given its centre and its height in original pixels. A faint
// portrait is compared with the paper around it.
func IsObstructed(p *picture.Picture, centre [2]float64, height float64) bool {
	const (
		across, inner = 12, 4 // patches; the inner ones lie on the face
		smooth        = 9     // grey levels; a dark face has more detail than a finger
	)
	side := height / p.Reduction() / inner
	origin := geom.XY(centre[0], centre[1]).Times(1 / p.Reduction()).Sub(geom.XY(side, side).Times(across / 2))
	all := samplePatches(p, origin, geom.XY(side, 0), geom.XY(0, side), across, across)
	usual, hidden := usualPatch(all), 0
	for i := range inner * inner {
		if p := all[((across-inner)/2+i/inner)*across+(across-inner)/2+i%inner]; p.isGlare(usual) || p.isCover(usual) && p.paper-p.ink < smooth {
			hidden++
		}
	}
	return hidden >= inner
}

// IsObstructed reports whether glare or a cover lies on the data of a visual zone. The portrait is on the left, and may look like either.
func (z VisualZone) IsObstructed() bool {
	left := 0.37 * z.width
	return ObstructionIn(z.Picture, z.pixelAt(left, pageMargin), z.mm, geom.XY(z.width-pageMargin-left, z.height-pageMargin))
}
