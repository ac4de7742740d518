package wording

import (
	"math"
	"strconv"

	"gatehouse/appliance/kyc/records"
)

// bandRule is the rule that a reason names if it comes from the score's band.
const bandRule = "otherwise"

// DecidingScore returns the score to show beside a decision, or nil if a rule decided. The score measures only liveness, the match and
// the document, so it can be perfect for a copied portrait or a sanctioned person. It is rounded down, so that a score just below a
// band does not seem to reach it.
func DecidingScore(score *float64, outcome string, reasons []records.Reason) *float64 {
	hasDecided := outcome == "approved" || len(reasons) > 0 && reasons[0].Rule == bandRule
	if score == nil || !hasDecided {
		return nil
	}
	return new(math.Floor(*score))
}

// Score returns a decision's score, which the rules count from 0 to 100, on the scale of all other scores: from 0 to 1.
func Score(score float64) string { return strconv.FormatFloat(score/100, 'f', 2, 64) }
