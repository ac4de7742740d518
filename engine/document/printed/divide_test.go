package printed

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/engine/document/geom"
	"gatehouse/engine/document/outline"
	"gatehouse/engine/picture"
)

// inkedLine draws a line from a sketch: H is a capital, B a broken one, x a small letter, c a letter of a caption, = a piece of two
// rows of a caption, and * glare.
func inkedLine(sketch string) (*Sheet, *Line) {
	const pitch, paper, ink = 16, 190, 30
	w := pitch * (len(sketch) + 1)
	levels := make([]byte, w*inkRows)
	for i := range levels {
		x, y := i%w-pitch/2, i/w
		levels[i] = paper
		if x < 0 || x/pitch >= len(sketch) {
			continue
		}
		stroke := x%pitch < 12 && y < 32
		switch c := sketch[x/pitch]; {
		case c == '*':
			levels[i] = 255
		case stroke && (c == 'H' && y >= 8 || c == 'B' && y >= 8 && y/2 != 10 || c == 'x' && y >= 14 || c == 'c' && y >= 20), c == '=' && y%18 >= 8:
			levels[i] = ink
		}
	}
	box := geom.Box{Centre: geom.XY(float64(w)/2, inkRows/2), Along: geom.XY(1, 0), Long: float64(w), Short: inkRows}
	return &Sheet{View: outline.View{Picture: picture.FromGrey(w, inkRows, levels)}}, &Line{Box: box}
}

func TestCaptionsAreToldByTheirType(t *testing.T) {
	for _, c := range []struct {
		sketch  string
		numeric bool
		want    []int // blots in each run
	}{
		{"ccccHHHHHH", true, []int{4, 6}},
		{"cHHHHHH", true, []int{1, 6}},
		{"==== HHHHHH", true, []int{1, 6}},
		{"HHHHHH ccc HHH", true, []int{6, 3, 3}},
		{"cccccHxxxx", false, []int{5, 5}},
		{"HHH ccccc", false, []int{8}},
		{"BHHHHH", true, []int{6}},
		{"xxx HHHH", false, []int{7}},
		{"Hxxxx xxx Hxxx", false, []int{12}},
	} {
		s, l := inkedLine(c.sketch)
		var got []int
		for _, run := range typeRuns(blotsIn(s.Picture, l.Box), c.numeric) {
			got = append(got, len(run.blots))
		}
		assert.Equal(t, c.want, got, "runs of %q", c.sketch)
	}
}

func TestLineFadesIntoGlare(t *testing.T) {
	for sketch, want := range map[string]bool{"HHHHHH   ": false, "HHHHHH***": true, "HHH***HHH": true} {
		s, l := inkedLine(sketch)
		assert.Equal(t, want, s.fadesIntoGlare(l), "glare on %q", sketch)
	}
}
