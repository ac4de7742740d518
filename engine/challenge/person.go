package challenge

import (
	"context"
	"errors"
	"math"
	"slices"

	"gatehouse/engine"
	"gatehouse/engine/face"
)

// Portrait is the template of the face in one frame, with a signed byte for each value. That hardly changes a
// similarity, and makes an observation several times smaller.
type Portrait struct {
	Model  string `json:"model"`
	Vector []byte `json:"vector"`
}

func newPortrait(t face.Template) Portrait {
	p := Portrait{Model: t.Model}
	largest := float64(max(slices.Max(t.Vector), -slices.Min(t.Vector)))
	for _, v := range t.Vector {
		p.Vector = append(p.Vector, byte(int8(math.Round(float64(v)/largest*math.MaxInt8))))
	}
	return p
}

func (p Portrait) template() face.Template {
	var squares float64
	for _, v := range p.Vector {
		squares += float64(int8(v)) * float64(int8(v))
	}
	t := face.Template{Model: p.Model}
	for _, v := range p.Vector {
		t.Vector = append(t.Vector, float32(float64(int8(v))/math.Sqrt(max(squares, 1))))
	}
	return t
}

// EmbedFrame returns the template of a frame as a verification computes it, or nil if it has no usable face.
func EmbedFrame(ctx context.Context, e *engine.Engine, frame []byte) (*face.Template, error) {
	p, err := e.Decode(ctx, frame)
	if err != nil {
		return nil, err
	}
	found, err := e.Faces.Detect(ctx, p)
	if err != nil || len(found) == 0 {
		return nil, err
	}
	t, err := e.Faces.Embed(ctx, p, &found[0])
	if errors.Is(err, face.ErrDegenerate) {
		return nil, nil
	}
	return &t, err
}

// takePortraits computes the templates of the frames that stand for all others, because a template of every frame would
// take several times the budget. It starts with the peak, which proves the movement, and adds the face that looks least like
// it, unless all look alike. A third is added if it looks like neither: a face in mid-turn lies between the two, another person does not.
func takePortraits(ctx context.Context, faces *face.Analyser, seen []sighting, peak *sighting) ([]Portrait, error) {
	const maxPortraits, outlierShare = 3, 0.9
	looks, distances := map[*sighting]plane{}, map[*sighting]float64{}
	for i := range seen {
		if s := &seen[i]; s == peak || math.Abs(s.pose.yaw) <= maxReliableYaw {
			looks[s], distances[s] = extractLook(s), math.Inf(1)
		}
	}
	var portraits []Portrait
	span := minStrangeness
	for next := peak; next != nil && len(portraits) < maxPortraits; {
		t, err := faces.Embed(ctx, next.picture, &next.face)
		if err != nil {
			return nil, err
		}
		portraits = append(portraits, newPortrait(t))
		last, furthest := looks[next], outlierShare*span
		next = nil
		for i := range seen {
			s := &seen[i]
			if look, ok := looks[s]; ok {
				if distances[s] = min(distances[s], look.distance(last)); distances[s] > furthest {
					next, furthest = s, distances[s]
				}
			}
		}
		span = max(furthest, minStrangeness)
	}
	return portraits, nil
}

// minStrangeness is the distance between two looks below which they differ only by noise and expression.
const minStrangeness = 0.5

// extractLook returns a thumbnail of the inner face with mean 0 and variance 1.
func extractLook(s *sighting) plane {
	p := extractFace(s, 24)
	var sum, squares float64
	for _, v := range p.pix {
		sum, squares = sum+float64(v), squares+float64(v*v)
	}
	mean := sum / float64(len(p.pix))
	deviation := math.Sqrt(max(squares/float64(len(p.pix))-mean*mean, 1))
	for i, v := range p.pix {
		p.pix[i] = float32((float64(v) - mean) / deviation)
	}
	return p
}
