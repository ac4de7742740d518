package records_test

import (
	"encoding/json"
	"strings"
	"testing"

	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/records"
)

// While a node of an earlier release may have to read a result, it stays plain JSON.
func TestResultsAreCompactFromVersion6(t *testing.T) {
	want, at := strings.Repeat("passed ", 500), records.Place("results", "detail", "ses_1")
	for version, compact := range map[uint32]bool{5: false, 6: true} {
		c := kyctest.NewAt(t, version)
		u := c.CreateSession("sub_1", "ses_1")
		sealed, err := c.Store.SealCompact(u, at, want)
		if err != nil {
			t.Fatal(err)
		}
		var got string
		if err := records.OpenJSON(u, at, sealed, &got); err != nil || got != want {
			t.Errorf("version %d: %.20q, %v", version, got, err)
		}
		if plain, _ := u.Open(at, sealed); json.Valid(plain) == compact || len(sealed) < 200 != compact {
			t.Errorf("version %d: %d bytes, %.20q", version, len(sealed), plain)
		}
	}
}
