package printed

import (
	"slices"
	"strings"

	"gatehouse/engine/document/mrz"
	"gatehouse/engine/document/ocr"
)

// minPrefixLen is the length from which a truncated name does not begin other text by chance.
const minPrefixLen = 12

func otherName(field string) string {
	if field == fieldGiven {
		return fieldSurname
	}
	return fieldGiven
}

// namePart selects the part of a line's text that may be a name. It is a function because it applies to
// every reading of the line.
type namePart func(text string) string

// nameParts returns the ways to separate a name from the rest of its line, the most reliable first.
func (m Claim) nameParts(l *Text, field string) []namePart {
	f := &m.MRZ.Fields
	switch {
	case m.isCutShort(field) && !l.isCaption && m.mayHoldName(l, fieldSurname):
		return []namePart{func(text string) string { return m.withoutName(text, fieldSurname) }}
	case l.own != nil:
		return []namePart{func(text string) string { return m.besideOtherName(l.withoutCaption(text), field) }}
	case !l.isCaption, l.Caption == captionOf(f.GivenNames+" "+f.Surname), l.Caption == captionOf(f.Surname+" "+f.GivenNames):
		return []namePart{afterColon, strings.TrimSpace} // A name such as Motherwell only looks like a caption.
	case l.Caption != fieldSurname && l.Caption != fieldGiven, f.NameTruncated:
		// What follows a caption may be its translation, which could begin like a truncated name.
		return []namePart{afterColon, capitalWords}
	}
	return []namePart{afterColon, afterCaption, capitalWords}
}

// withoutCaption returns the text of a respelled line after its caption. That is in capitals too.
func (l *Text) withoutCaption(text string) string {
	if !l.isCaption || strings.Contains(text, ":") {
		return strings.TrimSpace(text[strings.LastIndex(text, ":")+1:])
	}
	for i, word := range slices.Backward(strings.Fields(l.own.Text)) {
		if cyrillicCaptionOf(word) != "" {
			return strings.Join(strings.Fields(l.first.Text)[i+1:], " ")
		}
	}
	return afterCaption(text)
}

// besideOtherName returns one name's part of a line that may hold both. Vietnamese has so few syllables that a given name often
// equals a surname, and must not confirm it.
func (m Claim) besideOtherName(text, field string) string {
	words, other := strings.Fields(text), strings.Fields(m.value(otherName(field)))
	at := indexOfName(words, other, otherName(field))
	if at < 0 || text == m.value(field) {
		return text
	}
	if before := strings.Join(words[:at], " "); m.matchNameField(field, before) != "" {
		return before
	}
	return strings.Join(words[at+len(other):], " ")
}

func afterColon(text string) string {
	if i := strings.LastIndex(text, ":"); i >= 0 {
		return strings.TrimSpace(text[i+1:])
	}
	return ""
}

// capitalWords returns the words in capitals, if that sets them apart from a caption.
func capitalWords(text string) string {
	words := slices.DeleteFunc(strings.Fields(text), func(w string) bool { return w != strings.ToUpper(w) || w == strings.ToLower(w) })
	if name := strings.Join(words, " "); text != strings.ToUpper(text) && captionOf(name) == "" {
		return name
	}
	return ""
}

// afterCaption returns the words after the last caption in text.
func afterCaption(text string) string {
	const maxCaptionWords = 3
	words := strings.Fields(text)
	for start := len(words) - 1; start >= 0; start-- {
		for end := start + 1; end <= min(len(words), start+maxCaptionWords); end++ {
			if captionOf(strings.Join(words[start:end], " ")) != "" {
				return strings.Join(words[end:], " ")
			}
		}
	}
	return ""
}

// isTitle reports whether a line names the type of the document.
func (l *Text) isTitle() bool { return TypeByWords(l.Text) != Unknown }

// mayHoldName reports whether a line matches a name, wherever the line is.
func (m Claim) mayHoldName(l *Text, field string) bool {
	return m.value(field) != "" && l.agreement(func(text string) Agreement { return m.matchNameField(field, text) }) != ""
}

// isDistinctive reports whether text has enough of a name to rule out a match by chance.
func (m Claim) isDistinctive(field, text string) bool {
	value := m.value(field)
	return len(value) >= minPrefixLen || len(value) >= minSubstringLen && MatchName(text, value, false) != ""
}

// confirmsAnywhere reports whether a line that matches a name confirms it outside the name's position. A short
// name does so only if it is complete and stands alone, so that the line adds nothing to it.
func (m Claim) confirmsAnywhere(l *Text, field string, part namePart) bool {
	f, value := &m.MRZ.Fields, m.value(field)
	if len(value) >= minSubstringLen {
		distinctive := func(text string) Agreement {
			if m.isDistinctive(field, part(text)) {
				return Confirmed
			}
			return ""
		}
		// A holder may be called Visa, but no title has both names.
		return l.agreement(distinctive) != "" && (!l.isTitle() || len(value) >= minPrefixLen || m.hasBothNames(l))
	}
	text := part(l.Text)
	return len(value) > 1 && !(f.NameTruncated && field == fieldGiven) && l.Caption == "" && value != f.Issuer && value != f.Nationality &&
		len(ocr.DigitsOf(text)) <= 1 && MatchName(text, value, false) != "" && len(mrz.Transliterate(text[strings.LastIndex(text, "/")+1:])) <= len(value)
}

// hasBothNames reports whether a line has the surname and the given names as whole words.
func (m Claim) hasBothNames(l *Text) bool {
	has := func(name string) bool {
		return name != "" && l.agreement(func(text string) Agreement { return MatchName(text, name, false) }) != ""
	}
	return has(m.MRZ.Fields.Surname) && has(m.MRZ.Fields.GivenNames)
}

// isInNamePosition reports whether a line is where a name is printed: under its caption, on one line with
// the other name, or on the line next to it. The surname is above the given names.
func (m Claim) isInNamePosition(l *Text, field string, lines []Text) bool {
	other, cut := otherName(field), m.MRZ.Fields.NameTruncated
	if l.Caption == field {
		return true
	}
	if cut && m.isPartOfName(l, other) { // An initial would match the other name itself.
		return m.mayHoldName(l, other) && m.matchNameField(field, m.withoutName(l.Text, other)) != ""
	}
	if m.hasBothNames(l) {
		return true
	}
	if l.isCaption || l.Caption != "" && l.Caption != other || len(ocr.DigitsOf(l.Text)) > 1 || cut && l.isTitle() {
		return false
	}
	for i := range lines {
		upper, lower := l, &lines[i]
		if field == fieldGiven {
			upper, lower = lower, upper
		}
		if o := &lines[i]; o.Sheet == l.Sheet && upper.frame.isAbove(lower.frame, nameGap) && m.isPartOfName(o, other) &&
			!slices.ContainsFunc(lines, func(between Text) bool { return between.separates(upper, lower) }) {
			return true
		}
	}
	return false
}

// separates reports whether l lies between two lines and shows that they are not the two names: it is
// another name in capitals, or the caption of another field.
func (l *Text) separates(upper, lower *Text) bool {
	if l.Sheet != upper.Sheet || !upper.frame.isAbove(l.frame, nameGap) || !l.frame.isAbove(lower.frame, nameGap) {
		return false
	}
	if l.isCaption {
		return l.Caption != fieldSurname && l.Caption != fieldGiven
	}
	return l.looksLikeName() && l.isUpperCase() && l.score >= minConflictScore && !strings.Contains(l.Text, "/")
}

// isPartOfName reports whether a line has a name, or only words of it, as each line of a wrapped name does.
func (m Claim) isPartOfName(l *Text, field string) bool {
	if m.isCutShort(field) {
		return false // An initial identifies no line.
	}
	return m.mayHoldName(l, field) || l.looksLikeName() && m.withoutName(l.Text, field) == ""
}

// withoutName returns text without the words of a name.
func (m Claim) withoutName(text, field string) string {
	words := strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(" ,-", r) })
	return strings.Join(slices.DeleteFunc(words, func(word string) bool {
		return slices.ContainsFunc(strings.Fields(m.value(field)), func(w string) bool {
			return MatchName(word, w, m.MRZ.Fields.NameTruncated && len(w) >= minSubstringLen) != ""
		})
	}), " ")
}

// isCutShort reports whether a field holds given names that are truncated to a few letters.
func (m Claim) isCutShort(field string) bool {
	return field == fieldGiven && m.MRZ.Fields.NameTruncated && len(m.value(field)) < minSubstringLen
}

// hasOmittedGivenNames reports whether given names are printed although the surname fills the MRZ's name
// field. Nothing confirms them, so they are not screened and a person must read them.
func (m Claim) hasOmittedGivenNames(lines []Text) bool {
	return m.MRZ.Fields.NameTruncated && m.MRZ.Fields.GivenNames == "" && slices.ContainsFunc(lines, func(l Text) bool {
		return l.Caption == fieldGiven && !l.isCaption && l.looksLikeName() && !m.isPartOfName(&l, fieldSurname)
	})
}
