package list_test

import (
	"testing"

	"gatehouse/appliance/kyc/screening/list"
)

func TestTypedValues(t *testing.T) {
	for text, want := range map[string]string{"23.11.1962": "1962-11-23", "3.4.1962": "1962-04-03", "11/23/1962": "1962-11-23", "1962": "1962",
		"23 Nov 1962": "1962-11-23", "03/04/1962": "", "23.11.62": "", "31.02.1962": "", "": ""} {
		if d, ok := list.ParseTypedDate(text); ok != (want != "") || ok && d.String() != want {
			t.Errorf("%q is %v, %v", text, d, ok)
		}
	}
	if got := list.ParseKind("Company"); got != list.Organisation {
		t.Errorf("a company is %q", got)
	}
}
