package document_test

import (
	"testing"

	"gatehouse/engine"
	"gatehouse/engine/document"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/document/printed"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/specimen"
	"gatehouse/store/testtier"
)

// No name that counts as certain has a wrong letter. Only Utopia's passports can be drawn, so each reading is also
// checked by the orthography of the state that its name is from.
func TestAccentsOfDrawnNames(t *testing.T) {
	testtier.Full(t)
	e := enginetest.Shared(t)
	portrait, err := engine.Decode(t.Context(), enginetest.Asset(t, "samples/obama.jpg"))
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ state, surname, given string }{
		{"POL", "ŻÓŁĆ", "BOŻENA"}, {"HRV", "ĐURIĆ", "ŽELJKO"}, {"NOR", "ØDEGÅRD", "ÅSE"}, {"LTU", "KAZLAUSKIENĖ", "EGLĖ"},
		{"TUR", "ŞAHİN", "GÖKÇE"}, {"D", "MÜLLER", "KÄTHE"}, {"CZE", "NĚMCOVÁ", "RŮŽENA"},
	} {
		fields := mrz.Fields{DocumentCode: "P", Issuer: "UTO", Nationality: "UTO", Surname: c.surname, GivenNames: c.given,
			Number: "C01X00T47", Sex: "F", Birth: mrz.Date{Raw: "740812"}, Expiry: mrz.Date{Raw: "310303"}}
		s, err := specimen.Draw(specimen.Options{Format: mrz.TD3, Fields: &fields, Portrait: portrait, Today: today, Font: enginetest.Asset(t, "OCRB.otf")})
		if err != nil {
			t.Fatal(err)
		}
		d, err := e.Documents.Read(t.Context(), s.Image, document.Options{Today: today, Text: document.TextCompared})
		if err != nil {
			t.Fatal(err)
		}
		if !d.Trusted || !d.Print.Sufficient {
			t.Errorf("%s: trusted %t, %+v", c.surname, d.Trusted, d.Print)
		}
		for name, drawn := range map[string]string{document.FieldSurname: c.surname, document.FieldGiven: c.given} {
			f := d.Fields[name]
			if got := d.SpellName(name); got != drawn && got != f.Value {
				t.Errorf("%s is stored as %s", drawn, got)
			}
			if got, certain := printed.OrthographyOf(c.state, "").Check(f.Visual, f.Value, false); certain && got != drawn {
				t.Errorf("%s: %s is certain to be %s", c.state, drawn, got)
			}
		}
	}
}
