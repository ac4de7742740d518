package ruleset_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine"
)

// A tenant's thresholds judge what was measured, also long ago and by other models.
func TestJudge(t *testing.T) {
	fmr := 2e-4
	measured := func(model string, threshold float64) []engine.Signal {
		s := valued(ruleset.Match, threshold, 0.46)
		s.Model, s.FMR = model, &fmr
		return []engine.Signal{s}
	}
	own := &ruleset.Policy{Thresholds: ruleset.Thresholds{ruleset.Match: 0.5}, Rates: ruleset.Thresholds{ruleset.Match: 1e-4}, Model: "m"}
	standard := &ruleset.Policy{Thresholds: ruleset.Thresholds{ruleset.Match: 0.45}, Model: "m"}
	for name, c := range map[string]struct {
		policy  *ruleset.Policy
		signals []engine.Signal
		want    engine.Status
	}{
		"as the models":              {standard, measured("m", 0.45), engine.Passed},
		"stricter":                   {own, measured("m", 0.45), engine.Failed},
		"what was stricter":          {standard, measured("m", 0.5), engine.Passed},
		"of another model, by rate":  {own, measured("older", 0.3), engine.Failed},
		"of another model, as it is": {standard, measured("older", 0.3), engine.Passed},
	} {
		got := c.policy.Reevaluate(c.signals, ruleset.Attributes{})[0]
		assert.Equal(t, c.want, got.Status, "%s: Status: %+v", name, got)
	}
	poor := []engine.Signal{{Name: ruleset.Match, Status: engine.Unavailable}}
	if got := own.Reevaluate(poor, ruleset.Attributes{})[0]; got.Status != engine.Unavailable || got.Threshold != nil {
		t.Errorf("not measured: %+v", got)
	}
}

func TestNoteTellsTheSettingFromTheRealRate(t *testing.T) {
	for want, c := range map[string]struct {
		actual float64
		frozen bool
	}{
		"1.0e-05 at the threshold, as the organisation has set it": {1e-5, false},
		"kept from the earlier release; its real FMR is 1.1e-03":   {1.1e-3, true},
		"cannot apply the organisation's setting 1.0e-05":          {1e-4, false},
	} {
		p := &ruleset.Policy{Thresholds: ruleset.Thresholds{ruleset.Match: 0.5}, Rates: ruleset.Thresholds{ruleset.Match: 1e-5},
			Published: ruleset.Thresholds{ruleset.Match: c.actual}, Frozen: c.frozen}
		if got := p.Reevaluate([]engine.Signal{valued(ruleset.Match, 0.45, 0.46)}, ruleset.Attributes{})[0].Note; !strings.Contains(got, want) {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

// A document type that the tenant does not accept leads to a request for another document.
func TestTaken(t *testing.T) {
	p := &ruleset.Policy{Rules: standard(t), Admission: ruleset.Admission{Accepts: func(kind, issuer string) bool { return kind == "passport" }}}
	for kind, want := range map[string]ruleset.Outcome{"passport": ruleset.Accepted, "visa": ruleset.Review} {
		d := decided(t, p.Rules, p.Reevaluate(signals(nil), holder(30, kind)))
		assert.Equal(t, want, d.Outcome, "%s: Outcome", kind)
		if want == ruleset.Review {
			assert.Equal(t, "document.not_taken", d.Reasons[0].Code, "%s: Reasons[0].Code", kind)
			assert.Equal(t, ruleset.Retake, d.Reasons[0].Class, "%s: Reasons[0].Class", kind)
		}
	}
	if n := len(p.Reevaluate(signals(nil), ruleset.Attributes{})); n != len(signals(nil)) {
		t.Error("a document that was not read is judged")
	}
}

// A tenant can require more human review, but cannot remove it.
func TestUrgent(t *testing.T) {
	r := standard(t).WithUrgency(ruleset.Urgency{Reasons: map[string]ruleset.ReasonTriage{"duplicate": {Priority: 1, Second: true},
		"blocklist.face": {Priority: 3}}})
	d := decided(t, r, signals(map[string]engine.Status{ruleset.Unique: engine.Failed}))
	assert.True(t, d.Triage.Second, "Triage.Second")
	assert.Equal(t, 1, d.Triage.Priority, "Triage.Priority")
	d = decided(t, r, signals(map[string]engine.Status{ruleset.NotListed: engine.Failed}))
	assert.True(t, d.Triage.Second, "Triage.Second")
	assert.Equal(t, 3, d.Triage.Priority, "Triage.Priority")
}
