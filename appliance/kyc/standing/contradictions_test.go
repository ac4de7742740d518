package standing_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/standing"
	"gatehouse/store/state"
)

// contradicted returns the reason of each contradiction, by its approval.
func contradicted(t *testing.T, b *banktest.Bank) map[string]string {
	t.Helper()
	all, err := b.Standing.Contradictions(t.Context(), kyctest.Bank)
	require.NoError(t, err)
	reasons := map[string]string{}
	for _, c := range all {
		reasons[c.Approval.Id] = c.Reason
	}
	return reasons
}

func TestReportNamesAForgerWhoCameBeforeTheImport(t *testing.T) {
	b := banktest.New(t)
	forged := b.Onboard("K-1", impostor)
	b.Onboard("K-2", ingrid)
	b.Import(emeka.Row("K-3", emeka.Selfie()), ingrid.Row("K-4", ingrid.Selfie()))
	assert.Equal(t, map[string]string{forged.Id: standing.ReasonImportedDocument}, contradicted(t, b), "contradictions")

	scanned := b.Onboard("K-5", rafael.WithFaceOf(banktest.Yuki))
	_, rows := b.Import(rafael.Row("K-6", rafael.Passport()))
	assert.Contains(t, *rows[0].Problem, scanned.Id, "the problem of a scan that is left out")
	assert.Contains(t, contradicted(t, b), scanned.Id, "contradictions after such a row")

	revoke(b, forged, state.ReasonForged)
	assert.NotContains(t, contradicted(t, b), forged.Id, "contradictions after the rejection")
}
