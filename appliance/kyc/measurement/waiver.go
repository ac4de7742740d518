package measurement

import (
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine"
)

// WithSpecimenWaiver returns a copy of v that waives only the specimen check. It is for demonstrations and
// tests, which have only specimens to verify.
func (v *Verifier) WithSpecimenWaiver() *Verifier {
	waiving := *v
	waiving.acceptSpecimens = true
	return &waiving
}

// AcceptsSpecimens reports whether v waives the specimen check.
func (v *Verifier) AcceptsSpecimens() bool { return v.acceptSpecimens }

// waiveSpecimen passes the specimen signals that failed, and reports whether there were any.
// It changes the status, so that the waiver holds under every rule set and in dry runs, and
// keeps the value, so that the result and the audit log still show what was measured.
func waiveSpecimen(signals []engine.Signal) (waived bool) {
	for i := range signals {
		s := &signals[i]
		if s.Status != engine.Failed || s.Name != ruleset.NotSpecimen && s.Name != ruleset.NotSampleName {
			continue
		}
		note := "waived: specimens are accepted"
		if s.Note != "" {
			note += " (" + s.Note + ")"
		}
		s.Status, s.Note, waived = engine.Passed, note, true
	}
	return waived
}
