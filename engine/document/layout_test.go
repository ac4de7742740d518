package document_test

import (
	"context"
	"math"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/engine"
	"gatehouse/engine/document"
	"gatehouse/engine/document/layout"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
	"gatehouse/store/testtier"
)

func drawCardFront(t *testing.T, card specimen.Card) *specimen.Specimen {
	t.Helper()
	portrait, err := engine.Decode(context.Background(), enginetest.Asset(t, "samples/obama.jpg"))
	if err != nil {
		t.Fatal(err)
	}
	holder := &mrz.Fields{DocumentCode: "P", Issuer: "UTO", Nationality: "UTO", Surname: "Eriksson", GivenNames: "Anna Maria", Number: "D23145890", Sex: "F",
		Birth: mrz.Date{Raw: "740812"}, Expiry: mrz.Date{Raw: "310405"}}
	s, err := specimen.DrawCard(card, specimen.Options{Fields: holder, Portrait: portrait, Today: today, Font: enginetest.Asset(t, "OCRB.otf")})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// turned returns the picture rotated by degrees in a frame that is size times as wide.
func turned(p *picture.Picture, degrees, size float64) *picture.Picture {
	side := size * float64(p.Width)
	sin, cos := math.Sincos(degrees * math.Pi / 180)
	x, y := float64(p.Width)/2-side/2*(cos-sin), float64(p.Height)/2-side/2*(sin+cos)
	return p.Extract(int(side), int(side), picture.Affine(cos, -sin, x, sin, cos, y), picture.Replicate)
}

func TestReadsCardsInAnyPosition(t *testing.T) {
	testtier.Full(t)
	for _, c := range []struct {
		card          specimen.Card
		degrees, size float64
		kind          string
	}{
		{specimen.EULicence, 90, 1.1, document.DrivingLicence},
		{specimen.USLicence, 188, 1.3, document.DrivingLicence},
		{specimen.BilingualCard, -20, 2.5, document.IdentityCard},
		{specimen.CyrillicCard, 3, 1.2, document.Unknown},
	} {
		t.Run(string(c.card), func(t *testing.T) {
			s := drawCardFront(t, c.card)
			d, err := enginetest.Shared(t).Documents.Read(context.Background(), turned(s.Image, c.degrees, c.size),
				document.Options{Today: today, Text: document.TextCompared})
			if err != nil {
				t.Fatal(err)
			}
			for name, want := range map[string]string{document.FieldSurname: "ERIKSSON", document.FieldGiven: "ANNA MARIA",
				document.FieldBirth: "1974-08-12", document.FieldNumber: "D23145890", document.FieldExpiry: "2031-04-05"} {
				if got := d.Fields[name].Value; got != want {
					t.Errorf("%s is %q, want %q; text: %v", name, got, want, d.Text)
				}
			}
			if d.Type != c.kind || d.Outcome != layout.Found || d.Trusted {
				t.Errorf("type %s, outcome %s, trusted %t", d.Type, d.Outcome, d.Trusted)
			}
		})
	}
}

func TestReadsNationalCardsFromOnePicture(t *testing.T) {
	testtier.Full(t)
	// The padding makes the code as dense as a signed one.
	code := `<PrintLetterBarcodeData uid="234567890124" name="Anna Eriksson" dob="12/08/1974" loc="` + strings.Repeat("x", 1300) + `"/>`
	for _, c := range []struct {
		card             specimen.Card
		number, qr, want string
	}{
		{specimen.KTP, "3201015208740001", "", "IDN|ANNA ERIKSSON||1974-08-12|3201015208740001"},
		{specimen.NINSlip, "70123456789", "", "NGA|ERIKSSON|ANNA|1974-08-12|70123456789"},
		{specimen.Aadhaar, "234567890124", code, "IND|ANNA ERIKSSON||1974-08-12|XXXXXXXX0124"},
	} {
		t.Run(string(c.card), func(t *testing.T) {
			holder := &mrz.Fields{Issuer: "UTO", Surname: "Eriksson", GivenNames: "Anna", Number: c.number, Birth: mrz.Date{Raw: "740812"}}
			o := specimen.Options{Fields: holder, QR: c.qr, Portrait: picture.New(1, 1), Today: today, Font: enginetest.Asset(t, "OCRB.otf")}
			s, err := specimen.DrawCard(c.card, o)
			require.NoError(t, err)
			d, err := enginetest.Shared(t).Documents.Read(t.Context(), s.Image, document.Options{Today: today, Text: document.TextCompared})
			require.NoError(t, err)
			id := d.Identity()
			require.NotNil(t, id, "the identity in %v", d.Text)
			assert.Equal(t, c.want, strings.ToUpper(strings.Join([]string{id.Issuer, id.Surname, id.GivenNames, id.Birth.ISO, id.Number}, "|")), "identity")
			assert.Equal(t, document.IdentityCard, d.Type, "type")
			assert.True(t, id.Expiry.Unlimited, "valid for life")
			assert.True(t, d.OneSided, "needs no back")
			assert.Equal(t, c.qr != "", d.Barcode != nil, "has a code")
		})
	}
}

func TestReadsATiltedCardOnANewspaper(t *testing.T) {
	testtier.Full(t)
	card := drawCardFront(t, specimen.BilingualCard).Image
	// The page is a caption, repeated in two columns. The card's own paper runs on, so that it has no edges.
	p := turned(card, 20, 1.8)
	text := card.Extract(330, 30, picture.Crop(325, 348, 330, 30, 330, 30), picture.Replicate)
	for y := range p.Height {
		for _, x := range []int{0, p.Width - text.Width} {
			copy(p.Pix[3*(y*p.Width+x):], text.Pix[3*(y%text.Height)*text.Width:][:3*text.Width])
		}
	}
	d, err := enginetest.Shared(t).Documents.Read(t.Context(), p, document.Options{Today: today, Text: document.TextCompared})
	require.NoError(t, err)
	assert.Equal(t, "ERIKSSON", d.Fields[document.FieldSurname].Value, "surname")
	assert.Equal(t, "D23145890", d.Fields[document.FieldNumber].Value, "number")
}

func TestBlurredCardIsIllegible(t *testing.T) {
	p := drawCardFront(t, specimen.BilingualCard).Image
	w, h := p.Width/9, p.Height/9
	small := p.Extract(w, h, picture.Crop(0, 0, float64(p.Width), float64(p.Height), w, h), picture.Replicate)
	blurred := small.Extract(p.Width, p.Height, picture.Crop(0, 0, float64(w), float64(h), p.Width, p.Height), picture.Replicate)
	d, err := enginetest.Shared(t).Documents.Read(context.Background(), blurred, document.Options{Today: today, Text: document.TextCompared})
	if err != nil {
		t.Fatal(err)
	}
	if d.Outcome != layout.Illegible {
		t.Errorf("outcome %s; text: %v", d.Outcome, d.Text)
	}
}
