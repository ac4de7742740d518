package onnx

import (
	"fmt"
	"math"
	"slices"
)

// A distance between whole tensors says little about a decision: a lost face hardly changes a detector's output, which is mostly
// background, and harmless rounding can change an almost empty one a lot. Whoever reads a model's output therefore also says how to
// compare it. Values are compared before their thresholds apply, because rounding may tip a result that lies on a threshold.

const (
	// minAgreement is the agreement of a difference that just reaches its tolerance. For templates it is their cosine, at
	// which those of a GPU and the CPU can share a gallery. docs/operations/capacity.md#precision promises this bound.
	minAgreement = 0.999
	// lengthTolerance is the share by which a vector's length may differ. See Difference.Tolerance.
	lengthTolerance = 0.02
)

// Comparison measures how a GPU's outputs for one picture differ from the CPU's, in what decisions use of them. Both have
// the same shapes and finite values, but a bank's model may have other shapes than its task needs. It returns nothing if
// neither shows anything that would be used.
type Comparison func(input Shape, gpu, cpu []Output) []Difference

// Difference is how much one thing that decisions use differs between a GPU and the CPU.
type Difference struct {
	What string // such as "a face's score"
	Size float64
	// Tolerance is the largest Size that rounding explains. Ours are at least three times the largest that
	// 'go run ./cmd/eval fp16 --only tuning' has found.
	Tolerance float64
}

// Agreement puts all differences on one scale: 1 means none, and below 0.999 it exceeds its tolerance.
func (d Difference) Agreement() float64 {
	if d.Size == 0 {
		return 1
	}
	if a := 1 - (1-minAgreement)*d.Size/d.Tolerance; a > 0 { // false for NaN
		return a
	}
	return 0
}

func (d Difference) String() string {
	if d.Tolerance == 0 {
		return d.What + " differs"
	}
	return fmt.Sprintf("%s differs by %.2g, where %.2g is allowed", d.What, d.Size, d.Tolerance)
}

// largest returns the difference that uses most of its tolerance.
func largest(all []Difference) (worst Difference) {
	for _, d := range all {
		if d.Agreement() < worst.Agreement() {
			worst = d
		}
	}
	return worst
}

// differences compares the outputs of a batch, picture by picture, so that one wrong result is not averaged away.
func (s *Session) differences(input Shape, gpu, cpu []Output) (all []Difference) {
	isSameShape := func(a, b Output) bool { return slices.Equal(a.Shape, b.Shape) && len(a.Data) == len(b.Data) }
	switch {
	case !slices.EqualFunc(gpu, cpu, isSameShape) || checkBatch(cpu, input[0]) != nil:
		return []Difference{{What: "the output's shape", Size: 1}}
	case slices.ContainsFunc(cpu, hasOverflow): // The fault lies with the model.
		return nil
	case slices.ContainsFunc(gpu, hasOverflow):
		return []Difference{{What: "a value that is not finite", Size: 1}}
	}
	for i := range input[0] {
		all = append(all, s.compare(input, outputsOf(gpu, i), outputsOf(cpu, i))...)
	}
	return all
}

// CompareVectors is the Comparison for outputs that are used by their direction and their length, as templates are.
func CompareVectors(_ Shape, gpu, cpu []Output) (all []Difference) {
	for i, want := range cpu {
		var dot, ours, its float64
		for k, v := range want.Data {
			w, g := float64(v), float64(gpu[i].Data[k])
			dot += w * g
			ours += w * w
			its += g * g
		}
		if ours == 0 && its == 0 {
			continue
		}
		cosine := 0.0
		if ours > 0 && its > 0 {
			cosine = min(dot/math.Sqrt(ours*its), 1)
		}
		all = append(all,
			Difference{"a template's cosine", 1 - cosine, 1 - minAgreement},
			Difference{"a template's length", 1 - math.Sqrt(min(ours, its)/max(ours, its)), lengthTolerance})
	}
	return all
}

// hasOverflow reports whether an output has a value that is infinite or not a number.
func hasOverflow(o Output) bool {
	return slices.ContainsFunc(o.Data, func(v float32) bool { return !(v >= -math.MaxFloat32 && v <= math.MaxFloat32) })
}
