package specimen

import (
	"bytes"
	"fmt"
	"image/jpeg"
	"math"
	"math/rand/v2"

	"gatehouse/engine/picture"
)

// Photograph simulates a photograph of a document on a table: perspective, slight blur, a reflection, uneven
// light, noise and JPEG artefacts. The reflection avoids the portrait on the left and the MRZ at the bottom.
func Photograph(p *picture.Picture, seed uint64) (*picture.Picture, error) {
	if err := checkPicture(p); err != nil {
		return nil, err
	}
	r := randomStream(seed, streamCamera)
	v := newCameraView(p, r)
	out := v.render(p, newTabletop(r))
	blur(out, 0.4+0.5*r.Float64())
	v.applyLighting(out, r)
	addSensorNoise(out, 2+4*r.Float64(), r)

	var file bytes.Buffer
	if err := WriteJPEG(&file, out, 80+r.IntN(13)); err != nil {
		return nil, err
	}
	img, err := jpeg.Decode(&file)
	if err != nil {
		return nil, fmt.Errorf("photograph: %w", err)
	}
	return fromImage(img), nil
}

// cameraView is the document's position in the photograph.
type cameraView struct {
	width, height int               // size of the photograph
	toDocument    picture.Transform // maps the photograph's pixels to the document's
	reduction     float64           // document pixels per photograph pixel
	docW, docH    float64
}

func newCameraView(p *picture.Picture, r *rand.Rand) *cameraView {
	long := 1600 + 700*r.Float64()
	fill := 0.80 + 0.06*r.Float64()
	v := &cameraView{docW: float64(p.Width), docH: float64(p.Height)}
	k := long * fill / max(v.docW, v.docH)
	margin := long * (1 - fill)
	v.width, v.height = int(k*v.docW+margin), int(k*v.docH+margin)
	v.reduction = 1 / k

	sin, cos := math.Sincos((r.Float64()*2 - 1) * 4 * math.Pi / 180)
	var corners [4][2]float64
	for i, c := range [4][2]float64{{-0.5, -0.5}, {0.5, -0.5}, {0.5, 0.5}, {-0.5, 0.5}} {
		// The corners move by up to 4 % of the side.
		x := (c[0] + 0.08*(r.Float64()-0.5)) * k * v.docW
		y := (c[1] + 0.08*(r.Float64()-0.5)) * k * v.docH
		corners[i] = [2]float64{float64(v.width)/2 + x*cos - y*sin, float64(v.height)/2 + x*sin + y*cos}
	}
	toSquare, _ := picture.Perspective(corners).Invert()
	v.toDocument = toSquare.Then(picture.Affine(v.docW, 0, 0, 0, v.docH, 0))
	return v
}

// render draws the document on its table, as the camera sees it.
func (v *cameraView) render(p *picture.Picture, t *tabletop) *picture.Picture {
	out := picture.New(v.width, v.height)
	// Samples are at most one and a half document pixels apart, a gap that bilinear interpolation covers.
	n := max(1, int(math.Round(v.reduction)))
	for y := range v.height {
		for x := range v.width {
			px := out.Pix[3*(y*v.width+x):][:3]
			dx, dy := v.toDocument.Apply(float64(x)+0.5, float64(y)+0.5)
			outside := max(-dx, dx-v.docW, -dy, dy-v.docH) / v.reduction // in pixels
			if outside < 0.5 {
				v.samplePixel(p, x, y, n, px)
			}
			if outside > -0.5 {
				cover := max(0, 0.5-outside)
				for c, b := range t.colourAt(x, y, outside) {
					px[c] = uint8(float64(px[c])*cover + b*(1-cover) + 0.5)
				}
			}
		}
	}
	return out
}

// samplePixel averages n·n samples for one pixel of the photograph.
func (v *cameraView) samplePixel(p *picture.Picture, x, y, n int, px []byte) {
	const one = 256
	var sum [3]int
	for i := range n * n {
		dx, dy := v.toDocument.Apply(float64(x)+(float64(i%n)+0.5)/float64(n), float64(y)+(float64(i/n)+0.5)/float64(n))
		left := int(min(max(dx-0.5, 0), float64(p.Width-1)) * one)
		top := int(min(max(dy-0.5, 0), float64(p.Height-1)) * one)
		fx, fy := left%one, top%one
		left, top = left/one, top/one
		above := p.Pix[3*(top*p.Width+left):]
		below, right := above, 0
		if top < p.Height-1 {
			below = p.Pix[3*((top+1)*p.Width+left):]
		}
		if left < p.Width-1 {
			right = 3
		}
		for c := range 3 {
			a := int(above[c])*(one-fx) + int(above[c+right])*fx
			b := int(below[c])*(one-fx) + int(below[c+right])*fx
			sum[c] += a*(one-fy) + b*fy
		}
	}
	for c := range 3 {
		px[c] = uint8((sum[c]/(n*n) + one*one/2) / (one * one))
	}
}
