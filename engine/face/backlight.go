package face

import (
	"context"
	"math"
	"slices"

	"gatehouse/engine/picture"
)

// detectInBacklight returns the upright faces that show once the shadows are lifted. Only their places come from that copy, so their
// quality, liveness and templates are those of the picture as it was taken.
func (a *Analyser) detectInBacklight(ctx context.Context, p *picture.Picture) (faces []Face, _ error) {
	v := newRotatedView(liftShadows(p), 0)
	boxes, err := a.detectBoxes(ctx, v, picture.Identity(), v.small.Width, v.small.Height)
	if err != nil {
		return nil, err
	}
	for _, b := range largestFirst(boxes) {
		f, err := a.locateLandmarks(ctx, v, b, nil)
		if err != nil {
			return nil, err
		}
		if f.mesh.Presence > 0 { // Lifted noise may look like a face to the detector, so the mesh must agree.
			faces = append(faces, f)
		}
	}
	return faces, nil
}

// liftShadows spreads the levels of a picture's darker part over the whole range, and lets the window or the sky behind it turn white.
// On simulated backlight, that shows the detector more faces than a gamma curve or an equalised histogram does.
func liftShadows(p *picture.Picture) *picture.Picture {
	const (
		side       = 64 // of the thumbnail that gives the levels
		headroom   = 1.2
		gamma      = 0.8
		leastRange = 16 // levels. Fewer hold only noise.
	)
	levels := p.Grey(p.Bounds(), side, side)
	slices.Sort(levels)
	sum := 0
	for _, v := range levels {
		sum += int(v)
	}
	darker, _ := slices.BinarySearch(levels, byte(sum/len(levels)))
	black, white := float64(levels[darker/100]), headroom*float64(levels[darker*9/10])

	var curve [256]byte
	for v := range curve {
		share := (float64(v) - black) / max(white-black, leastRange)
		curve[v] = byte(255 * math.Pow(min(max(share, 0), 1), gamma))
	}
	lifted := picture.New(p.Width, p.Height)
	lifted.FullWidth, lifted.FullHeight = p.FullWidth, p.FullHeight
	for i, v := range p.Pix {
		lifted.Pix[i] = curve[v]
	}
	return lifted
}
