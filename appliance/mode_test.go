package appliance_test

import (
	"bytes"
	"context"
	"crypto/rand"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance"
	"gatehouse/appliance/api"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/datadir"
	"gatehouse/appliance/offline"
	"gatehouse/appliance/ops/auditlog/auditor"
	"gatehouse/store/audit/bundle"
	"gatehouse/store/audit/trust"
	"gatehouse/store/id"
	"gatehouse/store/testport"
	"gatehouse/store/testtier"
)

// keyElsewhere returns a path for a key file on another file system than the tests' data.
func keyElsewhere(t *testing.T) string {
	dir, err := os.MkdirTemp("/dev/shm", "gatehouse-test-")
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, os.RemoveAll(dir)) })
	if datadir.IsOnSameDisk(t.TempDir(), dir) { // the tests themselves run in memory
		dir, err = os.MkdirTemp("/var/tmp", "gatehouse-test-")
		require.NoError(t, err)
		t.Cleanup(func() { assert.NoError(t, os.RemoveAll(dir)) })
	}
	return filepath.Join(dir, "key")
}

// moveKey moves a node's key file off its data's disk.
func moveKey(t *testing.T, n *appliancetest.Node, from string) {
	t.Helper()
	n.Restart(t, func() {
		to := keyElsewhere(t)
		key, err := os.ReadFile(from)
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(to, key, 0o600))
		require.NoError(t, os.Remove(from))
		n.Change(func(c *appliance.Config) { c.SealFile = to })
	})
}

func openConditions(items []api.GoLiveItem) string {
	var names []string
	for _, item := range items {
		if !item.Ok {
			names = append(names, item.Name)
		}
	}
	return strings.Join(names, " ")
}

func checkGoLive(t *testing.T, c *appliancetest.Client) (list api.GoLive) {
	t.Helper()
	c.Do(t, "GET", "/v1/go-live", nil).Want(t, 200).JSON(t, &list)
	return list
}

func activateOwnList(t *testing.T, officer *appliancetest.Client, name, category string) {
	t.Helper()
	file := "id,type,name,category\np-1,organisation,Utopia Trading," + category + "\n"
	form := appliancetest.Form(t, appliancetest.Part{Name: "file", Kind: "text/csv", Bytes: []byte(file)},
		appliancetest.Part{Name: "list", Bytes: []byte(name)})
	version := officer.Do(t, "POST", "/v1/lists", form).Want(t, 201).Text(t, "waiting.id")
	officer.Do(t, "POST", "/v1/lists/"+name+"/activate", appliancetest.JSON(map[string]string{"version": version})).Want(t, 200)
}

const trialNote = "this is the log of a trial: none of its verifications is a real one"

// verifyOwnBundle exports the tenant's log, and verifies it as an auditor does.
func verifyOwnBundle(t *testing.T, c *appliancetest.Client) *auditor.Outcome {
	t.Helper()
	file := c.Do(t, "POST", "/v1/audit/exports", appliancetest.JSON(`{}`)).Want(t, 200).Body
	policy, err := trust.ParsePolicy(c.Do(t, "GET", "/v1/audit/trust", nil).Want(t, 200).Body)
	require.NoError(t, err)
	out, err := auditor.Verify(t.Context(), bytes.NewReader(file), auditor.Options{Options: bundle.Options{Policy: policy, Now: time.Now()}})
	require.NoError(t, err)
	require.True(t, out.Good, "the verdict: %v", out.Finding)
	return out
}

func TestLiveTenantTakesNobodyUntilTheConditionsAreMet(t *testing.T) {
	testtier.Sequential(t)
	t.Parallel()
	n := appliancetest.Start(t, appliancetest.Conditions())
	root := n.Home.Admin
	teller := n.Home.Key(t, access.Operator)
	officer := n.Home.Key(t, access.Compliance)
	create := func(c *appliancetest.Client) *appliancetest.Response {
		return c.Do(t, "POST", "/v1/sessions", appliancetest.JSON(appliancetest.Request("")))
	}
	requireOpen := func(names, next string) {
		t.Helper()
		require.Contains(t, create(teller).Refused(t, "not-live").Text(t, "next"), next)
		require.Equal(t, names, openConditions(checkGoLive(t, root).Items))
	}

	requireOpen("key backup second_administrator retention screening", "--seal-file")
	officer.Do(t, "POST", "/v1/screenings/file", appliancetest.CustomersForm(t, "K-1,Anna Muster"), "Purpose", "compliance").Refused(t, "not-live")
	moved := id.New(id.Tenant, time.Now(), rand.Reader)
	root.Do(t, "PUT", "/v1/tenant-imports/"+moved, appliancetest.EmptyExport(t, moved)).Refused(t, "not-live")
	create(n.TestTenant(t, "load").Key(t, access.Operator)).Want(t, 201)
	stranger := n.Tenant(t).Key(t, access.Operator)
	assert.Contains(t, create(stranger).Refused(t, "not-live").Text(t, "next"), "ask the cluster's administrators")

	moveKey(t, n, n.Data+".seal")
	requireOpen("backup second_administrator retention screening", "backup enable")
	enableBackup(t, n, t.TempDir(), t.TempDir())
	requireOpen("second_administrator retention screening", "client create")
	n.Home.NewKey(t, access.PlatformAdmin, access.TenantAdmin)
	requireOpen("retention screening", "retention set")
	root.Do(t, "PUT", "/v1/retention", appliancetest.JSON(`{"pictures":60,"templates":60,"results":60}`)).Want(t, 200)
	activateOwnList(t, officer, "exposed", "pep")
	requireOpen("screening", "lists import")
	activateOwnList(t, officer, "own", "sanctions")

	create(teller).Want(t, 201)
	list := checkGoLive(t, root)
	assert.True(t, list.Ready, "one server is ready")
	assert.NotNil(t, list.LiveSince, "LiveSince")
	create(stranger).Refused(t, "not-live")
	assert.NotContains(t, verifyOwnBundle(t, n.Home.Key(t, access.Auditor)).Notes, trialNote, "what the auditor is told")
}

func TestLiveClusterKeepsItsMode(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	key := keyElsewhere(t)
	c := appliancetest.FoundCluster(t, appliancetest.Conditions(), appliancetest.Config(func(c *appliance.Config) { c.SealFile = key }))
	n := c.Nodes[0]
	root, teller := n.Home.Admin, n.Home.Key(t, access.Operator)
	source := enableBackup(t, n, t.TempDir(), t.TempDir())
	second := n.Home.NewKey(t, access.PlatformAdmin, access.TenantAdmin)
	root.Do(t, "PUT", "/v1/retention", appliancetest.JSON(`{"pictures":60,"templates":60,"results":60}`)).Want(t, 200)
	root.Do(t, "PUT", "/v1/screenings/elsewhere", appliancetest.JSON(`{"enabled":true}`)).Refused(t, "awaits-approval")
	second.Do(t, "PUT", "/v1/screenings/elsewhere", appliancetest.JSON(`{"enabled":true}`)).Want(t, 200)
	teller.Create(t)

	token := root.Do(t, "POST", "/v1/cluster/invitations", appliancetest.JSON(`{}`)).Want(t, 201).Text(t, "token")
	join := offline.JoinOptions{Data: filepath.Join(t.TempDir(), "data"), Token: token, Peer: testport.Reserve(t), Version: "test"}
	_, err := offline.Join(t.Context(), join)
	require.ErrorContains(t, err, "--seal-file", "a node with its key beside its data")

	root.Do(t, "POST", "/v1/backup/run", nil).Want(t, 200)
	data := filepath.Join(t.TempDir(), "restored")
	_, err = offline.Restore(t.Context(), offline.RestoreOptions{Source: source, Data: data, Copy: true}, time.Now())
	require.NoError(t, err)
	restored := appliancetest.Open(t, appliancetest.Conditions(), appliancetest.Config(func(c *appliance.Config) { c.Data = data }))
	restored.At(teller).Create(t) // although its key lies beside its data, and it has no backup

	restored.Restart(t, func() {
		config := restored.Configuration()
		config.AcceptSpecimens = true
		node, err := appliance.New(config)
		require.NoError(t, err)
		require.ErrorContains(t, node.Open(t.Context()), "belongs to a live cluster")
	})
}

func TestTrialStaysOneAndSaysSo(t *testing.T) {
	testtier.Sequential(t)
	t.Parallel()
	n := appliancetest.Start(t, appliancetest.Trial())
	n.Restart(t, func() { n.Change(func(c *appliance.Config) { c.AcceptSpecimens = false }) })

	teller := n.Home.Key(t, access.Operator)
	session := teller.Do(t, "GET", "/v1/sessions/"+teller.Create(t), nil).Want(t, 200)
	assert.Equal(t, "true", session.Text(t, "trial"), "trial")
	assert.Equal(t, "true", session.Text(t, "test"), "test")
	for _, leaf := range n.Home.Leaves(t) {
		assert.Equal(t, true, leaf.Data["trial"], "the mark of %s", leaf.Action)
	}
	assert.Contains(t, verifyOwnBundle(t, n.Home.Key(t, access.Auditor)).Notes, trialNote, "what the auditor is told")
	page, err := teller.Send(n.Anonymous().Request(t, "GET", "/console/sign-in", nil))
	require.NoError(t, err)
	assert.Contains(t, string(page.Body), `id="trial"`)
	assert.Contains(t, openConditions(checkGoLive(t, n.Home.Admin).Items), "mode")

	moved := id.New(id.Tenant, time.Now(), rand.Reader)
	refusal := n.Home.Admin.Do(t, "PUT", "/v1/tenant-imports/"+moved, appliancetest.EmptyExport(t, moved))
	assert.Contains(t, refusal.Text(t, "detail"), "this cluster is a trial")
}

// A standby that took the flags would refuse them only once it is promoted, in the middle of a disaster.
func TestStandbyOfALiveClusterRefusesTheFlagsOfATrial(t *testing.T) {
	testtier.Sequential(t)
	t.Parallel()
	n, _ := startWithApprovers(t)
	standby := startStandby(t, n)
	_, err := standby.stop()
	require.NoError(t, err)

	for refusal, setFlag := range map[string]func(*appliance.Config){
		"belongs to a live cluster": func(c *appliance.Config) { c.AcceptSpecimens = true },
		"was not created as a demo": func(c *appliance.Config) { c.Demo = true },
	} {
		config := standby.config
		setFlag(&config)
		ctx, stop := context.WithCancel(t.Context())
		_, err := appliance.RunStandby(ctx, config, func(string) { stop() })
		stop()
		assert.ErrorContains(t, err, refusal)
	}
}

func TestReadyNamesEmergencyAccessOnceOneAdministratorIsLeft(t *testing.T) {
	t.Parallel()
	n := appliancetest.Start(t)
	bank := n.Tenant(t)
	nextStep := func(c *appliancetest.Client) string {
		for _, item := range checkGoLive(t, c).Items {
			if item.Name == "second_administrator" && !item.Ok {
				return *item.Fix
			}
		}
		return ""
	}
	appoint := func(tenant *appliancetest.Tenant, roles ...access.Role) *appliancetest.Client {
		t.Helper()
		assert.Regexp(t, "^gatehouse client create", nextStep(tenant.Admin), "the step of a first administrator")
		second := tenant.NewKey(t, roles...)
		assert.Empty(t, nextStep(tenant.Admin), "the step of two administrators")
		return second
	}
	revoke := func(tenant *appliancetest.Tenant, second *appliancetest.Client) {
		t.Helper()
		tenant.Admin.Do(t, "DELETE", "/v1/clients/"+second.ID, nil).Want(t, 200)
		assert.Regexp(t, "^gatehouse emergency-access", nextStep(tenant.Admin), "the step of the one who is left")
	}

	ofCluster := appoint(n.Home, access.PlatformAdmin, access.TenantAdmin)
	revoke(bank, appoint(bank, access.TenantAdmin))
	revoke(n.Home, ofCluster)
}
