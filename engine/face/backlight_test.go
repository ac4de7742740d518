package face_test

import (
	"math"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/engine/enginetest"
	"gatehouse/engine/picture"
)

func TestFindsAFaceInBacklight(t *testing.T) {
	a := enginetest.Shared(t).Faces
	p := sample(t, "obama").FitWithin(640)
	lit := largest(t, a, p)
	asToday, err := a.DetectRotated(ctx, p, 0)
	require.NoError(t, err)
	assert.Equal(t, asToday[0], *lit, "a face in good light")

	k, box := 1/p.Reduction(), lit.Box
	backlit := picture.New(p.Width, p.Height)
	backlit.FullWidth, backlit.FullHeight = p.FullWidth, p.FullHeight
	for i, v := range p.Pix {
		x, y := float64(i/3%p.Width)/k-box.X-box.W/2, float64(i/3/p.Width)/k-box.Y-box.H/2
		backlit.Pix[i] = 250
		if math.Hypot(x/box.W, y/box.H) < 0.65 || y > box.H/2 {
			backlit.Pix[i] = 40 + v/16
		}
	}
	plain, err := a.DetectRotated(ctx, backlit, 0)
	require.NoError(t, err)
	require.Empty(t, plain, "the faces that show without lifting the shadows")

	found := largest(t, a, backlit)
	for i, at := range lit.Landmarks {
		assert.InDeltaSlice(t, at[:], found.Landmarks[i][:], lit.EyeDistance()/8, "landmark %d", i)
	}
}
