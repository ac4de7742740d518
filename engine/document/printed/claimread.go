package printed

import (
	"cmp"
	"context"
	"math"
	"slices"

	"gatehouse/engine/document/mrz"
	"gatehouse/engine/document/ocr"
)

// Limits of the search for one field on one sheet.
const (
	maxCandidates    = 4
	minResemblance   = 0.4  // minimum for a line to be a candidate
	closeResemblance = 0.75 // minimum to read a line even if the field was found
)

// ReadClaimed gives the general recogniser the lines of a sheet that may confirm or contradict the MRZ. That is enough for a
// genuine document.
func (m Claim) ReadClaimed(ctx context.Context, s *Sheet) {
	m.readDeciding(ctx, s)
	for _, field := range PrintedFields {
		m.searchField(ctx, s, field)
	}
	m.readCaptions(ctx, s, m.needsCaption)
	if lines := s.Texts(); m.FindLink(lines) != nil && !m.hasNamesInPlace(lines) { // Another name may be in their place.
		small := smallType * s.valueHeight()
		m.readCaptions(ctx, s, func(l Text) bool { return !l.isCaption && l.looksLikeName() && l.Short >= small })
	}
	m.readDeciding(ctx, s)
}

// readDeciding reads until no line that bears on a field is rough.
func (m Claim) readDeciding(ctx context.Context, sheets ...*Sheet) {
	for more := true; more; {
		lines, deciding := TextsOf(sheets...), map[*Line]bool{}
		for _, field := range PrintedFields {
			f := m.checkField(field, lines)
			for _, l := range append(f.Lines, f.mismatch) {
				if l != nil {
					deciding[l.Line] = true
				}
			}
		}
		for _, l := range lines {
			if !l.isCaption && slices.Contains(PrintedFields, l.Caption) || len(m.datesIn(l.Text)) > 0 || meansNoExpiry(l.Text) {
				deciding[l.Line] = true
			}
			if l.yearLine != nil {
				deciding[l.yearLine] = true
			}
		}
		// A value may be printed twice, and a forger may have changed only one.
		wanted := func(l *Line) bool { return deciding[l] || l.isNumeric() && l.isDoubtful() }
		more = false
		for _, s := range sheets {
			more = s.read(ctx, narrowStretch, func(l *Line) bool { return wanted(l) || s.isUnreadValue(l) }) || more
		}
	}
}

// isUnreadValue reports whether the first reader made nothing of a line under the caption of a field that is compared.
func (s *Sheet) isUnreadValue(l *Line) bool {
	if l.first.Text != "" && l.first.Score >= minTextScore {
		return false
	}
	caption := s.captionLine(l)
	return caption != nil && slices.Contains(PrintedFields, caption.names)
}

// TextsOf returns the legible lines of some sheets.
func TextsOf(sheets ...*Sheet) (all []Text) {
	for _, s := range sheets {
		all = append(all, s.Texts()...)
	}
	return all
}

// searchField reads the lines that most resemble a field's value until one matches.
func (m Claim) searchField(ctx context.Context, s *Sheet, field string) {
	isFound := func() bool { return m.FindField(field, s.Texts()).Agreement == Confirmed }
	candidates := s.rankLines(m.printedForms(field)...)
	for _, k := range candidates[:min(len(candidates), maxCandidates)] {
		if k.similarity < minResemblance || k.similarity < closeResemblance && isFound() {
			break
		}
		s.read(ctx, narrowStretch, func(l *Line) bool { return l == k.line })
		if k.similarity >= closeResemblance && !m.matchesField(newPrintedLine(s, k.line)) && !isFound() {
			s.rereadLines(ctx, k.line)
		}
	}
}

// readCaptions reads what lies where some values have their captions, unless the first reader has understood it.
func (m Claim) readCaptions(ctx context.Context, s *Sheet, needs func(Text) bool) {
	var captions []*Line
	for _, l := range s.Texts() {
		above := s.captionLine(l.Line)
		if above == nil || above.names != "" || !needs(l) {
			continue
		}
		captions = append(captions, above)
		if above.isOtherScriptOf(l.Line) && above.Short >= smallType*l.Short && (m.mayHoldName(&l, fieldSurname) || m.mayHoldName(&l, fieldGiven)) {
			captions = append(captions, s.captionLine(above))
		}
	}
	s.read(ctx, 1, func(l *Line) bool { return slices.Contains(captions, l) && l.names == "" && l.isDoubtful() })
}

// captionLine returns the line in the position of a value's caption, or nil.
func (s *Sheet) captionLine(value *Line) *Line {
	nearest := slices.MinFunc(s.Lines, func(a, b *Line) int {
		return cmp.Compare(a.frame.captionDistance(value.frame), b.frame.captionDistance(value.frame))
	})
	if math.IsInf(nearest.frame.captionDistance(value.frame), 1) {
		return nil
	}
	return nearest
}

// IsResolved reports whether the sheets agree with every field, and leave no date ambiguous.
func (m Claim) IsResolved(ctx context.Context, sheets []*Sheet) bool {
	m.readDeciding(ctx, sheets...)
	lines := TextsOf(sheets...)
	m.resolveDates(lines)
	if f := &m.MRZ.Fields; f.Birth.Uncertain || f.Expiry.Uncertain || f.Expiry.Absent {
		return false
	}
	return !slices.ContainsFunc(PrintedFields, func(name string) bool { return m.IsComparable(name) && !m.FindField(name, lines).Agreement.Agrees() })
}

// RereadMismatches rereads each line that contradicts, or may contradict, the MRZ.
func (m Claim) RereadMismatches(ctx context.Context, sheets []*Sheet) {
	m.readDeciding(ctx, sheets...)
	lines := TextsOf(sheets...)
	m.resolveDates(lines)
	for _, name := range PrintedFields {
		for range maxCandidates {
			rival := m.checkField(name, lines).mismatch
			if rival == nil || rival.Line.reread {
				break
			}
			rival.Sheet.rereadLines(ctx, rival.Line)
			m.readDeciding(ctx, sheets...)
			lines = TextsOf(sheets...)
		}
	}
}

// isNumeric reports whether the first reader saw a date or a number.
func (l *Line) isNumeric() bool {
	text := ocr.Alphanumeric(l.first.Text)
	n := len(ocr.DigitsOf(text))
	return n >= 4 && len(text) >= 6 && 3*n >= len(text) && !looksLikeMRZ(l.first.Text)
}

// rankedLine is a line with its resemblance to the search text, from 0 to 1.
type rankedLine struct {
	line       *Line
	similarity float64
}

// rankLines ranks the lines by their first reading's resemblance to any of the texts.
func (s *Sheet) rankLines(texts ...string) (ranked []rankedLine) {
	for _, l := range s.Lines {
		k, skimmed := rankedLine{line: l}, ocr.Alphanumeric(l.first.Text)
		for _, t := range texts {
			k.similarity = max(k.similarity, resemblance(skimmed, t))
		}
		if !looksLikeMRZ(l.first.Text) {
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
	if want = ocr.Alphanumeric(want); want == "" {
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
