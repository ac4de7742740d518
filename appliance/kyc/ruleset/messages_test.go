package ruleset_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/kyc/ruleset"
)

func TestMistakesAreInPlainWords(t *testing.T) {
	const set = "format: 1\nname: bank\nversion: 1\nextends: default\nrules: [{id: x, when: '%s', outcome: review, reason: x.a, text: '%s'}]\n"
	for _, c := range []struct{ when, text, want string }{
		{"age <", "young", "ends too early"},
		{"(age < 21", "young", "')' is missing"},
		{"age < 21 21", "young", "unexpected '21'"},
		{"age < 21", "", "the text is missing"},
	} {
		_, err := ruleset.Compile(fmt.Appendf(nil, set, c.when, c.text))
		assert.ErrorContains(t, err, c.want, "%q, %q", c.when, c.text)
	}
}
