package measurement_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/engine/face"
)

func TestRoundedSimilarityStaysOnItsSideOfTheThreshold(t *testing.T) {
	for _, test := range []struct{ exact, threshold, want float64 }{
		{0.6423, 0.33, 0.6},
		{0.34, 0.33, 0.4},
		{0.37, 0.38, 0.3},
		{0.39, 0.4, 0.3},
		{0.4, 0.4, 0.4},
		{-0.02, 0.33, 0},
	} {
		got := measurement.RoundComparison(face.Comparison{Similarity: test.exact, Threshold: test.threshold, FMR: 2.7e-6})
		assert.Equal(t, test.want, got.Similarity, "%v at the threshold %v", test.exact, test.threshold)
		assert.Equal(t, 1e-5, got.FMR, "FMR")
	}
}
