package appliance_test

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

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
	if err != nil {
		t.Fatal(err)
	}
	if err = node.Open(t.Context()); err == nil {
		if err := node.Close(); err != nil {
			t.Error(err)
		}
	}
	return err
}

func copyPath(t *testing.T, from, to string) {
	t.Helper()
	if out, err := exec.Command("cp", "-a", from, to).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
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
			if err := os.RemoveAll(filepath.Join(n.Data, name)); err != nil {
				t.Fatal(err)
			}
			copyPath(t, filepath.Join(old, name), filepath.Join(n.Data, name))
		}
		if err := tryOpen(t, n); !errors.Is(err, audit.ErrRollback) || exitcode.Of(err) != exitcode.History {
			t.Errorf("an old copy: %v, exit %d", err, exitcode.Of(err))
		}
		for _, gone := range []string{"node.json", filepath.Join("raft", "log"), filepath.Join("raft", "vote.db")} {
			if err := os.RemoveAll(n.Data); err != nil {
				t.Fatal(err)
			}
			copyPath(t, good, n.Data)
			if err := os.RemoveAll(filepath.Join(n.Data, gone)); err != nil {
				t.Fatal(err)
			}
			if err := tryOpen(t, n); err == nil || exitcode.Of(err) != exitcode.History {
				t.Errorf("without %s: %v", gone, err)
			}
		}
		if err := os.RemoveAll(n.Data); err != nil {
			t.Fatal(err)
		}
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
		if err != nil {
			t.Fatal(err)
		}
		if len(r.Findings) != 0 || len(r.Notes) != 0 || r.Orphans != 0 || r.Blobs < 2 || len(r.Logs) < 3 {
			t.Errorf("%+v", r)
		}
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
		if err != nil {
			t.Fatal(err)
		}
		with := func(names ...string) {
			t.Helper()
			if err := os.RemoveAll(n.Data); err != nil {
				t.Fatal(err)
			}
			if err := os.Mkdir(n.Data, 0o700); err != nil {
				t.Fatal(err)
			}
			for _, name := range append([]string{"node.json", "keyring"}, names...) {
				copyPath(t, filepath.Join(good, name), filepath.Join(n.Data, name))
			}
		}
		untouched := func(what string) {
			t.Helper()
			now, err := os.ReadFile(keyFile)
			if err != nil || string(now) != string(key) || fileExists(t, keyFile+".left") || !fileExists(t, filepath.Join(n.Data, "keyring")) {
				t.Errorf("with %s: the keys were touched: %v", what, err)
			}
		}
		for _, left := range []string{"blobs", "audit", "raft", "state.db", "jobs", "tls"} {
			with(left)
			if err := tryOpen(t, n); !errors.Is(err, datadir.ErrData) || exitcode.Of(err) != exitcode.History {
				t.Errorf("with %s: %v, exit %d", left, err, exitcode.Of(err))
			}
			untouched(left)
		}
		with()
		if err := tryOpen(t, n); err != nil {
			t.Errorf("a first start that was cut off: %v", err)
		}
		old, err := os.ReadFile(keyFile + ".left")
		if err != nil || string(old) != string(key) || !fileExists(t, filepath.Join(n.Data, "keyring.left")) {
			t.Errorf("the old key file is lost: %v", err)
		}
		if now, err := os.ReadFile(keyFile); err != nil || string(now) == string(key) {
			t.Errorf("the new key file is the old one: %v", err)
		}
		if err := os.Rename(keyFile+".left", keyFile); err != nil {
			t.Error(err)
		}
		if err := os.RemoveAll(n.Data); err != nil {
			t.Fatal(err)
		}
		copyPath(t, good, n.Data)
	})
	if s := op.Do(t, "POST", "/v1/sessions/"+id+"/submit?wait=30s", nil).Want(t, 200); s.Text(t, "state") != "approved" {
		t.Errorf("%s", s.Body)
	}
}
