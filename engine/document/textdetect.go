package document

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"weak"

	"gatehouse/engine/onnx"
	"gatehouse/engine/picture"
)

// Constants of the text detector's post-processing (Differentiable
// Binarization, Liao 2020; values of PP-OCR).
const (
	textPixel    = 0.3  // minimum probability of a text pixel
	textBox      = 0.5  // minimum mean probability of a text box
	textUnclip   = 1.6  // the model marks shrunken lines; this grows them back
	textMinShort = 3    // in model input pixels, before growing
	textMinGrown = 5    // after growing
	maxTextBoxes = 1000 // bounds the cost of a picture of noise
)

// detectorSizes returns the only sizes in which the detector runs, smallest first. A GPU holds a network for each.
func detectorSizes() []onnx.Size {
	return []onnx.Size{
		{Width: 128, Height: 64}, {Width: 192, Height: 96}, {Width: 224, Height: 128}, // overprints
		{Width: 512, Height: 256}, {Width: 704, Height: 416}, // visual zones
		{Width: 800, Height: 512},                            // a card
		{Width: 960, Height: 544}, {Width: 544, Height: 960}, // whole pictures
		{Width: 960, Height: 736}, {Width: 736, Height: 960},
	}
}

// region is a rectangle of a picture, as the detector should see it.
type region struct {
	origin vec // the upper left corner
	pixel  vec // one of the detector's pixels, along the reading direction
	size   vec // in the detector's pixels
}

// regionOf returns a whole picture, with its long side scaled to side pixels.
func regionOf(p *picture.Picture, side float64) region {
	k := side / float64(max(p.Width, p.Height))
	return region{pixel: vec{1 / k, 0}, size: vec{float64(p.Width), float64(p.Height)}.times(k)}
}

// fit returns the detector's size for the region, and its pixel's steps across and down. The region is stretched a little to fill
// that size, and beyond that the detector also sees what lies below it or to its right.
func (r region) fit() (size onnx.Size, du, dv vec) {
	const least, most = 0.85, 1.2
	scale := func(s onnx.Size) float64 { return min(float64(s.Width)/r.size.x, float64(s.Height)/r.size.y, least) }
	size = slices.MaxFunc(detectorSizes(), func(a, b onnx.Size) int { return cmp.Compare(scale(a), scale(b)) })
	across, down := float64(size.Width)/r.size.x, float64(size.Height)/r.size.y
	limit := most * min(across, down, 1)
	return size, r.pixel.times(1 / min(across, limit)), r.pixel.normal().times(1 / min(down, limit))
}

// detect finds the lines of text in a region.
func (w *work) detect(ctx context.Context, p *picture.Picture, r region) []box {
	size, du, dv := r.fit()
	key := detectionKey{weak.Make(p), r}
	if !w.charge(ctx, key, detectorCost*float64(size.Width*size.Height)) {
		return nil
	}
	if found, ok := w.detected[key]; ok {
		return slices.Clone(found)
	}
	t := w.detector.Target
	t.Width, t.Height = size.Width, size.Height
	first := r.origin.add(du.add(dv).times(0.5)).sub(vec{0.5, 0.5})
	w.err = w.detector.Feed(ctx, t, 1, func(_ int, dst []float32) {
		p.Warp(dst, &t, picture.Affine(du.x, dv.x, first.x, du.y, dv.y, first.y), picture.Replicate)
	}, func(out []onnx.Output) error {
		if len(out[0].Data) != t.Width*t.Height {
			return fmt.Errorf("%s: %w: output has %d values for %d×%d pixels", w.detector.Model.Name, ErrUnsuitable, len(out[0].Data), t.Width, t.Height)
		}
		var found []box
		for _, b := range textBoxes(out[0].Data, t.Width, t.Height) {
			if b.c.x*du.length() < r.size.x*r.pixel.length() && b.c.y*dv.length() < r.size.y*r.pixel.length() {
				found = append(found, b.transform(func(q vec) vec { return r.origin.add(du.times(q.x)).add(dv.times(q.y)) }))
			}
		}
		w.detected[key] = found
		return nil
	})
	return slices.Clone(w.detected[key])
}

func textBoxes(probability []float32, w, h int) []box {
	mask := make([]bool, len(probability))
	for i, v := range probability {
		mask[i] = v > textPixel
	}
	var found []box
	for _, c := range connectedComponents(mask, w, h) {
		b := minimumBox(c.ends)
		if b.short < textMinShort {
			continue
		}
		if b.score = meanInside(probability, w, h, b); b.score < textBox {
			continue
		}
		d := b.long * b.short * textUnclip / (2 * (b.long + b.short))
		b.long, b.short = b.long+2*d, b.short+2*d
		if b.short < textMinGrown {
			continue
		}
		if found = append(found, b); len(found) == maxTextBoxes {
			break
		}
	}
	return found
}

func meanInside(probability []float32, w, h int, b box) float64 {
	x0, y0, x1, y1 := b.bounds(w, h)
	v := b.v()
	sum, n := 0.0, 0
	for y := y0; y <= y1; y++ {
		for x := x0; x <= x1; x++ {
			d := vec{float64(x), float64(y)}.sub(b.c)
			if math.Abs(d.dot(b.u)) <= b.long/2+0.5 && math.Abs(d.dot(v)) <= b.short/2+0.5 {
				sum += float64(probability[y*w+x])
				n++
			}
		}
	}
	if n == 0 {
		return 0
	}
	return sum / float64(n)
}
