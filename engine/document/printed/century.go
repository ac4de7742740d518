package printed

import (
	"slices"
	"strconv"
	"strings"

	"gatehouse/engine/document/mrz"
)

// resolveDates uses the printed text to resolve dates that are ambiguous with a two-digit year.
func (m Claim) resolveDates(lines []Text) {
	f := &m.MRZ.Fields
	if f.Birth.Uncertain {
		f.Birth = m.resolveBirth(lines)
		if m.MRZ.Format == mrz.FRID { // The validity depends on the holder's age.
			f.DeriveFrenchExpiry(m.Today)
		}
	}
	if f.Expiry.Uncertain || f.Expiry.Absent {
		f.Expiry = m.resolveExpiry(f.Expiry, lines)
	}
}

// resolveBirth looks for the birth date with a four-digit year. A date a hundred years ago can only be the
// holder's birth, but one in this century may also be the issue date.
func (m Claim) resolveBirth(lines []Text) mrz.Date {
	b := m.MRZ.Fields.Birth
	later, ok := parseDate(b.ISO)
	if !ok {
		return b
	}
	earlier := date{later.year - 100, later.month, later.day}
	young := false
	for _, l := range lines {
		for _, p := range m.datesIn(l.Text) {
			switch {
			case p == earlier:
				b.ISO, b.Uncertain = strconv.Itoa(earlier.year)+b.ISO[4:], false
				return b
			case p == later:
				young = young || l.Caption == fieldBirth || l.Caption == "" && !m.mayBeIssueDate(later)
			}
		}
	}
	b.Uncertain = !young
	return b
}

// noExpiryWords are printed in place of an expiry date: in Spain until 2006, Portugal (Lei 91/2015), Croatia
// until 2021 and Czechia (PRADO), plus the equivalents in ICAO's languages and German.
var noExpiryWords = []string{"PERMANENTE", "VITALICIO", "TRAJNO", "BEZ OMEZENI", "UNLIMITED", "INDEFINITE", "ILLIMITEE", "INDEFINIDA", "UNBEFRISTET"}

func meansNoExpiry(text string) bool { return slices.Contains(noExpiryWords, mrz.Transliterate(text)) }

// resolveExpiry looks for the year 9999, a word meaning no expiry, or the year 1999.
func (m Claim) resolveExpiry(e mrz.Date, lines []Text) mrz.Date {
	for _, l := range lines {
		if meansNoExpiry(l.Text) {
			return mrz.Date{Raw: e.Raw, Possible: true, Unlimited: true}
		}
		for _, p := range m.datesIn(l.Text) {
			iso := p.iso()
			switch {
			case p.year == noExpiryYear:
				return mrz.Date{Raw: e.Raw, ISO: iso, Possible: true, Unlimited: true}
			case e.Uncertain && p.year == 1999 && strings.ReplaceAll(iso[2:], "-", "") == e.Raw:
				return mrz.Date{Raw: e.Raw, ISO: iso, Possible: true}
			}
		}
	}
	return e
}
