package records

import (
	"strings"
	"unicode/utf8"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/problem"
)

// MaxReason limits, in characters, what staff write to justify an act. It is a few sentences.
const MaxReason = 1000

// CheckReason refuses a justification that is empty or too long.
func CheckReason(field, text string) error {
	if strings.TrimSpace(text) == "" || !utf8.ValidString(text) || utf8.RuneCountInString(text) > MaxReason {
		return problem.New(problem.BadValue, "%s must have 1 to %d characters", field, MaxReason).WithField(field)
	}
	return nil
}

// CheckErasureReason refuses a reason for an erasure that is not one of the codes, because the audit log keeps it for ever.
func CheckErasureReason(reason string) error {
	if !api.ErasureReason(reason).Valid() {
		return problem.New(problem.BadValue, "reason must be subject_request, retention, error or legal").WithField("reason")
	}
	return nil
}
