package records_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/records"
)

func TestResultsAreStoredCompactlyAndReadInBothForms(t *testing.T) {
	want, at := strings.Repeat("passed ", 500), records.Place("results", "detail", "ses_1")
	c := kyctest.New(t)
	u := c.CreateSession("sub_1", "ses_1")
	compact, err := c.Store.SealCompact(u, at, want)
	require.NoError(t, err)
	assert.Less(t, len(compact), 200, "bytes of a compact result")
	plain, err := records.SealJSON(u, at, want) // as releases before 0.5.0 stored it
	require.NoError(t, err)

	for form, sealed := range map[string][]byte{"compact": compact, "plain": plain} {
		var got string
		require.NoError(t, records.OpenJSON(u, at, sealed, &got), "opening the %s form", form)
		assert.Equal(t, want, got, "the %s form", form)
	}
}
