// Package face detects faces in pictures, measures their capture quality and liveness, and computes their
// recognition templates.
//
// It reports every face, and every score with its threshold. It must never choose which face is meant, or
// decide whether a person passes.
package face

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"gatehouse/engine/onnx"
	"gatehouse/engine/pack"
)

// Analyser holds the face models of a pack. It is safe for concurrent use.
type Analyser struct {
	detector, mesh, visibility *onnx.Network
	scene                      *onnx.Network // visibility, unless the pack has its own
	landmarks                  *onnx.Network // nil if the mesh aligns the faces
	liveness, recognisers      []*onnx.Network
	calibration                *pack.Calibration
	// alignment identifies the models that decide how a face is aligned.
	alignment string
	// isStarter means that the liveness model is too weak to call anybody an attack.
	isStarter bool
}

// New returns an Analyser for the face models of a pack. Models are loaded on first use.
func New(rt *onnx.Runtime, p *pack.Pack) (*Analyser, error) {
	a := &Analyser{calibration: &p.Calibration, isStarter: p.IsStarter()}
	for _, n := range []struct {
		net     **onnx.Network
		task    pack.Task
		outputs int
	}{
		{&a.detector, pack.FaceDetect, 2}, {&a.mesh, pack.FaceMesh, 2}, {&a.visibility, pack.FaceVisibility, 1},
		{&a.landmarks, pack.FaceLandmarks, 1}, {&a.scene, pack.FaceScene, 2},
	} {
		m, err := p.FindOne(n.task)
		if err != nil && (n.task == pack.FaceLandmarks || n.task == pack.FaceScene && a.scene != nil) {
			continue
		}
		if err != nil {
			return nil, err
		}
		if m.SeesScene() {
			n.outputs = 2
		}
		if err := checkFixedInput(m, n.outputs); err != nil {
			return nil, err
		}
		*n.net = rt.NewNetwork(p, m, comparisonFor(m))
		if m.SeesScene() {
			a.scene = *n.net
		}
	}
	a.alignment = a.detector.Model.SHA256 + cmp.Or(a.landmarks, a.mesh).Model.SHA256
	for _, m := range p.Find(pack.FaceLiveness) {
		if err := checkFixedInput(m, 1); err != nil {
			return nil, err
		}
		a.liveness = append(a.liveness, rt.NewNetwork(p, m, comparisonFor(m)))
	}
	if len(a.liveness) == 0 {
		return nil, fmt.Errorf("model for %s %w", pack.FaceLiveness, pack.ErrMissing)
	}
	for _, m := range p.Find(pack.FaceEmbed) {
		if err := checkFixedInput(m, 1); err != nil {
			return nil, err
		}
		a.recognisers = append(a.recognisers, rt.NewNetwork(p, m, comparisonFor(m)))
	}
	if len(a.recognisers) == 0 {
		return nil, fmt.Errorf("model for %s %w", pack.FaceEmbed, pack.ErrMissing)
	}
	return a, nil
}

// checkFixedInput checks that a model takes one picture of a fixed size.
func checkFixedInput(m *pack.Model, outputs int) error {
	if m.Input.Width == 0 || m.Input.Height == 0 || m.Input.Batch > 1 || len(m.Outputs) != outputs {
		return fmt.Errorf("%s: %w: %s needs a fixed size, a batch of 1 and %d outputs", m.File.Name, ErrUnsuitable, m.Task, outputs)
	}
	return nil
}

// Networks returns the analyser's models.
func (a *Analyser) Networks() []*onnx.Network {
	all := slices.Concat([]*onnx.Network{a.detector, a.landmarks, a.mesh}, a.liveness, []*onnx.Network{a.visibility, a.scene}, a.recognisers)
	return slices.DeleteFunc(slices.Compact(all), func(n *onnx.Network) bool { return n == nil })
}

// Errors of this package.
var (
	ErrNoFace        = errors.New("no face was found")
	ErrModelMismatch = errors.New("the templates come from different models")
	ErrDegenerate    = errors.New("the face cannot be aligned")
	ErrUnsuitable    = errors.New("model is incompatible with the face pipeline")
	ErrNotAligned    = errors.New("picture is not an aligned face of 112×112 pixels")
)
