package appliance_test

import (
	"crypto/rand"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/backup"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// A server without a key file that has lost its directory founds no new cluster.
func TestMemberRefusesAnEmptyDirectory(t *testing.T) {
	t.Parallel()
	n := appliancetest.Start(t)
	config := n.Configuration()
	n.LoseKeyFile(t)
	testwait.For(t, "the marker", func() bool { _, err := os.Stat(config.Data + ".member"); return err == nil })
	require.NoError(t, n.End())
	require.NoError(t, os.Rename(config.Data, config.Data+".unmounted"))
	again, err := appliance.New(config)
	require.NoError(t, err)
	require.ErrorContains(t, again.Open(t.Context()), "was a member")
}

func TestNodeThatIsNotSetUpSendsClientsOn(t *testing.T) {
	t.Parallel()
	n := appliancetest.Open(t)
	key, _, err := access.NewKey(rand.Reader)
	require.NoError(t, err)
	testwait.For(t, "a new server to be ready for its setup", func() bool { return n.Anonymous().Do(t, "GET", "/readyz", nil).Status == 200 })
	for _, path := range []string{"/v1/sessions", "/v1/status", "/readyz"} {
		n.As(key).Do(t, "GET", path, nil).Want(t, 503)
	}
}

// Nothing is written to a new target, and no new secret opens a backup, before a second administrator has agreed.
func TestBackupNeedsFourEyes(t *testing.T) {
	testtier.Sequential(t)
	t.Parallel()
	n := appliancetest.Start(t)
	n.Home.Colleague(t)
	first, second := n.Home.NewKey(t, access.PlatformAdmin), n.Home.NewKey(t, access.PlatformAdmin)
	enableBackup(t, n, t.TempDir(), t.TempDir()) // the first one, before any real person, takes one administrator
	newSecret := func() string {
		s, err := backup.NewSecret(rand.Reader)
		require.NoError(t, err)
		return s.Text()
	}
	place := t.TempDir()
	targets := appliancetest.JSON(map[string]string{"target": filepath.Join(place, "data"), "keys_target": filepath.Join(place, "keys"), "secret": newSecret()})
	for _, dir := range []string{"data", "keys"} {
		require.NoError(t, os.Mkdir(filepath.Join(place, dir), 0o700))
	}
	for _, change := range []struct {
		path string
		body *appliancetest.Body
	}{{"/v1/backup", targets}, {"/v1/backup/secret", appliancetest.JSON(map[string]string{"secret": newSecret()})}} {
		first.Do(t, "PUT", change.path, change.body).Want(t, 409)
		if written, _ := filepath.Glob(place + "/*/*"); change.body == targets && len(written) > 0 {
			t.Errorf("written without an approval: %v", written)
		}
		proposal := "/v1/backup/proposals/" + second.Do(t, "GET", "/v1/backup", nil).Want(t, 200).Text(t, "proposal.id")
		if a := first.Do(t, "PUT", proposal, nil); a.Status == 200 {
			t.Errorf("the proposer has approved: %s", a.Body)
		}
		second.Do(t, "PUT", proposal, nil).Want(t, 200)
		second.Do(t, "PUT", change.path, change.body).Want(t, 409) // the approval is for its proposer alone
		if change.body != targets {                                // and for this secret; another one is a new proposal
			first.Do(t, "PUT", change.path, appliancetest.JSON(map[string]string{"secret": newSecret()})).Want(t, 409)
			first.Do(t, "PUT", change.path, change.body).Want(t, 409)
			second.Do(t, "PUT", "/v1/backup/proposals/"+second.Do(t, "GET", "/v1/backup", nil).Text(t, "proposal.id"), nil).Want(t, 200)
		}
		if a := first.Do(t, "PUT", change.path, change.body).Want(t, 200); a.Text(t, "proposal.id") != "" {
			t.Errorf("the approval can be used again: %s", a.Body)
		}
		if change.body == targets {
			first.Do(t, "PUT", change.path, change.body).Want(t, 200) // the same targets and secret expose nothing
		}
	}

	stop := first.Do(t, "DELETE", "/v1/backup", nil).Refused(t, "awaits-approval")
	assert.Equal(t, "true", first.Do(t, "GET", "/v1/backup", nil).Text(t, "enabled"), "whether the backup runs on")
	second.Approve(t, stop)
	assert.Equal(t, "false", first.Do(t, "GET", "/v1/backup", nil).Text(t, "enabled"), "whether it runs after the approval")
}
