package ruleset_test

import (
	"os"
	"slices"
	"strings"
	"testing"

	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/engine"
)

// failing returns the signals of an accepted person, except that these fail.
func failing(names ...string) []engine.Signal {
	change := map[string]engine.Status{}
	var added []engine.Signal
	for _, name := range names {
		if change[name] = engine.Failed; !slices.Contains(needed, name) {
			added = append(added, engine.Signal{Name: name, Status: engine.Failed})
		}
	}
	return append(signals(change), added...)
}

// reasons returns the class and code of each reason of a decision.
func reasons(d ruleset.Decision) string {
	var all []string
	for _, r := range d.Reasons {
		all = append(all, string(r.Class)+" "+r.Code)
	}
	return strings.Join(all, ", ")
}

// copiedSet returns the default set of release 0.3.0, as a tenant may have copied it. It
// extends nothing, and can still be activated.
func copiedSet(t *testing.T) *ruleset.Rules {
	t.Helper()
	b, err := os.ReadFile("testdata/default-5.json")
	if err != nil {
		t.Fatal(err)
	}
	return checked(t, string(b))
}

func TestDefaultRulesOfDocumentAndApplicant(t *testing.T) {
	rules := standard(t)
	for _, c := range []struct {
		failed    []string
		want      string
		suspicion bool
	}{
		{[]string{ruleset.Print}, "review document.print", true},
		{[]string{ruleset.PrintConfirmed}, "review document.unconfirmed", true},
		{[]string{ruleset.PrintConfirmed, ruleset.PrintLegible}, "retake document.illegible", false},
		{[]string{ruleset.Print, ruleset.PrintConfirmed, ruleset.PrintLegible}, "review document.print", true},
		{[]string{ruleset.PrintLegible}, "", false},
		{[]string{ruleset.Single, ruleset.Print, ruleset.PrintConfirmed}, "retake document.several", false},
		{[]string{ruleset.Complete, ruleset.MRZ}, "retake document.back_missing", false},
		{[]string{ruleset.Complete, ruleset.Portrait, ruleset.PrintConfirmed}, "retake document.front_missing", false},
		{[]string{ruleset.MRZTrusted}, "retake document.unsure", false},
		{[]string{ruleset.MRZTrusted, ruleset.MRZStandard}, "review document.irregular_mrz", false},
		{[]string{ruleset.MRZValid, ruleset.MRZTrusted, ruleset.MRZStandard}, "review document.irregular_mrz", false},
		{[]string{ruleset.NotSpecimen}, "review document.specimen", false},
		{[]string{ruleset.NotSampleName}, "review document.sample_name", false},
		{[]string{ruleset.Validity}, "review document.validity", true},
		{[]string{ruleset.Ghost}, "review document.ghost", true},
		{[]string{ruleset.NotPhotocopy, ruleset.Colour}, "", true}, // a grey scan
		{[]string{ruleset.NotPhotocopy}, "review document.photocopy", true},
		{[]string{ruleset.NotScreen}, "review document.screen", true},
		{[]string{ruleset.MinimumAge}, "review document.under_age", false},
		{[]string{ruleset.ExpectedName}, "review subject.name_mismatch", false},
		{[]string{ruleset.ExpectedBirth}, "review subject.birth_mismatch", false},
		{[]string{ruleset.SameIdentity}, "review subject.changed", true},
	} {
		d := decided(t, rules, failing(c.failed...))
		if got := reasons(d); got != c.want {
			t.Errorf("%v: %q, want %q", c.failed, got, c.want)
		} else if c.want != "" && ruleset.RevealsSuspicion(d.Reasons[0].Signal) != c.suspicion {
			t.Errorf("%v: a suspicion is %t", c.failed, !c.suspicion)
		}
	}
}

func TestMandatoryRulesHoldBesideAnySet(t *testing.T) {
	const without = "format: 1\nname: bank\nversion: 1\nextends: default\n" +
		"without: [document.print.failed, document.print.confirmed.failed, document.print.legible.failed, document.not_specimen.failed, " +
		"subject.expected_name.failed]\n"
	for name, rules := range map[string]*ruleset.Rules{"copied": copiedSet(t), "without them": checked(t, without), "without any rule": compiled(t, bands)} {
		for want, failed := range map[string][]string{
			"":                             nil,
			"review document.print":        {ruleset.Print},
			"review document.unconfirmed":  {ruleset.PrintConfirmed},
			"retake document.illegible":    {ruleset.PrintConfirmed, ruleset.PrintLegible},
			"review document.specimen":     {ruleset.NotSpecimen},
			"review subject.name_mismatch": {ruleset.ExpectedName},
		} {
			if got := reasons(decided(t, rules, failing(failed...))); got != want {
				t.Errorf("%s, %v: %q, want %q", name, failed, got, want)
			}
		}
	}
	// A reviewer learns of a specimen even if the set has found something else.
	if got := reasons(decided(t, copiedSet(t), failing(ruleset.Unique, ruleset.NotSpecimen))); got != "review duplicate.face, review document.specimen" {
		t.Errorf("beside another reason: %q", got)
	}
}

func TestPassiveScoreNeverRejectsByItself(t *testing.T) {
	rejecting := func(when string) *ruleset.Rules {
		return compiled(t, strings.Replace(document(when), `"review","reason":"code"`, `"rejected","reason":"code"`, 1))
	}
	attack := []string{ruleset.NoAttack, ruleset.Liveness}
	for name, rules := range map[string]*ruleset.Rules{
		"default": standard(t), "extended": checked(t, bankSet), "copied": copiedSet(t),
		"by value": rejecting(`value("selfie.liveness") < 0.4`), "by score": rejecting("score < 80"),
	} {
		d := decided(t, rules, failing(attack...))
		if d.Outcome != ruleset.Review || !strings.Contains(reasons(d), "retake liveness.doubtful") {
			t.Errorf("%s: %s for %s", name, d.Outcome, reasons(d))
		}
	}
	if d := decided(t, copiedSet(t), failing(append(attack, ruleset.Unexpired)...)); d.Outcome != ruleset.Rejected || d.Reasons[0].Code != "document.expired" {
		t.Errorf("with an expired document: %s for %s", d.Outcome, reasons(d))
	}
	both := rejecting(`failed("selfie.no_attack") && failed("document.print")`)
	if d := decided(t, both, failing(append(attack, ruleset.Print)...)); d.Outcome != ruleset.Rejected {
		t.Errorf("together with a conflict: %s for %s", d.Outcome, reasons(d))
	}
}

func TestForgeryLowersTheScore(t *testing.T) {
	rules := standard(t)
	if genuine, forged := *decided(t, rules, failing()).Score, *decided(t, rules, failing(ruleset.Print)).Score; genuine < 85 || forged >= 85 {
		t.Errorf("genuine %.0f, forged %.0f", genuine, forged)
	}
}
