package face

import (
	"context"
	"fmt"
	"math"
	"slices"

	"gatehouse/engine/onnx"
	"gatehouse/engine/picture"
)

// Defects of a selfie that AssessVisibility finds, in the order in which it checks them. Such a face can pass liveness and
// match a portrait, but it also matches strangers.
const (
	NotHuman    Defect = "not human"
	Grey        Defect = "grey"
	Masked      Defect = "masked"
	DarkGlasses Defect = "behind dark glasses"
	Turned      Defect = "turned away"
)

// Check is one measure of whether a selfie shows an uncovered human face from the front, in colour.
type Check struct {
	Name string `json:"name"`
	Measurement
	Threshold float64 `json:"threshold"`
	// Defect is what a failure means.
	Defect Defect `json:"-"`
}

// Visibility holds all checks of a face.
type Visibility []Check

// Explains reports whether the checks say more than a quality defect. A plain mask makes a face look blurred.
func (v Visibility) Explains(d Defect) bool { return d == "" || d == Blurred && v.Defect() == Masked }

// Defect returns the defect of the first check that failed, or "".
func (v Visibility) Defect() Defect {
	if i := slices.IndexFunc(v, func(c Check) bool { return !c.Passed }); i >= 0 {
		return v[i].Defect
	}
	return ""
}

func (v Visibility) has(d Defect) bool {
	return slices.ContainsFunc(v, func(c Check) bool { return c.Defect == d && !c.Passed })
}

// The limits were chosen on FairFace and on the London set.
const (
	// minHuman rejects 97 % of the animals, and 0.1 % of the people whose face the mesh finds.
	minHuman = 0.5
	// presencePerLogit weighs the mesh's presence against the classifier, each of which is fooled by different pictures.
	presencePerLogit = 8
	// minColour lies between tinted grey pictures, also those with three tones, and the palest colour ones.
	minColour = 1.5
	// minUnmasked is strict, because real masks will score less clearly than the drawn ones on which the model was fitted.
	minUnmasked = 0.85
	// minEyesVisible finds 9 of 10 real dark glasses, and asks 1 % of other people again.
	minEyesVisible = 0.6
	// maxTurn is the turn in degrees from which the far eye is foreshortened. London's frontal portraits have at most 8°.
	maxTurn = 30
)

// NewVisibility judges measured values: three probabilities, the face's colour as measureColour has it, and its yaw.
func NewVisibility(human, colour, unmasked, eyesVisible, yaw float64) Visibility {
	atLeast := func(name string, value, least float64, unit string, d Defect) Check {
		return Check{name, Measurement{value, unit, value >= least}, least, d}
	}
	return Visibility{
		atLeast("human", human, minHuman, "probability", NotHuman),
		atLeast("colour", colour, minColour, "levels", Grey),
		atLeast("unmasked", unmasked, minUnmasked, "probability", Masked),
		atLeast("eyes_visible", eyesVisible, minEyesVisible, "probability", DarkGlasses),
		{"frontal", Measurement{math.Abs(yaw), "degrees", math.Abs(yaw) <= maxTurn}, maxTurn, Turned},
	}
}

// AssessVisibility assesses a face that Detect has found in p. Error: ErrDegenerate.
func (a *Analyser) AssessVisibility(ctx context.Context, p *picture.Picture, f *Face) (v Visibility, err error) {
	aligned, err := f.Align(p)
	if err != nil {
		return nil, err
	}
	t := a.visibility.Target
	fill := func(_ int, dst []float32) { aligned.Warp(dst, &t, inputToAligned(&t), picture.Replicate) }
	err = a.visibility.Feed(ctx, t, 1, fill, func(out []onnx.Output) error {
		if len(out[0].Data) != 3 {
			return fmt.Errorf("%s: %w: %d values", a.visibility.Model.Name, ErrUnsuitable, len(out[0].Data))
		}
		absent := func(i int) float64 { return min(max(1-float64(out[0].Data[i]), 0), 1) }
		human := absent(0) * math.Exp(f.mesh.Presence/presencePerLogit)
		human /= human + 1 - absent(0)
		if f.quarterTurns != 0 && f.mesh.Presence < surelyUpright {
			human = 0 // upside down, a masked face looks like one under a cap
		}
		yaw, _, _ := f.mesh.Angles()
		v = NewVisibility(human, measureColour(aligned), absent(1), absent(2), yaw)
		return nil
	})
	return v, err
}

// measureColour returns how much the inner face's colours differ from those of equally bright places, in levels of 255.
// That is near zero in a grey picture, also in a tinted one, but not on a face of any skin colour.
func measureColour(aligned *picture.Picture) float64 {
	const (
		left, top, width, height = 24, 24, 64, 80
		block                    = 4 // pixels that are averaged, to remove noise
	)
	small := aligned.Extract(width/block, height/block, picture.Crop(left, top, width, height, width/block, height/block), picture.Replicate)
	var luma, red, blue []float64
	for rgb := range slices.Chunk(small.Pix, 3) {
		y := 0.299*float64(rgb[0]) + 0.587*float64(rgb[1]) + 0.114*float64(rgb[2])
		luma, red, blue = append(luma, y), append(red, float64(rgb[0])-y), append(blue, float64(rgb[2])-y)
	}
	// Remove the best polynomial in the brightness from both colour differences, one orthogonal term after the other.
	var terms [][]float64
	for power := range 5 {
		term := make([]float64, len(luma))
		for i, y := range luma {
			term[i] = math.Pow(y/255, float64(power))
		}
		for _, earlier := range terms {
			removeComponent(term, earlier)
		}
		terms = append(terms, term)
		removeComponent(red, term)
		removeComponent(blue, term)
	}
	return math.Sqrt((dot(red, red) + dot(blue, blue)) / float64(len(luma)))
}

// removeComponent subtracts from v its part along a direction.
func removeComponent(v, direction []float64) {
	along := dot(v, direction) / (dot(direction, direction) + 1e-9)
	for i := range v {
		v[i] -= along * direction[i]
	}
}

func dot(a, b []float64) (sum float64) {
	for i := range a {
		sum += a[i] * b[i]
	}
	return sum
}
