package document_test

import (
	"image"
	"image/color"
	imagedraw "image/draw"
	"math"
	"slices"
	"strings"
	"testing"

	"golang.org/x/image/font"
	"golang.org/x/image/font/gofont/goregular"
	"golang.org/x/image/font/opentype"
	"golang.org/x/image/math/fixed"

	"gatehouse/engine/document/mrz"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
	"gatehouse/store/testtier"
)

// printedSheet returns a sheet of the given size whose lines repeat texts, in letters of size pixels.
func printedSheet(t *testing.T, width, height int, size float64, texts ...string) *picture.Picture {
	t.Helper()
	parsed, err := opentype.Parse(goregular.TTF)
	if err != nil {
		t.Fatal(err)
	}
	face, err := opentype.NewFace(parsed, &opentype.FaceOptions{Size: size, DPI: 72})
	if err != nil {
		t.Fatal(err)
	}
	img := image.NewRGBA(image.Rect(0, 0, width, height))
	imagedraw.Draw(img, img.Rect, image.NewUniform(color.RGBA{205, 200, 188, 255}), image.Point{}, imagedraw.Src)
	for i := range int(float64(height) / (1.5 * size)) {
		(&font.Drawer{Dst: img, Src: image.Black, Face: face, Dot: fixed.P(20, int(1.5*size*float64(i+1)))}).DrawString(texts[i%len(texts)])
	}
	p := picture.New(width, height)
	for i := range width * height {
		copy(p.Pix[3*i:][:3], img.Pix[4*i:])
	}
	return p
}

func newspaper(t *testing.T) *picture.Picture {
	const text = "The council said that prices in the harbour district would rise again before winter, and that nobody had been asked. "
	return printedSheet(t, 1080, 1920, 26, text, text[23:]+text, text[51:]+text)
}

// A passport is read wherever it lies, and its outline begins at its upper left corner.
func TestOutline(t *testing.T) {
	testtier.Full(t)
	s := draw(t, mrz.TD3, 7, false)
	for name, c := range map[string]struct {
		background    *picture.Picture
		size, degrees float64
		mirrored      bool
	}{
		"on a newspaper":           {newspaper(t), 860, 0, false},
		"diagonal on a newspaper":  {newspaper(t), 800, 140, false},
		"small and diagonal":       {specimen.Table(1080, 1920, 1), 640, 33, false},
		"mirrored and on its side": {specimen.Table(1080, 1920, 2), 1100, 90, true},
	} {
		t.Run(name, func(t *testing.T) {
			item := specimen.Item{Picture: s.Image, X: 540, Y: 900, Size: c.size, Degrees: c.degrees}
			p, want := specimen.Lay(c.background, item), item.Corners()
			if c.mirrored {
				p = p.Mirror()
				for i := range want {
					want[i][0] = float64(p.Width) - want[i][0]
				}
			}
			d := read(t, p)
			if !d.Trusted || !slices.Equal(d.MRZ.Lines, s.Lines) || !d.Print.Sufficient || d.Outline == nil {
				t.Fatalf("trusted %t, MRZ %+v, print %+v, outline %v", d.Trusted, d.MRZ, d.Print, d.Outline)
			}
			for i, corner := range d.Outline {
				if math.Hypot(corner[0]-want[i][0], corner[1]-want[i][1]) > 0.025*c.size {
					t.Errorf("the outline is %.0f, want %.0f", *d.Outline, want)
				}
			}
			if d.IsCutOff() {
				t.Error("the page counts as cut off")
			}
		})
	}
}

// Fillers that are printed lower than OCR-B has them are neither hidden nor a reason to distort the letters beside them.
func TestFlatFillers(t *testing.T) {
	testtier.Full(t)
	s := draw(t, mrz.TD3, 1, false)
	p := s.Image.Resize(s.Image.Width, s.Image.Height)
	for i, strip := range s.LineBoxes {
		const pitch, flatter = 2.54 * 12, 0.7 // pixels; of the height
		left, h := float64(p.Width)/2-22*pitch, strip.Dy()
		for k, char := range s.Lines[i] {
			if char != '<' {
				continue
			}
			x, w := int(left+float64(k)*pitch), int(math.Ceil(pitch))
			tall := s.Image.Extract(w, h, picture.Crop(float64(x), float64(strip.Min.Y), float64(w), float64(h), w, h), picture.Replicate)
			flat := tall.Extract(w, h, picture.Crop(0, float64(h)*(1-1/flatter)/2, float64(w), float64(h)/flatter, w, h), picture.Replicate)
			for y := range h {
				copy(p.Pix[3*((strip.Min.Y+y)*p.Width+x):], flat.Pix[3*y*w:][:3*w])
			}
		}
	}
	if d := read(t, p); !d.Trusted || !slices.Equal(d.MRZ.Lines, s.Lines) {
		t.Errorf("trusted %t, read %+v, want\n%s", d.Trusted, d.MRZ, strings.Join(s.Lines, "\n"))
	}
}

// Faint fillers break a band. The characters after them still belong to the MRZ, which is not taken for a shorter format.
func TestFaintFillers(t *testing.T) {
	testtier.Full(t)
	s := draw(t, mrz.TD3, 1, false)
	p := s.Image.Resize(s.Image.Width, s.Image.Height)
	for i, strip := range s.LineBoxes {
		const pitch, paper, ink = 2.54 * 12, 245, 0.4 // pixels; a grey level; the share that remains
		for x := range p.Width {
			if k := int(math.Floor(float64(x-p.Width/2)/pitch)) + 22; k < 0 || k >= 44 || s.Lines[i][k] != '<' {
				continue
			}
			for y := strip.Min.Y; y < strip.Max.Y; y++ {
				for at := 3 * (y*p.Width + x); at < 3*(y*p.Width+x+1); at++ {
					p.Pix[at] = byte(ink*float64(p.Pix[at]) + (1-ink)*paper)
				}
			}
		}
	}
	if d := read(t, p); !d.Trusted || !slices.Equal(d.MRZ.Lines, s.Lines) {
		t.Errorf("trusted %t, read %+v, want\n%s", d.Trusted, d.MRZ, strings.Join(s.Lines, "\n"))
	}
}

// Stripes of sunlight and shade break the MRZ into pieces, of which one may have the length of a shorter format.
func TestShadowsAcrossTheMRZ(t *testing.T) {
	testtier.Full(t)
	s := draw(t, mrz.TD3, 2, false)
	p := specimen.Lay(newspaper(t), specimen.Item{Picture: s.Image, X: 540, Y: 900, Size: 940, Degrees: 3})
	for i := range p.Pix {
		if x := i / 3 % p.Width; x > 330 && x < 470 || x > 820 {
			p.Pix[i] = byte(0.4 * float64(p.Pix[i]))
		}
	}
	if d := read(t, p); !d.Trusted || !slices.Equal(d.MRZ.Lines, s.Lines) {
		t.Errorf("trusted %t, conflicts %q, read %+v, want\n%s", d.Trusted, d.Conflicts, d.MRZ, strings.Join(s.Lines, "\n"))
	}
}
