package main_test

import (
	"bytes"
	"crypto/rand"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/mod/sumdb/note"

	"gatehouse/appliance/appliancetest"
	"gatehouse/store/tenantfile"
	"gatehouse/store/testtier"
)

// This follows the import in docs/operations/tenants.md#export-or-move-a-tenant.
func TestImportATenant(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	s, tenant := startNode(t), appliancetest.UnfinishedImport
	run := func(ok bool, want string, args ...string) {
		t.Helper()
		o := s.runAs(t, "admin", args...)
		require.Equal(t, ok, o.code == 0, "%v: exit code == 0: %+v", args, o)
		require.Contains(t, o.stdout+o.stderr, want, "%v", args)
	}
	secret, recipient, err := tenantfile.GenerateIdentity(false)
	require.NoError(t, err)
	var export bytes.Buffer
	w, err := tenantfile.Encrypt(&export, []string{recipient})
	require.NoError(t, err)
	_, err = w.Write(appliancetest.EmptyExport(t, tenant).Bytes)
	file, cut, identity := filepath.Join(s.dir, "bank.tar.age"), filepath.Join(s.dir, "cut.tar.age"), filepath.Join(s.dir, "receiver.key")
	require.NoError(t, errors.Join(err, w.Close(), os.WriteFile(file, export.Bytes(), 0o600), os.WriteFile(cut, export.Bytes()[:export.Len()-1], 0o600),
		os.WriteFile(identity, secret, 0o600)))
	run(false, "cut off", "tenant", "import", cut, "--identity", identity)
	_, otherKey, err := note.GenerateKey(rand.Reader, "clu_other/"+tenant+"/e1")
	require.NoError(t, err)
	for key, want := range map[string]string{otherKey: "not signed", "source.key": "not a key", "": "is empty", " \n": "is empty"} {
		run(false, want, "tenant", "import", file, "--identity", identity, "--signed-by", key)
	}
	run(true, "no import is unfinished", "tenant", "imports")
	run(false, "no unfinished import", "tenant", "import-abandon", tenant)
	run(true, "gatehouse tenant resume "+tenant, "tenant", "import", file, "--identity", identity, "--name", "Second Bank")
	run(true, "Second Bank", "tenant", "list")
	run(false, "already has the tenant", "tenant", "import", file, "--identity", identity)
	s.stop(t)
}
