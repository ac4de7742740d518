package main_test

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/testtier"
)

// This follows docs/operations/tenants.md.
func TestDeleteATenant(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	s := startNode(t)
	run := func(who string, code int, want string, args ...string) string {
		t.Helper()
		o := s.runAs(t, who, args...)
		require.Equal(t, code, o.code, "%v: exit code: %+v", args, o)
		require.Contains(t, o.stdout+o.stderr, want, "%v", args)
		return o.stdout
	}
	for _, name := range []string{"anna", "ben"} {
		run("admin", 0, "", "client", "create", "--name", name, "--role", "platform_admin", "--out", s.profile(name))
	}
	run("admin", 0, "", "tenant", "create", "--organisation", "Second Bank", "--out", s.profile("second"))
	tenant := regexp.MustCompile(`(ten_\w+) .*Second Bank`).FindStringSubmatch(run("anna", 0, "Second Bank", "tenant", "list"))[1]
	run("anna", 0, "suspended since", "tenant", "suspend", tenant)
	run("anna", 0, "Second Bank\n", "tenant", "resume", tenant)
	run("anna", 0, "suspended since", "tenant", "suspend", tenant)
	request := func() string {
		return regexp.MustCompile(`req_\w+`).FindString(run("anna", 0, "gatehouse tenant approve "+tenant, "tenant", "delete", tenant))
	}
	run("ben", 0, "", "tenant", "withdraw", tenant, request())
	id := request()
	run("ben", 2, "requires --yes", "tenant", "approve", tenant, id)
	run("ben", 0, "(deleted ", "tenant", "approve", tenant, id, "--yes")
	run("anna", 0, "(deleted ", "tenant", "list")

	certificate, policy, bundle := filepath.Join(s.dir, "deleted.txt"), filepath.Join(s.dir, "second.policy"), filepath.Join(s.dir, "second.ekab")
	run("anna", 0, "Tenant "+tenant+": deleted", "tenant", "certificate", tenant, "--out", certificate)
	require.NoError(t, os.WriteFile(policy, []byte(run("anna", 0, tenant, "audit", "trust", "--tenant", tenant)), 0o600))
	run("anna", 0, "", "audit", "export", "--tenant", tenant, "--out", bundle)
	for _, args := range [][]string{{"audit", "certificate", certificate, "--trust", policy}, {"audit", "verify", bundle, "--trust", policy}} {
		o := gatehouse(t, args...)
		assert.Zero(t, o.code, "%v: exit code: %+v", args, o)
	}
	s.stop(t)
}
