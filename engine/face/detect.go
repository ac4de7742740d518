package face

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"sort"

	"gatehouse/engine/onnx"
	"gatehouse/engine/picture"
)

// Point is a position in pixels of the original picture. It is [x, y] in JSON.
type Point [2]float64

// Box is a rectangle in pixels of the original; [x, y, w, h] in JSON.
type Box struct{ X, Y, W, H float64 }

// MarshalJSON writes [x, y, w, h], to a hundredth of a pixel.
func (b Box) MarshalJSON() ([]byte, error) {
	return json.Marshal([4]float64{roundToHundredth(b.X), roundToHundredth(b.Y), roundToHundredth(b.W), roundToHundredth(b.H)})
}

// MarshalJSON writes [x, y], to a hundredth of a pixel.
func (p Point) MarshalJSON() ([]byte, error) {
	return json.Marshal([2]float64{roundToHundredth(p[0]), roundToHundredth(p[1])})
}

func roundToHundredth(v float64) float64 { return math.Round(100*v) / 100 }

// Face is one face of a picture.
type Face struct {
	Box   Box     `json:"box"`
	Score float64 `json:"score"` // detector confidence, 0..1
	// Landmarks are the left eye, right eye, nose tip, left mouth corner and right mouth corner, as seen in
	// the picture.
	Landmarks [5]Point `json:"landmarks"`

	// The following fields refer to the downscaled, upright picture that the models see.
	quarterTurns int // clockwise quarter turns that make the face upright
	box          Box
	fivePoints   [5]Point
	mesh         *Mesh
	alignment    string // Analyser.alignment of the finder
	// aligned caches the result of Align, which is expensive for a large face. It is not safe for concurrent
	// use.
	aligned *picture.Picture
}

// EyeDistance returns the distance between the pupils, in pixels of the original.
func (f *Face) EyeDistance() float64 {
	return math.Hypot(f.Landmarks[1][0]-f.Landmarks[0][0], f.Landmarks[1][1]-f.Landmarks[0][1])
}

// Through returns a face that was found in an extract, with its box and landmarks in the picture that t maps the extract to. Align
// must have been called, and FindGhosts still wants the extract.
func (f Face) Through(t picture.Transform) Face {
	for i, p := range f.Landmarks {
		f.Landmarks[i][0], f.Landmarks[i][1] = t.Apply(p[0], p[1])
	}
	b := f.Box
	x, y := t.Apply(b.X+b.W/2, b.Y+b.H/2)
	rightX, rightY := t.Apply(b.X+b.W, b.Y+b.H/2)
	lowerX, lowerY := t.Apply(b.X+b.W/2, b.Y+b.H)
	w, h := math.Hypot(rightX-x, rightY-y), math.Hypot(lowerX-x, lowerY-y)
	if math.Abs(rightY-y) > math.Abs(rightX-x) {
		w, h = h, w
	}
	f.Box = Box{x - w, y - h, 2 * w, 2 * h}
	return f
}

// Detector parameters. With these values it misses no face in 2,622 LFW frames.
const (
	minScore    = 0.7
	faintScore  = 0.3
	maxOverlap  = 0.3 // intersection over union
	paddingGrey = 127 // grey level of the padding
	// detectorSide is the long side to which pictures are downscaled for detection. The model's input is
	// 320×240, so more would only cost time.
	detectorSide = 640
	// tileFraction is the fraction of each side covered by one of four overlapping tiles, which are searched
	// if the whole picture shows no face.
	tileFraction = 0.6
	// surelyUpright is the mesh's presence at which a face counts as upright. The detector also finds sideways and
	// upside-down faces, with scores up to 1.0, but none of 384 from FairFace reached it. Below it the four rotations are
	// compared, and the expected one has a head start. Then none of 221 FairFace pictures is wrongly rotated; after
	// rotating them by quarter turns, 17 of 663 are not corrected.
	surelyUpright, headStart = 13, 6
)

// Detect returns the faces in p, largest first. If it finds no upright face, it tries the picture rotated by
// quarter turns. If that finds none, it searches four overlapping tiles for small faces, and at last the shadows.
func (a *Analyser) Detect(ctx context.Context, p *picture.Picture) ([]Face, error) {
	faces, err := a.DetectRotated(ctx, p, 0)
	if err != nil || len(faces) > 0 {
		return faces, err
	}
	return a.detectInBacklight(ctx, p)
}

// DetectRotated is Detect for a picture that is probably upright after 0 to 3 clockwise quarter turns. The face alone does not
// always show that, but a document's text does. It does not search the shadows, because a portrait is as bright as its page.
func (a *Analyser) DetectRotated(ctx context.Context, p *picture.Picture, quarters int) ([]Face, error) {
	v, boxes, largest, err := a.detectUpright(ctx, p, quarters)
	if err == nil && largest == nil {
		v = newRotatedView(p, quarters)
		boxes, err = a.detectInTiles(ctx, v)
	}
	if err != nil {
		return nil, err
	}
	faces := make([]Face, len(boxes))
	for i, b := range boxes {
		var known *Mesh
		if i == 0 {
			known = largest
		}
		if faces[i], err = a.locateLandmarks(ctx, v, b, known); err != nil {
			return nil, err
		}
	}
	return faces, nil
}

// detectUpright returns the rotation in which the largest face is upright, its boxes, and the mesh of the first. All are nil if no
// rotation shows a face.
func (a *Analyser) detectUpright(ctx context.Context, p *picture.Picture, quarters int) (best *rotatedView, found []scoredBox, largest *Mesh, _ error) {
	highest := math.Inf(-1)
	for i, turn := range []int{0, 1, 3, 2, 0} {
		least := minScore
		if i == 4 { // Before a doubtful rotation wins, look harder for a face that is upright, such as one behind a mask.
			if best == nil || best.turn == quarters {
				break
			}
			least = faintScore
		}
		v := newRotatedView(p, (quarters+turn)%4)
		boxes, err := a.detectBoxesAbove(ctx, v, picture.Identity(), v.small.Width, v.small.Height, least)
		if i == 4 {
			boxes = boxes[:min(len(boxes), 1)]
		}
		if err != nil {
			return nil, nil, nil, err
		}
		if len(boxes) == 0 {
			continue
		}
		m, err := a.fitMesh(ctx, v.full, cropOfBox(largestFirst(boxes)[0].scaled(v.scale).box()))
		if err != nil {
			return nil, nil, nil, err
		}
		score := m.Presence
		if turn == 0 {
			score += headStart
		}
		if score > highest {
			best, found, largest, highest = v, boxes, m, score
		}
		if m.Presence >= surelyUpright {
			break
		}
	}
	return best, found, largest, nil
}

func largestFirst(boxes []scoredBox) []scoredBox {
	slices.SortStableFunc(boxes, func(x, y scoredBox) int { return cmp.Compare(y.area(), x.area()) })
	return boxes
}

// rotatedView is a picture rotated by quarter turns, with a downscaled copy for the detector.
type rotatedView struct {
	original *picture.Picture
	turn     int
	full     *picture.Picture
	small    *picture.Picture
	scale    float64 // pixels of full per pixel of small
}

func newRotatedView(p *picture.Picture, turn int) *rotatedView {
	v := &rotatedView{original: p, turn: turn, full: p.Rotate(turn), scale: 1}
	v.small = v.full
	if long := max(v.full.Width, v.full.Height); long > detectorSide {
		v.scale = float64(long) / detectorSide
		v.small = v.full.Resize(max(1, int(math.Round(float64(v.full.Width)/v.scale))), max(1, int(math.Round(float64(v.full.Height)/v.scale))))
	}
	return v
}

// toOriginal maps a point of v.full to the original's pixels.
func (v *rotatedView) toOriginal(p Point) Point {
	x, y := p[0], p[1]
	w, h := float64(v.full.Width), float64(v.full.Height)
	switch v.turn {
	case 1:
		x, y = y, w-x
	case 2:
		x, y = w-x, h-y
	case 3:
		x, y = h-y, x
	}
	k := v.original.Reduction()
	return Point{x * k, y * k}
}

type scoredBox struct {
	x1, y1, x2, y2, score float64
}

func (s scoredBox) area() float64 { return max(0, s.x2-s.x1) * max(0, s.y2-s.y1) }

func (s scoredBox) box() Box { return Box{s.x1, s.y1, s.x2 - s.x1, s.y2 - s.y1} }

func (s scoredBox) scaled(k float64) scoredBox {
	return scoredBox{s.x1 * k, s.y1 * k, s.x2 * k, s.y2 * k, s.score}
}

func intersectionOverUnion(a, b scoredBox) float64 {
	w := min(a.x2, b.x2) - max(a.x1, b.x1)
	h := min(a.y2, b.y2) - max(a.y1, b.y1)
	if w <= 0 || h <= 0 {
		return 0
	}
	return w * h / (a.area() + b.area() - w*h)
}

// suppressNonMaxima applies non-maximum suppression: it keeps the best of overlapping boxes.
func suppressNonMaxima(boxes []scoredBox) []scoredBox {
	sort.SliceStable(boxes, func(i, j int) bool { return boxes[i].score > boxes[j].score })
	var kept []scoredBox
next:
	for _, b := range boxes {
		for _, k := range kept {
			if intersectionOverUnion(b, k) > maxOverlap {
				continue next
			}
		}
		kept = append(kept, b)
	}
	return kept
}

// detectBoxes runs the detector on a width × height window of the small picture. m maps the window's pixels
// to the picture's. The boxes are in window coordinates.
func (a *Analyser) detectBoxes(ctx context.Context, v *rotatedView, m picture.Transform, width, height int) ([]scoredBox, error) {
	return a.detectBoxesAbove(ctx, v, m, width, height, minScore)
}

// detectBoxesAbove is like detectBoxes, with a custom minimum score.
func (a *Analyser) detectBoxesAbove(ctx context.Context, v *rotatedView, m picture.Transform, width, height int, least float64) ([]scoredBox, error) {
	t := a.detector.Target
	k := min(float64(t.Width)/float64(width), float64(t.Height)/float64(height))
	inner := t
	inner.Width, inner.Height = max(1, int(math.Round(float64(width)*k))), max(1, int(math.Round(float64(height)*k)))
	ox, oy := (t.Width-inner.Width)/2, (t.Height-inner.Height)/2
	crop := picture.Crop(0, 0, float64(width), float64(height), inner.Width, inner.Height).Then(m)
	fill := func(_ int, dst []float32) {
		if inner.Width == t.Width && inner.Height == t.Height {
			v.small.Warp(dst, &t, crop, picture.Black)
			return
		}
		part := make([]float32, 3*inner.Width*inner.Height)
		v.small.Warp(part, &inner, crop, picture.Black)
		a.letterbox(dst, part, &inner, ox, oy)
	}
	var boxes []scoredBox
	err := a.detector.Feed(ctx, t, 1, fill, func(out []onnx.Output) error {
		scores, corners := out[0].Data, out[1].Data
		if len(scores) < 2 || len(corners) != 2*len(scores) {
			return fmt.Errorf("%s: %w: unexpected output sizes: %d scores and %d box coordinates", a.detector.Model.Name,
				ErrUnsuitable, len(scores), len(corners))
		}
		sx, sy := float64(width)/float64(inner.Width), float64(height)/float64(inner.Height)
		for i := range len(scores) / 2 {
			if s := float64(scores[2*i+1]); s > least {
				c := corners[4*i : 4*i+4]
				boxes = append(boxes, scoredBox{
					(float64(c[0])*float64(t.Width) - float64(ox)) * sx, (float64(c[1])*float64(t.Height) - float64(oy)) * sy,
					(float64(c[2])*float64(t.Width) - float64(ox)) * sx, (float64(c[3])*float64(t.Height) - float64(oy)) * sy, s,
				})
			}
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return suppressNonMaxima(boxes), nil
}

// letterbox centres part on the detector's grey canvas.
func (a *Analyser) letterbox(dst, part []float32, inner *picture.Target, ox, oy int) {
	t := &a.detector.Target
	c := t.Channels()
	for ch := range c {
		grey := (paddingGrey - t.Mean[ch]) / t.Std[ch]
		plane, step := dst[ch*t.Width*t.Height:][:t.Width*t.Height], 1
		if t.Interleaved {
			plane, step = dst[ch:c*t.Width*t.Height], c
		}
		for i := 0; i < len(plane); i += step {
			plane[i] = grey
		}
	}
	for y := range inner.Height {
		if t.Interleaved {
			copy(dst[c*((y+oy)*t.Width+ox):], part[c*y*inner.Width:][:c*inner.Width])
			continue
		}
		for ch := range c {
			copy(dst[ch*t.Width*t.Height+(y+oy)*t.Width+ox:], part[(ch*inner.Height+y)*inner.Width:][:inner.Width])
		}
	}
}

// detectInTiles looks for small faces in four overlapping tiles.
func (a *Analyser) detectInTiles(ctx context.Context, v *rotatedView) ([]scoredBox, error) {
	w, h := tileFraction*float64(v.small.Width), tileFraction*float64(v.small.Height)
	var all []scoredBox
	for _, corner := range [][2]float64{{0, 0}, {1, 0}, {0, 1}, {1, 1}} {
		x, y := math.Floor(corner[0]*(float64(v.small.Width)-w)), math.Floor(corner[1]*(float64(v.small.Height)-h))
		boxes, err := a.detectBoxes(ctx, v, picture.Affine(1, 0, x, 0, 1, y), max(1, int(w)), max(1, int(h)))
		if err != nil {
			return nil, err
		}
		for _, b := range boxes {
			all = append(all, scoredBox{b.x1 + x, b.y1 + y, b.x2 + x, b.y2 + y, b.score})
		}
	}
	return largestFirst(suppressNonMaxima(all)), nil
}
