package appliance_test

import (
	"bytes"
	"crypto/rand"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/api"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/offline"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

func tierStatus(t *testing.T, admin *appliancetest.Client) (s api.Tier) {
	t.Helper()
	admin.Do(t, "GET", "/v1/tier", nil).Want(t, 200).JSON(t, &s)
	return s
}

// picturesIn returns the files below dir that are named like a blob.
func picturesIn(t *testing.T, dir string) []string {
	return slices.DeleteFunc(listFiles(t, dir), func(f string) bool { return len(filepath.Base(f)) != 64 })
}

func TestTierInACluster(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	c := appliancetest.StartCluster(t, appliancetest.Config(frequentBackups))
	home, dir := c.Nodes[0].Home, t.TempDir()
	bank := c.Nodes[0].TestTenant(t, "specimens")
	picture := appliancetest.Outcome(t, "approved")
	operator, office := bank.Key(t, access.Operator), bank.Key(t, access.Compliance)
	session := operator.Decided(t, operator.VerifyKind(t, "document", rand.Text(), picture)).Text(t, "id")
	onNodes := func(want int) {
		t.Helper()
		for _, n := range c.Nodes {
			testwait.Until(t, func() bool { return len(picturesIn(t, filepath.Join(n.Data, "blobs"))) == want },
				func() string { return string(home.Admin.Do(t, "GET", "/v1/tier", nil).Body) })
		}
	}
	onNodes(1)
	enableBackup(t, c.Nodes[0], t.TempDir(), t.TempDir())
	home.Admin.Do(t, "PUT", "/v1/tier", appliancetest.JSON(map[string]any{"target": dir, "after_days": 0})).Want(t, 200)
	onNodes(0)
	for _, n := range c.Nodes {
		got := n.At(office).Do(t, "GET", "/v1/sessions/"+session+"/evidence/document_front", nil, "Purpose: compliance").Want(t, 200)
		if !bytes.Equal(got.Body, picture) {
			t.Fatal("the picture differs")
		}
	}
	onNodes(0)
	home.Admin.Do(t, "DELETE", "/v1/backup", nil).Refused(t, "cluster-state")
	if got := bank.Key(t, access.Monitor).Do(t, "GET", "/v1/tier", nil).Want(t, 200).Body; strings.TrimSpace(string(got)) != `{"enabled":true}` {
		t.Errorf("another tenant sees %s", got)
	}

	// A new backup gets the picture from the tier, and the node's own check does not miss it.
	moved := enableBackup(t, c.Nodes[0], t.TempDir(), t.TempDir())
	testwait.For(t, "the new backup has the picture", func() bool { return len(picturesIn(t, moved.Target)) == 1 })
	follower := c.Nodes[2]
	follower.Restart(t, func() {
		r, err := offline.Check(t.Context(), follower.Data, func(string, int, int) {})
		require.NoError(t, err)
		assert.Empty(t, r.Findings, "Findings")
		assert.Contains(t, strings.Join(r.Notes, " "), "1 pictures are in the storage tier")
	})
	follower.Serving(t)
	c.Steady(t, 3)

	require.NoError(t, os.RemoveAll(filepath.Join(dir, "pictures"))) // it then comes back from the backup
	home.Admin.Do(t, "DELETE", "/v1/tier", nil).Want(t, 200)
	onNodes(1)
	testwait.For(t, "the target is given up", func() bool { return len(*tierStatus(t, home.Admin).Targets) == 0 })
}
