package backup_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/store/backup"
)

func FuzzParseTierClaim(f *testing.F) {
	f.Add([]byte(`{"format":1,"cluster":"clu_a","id":"x","epoch":1,"owner":"o"}`))
	f.Add([]byte(`{"format":2}`))
	f.Fuzz(func(t *testing.T, b []byte) {
		if c, err := backup.ParseTierClaim(b); err == nil && (c.ID == "" || c.Cluster == "" || c.Format != backup.TierFormat) {
			t.Errorf("accepted %+v", c)
		}
	})
}

// A claim of format 1 must stay readable.
func TestTierClaimOfFormat1(t *testing.T) {
	got, err := backup.ParseTierClaim([]byte(`{"format":1,"cluster":"clu_a","id":"x","epoch":2,"owner":"o"}` + "\n"))
	want := backup.TierClaim{Format: 1, Cluster: "clu_a", ID: "x", Epoch: 2, Owner: "o"}
	assert.Equal(t, want, got, "ParseTierClaim")
	assert.NoError(t, err)
}
