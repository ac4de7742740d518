package mrz

import (
	"regexp"
	"strings"
	"time"
)

// MinUnexpected is the minimum probability with which a recogniser must have read a character for it to count
// against the grammar.
const MinUnexpected = 0.5

// Tolerated returns the characters that may stand at a position although the grammar does not expect them all.
// Issuers depart from Doc 9303 in many ways, so that is any character, except where it identifies the format.
func (f Format) Tolerated(line, at int) Set {
	expected := f.Grammar(line)[at]
	switch {
	case line == 0 && at == 0 && (f == TD1 || f == TD2 || f == TD3):
		return letters &^ setOf("V<")
	case expected.isSingle():
		return expected
	}
	return anyChar
}

// countUnexpected counts the characters that the grammar does not allow. Issuers choose their own letters for
// the document code and the sex; irregular reports any other kind, one that the recogniser was unsure of, and an F or P
// where the other belongs: a fold or a speck makes one of the other, and no check digit covers these places.
func (l *layout) countUnexpected(lines []string, alternatives [][]Probabilities) (n int, irregular bool) {
	for i, line := range lines {
		for k := range len(line) {
			c := Index(line[k])
			if c < 0 || l.grammar[i][k].Has(c) {
				continue
			}
			n++
			p := position{i, k}
			damaged := line[k] == 'F' && l.grammar[i][k].Has(Index('P')) || line[k] == 'P' && l.grammar[i][k].Has(Index('F'))
			if damaged || !(l.code.contains(p) || l.sex.contains(p)) || !letters.Has(c) || alternatives[i][k][c] < MinUnexpected {
				irregular = true
			}
		}
	}
	return n, irregular
}

func (s span) contains(p position) bool { return p.line == s.line && p.at >= s.from && p.at < s.to }

// mexicanVoterCard matches the first line of the card of Mexico's electoral institute.
var mexicanVoterCard = regexp.MustCompile(`^IDMEX[0-9?]{10}[<?]{2}[0-9?]{13}$`)

// parseSex returns F, M, X, or "" if the MRZ has a filler or a letter of unknown meaning. Mexico writes H for
// hombre, and on its voter card M for mujer.
func (l *layout) parseSex(lines []string) string {
	switch sex := l.sex.slice(lines); {
	case sex == "H" && l.issuer.slice(lines) == "MEX":
		return "M"
	case sex == "M" && mexicanVoterCard.MatchString(lines[0]):
		return "F"
	case strings.Contains("FMX", sex):
		return sex
	}
	return ""
}

// French cards of format FRID are valid for ten years. Those issued to adults since 2004 are valid for fifteen,
// even if ten are printed on them (décret 2013-1188).
const (
	firstFrenchYear, lastFrenchYear = 1988, 2021
	frenchExtensionFrom             = 2004
	frenchYears, frenchLongYears    = 10, 15
	// frenchDelay allows for a card that was issued some months after the month in its number.
	frenchDelay = 6
)

// DeriveFrenchExpiry sets the expiry of a card of format FRID to the month that follows from its month of issue
// and the holder's age. It is the earliest possible month while that has not passed, and the latest possible
// month once the card has certainly expired. In between the expiry is absent, so that a card that may still be
// valid is neither accepted nor rejected.
func (f *Fields) DeriveFrenchExpiry(today time.Time) {
	const month = "2006-01"
	f.Expiry = Date{Possible: true, Absent: true}
	issued, err := time.Parse(month, f.Issued)
	if err != nil || issued.Year() < firstFrenchYear || issued.Year() > lastFrenchYear {
		return
	}
	shortest, longest := frenchYears, frenchLongYears
	latestIssue := issued.AddDate(0, frenchDelay+1, 0)
	birth, err := time.Parse(time.DateOnly, f.Birth.ISO)
	if birth.After(latestIssue) {
		birth = birth.AddDate(-100, 0, 0)
	}
	switch adult := birth.AddDate(18, 0, 0); {
	case latestIssue.Year() < frenchExtensionFrom, err == nil && adult.After(latestIssue) && !f.Birth.Uncertain:
		longest = frenchYears
	case issued.Year() >= frenchExtensionFrom && err == nil && !adult.After(issued):
		shortest = frenchLongYears
	}
	after := func(years, months int) Date {
		return Date{ISO: issued.AddDate(years, months, 0).Format(month), Possible: true, Derived: true}
	}
	switch {
	case !after(shortest, 0).Before(today):
		f.Expiry = after(shortest, 0)
	case after(longest, frenchDelay).Before(today):
		f.Expiry = after(longest, 0)
	}
}

// russianLayout returns the layout of the internal passport, which has had an MRZ since 2011. It is that of
// TD3, but digits stand for some Cyrillic letters and there is no expiry. The optional field holds the last
// digit of the series, the date of issue and the code of the office.
func russianLayout() *layout {
	l := passportLayout(
		concatSets(literalGrammar("PNRUS"), repeatSet(letters|setOf("2346789"), 39)),
		concatSets(repeatSet(digits, 10), literalGrammar("RUS"), repeatSet(digits, 7), repeatSet(sexSet, 1), repeatSet(filler, 6),
			repeatSet(datePos, 1), repeatSet(digits, 13), repeatSet(filler, 1), repeatSet(digits, 2)),
	)
	l.country, l.issued = "RUS", span{1, 29, 33}
	return l
}

// fromRussian converts the internal passport's one character per Cyrillic letter to the transliteration of
// Doc 9303-3, 6.B, which the holder's travel passport and the watchlists have. Letters that are not listed
// are the same in both.
var fromRussian = strings.NewReplacer(
	"2", "E", // Ё
	"J", "ZH", // Ж
	"Q", "I", // Й
	"H", "KH", // Х
	"C", "TS", // Ц
	"3", "CH", // Ч
	"4", "SH", // Ш
	"W", "SHCH", // Щ
	"X", "IE", // Ъ
	"9", "", // Ь
	"6", "E", // Э
	"7", "IU", // Ю
	"8", "IA", // Я
)

// decodeRussian transliterates the names, and completes the number: its fourth digit does not fit the number
// field, and opens the optional field of the second line.
func (f *Fields) decodeRussian(second string) {
	f.Surname, f.GivenNames = fromRussian.Replace(f.Surname), fromRussian.Replace(f.GivenNames)
	f.Number = stripFillers(second[:3] + second[28:29] + second[3:9])
}

// licenceLayout returns the layout of ISO 18013-3: D, the chip's access protocol, 27 characters of the issuer's
// choice, and a check digit over all of them. The issuers that we know of begin with their country code.
func licenceLayout() *layout {
	return &layout{
		grammar: [][]Set{concatSets(literalGrammar("D"), repeatSet(setOf("1234NP<"), 1), repeatSet(letters, 3), repeatSet(anyChar, 24), repeatSet(digits, 1))},
		checks:  []checkRule{{CheckComposite, []span{{0, 0, 29}}, position{0, 29}}},
		code:    span{0, 0, 2}, issuer: span{0, 2, 5}, optional: span{0, 5, 29},
	}
}

// parseLicence parses the line of a driving licence. The standard does not say where the number is, so for most
// issuers it is somewhere in Optional.
func parseLicence(line string, today time.Time) Fields {
	f := Fields{DocumentCode: stripFillers(line[:2]), Issuer: stripFillers(line[2:5]), Optional: stripFillers(line[5:29])}
	switch {
	case f.Issuer == "NLD" && strings.Trim(line[5:16], "0123456789") == "": // A version, the number, and random characters.
		f.Number = line[6:16]
	case f.Issuer == "FRA" && CheckDigit(line[:14]) == line[14]: // The number, a check digit, the expiry, and the start of the surname.
		f.Number, f.Expiry = stripFillers(line[5:14]), expiryDate(IDL, f.Issuer, line[15:21], today)
	}
	return f
}
