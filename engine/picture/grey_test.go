package picture

import (
	"image"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/assert"
)

func randomPicture(width, height int) *Picture {
	p := New(width, height)
	_, _ = rand.NewChaCha8([32]byte{}).Read(p.Pix)
	return p
}

func TestGreyMatchesAWarpOfTheColours(t *testing.T) {
	const width, height = 10, 6
	target := Target{Width: width, Height: height, Colour: Grey, Mean: []float32{0}, Std: []float32{1}}
	for _, p := range []*Picture{randomPicture(120, 72).Frozen(), randomPicture(121, 73)} {
		for _, part := range []image.Rectangle{p.Bounds(), image.Rect(20, 10, 80, 46), image.Rect(3, 5, 26, 20), image.Rect(116, 69, 120, 72)} {
			want := make([]float32, width*height)
			p.Warp(want, &target, Crop(float64(part.Min.X), float64(part.Min.Y), float64(part.Dx()), float64(part.Dy()), width, height), Replicate)
			assert.InDeltaSlice(t, want, p.Grey(part, width, height), 1.5, "%v of %v", part, p.Bounds())
		}
	}
}

func TestOnlyAFrozenPictureKeepsItsPyramid(t *testing.T) {
	p := randomPicture(40, 40)
	frozen := p.Frozen()
	assert.Equal(t, p.Luma(1, 1), frozen.Luma(1, 1), "freezing changes no result")
	assert.Len(t, frozen.Frozen().pyramid.levels, 4, "levels that are kept")
	other := *frozen
	other.Pix = make([]byte, len(p.Pix))
	assert.Zero(t, other.Luma(1, 1)[0], "a copy with other pixels")
	clear(p.Pix)
	assert.Zero(t, p.Luma(1, 1)[0], "a picture that was drawn on")
}

func TestBrightestChannelAsAPicture(t *testing.T) {
	p := randomPicture(37, 3)
	var want []byte
	for i := 0; i < len(p.Pix); i += 3 {
		v := max(p.Pix[i], p.Pix[i+1], p.Pix[i+2])
		want = append(want, v, v, v)
	}
	assert.Equal(t, want, FromGrey(p.Width, p.Height, p.Brightest()).Pix)
}
