package calibrate

import (
	"math"
	"strconv"
)

// Similarities from -1 to 1 are counted in bins of this width.
const (
	binsPerUnit = 10_000
	binWidth    = 1.0 / binsPerUnit
	binCount    = 2*binsPerUnit + 1
)

// Distribution is a histogram of similarities.
type Distribution struct {
	Pairs int
	bins  []int
}

func newDistribution() *Distribution { return &Distribution{bins: make([]int, binCount)} }

func (d *Distribution) add(score float32) {
	d.bins[min(max(int((float64(score)+1)*binsPerUnit), 0), binCount-1)]++
	d.Pairs++
}

// Count returns the number of pairs that reach a threshold, which is rounded to four decimals.
func (d *Distribution) Count(threshold float64) int {
	n := 0
	for _, count := range d.bins[min(max(int(math.Round((threshold+1)*binsPerUnit)), 0), binCount):] {
		n += count
	}
	return n
}

// Rate returns the share of pairs that reach a threshold, or 0 if there are no pairs.
func (d *Distribution) Rate(threshold float64) float64 {
	return float64(d.Count(threshold)) / float64(max(1, d.Pairs))
}

// Threshold returns the lowest threshold that at most this share of the pairs reaches.
func (d *Distribution) Threshold(rate float64) float64 {
	allowed := int(rate * float64(d.Pairs))
	for i := binCount - 1; i >= 0; i-- {
		if allowed -= d.bins[i]; allowed < 0 {
			return float64(i+1-binsPerUnit) / binsPerUnit
		}
	}
	return -1
}

// NormalThreshold is like Threshold for pairs that are too few to count such a share. It takes them to be normally distributed,
// with a margin for that.
func (d *Distribution) NormalThreshold(rate float64) float64 {
	const margin = 1.5
	mean, deviation := d.meanAndDeviation()
	return roundScore(mean + deviation*probit(rate/margin))
}

// meanAndDeviation returns the mean and the standard deviation of the similarities.
func (d *Distribution) meanAndDeviation() (mean, deviation float64) {
	var squares float64
	for i, count := range d.bins {
		score, share := float64(i-binsPerUnit)*binWidth, float64(count)/float64(d.Pairs)
		mean, squares = mean+share*score, squares+share*score*score
	}
	return mean, math.Sqrt(squares - mean*mean)
}

func roundScore(score float64) float64 { return math.Round(score*binsPerUnit) / binsPerUnit }

// roundRate rounds to four significant digits, which keeps calibration files readable.
func roundRate(rate float64) float64 {
	rounded, _ := strconv.ParseFloat(strconv.FormatFloat(rate, 'e', 3, 64), 64)
	return rounded
}
