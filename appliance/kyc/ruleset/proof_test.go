package ruleset_test

import (
	"math/rand/v2"
	"os"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine"
	"gatehouse/store/state"
)

func withStatus(signals []engine.Signal, status engine.Status, names ...string) []engine.Signal {
	signals = slices.DeleteFunc(slices.Clone(signals), func(s engine.Signal) bool { return slices.Contains(names, s.Name) })
	for _, name := range names {
		signals = append(signals, engine.Signal{Name: name, Status: status})
	}
	return signals
}

// provenCase is an honest customer whom only an optional proof approves.
type provenCase struct {
	by      string
	signals []engine.Signal
	needed  []string
}

func provenCases() (all []provenCase) {
	unread := failing(ruleset.PrintConfirmed, ruleset.PrintLegible)
	card := withStatus(failing(), engine.Failed, ruleset.MRZ, ruleset.MachineReadable)
	card = withStatus(card, engine.Unavailable, ruleset.Visible, ruleset.MRZValid, ruleset.MRZTrusted, ruleset.PrintConfirmed)
	registry := []string{ruleset.RegistryData, ruleset.RegistryFace, "connector.civil"}
	for _, c := range []provenCase{
		{ruleset.ByChip, unread, []string{ruleset.Chip, ruleset.ChipOriginal, ruleset.MRZ, ruleset.MRZValid}},
		{ruleset.ByRegistry, unread, append([]string{ruleset.MRZ, ruleset.MRZValid}, registry...)},
		{ruleset.ByRegistry, card, append([]string{ruleset.DocumentAccepted}, registry...)},
		{ruleset.BySignedCode, card, []string{ruleset.DocumentAccepted, ruleset.CodeAuthentic, ruleset.CodeFace}},
	} {
		c.signals = withStatus(c.signals, engine.Passed, c.needed...)
		c.needed = append(c.needed, ruleset.Dates, ruleset.Unexpired, ruleset.Match, ruleset.Liveness)
		all = append(all, c)
	}
	return all
}

func (c provenCase) rules(set *ruleset.Rules, kind, issuer string) *ruleset.Rules {
	p := &ruleset.Policy{Rules: set, Proofs: ruleset.Proofs{{By: c.by, Type: "identity_card", Issuers: []string{"IND"}, Connector: "civil"}}}
	return p.RulesFor(state.KindIdentity, ruleset.Attributes{DocumentType: kind, Issuer: issuer})
}

func TestProofApprovesOnlyWhereEnabled(t *testing.T) {
	for name, set := range map[string]*ruleset.Rules{"default": standard(t), "copied": copiedSet(t)} {
		for _, c := range provenCases() {
			d := decided(t, c.rules(set, "identity_card", "IND"), c.signals)
			assert.Equal(t, "", reasons(d), "%s, %s: reasons", name, c.by)
			assert.Equal(t, c.by, d.Proof, "%s: proof", name)

			without := decided(t, set, c.signals)
			assert.Equal(t, ruleset.Review, without.Outcome, "%s, %s: outcome without the setting", name, c.by)
			for _, other := range [][2]string{{"passport", "IND"}, {"identity_card", "IDN"}, {"identity_card", ""}, {"", "IND"}} {
				assert.Equal(t, without, decided(t, c.rules(set, other[0], other[1]), c.signals), "%s, %s: decision for %q", name, c.by, other)
			}
		}
	}
}

func TestProofNeedsAllOfItsChecks(t *testing.T) {
	for name, set := range map[string]*ruleset.Rules{"default": standard(t), "copied": copiedSet(t)} {
		for _, c := range provenCases() {
			outcome := func(status engine.Status, signal string) ruleset.Outcome {
				return decided(t, c.rules(set, "identity_card", "IND"), withStatus(c.signals, status, signal)).Outcome
			}
			for _, signal := range c.needed {
				assert.NotEqual(t, ruleset.Accepted, outcome(engine.Unavailable, signal), "%s, %s: outcome without %s", name, c.by, signal)
			}
			for _, signal := range append(c.needed, ruleset.Print, ruleset.ChipAuthentic, ruleset.ChipOriginal, ruleset.ChipData, ruleset.ChipPortrait,
				ruleset.ChipRequired, ruleset.CodeAuthentic, ruleset.CodePortrait, ruleset.RegistryData, ruleset.RegistryFace, ruleset.NoHit) {
				assert.NotEqual(t, ruleset.Accepted, outcome(engine.Failed, signal), "%s, %s: outcome if %s fails", name, c.by, signal)
			}
		}
	}
}

func TestWhatStopsAPassportStopsEveryProof(t *testing.T) {
	set, random := standard(t), rand.New(rand.NewPCG(84, 0))
	replaced := []string{ruleset.MRZ, ruleset.Visible, ruleset.MRZValid, ruleset.MRZTrusted, ruleset.MachineReadable, ruleset.PrintConfirmed,
		ruleset.PrintLegible, ruleset.Script, ruleset.Single}
	others := slices.DeleteFunc(ruleset.Signals(), func(s ruleset.Signal) bool { return slices.Contains(replaced, s.Name) })
	for _, c := range provenCases() {
		for range 150 {
			passport, proven := failing(), c.signals
			for range 1 + random.IntN(2) {
				name, status := others[random.IntN(len(others))].Name, []engine.Status{engine.Failed, engine.Unavailable}[random.IntN(2)]
				passport, proven = withStatus(passport, status, name), withStatus(proven, status, name)
			}
			if stopped := decided(t, set, passport); stopped.Outcome != ruleset.Accepted {
				got := decided(t, c.rules(set, "identity_card", "IND"), proven)
				assert.NotEqual(t, ruleset.Accepted, got.Outcome, "%s: outcome where a passport gets %s", c.by, reasons(stopped))
			}
		}
	}
}

func TestCodeFaceFollowsTheTenantsRate(t *testing.T) {
	const builtin = "gatehouse-default-3/mesh+b192+sface128"
	for _, c := range []struct {
		model            string
		rate, similarity float64
		want             engine.Status
	}{{builtin, 0, 0.6, engine.Passed}, {builtin, 0, 0.3, engine.Failed}, {builtin, 1e-5, 0.99, engine.Unavailable}, {"own", 0, 0.99, engine.Unavailable}} {
		p := &ruleset.Policy{Rates: ruleset.Thresholds{ruleset.Match: c.rate}}
		got := p.Reevaluate([]engine.Signal{{Name: ruleset.CodeFace, Model: c.model, Value: &c.similarity, Status: engine.Passed}}, ruleset.Attributes{})
		assert.Equal(t, c.want, got[0].Status, "status for %+v", c)
	}
}

func TestUnreadScriptIsNoForgery(t *testing.T) {
	for name, set := range map[string]*ruleset.Rules{"default": standard(t), "copied": copiedSet(t)} {
		d := decided(t, set, failing(ruleset.PrintConfirmed, ruleset.Script))
		assert.Equal(t, "review document.unsupported_script", reasons(d), "%s: reasons", name)
	}
}

// The default set needs no stand-in, and must decide as its released form does with one.
func TestDefaultSetDecidesAsWithStandIn(t *testing.T) {
	text, err := os.ReadFile("testdata/default-7.json")
	require.NoError(t, err)
	released, err := ruleset.Compile(text)
	require.NoError(t, err)

	random := rand.New(rand.NewPCG(1, 2))
	for _, c := range provenCases() {
		for range 150 {
			changed := c.signals[random.IntN(len(c.signals))].Name
			if changed == ruleset.MRZ || changed == ruleset.Visible { // a card without an MRZ has only one value of these
				continue
			}
			signals := withStatus(c.signals, []engine.Status{engine.Failed, engine.Unavailable}[random.IntN(2)], changed)
			was := decided(t, c.rules(released, "identity_card", "IND"), signals)
			is := decided(t, c.rules(standard(t), "identity_card", "IND"), signals)
			assert.Equal(t, was.Outcome, is.Outcome, "%s, after a change of %s: %s and %s", c.by, changed, reasons(was), reasons(is))
		}
	}
}

func TestRulesKnowTheAgeOfASignedCode(t *testing.T) {
	set, err := ruleset.Compile([]byte(`{format: 2, name: a, version: 1, extends: default, rules: [{id: old, outcome: review, reason: old, text: old,
  when: 'passed("document.code.authentic") && code_age > 3'}]}`))
	require.NoError(t, err)
	signals := withStatus(failing(), engine.Passed, ruleset.CodeAuthentic)
	for days, want := range map[int]ruleset.Outcome{3: ruleset.Accepted, 4: ruleset.Review} {
		assert.Equal(t, want, decided(t, set.WithAttributes(ruleset.Attributes{CodeAge: &days}), signals).Outcome, "a code of %d days", days)
	}
	assert.Equal(t, ruleset.Accepted, decided(t, set, withStatus(signals, engine.Unavailable, ruleset.CodeAuthentic)).Outcome, "a passport")
}
