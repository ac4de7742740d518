package layout

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestCardsThroughACamera(t *testing.T) {
	catalogue := newCatalogue(t)
	const dates = "\n\n12.08.1974\n\n05.04.2031"
	for _, c := range []struct{ name, card, want string }{
		{"no caption was detected", `
			IDENTITY CARD

			ERIKSSON

			ANNA MARIA

			AMAUROT       123456789

			12.08.1974    74081212345

			05.04.2031    938568`, "captions||ERIKSSON|ANNA MARIA|1974-08-12||2031-04-05"},
		{"garbled captions look like names", `
			IDENTITY CARD
			^Sunanne
			Eriksson
			^Gvem Nares
			Anna` + dates, "captions||ERIKSSON|ANNA|1974-08-12||2031-04-05"},
		{"illegible captions beside the values", `
			IDENTITY CARD

			~^PRLJNENL  NOVÁK
			~^JMFNC     JAN
			~^DATUN     12.08.1974
			~^PLATN     05.04.2031`, "captions||NOVÁK|JAN|1974-08-12||2031-04-05"},
		{"garbled captions merged with their values", `
			IDENTITY CARD
			Sumame ERIKSSON
			Prénoms / Gven nanes ANNA` + dates, "captions||ERIKSSON|ANNA|1974-08-12||2031-04-05"},
		{"close names with an illegible caption each", "IDENTITY CARD\n\n~AOEXX  NOVÁK\n~VTRDD  JAN\n\n        12.08.1974",
			"captions||NOVÁK|JAN|1974-08-12||"},
		{"a part of a caption", "Surname\nGiven\n\nDate of birth: 12.08.1974", "captions||||1974-08-12||"},
		{"a garbled title above the names", `
			REPUBLIC OF UTOPIA
			LDEMTLTV KARD OE THE CLTLZEN
			~^Sunn
			ERIKSSON
			~^Gvn
			ANNA` + dates, "captions|UTO|ERIKSSON|ANNA|1974-08-12||2031-04-05"},
		{"the surname is illegible", "IDENTITY CARD\n\n~ERlK55\n\nANNA\n\nAMAUROT" + dates, "captions||||1974-08-12||2031-04-05"},
		{"the surname was not detected", "IDENTITY CARD\n^Surname\n\n~^Gvn\nANNA\n\nAMAUROT" + dates, "captions||||1974-08-12||2031-04-05"},
		{"a nationality is no given name", "IDENTITY CARD\n\nANNA ERIKSSON\n\nCHILENA" + dates, "captions||||1974-08-12||2031-04-05"},
		{"only Nome was read", "IDENTITY CARD\n\nROSSI\n^NOME\nBIANCA" + dates, "captions||ROSSI|BIANCA|1974-08-12||2031-04-05"},
		{"a comma divides a name without a caption", "IDENTITY CARD\n\nERIKSSON, ANNA" + dates, "captions||ERIKSSON|ANNA|1974-08-12||2031-04-05"},
		{"a permit has one caption for both names", "RESIDENCE PERMIT\n\nOKAFOR\nCHIDI\n\nSTUDENT" + dates, "captions||OKAFOR|CHIDI|1974-08-12||2031-04-05"},
		{"two surnames", `
			ESPAÑA    DOCUMENTO NACIONAL DE IDENTIDAD
			          ^PRIVER APELLEO
			          GARCÍA

			          LÓPEZ
			          ^HOMBRE
			          CARMEN

			          12 08 1974

			          A0F 000111`, "spanish-dni|ESP|GARCÍA LÓPEZ|CARMEN|1974-08-12|AOF000111|"},
		{"the second surname was not detected", "IDENTITY CARD\n^PRIMER APELLIDO\nGARCÍA\n\n\n^NOMBRE\nCARMEN" + dates,
			"captions|||CARMEN|1974-08-12||2031-04-05"},
		{"Cyrillic above Latin", "IDENTITY CARD\n^/ Surname\nCOKOBA\nSOKOVA\n~^/ Gvn\nBEPA\nVERA" + dates, "captions||SOKOVA|VERA|1974-08-12||2031-04-05"},
		{"Latin above Cyrillic", "IDENTITY CARD\n^Surname\nSOKOVA\nCOKOBA\n^Given name\nVERA / BEPA" + dates, "captions||SOKOVA|VERA|1974-08-12||2031-04-05"},
		{"a contested year", "Surname: DOE\nDate of birth\n23 11 1984~23 11 1964\nCard No\nAB123456~A8123456", "captions||DOE||||"},
		{"an issue and an expiry are no birth", "IDENTITY CARD\n\n05.04.2016\n\n05.04.2031", "captions||||||"},
	} {
		if got := summary(catalogue.Read(linesOf(c.card), nil, today)); got != c.want {
			t.Errorf("%s:\n got %s\nwant %s", c.name, got, c.want)
		}
	}
}

func TestCyrillicNamesUnderLatinCaptions(t *testing.T) {
	lines := linesOf("____________\n____________\n^/ Surname\nTECT\n^/ Given name\n__________\n^/ Date of birth\n29.02.1968")
	for i := range lines {
		lines[i].Text = strings.Trim(lines[i].Text, "_") // letters that the recogniser dropped
	}
	r := newCatalogue(t).Read(lines, nil, today)
	assert.Equal(t, UnsupportedScript, r.Outcome, "Outcome")
	assert.Empty(t, r.Fields[Surname].Value, "%s: Fields[Surname].Value", r.Outcome)
}
