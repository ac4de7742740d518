package anomaly

import "math"

// minSurprise is the log-likelihood ratio from which a count is not put down to chance. By the Chernoff bound,
// a rate that is exactly at its limit gets there in fewer than one of e^9 = 8,100 windows.
const minSurprise = 9

// countSurprise returns the log-likelihood ratio of a Poisson count against its expected value.
func countSurprise(count, expected float64) float64 {
	if count == 0 {
		return expected
	}
	return count*math.Log(count/expected) - count + expected
}

// shareSurprise returns the log-likelihood ratio of a binomial count against its expected share.
func shareSurprise(part, whole, share float64) float64 {
	return countSurprise(part, whole*share) + countSurprise(whole-part, whole*(1-share))
}
