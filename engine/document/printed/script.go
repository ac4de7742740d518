package printed

import (
	"slices"
	"strings"
	"unicode"

	"gatehouse/engine/document/ocr"
)

const (
	latinLetters   = "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
	slavicLetters  = "АБВГДЕЖЗИКЛМНОПРСТУФХЦЧШ"
	russianLetters = slavicLetters + "ЁЙЩЪЫЬЭЮЯ"
	// sharedCapitals are the Latin capitals that Cyrillic or Greek has too, and sameSounds those of them that mean the same there.
	sharedCapitals, sameSounds = "ABCEHIJKMOPTXY", "AEIJKMOT"
)

// AlphabetOf returns the alphabet of a state's names if the general recogniser lacks some of its letters, or else the zero value.
func AlphabetOf(state string) ocr.Alphabet {
	cyrillic := func(letters string) ocr.Alphabet { return ocr.Alphabet{Script: ocr.Cyrillic, Letters: letters} }
	switch state {
	case "VNM":
		return ocr.Alphabet{Script: ocr.Vietnamese, Letters: latinLetters + "ÀÁÂÃÈÉÊÌÍÒÓÔÕÙÚÝĂĐĨŨƠƯẠẢẤẦẨẪẬẮẰẲẴẶẸẺẼẾỀỂỄỆỈỊỌỎỐỒỔỖỘỚỜỞỠỢỤỦỨỪỬỮỰỲỴỶỸ"}
	case "NGA":
		return ocr.Alphabet{Script: ocr.Latin, Letters: latinLetters + "ÀÁÈÉÌÍÒÓÙÚŃẸỌṢ"}
	case "AZE", "MDA", "ROU":
		return ocr.Alphabet{Script: ocr.Latin, Letters: latinLetters + lettersOf(state)}
	case "BGR":
		return cyrillic(slavicLetters + "ЙЩЪЬЮЯ")
	case "BIH", "MNE", "SRB":
		return cyrillic(slavicLetters + "ЂЈЉЊЋЏ")
	case "BLR":
		return cyrillic(russianLetters + "ІЎ")
	case "KAZ":
		return cyrillic(russianLetters + "ӘҒҚҢӨҰҮҺІ")
	case "KGZ", "MNG":
		return cyrillic(russianLetters + "ҢӨҮ")
	case "MKD":
		return cyrillic(slavicLetters + "ЃЅЈЉЊЌЏ")
	case "RUS":
		return cyrillic(russianLetters)
	case "TJK", "UZB":
		return cyrillic(russianLetters + "ҒӢҚӮЎҲҶ")
	case "UKR":
		return cyrillic(slavicLetters + "ҐЄІЇЙЩЬЮЯ")
	}
	return ocr.Alphabet{}
}

// anyCyrillic returns the alphabet for a state that is not known to use one.
func anyCyrillic() ocr.Alphabet {
	return ocr.Alphabet{Script: ocr.Cyrillic, Letters: AlphabetOf("KAZ").Letters + "ЄЇЎЂЃЈЉЊЋЌЏ"}
}

// cyrillicCaptionOf is captionOf for the names' captions, which a card for use at home need not translate.
func cyrillicCaptionOf(text string) string {
	for word := range strings.FieldsFuncSeq(text, func(r rune) bool { return r != '\'' && !unicode.IsLetter(r) }) {
		switch word {
		case "ОТЧЕСТВО", "ӘКЕСІНІҢ", "БАТЬКОВІ":
			return fieldOther
		case "ФАМИЛИЯ", "ТЕГІ", "ПРІЗВИЩЕ", "ПРОЗВІШЧА":
			return fieldSurname
		case "ИМЯ", "ІМ'Я", "ІМЯ":
			return fieldGiven
		}
	}
	return ""
}

// isPlainlyLatin reports whether a line has letters that no other script is misread as.
func (l *Line) isPlainlyLatin() bool {
	text := ocr.Alphanumeric(l.first.Text)
	agreed := !l.rough && l.first.Unknown == 0 && l.Readings[0].Score >= minConflictScore && ocr.Alphanumeric(l.Readings[0].Text) == text
	return l.own == nil && (!l.isDoubtful() && strings.Trim(text, sharedCapitals) != "" || agreed && strings.ContainsAny(text, "DGLQSUVZ"))
}

// isForeign reports whether a line is words in a script that has not been read.
func (l *Line) isForeign() bool {
	const leastRatio, leastScore = 1.5, 0.7 // An emblem is narrower, and blurred Latin print scores less.
	best := l.Readings[0]
	letters := filter(best.Text, func(r rune) bool { return unicode.IsLetter(r) && !unicode.Is(unicode.Latin, r) })
	return l.own == nil && l.Ratio() >= leastRatio &&
		(l.first.Unknown > 0 && l.first.Score >= leastScore || len([]rune(letters)) > 1 && best.Score >= minConflictScore)
}

// hasUnreadScript reports whether the names seem to be printed only in a script that cannot be read: one is missing, no line in Latin
// letters speaks for or against either, and a sheet has foreign words in the type of its values.
func (m Claim) hasUnreadScript(lines []Text) bool {
	if m.hasNames(lines) || m.hasLatinName(lines) || slices.ContainsFunc(lines, func(l Text) bool { return l.own != nil }) {
		return false
	}
	for _, field := range nameFields() {
		if rival := m.checkField(field, lines).mismatch; rival != nil && rival.isPlainlyLatin() {
			return false
		}
	}
	sheets := slices.CompactFunc(slices.Clone(lines), func(a, b Text) bool { return a.Sheet == b.Sheet })
	return slices.ContainsFunc(sheets, func(t Text) bool { return t.Sheet.hasForeignValue() })
}

func (s *Sheet) hasForeignValue() bool {
	small := smallType * s.valueHeight()
	return small > 0 && slices.ContainsFunc(s.Lines, func(l *Line) bool {
		return l.isForeign() && l.Short >= small && s.mayBeName(l) && !s.hasLatinTwin(l)
	})
}

// hasLookAlikes reports whether a line in a name's place has only letters that Cyrillic has too.
func (m Claim) hasLookAlikes(lines []Text) bool {
	return slices.ContainsFunc(nameFields(), func(field string) bool {
		rival := m.checkField(field, lines).mismatch
		return rival != nil && strings.Trim(rival.Text, sharedCapitals+" ") == ""
	})
}

func nameFields() []string { return []string{fieldSurname, fieldGiven} }

// hasNames reports whether the lines agree with every name of the MRZ.
func (m Claim) hasNames(lines []Text) bool {
	return !slices.ContainsFunc(nameFields(), func(field string) bool { return m.IsComparable(field) && !m.FindField(field, lines).Agreement.Agrees() })
}

// hasLatinName reports whether a name shows that the document prints its names in Latin letters.
func (m Claim) hasLatinName(lines []Text) bool {
	return slices.ContainsFunc(nameFields(), func(field string) bool {
		return strings.Trim(m.value(field), sameSounds+" ") != "" &&
			slices.ContainsFunc(m.FindField(field, lines).Lines, func(l *Text) bool { return l.own == nil })
	})
}

// hasLatinTwin reports whether a line has Latin capitals after a slash, or just below or above it. A name must then be confirmed in
// that form, or a forger could change it freely.
func (s *Sheet) hasLatinTwin(l *Line) bool {
	return strings.Contains(l.Readings[0].Text, "/") && l.names == "" || slices.ContainsFunc(s.Lines, func(other *Line) bool {
		return (l.isOtherScriptOf(other) || other.isOtherScriptOf(l)) && other.names == "" && other.Short >= smallType*l.Short &&
			s.mayBeName(other) && other.isPlainlyLatin() && other.first.Text == strings.ToUpper(other.first.Text)
	})
}
