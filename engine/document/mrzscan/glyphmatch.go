package mrzscan

import (
	"math"
	"math/bits"
	"slices"

	"gatehouse/engine/document/geom"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/picture"
)

// Thresholds for glyph matching, measured on 528 specimen lines (half of them photographed) and 45 lines from
// photographs of real documents. A line's worst glyph correlation is within 0.04 of its median in nine of ten
// specimens. The gap is at most 0.10 in specimens, and 0.14 in photographs, where the other characters also
// vary more. Each of 179 lines misread because of occlusion had a character 0.18 below the median; a U that
// lost a stroke and was read as L was 0.12 below.
const (
	// A cell is an outlier if it is further below the median than outlierFactor times the gap of the 10th
	// percentile, clamped to these bounds.
	outlierFactor                = 3
	minOutlierGap, maxOutlierGap = 0.10, 0.15
	// minLineCorrelation is the minimum median correlation of a line whose grid was found. The worst
	// photograph has 0.8, and a line without a grid has 0.3.
	minLineCorrelation = 0.6
	// natsPerCorrelation converts a difference in correlation to nats. The true character leads by 0.05 or
	// more; wrong readings trailed by 0.1.
	natsPerCorrelation = 60
	// cleanGap is how far below the median a character may be to count as clean, which a damaged one is not.
	cleanGap = 0.05
)

// searchOffsets are the offsets, in pitches, at which a character is searched around its cell. If nothing
// matches, wideSearchOffsets are tried, as the page may be curled.
var (
	searchOffsets     = [][2]float64{{0, 0}, {0.05, 0}, {-0.05, 0}, {0, 0.05}, {0, -0.05}}
	wideSearchOffsets = [][2]float64{{0.1, 0}, {-0.1, 0}, {0, 0.1}, {0, -0.1}, {0.1, 0.1}, {0.1, -0.1}, {-0.1, 0.1}, {-0.1, -0.1}, {0, 0.2}, {0, -0.2}}
)

// glyphScores holds the glyph correlations of a line's cells.
type glyphScores struct {
	grid         grid
	correlations []mrz.Probabilities // correlation of each cell with each glyph, -1 to 1
	offsets      [][2]float64        // where each character lies from its cell, in pitches
	median       float64             // median of the cells' best correlations; unusable below minLineCorrelation
	minVisible   float64             // minimum correlation of a visible character
}

func (s *glyphScores) isUsable() bool { return s.median >= minLineCorrelation }

// matchGlyphs compares each cell with all glyphs, and returns the best text that the grammar allows. It works
// outwards from the middle, tracking a line that bends more than its grid.
func (s *strip) matchGlyphs(g grid, grammar []mrz.Set, t *typeface) (out glyphScores, text string) {
	out = glyphScores{grid: g, correlations: make([]mrz.Probabilities, g.n)}
	for k := range out.correlations {
		for i := range mrz.Symbols {
			out.correlations[k][i] = -1
		}
	}
	best, at := make([]float64, g.n), make([][2]float64, g.n)
	for _, side := range []int{1, -1} {
		var drift [2]float64
		for k := g.n / 2; k >= 0 && k < g.n; k += side {
			at[k] = drift
			if best[k], at[k] = s.correlateCell(&out, k, drift, searchOffsets, grammar[k], t); best[k] >= minLineCorrelation {
				drift = at[k]
			}
		}
	}
	line := make([]byte, g.n)
	out.offsets = at
	out.median = slices.Sorted(slices.Values(best))[g.n/2]
	for k := range g.n {
		if out.isUsable() && best[k] < out.median-minOutlierGap {
			s.searchCell(&out, k, at[k], grammar[k], t)
		}
		v, i := out.bestChar(k, grammar[k])
		best[k], line[k] = v, mrz.Alphabet[i]
	}
	there := slices.DeleteFunc(best, func(v float64) bool { return v < out.median-maxOutlierGap })
	slices.Sort(there)
	spread := out.median - there[len(there)/10]
	out.minVisible = out.median - min(max(outlierFactor*spread, minOutlierGap), maxOutlierGap)
	return out, string(line)
}

// searchCell looks further for a character that does not match near its cell. A character may lie between the
// wide offsets, so the search goes on in small steps. Their result counts only if it shows a clean character:
// enough tries would improve the match of a damaged one too.
func (s *strip) searchCell(out *glyphScores, k int, drift [2]float64, set mrz.Set, t *typeface) {
	const steps = 4
	best, at := s.correlateCell(out, k, drift, wideSearchOffsets, set, t)
	coarse := out.correlations[k]
	for range steps {
		best, at = s.correlateCell(out, k, at, searchOffsets, set, t)
	}
	if best < out.median-cleanGap {
		out.correlations[k] = coarse
	}
}

// correlateCell records the correlation of cell k with each glyph, at drift plus each offset in nudges. It
// returns the best correlation within set, and its offset.
func (s *strip) correlateCell(out *glyphScores, k int, drift [2]float64, nudges [][2]float64, set mrz.Set, t *typeface) (best float64, at [2]float64) {
	best, at = -1, drift
	var c cell
	for _, d := range nudges {
		d = [2]float64{drift[0] + d[0], drift[1] + d[1]}
		s.sample(&out.grid, k, d[0], d[1], &c)
		for i, v := range t.matchAll(&c) {
			out.correlations[k][i] = max(out.correlations[k][i], v)
			if float64(v) > best && set.Has(i) {
				best, at = float64(v), d
			}
		}
	}
	return best, at
}

// bestChar returns the character in set that matches cell k best.
func (s *glyphScores) bestChar(k int, set mrz.Set) (like float64, index int) {
	like, index = math.Inf(-1), -1
	for i, v := range s.correlations[k] {
		if set.Has(i) && float64(v) > like {
			like, index = float64(v), i
		}
	}
	return like, index
}

// matchedLine is an MRZ line whose cells have been matched against the glyphs.
type matchedLine struct {
	strip
	glyphScores
	// shifted is true if the recogniser dropped characters, so that its positions are wrong.
	shifted bool
	// ink and paper hold each cell's dark and light level, once occlusion has needed them.
	ink, paper []float32
}

// matchLines verifies recognised lines by template matching on a fixed-pitch grid. The recogniser does not
// report where it saw nothing, and a fixed-length grammar invents the missing characters. ok is false if no
// line fits a grid.
func matchLines(p *picture.Picture, boxes []geom.Box, right geom.Vec, read []decodedLine, grammars [][]mrz.Set) (lines []matchedLine, ok bool) {
	strips, grids := cropStrips(p, boxes, right, read)
	lines = make([]matchedLine, len(boxes))
	face := &typefaces()[0]
	clearest := 0
	for i, s := range strips {
		g := s.fitGrid(grids[i], read[i].text, face)
		if i == 0 {
			// Estimate the blur from the first line.
			top := s.fitScore(&g, read[i].text, face)
			for b := range typefaces() {
				if v := s.fitScore(&g, read[i].text, &typefaces()[b]); v > top {
					top, face = v, &typefaces()[b]
				}
			}
		}
		lines[i].strip = s
		lines[i].glyphScores, _ = s.matchGlyphs(g, grammars[i], face)
		if lines[i].median > lines[clearest].median {
			clearest = i
		}
	}
	if !lines[clearest].isUsable() {
		return nil, false
	}
	for i := range lines {
		l := &lines[i]
		if l.matchesText(read[i].text) {
			continue
		}
		l.shifted = true
		if i != clearest {
			l.glyphScores = l.matchOnNeighbourGrid(lines[clearest].grid, grids[i], grammars[i], face)
		}
	}
	alignLines(lines, grids, grammars, face)
	matchOwnFillers(lines, read)
	return lines, true
}

// alignLines moves a line that begins a character before or after the others onto their grid, if more of it is then visible. That
// happens if the recogniser miscounts a long run of fillers. own holds each line's estimated grid.
func alignLines(lines []matchedLine, own []grid, grammars [][]mrz.Set, t *typeface) {
	for i := range lines {
		for j := range lines {
			l, other := &lines[i], &lines[j]
			shift := max(math.Abs(l.grid.x[0]-other.grid.x[0]), math.Abs(l.grid.x[2]-other.grid.x[2]))
			if shift < l.grid.pitch()/2 || !other.isUsable() || l.unseen() == 0 {
				continue
			}
			if moved := l.matchOnNeighbourGrid(other.grid, own[i], grammars[i], t); moved.isUsable() && moved.unseen() < l.unseen() {
				l.glyphScores, l.shifted = moved, true
			}
		}
	}
}

// unseen counts the cells that match no character.
func (s *glyphScores) unseen() (n int) {
	for k := range s.correlations {
		if like, _ := s.bestChar(k, ^mrz.Set(0)); like < s.minVisible {
			n++
		}
	}
	return n
}

// matchesText reports whether most cells match the characters of text.
func (s *glyphScores) matchesText(text string) bool {
	if !s.isUsable() {
		return false
	}
	alike := 0
	for k, like := range s.correlations {
		if float64(like[mrz.Index(text[k])]) >= s.minVisible {
			alike++
		}
	}
	return 5*alike > 3*len(text)
}

// matchOnNeighbourGrid matches a line using a neighbouring line's grid, shifted vertically.
func (s *strip) matchOnNeighbourGrid(of, own grid, grammar []mrz.Set, t *typeface) glyphScores {
	var best glyphScores
	var text string
	for dy := -0.4; dy <= 0.4; dy += 0.1 {
		g := of.shiftDown(own.y[1] + own.height[0]/2 - of.y[1] - (of.height[0]+of.height[1])/4 + dy*of.pitch())
		if v, line := s.matchGlyphs(g, grammar, t); v.median > best.median {
			best, text = v, line
		}
	}
	if text == "" {
		return best
	}
	best, _ = s.matchGlyphs(s.fitGrid(best.grid, text, t), grammar, t)
	return best
}

// mergeReading combines the recogniser's output with the glyph scores. A shifted line uses the glyph scores
// only. A cell that matches no character becomes Unread. line is the index of the line in format f.
func (l *matchedLine) mergeReading(d decodedLine, f mrz.Format, line int) decodedLine {
	grammar := f.Grammar(line)
	out := decodedLine{score: d.score, at: d.at, alternatives: make([]mrz.Probabilities, len(grammar))}
	text := make([]byte, len(grammar))
	l = l.withZerosShared(grammar)
	for k, like := range l.correlations {
		text[k] = mrz.Unread
		var read *mrz.Probabilities
		if !l.shifted {
			read = &d.alternatives[k]
		}
		set := l.charactersAt(k, grammar[k], f.Tolerated(line, k), read)
		top, _ := l.bestChar(k, set)
		if !l.isUsable() || top < l.minVisible {
			continue
		}
		// If the grammar allows only one letter, check that no other glyph matches much better.
		if free, _ := l.bestChar(k, ^mrz.Set(0)); bits.OnesCount64(uint64(set)) == 1 && free-top > minOutlierGap {
			continue
		}
		// The recogniser may be confident about a character that is not there.
		joint, best := combineScores(like, top, read, set)
		if float64(like[best]) >= l.minVisible {
			text[k], out.alternatives[k] = mrz.Alphabet[best], joint
		}
	}
	out.text = string(text)
	return out
}

// withZerosShared returns a copy of l in which 0 and O match equally well wherever the grammar expects only one
// of them. They differ in little but height, which varies between printers.
func (l *matchedLine) withZerosShared(grammar []mrz.Set) *matchedLine {
	zero, letter := mrz.Index('0'), mrz.Index('O')
	out := *l
	out.correlations = slices.Clone(l.correlations)
	for k := range out.correlations {
		if like := &out.correlations[k]; grammar[k].Has(zero) != grammar[k].Has(letter) {
			like[zero] = max(like[zero], like[letter])
			like[letter] = like[zero]
		}
	}
	return &out
}

// charactersAt returns the characters that cell k may hold: those that the grammar expects, or else the one
// tolerated character that is clearly printed there. read is the recogniser's opinion, if any.
func (l *matchedLine) charactersAt(k int, expected, tolerated mrz.Set, read *mrz.Probabilities) mrz.Set {
	top, likeliest := l.bestChar(k, expected)
	free, other := l.bestChar(k, tolerated)
	visible := top >= l.minVisible
	switch {
	case free <= top, free < l.minVisible, visible && confusionWeights[other][likeliest] > 0:
		return expected
	case read != nil && read[other] >= mrz.MinUnexpected, !visible && free >= l.median-cleanGap:
		return 1 << other
	}
	return expected
}

// verifyGlyphs rereads an MRZ character by character. If no line fits a grid, the reading is kept but not
// trusted.
func (c *Candidate) verifyGlyphs(p *picture.Picture) *Candidate {
	lines, ok := matchLines(p, c.lines, c.readingDirection(), c.read, c.Format.Grammars())
	if !ok {
		c.glyphsChecked, c.Trusted = true, false
		return c
	}
	// With some characters hidden, an MRZ may have been mistaken for another format of the same size. A
	// national format is the more specific one, so it wins a tie.
	best := c.readAsFormat(c.Format, lines)
	for _, f := range mrz.Formats() {
		if f == c.Format || f.Lines() != c.Format.Lines() || f.Length() != c.Format.Length() {
			continue
		}
		if other := c.readAsFormat(f, lines); other.misfits() < best.misfits() || other.misfits() == best.misfits() && f.Country() != "" && other.Valid {
			best = other
		}
	}
	best = best.readThroughOrnament(lines, c.read)
	if len(best.Hidden) > 0 && best.Presumed == nil && best.Format == c.Format && c.isInOtherTypeface(lines) {
		own := *c
		own.Trusted, own.Irregular = false, true
		best.unverified = &own
	}
	return best
}

// isInOtherTypeface reports whether the recogniser is sure of every letter and digit, while most of them match
// OCR-B only roughly. Single poor matches then say nothing about damage.
func (c *Candidate) isInOtherTypeface(lines []matchedLine) bool {
	const sure, likeOCRB = 0.8, 0.9
	rough, all := 0, 0
	for i, l := range lines {
		for k, like := range l.correlations {
			char := mrz.Index(c.read[i].text[k])
			if c.read[i].text[k] == '<' {
				continue
			}
			if c.read[i].alternatives[k][char] < sure && mrz.Alphabet[char] != '0' && mrz.Alphabet[char] != 'O' {
				return false
			}
			if all++; like[char] < likeOCRB {
				rough++
			}
		}
		for k := range l.correlations {
			if top, _ := l.bestChar(k, ^mrz.Set(0)); top < l.minVisible && l.occlusion(k) != mrz.Unclear {
				return false
			}
		}
	}
	return 2*rough > all
}

// misfits counts the characters that are hidden or that the grammar does not expect.
func (c *Candidate) misfits() int { return len(c.Hidden) + c.Unexpected }

// readAsFormat reads the lines in format f, character by character.
func (c *Candidate) readAsFormat(f mrz.Format, lines []matchedLine) *Candidate {
	read := make([]decodedLine, len(lines))
	var hidden []mrz.HiddenChar
	refund := 0.0 // what the first grammar lost, in nats, by forcing other characters on the recogniser
	for i := range lines {
		read[i] = lines[i].mergeReading(c.read[i], f, i)
		for k := range read[i].text {
			switch seen := mrz.Index(read[i].text[k]); {
			case seen < 0:
				hidden = append(hidden, mrz.HiddenChar{Line: i, Pos: k, By: lines[i].occlusion(k)})
			case !c.Format.Grammar(i)[k].Has(seen):
				p := &c.read[i].alternatives[k]
				refund += max(0, math.Log(float64(max(p[seen], probabilityFloor)/max(p[mrz.Index(c.read[i].text[k])], probabilityFloor))))
			}
		}
	}
	next := newCandidate(f, read, c.Score+refund/float64(f.Lines()*f.Length()), hidden)
	next.lines, next.flipped, next.glyphsChecked, next.gridFound = c.lines, c.flipped, true, true
	return next
}

// combineScores combines a cell's glyph correlations with the recogniser's probabilities, if any, and returns
// the likeliest character in set. That character keeps the recogniser's probability.
func combineScores(like mrz.Probabilities, top float64, read *mrz.Probabilities, set mrz.Set) (joint mrz.Probabilities, best int) {
	best = -1
	for i, v := range like {
		joint[i] = float32(math.Exp(natsPerCorrelation * min(float64(v)-top, 0)))
		if read != nil {
			joint[i] *= max(read[i], probabilityFloor)
		}
		if set.Has(i) && (best < 0 || joint[i] > joint[best]) {
			best = i
		}
	}
	if read != nil {
		scale := max(read[best], probabilityFloor) / joint[best]
		for i := range joint {
			joint[i] *= scale
		}
	}
	return joint, best
}

// occlusion classifies what hides character k, by comparing the cell's darkest and lightest parts with those
// of the line.
func (l *matchedLine) occlusion(k int) mrz.Occlusion {
	g := &l.grid
	if l.ink == nil {
		var c cell
		for i := range g.n {
			l.sample(g, i, 0, 0, &c)
			slices.Sort(c[:])
			l.ink, l.paper = append(l.ink, c[len(c)/20]), append(l.paper, c[len(c)*3/4])
		}
	}
	dark, light := l.ink[k], l.paper[k]
	usualInk, usualPaper := slices.Sorted(slices.Values(l.ink))[g.n/2], slices.Sorted(slices.Values(l.paper))[g.n/2]
	contrast := usualPaper - usualInk
	switch {
	case dark > usualInk+contrast/2 && light > usualPaper-contrast/4:
		return mrz.Reflection
	case light < usualPaper-contrast/4:
		return mrz.Cover
	}
	return mrz.Unclear
}
