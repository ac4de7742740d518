package document

import (
	"slices"
	"strings"

	"gatehouse/engine/document/mrz"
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
func (m claim) nameParts(l *printedLine, field string) []namePart {
	f := &m.MRZ.Fields
	switch {
	case m.isCutShort(field) && !l.isCaption && m.mayHoldName(l, fieldSurname):
		return []namePart{func(text string) string { return m.withoutName(text, fieldSurname) }}
	case !l.isCaption, l.caption == captionOf(f.GivenNames+" "+f.Surname), l.caption == captionOf(f.Surname+" "+f.GivenNames):
		return []namePart{afterColon, strings.TrimSpace} // A name such as Motherwell only looks like a caption.
	case l.caption != fieldSurname && l.caption != fieldGiven, f.NameTruncated:
		// What follows a caption may be its translation, which could begin like a truncated name.
		return []namePart{afterColon, capitalWords}
	}
	return []namePart{afterColon, afterCaption, capitalWords}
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
func (l *printedLine) isTitle() bool { return typeByWords(l.text) != Unknown }

// mayHoldName reports whether a line matches a name, wherever the line is.
func (m claim) mayHoldName(l *printedLine, field string) bool {
	return m.value(field) != "" && l.agreement(func(text string) Agreement { return m.matchNameField(field, text) }) != ""
}

// isDistinctive reports whether text has enough of a name to rule out a match by chance.
func (m claim) isDistinctive(field, text string) bool {
	value := m.value(field)
	return len(value) >= minPrefixLen || len(value) >= minSubstringLen && matchName(text, value, false) != ""
}

// confirmsAnywhere reports whether a line that matches a name confirms it outside the name's position. A short
// name does so only if it is complete and stands alone, so that the line adds nothing to it.
func (m claim) confirmsAnywhere(l *printedLine, field string, part namePart) bool {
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
	text := part(l.text)
	return len(value) > 1 && !(f.NameTruncated && field == fieldGiven) && l.caption == "" && value != f.Issuer && value != f.Nationality &&
		len(digitsOf(text)) <= 1 && matchName(text, value, false) != "" && len(mrz.Transliterate(text[strings.LastIndex(text, "/")+1:])) <= len(value)
}

// hasBothNames reports whether a line has the surname and the given names as whole words.
func (m claim) hasBothNames(l *printedLine) bool {
	has := func(name string) bool {
		return name != "" && l.agreement(func(text string) Agreement { return matchName(text, name, false) }) != ""
	}
	return has(m.MRZ.Fields.Surname) && has(m.MRZ.Fields.GivenNames)
}

// isInNamePosition reports whether a line is where a name is printed: under its caption, on one line with
// the other name, or on the line next to it. The surname is above the given names.
func (m claim) isInNamePosition(l *printedLine, field string, lines []printedLine) bool {
	other, cut := otherName(field), m.MRZ.Fields.NameTruncated
	if l.caption == field {
		return true
	}
	if cut && m.isPartOfName(l, other) { // An initial would match the other name itself.
		return m.mayHoldName(l, other) && m.matchNameField(field, m.withoutName(l.text, other)) != ""
	}
	if m.hasBothNames(l) {
		return true
	}
	if l.isCaption || l.caption != "" && l.caption != other || len(digitsOf(l.text)) > 1 || cut && l.isTitle() {
		return false
	}
	for i := range lines {
		upper, lower := l, &lines[i]
		if field == fieldGiven {
			upper, lower = lower, upper
		}
		if o := &lines[i]; o.sheet == l.sheet && upper.frame.isAbove(lower.frame, nameGap) && m.isPartOfName(o, other) &&
			!slices.ContainsFunc(lines, func(between printedLine) bool { return between.separates(upper, lower) }) {
			return true
		}
	}
	return false
}

// separates reports whether l lies between two lines and shows that they are not the two names: it is
// another name in capitals, or the caption of another field.
func (l *printedLine) separates(upper, lower *printedLine) bool {
	if l.sheet != upper.sheet || !upper.frame.isAbove(l.frame, nameGap) || !l.frame.isAbove(lower.frame, nameGap) {
		return false
	}
	if l.isCaption {
		return l.caption != fieldSurname && l.caption != fieldGiven
	}
	return l.looksLikeName() && l.isUpperCase() && l.score >= minConflictScore && !strings.Contains(l.text, "/")
}

// isPartOfName reports whether a line has a name, or only words of it, as each line of a wrapped name does.
func (m claim) isPartOfName(l *printedLine, field string) bool {
	if m.isCutShort(field) {
		return false // An initial identifies no line.
	}
	return m.mayHoldName(l, field) || l.looksLikeName() && m.withoutName(l.text, field) == ""
}

// withoutName returns text without the words of a name.
func (m claim) withoutName(text, field string) string {
	words := strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(" ,-", r) })
	return strings.Join(slices.DeleteFunc(words, func(word string) bool {
		return slices.ContainsFunc(strings.Fields(m.value(field)), func(w string) bool {
			return matchName(word, w, m.MRZ.Fields.NameTruncated && len(w) >= minSubstringLen) != ""
		})
	}), " ")
}

// isCutShort reports whether a field holds given names that are truncated to a few letters.
func (m claim) isCutShort(field string) bool {
	return field == fieldGiven && m.MRZ.Fields.NameTruncated && len(m.value(field)) < minSubstringLen
}

// hasOmittedGivenNames reports whether given names are printed although the surname fills the MRZ's name
// field. Nothing confirms them, so they are not screened and a person must read them.
func (m claim) hasOmittedGivenNames(lines []printedLine) bool {
	return m.MRZ.Fields.NameTruncated && m.MRZ.Fields.GivenNames == "" && slices.ContainsFunc(lines, func(l printedLine) bool {
		return l.caption == fieldGiven && !l.isCaption && l.looksLikeName() && !m.isPartOfName(&l, fieldSurname)
	})
}
