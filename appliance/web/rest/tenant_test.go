package rest_test

import (
	"testing"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
)

// newTenant creates a tenant on the test's node.
func newTenant(t *testing.T) (*appliancetest.Node, *appliancetest.Tenant) {
	t.Helper()
	n := appliancetest.NodeOf(t)
	return n, n.Tenant(t)
}

// newOperator returns a new tenant and an operator client for it.
func newOperator(t *testing.T) (*appliancetest.Tenant, *appliancetest.Client) {
	t.Helper()
	_, home := newTenant(t)
	return home, home.Key(t, access.Operator)
}

// verifySpecimen runs a verification in a test tenant. outcome names the specimen that is sent as the document.
func verifySpecimen(t *testing.T, home *appliancetest.Tenant, reference, outcome string) *appliancetest.Response {
	t.Helper()
	form := appliancetest.VerificationFormOf(t, reference, appliancetest.Outcome(t, outcome), appliancetest.Outcome(t, "approved"))
	return home.Key(t, access.Operator).Do(t, "POST", "/v1/verifications?wait=30s", form).Want(t, 200)
}
