package ruleset

import "slices"

func irregularMRZReason() explanation {
	return explanation{
		Reason: "document.irregular_mrz",
		Text:   "the MRZ was read clearly, but a check digit, a code or a character departs from the standard; it is misprinted or altered",
	}
}

// reviewIrregularMRZ replaces the requests for a better picture of an MRZ by a review, if another picture would show the same.
func (r *Rules) reviewIrregularMRZ(held []Reason, f signalSet) []Reason {
	asksAgain := func(reason Reason) bool {
		return reason.Class == Retake && (reason.Signal == MRZValid || reason.Signal == MRZTrusted)
	}
	i := slices.IndexFunc(held, asksAgain)
	if i < 0 || !f.hasFailed(MRZStandard) {
		return held
	}
	held[i] = r.newReason(irregularMRZReason(), held[i].Rule, MRZStandard, Review)
	return slices.DeleteFunc(held, asksAgain)
}
