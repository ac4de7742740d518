package ruleset_test

import (
	"fmt"
	"strings"
	"testing"

	"gatehouse/appliance/kyc/policy/ruleset"
)

// A limit on the whole condition has no line and column to report.
func TestDeepConditionHasNoPosition(t *testing.T) {
	when := strings.Repeat("(", 200) + "true" + strings.Repeat(")", 200)
	_, err := ruleset.Compile(fmt.Appendf(nil,
		`{"format":1,"name":"n","version":"1","extends":"default","rules":[{"id":"deep","when":%q,"outcome":"review","reason":"deep","text":"t"}]}`, when))
	if err == nil || !strings.Contains(err.Error(), "invalid condition: expression recursion limit") || strings.Contains(err.Error(), "line -1") {
		t.Error(err)
	}
}
