package layout

import (
	"slices"
	"strings"
	"unicode"
)

// lookAlikes holds the Latin capitals that the recogniser reads for Cyrillic and Greek ones.
const lookAlikes = "ABCEHIKMNOPRTXY"

// hasOnlyForeignNames reports whether a card with numbered fields prints its names only in Cyrillic or Greek. The
// recogniser drops some letters of those scripts and reads the rest as Latin ones. Look-alikes alone prove nothing,
// as EMMA has no other letters, so the card must also have lines that lost letters although its dates are sharp.
// titled says that a title in Latin script was read.
func (p *page) hasOnlyForeignNames(lines []Line, titled bool) bool {
	const fewUnread = 2
	isSharp := func(field string) bool { return p.found[field].in != nil && p.found[field].in.line.Score >= sureScore }
	if len(p.labels) == 0 || !p.hasMark(Surname) && !p.hasMark(GivenNames) || p.countCaptions() >= fewCaptions ||
		!slices.ContainsFunc([]string{Birth, Issued, Expiry}, isSharp) {
		return false
	}
	for _, field := range []string{Surname, GivenNames} {
		c, ok := p.found[field]
		if !ok {
			continue
		}
		// A transliteration follows a slash, or stands below the line that has the field's number.
		transliterated := strings.Contains(c.Printed, "/") || c.in.owner != nil && !sameRow(c.in, c.in.owner)
		if transliterated || strings.Trim(fold(c.Value.Value).key, lookAlikes+"Z") != "" {
			return false
		}
	}
	if titled && p.found[Surname].in != nil && !p.found[Surname].in.line.isUnread() {
		return false
	}
	unread := 0
	for _, l := range lines {
		if l.isUnread() {
			unread++
		}
	}
	return unread >= fewUnread
}

// isUnread reports whether a line has Cyrillic or Greek letters, or too few characters for its width. Latin print
// has about two for each height of its box.
func (l *Line) isUnread() bool {
	const minWidth = 4 // heights
	return l.W >= minWidth*l.H && float64(len([]rune(l.Text))) < l.W/l.H ||
		countFunc(l.Text, func(r rune) bool { return unicode.In(r, unicode.Cyrillic, unicode.Greek) }) > 0
}
