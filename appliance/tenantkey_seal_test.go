package appliance_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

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
	if err == nil || !strings.Contains(err.Error(), "protects the tenant "+bank.ID) {
		t.Errorf("the restore: %v", err)
	}
	if _, err := os.Stat(filepath.Join(data, "state.db")); !errors.Is(err, fs.ErrNotExist) || token.Keys() != 1 {
		t.Errorf("the state: %v; the token has %d keys", err, token.Keys())
	}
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
	if _, err := offline.Join(t.Context(), offline.JoinOptions{Data: data, Token: invitation, Peer: testport.Reserve(t), Name: "b", Version: "test",
		HSM: offline.HSMOptions{Config: token.Config, Key: "bank"}}); err != nil {
		t.Fatal(err)
	}
	n := appliancetest.Open(t, func(n *appliancetest.Node) { n.Data = data },
		appliancetest.Config(func(c *appliance.Config) { c.Data, c.Engine.Runtime.Workers = data, 1 }))
	n.Home = &appliancetest.Tenant{ID: first.Home.ID, Admin: n.At(admin)}
	waitForHSMProblem(t, n, "an HSM slot but no HSM")
	if log := n.Log(); strings.Contains(log, "will unseal itself") || !strings.Contains(log, "--hsm-library") {
		t.Errorf("the log of a node without its HSM flags:\n%s", log)
	}
	n.Restart(t, func() { n.Change(func(c *appliance.Config) { c.HSM = token.Config }) })
	waitForHSMProblem(t, n, "uses the key of tenant "+bank.ID)
	waitForMetric(t, n.Home.Admin, `gatehouse_alarm{alarm="hsm_failing"} 1`)
}
