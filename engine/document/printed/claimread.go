package printed

import (
	"cmp"
	"context"
	"math"
	"slices"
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
	for _, field := range comparedFields {
		m.searchField(ctx, s, field)
	}
	lines := s.Texts()
	inPlace := m.HasNamesInPlace(lines) // If not, another name may be in their place.
	var captions []*Line
	for _, l := range lines {
		above := s.captionLine(l.Line)
		if above != nil && (m.needsCaption(l) || !inPlace && !l.isProse() && !l.isNumeric() && above.mayCaptionName()) {
			captions = append(captions, above)
		}
	}
	s.read(ctx, func(l *Line) bool { return l.names == "" && l.isDoubtful() && slices.Contains(captions, l) })
	m.readDeciding(ctx, s)
}

// readDeciding reads until no line that bears on a field is rough.
func (m Claim) readDeciding(ctx context.Context, sheets ...*Sheet) {
	for more := true; more; {
		lines, deciding := TextsOf(sheets...), map[*Line]bool{}
		for _, field := range comparedFields {
			f := m.checkField(field, lines)
			for _, l := range append(f.Lines, f.mismatch) {
				if l != nil {
					deciding[l.Line] = true
				}
			}
		}
		for _, l := range lines {
			if !l.isCaption && slices.Contains(comparedFields, l.Caption) || len(m.datesIn(l.Text)) > 0 || meansNoExpiry(l.Text) {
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
			more = s.read(ctx, func(l *Line) bool { return wanted(l) || s.isUnreadValue(l) }) || more
		}
	}
}

// isUnreadValue reports whether the first reader made nothing of a line under the caption of a field that is compared.
func (s *Sheet) isUnreadValue(l *Line) bool {
	if l.first.Text != "" && l.first.Score >= minTextScore {
		return false
	}
	caption := s.captionLine(l)
	return caption != nil && slices.Contains(comparedFields, caption.names)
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
		s.read(ctx, func(l *Line) bool { return l == k.line })
		if k.similarity >= closeResemblance && !m.matchesField(newPrintedLine(s, k.line)) && !isFound() {
			s.reread(ctx, k.line)
		}
	}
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
	return !slices.ContainsFunc(comparedFields, func(name string) bool { return m.IsComparable(name) && !m.FindField(name, lines).Agreement.Agrees() })
}

// RereadMismatches rereads each line that contradicts, or may contradict, the MRZ.
func (m Claim) RereadMismatches(ctx context.Context, sheets []*Sheet) {
	m.readDeciding(ctx, sheets...)
	lines := TextsOf(sheets...)
	m.resolveDates(lines)
	for _, name := range comparedFields {
		for range maxCandidates {
			rival := m.checkField(name, lines).mismatch
			if rival == nil || rival.Line.reread {
				break
			}
			rival.Sheet.reread(ctx, rival.Line)
			m.readDeciding(ctx, sheets...)
			lines = TextsOf(sheets...)
		}
	}
}
