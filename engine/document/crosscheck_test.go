package document

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"gatehouse/engine/document/mrz"
	"gatehouse/engine/document/printed"
)

func passport() *Document {
	d := &Document{Type: Passport, Fields: map[string]Field{}, today: time.Date(2026, 11, 24, 0, 0, 0, 0, time.UTC),
		MRZ: &mrz.Reading{Trusted: true, Fields: mrz.Fields{Issuer: "NLD", Number: "XA0000014", Surname: "MUELLER LUEDENSCHEIDT", GivenNames: "LOES",
			Birth: mrz.Date{ISO: "1971-10-09"}, Expiry: mrz.Date{ISO: "2031-04-12"}}}}
	d.fillFields()
	return d
}

// column prints texts one below the other; "-" leaves a wide gap.
func column(texts ...string) []printed.Text {
	var lines []*printed.Line
	y := 0.0
	for _, text := range texts {
		if y += 24; text == "-" {
			y += 200
		} else {
			lines = append(lines, at(0, y, text))
		}
	}
	return upright(lines...)
}

func TestCrossCheck(t *testing.T) {
	for _, c := range []struct {
		print, field string
		want         Agreement
	}{
		{"XA0000014", "number", Confirmed},
		{"No. XA 000 0014", "number", Confirmed},
		{"XA0000014" + string(mrz.CheckDigit("XA0000014")), "number", Confirmed},
		{"XA0O00014", "number", Similar},
		{"XA0000034", "number", Conflicts},
		{"XA0000074", "number", Conflicts},
		{"7XA0000014", "number", Conflicts},
		{"XB0990714", "number", ""},
		{"Document No|ZUAZ1GHKLMNP", "number", Conflicts},
		{"Passport No|XB0990714|-|XA0000014", "number", Conflicts}, // the perforated number was left
		{"XA0000014|-|XA0000034", "number", Confirmed},             // or it was misread
		{"XA0000014<<<<<NLD", "number", ""},                        // the MRZ cannot confirm itself
		{"XA0000014NLD7110195F0604121ABCDEFGHJKLMN0202", "number", ""},

		{"Müller-Lüdenscheidt", "surname", Confirmed},
		{"Dr. Müller|Lüdenscheidt geb. Voss", "surname", Confirmed},
		{"MULLER LUDENSCHEIDT", "surname", Similar},
		{"Surname|MIONNEP|MUELLER LUEDENSCHEIDT", "surname", Confirmed}, // Cyrillic above Latin
		{"MUELLER LUEDENSCHEIDX", "surname", Conflicts},
		{"Müller-Lüdenscheidtburg", "surname", Conflicts},
		{"Surname|JANSEN", "surname", Conflicts},
		{"JANSEN|LOES", "surname", Conflicts},                               // no caption was read
		{"Surname|JANSEN|-|Loes Müller-Lüdenscheidt", "surname", Conflicts}, // the signature was left
		{"Surname|JANSEN|-|Surname|MUELLER LUEDENSCHEIDT", "surname", Conflicts},
		{"Surname|MUELLER LUEDENSCHEIDT|-|Surname at birth|JANSEN", "surname", Confirmed},
		{"Surname|LUEDENSCH", "surname", ""}, // a reflection hides the rest
		{"JANSEN", "surname", ""},
		{"ЛУС/LOES", "given_names", Confirmed},
		{"Loes Maria", "given_names", Confirmed},
		{"L0ES", "given_names", Similar},
		{"Lees", "given_names", Conflicts},
		{"Given names|HELOESA", "given_names", Conflicts},

		{"09.10.1971", "birth", Confirmed},
		{"09 OKT/OCT 1971", "birth", Confirmed},
		{"9 oct 71", "birth", Confirmed},
		{"09.10.197", "birth", Similar},
		{"09 1071", "birth", Similar},
		{"08.10.1971|-|09.10.197", "birth", Conflicts},
		{"08.101971", "birth", ""},
		{"091071-426U", "birth", ""}, // a personal number
		{"09.10.1972", "birth", Conflicts},
		{"10.09.1971", "birth", Conflicts},
		{"Date of birth|23 MAR 1988|-|09.10.71", "birth", Conflicts},
		{"12 APR/APR 2031", "expiry", Confirmed},
		{"12 APR 21|12 APR 24", "expiry", ""},
		{"12 APR 21|03 MAY 24", "expiry", Conflicts},
		{"30 JUN 2029", "expiry", Conflicts},
		{"Date of expiry|12 APR 2021", "expiry", Conflicts},
	} {
		d := passport()
		d.comparePrinted(column(strings.Split(c.print, "|")...), false)
		if got := d.Fields[c.field].Agreement; got != c.want {
			t.Errorf("%q for %s: %q, want %q", c.print, c.field, got, c.want)
		}
		if conflict := c.want == Conflicts; conflict != (len(d.Conflicts) == 1) || d.Trusted == conflict {
			t.Errorf("%q: trusted %t, conflicts %+v", c.print, d.Trusted, d.Conflicts)
		}
	}
}

func TestSufficientPrint(t *testing.T) {
	const names = "MÜLLER-LÜDENSCHEIDT|LOES|-|"
	for print, want := range map[string]bool{
		names + "XA0000014|09.10.1971|12.04.2031":                  true,
		names + "09.10.1971|12.04.2031":                            true, // the number is not printed
		names + "XA0000014|09.10.1971|Date of issue|12.04.2021":    true,
		names + "XA0000014|09.10.1971|12.04.2021":                  false, // that may be a forged expiry
		names + "B7741290553|09.10.1971|12.04.2031":                false,
		names + "XB0990714|09.10.1971|12.04.2031":                  false,
		names + "XA0000014|09.10.1971|Date of expiry|next Whitsun": false,
		names + "XA0000014":                                        false,
		"MÜLLER-LÜDENSCHEIDT|-|XA0000014|09.10.1971|12.04.2031":    false,
		"-": false,
	} {
		d := passport()
		if d.comparePrinted(column(strings.Split(print, "|")...), false); d.Print.Sufficient != want || len(d.Conflicts) > 0 {
			t.Errorf("%q: %+v, conflicts %+v", print, d.Print, d.Conflicts)
		}
	}
}

// The recogniser's second choice excuses an OCR error, and a poor picture leaves a slight
// difference open. It excuses no other name.
func TestOCRErrors(t *testing.T) {
	d := passport()
	misread := at(0, 0, "XA0000074")
	misread.Readings[0].Alternatives = []string{"XA0000014"}
	if d.comparePrinted(upright(misread), false); d.Fields["number"].Agreement != Similar {
		t.Errorf("second choice: %+v", d.Fields["number"])
	}
	d.comparePrinted(column("Given names", "LOIS", "-", "Surname", "JANSEN"), true)
	if d.Fields["given_names"].Agreement != "" || d.Fields["surname"].Agreement != Conflicts || d.Print.Legible {
		t.Errorf("poor picture: %+v", d.Fields)
	}
}

func TestInitialIsNotFoundInTheSurname(t *testing.T) {
	d := passport()
	d.MRZ.Fields.GivenNames, d.MRZ.Fields.NameTruncated = "M", true
	d.fillFields()
	d.comparePrinted(column("MÜLLER-LÜDENSCHEIDT", "Given names", "ANNA"), false)
	assert.Equal(t, Conflicts, d.Fields["given_names"].Agreement, "Fields[given_names].Agreement")
}

func TestDateInTwoParts(t *testing.T) {
	d := passport()
	d.comparePrinted(upright(at(0, 0, "09 OKT/OCT"), at(130, 0, "1971 123456782")), false)
	assert.Equal(t, Confirmed, d.Fields["birth"].Agreement, "Fields[birth].Agreement")
}

func TestSpecimenMarks(t *testing.T) {
	for name, c := range map[string]struct {
		change           func(*mrz.Fields)
		specimen, sample bool
	}{
		"genuine":           {func(*mrz.Fields) {}, false, false},
		"UTO":               {func(f *mrz.Fields) { f.Issuer = "UTO" }, true, false},
		"zeros":             {func(f *mrz.Fields) { f.Number = "XX0000000" }, true, false},
		"named specimen":    {func(f *mrz.Fields) { f.GivenNames = "ANNA SPECIMEN" }, true, false},
		"named Muster":      {func(f *mrz.Fields) { f.Surname = "MUSTER" }, false, true},
		"named Musterovics": {func(f *mrz.Fields) { f.Surname = "MUSTEROVICS" }, false, false},
	} {
		d := passport()
		c.change(&d.MRZ.Fields)
		d.fillFields()
		if (d.SpecimenMark() != "") != c.specimen || d.HasSampleName() != c.sample {
			t.Errorf("%s: %q, sample name %t", name, d.SpecimenMark(), d.HasSampleName())
		}
	}
}

func TestPlausibleValidity(t *testing.T) {
	for _, c := range []struct {
		kind, issuer, birth, issued, expiry string
		want                                bool
	}{
		{Passport, "GBR", "1979-03-14", "", "2037-08-01", true},
		{Passport, "D", "1979-03-14", "", "2055-06-01", false},
		{Passport, "D", "1979-03-14", "2005-06-01", "2030-06-01", false},
		{Passport, "BLR", "1950-03-14", "", "2050-03-14", true},
		{IdentityCard, "FRA", "1995-03-14", "", "2041-06-01", true},
		{IdentityCard, "FRA", "1995-03-14", "", "2055-06-01", false},
		{IdentityCard, "FRA", "2015-03-14", "", "2041-06-01", false},
		{IdentityCard, "ROU", "1965-03-14", "", "2075-03-14", true},
		{IdentityCard, "ESP", "1950-03-14", "", "9999-01-01", true},
		{IdentityCard, "ESP", "1995-03-14", "", "9999-01-01", false},
	} {
		d := passport()
		d.Type, d.Print = c.kind, &PrintCheckResult{Issued: c.issued}
		d.MRZ.Fields = mrz.Fields{Issuer: c.issuer, Birth: mrz.Date{ISO: c.birth}, Expiry: mrz.Date{ISO: c.expiry}}
		if got, known := d.PlausibleValidity(d.today); got != c.want || !known {
			t.Errorf("%+v: %t, known %t", c, got, known)
		}
	}
}

// No printed text makes the comparison fail, or confirms a field together with a conflict.
func FuzzPrint(f *testing.F) {
	f.Add("Surname", "Müller-Lüdenscheidt", "09 OKT/OCT 1971")
	f.Add("Passport No", "XA 0000014", "17 1月/JAN 2029")
	f.Fuzz(func(t *testing.T, a, b, c string) {
		d := passport()
		d.comparePrinted(column(a, b, c), false)
		d.overprint().WordIn(a, 9, true)
		if d.Print.Confirmed+len(d.Conflicts) > d.Print.Compared || d.Print.Sufficient && len(d.Conflicts) > 0 {
			t.Errorf("%+v, conflicts %+v", d.Print, d.Conflicts)
		}
	})
}
