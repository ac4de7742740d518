package policy

import (
	"math"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine"
	"gatehouse/engine/pack"
)

// corrected is a pack whose published rates are ten times those that its thresholds were frozen with.
func corrected() NamedCalibration {
	table := []pack.RatePoint{{Score: 0.2, Rate: 1e-2}, {Score: 0.3, Rate: 1e-3}, {Score: 0.4, Rate: 1e-4}, {Score: 0.6, Rate: 1e-6}}
	apcer := 0.01
	return NamedCalibration{"old", &pack.Calibration{Liveness: pack.LivenessCalibration{Live: 0.5, Attack: 0.3, APCER: &apcer},
		Match: pack.MatchCalibration{EmbeddingID: "a", SafetyFactor: 10, FMR: table, Match: 0.4, Review: 0.3,
			Frozen: &pack.RateTable{SafetyFactor: 1, FMR: table}}}}
}

// narrow is a pack that was measured on few pairs.
func narrow() NamedCalibration {
	return NamedCalibration{"new", &pack.Calibration{Liveness: pack.LivenessCalibration{Live: 0.5, Attack: 0.3},
		Match: pack.MatchCalibration{EmbeddingID: "b", SafetyFactor: 1, Match: 0.2, Review: 0.1,
			FMR: []pack.RatePoint{{Score: 0.1, Rate: 1e-2}, {Score: 0.2, Rate: 1e-3}, {Score: 0.3, Rate: 1e-4}}}}}
}

func stored(t *testing.T, thresholds string) *documents {
	t.Helper()
	s, _, err := ReadSettings([]byte("format: 1\nthresholds: {"+thresholds+"}"), nil)
	if err != nil {
		t.Fatal(err)
	}
	rules, err := ruleset.Default()
	if err != nil {
		t.Fatal(err)
	}
	return newDocuments(rules, s)
}

func measured(name, model string, value, threshold float64) []engine.Signal {
	return []engine.Signal{{Name: name, Model: model, Value: &value, Threshold: &threshold, Status: engine.Passed}}
}

func TestSettingsOutliveTheirPack(t *testing.T) {
	for _, c := range []struct {
		settings     string
		match, other float64
		warning      string
	}{
		{"", 0.2, 0.1, ""},
		{"match_fmr: 0.0001", 0.3, 0.1, ""},
		{"match_fmr: 0.00001", 0.378, 0.1, "extrapolated"},
		{"match_fmr: 0.00001, other_person_fmr: 0.00001", 0.378, 0.3, "nobody is rejected by an extrapolation"},
		{"other_person_fmr: 0.0001", 0.3, 0.2, "between the two go to review"},
		{"attack_apcer: 0.02", 0.2, 0.1, "cannot guarantee attack_apcer"},
	} {
		p := stored(t, c.settings).policy(narrow().Calibration)
		assert.InDelta(t, c.match, p.Thresholds[ruleset.Match], 1e-3, "%s: Thresholds[ruleset.Match]", c.settings)
		assert.InDelta(t, c.other, p.Thresholds[ruleset.PossibleFace], 1e-3, "%s: Thresholds[ruleset.PossibleFace]", c.settings)
		assert.Contains(t, strings.Join(p.Warnings, "\n"), c.warning, c.settings)
		assert.Equal(t, p.Warnings == nil, c.warning == "", "%s: warning == : %v, %q", c.settings, p.Thresholds, p.Warnings)
		live := p.Reevaluate(measured(ruleset.Liveness, "liveness", 0.99, 0.5), ruleset.Attributes{})[0]
		assert.Equal(t, strings.Contains(c.settings, "apcer"), live.Status == engine.Failed, "%s: live.Status == engine.Failed: %+v", c.settings, live)
		for i, packs := range [][]NamedCalibration{{corrected()}, {corrected(), narrow()}} {
			_, _, err := ReadSettings([]byte("format: 1\nthresholds: {"+c.settings+"}"), &Environment{Packs: packs})
			if refused := i == 1 && c.warning != ""; refused != (err != nil) || refused && !strings.Contains(err.Error(), "model pack new") {
				t.Errorf("%s as a new document, with %d packs: %v", c.settings, len(packs), err)
			}
		}
	}
}

func TestFrozenThresholdsShowCorrectedRates(t *testing.T) {
	p := stored(t, "match_fmr: 0.00001").policy(corrected().Calibration)
	s := p.Reevaluate(measured(ruleset.Match, "a", 0.45, 0.4), ruleset.Attributes{})[0]
	if math.Abs(*s.Threshold-0.5) > 1e-6 || s.Status != engine.Failed || !strings.Contains(s.Note, "its real FMR is 1.0e-04") {
		t.Errorf("threshold %v: %+v", *s.Threshold, s)
	}
}

// A dry run judges each past session by the thresholds of the pack that measured it.
func TestSessionsOfTwoPacks(t *testing.T) {
	p := stored(t, "match_fmr: 0.0001").policyForAll([]NamedCalibration{corrected(), narrow()})
	for _, c := range []struct {
		model string
		value float64
		want  engine.Status
	}{{"a", 0.35, engine.Failed}, {"a", 0.41, engine.Passed}, {"b", 0.35, engine.Passed}, {"b", 0.25, engine.Failed}} {
		if s := p.Reevaluate(measured(ruleset.Match, c.model, c.value, 0.2), ruleset.Attributes{})[0]; s.Status != c.want {
			t.Errorf("%v by %s: %+v", c.value, c.model, s)
		}
	}
}
