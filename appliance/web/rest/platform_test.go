package rest_test

import (
	"crypto/rand"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/backup"
)

func TestTenantSeesNoPlatformFacts(t *testing.T) {
	t.Parallel()
	n := appliancetest.Start(t)
	other := n.Tenant(t)
	secret, err := backup.NewSecret(rand.Reader)
	require.NoError(t, err)
	n.Home.Admin.Do(t, "PUT", "/v1/backup",
		appliancetest.JSON(map[string]string{"target": t.TempDir(), "keys_target": t.TempDir(), "secret": secret.Text()})).Want(t, 200)
	for path, want := range map[string]string{"/v1/keys": `{"levels":[]}`, "/v1/seal": `{"sealed":false,"slots":[]}`, "/v1/backup": `{"enabled":true}`} {
		got := other.Key(t, access.Monitor).Do(t, "GET", path, nil).Want(t, 200).Body
		assert.Equal(t, want, strings.TrimSpace(string(got)), "%s: Do.Body", path)
	}
	for path, want := range map[string]string{"/v1/keys": `"tenants"`, "/v1/seal": `"path"`, "/v1/backup": `"lag_seconds"`} {
		if got := n.Home.Key(t, access.Monitor).Do(t, "GET", path, nil).Want(t, 200).Body; !strings.Contains(string(got), want) {
			t.Errorf("%s for the platform's monitor: %s", path, got)
		}
	}
}
