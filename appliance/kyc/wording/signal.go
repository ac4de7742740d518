package wording

import (
	"fmt"
	"strings"

	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine"
)

// Measurement returns a signal's value and what is required of it, with their unit. Each is a dash if there is none.
func Measurement(s *engine.Signal) (value, required string) {
	if s.Value == nil || s.Unit == "boolean" {
		return "–", "–"
	}
	unit := ""
	if !IsUnitScale(s.Unit) && s.Unit != "" {
		unit = " " + s.Unit
	}
	value = formatNumber(*s.Value) + unit
	if *s.Value == 1 {
		value = strings.TrimSuffix(value, "s")
	}
	if s.FMR != nil {
		value += fmt.Sprintf(" (false match rate %.1g)", *s.FMR)
	}
	if s.Threshold == nil {
		return value, "–"
	}
	required = formatNumber(*s.Threshold) + unit
	if s.Name == ruleset.Attempts {
		required = "fewer than " + required
	}
	if IsUnitScale(s.Unit) {
		required = "≥ " + required
	}
	return value, required
}

// IsUnitScale reports whether a unit ranges from 0 to 1, with higher being better.
func IsUnitScale(unit string) bool {
	return unit == "cosine" || unit == "P(live)" || unit == "probability"
}

func formatNumber(v float64) string {
	if v == float64(int64(v)) {
		return fmt.Sprintf("%.0f", v)
	}
	return fmt.Sprintf("%.2f", v)
}
