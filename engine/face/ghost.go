package face

import (
	"context"
	"math"
	"slices"

	"gatehouse/engine/picture"
)

const (
	// pageReachX and pageReachY are the maximum horizontal and vertical distance from the portrait to the
	// page's edge, in face heights.
	pageReachX, pageReachY = 8, 4
	// ghostTile is the fraction of each side covered by one of four overlapping tiles.
	ghostTile = 0.58
	// A ghost's face is at least minGhostHeight pixels high, and minGhostShare of the
	// portrait's: smaller detections on public specimens were all ornaments or letters.
	minGhostHeight, minGhostShare = 30, 0.125
	// maxGhosts bounds the work on a page full of faces; documents have up to three.
	maxGhosts = 4
	// closeUpSide is the side, in pixels, of the enlargement in which a candidate is detected again.
	// closeUpScale is the same side in heights of the candidate's box.
	closeUpSide, closeUpScale = 224, 2.4
)

// FindGhosts finds the ghost portraits on a document: the small, faint, often grey copies of the portrait,
// which Detect mostly misses. portrait is the face to exclude, or nil on a side without a portrait. Align
// returns a ghost in grey, with its contrast restored.
func (a *Analyser) FindGhosts(ctx context.Context, p *picture.Picture, portrait *Face) ([]Face, error) {
	v := &rotatedView{original: p, full: p, scale: 1}
	if portrait != nil {
		v.turn, v.full = portrait.quarterTurns, p.Rotate(portrait.quarterTurns)
	}
	candidates, err := a.detectFaintFaces(ctx, v.full, ghostRegion(v.full, portrait))
	if err != nil {
		return nil, err
	}
	least := minGhostHeight / p.Reduction()
	if portrait != nil {
		least = max(least, minGhostShare*portrait.box.H)
	}
	candidates = slices.DeleteFunc(candidates, func(c scoredBox) bool {
		return c.y2-c.y1 < least || portrait != nil && portrait.box.Contains(c.centre())
	})
	var ghosts []Face
	for _, c := range candidates[:min(len(candidates), maxGhosts)] {
		f, err := a.redetectEnlarged(ctx, v, c)
		if err != nil {
			return nil, err
		}
		if f != nil {
			ghosts = append(ghosts, *f)
		}
	}
	return ghosts, nil
}

func (s scoredBox) centre() Point { return Point{(s.x1 + s.x2) / 2, (s.y1 + s.y2) / 2} }

// Centre returns the middle of the box.
func (b Box) Centre() Point { return Point{b.X + b.W/2, b.Y + b.H/2} }

// Long returns the box's long side, which is the height of a face however it is turned.
func (b Box) Long() float64 { return max(b.W, b.H) }

// Contains reports whether a point is inside the box.
func (b Box) Contains(p Point) bool {
	return b.X < p[0] && p[0] < b.X+b.W && b.Y < p[1] && p[1] < b.Y+b.H
}

// ghostRegion returns the part of an upright picture that the portrait's page can cover.
func ghostRegion(p *picture.Picture, portrait *Face) Box {
	w, h := float64(p.Width), float64(p.Height)
	if portrait == nil {
		return Box{0, 0, w, h}
	}
	b := portrait.box
	x, y := max(0, b.X-pageReachX*b.H), max(0, b.Y-pageReachY*b.H)
	return Box{x, y, min(w, b.X+b.W+pageReachX*b.H) - x, min(h, b.Y+b.H+pageReachY*b.H) - y}
}

// detectFaintFaces normalises a region's local contrast and runs the detector on four tiles of it. It returns
// boxes in the pixels of p, best first.
func (a *Analyser) detectFaintFaces(ctx context.Context, p *picture.Picture, region Box) ([]scoredBox, error) {
	const (
		background = 10  // pixels: the radius of a ghost's face in a tile
		window     = 4   // pixels: so small that a dark face's outline does not drown its features
		floor      = 3   // grey levels: noise stays faint
		contrast   = 50  // grey levels: the contrast of an ordinary photograph
		candidate  = 0.5 // minimum score; redetectEnlarged makes the final decision
	)
	t := a.detector.Target
	k := max(region.W/float64(t.Width), region.H/float64(t.Height)) * ghostTile
	w, h := max(2, int(region.W/k)), max(2, int(region.H/k))
	luma := lumaImage(p, w, h, picture.Crop(region.X, region.Y, float64(w)*k, float64(h)*k, w, h))
	even := luma.normaliseContrast(luma.blur(background), window, floor)
	for i, v := range even.pix {
		even.pix[i] = paddingGrey + contrast*v
	}
	v := &rotatedView{small: even.toPicture()}
	tileW, tileH := min(w, t.Width), min(h, t.Height)
	var all []scoredBox
	for _, y := range slices.Compact([]float64{0, float64(h - tileH)}) {
		for _, x := range slices.Compact([]float64{0, float64(w - tileW)}) {
			boxes, err := a.detectBoxesAbove(ctx, v, picture.Affine(1, 0, x, 0, 1, y), tileW, tileH, candidate)
			if err != nil {
				return nil, err
			}
			for _, b := range boxes {
				all = append(all, scoredBox{region.X + (b.x1+x)*k, region.Y + (b.y1+y)*k, region.X + (b.x2+x)*k, region.Y + (b.y2+y)*k, b.score})
			}
		}
	}
	return suppressNonMaxima(all), nil
}

// redetectEnlarged runs the detector again on a candidate, enlarged and at full contrast. It returns nil if
// it finds no face.
func (a *Analyser) redetectEnlarged(ctx context.Context, v *rotatedView, c scoredBox) (*Face, error) {
	side, centre := closeUpScale*(c.y2-c.y1), c.centre()
	x, y, k := centre[0]-side/2, centre[1]-side/2, side/closeUpSide
	luma := lumaImage(v.full, closeUpSide, closeUpSide, picture.Crop(x, y, side, side, closeUpSide, closeUpSide))
	// The paper's line pattern shows through a ghost. A light blur weakens it for the
	// recognisers; the detector and the landmarks mostly do better with a stronger one.
	light := stretchContrast(luma.blur(1))
	f, err := a.detectCentralFace(ctx, stretchContrast(luma.blur(2)))
	if f == nil && err == nil {
		f, err = a.detectCentralFace(ctx, light)
	}
	if f == nil || err != nil {
		return nil, err
	}
	if _, err := f.Align(light); err != nil { // f caches the result
		return nil, nil // degenerate landmarks: not a face
	}
	for i, p := range f.fivePoints {
		f.fivePoints[i] = Point{x + p[0]*k, y + p[1]*k}
	}
	f.quarterTurns, f.mesh, f.box = v.turn, nil, Box{x + f.box.X*k, y + f.box.Y*k, f.box.W * k, f.box.H * k}
	f.mapToOriginal(v)
	return f, nil
}

// detectCentralFace returns the face in the middle of a close-up, or nil.
func (a *Analyser) detectCentralFace(ctx context.Context, closeUp *picture.Picture) (*Face, error) {
	v := newRotatedView(closeUp, 0)
	boxes, err := a.detectBoxes(ctx, v, picture.Identity(), closeUpSide, closeUpSide)
	if err != nil {
		return nil, err
	}
	for _, b := range boxes {
		if b.box().Contains(Point{closeUpSide / 2, closeUpSide / 2}) {
			f, err := a.locateLandmarks(ctx, v, b, nil)
			return &f, err
		}
	}
	return nil, nil
}

// stretchContrast adjusts the face in the middle of a close-up to the brightness and contrast of an ordinary
// photograph.
func stretchContrast(closeUp floatImage) *picture.Picture {
	const (
		brightness, contrast = 130, 35
		reach                = closeUpSide / 8 // half the side of the inner face
	)
	var sum, squares, n float64
	for y := closeUpSide/2 - reach; y < closeUpSide/2+reach; y++ {
		for _, v := range closeUp.pix[y*closeUpSide+closeUpSide/2-reach:][:2*reach] {
			sum, squares, n = sum+float64(v), squares+float64(v*v), n+1
		}
	}
	mean := sum / n
	gain := contrast / math.Sqrt(max(squares/n-mean*mean, 1))
	for i, v := range closeUp.pix {
		closeUp.pix[i] = float32(brightness + gain*(float64(v)-mean))
	}
	return closeUp.toPicture()
}
