package document

import (
	"context"
	"slices"
	"strings"

	"gatehouse/engine/document/mrz"
	"gatehouse/engine/document/ocr"
	"gatehouse/engine/document/printed"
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
	digits := ocr.DigitsOf(f.Number)
	switch {
	case f.Issuer == "UTO" || f.Nationality == "UTO":
		return "the state is fictional"
	case len(digits) >= 5 && strings.Trim(digits, "0") == "":
		return "the number is all zeros"
	case d.hasName(f.Surname+" "+f.GivenNames, printed.SpecimenWords):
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

func (d *Document) overprint() printed.OverprintSearch {
	return printed.OverprintSearch{Holder: d.Fields[FieldSurname].Value + " " + d.Fields[FieldGiven].Value, HasBarcode: d.Barcode != nil}
}

// findOverprint returns the word that marks the document as a specimen, in an area of this side or among the lines of any.
func (s *side) findOverprint(ctx context.Context, z printed.VisualZone, sides []*side) string {
	if s.overprintArea == nil || s.overprintArea.VisualZone != z {
		s.overprintArea = printed.NewOverprintArea(z)
	}
	return s.overprint().Find(ctx, s.work, s.overprintArea, sheetsOf(sides))
}
