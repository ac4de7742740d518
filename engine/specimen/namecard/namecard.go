// Package namecard draws plain cards with names in many alphabets, for tests and measurements. Unlike package specimen, it puts real
// states into the MRZ, because the state chooses the alphabet. So it must never be a part of the program.
package namecard

import (
	"cmp"
	"image"
	"image/color"
	"image/draw"

	"golang.org/x/image/font"
	"golang.org/x/image/font/opentype"
	"golang.org/x/image/math/fixed"

	"gatehouse/engine/document/mrz"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
)

// width and height are those of an ID-1 card at 15 pixels a millimetre.
const width, height = 1284, 810

// Name is a holder's name.
type Name struct{ Surname, Given string }

// Card is what a card says.
type Card struct {
	State          string
	Printed, InMRZ Name
	// Twin is printed below Printed, as a name's Latin form is. It may be empty.
	Twin Name
}

// Fonts holds font files. Name may be nil, and is then Value.
type Fonts struct{ Caption, Value, Name, MRZ []byte }

// text is one line, with its size and its distance from the line above in pixels.
type text struct {
	words   string
	font    []byte
	size    float64
	advance int
}

// Draw draws both sides. The portrait may be nil.
func (c Card) Draw(f Fonts, portrait *picture.Picture) (front, back *picture.Picture, err error) {
	const number = "074012345"
	lines, err := mrz.Compose(mrz.TD1, mrz.Fields{DocumentCode: "ID", Issuer: c.State, Nationality: c.State, Number: number, Sex: "M",
		Surname: c.InMRZ.Surname, GivenNames: c.InMRZ.Given, Birth: mrz.Date{Raw: "740812"}, Expiry: mrz.Date{Raw: "340812"}})
	if err != nil {
		return nil, nil, err
	}
	if f.Name == nil {
		f.Name = f.Value
	}
	caption := func(words string) text { return text{words, f.Caption, 24, 54} }
	value := func(words string) text { return text{words, f.Value, 38, 50} }
	name := func(words string) text { return text{words, f.Name, 38, 50} }
	captions := []string{"Surname", "Given names", "Date of birth"}
	if c.State == "KAZ" {
		captions = []string{"ТЕГІ / ФАМИЛИЯ", "АТЫ / ИМЯ", "ТУҒАН КҮНІ / ДАТА РОЖДЕНИЯ"}
	}
	texts := []text{caption(captions[0]), name(c.Printed.Surname), value(c.Twin.Surname), caption(captions[1]), name(c.Printed.Given), value(c.Twin.Given)}
	if c.State == "VNM" {
		texts = []text{caption("Họ và tên / Full name:"), name(c.Printed.Surname + " " + c.Printed.Given), caption("Nationality"), value("Việt Nam")}
	}
	texts = append(texts, caption(captions[2]), value("12.08.1974"), caption("Document No"), value(number), caption("Date of expiry"), value("12.08.2034"))
	front, frontErr := drawSide(410, texts, portrait)
	ocrb := specimen.RepairOCRB(f.MRZ)
	back, err = drawSide(66, []text{caption("Date of issue"), value("13.08.2024"),
		{lines[0], ocrb, 53, 390}, {lines[1], ocrb, 53, 66}, {lines[2], ocrb, 53, 66}}, nil)
	return front, back, cmp.Or(frontErr, err)
}

func drawSide(x int, texts []text, portrait *picture.Picture) (*picture.Picture, error) {
	img, y := image.NewRGBA(image.Rect(0, 0, width, height)), 110
	draw.Draw(img, img.Rect, image.NewUniform(color.RGBA{212, 234, 226, 255}), image.Point{}, draw.Src)
	draw.Draw(img, image.Rect(0, 0, width, y), image.NewUniform(color.RGBA{150, 195, 235, 255}), image.Point{}, draw.Src)
	if portrait != nil {
		draw.Draw(img, image.Rect(40, 190, 370, 620), portrait.Resize(330, 430).Image(), image.Point{}, draw.Src)
	}
	for _, t := range texts {
		if t.words == "" {
			continue
		}
		parsed, err := opentype.Parse(t.font)
		if err != nil {
			return nil, err
		}
		face, err := opentype.NewFace(parsed, &opentype.FaceOptions{Size: t.size, DPI: 72})
		if err != nil {
			return nil, err
		}
		y += t.advance
		pen := font.Drawer{Dst: img, Src: image.NewUniform(color.Gray{Y: 20}), Face: face, Dot: fixed.P(x, y)}
		pen.DrawString(t.words)
	}
	p := picture.New(width, height)
	for i := range width * height {
		copy(p.Pix[3*i:][:3], img.Pix[4*i:])
	}
	return p, nil
}
