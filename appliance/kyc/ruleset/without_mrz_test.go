package ruleset_test

import (
	"strings"
	"testing"

	"gatehouse/appliance/kyc/ruleset"
)

func TestDocumentWithoutMRZUnderAnySet(t *testing.T) {
	for name, rules := range map[string]*ruleset.Rules{"default": standard(t), "copied": copiedSet(t), "without any rule": compiled(t, bands)} {
		for want, failed := range map[string][]string{
			"review document.no_mrz":                               {ruleset.MachineReadable},
			"review document.no_mrz, review document.printed_date": {ruleset.MachineReadable, ruleset.Unexpired},
			"review document.unknown_layout":                       {ruleset.KnownLayout},
			"review document.unsupported_script":                   {ruleset.Script},
		} {
			signals := failing(append(failed, ruleset.MRZ)...)
			for i := range signals {
				if signals[i].Name == ruleset.MRZValid {
					signals[i].Status = "unavailable"
				}
			}
			if got := reasons(decided(t, rules, signals)); got != want {
				t.Errorf("%s, %v: %q, want %q", name, failed, got, want)
			}
		}
	}
}

func TestPrintedDateNeverRejects(t *testing.T) {
	child := 12
	for _, when := range []string{`failed("document.unexpired")`, "age < 18"} {
		rules := compiled(t, strings.Replace(document(when), `"review","reason":"code"`, `"rejected","reason":"code"`, 1)).
			WithAttributes(ruleset.Attributes{Age: &child})
		if d := decided(t, rules, failing(ruleset.MRZ, ruleset.MachineReadable, ruleset.Unexpired)); d.Outcome != ruleset.Review {
			t.Errorf("%s, from the print: %s for %s", when, d.Outcome, reasons(d))
		}
		if d := decided(t, rules, failing(ruleset.Unexpired)); d.Outcome != ruleset.Rejected {
			t.Errorf("%s, from the MRZ: %s for %s", when, d.Outcome, reasons(d))
		}
	}
}

func TestPrintedNameOrCountryNeverRejects(t *testing.T) {
	for _, when := range []string{`failed("subject.expected_name")`, `nationality != "AUT"`, `issuer != "AUT"`} {
		rules := compiled(t, strings.Replace(document(when), `"review","reason":"code"`, `"rejected","reason":"code"`, 1)).
			WithAttributes(ruleset.Attributes{Nationality: "AUS", Issuer: "AUS"})
		if d := decided(t, rules, failing(ruleset.MRZ, ruleset.MachineReadable, ruleset.ExpectedName)); d.Outcome != ruleset.Review {
			t.Errorf("%s, from the print: %s for %s", when, d.Outcome, reasons(d))
		}
		if d := decided(t, rules, failing(ruleset.ExpectedName)); d.Outcome != ruleset.Rejected {
			t.Errorf("%s, from the MRZ: %s for %s", when, d.Outcome, reasons(d))
		}
	}
}
