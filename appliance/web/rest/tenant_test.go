package rest_test

import (
	"testing"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
)

// tenant creates a tenant on the test's node.
func tenant(t *testing.T) (*appliancetest.Node, *appliancetest.Tenant) {
	t.Helper()
	n := appliancetest.NodeOf(t)
	return n, n.Tenant(t)
}

// operator returns a new tenant and an operator client for it.
func operator(t *testing.T) (*appliancetest.Tenant, *appliancetest.Client) {
	t.Helper()
	_, home := tenant(t)
	return home, home.Key(t, access.Operator)
}
