package pack

import (
	"fmt"
	"math"
)

// DefaultFPIR is the default rate at which a search may return a match for a person who is not enrolled.
// Tenants can override it.
const DefaultFPIR = 0.01

// FPIR returns the false positive identification rate of a search among n other people's templates: 1 − (1
// − fmr)ⁿ. It assumes independent comparisons, which makes it an upper bound.
func FPIR(fmr float64, n int) float64 {
	if fmr >= 1 {
		return min(1, float64(n))
	}
	return -math.Expm1(float64(n) * math.Log1p(-fmr))
}

// DescribeFPIR returns the estimated FPIR of a threshold with this FMR among n templates, as text. It also names the
// target if the two differ, as they do with frozen thresholds.
func DescribeFPIR(fmr float64, n int, target float64) string {
	const rounding = 0.01
	if estimate := FPIR(fmr, n); n > 0 && math.Abs(estimate-target) > rounding*target {
		return fmt.Sprintf("estimated FPIR %.2g, target %.3g", estimate, target)
	}
	return fmt.Sprintf("FPIR %.3g", target)
}

// fmrForFPIR returns the FMR at which a search among n templates has this FPIR.
func fmrForFPIR(fpir float64, n int) float64 {
	return -math.Expm1(math.Log1p(-fpir) / float64(max(1, n)))
}

// SearchCalibration holds the FMR between any two different people, as a gallery holds them.
type SearchCalibration struct {
	DataSet       string `json:"data_set"`
	ImpostorPairs int    `json:"impostor_pairs"`
	// Method says how the rates above MeasuredTo were fitted.
	Method string `json:"method"`
	RateTable
}

// SearchFMR returns the published FMR of one template in a gallery at a similarity. beyond reports whether it is
// extrapolated beyond the measurements.
func (m *MatchCalibration) SearchFMR(similarity float64) (fmr float64, beyond bool) {
	t := m.searches()
	return t.extrapolate(similarity), t.isBeyond(similarity)
}

// SearchThreshold returns the lowest similarity at which a search among n templates meets fpir (0 to 1). beyond
// reports whether it is extrapolated beyond the measurements.
func (m *MatchCalibration) SearchThreshold(fpir float64, n int) (similarity float64, beyond bool) {
	t := m.frozenOr(m.searches())
	similarity = t.threshold(fmrForFPIR(fpir, n))
	return similarity, t.isBeyond(similarity)
}

// DuplicateThreshold is like SearchThreshold, but never below the Match threshold. A small gallery would otherwise take two
// people for one whom a comparison tells apart. It is not for a blocklist, where a miss costs more than a review.
func (m *MatchCalibration) DuplicateThreshold(fpir float64, n int) (similarity float64, beyond bool) {
	similarity, beyond = m.SearchThreshold(fpir, n)
	return max(similarity, m.Match), beyond
}

func (m *MatchCalibration) searches() RateTable {
	if m.Search != nil {
		return m.Search.RateTable
	}
	return m.comparisons()
}
