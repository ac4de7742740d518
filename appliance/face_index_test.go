package appliance_test

import (
	"encoding/json"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"gatehouse/appliance/api"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/offline"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// enableIndex enrols a customer, and enables the HNSW index.
func enableIndex(t *testing.T, n *appliancetest.Node) {
	t.Helper()
	p, op := appliancetest.Evidence(t), n.Home.Key(t, access.Operator)
	session := op.Do(t, "POST", "/v1/verifications", appliancetest.VerificationFormOf(t, "one", p.Document, p.Selfie)).Text(t, "id")
	outcome, _ := waitForOutcome(t, op, session)
	require.Equal(t, "approved", outcome, "the customer")
	n.Home.Admin.Do(t, "POST", "/v1/gallery/rebuild", appliancetest.JSON(`{"graph":true}`)).Want(t, 202)
}

func waitForIndex(t *testing.T, n *appliancetest.Node, exists bool) {
	t.Helper()
	testwait.Until(t, func() bool {
		var g api.Gallery
		a := n.Home.Admin.Do(t, "GET", "/v1/gallery", nil)
		return a.Status == 200 && json.Unmarshal(a.Body, &g) == nil && (g.Subjects.Graph != nil) == exists
	}, n.Log)
}

func TestIndexReachesANodeThatJoins(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	c := appliancetest.FoundCluster(t)
	enableIndex(t, c.Nodes[0])
	joined := c.Join(t, "b")
	waitForIndex(t, joined, true)
	joined.Home.Admin.Do(t, "POST", "/v1/gallery/rebuild", appliancetest.JSON(`{"no_graph":true}`)).Want(t, 202)
	waitForIndex(t, c.Nodes[0], false)
}

func TestIndexReturnsAfterARestore(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	n := startWithBackup(t)
	enableIndex(t, n.Node)
	n.waitForBackup(t)
	n.Restart(t, func() {
		require.NoError(t, os.RemoveAll(n.Data))
		n.LoseKeyFile(t)
		o := offline.RestoreOptions{Source: n.source, Data: n.Data, Watch: time.Millisecond, Approved: []string{"INC-1"}}
		_, err := offline.Restore(t.Context(), o, time.Now())
		require.NoError(t, err)
	})
	waitForIndex(t, n.Node, true)
}
