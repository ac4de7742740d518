package printed

import (
	"math"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/agnivade/levenshtein"

	"gatehouse/engine/document/mrz"
)

// findName looks for the surname or the given names, on one line or two. The printed name may have more than
// the MRZ: a title, a birth name, a second script or further given names.
func (m Claim) findName(field string, lines []Text) (f fieldMatch) {
	value, cut := m.value(field), m.MRZ.Fields.NameTruncated
	var placed fieldMatch
	for i := range lines {
		l := &lines[i]
		for _, part := range m.nameParts(l, field) {
			match := func(text string) Agreement { return m.matchNameField(field, part(text)) }
			a, text := l.agreement(match), part(l.Text)
			if !l.mayAgree(a) {
				continue
			}
			if m.isInNamePosition(l, field, lines) {
				placed.addMatch(l, text, a)
			} else if !m.confirmsAnywhere(l, field, part) {
				continue
			}
			f.addMatch(l, text, a)
			break
		}
	}
	if placed.Agreement != "" && (cut || placed.Agreement == f.Agreement) {
		f.visual = placed.visual
	}
	if f.Agreement == "" && len(value) >= 2*minSubstringLen {
		f = m.findWrappedName(field, lines)
	}
	return f
}

// mayAgree reports whether a match counts. The errors that Similar excuses are the general recogniser's, and not a speller's.
func (l *Line) mayAgree(a Agreement) bool {
	return a != "" && (l.own == nil || a == Confirmed && l.own.Legible)
}

// findWrappedName looks for a name that continues on a second line.
func (m Claim) findWrappedName(field string, lines []Text) (f fieldMatch) {
	value, cut := m.value(field), m.MRZ.Fields.NameTruncated
	for i := range lines {
		for k := range lines {
			upper, lower := &lines[i], &lines[k]
			if !upper.isAbove(lower) {
				continue
			}
			both := upper.Text + " " + lower.Text
			a := MatchName(both, value, cut)
			if !upper.mayAgree(a) || !lower.mayAgree(a) || MatchName(upper.Text, value, cut) != "" || MatchName(lower.Text, value, cut) != "" {
				continue
			}
			if m.isDistinctive(field, both) || m.isInNamePosition(upper, field, lines) {
				f.addMatch(upper, both, a)
				f.addMatch(lower, both, a)
			}
		}
	}
	return f
}

// honorifics matches what some issuers print before the given names.
var honorifics = regexp.MustCompile(`(?i)^\PL*((mr|mrs|ms|miss|master|dr|prof|sir|dame|lord|lady|rev)[. ]+)+`)

// matchNameField returns how well text matches a name of the MRZ. Given names that are truncated to a few
// letters must begin the text, or its part in Latin letters, because some later word could begin with them
// by chance.
func (m Claim) matchNameField(field, text string) Agreement {
	value, cut := m.value(field), m.MRZ.Fields.NameTruncated
	if !m.isCutShort(field) {
		return MatchName(text, value, cut)
	}
	for _, a := range []Agreement{Confirmed, Similar} {
		for part := range strings.SplitSeq(text, "/") {
			printed := []rune(honorifics.ReplaceAllString(part, ""))
			name := nameMatch{printed: printed, value: value, cut: true, lenient: a == Similar, failed: map[[2]int]bool{}}
			latin := slices.IndexFunc(printed, func(r rune) bool { return unicode.Is(unicode.Latin, r) })
			if latin >= 0 && name.matchFrom(latin, 0) {
				return a
			}
		}
	}
	return ""
}

// ocrConfusions maps a recognised character to what it may stand for: the recogniser may drop or confuse a
// diacritic, or return a Greek capital for its Latin look-alike.
var ocrConfusions = map[rune][]string{
	'A': {"AE", "AA"}, 'O': {"OE"}, 'U': {"UE", "UXX", "IJ"}, 'N': {"NXX"}, 'D': {"DJ", "DH", "IJ"}, 'P': {"TH"}, 'B': {"SS"},
	'0': {"O", "OE"}, '1': {"I"}, '5': {"S"}, '8': {"B"}, '|': {"I"}, 'Ə': {"A"},
	'Α': {"A"}, 'Β': {"B", "SS"}, 'Ε': {"E"}, 'Ζ': {"Z"}, 'Η': {"H"}, 'Ι': {"I"}, 'Κ': {"K"}, 'Μ': {"M"}, 'Ν': {"N"},
	'Ο': {"O"}, 'Ρ': {"P"}, 'Τ': {"T"}, 'Υ': {"Y"}, 'Χ': {"X"}, 'Φ': {"OE", "O"},
}

// MatchName returns how well consecutive words of text match a name in the MRZ. If the name is truncated
// (cut), each of its words may be shortened (Doc 9303-4, 4.2.3).
func MatchName(text, value string, cut bool) Agreement {
	a, _ := alignName(text, value, cut)
	return a
}

// alignName is MatchName that also returns how the MRZ spells each matched letter, by its index among the runes of text.
func alignName(text, value string, cut bool) (Agreement, map[int]string) {
	printed := []rune(text)
	for _, a := range []Agreement{Confirmed, Similar} {
		m := nameMatch{printed: printed, value: value, cut: cut, lenient: a == Similar, failed: map[[2]int]bool{}}
		for i := range printed {
			if m.startsWord(i) && m.matchFrom(i, 0) {
				return a, m.spelled
			}
		}
	}
	return "", nil
}

type nameMatch struct {
	printed      []rune
	value        string
	cut, lenient bool
	failed       map[[2]int]bool
	spelled      map[int]string // nil until a match is complete
}

func (m *nameMatch) inWord(i int) bool {
	return i >= 0 && i < len(m.printed) && (len(mrz.Spellings(m.printed[i])) > 0 || len(ocrConfusions[unicode.ToUpper(m.printed[i])]) > 0)
}

func (m *nameMatch) startsWord(i int) bool {
	if i > 0 && isASCIILetter(m.printed[i-1]) { // by far the commonest case
		return false
	}
	return m.inWord(i) && (!m.inWord(i-1) || unicode.IsDigit(m.printed[i-1]))
}

func isASCIILetter(r rune) bool { return r <= unicode.MaxASCII && unicode.IsLetter(r) }

// matchFrom reports whether printed[i:] spells value[k:].
func (m *nameMatch) matchFrom(i, k int) bool {
	if m.failed[[2]int{i, k}] {
		return false
	}
	m.failed[[2]int{i, k}] = true
	if k == len(m.value) || m.value[k] == ' ' {
		// An initial after the first name stands for a whole name, even if the field is not truncated.
		shortened := m.cut || k >= 2 && m.value[k-2] == ' '
		switch {
		case k == len(m.value):
			return shortened || !m.inWord(i) || unicode.IsDigit(m.printed[i])
		case shortened && m.inWord(i) && m.matchFrom(i+1, k):
			return true
		}
		return m.matchFrom(i, k+1)
	}
	if i == len(m.printed) {
		return false
	}
	if !m.inWord(i) {
		return m.matchFrom(i+1, k)
	}
	for _, s := range m.spellings(m.printed[i]) {
		if rest := m.value[k:]; strings.HasPrefix(rest, s) && m.matchFrom(i+1, k+len(s)) || m.cut && strings.HasPrefix(s, rest) {
			if m.spelled == nil {
				m.spelled = map[int]string{}
			}
			m.spelled[i] = s
			return true
		}
	}
	return false
}

func (m *nameMatch) spellings(r rune) []string {
	all := mrz.Spellings(r)
	if !m.lenient {
		return all
	}
	all = append(all, ocrConfusions[unicode.ToUpper(r)]...)
	if r == 'l' {
		all = append(all, "I")
	}
	if r > unicode.MaxASCII && len(all) > 0 { // One accented letter was taken for another: Č for Ğ.
		base := all[0][0]
		all = append(all, ocrConfusions[rune(base)]...)
		for other := byte('A'); other <= 'Z'; other++ {
			if mrz.Confusable(base, other) {
				all = append(all, string(other))
			}
		}
	}
	return all
}

// HasNamesInPlace reports whether the names are under their captions, in type as large as the dates. If not,
// the match may be a signature, a parent's name or a forger's note, and their captions must be looked for.
func (m Claim) HasNamesInPlace(lines []Text) bool {
	const leastSize = 0.7 // fraction of a date's height
	dates := slices.Concat(m.FindField(fieldBirth, lines).Lines, m.FindField(fieldExpiry, lines).Lines)
	inPlace := func(field string) bool {
		if m.value(field) == "" {
			return !m.MRZ.Fields.NameTruncated // The MRZ may have had no room for it.
		}
		return slices.ContainsFunc(m.FindField(field, lines).Lines, func(l *Text) bool {
			return (l.Caption == field || l.isCaptionedAcross(field, lines)) && slices.ContainsFunc(dates, func(date *Text) bool {
				return date.Sheet == l.Sheet && l.Short >= leastSize*date.Short
			})
		})
	}
	return inPlace(fieldSurname) && inPlace(fieldGiven)
}

// isOtherScriptOf reports whether l is where issuers print a name in their own script: just above its Latin form.
func (l *Line) isOtherScriptOf(name *Line) bool { return l.frame.isAbove(name.frame, 2) }

// isCaptionedAcross reports whether a name is under its caption, with its form in another script between them.
func (l *Text) isCaptionedAcross(field string, lines []Text) bool {
	return l.Caption == "" && slices.ContainsFunc(l.Sheet.Lines, func(between *Line) bool {
		return between.isOtherScriptOf(l.Line) && slices.ContainsFunc(lines, func(c Text) bool {
			return c.Sheet == l.Sheet && c.isCaption && c.Caption == field && !math.IsInf(c.frame.captionDistance(between.frame), 1)
		})
	})
}

// nameGap is the maximum distance from the surname to the given names, in line heights. A caption and a line
// in another script may lie between them.
const nameGap = 4.5

// findNameMismatch looks for a different name under the field's caption or, if the MRZ's name was not found,
// for one that is next to the other name or almost the same.
func (m Claim) findNameMismatch(f *fieldMatch, field string, lines []Text) {
	if m.MRZ.Format == mrz.RUIP { // Its MRZ joins the patronymic to the given name, so each of their lines would differ from it.
		return
	}
	value := strings.ReplaceAll(m.value(field), " ", "")
	found := f.Agreement.Agrees()
	names := slices.Concat(m.FindField(fieldSurname, lines).Lines, m.FindField(fieldGiven, lines).Lines)
	var rivals []*Text
	for i := range lines {
		if l := &lines[i]; !l.isCaption && l.looksLikeName() && !m.matchesField(*l) && !slices.Contains(names, l) {
			rivals = append(rivals, l)
		}
	}
	spelling := func(l *Text) string { return strings.ReplaceAll(mrz.Transliterate(l.Text), " ", "") }
	distance := func(l *Text) int { return levenshtein.ComputeDistance(spelling(l), value) }
	oppose := func(l *Text) {
		// A reflection or a hologram leaves a fragment of the name.
		fragment := strings.Contains(value, spelling(l)) && distance(l) > 1
		f.addMismatch(l, !fragment, distance(l) <= 2)
	}
	for _, l := range rivals {
		if !found && len(value) >= minSubstringLen && distance(l) <= max(1, len(value)/5) {
			oppose(l)
		}
	}
	for _, l := range rivals {
		// A name in another script is printed above its Latin form, and is misread as Latin letters.
		if l.Caption == field && !slices.ContainsFunc(f.Lines, func(at *Text) bool {
			// If the first caption has the MRZ's name, a second one labels a former name.
			return l.isAbove(at) || at.Sheet == l.Sheet && at.Caption == field && at.frame.top < l.frame.top
		}) {
			oppose(l)
		}
	}
	isRest := func(l *Text) bool {
		return 2*len(spelling(l)) > len(value) && strings.HasSuffix(value, spelling(l)) && distance(l) > 1
	}
	if l := m.findBesideOtherName(field, rivals, lines); l != nil && !found && !slices.ContainsFunc(rivals, isRest) {
		oppose(l)
	}
}

// findBesideOtherName returns the line among rivals that is in the field's expected position relative to the
// other name.
func (m Claim) findBesideOtherName(field string, rivals []*Text, lines []Text) (nearest *Text) {
	least := math.Inf(1)
	for _, o := range m.FindField(otherName(field), lines).Lines {
		for _, l := range rivals {
			upper, lower := l, o
			if field == fieldGiven {
				upper, lower = o, l
			}
			gap := lower.frame.top - upper.frame.top
			if l.Sheet == o.Sheet && upper.frame.isAbove(lower.frame, nameGap) && gap < least && l.Caption == "" &&
				l.isUpperCase() && o.isUpperCase() && !strings.Contains(l.Text, "/") {
				nearest, least = l, gap
			}
		}
	}
	return nearest
}

// looksLikeName reports whether a line could be a name in Latin letters.
func (l *Text) looksLikeName() bool {
	return mrz.Transliterate(l.Text) != "" && !strings.ContainsFunc(l.Text, func(r rune) bool {
		return unicode.IsDigit(r) || unicode.IsLetter(r) && !unicode.Is(unicode.Latin, r)
	})
}

func (l *Text) isUpperCase() bool { return strings.ToUpper(l.Text) == l.Text }
