package measurement

import (
	"testing"

	"gatehouse/engine/document"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/face"
)

// The portrait of a page lies on it, however the page lies in the picture; that of
// the next page does not.
func TestPageHolds(t *testing.T) {
	const scale = 10.0 // pixels in a millimetre
	for _, f := range []struct {
		format                  mrz.Format
		width, height, mrzWidth float64 // millimetres
		portraitX, portraitY    float64 // its centre
	}{{mrz.TD3, 125, 88, 111.8, 23.5, 37}, {mrz.TD2, 105, 74, 91.4, 19.4, 29.5}, {mrz.TD1, 85.6, 54, 76.2, 13, 18}} {
		for name, turn := range map[string]func(x, y float64) [2]float64{
			"upright": func(x, y float64) [2]float64 { return [2]float64{4000 + scale*x, 4000 + scale*y} },
			"turned":  func(x, y float64) [2]float64 { return [2]float64{4000 - scale*y, 4000 + scale*x} },
			"hanging": func(x, y float64) [2]float64 { return [2]float64{4000 - scale*x, 4000 - scale*y} },
		} {
			left, top, foot := (f.width-f.mrzWidth)/2, f.height-18, f.height-6
			d := &document.Document{MRZ: &mrz.Reading{Format: f.format},
				Place: &document.MRZLocation{turn(left, top), turn(left+f.mrzWidth, top), turn(left+f.mrzWidth, foot), turn(left, foot)}}
			at := func(x, y float64) face.Box {
				c := turn(x, y)
				return face.Box{X: c[0] - 80, Y: c[1] - 100, W: 160, H: 200}
			}
			p := locatePage(d)
			if !p.contains(at(f.portraitX, f.portraitY)) {
				t.Errorf("%s, %s: the portrait is not on its page", f.format, name)
			}
			for where, b := range map[string]face.Box{
				"right": at(f.width+f.portraitX, f.portraitY), "left": at(f.portraitX-f.width, f.portraitY),
				"above": at(f.portraitX, f.portraitY-f.height), "below": at(f.portraitX, f.portraitY+f.height),
			} {
				if p.contains(b) {
					t.Errorf("%s, %s: the portrait of the page %s of it is on the page", f.format, name, where)
				}
			}
		}
	}
	if !locatePage(&document.Document{}).contains(face.Box{X: 1, Y: 1, W: 5, H: 5}) {
		t.Error("without an MRZ, the page must be the whole picture")
	}
}
