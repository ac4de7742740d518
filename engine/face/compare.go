package face

import (
	"math"

	"gatehouse/engine/onnx"
	"gatehouse/engine/pack"
)

// These functions say what a GPU must compute as the CPU does. Each is an onnx.Comparison. An output of the wrong size is
// not compared, because it is refused on every device when it is used.

// See onnx.Difference.Tolerance.
const (
	scoreTolerance       = 0.1
	boxTolerance         = 0.02 // of the box's long side
	pointTolerance       = 0.01 // of the crop's side
	presenceTolerance    = 0.5  // a logit
	probabilityTolerance = 0.05
)

// comparisonFor returns the comparison for a model's task, so it also covers the models of a bank's own pack.
func comparisonFor(m *pack.Model) onnx.Comparison {
	switch m.Task {
	case pack.FaceDetect:
		return compareDetections
	case pack.FaceMesh:
		return compareMeshes(m.Input.Width)
	case pack.FaceLandmarks:
		return compareLandmarks
	case pack.FaceLiveness:
		return compareLiveness
	case pack.FaceVisibility, pack.FaceScene:
		return compareVisibility
	}
	return onnx.CompareVectors
}

// compareDetections compares the candidates that either device may take for a face.
func compareDetections(_ onnx.Shape, gpu, cpu []onnx.Output) (all []onnx.Difference) {
	if len(cpu[1].Data) != 2*len(cpu[0].Data) {
		return nil
	}
	for i := range len(cpu[0].Data) / 2 {
		its, ours := float64(gpu[0].Data[2*i+1]), float64(cpu[0].Data[2*i+1])
		if max(its, ours) <= faintScore {
			continue
		}
		box := cpu[1].Data[4*i:][:4]
		side := float64(max(box[2]-box[0], box[3]-box[1], math.SmallestNonzeroFloat32))
		all = append(all,
			onnx.Difference{What: "a face's score", Size: math.Abs(its - ours), Tolerance: scoreTolerance},
			onnx.Difference{What: "a face's box", Size: largestGap(gpu[1].Data[4*i:][:4], box) / side, Tolerance: boxTolerance})
	}
	return all
}

// compareMeshes returns the comparison for a mesh model that counts in pixels of a crop with the given side.
func compareMeshes(side int) onnx.Comparison {
	return func(_ onnx.Shape, gpu, cpu []onnx.Output) []onnx.Difference {
		return []onnx.Difference{
			{What: "a point of a face", Size: largestGap(gpu[0].Data, cpu[0].Data) / float64(side), Tolerance: pointTolerance},
			{What: "a face's presence", Size: largestGap(gpu[1].Data, cpu[1].Data), Tolerance: presenceTolerance},
		}
	}
}

// compareLandmarks compares points that are given in shares of the crop.
func compareLandmarks(_ onnx.Shape, gpu, cpu []onnx.Output) []onnx.Difference {
	return []onnx.Difference{{What: "a point of a face", Size: largestGap(gpu[0].Data, cpu[0].Data), Tolerance: pointTolerance}}
}

// compareLiveness compares the probabilities from which the verdict follows.
func compareLiveness(_ onnx.Shape, gpu, cpu []onnx.Output) []onnx.Difference {
	if len(cpu[0].Data) == 0 {
		return nil
	}
	gap := largestGap(softmax(gpu[0].Data), softmax(cpu[0].Data))
	return []onnx.Difference{{What: "the probability of a live face", Size: gap, Tolerance: probabilityTolerance}}
}

// compareVisibility compares the probabilities of a covered face and, if the model has that output, of a screen or a print.
func compareVisibility(_ onnx.Shape, gpu, cpu []onnx.Output) []onnx.Difference {
	all := []onnx.Difference{{What: "the probability of a covered face", Size: largestGap(gpu[0].Data, cpu[0].Data), Tolerance: probabilityTolerance}}
	if len(cpu) < 2 || len(cpu[1].Data) != 1 {
		return all
	}
	gap := largestGap(softmax([]float32{0, gpu[1].Data[0]}), softmax([]float32{0, cpu[1].Data[0]}))
	return append(all, onnx.Difference{What: "the probability of a screen or a print", Size: gap, Tolerance: probabilityTolerance})
}

func largestGap[T float32 | float64](a, b []T) (gap float64) {
	for i := range a {
		gap = max(gap, math.Abs(float64(a[i])-float64(b[i])))
	}
	return gap
}
