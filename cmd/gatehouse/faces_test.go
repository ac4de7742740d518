package main_test

import (
	"image"
	"image/color"
	"image/draw"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	xdraw "golang.org/x/image/draw"

	"gatehouse/store/testtier"
)

// inspectionJSON is what `face inspect` prints of a file.
type inspectionJSON struct {
	File          string
	Width, Height int
	Faces         []struct {
		Box       [4]float64
		Score     float64
		Landmarks [5][2]float64
		Quality   map[string]struct {
			Value  *float64
			Unit   string
			Passed *bool
		}
		Liveness map[string]any
	}
}

func inspect(t *testing.T, file string) inspectionJSON {
	t.Helper()
	return decodeOne[inspectionJSON](t, mustRun(t, "face", "inspect", file, "--json"))
}

func TestFaceTooSmallToEmbed(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	small := image.NewRGBA(image.Rect(0, 0, 110, 138))
	photo := openPicture(t, obama)
	xdraw.CatmullRom.Scale(small, small.Rect, photo, photo.Rect, draw.Src, nil)
	file := savePicture(t, "small.png", small)
	if r := inspect(t, file); len(r.Faces) != 1 {
		t.Errorf("face inspect: %d faces", len(r.Faces))
	}
	gatehouse(t, "face", "embed", file, "--json").assertProblem(t, 3, file, "small.png", "too small", "use a larger picture")
}

func TestTwentyFaces(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	const columns, rows, side = 5, 4, 240
	r := inspect(t, savePicture(t, "twenty.png", collage(t, columns, rows, side)))
	cells := map[image.Point]bool{}
	for _, f := range r.Faces {
		cells[image.Pt(int(f.Box[0]+f.Box[2]/2)/side, int(f.Box[1]+f.Box[3]/2)/side)] = true
	}
	assert.Len(t, r.Faces, columns*rows, "Faces")
	assert.Len(t, cells, columns*rows, "cells")
}

// In a picture rotated by quarter turns, or by its EXIF tag, the face is reported at its displayed position.
func TestTurnedFaces(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	upright := openPicture(t, obama)
	box := inspect(t, obama).Faces[0].Box
	w, h := float64(upright.Rect.Dx()), float64(upright.Rect.Dy())
	for _, c := range []struct {
		name string
		file string
		turn int // that a viewer sees
	}{
		{"by a quarter", savePicture(t, "90.png", rotate(upright, 1)), 1},
		{"upside down", savePicture(t, "180.png", rotate(upright, 2)), 2},
		{"by three quarters", savePicture(t, "270.png", rotate(upright, 3)), 3},
		{"turned back by EXIF 6", saveFile(t, "exif6.jpg", jpegWithOrientation(t, rotate(upright, 3), 6)), 0},
		{"turned back by EXIF 3", saveFile(t, "exif3.jpg", jpegWithOrientation(t, rotate(upright, 2), 3)), 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			r := inspect(t, c.file)
			if len(r.Faces) != 1 {
				t.Fatalf("%d faces", len(r.Faces))
			}
			want, eye := box, [2]float64{box[0] + box[2]*0.27, box[1] + box[3]*0.4}
			width, height := w, h
			for range c.turn {
				want = [4]float64{height - want[1] - want[3], want[0], want[3], want[2]}
				eye = [2]float64{height - eye[1], eye[0]}
				width, height = height, width
			}
			assert.Equal(t, width, float64(r.Width), "Width")
			assert.Equal(t, height, float64(r.Height), "Height")
			if o := overlap(r.Faces[0].Box, want); o < 0.6 {
				t.Errorf("box %v overlaps %v by %.2f", r.Faces[0].Box, want, o)
			}
			near := box[2] / 4
			got := r.Faces[0].Landmarks[0]
			assert.GreaterOrEqual(t, got[0], eye[0]-near, "Faces[0].Landmarks[0][0]")
			assert.LessOrEqual(t, got[0], eye[0]+near, "Faces[0].Landmarks[0][0]")
			assert.GreaterOrEqual(t, got[1], eye[1]-near, "Faces[0].Landmarks[0][1]")
			assert.LessOrEqual(t, got[1], eye[1]+near, "Faces[0].Landmarks[0][1]")
		})
	}
}

// overlap is intersection over union.
func overlap(a, b [4]float64) float64 {
	w := min(a[0]+a[2], b[0]+b[2]) - max(a[0], b[0])
	h := min(a[1]+a[3], b[1]+b[3]) - max(a[1], b[1])
	if w <= 0 || h <= 0 {
		return 0
	}
	return w * h / (a[2]*a[3] + b[2]*b[3] - w*h)
}

// documentJSON is what `document read` prints of a file.
type documentJSON struct {
	File, Type, Country string
	MRZ                 *struct {
		Format  string
		Lines   []string
		Valid   bool
		Trusted bool
	}
	Text []struct{ Text string }
	// The printed words are omitted, because their spacing depends on the CPU's rounding.
	Fields    map[string]struct{ Value, Agreement string }
	Conflicts []any
}

// A rotated document reads like the upright one, both the MRZ and the printed data that it is compared with.
func TestTurnedDocument(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	upright := decodeOne[documentJSON](t, mustRun(t, "document", "read", passport, "--json"))
	f := upright.Fields
	require.Equal(t, "confirmed", f["number"].Agreement, "upright: upright.Fields[number].Agreement")
	require.Equal(t, "confirmed", f["birth"].Agreement, "upright: upright.Fields[birth].Agreement")
	require.Equal(t, "confirmed", f["expiry"].Agreement, "upright: upright.Fields[expiry].Agreement")
	for _, turn := range []int{1, 2, 3} {
		t.Run([]string{"", "by a quarter", "upside down", "by three quarters"}[turn], func(t *testing.T) {
			t.Parallel()
			file := savePicture(t, "turned.png", rotate(openPicture(t, passport), turn))
			d := decodeOne[documentJSON](t, mustRun(t, "document", "read", file, "--json"))
			require.NotNil(t, d.MRZ, "MRZ")
			require.Equal(t, passportMRZ, d.MRZ.Lines, "MRZ.Lines")
			require.True(t, d.MRZ.Valid, "MRZ.Valid")
			require.Equal(t, "passport", d.Type, "Type")
			assert.Equal(t, upright.Fields, d.Fields, "Fields")
			assert.Empty(t, d.Conflicts, "Conflicts")
		})
	}
}

// A picture with nothing to find is not an error, and each command reports that.
func TestNothingToFind(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	pictures := map[string]image.Image{
		"black.png": solidPicture(800, 600, color.Black), "one.png": solidPicture(1, 1, color.Black), "eight.png": solidPicture(8, 8, color.White),
		"narrow.png": solidPicture(1, 3000, color.Gray{90}), "faceless.png": gradient(),
	}
	for name, m := range pictures {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			file := savePicture(t, name, m)
			r := inspect(t, file)
			require.NotNil(t, r.Faces, "face inspect: Faces")
			assert.Empty(t, r.Faces, "face inspect: Faces")
			assert.Equal(t, m.Bounds().Dx(), r.Width, "face inspect: Width")
			assert.Equal(t, m.Bounds().Dy(), r.Height, "face inspect: Height")
			gatehouse(t, "face", "embed", file, "--json").assertProblem(t, 3, file, name, "no face was found", "picture that shows")
			gatehouse(t, "face", "compare", obama, file, "--json").assertProblem(t, 3, file, name, "no face was found", "picture that shows")
			assertNoDocument(t, file, "--no-text")
			v := decodeOne[struct {
				Decision string
				Reasons  []struct{ Signal, Text string }
			}](t, mustRun(t, "verify", "--json", "--document", file, "--selfie", file))
			missed := map[string]bool{}
			for _, r := range v.Reasons {
				missed[r.Signal] = r.Text != ""
			}
			// An even grey might as well be a blurred page.
			assert.NotEqual(t, "accepted", v.Decision, "verify: Decision")
			if !missed["document.zone"] {
				assert.True(t, missed["document.sharp"], "verify")
			}
			assert.True(t, missed["selfie.face"], "verify: missed[selfie.face]")
		})
	}
}

func TestDocumentWithoutText(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	assertNoDocument(t, savePicture(t, "blank.png", blankDocument(t)))
}

func assertNoDocument(t *testing.T, file string, flags ...string) {
	t.Helper()
	o := decodeOne[jsonObject](t, mustRun(t, append([]string{"document", "read", file, "--json"}, flags...)...))
	kind := decodeField[string](t, o, "type")
	assert.Equal(t, "unknown", kind, "kind")
	assert.Equal(t, "null", string(o["mrz"]), "decodeOne[mrz]")
	assert.Equal(t, "[]", string(o["conflicts"]), "decodeOne[conflicts]")
	if text, ok := o["text"]; ok && string(text) != "[]" {
		t.Errorf("%s: text %s", filepath.Base(file), text)
	}
}

func gradient() image.Image {
	m := solidPicture(800, 600, color.White)
	for y := range 600 {
		for x := range 800 {
			m.SetRGBA(x, y, color.RGBA{uint8(x * 255 / 800), uint8(y * 255 / 600), 128, 255})
		}
	}
	return m
}
