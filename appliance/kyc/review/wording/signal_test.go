package wording_test

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/review/wording"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/engine"
	"gatehouse/store/state"
)

func TestMeasurement(t *testing.T) {
	for _, c := range []struct {
		value, threshold float64
		unit, want       string
	}{
		{0.6981, 0.7, "P(live)", "0.698, ≥ 0.700"}, {0.70004, 0.7, "P(live)", "0.70004, ≥ 0.70000"}, {0.7, 0.7, "cosine", "0.70, ≥ 0.70"},
		{0.83, 0.5, "score", "0.83, ≥ 0.50"}, {2, 1, "faces", "2 faces, 1 face"}, {15.999, 16, "px", "15.999 px, 16 px"},
		{1, 0, "characters hidden", "1 character hidden, 0 characters hidden"},
	} {
		value, required := wording.Measurement(&engine.Signal{Value: &c.value, Threshold: &c.threshold, Unit: c.unit})
		if got := value + ", " + required; got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}

func TestFinding(t *testing.T) {
	for want, s := range map[string]engine.Signal{
		"Sanctions: 1 alert":            {Name: ruleset.Sanctions, Status: engine.Failed, Value: new(1.0), Unit: ruleset.Lookup(ruleset.Sanctions).Unit},
		"PEP: no alert":                 {Name: ruleset.PEP, Status: engine.Passed},
		"Blocklist: not checked":        {Name: ruleset.NotListed},
		"Specimen marks: found, waived": {Name: ruleset.NotSpecimen, Status: engine.Passed, Note: "waived: specimens are accepted"},
	} {
		if got := wording.Finding(&s); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	for _, s := range ruleset.Signals() {
		if got := wording.Finding(&engine.Signal{Name: s.Name, Status: engine.Failed}); strings.HasSuffix(got, ": failed") {
			t.Errorf("%q does not say what was found: add %s to checkOf", got, s.Name)
		}
	}
}

func TestNote(t *testing.T) {
	two := 2.0
	for note, want := range map[string]string{"compared with 1 faces": "compared with 1 face", "compared with 11 faces": "compared with 11 faces",
		"grammar score 0.001 nats a character": ""} {
		if got := wording.Note(&engine.Signal{Name: ruleset.MRZTrusted, Note: note}); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	if got := wording.Note(&engine.Signal{Name: ruleset.Attempts, Threshold: &two}); !strings.Contains(got, "no second document") {
		t.Errorf("the lower limit is not explained: %q", got)
	}
}

func TestCounterfactual(t *testing.T) {
	var d records.Decision
	err := json.Unmarshal([]byte(`{"signals":[{"name":"selfie.liveness","value":0.6981,"unit":"P(live)"}],
		"nearest":{"outcome":"approved","changes":[{"signal":"selfie.liveness","value":0.7},{"signal":"subject.expected_name"}]}}`), &d)
	const want = "The outcome would be “approved” if the check “Liveness” had measured 0.700 instead of 0.698 and the check “Name” had passed."
	if got := wording.Counterfactual(&d); err != nil || got != want {
		t.Errorf("got %q, %v", got, err)
	}
}

func TestTrueMatches(t *testing.T) {
	got := wording.TrueMatches([]screening.Event{{Kind: state.RecordTrueMatch, Entry: "1", Category: "sanctions"},
		{Kind: state.RecordReversalProposed, Entry: "1"}, {Kind: state.RecordTrueMatch, Entry: "2", Category: screening.PEP},
		{Kind: state.RecordTrueMatch, Entry: "3", Category: screening.Own}, {Kind: state.RecordReversed, Entry: "3"},
		{Kind: state.RecordAlert, Entry: "4", Category: screening.AdverseMedia}})
	if !slices.Equal(got, []string{"Confirmed sanctions match"}) {
		t.Errorf("got %q", got)
	}
}
