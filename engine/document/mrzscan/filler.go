package mrzscan

import (
	"slices"

	"gatehouse/engine/document/mrz"
)

// matchOwnFillers compares each doubted filler with the other fillers of its MRZ. Printers make this one character thinner or
// flatter than OCR-B has it, and it then stands out in a line of digits. A filler that looks like the others, that the recogniser is
// sure of and that nothing covers counts as clean. The remains of a letter do not look like them.
func matchOwnFillers(lines []matchedLine, read []decodedLine) {
	const (
		sure   = 0.8 // the recogniser's probability
		fewest = 3
	)
	filler := mrz.Index('<')
	type sample struct {
		line *matchedLine
		k    int
		cell cell
	}
	var all []sample
	var own cell
	doubted := false
	for i := range lines {
		l := &lines[i]
		for k := range l.correlations {
			if like, best := l.bestChar(k, ^mrz.Set(0)); l.shifted || !l.isUsable() || best != filler || like < minLineCorrelation ||
				read[i].text[k] != '<' || read[i].alternatives[k][filler] < sure {
				continue
			}
			s := sample{line: l, k: k}
			l.sample(&l.grid, k, l.offsets[k][0], l.offsets[k][1], &s.cell)
			all, doubted = append(all, s), doubted || float64(l.correlations[k][filler]) < l.minVisible
			s.cell.normalise()
			for j, v := range s.cell {
				own[j] -= v // A glyph holds ink, and a cell brightness.
			}
		}
	}
	if !doubted || len(all) < fewest {
		return
	}
	own.normalise()
	alike := make([]float64, len(all))
	for i := range all {
		alike[i] = all[i].cell.correlation(&own)
	}
	usual := slices.Sorted(slices.Values(alike))[len(all)/2]
	for i, s := range all {
		like := &s.line.correlations[s.k][filler]
		if float64(*like) < s.line.minVisible && alike[i] >= usual-minOutlierGap && s.line.occlusion(s.k) == mrz.Unclear {
			*like = float32(s.line.median - cleanGap)
		}
	}
}
