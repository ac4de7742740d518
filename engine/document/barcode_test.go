package document

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/boombuler/barcode/pdf417"

	"gatehouse/engine/barcode"
	"gatehouse/engine/picture"
)

const licenceData = "@\n\x1e\rANSI 636000100001DL00310100DLDAQT64235789\nDCSHOLLOWAY\nDACANNA\nDADMARIE\nDBB01021986\nDBA12102034\nDBD06062019\n"

func withPrintedValues(values map[string]string) *Document {
	d := &Document{Type: Unknown, Fields: map[string]Field{}}
	d.Merge(Reading{Source: FromPrint, Values: values})
	return d
}

func TestBarcodeOnTheBackFillsTheFields(t *testing.T) {
	symbol, err := pdf417.Encode(licenceData, 4)
	if err != nil {
		t.Fatal(err)
	}
	back := picture.New(symbol.Bounds().Dx(), symbol.Bounds().Dy())
	for i := range back.Pix {
		r, _, _, _ := symbol.At(i/3%back.Width, i/3/back.Width).RGBA()
		back.Pix[i] = byte(r)
	}
	var sides []*side
	for _, p := range []*picture.Picture{picture.New(50, 50), back.Resize(3*back.Width, 3*back.Height).Rotate(1)} {
		sides = append(sides, new(Reader).newSide(NewScan(p), Options{}))
	}
	d := withPrintedValues(map[string]string{FieldSurname: "HOLLOWAY"})
	d.readBarcodes(t.Context(), sides, nil)
	if d.Type != DrivingLicence || d.Country != "USA" || d.Fields[FieldBirth].Value != "1986-01-02" || d.Trusted || len(d.Signed) > 0 ||
		!slices.Equal(d.Fields[FieldSurname].Sources, []Source{FromBarcode, FromPrint}) {
		t.Errorf("got %+v", d)
	}
}

func TestBarcodeIsComparedWithThePrint(t *testing.T) {
	for _, c := range []struct {
		field, printed, more string
		value                string // empty for a conflict
	}{
		{FieldSurname, "H0LLOWAY", "", "HOLLOWAY"},
		{FieldSurname, "GALLOWAY", "", ""},
		{FieldSurname, "HOLLOWAYSON", "", ""},
		{FieldSurname, "HOLLOWAYSON", "DDET", "HOLLOWAYSON"},
		{FieldSurname, "GALLOWAY", "DDET", ""},
		{FieldGiven, "ANNA M", "", "ANNA MARIE"},
		{FieldGiven, "ANNA", "", "ANNA MARIE"},
		{FieldGiven, "ANN", "", ""},
		{FieldGiven, "ANNA K", "", ""},
		{FieldBirth, "1968-01-02", "", ""},
		{FieldExpiry, "2036-12-10", "", ""},
		{FieldNumber, "T64235780", "", ""},
		{FieldIssued, "2021-01-01", "", "2019-06-06"},
	} {
		d := withPrintedValues(map[string]string{c.field: c.printed})
		d.mergeBarcode(parseBarcode(barcode.Symbol{Format: barcode.PDF417, Text: licenceData + c.more}, nil))
		if conflict := len(d.Conflicts) > 0; conflict != (c.value == "") || !conflict && d.Fields[c.field].Value != c.value {
			t.Errorf("%+v: got %+v, conflicts %v", c, d.Fields[c.field], d.Conflicts)
		}
	}
}

func TestAadhaarNumbersAreMasked(t *testing.T) {
	code := barcode.Symbol{Format: barcode.QR, Text: `<PrintLetterBarcodeData uid="234567890124" name="Asha Rao" yob="1990"/>`}
	for printed, conflicts := range map[string]int{"234567890124": 0, "234567890555": 1} {
		front := withPrintedValues(map[string]string{FieldNumber: printed, FieldSurname: "ASHA RAO", FieldBirth: "1990-05-06"})
		front.Text = []Text{{Text: "2345 6789 0124"}, {Text: "VID: 9123 2345 6789 1111"}}
		back := &Document{Text: []Text{{Text: "2345"}, {Text: "6789"}, {Text: "0124"}}}
		front.mergeBarcode(parseBarcode(code, nil))
		maskAadhaar([]*Document{front, back})
		out, err := json.Marshal([]*Document{front, back})
		if err != nil || strings.Contains(string(out), "2345") || strings.Contains(string(out), "6789") ||
			front.Fields[FieldNumber].Value != "XXXXXXXX0124" || len(front.Conflicts) != conflicts || len(front.Signed) > 0 {
			t.Errorf("got %s, %v", out, err)
		}
	}
}

func TestOnlyAadhaarNumbersAreMasked(t *testing.T) {
	for _, c := range []struct{ title, number, want string }{
		{"Government of India", "234567890125", "XXXXXXXX0125"},
		{"9999 4105 7058", "999941057058", "XXXXXXXX7058"},
		{"Government of India", "MH1420110062821", "MH1420110062821"},
		{"PROVINSI JAWA BARAT", "3201234567890001", "3201234567890001"},
	} {
		d := withPrintedValues(map[string]string{FieldNumber: c.number})
		d.Text = []Text{{Text: c.title}}
		if maskAadhaar([]*Document{d}); d.Fields[FieldNumber].Value != c.want {
			t.Errorf("%+v: got %s", c, d.Fields[FieldNumber].Value)
		}
	}
}

func TestLettersReadIntoABarcodeAreNoSpecimenMark(t *testing.T) {
	d := &Document{Barcode: &Barcode{Format: barcode.QR}}
	if part, whole := d.overprint().WordIn("ALLI", 25, true), d.overprint().WordIn("SAMPLE", 25, true); part != "" || whole != "SAMPLE" {
		t.Errorf("got %q and %q", part, whole)
	}
}
