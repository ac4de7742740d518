package ruleset_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/kyc/ruleset"
)

// A limit on the whole condition has no line and column to report.
func TestDeepConditionHasNoPosition(t *testing.T) {
	when := strings.Repeat("(", 200) + "true" + strings.Repeat(")", 200)
	_, err := ruleset.Compile(fmt.Appendf(nil,
		`{"format":1,"name":"n","version":"1","extends":"default","rules":[{"id":"deep","when":%q,"outcome":"review","reason":"deep","text":"t"}]}`, when))
	assert.ErrorContains(t, err, "invalid condition: expression recursion limit")
	assert.NotContains(t, err.Error(), "line -1")
}
