package ruleset_test

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/base/strictyaml"
	"gatehouse/appliance/kyc/ruleset"
)

func TestErrorsSayWhatCanBeUsed(t *testing.T) {
	for condition, want := range map[string]string{
		`agee < 18`: `did you mean "age"?`, `income > 5`: `can use passed("signal"), failed("signal")`, `age < "18"`: "compare age, score",
	} {
		const set = "{format: 1, name: a, version: b, extends: default, rules: [{id: x, when: '%s', outcome: review, reason: x, text: x}]}"
		_, err := ruleset.Compile(fmt.Appendf(nil, set, condition))
		assert.ErrorContains(t, err, want, condition)
	}
	for _, s := range ruleset.SignalTerms([]string{"registry"}) {
		if s.Meaning == "" || s.Values == "" {
			t.Errorf("%+v is not explained", s)
		}
	}
}

// The editor shows the default set with short lines, and that text is the same set.
func TestDefaultSetIsReadable(t *testing.T) {
	text := strictyaml.Readable(ruleset.DefaultSource())
	for line := range bytes.Lines(text) {
		if len(line) > 120 {
			t.Errorf("a long line: %s", line)
		}
	}
	if got, want := compiled(t, string(text)).Version(), compiled(t, string(ruleset.DefaultSource())).Version(); got != want {
		t.Errorf("the set is %s, not %s", got, want)
	}
}
