package recapture_test

import (
	"bytes"
	"image"
	"math"
	"slices"
	"testing"
	"time"

	"gatehouse/engine/document"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/face"
	"gatehouse/engine/picture"
	"gatehouse/engine/recapture"
	"gatehouse/engine/specimen"
	"gatehouse/engine/specimen/forgery"
	"gatehouse/store/testtier"
)

// passport draws a passport with a grey portrait, so that only its printed page has colour.
func passport(t *testing.T) (*specimen.Specimen, *document.Document, face.Box) {
	t.Helper()
	portrait := picture.New(35, 45)
	portrait.Pix = bytes.Repeat([]byte{150}, len(portrait.Pix))
	s, err := specimen.Draw(specimen.Options{
		Format: mrz.TD3, Seed: 1, Portrait: portrait,
		Today: time.Date(2026, 11, 24, 0, 0, 0, 0, time.UTC), Font: enginetest.Asset(t, "OCRB.otf"),
	})
	if err != nil {
		t.Fatal(err)
	}
	head := s.PortraitBox.Inset(70)
	return s, readAt(s.LineBoxes[0].Union(s.LineBoxes[1])),
		face.Box{X: float64(head.Min.X), Y: float64(head.Min.Y), W: float64(head.Dx()), H: float64(head.Dy())}
}

// readAt returns a document whose MRZ was found in a rectangle.
func readAt(r image.Rectangle) *document.Document {
	left, top, right, bottom := float64(r.Min.X), float64(r.Min.Y), float64(r.Max.X), float64(r.Max.Y)
	return &document.Document{Place: &document.MRZLocation{{left, top}, {right, top}, {right, bottom}, {left, bottom}}}
}

// lit returns p with each channel of each pixel multiplied by a gain.
func lit(p *picture.Picture, gain func(x, y, channel float64) float64) *picture.Picture {
	out := picture.New(p.Width, p.Height)
	for i, v := range p.Pix {
		out.Pix[i] = byte(float64(v)*gain(float64(i/3%p.Width), float64(i/3/p.Width), float64(i%3)) + 0.5)
	}
	return out
}

// faded returns p with two thirds of its saturation.
func faded(p *picture.Picture) *picture.Picture {
	out := picture.New(p.Width, p.Height)
	for i, v := range p.Pix {
		out.Pix[i] = byte((2*int(v) + int(p.Pix[i/3*3+1])) / 3)
	}
	return out
}

// onTable lays a page on a grey table, and returns the picture, the page's outline and the face's box.
func onTable(page *picture.Picture, f face.Box) (*picture.Picture, *document.Document, face.Box) {
	const margin = 150
	scene := picture.New(page.Width+2*margin, page.Height+2*margin)
	scene.Pix = bytes.Repeat([]byte{140}, len(scene.Pix))
	for y := range page.Height {
		copy(scene.Pix[3*((y+margin)*scene.Width+margin):], page.Pix[3*y*page.Width:][:3*page.Width])
	}
	right, bottom := float64(margin+page.Width), float64(margin+page.Height)
	f.X, f.Y = f.X+margin, f.Y+margin
	return scene, &document.Document{Outline: &document.Outline{{margin, margin}, {right, margin}, {right, bottom}, {margin, bottom}}}, f
}

func TestExamine(t *testing.T) {
	testtier.Full(t)
	s, d, portrait := passport(t)
	grey := forgery.Photocopy(s.Image, forgery.Grey, 1)
	lamp := func(x, y, channel float64) float64 { return 1 - channel*(0.08+x/20000) } // warm, and warmer to the right
	grid := func(x, y, _ float64) float64 { return 0.9 + 0.03*math.Sin(1.9*x+0.2*y) }
	for _, tt := range []struct {
		name              string
		picture           *picture.Picture
		photocopy, screen bool
	}{
		{name: "genuine", picture: s.Image},
		{name: "genuine under a coloured lamp", picture: lit(s.Image, lamp)},
		{name: "genuine with fine lines that spare the portrait", picture: lit(s.Image, func(x, y, channel float64) float64 {
			if image.Pt(int(x), int(y)).In(s.PortraitBox) {
				return 0.9
			}
			return grid(x, y, channel)
		})},
		{name: "grey copy", picture: grey, photocopy: true},
		{name: "grey copy under a coloured lamp", picture: lit(grey, lamp), photocopy: true},
		{name: "pixel grid", picture: lit(s.Image, grid), screen: true},
		{name: "rings of rainbow moiré", screen: true, picture: lit(s.Image, func(x, y, channel float64) float64 {
			return 0.9 + 0.05*math.Sin(math.Hypot(x-700, y-500)/4+channel*2*math.Pi/3)
		})},
	} {
		got, ok := recapture.Examine(tt.picture, d, portrait)
		if !ok || got.NotPhotocopy.IsSuspect() != tt.photocopy || got.NotScreen.IsSuspect() != tt.screen {
			t.Errorf("%s: got %+v, %v; want photocopy %v, screen %v", tt.name, got, ok, tt.photocopy, tt.screen)
		}
	}
}

func TestPoorLightDoesNotMakeACopy(t *testing.T) {
	s, d, portrait := passport(t)
	for name, p := range map[string]*picture.Picture{
		"a thumb and a pool of light": forgery.AddLamp(forgery.AddThumb(s.Image, 1), 1),
		"pale and dim":                lit(faded(s.Image), func(_, _, _ float64) float64 { return 0.4 }),
	} {
		scene, placed, face := onTable(p, portrait)
		placed.Place = d.Place
		got, ok := recapture.Examine(scene, placed, face)
		if !ok || got.NotPhotocopy.IsSuspect() {
			t.Errorf("%s: got %+v, %v; want no photocopy", name, got, ok)
		}
	}
}

func TestColourThatIsNotPrintedDoesNotHideACopy(t *testing.T) {
	testtier.Full(t)
	s, byMRZ, portrait := passport(t)
	grey := forgery.Photocopy(s.Image, forgery.Grey, 1)
	for seed := range uint64(2) {
		thumb := forgery.AddThumb(grey, seed)
		for name, p := range map[string]*picture.Picture{"thumb": thumb, "lamp": forgery.AddLamp(grey, seed), "both": forgery.AddLamp(thumb, seed)} {
			inScan, _ := recapture.Examine(p, byMRZ, portrait)
			inOutline, ok := recapture.Examine(onTable(p, portrait))
			if !ok || !inScan.NotPhotocopy.IsSuspect() || !inOutline.NotPhotocopy.IsSuspect() {
				t.Errorf("%s, seed %d: got %+v by the MRZ and %+v by the outline; want photocopies", name, seed, inScan, inOutline)
			}
		}
	}
}

func TestACopyStaysOneOnAColourfulPageAndInPinkLight(t *testing.T) {
	s, d, portrait := passport(t)
	grey := forgery.Photocopy(s.Image, forgery.Grey, 1)
	headline := func(x, y, channel float64) float64 { // Its letters are too thin to count as something that covers the page.
		if y < portrait.Y-0.3*portrait.H && int(x/25)%2 == 0 && channel > 0 {
			return 0.4
		}
		return 1
	}
	pink := picture.New(grey.Width, grey.Height)
	for i, v := range grey.Pix {
		lamp := 1 - 0.3*float64(i/3%grey.Width)/float64(grey.Width)
		pink.Pix[i] = byte(min(255, float64(v)*lamp*[]float64{1.7, 0.6, 1}[i%3]))
	}

	for name, p := range map[string]*picture.Picture{"a headline within the outline": lit(grey, headline), "a lamp that clips red": pink} {
		scene, placed, face := onTable(p, portrait)
		placed.Place = d.Place
		if got, ok := recapture.Examine(scene, placed, face); !ok || !got.NotPhotocopy.IsSuspect() {
			t.Errorf("%s: got %+v, %v; want a photocopy", name, got, ok)
		}
	}
}

func TestAFaintPatternCountsOnlyIfItCrossesTheEdge(t *testing.T) {
	testtier.Full(t)
	s, _, portrait := passport(t)
	scene, d, portrait := onTable(s.Image, portrait)
	scene = specimen.AddNoise(scene, 2)
	const faint = 0.0035
	page := image.Rect(int(d.Outline[0][0]), int(d.Outline[0][1]), int(d.Outline[2][0]), int(d.Outline[2][1]))
	for _, tt := range []struct {
		name            string
		inside, outside float64 // the pattern's amplitudes
		screen          bool
	}{
		{"screen", faint, faint, true},
		{"printed lines", faint, 0, false},
		{"tablecloth", 0, 0.1, false},
	} {
		p := lit(scene, func(x, y, _ float64) float64 {
			amplitude := tt.outside
			if image.Pt(int(x), int(y)).In(page) {
				amplitude = tt.inside
			}
			return 0.9 + amplitude*math.Sin(1.9*x+0.4*y)
		})
		if got, ok := recapture.Examine(p, d, portrait); !ok || got.NotScreen.IsSuspect() != tt.screen {
			t.Errorf("%s: got %+v, %v; want screen %v", tt.name, got, ok, tt.screen)
		}
	}
}

func TestExamineFindsASimulatedScreen(t *testing.T) {
	s, _, _ := passport(t)
	p, err := forgery.PhotographScreen(t.Context(), s.Image, 1) // a seed whose camera resolves the pixels
	if err != nil {
		t.Fatal(err)
	}
	got, ok := recapture.Examine(p, readAt(image.Rect(p.Width/8, p.Height*3/4, p.Width*7/8, p.Height*7/8)), face.Box{X: 300, Y: 400, W: 200, H: 260})
	if !ok || !got.NotScreen.IsSuspect() || got.NotPhotocopy.IsSuspect() {
		t.Errorf("got %+v, %v; want a screen and no photocopy", got, ok)
	}
}

// The copy lies on the left half of a colourful cloth, which must not count.
func TestExamineLooksAtThePageOnly(t *testing.T) {
	s, d, portrait := passport(t)
	scene := forgery.Photocopy(s.Image, forgery.BlackAndWhite, 1).Extract(2*s.Image.Width, s.Image.Height, picture.Identity(), picture.Black)
	for i := range scene.Pix {
		if x := i / 3 % scene.Width; x >= s.Image.Width && x/100%3 == i%3 {
			scene.Pix[i] = 200
		}
	}
	speck := face.Box{X: portrait.X, Y: portrait.Y, W: 1, H: 1} // too small to locate the page by
	w, h := float64(s.Image.Width), float64(s.Image.Height)
	turned := face.Box{X: h - portrait.Y - portrait.H, Y: portrait.X, W: portrait.H, H: portrait.W}
	shifted := scene.Extract(scene.Width, scene.Height, picture.Identity(), picture.Black)
	flipped := scene.Mirror()
	for y := range scene.Height { // The portrait is now next to the cloth.
		copy(shifted.Pix[3*y*scene.Width:], flipped.Pix[3*(y*scene.Width+s.Image.Width):][:3*s.Image.Width])
	}
	mirrored, line := portrait, document.Text{Box: [4]float64{w/2 - 100, portrait.Y + 100, 200, 30}}
	mirrored.X = w - portrait.X - portrait.W
	reduced := scene.Resize(scene.Width/2, scene.Height/2)
	reduced.FullWidth, reduced.FullHeight = scene.Width, scene.Height
	for _, tt := range []struct {
		name     string
		picture  *picture.Picture
		document *document.Document
		portrait face.Box
	}{
		{"by its MRZ", scene, d, speck},
		{"apart from the MRZ", scene, readAt(image.Rect(1600, 900, 2900, 1000)), portrait},
		{"by its portrait", scene, &document.Document{}, portrait},
		{"by its outline", scene, &document.Document{Outline: &document.Outline{{0, 0}, {w, 0}, {w, h}, {0, h}}}, speck},
		{"apart from the outline", scene, &document.Document{Outline: &document.Outline{{w, 0}, {2 * w, 0}, {2 * w, h}, {w, h}}}, portrait},
		{"by its portrait, on its side", scene.Rotate(1), &document.Document{}, turned},
		{"by its lines, with more room on the cloth", shifted, &document.Document{Text: []document.Text{line, line, line}}, mirrored},
		{"reduced while decoded", reduced, d, portrait},
		{"mirrored", flipped, &document.Document{Place: d.Place, Mirrored: true}, face.Box{X: float64(scene.Width) - speck.X, Y: speck.Y, W: 1, H: 1}},
	} {
		if got, ok := recapture.Examine(tt.picture, tt.document, tt.portrait); !ok || !got.NotPhotocopy.IsSuspect() {
			t.Errorf("%s: got %+v, %v; want a photocopy", tt.name, got, ok)
		}
	}
}

func TestExamineLeavesTinyPagesAlone(t *testing.T) {
	p := picture.New(400, 300)
	for name, d := range map[string]*document.Document{"no MRZ": {}, "a tiny MRZ": readAt(image.Rect(0, 200, 150, 220))} {
		if got, ok := recapture.Examine(p, d, face.Box{X: 20, Y: 150, W: 30, H: 40}); ok {
			t.Errorf("%s: got %+v, want no result", name, got)
		}
	}
}

// Scores go into JSON, which has no NaN.
func TestScoresOfABlankPictureAreNumbers(t *testing.T) {
	for _, level := range []byte{0, 255} {
		p := picture.New(400, 20)
		p.Pix = bytes.Repeat([]byte{level}, len(p.Pix))
		got, ok := recapture.Examine(p, readAt(image.Rect(-50, 0, 900, 40)), face.Box{X: 500, Y: -90, W: 90, H: 100})
		if !ok || slices.ContainsFunc([]recapture.Score{got.NotPhotocopy, got.NotScreen}, func(s recapture.Score) bool { return !(s >= 0 && s <= 1) }) {
			t.Errorf("level %d: got %+v, %v; want scores from 0 to 1", level, got, ok)
		}
	}
}

// A grey scan of a genuine page looks like a photocopy, but has no colour anywhere.
func TestGreyScan(t *testing.T) {
	s, d, portrait := passport(t)
	scan := picture.New(s.Image.Width, s.Image.Height)
	for i := range scan.Pix {
		scan.Pix[i] = s.Image.Pix[i/3*3+1]
	}
	if r, _ := recapture.Examine(scan, d, portrait); r.Colour || !r.NotPhotocopy.IsSuspect() {
		t.Errorf("grey scan: %+v", r)
	}
	underLamp := lit(scan, func(_, _, channel float64) float64 { return 1 - 0.03*channel })
	if r, _ := recapture.Examine(underLamp, d, portrait); !r.Colour || !r.NotPhotocopy.IsSuspect() {
		t.Errorf("photograph of a grey page: %+v", r)
	}
}
