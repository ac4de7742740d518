package ocr

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"weak"

	"gatehouse/engine/document/geom"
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

// Region is a rectangle of a picture, as the detector should see it.
type Region struct {
	Origin geom.Vec // the upper left corner
	Pixel  geom.Vec // one of the detector's pixels, along the reading direction
	Size   geom.Vec // in the detector's pixels
}

// RegionOf returns a whole picture, with its long side scaled to side pixels.
func RegionOf(p *picture.Picture, side float64) Region {
	k := side / float64(max(p.Width, p.Height))
	return Region{Pixel: geom.XY(1/k, 0), Size: geom.XY(float64(p.Width), float64(p.Height)).Times(k)}
}

// fit returns the detector's size for the region, and its pixel's steps across and down. The region is stretched a little to fill
// that size, and beyond that the detector also sees what lies below it or to its right.
func (r Region) fit() (size onnx.Size, du, dv geom.Vec) {
	const least, most = 0.85, 1.2
	scale := func(s onnx.Size) float64 { return min(float64(s.Width)/r.Size.X, float64(s.Height)/r.Size.Y, least) }
	size = slices.MaxFunc(detectorSizes(), func(a, b onnx.Size) int { return cmp.Compare(scale(a), scale(b)) })
	across, down := float64(size.Width)/r.Size.X, float64(size.Height)/r.Size.Y
	limit := most * min(across, down, 1)
	return size, r.Pixel.Times(1 / min(across, limit)), r.Pixel.Normal().Times(1 / min(down, limit))
}

// Detect finds the lines of text in a region.
func (w *Work) Detect(ctx context.Context, p *picture.Picture, r Region) []geom.Box {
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
	first := r.Origin.Add(du.Add(dv).Times(0.5)).Sub(geom.XY(0.5, 0.5))
	w.err = w.detector.Feed(ctx, t, 1, func(_ int, dst []float32) {
		p.Warp(dst, &t, picture.Affine(du.X, dv.X, first.X, du.Y, dv.Y, first.Y), picture.Replicate)
	}, func(out []onnx.Output) error {
		if len(out[0].Data) != t.Width*t.Height {
			return fmt.Errorf("%s: %w: output has %d values for %d×%d pixels", w.detector.Model.Name, ErrUnsuitable, len(out[0].Data), t.Width, t.Height)
		}
		var found []geom.Box
		for _, b := range textBoxes(out[0].Data, t.Width, t.Height) {
			if b.Centre.X*du.Length() < r.Size.X*r.Pixel.Length() && b.Centre.Y*dv.Length() < r.Size.Y*r.Pixel.Length() {
				found = append(found, b.Transform(func(q geom.Vec) geom.Vec { return r.Origin.Add(du.Times(q.X)).Add(dv.Times(q.Y)) }))
			}
		}
		w.detected[key] = found
		return nil
	})
	return slices.Clone(w.detected[key])
}

func textBoxes(probability []float32, w, h int) []geom.Box {
	mask := make([]bool, len(probability))
	for i, v := range probability {
		mask[i] = v > textPixel
	}
	var found []geom.Box
	for _, c := range geom.ConnectedComponents(mask, w, h) {
		b := geom.MinimumBox(c.Ends)
		if b.Short < textMinShort {
			continue
		}
		if b.Score = meanInside(probability, w, h, b); b.Score < textBox {
			continue
		}
		d := b.Long * b.Short * textUnclip / (2 * (b.Long + b.Short))
		b.Long, b.Short = b.Long+2*d, b.Short+2*d
		if b.Short < textMinGrown {
			continue
		}
		if found = append(found, b); len(found) == maxTextBoxes {
			break
		}
	}
	return found
}

// textBoxTolerance is the share of a box that may be text on one device only. See onnx.Difference.Tolerance.
const textBoxTolerance = 0.2

// compareTextBoxes is the detector's onnx.Comparison. It takes each box that either device finds, and measures how much their
// probabilities differ in it. That is large for a box that is lost, added or moved, but not if rounding tips one over a threshold.
func compareTextBoxes(input onnx.Shape, gpu, cpu []onnx.Output) (all []onnx.Difference) {
	its, ours := gpu[0].Data, cpu[0].Data
	w, h := int(input[3]), int(input[2])
	if len(ours) != w*h { // Detect refuses such a model on every device.
		return nil
	}
	gaps, either := make([]float32, len(ours)), make([]float32, len(ours))
	for i := range ours {
		gaps[i], either[i] = max(its[i]-ours[i], ours[i]-its[i]), max(its[i], ours[i])
	}
	for _, b := range append(textBoxes(its, w, h), textBoxes(ours, w, h)...) {
		share := meanInside(gaps, w, h, b) / meanInside(either, w, h, b)
		all = append(all, onnx.Difference{What: "a box of text", Size: share, Tolerance: textBoxTolerance})
	}
	return all
}

func meanInside(probability []float32, w, h int, b geom.Box) float64 {
	x0, y0, x1, y1 := b.Bounds(w, h)
	v := b.Across()
	sum, n := 0.0, 0
	for y := y0; y <= y1; y++ {
		for x := x0; x <= x1; x++ {
			d := geom.XY(float64(x), float64(y)).Sub(b.Centre)
			if math.Abs(d.Dot(b.Along)) <= b.Long/2+0.5 && math.Abs(d.Dot(v)) <= b.Short/2+0.5 {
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
