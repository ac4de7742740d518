package wording

import (
	"cmp"
	"strings"

	"gatehouse/appliance/kyc/review"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine"
)

// FraudSignal says what it means that a signal has failed. The signal's own label will not do in a list of findings,
// because it states the opposite.
func FraudSignal(name string) string {
	return cmp.Or(map[string]string{
		ruleset.Print: "Printed data differs from the MRZ", ruleset.NotPhotocopy: "Possible photocopy", ruleset.NotScreen: "Possible screen photo",
		ruleset.Validity: "Implausible validity period", ruleset.SamePerson: "Several people in the pictures", ruleset.NotDocument: "Selfie is a copy",
		ruleset.PossibleFace: "Faces clearly differ", ruleset.Match: "Face match below the threshold", ruleset.NoAttack: "Print, screen or mask",
		ruleset.Liveness: "Liveness not confirmed", ruleset.Unique: "Face on file as another customer", ruleset.NotListed: "Blocklist match",
		ruleset.Attempts: "Several documents tried", ruleset.Reference: "Ambiguous reference", ruleset.SameIdentity: "Identity changed",
		ruleset.SameFace: "Face changed",
		ruleset.NoHit:    "Screening hit, any list", ruleset.Sanctions: "Sanctions hit", ruleset.PEP: "PEP hit", ruleset.AdverseMedia: "Adverse media hit",
		ruleset.OwnList: "Hit on the bank's own list",
	}[name], Finding(&engine.Signal{Name: name, Status: engine.Failed}))
}

// RetakeReason returns a short label for the reason of a retake. Unlike the queue, it tells a selfie's faults apart,
// because each has another remedy at the branch.
func RetakeReason(code string) string {
	return cmp.Or(map[string]string{
		"selfie.blurred": "Selfie blurred", "selfie.light": "Selfie badly lit", "selfie.too_small": "Face too small", review.Retake: "Another reason",
	}[code], review.ShortReason(code))
}

// ReviewerReason returns the text of a reviewer's reason.
func ReviewerReason(code string) string {
	for _, r := range review.Reasons() {
		if r.Code == code {
			return r.Text
		}
	}
	return review.ShortReason(code)
}

// FailureReason returns a label for the reason why a session ended without a decision. It never comes from a rule.
func FailureReason(code string) string {
	return Capitalise(strings.NewReplacer(".", " ", "_", " ").Replace(code))
}
