package party_test

import (
	"testing"

	"gatehouse/appliance/kyc/party"
)

func TestTypedValues(t *testing.T) {
	for text, want := range map[string]string{"23.11.1962": "1962-11-23", "3.4.1962": "1962-04-03", "11/23/1962": "1962-11-23", "1962": "1962",
		"23 Nov 1962": "1962-11-23", "03/04/1962": "", "23.11.62": "", "31.02.1962": "", "": ""} {
		if d, ok := party.ParseTypedDate(text); ok != (want != "") || (ok && d.String() != want) {
			t.Errorf("%q is %v, %v", text, d, ok)
		}
	}
	if got := party.ParseKind("Company"); got != party.Organisation {
		t.Errorf("a company is %q", got)
	}
}
