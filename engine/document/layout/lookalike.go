package layout

import (
	"cmp"
	"slices"
	"strings"
	"unicode"
)

// lookAlikes holds the Latin capitals that the recogniser reads for Cyrillic and Greek ones.
const lookAlikes = "ABCEHIKMNOPRTXY"

// isForeignTwin reports whether s prints in Cyrillic or Greek the name that the line next to it has in Latin script.
func (p *page) isForeignTwin(s, latin *segment) bool {
	width := (latin.right() - latin.left()) / (s.right() - s.left())
	if len(p.candidates(latin, Surname)) == 0 || width < 0.65 || width > 1.6 || !adjoins(s, latin) {
		return false
	}
	key, latinKey := fold(s.text()).key, fold(latin.text()).key
	lostLetters := float64(len(key))*width < 0.65*float64(len(latinKey))
	return len(p.candidates(s, Surname)) == 0 || isLookAlike(key) && (s.line.isUnsure() || lostLetters) || soundsLike(key, latinKey)
}

// findTwins returns the lines without a caption that repeat the name above or below them in Cyrillic or Greek.
func (p *page) findTwins() map[*segment]bool {
	twins := map[*segment]bool{}
	if len(p.labels) > 0 && !p.hasMark(GivenNames) { // The second line is then the given names.
		return twins
	}
	for _, s := range slices.Concat(p.segments, p.unread) {
		if s.owner != nil || !p.mayBeName(s) {
			continue
		}
		for _, direction := range []float64{1, -1} {
			latin := p.nextValue(s, direction)
			twins[s] = twins[s] || (latin != nil && !twins[latin] && p.isForeignTwin(s, latin))
		}
	}
	return twins
}

func isLookAlike(key string) bool { return strings.Trim(key, lookAlikes) == "" }

// mayBeCyrillic reports whether a text has only what the recogniser makes of Cyrillic capitals, such as JI of Л and 3 of З.
func mayBeCyrillic(key string) bool { return strings.Trim(key, lookAlikes+"JLUW034569") == "" }

// isWord reports whether a text with digits is a misread word rather than a number.
func isWord(key string) bool {
	digits := countFunc(key, unicode.IsDigit)
	return digits < 2 || 2*digits <= len(key) && mayBeCyrillic(key)
}

// soundsLike reports whether the look-alikes of a Cyrillic or Greek name spell most of a Latin one, as BEPA does VERA.
func soundsLike(foreign, latin string) bool {
	sounds := map[byte]string{'B': "BV", 'C': "SC", 'H': "NI", 'N': "INYPL", 'P': "R", 'R': "AG", 'X': "HZ", 'Y': "UYC", 'W': "S", 'U': "CT"}
	common := make([]int, len(latin)+1) // lengths of the longest common subsequence with each prefix of latin
	for _, f := range []byte(foreign) {
		for j, diagonal := 0, 0; j < len(latin); j++ {
			if strings.IndexByte(cmp.Or(sounds[f], string(f)), latin[j]) >= 0 {
				diagonal++
			}
			diagonal, common[j+1] = common[j+1], max(diagonal, common[j], common[j+1])
		}
	}
	return strings.Trim(foreign, lookAlikes+"UWJ") == "" && 3*common[len(latin)] >= 2*max(len(foreign), len(latin)-1)
}

// hasOnlyForeignNames reports whether a card prints its names only in Cyrillic or Greek. The
// recogniser drops some letters of those scripts and reads the rest as Latin ones. Look-alikes alone prove nothing,
// as EMMA has no other letters, so the card must also have lines that lost letters although its dates are sharp.
// titled says that a title in Latin script was read.
func (p *page) hasOnlyForeignNames(lines []Line, titled bool) bool {
	const fewUnread = 2
	isSharp := func(field string) bool { return p.found[field].in != nil && p.found[field].in.line.Score >= sureScore }
	if len(p.labels) > 0 && (!p.hasMark(Surname) && !p.hasMark(GivenNames) || p.countCaptions() >= fewCaptions) ||
		!slices.ContainsFunc([]string{Birth, Issued, Expiry}, isSharp) {
		return false
	}
	for _, field := range []string{Surname, GivenNames} {
		c, ok := p.found[field]
		if !ok {
			continue
		}
		// A transliteration follows a slash, or stands below the line that has the field's number.
		transliterated := strings.Contains(c.Printed, "/") || len(p.labels) > 0 && c.in.owner != nil && !sameRow(c.in, c.in.owner)
		for _, direction := range []float64{-1, 1} {
			twin := p.nextValue(c.in, direction)
			transliterated = transliterated || len(p.labels) == 0 && twin != nil && p.isForeignTwin(twin, c.in)
		}
		latin := countFunc(fold(c.Value.Value).key, func(r rune) bool { return !strings.ContainsRune(lookAlikes+"Z", r) })
		if transliterated || latin > 1 || latin == 1 && (len(p.labels) > 0 || !c.in.line.isUnsure()) {
			return false
		}
	}
	if titled && p.found[Surname].in != nil && !p.found[Surname].in.line.isUnread() {
		return false
	}
	unread := 0
	for _, l := range lines {
		if l.isUnread() && !p.isSmall(&l) {
			unread++
		}
	}
	if len(p.labels) == 0 && p.found[Surname].in == nil && p.found[GivenNames].in == nil {
		unread-- // A signature and an emblem are no proof.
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
