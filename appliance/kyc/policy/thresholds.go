package policy

import (
	"fmt"

	"gatehouse/appliance/base/strictyaml"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine/pack"
)

// neverLive is the liveness threshold of a pack that cannot guarantee a tenant's attack_apcer. No picture reaches it.
const neverLive = 1

// thresholds returns the thresholds of the scored signals for a pack, with its defaults filled in. The settings
// may have been written for another pack. Where this one cannot meet them, the thresholds send more sessions to
// review, never fewer, and a warning says so.
func (s *Settings) thresholds(models *pack.Calibration) (all ruleset.Thresholds, warnings []string) {
	t, m := &s.Thresholds, &models.Match
	match, other, live := m.Match, m.Review, models.Liveness.Live
	least := leastFMR(m)
	if t.Match != nil {
		if match = m.MatchThreshold(*t.Match); *t.Match < least {
			warnings = append(warnings, fmt.Sprintf("match_fmr %s is below the lowest rate in the pack's calibration, %s: its threshold is extrapolated",
				formatRate(*t.Match), formatRate(least)))
		}
	}
	if t.Other != nil {
		if other = m.MatchThreshold(max(*t.Other, least)); *t.Other < least {
			warnings = append(warnings, fmt.Sprintf("other_person_fmr %s is below the lowest rate in the pack's calibration: %s is used instead, "+
				"so that nobody is rejected by an extrapolation", formatRate(*t.Other), formatRate(least)))
		}
	}
	if other > match {
		match, other = other, match
		warnings = append(warnings, "match_fmr is above other_person_fmr with this pack's defaults: the lower rate is needed for a match, "+
			"and faces between the two go to review; set both rates")
	}
	if known := models.Liveness.APCER; t.Attack != nil && (known == nil || *known > *t.Attack) {
		live = neverLive
		warnings = append(warnings, fmt.Sprintf("the pack cannot guarantee attack_apcer %s: no selfie passes as live, so nobody is approved without review; "+
			"change or remove attack_apcer first", formatRate(*t.Attack)))
	}
	return ruleset.Thresholds{ruleset.PossibleFace: other, ruleset.Match: match, ruleset.NoAttack: models.Liveness.Attack, ruleset.Liveness: live}, warnings
}

// leastFMR returns the lowest rate that a pack converts to a threshold without extrapolating.
func leastFMR(m *pack.MatchCalibration) float64 { return m.SettingFMR(1) }

// checkThresholds validates the rates of a new document against every pack in use. It reports the mistakes for
// the first pack that has any.
func (s *Settings) checkThresholds(d *strictyaml.Document, packs []NamedCalibration) {
	if fpir := s.Thresholds.Search; fpir != nil && !(*fpir >= minSearch && *fpir <= maxSearch) {
		d.AddMistake("thresholds/search_fpir", "search_fpir must be %s to %s", formatRate(minSearch), formatRate(maxSearch))
	}
	for _, p := range packs {
		valid := true
		s.checkRates(p.Calibration, func(name, text string) {
			if valid = false; len(packs) > 1 {
				text += " (model pack " + p.Name + ")"
			}
			d.AddMistake("thresholds/"+name, "%s", text)
		})
		if !valid {
			return
		}
	}
}

// checkRates calls report for each rate that a pack cannot meet.
func (s *Settings) checkRates(models *pack.Calibration, report func(name, text string)) {
	t, m, inRange := &s.Thresholds, &models.Match, true
	match, other := m.Match, m.Review
	for _, r := range []struct {
		name          string
		is, threshold *float64
		most          float64
	}{{"match_fmr", t.Match, &match, maxMatch}, {"other_person_fmr", t.Other, &other, maxOther}} {
		switch least := leastFMR(m); {
		case r.is == nil:
		case *r.is >= least && *r.is <= r.most:
			*r.threshold = m.MatchThreshold(*r.is)
		default:
			report(r.name, fmt.Sprintf("%s must be %s to %s", r.name, formatRate(least), formatRate(r.most)))
			inRange = false
		}
	}
	if inRange && other > match {
		report("match_fmr", "match_fmr must not be above other_person_fmr: otherwise two faces could both match and be judged different people")
	}
	switch known := models.Liveness.APCER; {
	case t.Attack == nil:
	case known == nil:
		report("attack_apcer", "attack_apcer cannot be guaranteed: the models' APCER is not known; leave it out")
	case *known > *t.Attack:
		report("attack_apcer", fmt.Sprintf("attack_apcer: the models let %s of attacks pass; a lower rate needs other models", formatRate(*known)))
	}
}

func formatRate(v float64) string { return fmt.Sprintf("%.3g", v) }
