package document_test

import (
	"slices"
	"strings"
	"testing"

	"gatehouse/engine/document"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
	"gatehouse/store/testtier"
)

// typeset returns a white page with lines of OCR-B at its foot. A space leaves its cell empty.
func typeset(t *testing.T, lines ...string) *picture.Picture {
	t.Helper()
	glyphs, err := specimen.Alphabet(enginetest.Asset(t, "OCRB.otf"))
	if err != nil {
		t.Fatal(err)
	}
	pitch := float64(glyphs.Width) / float64(mrz.Symbols)
	w, spacing := int(pitch), glyphs.Height*7/6
	p := picture.New(w*(len(lines[0])+4), 20*w)
	for i := range p.Pix {
		p.Pix[i] = 255
	}
	for i, line := range lines {
		top := p.Height - (len(lines)-i+1)*spacing
		for k := range len(line) {
			for y := 0; y < glyphs.Height && line[k] != ' '; y++ {
				from := y*glyphs.Width + int(pitch*float64(mrz.Index(line[k])))
				copy(p.Pix[3*((top+y)*p.Width+(k+2)*w):][:3*w], glyphs.Pix[3*from:])
			}
		}
	}
	return p
}

func TestNationalVariants(t *testing.T) {
	testtier.Full(t)
	const second, third = "7408122F1204159UTO<<<<<<<<<<<6", "ERIKSSON<<ANNA<MARIA<<<<<<<<<<"
	for _, c := range []struct {
		lines              []string
		kind, field, value string
		trusted            bool
	}{
		{[]string{"RPESTD231458907<<<<<<<<<<<<<<<", second, third}, document.ResidencePermit, "issuer", "EST", true},
		{[]string{"DLDZAD231458907<<<<<<<<<<<<<<<", second, third}, document.DrivingLicence, "issuer", "DZA", true},
		{[]string{"WKUTOD231458907<<<<<<<<<<<<<<<", second, third}, document.Unknown, "number", "D23145890", true},
		{[]string{"IDMEXD231458907<<<<<<<<<<<<<<<", "7408122H1204159MEX<<<<<<<<<<<6", third}, document.IdentityCard, "sex", "M", true},
		{[]string{"I<UTOD231458907<<<<<<<<<<<<<<<", second, "ERIKSSON<<ANNA<3<<<<<<<<<<<<<<"}, document.IdentityCard, "given_names", "ANNA 3", false},
		{[]string{"PNRUSZU62VA<<7LI8<IL9INI3NA<<<<<<<<<<<<<<<<<", "4511234569RUS8504124F<<<<<<<2120507770001<86"},
			document.Passport, "given_names", "IULIIA ILINICHNA", true},
		{[]string{"PNRUSHOHLOV<<IVAN<<<<<<<<<<<<<<<<<<<<<<<<<<<", "4511234569RUS8504124M<<<<<<<2120507770001<86"},
			document.Passport, "surname", "KHOKHLOV", true},
		{[]string{"IDFRADUMOULIN<<<<<<<<<<<<<<<<<751012", "1303751012348CLAIRE<<MARIE<7903144F0"}, document.IdentityCard, "expiry", "2028-03", true},
	} {
		d := read(t, typeset(t, c.lines...))
		if d.MRZ == nil || !slices.Equal(d.MRZ.Lines, c.lines) || d.Type != c.kind || d.Fields[c.field].Value != c.value || d.Trusted != c.trusted {
			t.Errorf("%q: type %s, %s %q, trusted %t, read %+v", c.lines, d.Type, c.field, d.Fields[c.field].Value, d.Trusted, d.MRZ)
		}
	}
}

// Some specimens and early documents are printed with a filler too many.
func TestLineThatIsTooLong(t *testing.T) {
	testtier.Full(t)
	want := []string{"I<UTOD231458907<<<<<<<<<<<<<<<", "7408122F1204159UTO<<<<<<<<<<<6", "ERIKSSON<<ANNA<MARIA<<<<<<<<<<"}
	for _, spare := range [][2]string{{"<", "<"}, {"", "<<"}} {
		if d := read(t, typeset(t, want[0]+spare[0], want[1], want[2]+spare[1])); d.MRZ == nil || !d.Trusted || !slices.Equal(d.MRZ.Lines, want) {
			t.Errorf("%q: read %+v", spare, d.MRZ)
		}
	}
	// Lines of three different lengths may be misread, and are then not trusted.
	if d := read(t, typeset(t, want[0]+"<", want[1], want[2]+"<<")); d.Trusted && !slices.Equal(d.MRZ.Lines, want) {
		t.Errorf("trusted %+v", d.MRZ)
	}
}

func TestLicenceLine(t *testing.T) {
	testtier.Full(t)
	for line, want := range map[string]string{
		"D1NLD150949621115M2Z6KC47X2W71": "5094962111",
		"D1FRA13AA000026181231MARTIN<<9": "13AA00002",
		"D1NLD150949621115M2Z6KC47X2W72": "", // a wrong check digit
		"D1NLD15094 621115M2Z6KC47X2W71": "", // a hidden digit
	} {
		d := read(t, typeset(t, line))
		if number := d.Fields[document.FieldNumber]; number.Value != want || d.MRZ != nil || d.Trusted ||
			want != "" && (d.Type != document.DrivingLicence || d.Country != line[2:5] || !number.Has(document.FromMRZ)) {
			t.Errorf("%s: type %s of %q, number %+v, want %q", line, d.Type, d.Country, number, want)
		}
	}
}

// Text in the MRZ's own typeface and size is the likeliest to be forced into a grammar.
func TestNoMRZIsInvented(t *testing.T) {
	testtier.Full(t)
	for _, lines := range [][]string{
		{"VALIDA EM TODO O TERRITORIO NACIONAL", "00123456789 BRA 12031985 25062031 AB"},
		{"VEIRLANDAPASSPORTCARDCARTAPASCARTEDE", "C012345671IRL19850312F20310625123456"},
	} {
		if d := read(t, typeset(t, lines...)); d.MRZ != nil {
			t.Errorf("%s\nis read as %+v", strings.Join(lines, "\n"), d.MRZ)
		}
	}
}
