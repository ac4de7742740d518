package ruleset_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine"
	"gatehouse/store/state"
)

func TestChipRulesHoldBesideAnySet(t *testing.T) {
	for name, rules := range map[string]*ruleset.Rules{"default": standard(t), "copied": copiedSet(t)} {
		for signal, code := range map[string]string{
			ruleset.ChipAuthentic: "chip.invalid",
			ruleset.ChipOriginal:  "chip.copy",
			ruleset.ChipData:      "chip.other_document",
			ruleset.ChipPortrait:  "chip.other_person",
			ruleset.ChipRequired:  "chip.required",
		} {
			d := decided(t, rules, failing(signal))
			assert.Equal(t, "review "+code, reasons(d), "%s, %s: reasons", name, signal)
			assert.NotEqual(t, signal == ruleset.ChipRequired, ruleset.RevealsSuspicion(d.Reasons[0].Signal),
				"%s, %s: RevealsSuspicion: %+v", name, signal, d.Reasons)
		}
		for status, want := range map[engine.Status]string{engine.Passed: "review chip.not_compared", engine.Unavailable: ""} {
			if got := reasons(decided(t, rules, append(failing(), engine.Signal{Name: ruleset.ChipAuthentic, Status: status}))); got != want {
				t.Errorf("%s, authenticity %s and nothing compared: %q", name, status, got)
			}
		}
	}
}

// A dry run passes in the signals of a past decision, whose requirement must give way to the policy's.
func TestChipRequirementFollowsThePolicy(t *testing.T) {
	p := &ruleset.Policy{Rules: standard(t), Admission: ruleset.Admission{RequiresChip: func(_, issuer string) bool { return issuer == "AUT" }}}
	adult := 35
	for _, c := range []struct {
		issuer string
		chip   engine.Status
		want   string
	}{{"AUT", engine.Passed, ""}, {"AUT", engine.Unavailable, "review chip.required"}, {"DEU", engine.Unavailable, ""}} {
		past := append(failing(ruleset.ChipRequired), engine.Signal{Name: ruleset.Chip, Status: c.chip})
		now := p.Reevaluate(past, ruleset.Attributes{Age: &adult, DocumentType: "passport", Issuer: c.issuer})
		assert.Equal(t, c.want, reasons(decided(t, p.Rules, now)), "%+v: reasons", c)
	}
}

func TestUnansweredChipDoesNotReplaceThePrint(t *testing.T) {
	passport := ruleset.Attributes{Age: new(35), DocumentType: "passport", Issuer: "AUT"}
	honest := withStatus(failing(), engine.Passed, ruleset.Chip, ruleset.ChipAuthentic, ruleset.ChipData, ruleset.ChipPortrait)
	honest = withStatus(honest, engine.Unavailable, ruleset.ChipOriginal)
	blankSheet := withStatus(honest, engine.Failed, ruleset.PrintConfirmed)
	answered := withStatus(blankSheet, engine.Passed, ruleset.ChipOriginal)

	for name, set := range map[string]*ruleset.Rules{"default": standard(t), "copied": copiedSet(t)} {
		policy := &ruleset.Policy{
			Rules:     set,
			Proofs:    ruleset.Proofs{{By: ruleset.ByChip, Type: "passport"}},
			Admission: ruleset.Admission{RequiresChip: func(_, _ string) bool { return true }},
		}
		for _, kind := range []string{state.KindIdentity, state.KindDocument} {
			decide := func(signals []engine.Signal) ruleset.Decision {
				return decided(t, policy.RulesFor(kind, passport), policy.Reevaluate(signals, passport))
			}

			assert.Contains(t, reasons(decide(blankSheet)), "review document.unproven", "%s, %s: reasons for a blank sheet", name, kind)
			assert.Equal(t, ruleset.Accepted, decide(honest).Outcome, "%s, %s: outcome with agreeing print", name, kind)
			assert.Equal(t, ruleset.ByMRZ, decide(honest).Proof, "%s, %s: proof with agreeing print", name, kind)
			assert.Equal(t, ruleset.ByChip, decide(answered).Proof, "%s, %s: proof with a response", name, kind)
		}
	}
}

func TestIncompleteProofRepeatsNoRule(t *testing.T) {
	passport := ruleset.Attributes{Age: new(35), DocumentType: "passport", Issuer: "AUT"}
	policy := &ruleset.Policy{
		Rules:  checked(t, "format: 1\nname: bank\nversion: 1\nextends: default\nwithout: [document.print.confirmed.failed]\n"),
		Proofs: ruleset.Proofs{{By: ruleset.ByChip, Type: "passport"}},
	}
	blankSheet := withStatus(failing(ruleset.PrintConfirmed), engine.Passed, ruleset.Chip)
	blankSheet = withStatus(blankSheet, engine.Unavailable, ruleset.ChipOriginal)

	var got []string
	for _, reason := range decided(t, policy.RulesFor(state.KindIdentity, passport), blankSheet).Reasons {
		got = append(got, reason.Rule+" "+reason.Code)
	}
	assert.Equal(t, []string{"duty.proof document.unconfirmed", "duty.proof.chip document.unproven"}, got, "rules and codes")
}
