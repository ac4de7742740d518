package appliance_test

import (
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
	page, err := teller.Send(n.Anonymous().Request(t, "GET", "/console/sign-in", nil))
	require.NoError(t, err)
	assert.Contains(t, string(page.Body), `id="trial"`)
	assert.Contains(t, openConditions(checkGoLive(t, n.Home.Admin).Items), "mode")

	moved := id.New(id.Tenant, time.Now(), rand.Reader)
	refusal := n.Home.Admin.Do(t, "PUT", "/v1/tenant-imports/"+moved, appliancetest.EmptyExport(t, moved))
	assert.Contains(t, refusal.Text(t, "detail"), "this cluster is a trial")
}
