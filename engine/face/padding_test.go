package face

import (
	"bytes"
	"image"
	"image/jpeg"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/engine/picture"
)

// surround returns a picture of 320 × 240 pixels that has a texture inside content, and elsewhere too unless around returns a colour.
func surround(content image.Rectangle, around func(x, y int) []byte) *picture.Picture {
	p, r := picture.New(320, 240), rand.New(rand.NewPCG(1, 1))
	for i := range p.Width * p.Height {
		x, y := i%p.Width, i/p.Width
		grain := byte(r.IntN(20))
		copy(p.Pix[3*i:], []byte{150 + grain, byte(60+y/2) + grain, 90 + grain})
		if !image.Pt(x, y).In(content) {
			copy(p.Pix[3*i:], around(x, y))
		}
	}
	return p
}

func plain(rgb ...byte) func(x, y int) []byte { return func(int, int) []byte { return rgb } }

// where paints black wherever is reports true.
func where(is func(x, y int) bool) func(x, y int) []byte {
	return func(x, y int) []byte {
		if is(x, y) {
			return []byte{0, 0, 0}
		}
		return nil
	}
}

func compressed(t *testing.T, p *picture.Picture) *picture.Picture {
	var file bytes.Buffer
	require.NoError(t, jpeg.Encode(&file, p.Image(), &jpeg.Options{Quality: 70}))
	p, err := picture.Decode(t.Context(), file.Bytes(), picture.DefaultLimits())
	require.NoError(t, err)
	return p
}

func TestPaddingIsFound(t *testing.T) {
	pillars, letterbox := image.Rect(101, 0, 219, 240), image.Rect(0, 43, 320, 197)
	border := image.Rect(21, 35, 290, 219)
	for name, c := range map[string]struct {
		content image.Rectangle
		around  func(x, y int) []byte
	}{
		"black at the sides":    {pillars, plain(0, 0, 0)},
		"white above and below": {letterbox, plain(255, 255, 255)},
		"an uneven blue border": {border, plain(20, 60, 200)},
		"a clock in the bar": {letterbox, func(x, y int) []byte {
			if image.Pt(x, y).In(image.Rect(20, 10, 50, 20)) {
				return []byte{255, 255, 255}
			}
			return []byte{0, 0, 0}
		}},
	} {
		p := surround(c.content, c.around)
		assert.Equal(t, c.content, findContent(p), "%s: the content", name)
		got := findContent(compressed(t, p))
		assert.True(t, got.In(c.content.Inset(-1)) && c.content.Inset(2).In(got), "%s, compressed: got %v, want about %v", name, got, c.content)
	}
	dark := surround(image.Rectangle{}, where(func(x, y int) bool { return y < 43 || y >= 197 || (y > 150 && x > 30) }))
	assert.Equal(t, letterbox, findContent(dark), "the content, with black clothes at one bar")
}

func TestSceneryIsNoPadding(t *testing.T) {
	screen, r := image.Rect(40, 0, 280, 240), rand.New(rand.NewPCG(2, 2))
	for name, p := range map[string]*picture.Picture{
		"a noisy bezel":               surround(screen, func(int, int) []byte { return bytes.Repeat([]byte{byte(10 + r.IntN(16))}, 3) }),
		"a shaded bezel":              surround(screen, func(_, y int) []byte { return bytes.Repeat([]byte{byte(10 + y/20)}, 3) }),
		"a black bezel, tilted by 2°": surround(image.Rectangle{}, where(func(x, y int) bool { return x < 40+y/29 || x > 270+y/29 })),
		"a head before a plain wall":  surround(image.Rectangle{}, where(func(x, y int) bool { return (x-160)*(x-160)+(y-120)*(y-120) > 90*90 })),
		"one side":                    surround(image.Rect(40, 0, 320, 240), plain(0, 0, 0)),
		"one colour":                  picture.New(320, 240),
		"one pixel":                   picture.New(1, 1),
	} {
		assert.Equal(t, p.Bounds(), findContent(p), "%s: the content", name)
		assert.Equal(t, p.Bounds(), findContent(compressed(t, p)), "%s, compressed: the content", name)
	}
}

func TestBezelInsidePaddingStays(t *testing.T) {
	phone := image.Rect(60, 0, 260, 240)
	p := surround(phone.Inset(30), func(x, y int) []byte {
		if image.Pt(x, y).In(phone) {
			return []byte{20, 20, 20}
		}
		return []byte{255, 255, 255}
	})
	assert.Equal(t, phone, findContent(p), "the content")
}
