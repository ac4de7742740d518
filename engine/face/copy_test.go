package face_test

import (
	"math"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/engine/enginetest"
	"gatehouse/engine/face"
	"gatehouse/engine/picture"
	"gatehouse/store/testtier"
)

// The same photograph is recognised even if mirrored or stretched, but another photograph of the same person
// is not.
func TestSuperimpose(t *testing.T) {
	testtier.Full(t)
	a := enginetest.Shared(t).Faces
	aligned := map[string]*picture.Picture{}
	for _, name := range []string{"obama", "obama2", "obama3", "biden"} {
		p := sample(t, name)
		one, err := largest(t, a, p).Align(p)
		if err != nil {
			t.Fatal(err)
		}
		aligned[name] = one
		for change, q := range map[string]*picture.Picture{
			"reduced":   p.Resize(p.Width/4, p.Height/4),
			"stretched": p.Resize(p.Width*5/6, p.Height),
			"brighter":  dimmed(p, 1.3, 30),
			"tilted":    p.Extract(p.Width, p.Height, picture.Transform{1, 0.05, 0, 0, 1, 0, 0.15 / float64(p.Width), 0, 1}, picture.Replicate),
			"mirrored":  p.Extract(p.Width, p.Height, picture.Affine(-1, 0, float64(p.Width-1), 0, 1, 0), picture.Replicate),
		} {
			other, err := largest(t, a, q).Align(q)
			if err != nil {
				t.Fatal(err)
			}
			got, err := face.Superimpose(one, other)
			require.NoError(t, err, "%s %s", name, change)
			assert.True(t, got.IsCopy(), "%s %s: IsCopy: %+v", name, change, got)
		}
	}
	for x, p := range aligned {
		for y, q := range aligned {
			if got, err := face.Superimpose(p, q); err != nil || got.IsCopy() != (x == y) {
				t.Errorf("%s and %s: %+v, %v", x, y, got, err)
			}
		}
	}
	_, err := face.Superimpose(aligned["obama"], picture.New(64, 64))
	assert.ErrorIs(t, err, face.ErrNotAligned)
	if got, err := face.Superimpose(picture.New(112, 112), picture.New(112, 112)); err != nil || got.IsCopy() {
		t.Errorf("two black pictures: %+v, %v", got, err)
	}
}

// Two photographs of one sitting correlate as well as a copy does. They differ in that
// parts of the face have moved, here by up to two pixels.
func TestMovedFaceIsNoCopy(t *testing.T) {
	a := enginetest.Shared(t).Faces
	p := sample(t, "obama")
	still, err := largest(t, a, p).Align(p)
	if err != nil {
		t.Fatal(err)
	}
	moved := picture.New(still.Width, still.Height)
	for y := range still.Height {
		shift := picture.Affine(1, 0, math.Sin(float64(y)/7), 0, 1, float64(y))
		copy(moved.Pix[3*y*still.Width:], still.Extract(still.Width, 1, shift, picture.Replicate).Pix)
	}
	if got, err := face.Superimpose(still, moved); err != nil || got.Correlation < face.CopyCorrelation || got.IsCopy() {
		t.Errorf("got %+v, %v; want a high correlation and too much motion", got, err)
	}
}

// A quality defect is named, and no liveness verdict is given.
func TestOcclusion(t *testing.T) {
	a := enginetest.Shared(t).Faces
	p := sample(t, "obama2")
	p = p.Resize(700, 700*p.Height/p.Width)
	for name, c := range map[string]struct {
		p    *picture.Picture
		want face.Defect
	}{
		"as it is": {p, ""},
		"small":    {p.Resize(p.Width/10, p.Height/10), face.Small},
		"soft":     {p.Resize(p.Width/12, p.Height/12).Resize(p.Width, p.Height), face.Blurred},
		"dark":     {dimmed(p, 0.08, 0), face.Dark},
		"bright":   {dimmed(p, 0.1, 240), face.Bright},
	} {
		f := largest(t, a, p) // its position before the picture was degraded
		if name == "small" {
			f = largest(t, a, c.p)
		}
		aligned, err := f.Align(c.p)
		if err != nil {
			t.Fatal(err)
		}
		if got := f.Defect(aligned); got != c.want {
			t.Errorf("%s: %q, want %q; %.0f pixels between the eyes", name, got, c.want, f.EyeDistance())
		}
		l, err := a.AssessLiveness(ctx, c.p, f)
		require.NoError(t, err, name)
		assert.Equal(t, c.want != "", l.Verdict == face.NotAssessable, "%s: Verdict == face.NotAssessable: %+v", name, l)
		assert.Equal(t, c.want, l.Defect, "%s: Defect", name)
	}
}

func dimmed(p *picture.Picture, gain, offset float64) *picture.Picture {
	out := picture.New(p.Width, p.Height)
	for i, v := range p.Pix {
		out.Pix[i] = byte(min(255, gain*float64(v)+offset))
	}
	return out
}
