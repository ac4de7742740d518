package document_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/engine"
	"gatehouse/engine/document"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
	"gatehouse/engine/specimen/namecard"
	"gatehouse/store/testtier"
)

// parseNameCard parses "state|surname|given names" as printed, followed by both as in the MRZ, and optionally by their Latin twins.
func parseNameCard(row string) namecard.Card {
	f := strings.Split(row+"||", "|")
	name := func(i int) namecard.Name { return namecard.Name{Surname: f[i], Given: f[i+1]} }
	return namecard.Card{State: f[0], Printed: name(1), InMRZ: name(3), Twin: name(5)}
}

func readNameCard(t *testing.T, e *engine.Engine, c namecard.Card, nameFont string, sides int) *document.Document {
	t.Helper()
	font := func(name string) []byte { return enginetest.Asset(t, "fonts/"+name+"-Bold.ttf") }
	fonts := namecard.Fonts{Caption: font("NotoSans"), Value: font("NotoSans"), Name: font(nameFont), MRZ: enginetest.Asset(t, "OCRB.otf")}
	front, back, err := c.Draw(fonts, nil)
	require.NoError(t, err)
	front, err = specimen.Photograph(front, 1)
	require.NoError(t, err)
	pictures := []*picture.Picture{front, back}[:sides]
	read, best, err := e.Documents.ReadSides(t.Context(), pictures, document.Options{Today: today, Text: document.TextCompared})
	require.NoError(t, err)
	require.Equal(t, sides == 2, read[best].Print != nil, "whether the print was compared with an MRZ")
	for _, line := range read[0].Text {
		t.Log(line.Text, line.Score)
	}
	return read[best]
}

func storedName(d *document.Document) namecard.Name {
	return namecard.Name{Surname: d.SpellName(document.FieldSurname), Given: d.SpellName(document.FieldGiven)}
}

func TestNamesInOwnLettersAreConfirmedAndKept(t *testing.T) {
	testtier.Full(t)
	for _, row := range []string{
		"VNM|NGUYỄN|VĂN AN|NGUYEN|VAN AN",
		"VNM|LÊ|THỊ LỆ|LE|THI LE",
		"KAZ|ОМАРОВ|МАРАТ|OMAROV|MARAT",
		"KAZ|ӘБІЛҚАСЫМОВ|ҒАНИ|ABILKASSYMOV|GANI",
		"KAZ|ЦОЙ|ЯН|TSOY|YAN",
		"KAZ|OMAROV|MARAT|OMAROV|MARAT",
		"UKR|ГРИЦЕНКО|ЄВГЕНІЯ|HRYTSENKO|YEVHENIIA",
		"SRB|ЂОРЂЕВИЋ|ЉУБИЦА|DJORDJEVIC|LJUBICA",
		"BGR|ЩЕРЕВ|ПЕТЪР|SHTEREV|PETAR",
		"UTO|ОМАРОВ|МАРАТ|OMAROV|MARAT",
		"NGA|ADEBAYỌ|ṢẸGUN|ADEBAYO|SEGUN",
		"AZE|MƏMMƏDOVA|GÜNƏŞ|MAMMADOVA|GUNASH",
		"ROU|ȘTEFĂNESCU|IONUȚ|STEFANESCU|IONUT",
	} {
		t.Run(row, func(t *testing.T) {
			c := parseNameCard(row)
			d := readNameCard(t, enginetest.Shared(t), c, "NotoSans", 2)
			assert.True(t, d.Trusted && d.Print.Sufficient, "want the MRZ confirmed, got %+v with conflicts %v", d.Print, d.Conflicts)
			assert.Equal(t, c.Printed, storedName(d), "stored name")
		})
	}
}

func TestOtherNamesInOwnLettersAreNotConfirmed(t *testing.T) {
	testtier.Full(t)
	for why, row := range map[string]string{
		"a vowel that the general recogniser drops": "VNM|VÕ|VĂN TIẾN|VO|VAN TIN",
		"the surname only among the given names":    "VNM|TRẦN|VĂN NGUYÊN|NGUYEN|VAN NGUYEN",
		"the surname only in a caption":             "VNM|LÊ|CẨM TÚ|HO|CAM TU",
		"one other letter":                          "KAZ|ОМАРОВ|МҰРАТ|OMAROV|MARAT",
		"one more letter":                           "KAZ|ОМАРОВА|МАРАТ|OMAROV|MARAT",
		"somebody else":                             "KAZ|ЩЕРБАКОВА|ЮЛИЯ|OMAROV|MARAT",
		"changed Latin twins":                       "KAZ|ОМАРОВ|МАРАТ|OMAROV|MARAT|SULEIMENOV|DAULET",
		"another state's variant":                   "RUS|ГУСЕВ|ИГОРЬ|HUSEV|IGOR",
	} {
		t.Run(why, func(t *testing.T) {
			d := readNameCard(t, enginetest.Shared(t), parseNameCard(row), "NotoSans", 2)
			assert.False(t, d.Print.Sufficient, "Sufficient")
			assert.False(t, d.Print.UnsupportedScript, "UnsupportedScript")
		})
	}
}

func TestUnreadScriptIsNoForgery(t *testing.T) {
	testtier.Full(t)
	for font, row := range map[string]string{
		"NotoSansArabic": "EGY|ﺭﻮﺼﻨﻣ|ﺪﻤﺤﻣ|MANSOUR|MOHAMED",
		"NotoSansHebrew": "ISR|יחרזמ|םהרבא|MIZRAHI|AVRAHAM",
		"NotoSans":       "GRC|ΠΑΠΑΔΟΠΟΥΛΟΥ|ΜΑΡΙΑ|PAPADOPOULOU|MARIA",
	} {
		t.Run(font, func(t *testing.T) {
			d := readNameCard(t, enginetest.Shared(t), parseNameCard(row), font, 2)
			assert.True(t, d.Print.UnsupportedScript, "UnsupportedScript in %+v", d.Print)
			assert.False(t, d.Print.Sufficient, "Sufficient")
			assert.Empty(t, d.Conflicts, "Conflicts")
		})
	}
}

func TestNamesInOwnLettersWithoutMRZ(t *testing.T) {
	testtier.Full(t)
	for _, row := range []string{"KAZ|ТӨЛЕГЕНОВ|ҚАЙРАТ|X|X", "VNM|NGUYỄN VĂN AN||X|X"} {
		t.Run(row, func(t *testing.T) {
			c := parseNameCard(row)
			assert.Equal(t, c.Printed, storedName(readNameCard(t, enginetest.Shared(t), c, "NotoSans", 1)), "stored name")
		})
	}
}

func TestLatinNamesLoadNoSpeller(t *testing.T) {
	testtier.Full(t)
	c := enginetest.Config(t)
	c.Decoders = func(name string) ([]byte, error) {
		assert.NotContains(t, name, "spellers/", "a file that was loaded")
		return enginetest.ReadAsset(name)
	}
	e, err := engine.Open(c)
	require.NoError(t, err)
	defer e.Close()
	require.NoError(t, e.Warm())
	for _, row := range []string{"AUT|MÜLLER|KÄTHE|MUELLER|KAETHE", "NGA|OKAFOR|EMEKA|OKAFOR|EMEKA", "BGR|ПЕТРОВ|ИВАН|PETROV|IVAN|PETROV|IVAN"} {
		assert.True(t, readNameCard(t, e, parseNameCard(row), "NotoSans", 2).Print.Sufficient, "whether %s is confirmed", row)
	}
}
