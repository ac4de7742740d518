package document

import (
	"cmp"
	"context"
	"math"
	"slices"

	"gatehouse/engine/document/mrz"
)

// Limits of the search for one field on one sheet.
const (
	maxCandidates    = 4
	minResemblance   = 0.4  // minimum for a line to be a candidate
	closeResemblance = 0.75 // minimum to read a line even if the field was found
)

// readClaimed gives the general recogniser the lines of a sheet that may confirm or contradict the MRZ. That is enough for a
// genuine document.
func (m claim) readClaimed(ctx context.Context, s *sheet) {
	m.readDeciding(ctx, s)
	for _, field := range printedFields {
		m.searchField(ctx, s, field)
	}
	m.readCaptions(ctx, s, m.needsCaption)
	if lines := s.printedLines(); m.findLink(lines) != nil && !m.hasNamesInPlace(lines) { // Another name may be in their place.
		small := smallType * s.valueHeight()
		m.readCaptions(ctx, s, func(l printedLine) bool { return !l.isCaption && l.looksLikeName() && l.short >= small })
	}
	m.readDeciding(ctx, s)
}

// readDeciding reads until no line that bears on a field is rough.
func (m claim) readDeciding(ctx context.Context, sheets ...*sheet) {
	for more := true; more; {
		lines, deciding := linesOf(sheets...), map[*line]bool{}
		for _, field := range printedFields {
			f := m.checkField(field, lines)
			for _, l := range append(f.lines, f.mismatch) {
				if l != nil {
					deciding[l.line] = true
				}
			}
		}
		for _, l := range lines {
			if !l.isCaption && slices.Contains(printedFields, l.caption) || len(m.datesIn(l.text)) > 0 || meansNoExpiry(l.text) {
				deciding[l.line] = true
			}
			if l.yearLine != nil {
				deciding[l.yearLine] = true
			}
		}
		// A value may be printed twice, and a forger may have changed only one.
		wanted := func(l *line) bool { return deciding[l] || l.isNumeric() && l.isDoubtful() }
		more = false
		for _, s := range sheets {
			more = s.read(ctx, narrowStretch, func(l *line) bool { return wanted(l) || s.isUnreadValue(l) }) || more
		}
	}
}

// isUnreadValue reports whether the first reader made nothing of a line under the caption of a field that is compared.
func (s *sheet) isUnreadValue(l *line) bool {
	if l.first.text != "" && l.first.score >= minTextScore {
		return false
	}
	caption := s.captionLine(l)
	return caption != nil && slices.Contains(printedFields, caption.names)
}

// linesOf returns the legible lines of some sheets.
func linesOf(sheets ...*sheet) (all []printedLine) {
	for _, s := range sheets {
		all = append(all, s.printedLines()...)
	}
	return all
}

// searchField reads the lines that most resemble a field's value until one matches.
func (m claim) searchField(ctx context.Context, s *sheet, field string) {
	isFound := func() bool { return m.findField(field, s.printedLines()).agreement == Confirmed }
	candidates := s.rankLines(m.printedForms(field)...)
	for _, k := range candidates[:min(len(candidates), maxCandidates)] {
		if k.similarity < minResemblance || k.similarity < closeResemblance && isFound() {
			break
		}
		s.read(ctx, narrowStretch, func(l *line) bool { return l == k.line })
		if k.similarity >= closeResemblance && !m.matchesField(newPrintedLine(s, k.line)) && !isFound() {
			s.rereadLines(ctx, k.line)
		}
	}
}

// readCaptions reads what lies where some values have their captions, unless the first reader has understood it.
func (m claim) readCaptions(ctx context.Context, s *sheet, needs func(printedLine) bool) {
	var captions []*line
	for _, l := range s.printedLines() {
		above := s.captionLine(l.line)
		if above == nil || above.names != "" || !needs(l) {
			continue
		}
		captions = append(captions, above)
		if above.isOtherScriptOf(l.line) && above.short >= smallType*l.short && (m.mayHoldName(&l, fieldSurname) || m.mayHoldName(&l, fieldGiven)) {
			captions = append(captions, s.captionLine(above))
		}
	}
	s.read(ctx, 1, func(l *line) bool { return slices.Contains(captions, l) && l.names == "" && l.isDoubtful() })
}

// captionLine returns the line in the position of a value's caption, or nil.
func (s *sheet) captionLine(value *line) *line {
	nearest := slices.MinFunc(s.lines, func(a, b *line) int {
		return cmp.Compare(a.frame.captionDistance(value.frame), b.frame.captionDistance(value.frame))
	})
	if math.IsInf(nearest.frame.captionDistance(value.frame), 1) {
		return nil
	}
	return nearest
}

// isResolved reports whether the sheets agree with every field, and leave no date ambiguous.
func (m claim) isResolved(ctx context.Context, sheets []*sheet) bool {
	m.readDeciding(ctx, sheets...)
	lines := linesOf(sheets...)
	m.resolveDates(lines)
	if f := &m.MRZ.Fields; f.Birth.Uncertain || f.Expiry.Uncertain || f.Expiry.Absent {
		return false
	}
	return !slices.ContainsFunc(printedFields, func(name string) bool { return m.isComparable(name) && !m.findField(name, lines).agreement.Agrees() })
}

// rereadMismatches rereads each line that contradicts, or may contradict, the MRZ.
func (m claim) rereadMismatches(ctx context.Context, sheets []*sheet) {
	m.readDeciding(ctx, sheets...)
	lines := linesOf(sheets...)
	m.resolveDates(lines)
	for _, name := range printedFields {
		for range maxCandidates {
			rival := m.checkField(name, lines).mismatch
			if rival == nil || rival.line.reread {
				break
			}
			rival.sheet.rereadLines(ctx, rival.line)
			m.readDeciding(ctx, sheets...)
			lines = linesOf(sheets...)
		}
	}
}

// isNumeric reports whether the first reader saw a date or a number.
func (l *line) isNumeric() bool {
	text := alphanumeric(l.first.text)
	n := len(digitsOf(text))
	return n >= 4 && len(text) >= 6 && 3*n >= len(text) && !looksLikeMRZ(l.first.text)
}

// rankedLine is a line with its resemblance to the search text, from 0 to 1.
type rankedLine struct {
	line       *line
	similarity float64
}

// rankLines ranks the lines by their first reading's resemblance to any of the texts.
func (s *sheet) rankLines(texts ...string) (ranked []rankedLine) {
	for _, l := range s.lines {
		k, skimmed := rankedLine{line: l}, alphanumeric(l.first.text)
		for _, t := range texts {
			k.similarity = max(k.similarity, resemblance(skimmed, t))
		}
		if !looksLikeMRZ(l.first.text) {
			ranked = append(ranked, k)
		}
	}
	slices.SortStableFunc(ranked, func(a, b rankedLine) int { return cmp.Compare(b.similarity, a.similarity) })
	return ranked
}

// resemblance returns how well want matches the best-fitting substring of a skimmed text, from 0 to 1.
// Look-alike characters have a small cost. So does text around the substring, which ranks a bare value above
// a sentence that contains it.
func resemblance(skimmed, want string) float64 {
	const lookAlike, around = 0.3, 0.08
	if want = alphanumeric(want); want == "" {
		return 0
	}
	row := make([]float64, len(skimmed)+1)
	for k := range row {
		row[k] = around * float64(k)
	}
	for i := range len(want) {
		diagonal := row[0]
		row[0]++
		for k := range len(skimmed) {
			change := 1.0
			if skimmed[k] == want[i] {
				change = 0
			} else if mrz.Confusable(skimmed[k], want[i]) {
				change = lookAlike
			}
			diagonal, row[k+1] = row[k+1], min(diagonal+change, row[k+1]+1, row[k]+0.7)
		}
	}
	cost := math.Inf(1)
	for k, c := range row {
		cost = min(cost, c+around*float64(len(skimmed)-k))
	}
	return max(0, 1-cost/float64(len(want)))
}
