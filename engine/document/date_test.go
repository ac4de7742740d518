package document

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"gatehouse/engine/document/geom"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/document/ocr"
	"gatehouse/engine/document/outline"
	"gatehouse/engine/document/printed"
	"gatehouse/engine/picture"
)

// at returns a line of text at a position, ten pixels per letter and twenty high.
func at(x, y float64, text string) *printed.Line {
	w := 10 * float64(len(text))
	return lineIn(geom.Box{Centre: geom.XY(x+w/2, y+10), Along: geom.XY(1, 0), Long: w, Short: 20}, geom.XY(1, 0), text)
}

func lineIn(b geom.Box, right geom.Vec, text string) *printed.Line {
	return printed.NewLine(b, right, ocr.Reading{Text: text, Score: 1})
}

// upright returns the lines of an upright sheet.
func upright(lines ...*printed.Line) []printed.Text {
	return (&printed.Sheet{View: outline.View{Picture: picture.New(1, 1)}, Right: geom.XY(1, 0), Lines: lines}).Texts()
}

// MRZ returns a document of which only the MRZ was read, with certainty.
func mrzOnly(t *testing.T, birth, expiry string) *Document {
	t.Helper()
	fields := mrz.Fields{DocumentCode: "I", Issuer: "UTO", Surname: "MUSTER", Number: "C01X00T47", Nationality: "UTO",
		Birth: mrz.Date{Raw: birth}, Expiry: mrz.Date{Raw: expiry}, Optional: "987654321"}
	lines, err := mrz.Compose(mrz.TD1, fields)
	if err != nil {
		t.Fatal(err)
	}
	d := &Document{Type: IdentityCard, today: time.Date(2026, 11, 24, 0, 0, 0, 0, time.UTC), Fields: map[string]Field{},
		MRZ: &mrz.Reading{Format: mrz.TD1, Lines: lines, Valid: true, Trusted: true}}
	if d.MRZ.Fields, err = mrz.Parse(mrz.TD1, lines, time.Date(2026, 11, 24, 0, 0, 0, 0, time.UTC)); err != nil {
		t.Fatal(err)
	}
	d.fillFields()
	d.Trusted = d.isTrusted()
	return d
}

// The printed birth year settles the century; an issue or expiry date does not.
func TestPrintSettlesTheCentury(t *testing.T) {
	for name, c := range map[string]struct {
		birth string
		print []*printed.Line
		want  string // empty if it stays unknown
	}{
		"an old woman":                    {"250812", []*printed.Line{at(0, 0, "12 AUG 1925")}, "1925-08-12"},
		"issued on her birthday":          {"250812", []*printed.Line{at(0, 0, "12 AUG 2025"), at(0, 100, "12 AUG 1925")}, "1925-08-12"},
		"a child":                         {"250812", []*printed.Line{at(0, 0, "Date of birth"), at(0, 24, "12 AUG 2025")}, "2025-08-12"},
		"a child's, caption to the left":  {"250812", []*printed.Line{at(0, 0, "Nacimiento"), at(110, 0, "12 08 2025")}, "2025-08-12"},
		"a date of issue":                 {"250812", []*printed.Line{at(0, 0, "Date of issue"), at(0, 24, "12 AUG 2025")}, ""},
		"perhaps a date of issue":         {"250812", []*printed.Line{at(0, 0, "12 AUG 2025")}, ""},
		"a young man":                     {"060812", []*printed.Line{at(0, 0, "12 AUG 2006")}, "2006-08-12"},
		"a year of two digits":            {"060812", []*printed.Line{at(0, 0, "12 AUG 06")}, ""},
		"another day":                     {"060812", []*printed.Line{at(0, 0, "13 AUG 2006")}, ""},
		"nothing":                         {"060812", nil, ""},
		"the expiry, not a child's birth": {"250812", []*printed.Line{at(0, 0, "Date of expiry"), at(0, 24, "12 AUG 2025")}, ""},
	} {
		d := mrzOnly(t, c.birth, "310303")
		if !d.MRZ.Fields.Birth.Uncertain || d.Trusted {
			t.Fatalf("%s: %+v is certain before the print is read", name, d.MRZ.Fields.Birth)
		}
		d.comparePrinted(upright(c.print...), false)
		if b := d.MRZ.Fields.Birth; b.Uncertain != (c.want == "") || d.Trusted == b.Uncertain ||
			!b.Uncertain && (b.ISO != c.want || d.Fields["birth"].Value != c.want) {
			t.Errorf("%s: %+v, field %+v, trusted %t", name, b, d.Fields["birth"], d.Trusted)
		}
	}
}

func TestPrintSettlesTheExpiry(t *testing.T) {
	for _, c := range []struct {
		raw, print string
		want       mrz.Date
	}{
		{"991231", "31.12.9999", mrz.Date{ISO: "9999-12-31", Possible: true, Unlimited: true}},
		{"991231", "31.12.1999", mrz.Date{ISO: "1999-12-31", Possible: true}},
		{"991231", "31.12.2020", mrz.Date{Possible: true, Uncertain: true}},
		{"999999", "Bez omezení", mrz.Date{Possible: true, Unlimited: true}},
		{"<<<<<<", "PERMANENTE", mrz.Date{Possible: true, Unlimited: true}},
		{"<<<<<<", "RESIDENTE PERMANENTE", mrz.Date{Possible: true, Absent: true}}, // the holder, not the card
		{"310303", "UNBEFRISTET", mrz.Date{ISO: "2031-03-03", Possible: true}},     // the permission, not the card
	} {
		d := mrzOnly(t, "480101", c.raw)
		d.comparePrinted(upright(at(0, 0, c.print)), false)
		c.want.Raw = c.raw
		if got := d.MRZ.Fields.Expiry; got != c.want || d.Trusted == got.Uncertain {
			t.Errorf("%s, %q: %+v, trusted %t", c.raw, c.print, got, d.Trusted)
		}
	}
}

// A different number or date in a field that the MRZ also has makes the document untrusted. Other numbers and
// dates on the page do not.
func TestContradictions(t *testing.T) {
	for name, c := range map[string]struct {
		print []*printed.Line
		field string
	}{
		"another number":               {[]*printed.Line{at(0, 0, "Document No"), at(0, 24, "D99X11T47")}, "number"},
		"another number, one line":     {[]*printed.Line{at(0, 0, "Passport No. D99X11T47")}, "number"},
		"another year of birth":        {[]*printed.Line{at(0, 0, "Date of birth"), at(0, 24, "12 AUG 1984")}, "birth"},
		"the same without a caption":   {[]*printed.Line{at(0, 0, "12 AUG 1984")}, "birth"},
		"another day of birth":         {[]*printed.Line{at(0, 0, "Date of birth"), at(0, 24, "28.08.1964")}, "birth"},
		"a later expiry":               {[]*printed.Line{at(0, 0, "03 MAR 2036")}, "expiry"},
		"an earlier expiry":            {[]*printed.Line{at(0, 0, "Fecha de caducidad"), at(0, 24, "03 03 2026")}, "expiry"},
		"a date of issue":              {[]*printed.Line{at(0, 0, "03 MAR 2021")}, ""},
		"issued on a birthday":         {[]*printed.Line{at(0, 0, "Date of issue"), at(0, 24, "12 AUG 2021")}, ""},
		"the same, no caption":         {[]*printed.Line{at(0, 0, "12 AUG 2021")}, ""},
		"both right, a year apart":     {[]*printed.Line{at(0, 0, "Date of birth"), at(0, 24, "12 AUG 1964"), at(0, 48, "12 AUG 1984")}, ""},
		"a personal number":            {[]*printed.Line{at(0, 0, "Personal No"), at(0, 24, "123456789")}, ""},
		"the MRZ's optional number":    {[]*printed.Line{at(0, 0, "Document No"), at(0, 24, "987654321")}, ""},
		"a number of another length":   {[]*printed.Line{at(0, 0, "Document No"), at(0, 24, "1234567")}, "number"},
		"a name under a number's line": {[]*printed.Line{at(0, 0, "Document No"), at(0, 24, "MARGARETE")}, ""},
		"a telephone":                  {[]*printed.Line{at(0, 0, "Tel. 031322111")}, ""},
	} {
		d := mrzOnly(t, "640812", "310303")
		d.comparePrinted(upright(c.print...), false)
		got := ""
		if len(d.Conflicts) > 0 {
			got = d.Conflicts[0].Field
		}
		if got != c.field || len(d.Conflicts) > 1 || d.Trusted != (c.field == "") {
			t.Errorf("%s: conflicts %+v, trusted %t, want %q", name, d.Conflicts, d.Trusted, c.field)
		}
	}
	// Nor does one digit in a poor picture, or what can hardly be read.
	d := mrzOnly(t, "640817", "310303")
	if d.comparePrinted(upright(at(0, 0, "Date of birth 11 AUG 1964")), true); !d.Trusted {
		t.Errorf("a 1 for a 7 contradicts: %+v", d.Conflicts)
	}
	d = mrzOnly(t, "640812", "310303")
	blurred := at(0, 0, "Date of birth 12 AUG 1984")
	blurred.Readings[0].Score = 0.7
	if d.comparePrinted(upright(blurred), false); !d.Trusted {
		t.Errorf("a blurred text contradicts: %+v", d.Conflicts)
	}
}

// An MRZ line that is read upside down is no printed field.
func TestUpsideDownMRZIsNoPrint(t *testing.T) {
	if lines := upright(at(0, 0, ">>>>>>>>>>>>>>>NI7A1>>17")); len(lines) != 0 {
		t.Errorf("%q counts as print", lines[0].Text)
	}
}

// A card without an expiry may have any issue date, and a visa may have its own number beside the passport's.
func TestNoContradictions(t *testing.T) {
	d := mrzOnly(t, "640812", "991231")
	d.comparePrinted(upright(at(0, 0, "31 12 9999"), at(0, 100, "12 08 2019")), false)
	assert.True(t, d.Trusted, "Trusted")
	d = mrzOnly(t, "640812", "310303")
	d.Type = Visa
	d.comparePrinted(upright(at(0, 0, "Passport No"), at(0, 24, "D99X11T47")), false)
	assert.True(t, d.Trusted, "Trusted")
}

// A conflict on one side remains even if the other side confirms the value.
func TestTwoSides(t *testing.T) {
	d := mrzOnly(t, "640812", "310303")
	front, back := upright(at(0, 0, "Card No"), at(0, 24, "D99X11T47")), upright(at(0, 0, "C01X00T47"), at(0, 50, "MUSTER"))
	if d.comparePrinted(slices.Concat(back, front), false); d.Trusted || len(d.Conflicts) != 1 || d.Fields["surname"].Agreement != Confirmed {
		t.Errorf("the sides have two numbers: %+v", d.Fields)
	}
	if d.claim().FindLink(front) != nil || d.claim().FindLink(back) == nil {
		t.Errorf("linked: front %v, back %v", d.claim().FindLink(front), d.claim().FindLink(back))
	}
}

// Captions are found on a page that lies at any angle.
func TestCaptionsOfTurnedPages(t *testing.T) {
	for _, right := range []geom.Vec{geom.XY(1, 0), geom.XY(-1, 0), geom.XY(0, 1), geom.XY(0, -1), geom.XY(0.8, 0.6)} {
		s := &printed.Sheet{Right: right, Lines: []*printed.Line{
			lineIn(geom.Box{Centre: right.Times(65), Along: right, Long: 130, Short: 20}, right, "Date of birth"),
			lineIn(geom.Box{Centre: right.Times(55).Add(right.Normal().Times(24)), Along: right, Long: 110, Short: 20}, right, "12 AUG 2025"),
		}}
		if got := s.Texts()[1].Caption; got != FieldBirth {
			t.Errorf("%v: caption %q", right, got)
		}
	}
}
