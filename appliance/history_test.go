package appliance_test

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/datadir"
	"gatehouse/appliance/offline"
	"gatehouse/appliance/ops/exitcode"
	"gatehouse/store/audit"
	"gatehouse/store/testtier"
)

func tryOpen(t *testing.T, n *appliancetest.Node) error {
	t.Helper()
	node, err := appliance.New(n.Configuration())
	require.NoError(t, err)
	if err = node.Open(t.Context()); err == nil {
		assert.NoError(t, node.Close())
	}
	return err
}

func copyPath(t *testing.T, from, to string) {
	t.Helper()
	out, err := exec.Command("cp", "-a", from, to).CombinedOutput()
	require.NoError(t, err, "%s", out)
}

// A node whose state is older than what it has signed must not serve.
func TestOldCopyIsRefused(t *testing.T) {
	testtier.Sequential(t)
	t.Parallel()
	n := appliancetest.Start(t)
	op, auditor := n.Home.Key(t, access.Operator), n.Home.Key(t, access.Auditor)
	op.Create(t)
	old := filepath.Join(t.TempDir(), "old")
	n.Restart(t, func() { copyPath(t, n.Data, old) })
	op.Create(t)
	auditor.Do(t, "GET", "/v1/audit/checkpoint", nil).Want(t, 200)
	good := filepath.Join(t.TempDir(), "good")
	n.Restart(t, func() {
		copyPath(t, n.Data, good)
		for _, name := range []string{"state.db", "raft"} {
			require.NoError(t, os.RemoveAll(filepath.Join(n.Data, name)))
			copyPath(t, filepath.Join(old, name), filepath.Join(n.Data, name))
		}
		err := tryOpen(t, n)
		assert.ErrorIs(t, err, audit.ErrRollback, "an old copy")
		assert.Equal(t, exitcode.History, exitcode.Of(err), "an old copy: Of")
		for _, gone := range []string{"node.json", filepath.Join("raft", "log"), filepath.Join("raft", "vote.db")} {
			require.NoError(t, os.RemoveAll(n.Data))
			copyPath(t, good, n.Data)
			require.NoError(t, os.RemoveAll(filepath.Join(n.Data, gone)))
			err := tryOpen(t, n)
			require.Error(t, err, "without %s", gone)
			assert.Equal(t, exitcode.History, exitcode.Of(err), "without %s: Of", gone)
		}
		require.NoError(t, os.RemoveAll(n.Data))
		copyPath(t, good, n.Data)
	})
	op.Create(t)
}

// A stopped node's directory passes the check, also after an erasure.
func TestCheck(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home := n.Tenant(t)
	op := home.Key(t, access.Operator)
	p := appliancetest.Evidence(t)
	s := op.Do(t, "POST", "/v1/verifications?wait=30s", appliancetest.VerificationFormOf(t, "one", p.Document, p.Selfie)).Want(t, 200)
	erased := op.Do(t, "POST", "/v1/verifications?wait=30s", appliancetest.VerificationFormOf(t, "another", p.Document, p.Selfie)).Want(t, 200)
	home.Key(t, access.Compliance).Do(t, "DELETE", "/v1/subjects/"+erased.Text(t, "subject")+"?reason=legal", nil).Want(t, 200)
	home.Key(t, access.Auditor).Do(t, "GET", "/v1/audit/checkpoint", nil).Want(t, 200)
	if _, err := offline.Check(t.Context(), n.Data, func(string, int, int) {}); err == nil {
		t.Error("a running node was checked")
	}
	n.Restart(t, func() {
		r, err := offline.Check(t.Context(), n.Data, func(string, int, int) {})
		require.NoError(t, err)
		assert.Empty(t, r.Findings, "Findings")
		assert.Empty(t, r.Notes, "Notes")
		assert.Zero(t, r.Orphans, "Orphans")
		assert.GreaterOrEqual(t, r.Blobs, 2, "Blobs")
		assert.GreaterOrEqual(t, len(r.Logs), 3, "length of Logs")
	})
	op.Do(t, "GET", "/v1/sessions/"+s.Text(t, "id"), nil).Want(t, 200)
}

func fileExists(t *testing.T, path string) bool {
	t.Helper()
	_, err := os.Lstat(path)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		t.Fatal(err)
	}
	return err == nil
}

// A directory with data but no seal is refused, and the key file is untouched. An interrupted first start
// begins again, and its leftovers are moved aside.
func TestLostSeal(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	n := appliancetest.Start(t)
	op := n.Home.Key(t, access.Operator)
	id := op.Filled(t)
	good, keyFile := filepath.Join(t.TempDir(), "good"), n.Data+".seal"
	n.Restart(t, func() {
		copyPath(t, n.Data, good)
		key, err := os.ReadFile(keyFile)
		require.NoError(t, err)
		with := func(names ...string) {
			t.Helper()
			require.NoError(t, os.RemoveAll(n.Data))
			require.NoError(t, os.Mkdir(n.Data, 0o700))
			for _, name := range append([]string{"node.json", "keyring"}, names...) {
				copyPath(t, filepath.Join(good, name), filepath.Join(n.Data, name))
			}
		}
		untouched := func(what string) {
			t.Helper()
			now, err := os.ReadFile(keyFile)
			require.NoError(t, err, "with %s: the keys were touched", what)
			assert.Equal(t, string(key), string(now), "with %s: the keys were touched: now", what)
			assert.False(t, fileExists(t, keyFile+".left"), "with %s: the keys were touched: fileExists", what)
			assert.True(t, fileExists(t, filepath.Join(n.Data, "keyring")), "with %s: the keys were touched: fileExists", what)
		}
		for _, left := range []string{"blobs", "audit", "raft", "state.db", "jobs", "tls"} {
			with(left)
			err := tryOpen(t, n)
			assert.ErrorIs(t, err, datadir.ErrData, "with %s", left)
			assert.Equal(t, exitcode.History, exitcode.Of(err), "with %s: Of", left)
			untouched(left)
		}
		with()
		if err := tryOpen(t, n); err != nil {
			t.Errorf("a first start that was cut off: %v", err)
		}
		old, err := os.ReadFile(keyFile + ".left")
		require.NoError(t, err, "the old key file is lost")
		assert.Equal(t, string(key), string(old), "the old key file is lost: old")
		assert.True(t, fileExists(t, filepath.Join(n.Data, "keyring.left")), "the old key file is lost: fileExists")
		now, err := os.ReadFile(keyFile)
		require.NoError(t, err, "the new key file is the old one")
		assert.NotEqual(t, string(key), string(now), "the new key file is the old one: now")
		assert.NoError(t, os.Rename(keyFile+".left", keyFile))
		require.NoError(t, os.RemoveAll(n.Data))
		copyPath(t, good, n.Data)
	})
	s := op.Do(t, "POST", "/v1/sessions/"+id+"/submit?wait=30s", nil).Want(t, 200)
	assert.Equal(t, "approved", s.Text(t, "state"), "state: %s", s.Body)
}
