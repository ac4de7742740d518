package specimen

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"gatehouse/engine/document/mrz"
)

// Card names a design of a document without an MRZ. Each follows a standard or a common way of printing
// captions, and none copies the look of a real state's card. The last three are Utopian too, but have the words by
// which the reader knows a national card.
type Card string

// These are the designs.
const (
	EULicence     Card = "eu-licence"     // numbered fields of ISO 18013-1
	USLicence     Card = "us-licence"     // AAMVA's numbers and captions, with the month first
	PlainLicence  Card = "plain-licence"  // names without captions above the address, with the year first
	BilingualCard Card = "bilingual-card" // French and English captions above the values
	SpanishCard   Card = "spanish-card"   // captions in capitals, month names and the parents
	PolishCard    Card = "polish-card"    // Polish captions only, and the parents' names
	TableCard     Card = "table-card"     // Indonesian captions beside the values, one name and no expiry
	CyrillicCard  Card = "cyrillic-card"  // each name in Cyrillic above its Latin spelling, and captions in both scripts
	KTP           Card = "ktp"            // the captions of Indonesia's card, with a NIK of 16 digits
	NINSlip       Card = "nin-slip"       // the captions of Nigeria's slip, with a NIN of 11 digits
	Aadhaar       Card = "aadhaar"        // a name without a caption, 12 digits, and Options.QR
)

// cardText is a text on a card. Its value has placeholders such as {surname}.
type cardText struct {
	x, y           float64 // start of the value's baseline, in millimetres
	caption, value string
}

// cardDesign says what a Card prints.
type cardDesign struct {
	title, dates string
	// months holds pairs of an English abbreviation and the one that the card prints.
	months []string
	// beside is the distance from a caption to its value on the same baseline. If it is 0, captions are above.
	beside float64
	// groups holds the lengths of the groups of a number that has only digits, and is nil for any other.
	groups []int
	// qr is the place of a QR code, if the design has one.
	qr    box
	texts []cardText
}

var cardDesigns = map[Card]cardDesign{
	EULicence: {title: "DRIVING LICENCE", dates: "02.01.2006", beside: 4.5, texts: []cardText{
		{33, 12, "1.", "{surname}"}, {33, 16.5, "2.", "{given}"}, {33, 21, "3.", "{birth} UTOPIA"}, {33, 25.5, "4a.", "{issued}"},
		{60, 25.5, "4c.", "ROADS OFFICE"}, {33, 30, "4b.", "{expiry}"}, {60, 30, "4d.", "8841207753"}, {33, 34.5, "5.", "{number}"}, {33, 43, "9.", "AM/B"}}},
	USLicence: {title: "DRIVER LICENSE", dates: "01/02/2006", beside: 8, texts: []cardText{
		{36, 11, "4d DL", "{number}"}, {36, 15, "4b EXP", "{expiry}"}, {36, 19.5, "1 LN", "{surname}"}, {36, 23, "2 FN", "{given}"},
		{36, 27, "8", "2570 HARBOR STREET"}, {36, 30, "", "AMAUROT, UT 84000"}, {36, 34.5, "3 DOB", "{birth}"}, {36, 39, "15 SEX", "{sex}"},
		{64, 39, "4a ISS", "{issued}"}, {36, 43.5, "5 DD", "00417735120"}}},
	PlainLicence: {title: "DRIVER'S LICENCE", dates: "2006/01/02", beside: 6, texts: []cardText{
		{34, 12, "DL", "{number}"}, {28, 18, "", "{surname}"}, {28, 21.5, "", "{given}"}, {28, 25.5, "", "41 ANYDER ROAD"},
		{28, 29, "", "AMAUROT, UT A1B 2C3"}, {34, 35, "DOB", "{birth}"}, {34, 39.5, "ISS", "{issued}"}, {62, 39.5, "EXP", "{expiry}"}}},
	BilingualCard: {title: "IDENTITY CARD", dates: "02 01 2006", texts: []cardText{
		{28, 13, "Nom / Surname", "{surname}"}, {28, 20, "Prénoms / Given names", "{given}"}, {28, 27, "Sexe / Sex", "{sex}"},
		{48, 27, "Date de naissance / Date of birth", "{birth}"}, {28, 34, "Lieu de naissance / Place of birth", "AMAUROT"},
		{28, 41, "N° du document / Document No", "{number}"}, {58, 41, "Expire le / Expiry date", "{expiry}"}}},
	SpanishCard: {title: "CÉDULA DE IDENTIDAD", dates: "02 Jan 2006", months: strings.Fields("JAN ENE APR ABR AUG AGO DEC DIC"), texts: []cardText{
		{28, 13, "APELLIDOS", "{surname}"}, {28, 20, "NOMBRES", "{given}"}, {28, 27, "NOMBRE DEL PADRE", "RAFAEL HITLODEO"},
		{28, 34, "FECHA DE NACIMIENTO", "{birth}"}, {56, 34, "NÚMERO DE DOCUMENTO", "{number}"}, {28, 41, "FECHA DE EMISIÓN", "{issued}"},
		{56, 41, "FECHA DE VENCIMIENTO", "{expiry}"}}},
	PolishCard: {title: "DOWÓD OSOBISTY", dates: "02.01.2006", texts: []cardText{
		{28, 13, "Nazwisko", "{surname}"}, {28, 20, "Imiona", "{given}"}, {28, 27, "Nazwisko rodowe", "MORUS"}, {56, 27, "Imiona rodziców", "TOMASZ JOANNA"},
		{28, 34, "Data urodzenia", "{birth}"}, {56, 34, "Płeć", "{sex}"}, {28, 41, "Numer dokumentu", "{number}"}, {56, 41, "Termin ważności", "{expiry}"}}},
	TableCard: {title: "KARTU IDENTITAS", dates: "02-01-2006", beside: 17, texts: []cardText{
		{44, 13, "Nomor kartu", ": {number}"}, {44, 18, "Nama", ": {name}"}, {44, 23, "Tanggal lahir", ": {birth}"},
		{44, 28, "Nama ibu", ": SITI AMINAH"}, {44, 33, "Alamat", ": JL ANYDER 12"}, {44, 38, "Sah sehingga", ": SEUMUR HIDUP"}}},
	CyrillicCard: {title: "ЛИЧНА КАРТА", dates: "02.01.2006", texts: []cardText{
		{28, 13, "Фамилия / Surname", "{фамилия}"}, {28, 16.2, "", "{surname}"}, {28, 23.5, "Име / Given names", "{име}"}, {28, 26.7, "", "{given}"},
		{28, 34, "Дата на раждане / Date of birth", "{birth}"}, {66, 34, "Пол / Sex", "{sex}"},
		{28, 41, "№ на документа / Document No", "{number}"}, {60, 41, "Валидност / Expiry", "{expiry}"}}},
	KTP: {title: "KARTU TANDA PENDUDUK", dates: "02-01-2006", beside: 17, groups: []int{16}, texts: []cardText{
		{44, 13, "NIK", ": {number}"}, {44, 18, "Nama", ": {name}"}, {44, 23, "Tempat/Tgl Lahir", ": AMAUROT, {birth}"},
		{44, 28, "Alamat", ": JL ANYDER 12"}, {44, 33, "Status Perkawinan", ": KAWIN"}, {44, 38, "Kewarganegaraan", ": WNI"},
		{44, 43, "Berlaku Hingga", ": SEUMUR HIDUP"}}},
	NINSlip: {title: "DIGITAL NIN SLIP", dates: "02 Jan 2006", groups: []int{4, 3, 4}, texts: []cardText{
		{28, 13, "SURNAME/NOM", "{surname}"}, {28, 20, "GIVEN NAMES/PRÉNOMS", "{given}"}, {28, 27, "DATE OF BIRTH", "{birth}"},
		{56, 27, "SEX/SEXE", "{sex}"}, {56, 34, "ISSUE DATE", "{issued}"}, {28, 43, "National Identification Number (NIN)", "{number}"}}},
	Aadhaar: {title: "AADHAAR", dates: "02/01/2006", groups: []int{4, 4, 4}, qr: box{49.5, 17.5, 35.5, 35.5}, texts: []cardText{
		{27, 12, "", "{name}"}, {27, 16, "", "DOB: {birth}"}, {27, 41, "", "{number}"}}},
}

// Cards returns the designs that DrawCard draws.
func Cards() []Card { return slices.Sorted(maps.Keys(cardDesigns)) }

// DrawCard draws the front of a document without an MRZ. It ignores the options' Format, Ghost and Alter. The
// result's Fields are as the card prints them: a name in one field is the surname, and an expiry that is not printed is empty.
func DrawCard(card Card, o Options) (*Specimen, error) {
	design, ok := cardDesigns[card]
	if !ok {
		return nil, fmt.Errorf("unknown card %q: choose one of %q", card, Cards())
	}
	if err := checkPicture(o.Portrait); err != nil {
		return nil, fmt.Errorf("portrait: %w", err)
	}
	if o.Today.IsZero() {
		return nil, errors.New("Options.Today is not set")
	}
	f, err := design.holder(o)
	if err != nil {
		return nil, err
	}
	l := *layouts[mrz.TD1]
	l.header, l.portrait = 6.5, box{3.5, 10, 21, 27}
	c, err := newCanvas(l.width, l.height, o.Font)
	if err != nil {
		return nil, err
	}
	paper := l
	paper.height += mrzHeight // The pattern also covers the place of an MRZ.
	c.drawPaper(&paper, randomStream(o.Seed, streamPaper))
	c.drawPortrait(l.portrait, o.Portrait)
	if err := c.drawCardText(&l, design, design.placeholders(f, o.Today)); err != nil {
		return nil, err
	}
	if o.QR != "" {
		if err := c.drawQR(design.qr, o.QR); err != nil {
			return nil, fmt.Errorf("the QR code of card %q: %w", card, err)
		}
	}
	if design.prints("{name}") {
		f.Surname, f.GivenNames = wholeName(f), ""
	}
	if !design.prints("{expiry}") {
		f.Expiry = mrz.Date{}
	}
	return &Specimen{Image: fromImage(c.img), Fields: f, Lines: []string{}, PortraitBox: pixelRect(l.portrait)}, nil
}

func (d cardDesign) prints(placeholder string) bool {
	return slices.ContainsFunc(d.texts, func(t cardText) bool { return strings.Contains(t.value, placeholder) })
}

func wholeName(f mrz.Fields) string { return strings.TrimSpace(f.GivenNames + " " + f.Surname) }

func (d cardDesign) randomNumber(r *rand.Rand) (number string) {
	if d.groups == nil {
		return fmt.Sprintf("%c%08d", codeAlphabet[10+r.IntN(len(codeAlphabet)-10)], r.IntN(1e8))
	}
	for _, length := range d.groups {
		for range length {
			number += strconv.Itoa(r.IntN(10))
		}
	}
	return number
}

// grouped returns a number with a space between its groups.
func (d cardDesign) grouped(number string) string {
	var parts []string
	for _, length := range d.groups {
		if length < len(number) {
			parts = append(parts, number[:length])
			number = number[length:]
		}
	}
	return strings.Join(append(parts, number), " ")
}

// holder returns the fields to print, with the centuries of their dates.
func (d cardDesign) holder(o Options) (mrz.Fields, error) {
	if o.Fields == nil {
		o.Fields = RandomHolder(o.Seed, o.Today)
		o.Fields.Number = d.randomNumber(randomStream(o.Seed, streamFields))
	}
	f := *o.Fields
	if f.Issuer != specimenIssuer {
		return f, fmt.Errorf("cannot draw a document of issuer %q: only %s is supported", f.Issuer, specimenIssuer)
	}
	dated := *RandomHolder(o.Seed, o.Today) // A card's number and names need not fit an MRZ.
	dated.Birth = f.Birth
	dated.Expiry = cmp.Or(f.Expiry, dated.Expiry)
	lines, err := mrz.Compose(mrz.TD3, dated)
	if err != nil {
		return f, err
	}
	read, err := mrz.Parse(mrz.TD3, lines, o.Today)
	return mrz.Fields{Issuer: f.Issuer, Surname: f.Surname, GivenNames: f.GivenNames, Number: f.Number, Sex: f.Sex, Birth: read.Birth, Expiry: read.Expiry}, err
}

func (d cardDesign) placeholders(f mrz.Fields, today time.Time) *strings.Replacer {
	date := func(iso string) string {
		t, err := time.Parse(time.DateOnly, iso)
		if err != nil {
			return iso
		}
		return strings.NewReplacer(d.months...).Replace(strings.ToUpper(t.Format(d.dates)))
	}
	issued := today.AddDate(-1, 0, 0).Format(time.DateOnly)
	return strings.NewReplacer("{surname}", strings.ToUpper(f.Surname), "{given}", strings.ToUpper(f.GivenNames), "{number}", d.grouped(f.Number),
		"{name}", strings.ToUpper(wholeName(f)), "{фамилия}", inCyrillic(f.Surname), "{име}", inCyrillic(f.GivenNames),
		"{sex}", cmp.Or(f.Sex, "X"), "{birth}", date(f.Birth.ISO), "{expiry}", date(f.Expiry.ISO), "{issued}", date(min(issued, f.Expiry.ISO)))
}

// inCyrillic spells a name in Cyrillic capitals, letter by letter.
func inCyrillic(name string) string {
	alphabet := []rune("АБЦДЕФГХИЙКЛМНОПКРСТУВВХЫЗ")
	return strings.Map(func(r rune) rune {
		if r < 'A' || r > 'Z' {
			return r
		}
		return alphabet[r-'A']
	}, mrz.Transliterate(name))
}

func (c *canvas) drawCardText(l *layout, d cardDesign, values *strings.Replacer) error {
	c.fill(box{0, 0, l.width, l.header}, l.accent)
	heading, small, large := textStyle{c.bold, 3, strip}, textStyle{c.regular, 1.7, grey}, textStyle{c.bold, l.value, black}
	errs := []error{
		c.drawText(heading, l.margin, 4.4, l.width, "UTOPIA"),
		c.drawText(heading, 40, 4.4, l.width, d.title),
		c.drawText(textStyle{c.bold, 4, marked}, l.portrait.x, 49, l.portrait.width, "SPECIMEN"),
	}
	for _, t := range d.texts {
		x, y := t.x-d.beside, t.y
		if d.beside == 0 {
			y -= l.value + 0.6
		}
		errs = append(errs, c.drawText(small, x, y, l.width, t.caption), c.drawText(large, t.x, t.y, l.width-2-t.x, values.Replace(t.value)))
	}
	return errors.Join(errs...)
}
