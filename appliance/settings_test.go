package appliance_test

import (
	"testing"

	"gatehouse/appliance"
	"gatehouse/appliance/appliancetest"
)

// An edit of a stopped node's settings shows in the audit log at its next start. A plain restart looks like no edit.
func TestChangedSettingsShowInTheLog(t *testing.T) {
	t.Parallel()
	n := appliancetest.Start(t)
	n.Restart(t, nil)
	n.Restart(t, func() { n.Change(func(c *appliance.Config) { c.AcceptSpecimens = !c.AcceptSpecimens }) })
	var digests []string
	for _, l := range n.Home.Admin.Leaves(t, "system") {
		if digest, _ := l.Data["settings_sha256"].(string); l.Action == "node.start" {
			digests = append(digests, digest)
		}
	}
	if len(digests) != 3 || len(digests[0]) != 64 || digests[1] != digests[0] || digests[2] == digests[1] {
		t.Errorf("the starts have the digests %q", digests)
	}
}
