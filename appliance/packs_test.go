package appliance_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/offline"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/pack"
	"gatehouse/store/backup"
	"gatehouse/store/command"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// promoteFile imports a pack file through n and promotes it.
func promoteFile(t *testing.T, n *appliancetest.Node, file []byte) *command.ModelPack {
	t.Helper()
	n.Home.Admin.DoWithRetry(t, "POST", "/v1/models/import", appliancetest.Form(t, appliancetest.Part{Name: "file", Bytes: file})).Want(t, 200)
	for _, admin := range []*appliancetest.Client{n.Home.NewKey(t, access.PlatformAdmin), n.Home.NewKey(t, access.PlatformAdmin)} {
		var a *appliancetest.Response
		testwait.Until(t, func() bool {
			a = admin.Do(t, "POST", "/v1/models/promote", appliancetest.JSON(`{}`))
			return a.Status != 409 && a.Status != 503 // the nodes are still loading the pack
		}, func() string { return string(a.Body) })
		a.Want(t, 200)
	}
	return waitForPack(t, n, "bank-1")
}

// waitForPack waits until a node is ready with the named pack.
func waitForPack(t *testing.T, n *appliancetest.Node, name string) (ref *command.ModelPack) {
	t.Helper()
	testwait.Until(t, func() bool {
		if n.Anonymous().Do(t, "GET", "/readyz", nil).Status != 200 {
			return false
		}
		set, err := n.Appliance().KYCConfig().Models.Current()
		if err == nil {
			ref = set.Active.Ref
		}
		return ref.GetName() == name
	}, n.Log)
	return ref
}

func assertComparedBy(t *testing.T, c *appliancetest.Client, model string) {
	t.Helper()
	selfie := appliancetest.Evidence(t).Selfie
	form := appliancetest.Form(t, appliancetest.Part{Name: "a", Bytes: selfie}, appliancetest.Part{Name: "b", Bytes: selfie})
	if a := c.DoWithRetry(t, "POST", "/v1/faces/compare", form).Want(t, 200); !bytes.Contains(a.Body, []byte(model)) {
		t.Errorf("not by %s: %s", model, a.Body)
	}
}

func blobFile(data, name string) string {
	return filepath.Join(data, "blobs", name[:2], name[2:4], name)
}

func TestPackReachesNodeThatWasDown(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	c := appliancetest.StartCluster(t)
	first, away := c.Nodes[0], c.Nodes[2]
	operator := first.Home.Key(t, access.Operator)
	c.Stop(t, away)
	c.Steady(t, 2)
	ref := promoteFile(t, first, enginetest.NewBankPack(t).File(t))
	c.StartAgain(t, away)
	waitForPack(t, away, "bank-1")
	assertComparedBy(t, away.At(operator), ref.Model)

	c.Stop(t, away)
	part := blobFile(away.Data, ref.Blobs[0])
	require.NoError(t, os.Truncate(part, 1<<20))
	c.StartAgain(t, away)
	waitForPack(t, away, "bank-1")

	c.Steady(t, 3)
	abandonPack(t, first)
	for _, n := range c.Nodes {
		waitForPack(t, n, n.Configuration().Builtin[0].Name())
		testwait.For(t, "the retired pack's file is deleted", func() bool { return len(listFiles(t, filepath.Join(n.Data, "blobs"))) == 0 })
	}
}

func TestRestoreWithImportedPack(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	n := startWithBackup(t)
	operator := n.Home.Key(t, access.Operator)
	file := enginetest.NewBankPack(t).File(t)
	ref := promoteFile(t, n.Node, file)
	n.waitForBackup(t)
	_, err := offline.VerifyBackup(t.Context(), n.source, t.TempDir(), time.Now())
	require.NoError(t, err)
	restore := func(until time.Time) (*offline.RestoreResult, error) {
		return offline.Restore(t.Context(), offline.RestoreOptions{Source: n.source, Data: filepath.Join(t.TempDir(), "data"), Copy: true, Until: until},
			time.Now())
	}
	open := func(out *offline.RestoreResult) *appliancetest.Node {
		return appliancetest.Open(t, appliancetest.Config(func(c *appliance.Config) { c.Data, c.SealFile = out.Data, out.SealFile }))
	}

	// A restore to an earlier time brings back a pack that was retired since.
	then := time.Now()
	abandonPack(t, n.Node)
	n.waitForBackup(t)
	out, err := restore(then)
	require.NoError(t, err)
	require.Nil(t, out.MissingPacks, "restore.MissingPacks")
	require.Zero(t, out.Pictures, "restore.Pictures")
	r, err := offline.Check(t.Context(), out.Data, func(string, int, int) {})
	require.NoError(t, err)
	assert.Empty(t, r.Findings, "Findings")
	assert.LessOrEqual(t, r.Orphans, 0, "Orphans")
	restored := open(out)
	waitForPack(t, restored, "bank-1")
	assertComparedBy(t, restored.At(operator), ref.Model)

	// Without its file, the node says why it is not ready, and accepts the original from --models.
	require.NoError(t, os.Truncate(filepath.Join(n.source.Target, "pictures", ref.Blobs[0][:2], ref.Blobs[0]), 100))
	_, err = restore(then)
	assert.ErrorIs(t, err, backup.ErrMissing)
	assert.Contains(t, fmt.Sprint(err), "active model pack bank-1")
	restored.Restart(t, func() {
		require.NoError(t, os.Remove(blobFile(out.Data, ref.Blobs[0])))
	})
	testwait.Until(t, func() bool {
		a := restored.At(n.Home.Admin).Do(t, "GET", "/readyz", nil)
		return a.Status == 503 && bytes.Contains(a.Body, []byte("bank-1 is not loaded: its file could not be fetched"))
	}, restored.Log)
	if workers := restored.Appliance().Report().Workers; workers != 0 {
		t.Errorf("a node without its pack offers %d workers", workers)
	}
	own, err := pack.Open(file)
	require.NoError(t, err)
	restored.Change(func(c *appliance.Config) { c.Engine.Pack = own })
	restored.Restart(t, nil)
	waitForPack(t, restored, "bank-1")
}

// abandonPack rolls a promotion back, and retires the pack.
func abandonPack(t *testing.T, n *appliancetest.Node) {
	t.Helper()
	var status struct{ Other struct{ Name string } }
	n.Home.Admin.Do(t, "POST", "/v1/models/rollback", appliancetest.JSON(`{}`), "Idempotency-Key: rollback").Want(t, 200).JSON(t, &status)
	n.Home.Admin.Do(t, "POST", "/v1/models/retire", appliancetest.JSON(`{"pack": "`+status.Other.Name+`"}`), "Idempotency-Key: retire").Want(t, 200)
}
