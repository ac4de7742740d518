package main_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/testport"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// The newest pieces are damaged when the old site is lost. The standby's own process becomes the node.
func TestStandbyCommands(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	s := startNode(t)
	data, keys, dir := t.TempDir(), t.TempDir(), filepath.Join(t.TempDir(), "standby")
	s.createClient(t, "first", "platform_admin")
	s.createClient(t, "second", "platform_admin")
	secret := s.secretFile(t, "secret", gatehouse(t, "backup", "secret").stdout)
	s.runAs(t, "admin", "backup", "enable", "--to", data, "--keys-to", keys, "--secret-file", secret).requireSuccess(t)
	s.runAs(t, "admin", "backup", "now").requireSuccess(t)
	expect := func(code int, word string, args ...string) {
		t.Helper()
		o := gatehouse(t, args...)
		require.Equal(t, code, o.code, "%q: exit code: %+v", args, o)
		require.Contains(t, o.stdout+o.stderr, word, "%q", args)
	}
	expect(12, "standby init", "standby", "--data", dir)
	expect(0, "Start it", "standby", "init", "--from", data, "--keys-from", keys, "--secret-file", secret, "--data", dir)
	expect(5, "no standby is running", "standby", "status", "--data", dir)
	expect(12, "belongs to a standby", "data", "check", "--data", dir)

	pieces := func() []string {
		parts, _ := filepath.Glob(filepath.Join(data, "log", "*", "*", "*"))
		copies, _ := filepath.Glob(filepath.Join(data, "state", "*", "*"))
		return append(parts, copies...)
	}
	good := pieces()
	s.createClient(t, "late", "operator")
	s.runAs(t, "admin", "backup", "now").requireSuccess(t)
	s.stop(t)
	for _, path := range pieces() {
		if !slices.Contains(good, path) {
			require.NoError(t, os.Truncate(path, 60))
		}
	}

	address := testport.Reserve(t)
	var log lockedBuffer
	standby := command(t, "standby", "--data", dir, "--listen", address)
	standby.Stdout, standby.Stderr = &log, &log
	require.NoError(t, standby.Start())
	defer func() {
		standby.Process.Signal(syscall.SIGTERM)
		assert.NoError(t, standby.Wait())
	}()
	testwait.Until(t, func() bool {
		return strings.Contains(gatehouse(t, "standby", "status", "--data", dir).stdout, "damaged")
	}, log.String)
	expect(1, "'gatehouse standby status --data", "doctor", "--config", saveFile(t, "standby.yaml", []byte("data: "+dir+"\nlisten: "+address+"\n")))
	expect(4, "two platform administrators", "standby", "promote", "--data", dir)
	expect(2, "--old-site", "standby", "approve", "--data", dir, "--profile", s.profile("first"))
	expect(0, "A second", "standby", "approve", "--data", dir, "--old-site", "isolated", "--profile", s.profile("first"))
	expect(0, "Next", "standby", "approve", "--data", dir, "--old-site", "isolated", "--key-file", s.secretFile(t, "key", s.key(t, "second")))
	expect(1, "--accept-loss", "standby", "promote", "--data", dir)
	expect(0, "LOST: the backup had entries", "standby", "promote", "--data", dir, "--accept-loss")
	testwait.Until(t, func() bool {
		o := gatehouse(t, "client", "list", "--profile", s.profile("admin"), "--server", "https://"+address, "--ca", filepath.Join(dir, "tls", "cert.pem"))
		return o.code == 0 && strings.Contains(o.stdout, "second")
	}, log.String)
	expect(0, "A fence is in the backup", "standby", "status", "--data", dir)

	expect(15, "stopped for good", "run", "--data", s.Data, "--listen", "127.0.0.1:0")
	expect(0, "client.create", "standby", "lost", "--data", s.Data)
}
