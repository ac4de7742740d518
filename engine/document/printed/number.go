package printed

import (
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/agnivade/levenshtein"

	"gatehouse/engine/document/mrz"
	"gatehouse/engine/document/ocr"
)

var numberToken = regexp.MustCompile(`[0-9A-Z]+`)

// minNumberLength is the length below which a number would be found by chance in any date.
const minNumberLength = 6

// numberForms returns the MRZ's number, and then the optional data that contains it, if any. An issuer whose numbers do not fit the
// field may put a part there, and the whole into the optional data.
func (m Claim) numberForms() []string {
	short, whole := m.value(fieldNumber), m.MRZ.PersonalNumber()
	if len(short) < minNumberLength || whole == short || !strings.Contains(whole, short) || whole == short+string(mrz.CheckDigit(short)) {
		return []string{short}
	}
	return []string{short, whole}
}

// PrintedNumber returns the form of the document number that the lines show. All its characters are the MRZ's, so that no letter of a
// caption can join it. If the short form has a line of its own, the long one is another number.
func (m Claim) PrintedNumber(lines []Text) string {
	forms := m.numberForms()
	if len(forms) == 1 {
		return forms[0]
	}
	short, whole := findNumber(forms[0], lines).Lines, findNumber(forms[1], lines).Lines
	if len(whole) == 0 || slices.ContainsFunc(short, func(l *Text) bool { return !slices.Contains(whole, l) }) {
		return forms[0]
	}
	return forms[1]
}

// findShortOrWholeNumber looks for the document number in either form.
func (m Claim) findShortOrWholeNumber(lines []Text) fieldMatch {
	return findNumber(m.PrintedNumber(lines), lines)
}

// findNumber looks for one form of the document number.
func findNumber(value string, lines []Text) (f fieldMatch) {
	value = ocr.Alphanumeric(value)
	for i := range lines {
		l := &lines[i]
		f.addMatch(l, l.Text, l.agreement(func(text string) Agreement {
			if hasNumber(text, value) {
				return Confirmed
			}
			if hasNumber(mrz.FoldLookAlikes(strings.ToUpper(text)), mrz.FoldLookAlikes(value)) {
				return Similar
			}
			return ""
		}))
	}
	return f
}

// hasNumber reports whether a text has the number. Issuers group its characters, put a caption
// before it, and print the check digit after it.
func hasNumber(text, value string) bool {
	if len(value) < minNumberLength {
		return ocr.Alphanumeric(text) == value
	}
	if !strings.Contains(ocr.Alphanumeric(text), value) {
		return false
	}
	tokens := numberToken.FindAllString(strings.ToUpper(text), -1)
	for from := range tokens {
		joined := ""
		for _, t := range tokens[from:] {
			joined += t
			for _, want := range []string{value, value + string(mrz.CheckDigit(value))} {
				if before, ok := strings.CutSuffix(joined, want); ok && (before == "" || isNumberSign(before)) {
					return true
				}
			}
		}
	}
	return false
}

func isNumberSign(s string) bool {
	return s == "N" || strings.HasSuffix(s, "NO") || strings.HasSuffix(s, "NR")
}

// findNumberCandidate returns the part of a line that is shaped like the document number and is not another
// MRZ value, or "".
func (m Claim) findNumberCandidate(l Text) string {
	if len(ocr.Alphanumeric(m.value(fieldNumber))) < minNumberLength || len(m.datesIn(l.Text)) > 0 {
		return ""
	}
	for _, t := range append(strings.Fields(l.Text), l.Text) {
		t = ocr.Alphanumeric(t)
		if n := len(t) - len(m.numberAsLongAs(t)); n >= -1 && n <= 1 && ocr.DigitsOf(t) != "" && !m.inOptionalData(t) {
			return t
		}
	}
	return ""
}

// numberAsLongAs returns the form of the document number that a text is to be compared with.
func (m Claim) numberAsLongAs(text string) string {
	forms := m.numberForms()
	short, whole := forms[0], forms[len(forms)-1]
	if 2*len(text) > len(short)+len(whole) {
		return ocr.Alphanumeric(whole)
	}
	return ocr.Alphanumeric(short)
}

func (m Claim) inOptionalData(text string) bool {
	return strings.Contains(ocr.Alphanumeric(m.MRZ.Fields.Optional+m.MRZ.Fields.Optional2), text)
}

// findNumberMismatch looks for a different document number under the field's caption or, if the MRZ's number
// was not found, for one that is almost the same.
func (m Claim) findNumberMismatch(f *fieldMatch, lines []Text) {
	found := f.Agreement.Agrees()
	for i := range lines {
		l := &lines[i]
		// A visa has a number of its own beside the passport's.
		captioned := l.Caption == fieldNumber && !m.Visa
		if m.matchesField(*l) {
			continue
		}
		other := m.findNumberCandidate(*l)
		if other == "" {
			text := ocr.Alphanumeric(l.Text)
			// A card access number has six digits and nothing else.
			anyNumber := ocr.DigitsOf(text) != "" && len(text) > 6 && len(text) <= 20 && len(m.datesIn(l.Text)) == 0
			if !found && !l.isCaption && !m.inOptionalData(text) &&
				(captioned || l.Caption == "" && anyNumber && !strings.ContainsFunc(l.Text, unicode.IsLower)) {
				f.addMismatch(l, captioned && anyNumber, false)
			}
			continue
		}
		value := m.numberAsLongAs(other)
		distance := levenshtein.ComputeDistance(other, value)
		switch {
		case !found:
			if l.Caption == "" || l.Caption == fieldNumber {
				f.addMismatch(l, captioned || distance <= 2, distance <= 2)
			}
		case captioned && len(other) == len(value) && !f.isCaptioned(fieldNumber):
			f.addMismatch(l, true, distance <= 2)
		}
	}
}
