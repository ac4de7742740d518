package pack_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/engine/pack"
)

func duplicateCalibration() *pack.MatchCalibration {
	return &pack.MatchCalibration{SafetyFactor: 1, Review: 0.3, Match: 0.45, FMR: []pack.RatePoint{{Score: 0.2, Rate: 0.1}, {Score: 0.61, Rate: 1e-8}}}
}

func TestDuplicateThresholdsShareTheFalseAlarms(t *testing.T) {
	m := duplicateCalibration()
	rate := func(threshold float64, among int) float64 {
		fmr, _ := m.SearchFMR(threshold)
		return pack.FPIR(fmr, among)
	}
	for _, n := range []int{1, 1000, 1_000_000} {
		for _, sharers := range []int{0, 1, 1 + n/20_000, n} {
			got := m.DuplicateThresholds(pack.DefaultFPIR, n, sharers)
			sum := rate(got.Selfie, n) + rate(got.Mean/pack.MeanFactor, n)
			if got.BirthSelfie < got.Selfie {
				sum += rate(got.BirthSelfie, sharers)
			}
			if got.BirthMean < got.Mean {
				sum += rate(got.BirthMean/pack.MeanFactor, sharers)
			}
			assert.LessOrEqual(t, sum, pack.DefaultFPIR, "the FPIR among %d, of whom %d share the date", n, sharers)
			assert.GreaterOrEqual(t, got.BirthSelfie, m.Match, "the lowest threshold among %d", n)
		}
	}
}

func TestBirthThresholdRisesWithThoseWhoShareTheDate(t *testing.T) {
	m := duplicateCalibration()
	rare := m.DuplicateThresholds(pack.DefaultFPIR, 1_000_000, 50)
	common := m.DuplicateThresholds(pack.DefaultFPIR, 1_000_000, 2000)
	everybody := m.DuplicateThresholds(pack.DefaultFPIR, 1_000_000, 1_000_000)
	assert.Less(t, rare.BirthSelfie, common.BirthSelfie, "the threshold of a rare date")
	assert.Less(t, common.BirthSelfie, common.Selfie, "the threshold of a common date")
	assert.Equal(t, everybody.Selfie, everybody.BirthSelfie, "the threshold of a date that all have")
	assert.Equal(t, everybody.Mean, everybody.BirthMean, "that of the means")
}
