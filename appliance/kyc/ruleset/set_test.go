package ruleset_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/strictyaml"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine"
)

func thresholds() ruleset.Thresholds {
	t := ruleset.Thresholds{}
	for name, x := range scale {
		t[name] = x[0]
	}
	return t
}

func checked(t *testing.T, document string) *ruleset.Rules {
	t.Helper()
	r, _, err := ruleset.Check(t.Context(), []byte(document), thresholds(), ruleset.Admission{})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

const bankSet = `# What our bank does otherwise.
format: 1
name: bank
version: 1
extends: default
without: [document.century.failed]
rules:
  - id: face.match.failed # in place of the default set's
    when: failed("face.match")
    outcome: rejected
    reason: match.doubtful
    text: our bank does not look at doubtful faces
  - id: night
    when: |
      value("face.match") < 0.6 &&
      failed("document.print")
    outcome: review
    reason: bank.night
    text: somebody looks
cases:
  - {name: a doubtful face, signals: {face.match: 0.45}, outcome: rejected, reason: match.doubtful}
  - {name: all is well, outcome: accepted}
  - {name: an open century, signals: {document.century: failed}, outcome: accepted}
  - {name: an attack, signals: {selfie.liveness: 0.1}, outcome: rejected, reason: liveness.attack}
`

// A set that extends the default lists only its differences.
func TestExtendedSet(t *testing.T) {
	r := checked(t, bankSet)
	if r.NumExamples() != 4 || !strings.HasPrefix(r.Version(), "bank/1 sha256:") {
		t.Errorf("%s with %d examples", r.Version(), r.NumExamples())
	}
	for _, c := range []struct {
		change map[string]engine.Status
		rule   string
	}{
		{map[string]engine.Status{ruleset.Match: engine.Failed}, "face.match.failed"},
		{map[string]engine.Status{ruleset.Unexpired: engine.Failed}, "document.unexpired.failed"}, // the default set's
	} {
		d := decided(t, r, signals(c.change))
		assert.Equal(t, ruleset.Rejected, d.Outcome, "%v: Outcome", c.change)
		assert.Equal(t, c.rule, d.Reasons[0].Rule, "%v: Reasons[0].Rule", c.change)
	}
}

// The built-in set satisfies the mandatory rules, and no other set can evade them.
func TestMandatoryRules(t *testing.T) {
	checked(t, string(ruleset.DefaultSource()))
	for name, c := range map[string]struct{ without, says string }{
		"liveness":  {"selfie.liveness.failed", "without a live face"},
		"blocklist": {"face.not_listed.failed", "goes to compliance"},
		"document":  {"document.unexpired.failed", "valid document"},
		"screening": {"screening.no_hit.failed", "whom a screening list could mean"},
	} {
		document := strings.Replace(bankSet, "document.century.failed]", c.without+"]", 1)
		_, _, err := ruleset.Check(t.Context(), []byte(document), thresholds(), ruleset.Admission{})
		assert.ErrorIs(t, err, ruleset.ErrRules, name)
		assert.ErrorContains(t, err, "cannot be switched off", name)
		assert.ErrorContains(t, err, c.says, name)
	}
	// Nor can a set that is already active, such as one from an earlier release.
	nothing := compiled(t, bands)
	for _, signal := range []string{ruleset.MRZ, ruleset.Unexpired, ruleset.Liveness, ruleset.NoAttack, ruleset.PossibleFace, ruleset.NotListed} {
		d := decided(t, nothing, signals(map[string]engine.Status{signal: engine.Failed}))
		assert.NotEqual(t, ruleset.Accepted, d.Outcome, "%s: Outcome", signal)
		if signal == ruleset.NotListed {
			assert.True(t, d.Triage.Escalate, "%s: Triage.Escalate", signal)
			assert.True(t, d.Triage.Second, "%s: Triage.Second", signal)
		}
	}
	hit := append(signals(nil), engine.Signal{Name: ruleset.NoHit, Status: engine.Failed})
	if d := decided(t, nothing, hit); d.Outcome == ruleset.Accepted || !d.Triage.Escalate {
		t.Errorf("a hit: %+v", d)
	}
	builtIn, expired := compiled(t, string(ruleset.DefaultSource())), signals(map[string]engine.Status{ruleset.Unexpired: engine.Failed})
	if d := decided(t, builtIn, expired); d.Outcome != ruleset.Rejected {
		t.Errorf("expired: %+v", d)
	}
	if d := decided(t, builtIn, append(expired, hit[len(hit)-1])); d.Outcome != ruleset.Review || !d.Triage.Escalate {
		t.Errorf("a hit of somebody who would be rejected: %+v", d)
	}
}

// All errors in a set are reported together, each with its location.
func TestAllMistakesAtOnce(t *testing.T) {
	document := strings.NewReplacer(`value("face.match") < 0.6`, `value("face.mach") < 0.6`, "rejected\n    reason", "rejectet\n    reason",
		"[document.century.failed]", "[document.century]", "face.match: 0.45", "face.mat: 0.45").Replace(bankSet)
	_, _, err := ruleset.Check(t.Context(), []byte(document), thresholds(), ruleset.Admission{})
	var all strictyaml.Mistakes
	require.ErrorAs(t, err, &all)
	require.Len(t, all, 3, "Mistakes")
	for i, want := range []struct {
		line int
		says string
	}{{10, `outcome "rejectet"`}, {14, `unknown signal "face.mach"; did you mean "face.match"?`}, {21, `unknown signal "face.mat"`}} {
		if all[i].Line != want.line || !strings.Contains(all[i].Text, want.says) {
			t.Errorf("%v, want line %d: %s", all[i], want.line, want.says)
		}
	}
	document = strings.NewReplacer("[document.century.failed]", "[document.century]", "outcome: accepted}", "outcome: review}").Replace(bankSet)
	_, _, err = ruleset.Check(t.Context(), []byte(document), thresholds(), ruleset.Admission{})
	require.ErrorAs(t, err, &all)
	require.Len(t, all, 2, "Mistakes")
	assert.Equal(t, 6, all[0].Line, "Mistakes[0].Line")
	assert.Contains(t, all[1].Text, `case "all is well" is accepted, not review`)
}
