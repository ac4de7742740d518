package appliance_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance"
	"gatehouse/appliance/appliancetest"
)

// An edit of a stopped node's settings shows in the audit log at its next start. A plain restart looks like no edit.
func TestChangedSettingsShowInTheLog(t *testing.T) {
	t.Parallel()
	n := appliancetest.Start(t)
	n.Restart(t, nil)
	n.Restart(t, func() { n.Change(func(c *appliance.Config) { c.Queue++ }) })
	var digests []string
	for _, l := range n.Home.Admin.Leaves(t, "system") {
		if digest, _ := l.Data["settings_sha256"].(string); l.Action == "node.start" {
			digests = append(digests, digest)
		}
	}
	require.Len(t, digests, 3, "the starts have the digests %q: digests", digests)
	require.Len(t, digests[0], 64, "the starts have the digests %q: digests[0]", digests)
	assert.Equal(t, digests[0], digests[1], "the starts have the digests %q: digests[1]", digests)
	assert.NotEqual(t, digests[1], digests[2], "the starts have the digests %q: digests[2]", digests)
}
