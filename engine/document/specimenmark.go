package document

import (
	"slices"
	"strings"

	"gatehouse/engine/document/mrz"
)

var (
	// sampleSurnames are surnames that issuers use on specimens. Real people have some of them.
	sampleSurnames = strings.Fields(`MUSTER MUSTERMANN MUSTERFRAU SAMPLE EXAMPLE EXEMPLE MUESTRA VOORBEELD VZOR VZOREC UZORAK MINTA
		TEST TESTPERSON SURNAME`)
)

// SpecimenMark returns the reason why the document is a specimen, or "". The text contains no personal data.
func (d *Document) SpecimenMark() string {
	f := d.Identity()
	if f == nil {
		return ""
	}
	digits := digitsOf(f.Number)
	switch {
	case f.Issuer == "UTO" || f.Nationality == "UTO":
		return "the state is fictional"
	case len(digits) >= 5 && strings.Trim(digits, "0") == "":
		return "the number is all zeros"
	case d.hasName(f.Surname+" "+f.GivenNames, specimenWords):
		return "the holder's name means specimen"
	case d.Print != nil && d.Print.Overprint != "":
		return "it is overprinted as a specimen"
	}
	return ""
}

// HasSampleName reports whether the holder has a surname that issuers use on specimens.
func (d *Document) HasSampleName() bool {
	f := d.Identity()
	return f != nil && d.hasName(f.Surname, sampleSurnames)
}

func (d *Document) hasName(name string, among []string) bool {
	return slices.ContainsFunc(strings.Fields(mrz.Transliterate(name)), func(word string) bool { return slices.Contains(among, word) })
}

func (d *Document) overprint() overprintSearch {
	return overprintSearch{d.Fields[FieldSurname].Value + " " + d.Fields[FieldGiven].Value, d.Barcode != nil}
}
