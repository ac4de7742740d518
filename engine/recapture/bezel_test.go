package recapture

import (
	"image"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/engine/picture"
)

// patch is a rectangle of one grey level.
type patch struct {
	left, top, right, bottom int
	level                    byte
}

func TestHasBezel(t *testing.T) {
	const table, black, lit = 150, 20, 215
	document := patch{300, 270, 700, 530, 235}
	var cloth []patch
	for at := 210; at < 800; at += 560 {
		cloth = append(cloth, patch{at, 0, at + 20, 800, black}, patch{0, at - 100, 1000, at - 80, black})
	}
	for _, tt := range []struct {
		name  string
		scene []patch
		want  bool
	}{
		{"a monitor", []patch{{100, 100, 900, 700, black}, {125, 125, 875, 650, lit}}, true},
		{"a monitor with a dark desktop", []patch{{100, 100, 900, 700, black}, {125, 125, 875, 650, 60}}, true},
		{"a monitor whose foot is cut off", []patch{{100, 100, 900, 900, black}, {125, 125, 875, 900, lit}}, true},
		{"an upright phone", []patch{{280, 60, 720, 740, black}, {300, 100, 700, 700, lit}}, true},
		{"a phone with black bars", []patch{{190, 252, 810, 548, black}}, true},
		{"a table", nil, false},
		{"a dark table", []patch{{0, 0, 1000, 800, black}}, false},
		{"a sheet on a dark table", []patch{{0, 0, 1000, 800, black}, {200, 150, 800, 650, lit}}, false},
		{"a mat", []patch{{200, 170, 800, 630, black}}, false},
		{"a long mat", []patch{{80, 200, 920, 600, black}}, false},
		{"a card holder", []patch{{280, 250, 720, 550, black}}, false},
		{"an open passport in its cover", []patch{{285, 20, 715, 545, black}, {300, 35, 700, 530, lit}}, false},
		{"a checked cloth", cloth, false},
	} {
		p := picture.New(1000, 800)
		for _, one := range append(append([]patch{{0, 0, 1000, 800, table}}, tt.scene...), document) {
			r := image.Rect(one.left, one.top, one.right, one.bottom).Intersect(p.Bounds())
			for y := r.Min.Y; y < r.Max.Y; y++ {
				for i := 3 * r.Min.X; i < 3*r.Max.X; i++ {
					p.Pix[3*y*p.Width+i] = one.level
				}
			}
		}

		whole := picture.Affine(400, 0, 300, 0, 260, 270)
		assert.Equal(t, tt.want, hasBezel(p, page{whole: &whole}), tt.name)

		tilt := picture.Perspective([4][2]float64{{60, 10}, {990, 70}, {930, 790}, {10, 700}})
		view := picture.Affine(1.0/1000, 0, 0, 0, 1.0/800, 0).Then(tilt)
		back, _ := view.Invert()
		whole = whole.Then(view)
		assert.Equal(t, tt.want, hasBezel(p.Extract(1000, 800, back, picture.Replicate), page{whole: &whole}), "%s, at an angle", tt.name)
	}
}
