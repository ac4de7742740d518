package layout

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestUncertainValuesStayEmpty(t *testing.T) {
	catalogue := newCatalogue(t)
	for _, c := range []struct{ name, card, want string }{
		{"a name that may have lost a letter", "Surname\nMikus\nGiven names\nRefk~Refik", "MIKUS||||"},
		{"a rival that differs in the caption", "Surname: Mikus~Surnarne: Mikus", "MIKUS||||"},
		{"a rival that differs in an accent", "Surname\nMikus~Mikuš", "MIKUS||||"},
		{"a contested first line", "Surname\nVAN DYK~VAN DIJK\nBERG\nGiven names\nANNA", "|ANNA|||"},
		{"a second line that may be the given name", "Surname\nERIKSSON\nANNA", "||||"},
		{"a number that may have gained a letter", "Card No\nR12345678~12345678", "||||"},
		{"a letter between caption and number", "CARD NUMBER R 12345678", "||||"},
		{"a number with a letter of its own", "CARD NUMBER R12345678", "|||R12345678|"},
		{"a Cyrillic word", "Card No\n3AXAP0B", "||||"},
		{"a Japanese date", "平成21804238", "||||"},
	} {
		assert.Equal(t, "captions||"+c.want, summary(catalogue.Read(linesOf(c.card), nil, today)), c.name)
	}
}

func TestUncertainSurnameAsksForABetterPicture(t *testing.T) {
	for name, doubt := range map[string]func(*Line){
		"glare":          func(l *Line) { l.Hidden = true },
		"another script": func(l *Line) { l.Foreign = true },
	} {
		lines := linesOf("Surname\nCOKOJIOBA\nGiven names\nSUSAN\nDate of birth\n12.08.1974")
		doubt(&lines[1])
		r := newCatalogue(t).Read(lines, nil, today)
		assert.Empty(t, r.Fields[Surname].Value, "%s: surname", name)
		assert.Equal(t, Illegible, r.Outcome, "%s: outcome", name)
	}
}

func TestAWholeNameKeepsItsSecondLine(t *testing.T) {
	for _, pitch := range []float64{24, 32} {
		lines := linesOf("UTOPIA\nRESIDENT SERVICE CARD\n^Name\nANNA MARIA\nERIKSSON\n\n^Date of birth\n12.08.1974")
		lines[4].Y = lines[3].Y + pitch
		r := newCatalogue(t).Read(lines, nil, today)
		assert.Contains(t, []string{"", "ANNA MARIA ERIKSSON"}, r.Fields[Surname].Value, "the name with lines %v apart", pitch)
	}
}

func TestFactsOfTheIssuerApply(t *testing.T) {
	for want, card := range map[string]string{
		"ktp|IDN|ANNA ERIKSSON||1974-08-12|3201015208740001|" + lifelong: `
			KARTU TANDA PENDUDUK
			NIK : 3201015208740001
			Nama : ANNA ERIKSSON
			Tempat/Tgl Lahir : BOGOR, 12-08-1974
			Berlaku Hingga : 12-08-2017`,
		"aadhaar|IND|ANNA ERIKSSON||1974|XXXXXXXX0124|" + lifelong: `
			AADHAAR
			Anna Eriksson
			Year of Birth: 1974
			2345 6789 0124`,
		"captions|PHL|ERIKSSON|ANNA|1974-03-11||": `
			REPUBLIC OF THE PHILIPPINES
			Last name: ERIKSSON
			Given names: ANNA
			Date of birth: 03/11/1974`,
	} {
		assert.Equal(t, want, summary(newCatalogue(t).Read(linesOf(card), nil, today)), "the reading of %s", card)
	}
}

func TestANumberIsCertainOnlyIfSomethingConfirmsIt(t *testing.T) {
	const holder = "Surname: ERIKSSON\nGiven names: ANNA\nDate of birth: 12.08.1974\n"
	const licence = "DRIVING LICENCE\nERIKSSON\nANNA\n12.08.1974\n05.04.2021\n05.04.2031\n"
	for _, c := range []struct{ name, card, certain, uncertain string }{
		{"no doubt", holder + "Card No\n17305186", "17305186", ""},
		{"a look-alike", holder + "Card No\n17305186~I7305186", "", "17305186"},
		{"a look-alike that the issuer's form excludes", "SLOVAK REPUBLIC\n" + holder + "Card No\nRT023430~RTO23430", "RT023430", ""},
		{"a look-alike that its form allows", "NEDERLANDEN\n" + holder + "Card No\nSPEC12014~SPECI2014", "", "SPEC12014"},
		{"an O among digits", holder + "Card No\nIE12O4567", "", "IE1204567"},
		{"a zero among digits that may be an O", holder + "Card No\nIE1204567~IE12O4567", "", "IE1204567"},
		{"a second place", holder + "Card No\n17305186~I7305186\n\n17305186", "17305186", ""},
		{"no caption", holder + "\n7408121234567", "", "7408121234567"},
		{"a postcode", holder + "\nAMAUROT\n2345678", "", "2345678"},
		{"the upper right corner", "IDENTITY CARD            D2345897\n" + holder, "D2345897", ""},
		{"an unknown caption of a number", holder + "^Kadi / No.\nD2345897", "D2345897", ""},
		{"a personal number alone", holder + "Personal No: 7408121234", "7408121234", ""},
		{"a personal number on a permit", "RESIDENCE PERMIT\n" + holder + "Personal No: 7408121234", "", ""},
		{"a personal number of another form than the card's", "SLOVAK REPUBLIC\n" + holder + "Personal No: 7408121234", "", ""},
		{"the place of field 5", licence + "D2345897", "D2345897", ""},
		{"that place, perhaps with its number", licence + "523458971", "", "523458971"},
	} {
		r := newCatalogue(t).Read(linesOf(c.card), nil, today)
		assert.Equal(t, c.certain, r.Fields[Number].Value, "%s: the number", c.name)
		assert.Equal(t, c.uncertain, r.Uncertain[Number].Value, "%s: the uncertain number", c.name)
	}
}

func TestALookAlikeAsksForNoBetterPicture(t *testing.T) {
	r := newCatalogue(t).Read(linesOf("Surname: ERIKSSON\nGiven names: ANNA\nCard No\n17305186~I7305186"), nil, today)
	assert.Equal(t, UnknownLayout, r.Outcome)
}

func TestNamesOnALicenceWithoutItsFieldNumbers(t *testing.T) {
	const dates = "\n   12.08.1974\n   05.04.2021\n   05.04.2031"
	for card, want := range map[string]string{
		"DRIVING LICENCE\n\n  ERIKSSON\n2 ANNA" + dates:                                      "ERIKSSON|ANNA",
		"DRIVING LICENCE\n\n1. ERIKSSON\nANNA" + dates:                                       "ERIKSSON|ANNA",
		"DRIVING LICENCE\n\n   ERIKSSON\n   ANNA\n   D2345897" + dates:                       "ERIKSSON|ANNA",
		"DRIVER LICENSE\n\nERIKSSON\nANNA\nDOB 08/12/1974\n\n1 MAIN STREET\nDOVER, DE 19901": "ERIKSSON|ANNA",
		"DRIVING LICENCE\n\n   ERIKSSON\n   LINDQVIST\n   ANNA" + dates:                      "|",
	} {
		r := newCatalogue(t).Read(linesOf(card), nil, today)
		assert.Equal(t, want, r.Fields[Surname].Value+"|"+r.Fields[GivenNames].Value, "the names of %q", card)
	}
}
