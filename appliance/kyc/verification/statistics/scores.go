package statistics

import (
	"math"
	"time"

	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine"
	"gatehouse/store/command"
)

// DecisionScore names the rules' overall score among the histograms. The others have the names of their signals.
const DecisionScore = "decision"

const (
	// scoreBins is the number of bins of a histogram. Stored counts depend on it and on scoreRange.
	scoreBins = 20
	// minDriftSample is the number of values that each period needs. Between two samples of this size from one
	// distribution, chance alone gives an index of about 2 × 19 / 500 = 0.08, below the usual warning at 0.1.
	minDriftSample = 500
)

// scoreRange returns the upper end of a score's histogram, which begins at 0, and false if the score has none.
func scoreRange(name string) (float64, bool) {
	switch name {
	case DecisionScore:
		return 100, true
	case ruleset.Match, ruleset.Liveness, ruleset.MRZTrusted:
		return 1, true
	}
	return 0, false
}

// Observe returns what the statistics count of a decision: the fraud signals that failed, the bins of its
// scores, and the time that the worker spent.
func Observe(signals []engine.Signal, score *float64, spent time.Duration) *command.Observation {
	o := &command.Observation{ComputeMs: uint64(max(0, spent.Milliseconds())), ScoreBins: map[string]uint32{}}
	bin := func(name string, value *float64) {
		if most, ok := scoreRange(name); ok && value != nil && !math.IsNaN(*value) {
			o.ScoreBins[name] = uint32(min(scoreBins-1, max(0, *value*scoreBins/most)))
		}
	}
	bin(DecisionScore, score)
	for _, s := range signals {
		bin(s.Name, s.Value)
		if s.Status == engine.Failed && ruleset.RevealsSuspicion(s.Name) {
			o.FraudSignals = append(o.FraudSignals, s.Name)
			o.Attack = o.Attack || s.Name == ruleset.NoAttack
		}
	}
	return o
}

// setDrift compares each histogram with that of the same pack and score in the previous period.
func setDrift(current, previous []Histogram) {
	for i, h := range current {
		for _, before := range previous {
			if before.Pack == h.Pack && before.Score == h.Score {
				current[i].Drift = stabilityIndex(h.Bins, before.Bins)
			}
		}
	}
}

// stabilityIndex returns the population stability index of two histograms, or nil if one is too small. Half a
// value is added to every bin, because an empty one would make the index infinite.
func stabilityIndex(a, b []uint64) *float64 {
	na, nb := float64(total(a)), float64(total(b))
	if min(na, nb) < minDriftSample {
		return nil
	}
	index := 0.0
	for i := range a {
		if a[i]+b[i] > 0 {
			p, q := (float64(a[i])+0.5)/na, (float64(b[i])+0.5)/nb
			index += (p - q) * math.Log(p/q)
		}
	}
	return &index
}
