package document

import (
	"testing"

	"gatehouse/engine/document/layout"
)

// An uncertain accent changes how the name is spelled, and is no conflict. But such a name cannot vouch for a doubtful MRZ.
func TestUncertainAccentIsNoConflict(t *testing.T) {
	d := passport()
	d.MRZ.Trusted, d.MRZ.Valid, d.MRZ.Listed = false, true, true
	d.MRZ.Fields.Issuer, d.MRZ.Fields.Surname, d.MRZ.Fields.GivenNames = "POL", "ZUKOWSKA", "ROMUS"
	d.fillFields()
	d.comparePrinted(column("ŽUKOWSKA", "ROMUŚ", "-", "XA0000014", "09.10.1971", "12.04.2031"), false)
	if f := d.Fields[FieldSurname]; d.Trusted || !d.Print.Sufficient || f.Agreement != Confirmed || !f.AccentsUnconfirmed || f.Visual != "ŽUKOWSKA" {
		t.Errorf("trusted %t, %+v, %+v", d.Trusted, d.Print, f)
	}
	if got := d.SpellName(FieldGiven) + " " + d.SpellName(FieldSurname); got != "ROMUŚ ZUKOWSKA" {
		t.Errorf("the name is %q", got)
	}
}

func TestAccentsWithoutMRZ(t *testing.T) {
	for _, c := range []struct{ issuer, read, value, stored string }{
		{"TUR", "ŠEN", "ŞEN", "ŞEN"},
		{"POL", "Žukowska-Łoś", "Žukowska-Łoś", "Zukowska-Los"},
		{"", "ŠEN", "ŠEN", "ŠEN"},
	} {
		d := &Document{Fields: map[string]Field{}, Outcome: layout.Found}
		d.Merge(Reading{Source: FromPrint, Values: map[string]string{FieldIssuer: c.issuer, FieldSurname: c.read, FieldGiven: c.read}})
		d.dropDoubtfulName()
		if f := d.Fields[FieldSurname]; f.Value != c.value || d.SpellName(FieldSurname) != c.stored || d.Values()[FieldGiven] != c.stored {
			t.Errorf("%s, %s: %+v, stored as %q", c.issuer, c.read, f, d.Values())
		}
	}
}
