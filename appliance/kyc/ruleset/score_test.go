package ruleset_test

import (
	"math"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine"
)

// bands is a set without rules, so that only the score decides.
const bands = `{"format":1,"name":"bands","version":"1","rules":[],"otherwise":[{"from":85,"outcome":"accepted"},
 {"from":50,"outcome":"review","reason":"score.doubtful","text":"doubtful"},{"from":0,"outcome":"review","reason":"score.low","text":"low","escalate":true}]}`

func valued(name string, threshold, value float64) engine.Signal {
	status := engine.Failed
	if value >= threshold {
		status = engine.Passed
	}
	return engine.Signal{Name: name, Value: &value, Threshold: &threshold, Status: status}
}

// Liveness alone: its two thresholds lie at the edges of the bands.
func TestPartOfScore(t *testing.T) {
	rules := compiled(t, bands)
	for _, c := range []struct{ value, want float64 }{
		{-0.2, 0}, {0, 0}, {0.15, 25}, {0.3, 50}, {0.4, 67.5}, {0.5, 85}, {0.75, 92.5}, {1, 100}, {1.01, 100},
	} {
		d := decided(t, rules, []engine.Signal{valued(ruleset.NoAttack, 0.3, c.value), valued(ruleset.Liveness, 0.5, c.value)})
		if d.Score == nil || math.Abs(*d.Score-c.want) > 1e-9 {
			t.Errorf("%g scores %v, want %g", c.value, d.Score, c.want)
			continue
		}
		if len(d.Weights) != 1 || d.Weights[0] != (ruleset.Weight{Part: "liveness", Share: 1, Score: *d.Score}) {
			t.Errorf("made of %+v", d.Weights)
		}
		switch {
		case c.want >= 85:
			assert.Regexp(t, `^duty\.`, d.Reasons[0].Rule, "%g", *d.Score) // the band accepts; a bank may not
		case c.want >= 50:
			assert.Equal(t, ruleset.Review, d.Outcome, "%g: Outcome", *d.Score)
			assert.Equal(t, ruleset.Reason{Rule: "otherwise", Code: "score.doubtful",
				Outcome: ruleset.Review, Class: ruleset.NeedsReview, Text: "doubtful", Customer: "We need a little longer to look at your pictures."},
				d.Reasons[0], "%g: Reasons[0]", *d.Score)
		default:
			assert.Equal(t, ruleset.Review, d.Outcome, "%g: Outcome", *d.Score)
			assert.Equal(t, "score.low", d.Reasons[0].Code, "%g: Reasons[0].Code", *d.Score)
			assert.True(t, d.Reasons[0].Escalate, "%g: Reasons[0].Escalate", *d.Score)
		}
	}
}

// If one of several frames was an attack, a good mean does not pass the signal.
func TestFailedInSpiteOfItsValue(t *testing.T) {
	s := []engine.Signal{valued(ruleset.NoAttack, 0.3, 0.66), valued(ruleset.Liveness, 0.5, 0.66)}
	s[1].Status = engine.Failed
	d := decided(t, compiled(t, bands), s)
	require.NotNil(t, d.Score, "Score")
	assert.Equal(t, 50.0, *d.Score, "Score")
}

// Weights 25, 20 and 15, renormalised over what was measured.
func TestWeights(t *testing.T) {
	rules := compiled(t, bands)
	live := []engine.Signal{valued(ruleset.NoAttack, 0.3, 0.5), valued(ruleset.Liveness, 0.5, 0.5)}                 // 85
	like := []engine.Signal{valued(ruleset.PossibleFace, 0.4, 0.4), valued(ruleset.Match, 0.5, 0.4)}                // 50
	paper := []engine.Signal{fact(ruleset.MRZ, true), fact(ruleset.MRZValid, true), fact(ruleset.MRZTrusted, true), // 75
		fact(ruleset.Dates, true), fact(ruleset.Unexpired, false)}
	join := func(parts ...[]engine.Signal) (all []engine.Signal) {
		for _, p := range parts {
			all = append(all, p...)
		}
		return all
	}
	for name, c := range map[string]struct {
		signals []engine.Signal
		want    float64
	}{
		"all":        {join(live, like, paper), (25*85 + 20*50 + 15*75) / 60.0},
		"no match":   {join(live, paper), (25*85 + 15*75) / 40.0},
		"match only": {like, 50},
		"paper only": {paper, 75},
		"good picture": {join(paper, []engine.Signal{fact("document.quality.sharpness", true), fact("document.quality.brightness", true)}),
			85*0.75 + 15},
		"poor picture": {join(paper, []engine.Signal{fact("document.quality.sharpness", false), fact("document.quality.brightness", true)}),
			85*0.75 + 7.5},
		"no MRZ": {[]engine.Signal{fact(ruleset.MRZ, false)}, 0},
	} {
		d := decided(t, rules, c.signals)
		if d.Score == nil || math.Abs(*d.Score-c.want) > 1e-9 {
			t.Errorf("%s: score %v, want %g", name, d.Score, c.want)
		}
		sum := 0.0
		for _, w := range d.Weights {
			sum += w.Share
		}
		if math.Abs(sum-1) > 1e-9 {
			t.Errorf("%s: shares %+v", name, d.Weights)
		}
	}
}

func fact(name string, holds bool) engine.Signal {
	if holds {
		return engine.Signal{Name: name, Status: engine.Passed}
	}
	return engine.Signal{Name: name, Status: engine.Failed}
}

// Without a score, or with invalid thresholds, nothing is accepted.
func TestNoScore(t *testing.T) {
	rules := compiled(t, bands)
	for name, s := range map[string][]engine.Signal{
		"nothing": nil,
		"no threshold": {{Name: ruleset.Liveness, Value: number(1), Status: engine.Passed},
			{Name: ruleset.NoAttack, Value: number(1), Status: engine.Passed}},
		"crossed thresholds": {valued(ruleset.NoAttack, 0.6, 0.9), valued(ruleset.Liveness, 0.5, 0.9)},
		"endless thresholds": {valued(ruleset.NoAttack, math.Inf(-1), 0.9), valued(ruleset.Liveness, 0.5, 0.9)},
		"threshold no number": {valued(ruleset.NoAttack, 0.3, 0.9),
			{Name: ruleset.Liveness, Value: number(1), Threshold: number(math.NaN()), Status: engine.Passed}},
	} {
		d := decided(t, rules, s)
		assert.Equal(t, ruleset.Review, d.Outcome, "%s: Outcome", name)
		assert.Nil(t, d.Score, "%s: Score", name)
		assert.Equal(t, "score.unavailable", d.Reasons[0].Code, "%s: Reasons[0].Code", name)
	}
}

// The default set accepts values just above every threshold.
func TestJustAboveEveryThreshold(t *testing.T) {
	s := signals(nil)
	for i := range s {
		if s[i].Threshold != nil {
			s[i].Value = s[i].Threshold
		}
		for j := range s { // both signals of one measure have its value
			if s[i].Name == ruleset.NoAttack && s[j].Name == ruleset.Liveness || s[i].Name == ruleset.PossibleFace && s[j].Name == ruleset.Match {
				s[i].Value = s[j].Threshold
			}
		}
	}
	d := decided(t, standard(t), s)
	assert.Equal(t, ruleset.Accepted, d.Outcome, "Outcome")
	require.NotNil(t, d.Score, "Score")
	assert.GreaterOrEqual(t, *d.Score, 85.0, "Score")
}
