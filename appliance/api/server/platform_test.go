package server_test

import (
	"strings"
	"testing"

	"gatehouse/appliance/access"
)

func TestTenantSeesNoPlatformFacts(t *testing.T) {
	n, other := tenant(t)
	for path, want := range map[string]string{"/v1/keys": `{"levels":[]}`, "/v1/seal": `{"sealed":false,"slots":[]}`, "/v1/backup": `{"enabled":false}`} {
		if got := other.Key(t, access.Monitor).Do(t, "GET", path, nil).Want(t, 200).Body; strings.TrimSpace(string(got)) != want {
			t.Errorf("%s: %s", path, got)
		}
	}
	for path, want := range map[string]string{"/v1/keys": `"tenants"`, "/v1/seal": `"path"`} {
		if got := n.Home.Key(t, access.Monitor).Do(t, "GET", path, nil).Want(t, 200).Body; !strings.Contains(string(got), want) {
			t.Errorf("%s for the platform's monitor: %s", path, got)
		}
	}
}
