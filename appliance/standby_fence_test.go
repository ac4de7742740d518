package appliance_test

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/offline"
	"gatehouse/appliance/ops/exitcode"
	"gatehouse/store/backup"
	"gatehouse/store/disk"
	"gatehouse/store/keys/hsm/hsmtest"
	"gatehouse/store/testtier"
)

// One standby reaches only the folder of the keys. Its fence there keeps the other standby from being promoted, and
// stops an old node that can verify it only after its HSM has unsealed it.
func TestFenceInTheKeysFolderAlone(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	token := hsmtest.New(t)
	n, people := startWithApprovers(t, appliancetest.Config(func(c *appliance.Config) { c.HSM = token.Config }))
	own, _ := symlinkBackup(t, n.source)
	noHSM := func(c *appliance.Config) { c.HSM = appliance.Config{}.HSM }
	first, second := startStandby(t, &backedUpNode{Node: n.Node, source: own}, noHSM), startStandby(t, n, noHSM)
	replaceKeyFile(t, n.Node)
	first.waitUntilCaughtUp(t, n)
	second.waitUntilCaughtUp(t, n)
	require.NoError(t, n.End())
	require.NoError(t, os.Remove(own.Target))
	first.approve(t, backup.OldSiteIsolated, people[:]...)
	r, err := first.Promote(t.Context(), offline.PromoteOptions{WithoutBackup: true})
	require.NoError(t, err)
	require.True(t, r.Fenced, "Fenced")
	require.NotEmpty(t, r.ReadOnly, "ReadOnly")
	second.approve(t, backup.OldSiteIsolated, people[:]...)
	second.requirePromotionRefused(t, offline.PromoteOptions{}, "was promoted first")

	old, err := appliance.New(n.Configuration())
	if err == nil {
		err = old.Open(t.Context())
	}
	if exitcode.Of(err) != exitcode.Fenced {
		t.Errorf("the old node started: %v", err)
	}
}

// A node that crashes has acknowledged entries that are in its log, but not in its state's file.
func TestLostWorkOfACrashedNode(t *testing.T) {
	testtier.Sequential(t)
	t.Parallel()
	n := startWithBackup(t)
	op, office := n.Home.Key(t, access.Operator), n.Home.Key(t, access.Compliance)
	subject, after := subjectOf(t, op, op.Create(t)), n.internals.Applied()
	file, earlier := filepath.Join(n.Data, "state.db"), filepath.Join(t.TempDir(), "state.db")
	n.Restart(t, func() {
		require.NoError(t, disk.CopyFile(file, earlier, 0o600))
	})
	session := op.Create(t)
	office.Do(t, "DELETE", "/v1/subjects/"+subject+"?reason=legal", nil).Want(t, 200)
	require.NoError(t, n.End())
	rename(t, earlier, file)

	work, err := offline.ReadLostWork(t.Context(), n.Data, after)
	require.NoError(t, err)
	listed := slices.ContainsFunc(work.Items, func(i offline.WorkItem) bool { return i.Object == session && i.Tenant == n.Home.ID && i.Unconfirmed })
	e := work.Erasures()
	require.True(t, listed, "listed")
	require.Len(t, e, 1, "Erasures")
	assert.Equal(t, subject, e[0].Subject, "Erasures[0].Subject")
	assert.Empty(t, work.Incomplete, "work.Incomplete")
}
