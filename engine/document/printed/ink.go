package printed

import (
	"cmp"
	"slices"

	"gatehouse/engine/document/geom"
	"gatehouse/engine/document/grey"
	"gatehouse/engine/document/ocr"
	"gatehouse/engine/picture"
)

// inkRows is the height at which a line's ink is measured. It leaves a caption's letters about ten samples.
const inkRows = 40

// blot is the ink between two gaps of a line: a letter, or several that run together. Its rectangle is in samples.
type blot struct {
	pageRect
	piece    float64 // the height of its tallest connected part, which is less if it has two rows of a caption
	darkness float64 // grey levels below the paper
}

// blots are in reading order.
type blots []blot

// blotsIn returns the ink of a box, without specks and without what reaches in from the lines above and below.
func blotsIn(p *picture.Picture, b geom.Box) (found blots) {
	const speck, rim = inkRows / 10, inkRows / 4
	w := int(inkRows * b.Ratio())
	if w < inkRows || w > ocr.MaxWidth {
		return nil
	}
	du := b.Along.Times(b.Short / inkRows)
	dv, origin := du.Normal(), b.Corners()[0]
	strip := p.Extract(w, inkRows, picture.Affine(du.X, dv.X, origin.X, du.Y, dv.Y, origin.Y), picture.Replicate)
	ink := grey.Image{W: w, H: inkRows, Pix: strip.Grey(strip.Bounds(), w, inkRows)}.BlackHat(inkRows/2+1, inkRows/2+1)
	peaks := make([]byte, w)
	for i, v := range ink.Pix[rim*w : (inkRows-rim)*w] {
		peaks[i%w] = max(peaks[i%w], v)
	}
	for _, c := range geom.ConnectedComponents(inkMask(ink, peaks), w, inkRows) {
		r := pageRect{left: float64(w), top: inkRows}
		for _, end := range c.Ends {
			r = r.union(pageRect{end.X, end.Y, end.X + 1, end.Y + 1})
		}
		if r.height() > speck && r.bottom > rim && r.top < inkRows-rim {
			found = append(found, blot{r, r.height(), float64(slices.Max(peaks[int(r.left):int(r.right)]))})
		}
	}
	slices.SortStableFunc(found, func(a, b blot) int { return cmp.Compare(a.left, b.left) })
	return found.joinPieces()
}

// joinPieces joins blots that lie above each other, so that a broken letter is not taken for small ones.
func (all blots) joinPieces() (joined blots) {
	for _, b := range all {
		last := len(joined) - 1
		if last < 0 || b.left >= joined[last].right {
			joined = append(joined, b)
			continue
		}
		joined[last] = blot{b.union(joined[last].pageRect), max(b.piece, joined[last].piece), max(b.darkness, joined[last].darkness)}
	}
	return joined
}

// inkMask compares each sample with the darkest ink near it, so that a letter keeps its height where glare has paled it. peaks holds
// the darkest ink of each column.
func inkMask(ink grey.Image, peaks []byte) []bool {
	const near, share, faintest = inkRows / 4, 0.5, 0.25
	mask := make([]bool, len(ink.Pix))
	floor := faintest * float64(slices.Max(peaks))
	for x := range ink.W {
		least := max(floor, share*float64(slices.Max(peaks[max(x-near, 0):min(x+near+1, ink.W)])))
		for i := x; i < len(mask); i += ink.W {
			mask[i] = float64(ink.Pix[i]) > least
		}
	}
	return mask
}

func (f pageRect) union(o pageRect) pageRect {
	return pageRect{min(f.left, o.left), min(f.top, o.top), max(f.right, o.right), max(f.bottom, o.bottom)}
}

func (f pageRect) width() float64 { return f.right - f.left }

func (all blots) extent() pageRect {
	r := all[0].pageRect
	for _, b := range all {
		r = r.union(b.pageRect)
	}
	return r
}

// typical returns the median height and darkness.
func (all blots) typical() (height, darkness float64) {
	var heights, darknesses []float64
	for _, b := range all {
		heights = append(heights, b.piece)
		darknesses = append(darknesses, b.darkness)
	}
	slices.Sort(heights)
	slices.Sort(darknesses)
	return heights[len(all)/2], darknesses[len(all)/2]
}

// capitals returns the blots that fill a box as its capitals and digits do. Taller ones have run into an ornament or another line.
func (all blots) capitals() blots {
	const least, most, alike = 0.4 * inkRows, 0.85 * inkRows, 0.8
	tallest := 0.0
	for _, b := range all {
		if b.piece <= most {
			tallest = max(tallest, b.piece)
		}
	}
	return slices.DeleteFunc(slices.Clone(all), func(b blot) bool { return b.piece > most || b.piece < max(least, alike*tallest) })
}

// letterHeight returns the height of a line's tallest letter in pixels, or that of its box if no ink stands out.
func (s *Sheet) letterHeight(l *Line) (height float64) {
	for _, b := range blotsIn(s.Picture, l.Box) {
		height = max(height, b.piece)
	}
	return cmp.Or(height, inkRows) * l.Short / inkRows
}

// digitHeight returns the height of the digits in the smallest date or number, in pixels, or 0.
func (s *Sheet) digitHeight() float64 {
	for _, l := range slices.Backward(s.Lines) {
		if !l.isNumeric() {
			continue
		}
		if digits := blotsIn(s.Picture, l.Box).capitals(); len(digits) > 0 {
			height, _ := digits.typical()
			return height * l.Short / inkRows
		}
	}
	return 0
}
