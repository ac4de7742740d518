package measurement

import (
	"math"

	"gatehouse/engine"
	"gatehouse/engine/face"
)

// Whoever sees the exact similarity can improve a morph or a mask step by step until it passes. So an operator gets it, and
// whatever it can be computed from, only roughly.

const (
	similaritySteps = 10 // to the unit; strangers are near 0, and the pictures of one person near 0.6
	scoreStep       = 5  // of 100; about as coarse, because the similarity is the largest part of a score
)

// RoundComparison returns a comparison as an operator gets it.
func RoundComparison(c face.Comparison) face.Comparison {
	c.Similarity = roundSimilarity(c.Similarity, c.Threshold)
	c.FMR = roundFMR(c.FMR)
	return c
}

// RoundSignal returns a signal as an operator gets it. Only similarities change.
func RoundSignal(s engine.Signal) engine.Signal {
	if s.Unit != "cosine" || s.Value == nil {
		return s
	}
	threshold := math.Inf(-1)
	if s.Threshold != nil {
		threshold = *s.Threshold
	}
	s.Value = new(roundSimilarity(*s.Value, threshold))
	if s.FMR != nil {
		s.FMR = new(roundFMR(*s.FMR))
	}
	return s
}

// RoundScore returns a decision's score as an operator gets it. It rounds up, so that an approved session stays in its band.
func RoundScore(score float64) float64 { return math.Ceil(score/scoreStep) * scoreStep }

// roundSimilarity returns the nearest step on the same side of a threshold, so that a program that compares the two decides alike.
func roundSimilarity(similarity, threshold float64) float64 {
	steps := math.Round(similarity * similaritySteps)
	switch isMatch := similarity >= threshold; {
	case isMatch && steps/similaritySteps < threshold:
		steps++
	case !isMatch && steps/similaritySteps >= threshold:
		steps--
	}
	if steps == 0 { // and not -0
		return 0
	}
	return steps / similaritySteps
}

// roundFMR returns the next power of ten, which never understates the rate.
func roundFMR(rate float64) float64 {
	if rate <= 0 {
		return 0
	}
	return math.Pow10(int(math.Ceil(math.Log10(rate))))
}
