package records

import (
	"cmp"
	"slices"

	"gatehouse/appliance/kyc/policy/ruleset"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/kyc/verification/measurement"
	"gatehouse/engine"
)

// HeldRule is the rule of the reason with which a customer's screening history holds back an approval.
const HeldRule = "screening.history"

// ListedFaceText is the text of the reason state.ReasonSameFace.
const ListedFaceText = "somebody with this face is a true match of a screening list"

// NotScreened returns why the customer counted as not screened at the decision, or "". It goes by the signals, so
// it holds for decisions of earlier releases too, and reveals nothing that was redacted from them.
func (d *Decision) NotScreened() string {
	if d.Assurance.Document == measurement.NotChecked { // rescreening covers a customer who re-authenticates
		return ""
	}
	if !slices.ContainsFunc(d.Signals, func(s engine.Signal) bool { return s.Name == ruleset.Lists }) {
		return screening.NoList
	}
	for _, s := range d.Signals {
		if s.Name == ruleset.NoHit && s.Status != engine.Passed && s.Status != engine.Failed {
			return cmp.Or(s.Note, "the name was not compared with all lists")
		}
	}
	return ""
}
