package appliance_test

import (
	"testing"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/testtier"
)

// testPolicies checks that a policy set through one node applies to the next verification on every node.
func (c *testCluster) testPolicies(t *testing.T) {
	testtier.Sequential(t)
	home := c.Nodes[0].TestTenant(t, "specimens")
	admins, ops := c.clientPerNode(home.Admin), c.clientPerNode(home.Key(t, access.Operator))
	document, selfie := appliancetest.Outcome(t, "approved"), appliancetest.Outcome(t, "review")
	for by, change := range []struct{ path, body, state string }{
		{"/v1/settings", `{"document":"format: 1\nthresholds: {match_fmr: 0.0001, other_person_fmr: 0.0001}\n"}`, "rejected"},
		{"/v1/settings/undo", `{}`, "review"},
	} {
		admins[by].Do(t, "POST", change.path, appliancetest.JSON(change.body)).Want(t, 200)
		for i := range ops {
			at := (by + 1 + i) % len(ops)
			a := ops[at].Do(t, "POST", "/v1/verifications?wait=30s", appliancetest.VerificationForm(t, document, selfie))
			if a = ops[at].Decided(t, a); a.Text(t, "state") != change.state {
				t.Errorf("after %s at node %d, node %d decides: %s", change.path, by, at, a.Body)
			}
		}
	}
}
