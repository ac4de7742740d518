package appliance_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/offline"
	"gatehouse/store/keys/hsm/hsmtest"
	"gatehouse/store/testport"
	"gatehouse/store/testtier"
)

func TestRestoreRefusesATenantKeyForTheSeal(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	token := hsmtest.New(t)
	n := startWithBackup(t, withTenantKeys(token))
	bank := n.Tenant(t)
	n.Home.Admin.Do(t, "PUT", "/v1/tenants/"+bank.ID+"/key", appliancetest.JSON(`{"hsm_key":"bank","create":true}`)).Want(t, 200)
	waitForTenantKey(t, n.Home.Admin, "unlocked")
	n.backUpNow(t)
	data := filepath.Join(t.TempDir(), "data")
	_, err := offline.Restore(t.Context(), offline.RestoreOptions{Source: n.source, Data: data, Copy: true,
		HSM: offline.HSMOptions{Config: token.Config, Key: "bank"}}, time.Now())
	assert.ErrorContains(t, err, "protects the tenant "+bank.ID, "the restore")
	_, err = os.Stat(filepath.Join(data, "state.db"))
	assert.ErrorIs(t, err, fs.ErrNotExist, "the state")
	assert.Equal(t, 1, token.Keys(), "the state: Keys")
}

func TestJoinedNodeReportsItsHSMProblems(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	token := hsmtest.New(t)
	first := appliancetest.FoundCluster(t, withTenantKeys(token)).Nodes[0]
	admin, bank := first.Home.Admin, first.Tenant(t)
	admin.Do(t, "PUT", "/v1/tenants/"+bank.ID+"/key", appliancetest.JSON(`{"hsm_key":"bank","create":true}`)).Want(t, 200)
	data := filepath.Join(t.TempDir(), "data")
	invitation := admin.Do(t, "POST", "/v1/cluster/invitations", appliancetest.JSON(`{"no_vote":true}`)).Want(t, 201).Text(t, "token")
	_, err := offline.Join(t.Context(), offline.JoinOptions{Data: data, Token: invitation, Peer: testport.Reserve(t), Name: "b", Version: "test",
		HSM: offline.HSMOptions{Config: token.Config, Key: "bank"}})
	require.NoError(t, err)
	n := appliancetest.Open(t, func(n *appliancetest.Node) { n.Data = data },
		appliancetest.Config(func(c *appliance.Config) { c.Data, c.Engine.Runtime.Workers = data, 1 }))
	n.Home = &appliancetest.Tenant{ID: first.Home.ID, Admin: n.At(admin)}
	waitForHSMProblem(t, n, "an HSM slot but no HSM")
	log := n.Log()
	assert.NotContains(t, log, "will unseal itself", "the log of a node without its HSM flags")
	assert.Contains(t, log, "--hsm-library", "the log of a node without its HSM flags")
	n.Restart(t, func() { n.Change(func(c *appliance.Config) { c.HSM = token.Config }) })
	waitForHSMProblem(t, n, "uses the key of tenant "+bank.ID)
	waitForMetric(t, n.Home.Admin, `gatehouse_alarm{alarm="hsm_failing"} 1`)
}
