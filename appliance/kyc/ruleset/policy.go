package ruleset

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"gatehouse/engine"
	"gatehouse/engine/pack"
)

// Policy holds the rules and thresholds that decide a tenant's verifications.
type Policy struct {
	Rules *Rules
	// Thresholds holds the configurable signals' thresholds, and Rates the error rates that the tenant has
	// set.
	Thresholds, Rates Thresholds
	// Model is the model whose similarities the thresholds apply to.
	Model string
	// Published holds the FMR at each threshold. It can differ from Rates if the pack's thresholds are frozen.
	Published Thresholds
	// Frozen means that the pack converts Rates to the thresholds of an earlier release.
	Frozen bool
	// Other, if set, judges the similarities of the other pack of a model migration.
	Other *Policy
	// Connectors names the connectors in the settings.
	Connectors      []string
	ConnectorScopes map[string]ConnectorScope
	// Proofs holds what may prove a document besides its MRZ and print.
	Proofs Proofs
	// TakesUnprovenChips means that files count as the chip even if the proof that they announce is missing, as in a cluster whose
	// upgrade is not finalised.
	TakesUnprovenChips bool
	Admission
	Presence MinimumPresence
}

// Reevaluate returns the signals re-evaluated with the policy's thresholds, plus the admission signals for
// the document and holder. It leaves out the answers of connectors that the policy does not have.
func (p *Policy) Reevaluate(signals []engine.Signal, of Attributes) []engine.Signal {
	all := slices.DeleteFunc(slices.Clone(signals), func(s engine.Signal) bool {
		return ConnectorOf(s.Name) != "" && !slices.Contains(p.Connectors, ConnectorOf(s.Name)) ||
			(s.Name == RegistryData || s.Name == RegistryFace) && s.Model != p.Proofs.For(of).Registry()
	})
	p.judgeCodeFace(findSignal(all, CodeFace))
	for i := range all {
		name := all[i].Name
		if name == ChallengePerson || name == SameFace { // judged like the comparison with the portrait
			all[i].Name = Match
		}
		if threshold, own := p.Thresholds[all[i].Name]; own {
			p.applyThreshold(&all[i], threshold)
		}
		all[i].Name = name
	}
	for _, s := range p.Admission.signals(of) {
		if findSignal(all, s.Name).Name == "" { // otherwise a specimen has set it
			all = append(all, s)
		}
	}
	return p.withFaceRequirement(p.withChipRequirement(all, of))
}

// judgeCodeFace applies the tenant's false match rate to a comparison with a signed thumbnail, which has thresholds of its own.
func (p *Policy) judgeCodeFace(s *engine.Signal) {
	if s.Value == nil {
		return
	}
	rate := cmp.Or(p.Rates[Match], pack.DefaultThumbnailFMR)
	threshold, ok := pack.ThumbnailThreshold(s.Model, rate)
	if !ok {
		s.Status, s.Threshold, s.Note = engine.Unavailable, nil, fmt.Sprintf("the models cannot meet an FMR of %.1e with so small a portrait", rate)
		return
	}
	setScore(s, *s.Value, threshold)
	s.Note = fmt.Sprintf("FMR %.1e at the threshold, measured with portraits of this size", rate)
}

// applyThreshold re-evaluates a signal with the policy's threshold or, if a retired model measured it, with the
// error rate.
func (p *Policy) applyThreshold(s *engine.Signal, threshold float64) {
	rate, set := p.Rates[s.Name]
	switch {
	case s.Value == nil || s.Threshold == nil:
		return
	case s.Name == Liveness:
		if *s.Value < threshold {
			setScore(s, *s.Value, threshold)
			s.Note = "the models cannot guarantee the attack_apcer that the organisation has set"
		}
		return
	case s.Model != p.Model && p.Other != nil && s.Model == p.Other.Model:
		p.Other.applyThreshold(s, p.Other.Thresholds[s.Name])
		return
	case s.Model != p.Model:
		if set && s.FMR != nil {
			s.Status = engine.Failed
			if *s.FMR <= rate {
				s.Status = engine.Passed
			}
		}
		return
	case *s.Threshold == threshold:
		return
	}
	setScore(s, *s.Value, threshold)
	if s.Note = ""; set {
		s.Note = p.describeRate(p.Published[s.Name], rate)
	}
}

// describeRate returns the note on a threshold's real FMR, and how it relates to the rate that the tenant has set.
func (p *Policy) describeRate(actual, set float64) string {
	const rounding = 0.01
	switch {
	case math.Abs(actual-set) <= rounding*set:
		return fmt.Sprintf("FMR %.1e at the threshold, as the organisation has set it", actual)
	case p.Frozen:
		return fmt.Sprintf("the threshold for the organisation's setting %.1e was kept from the earlier release; its real FMR is %.1e", set, actual)
	}
	return fmt.Sprintf("FMR %.1e at the threshold; the models cannot apply the organisation's setting %.1e exactly", actual, set)
}
