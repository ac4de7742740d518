package main_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/testtier"
)

// Installing into an image works as for an administrator, with the system's own tools.
func TestInstallIntoAnImage(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	for _, tool := range []string{"systemctl", "systemd-sysusers"} {
		if _, err := exec.LookPath(tool); err != nil || os.Getuid() != 0 {
			t.Skip("it needs systemd's tools, and root")
		}
	}
	type installed struct{ Steps []string }
	root := t.TempDir()
	install := []string{"install", "--root", root, "--json", "--name", "idv.bank.example", "--queue", "7"}
	would := decodeOne[installed](t, mustRun(t, append(install, "--dry-run")...)).Steps
	left, err := os.ReadDir(root)
	require.GreaterOrEqual(t, len(would), 8, "length of would")
	require.NoError(t, err)
	require.Empty(t, left, "left")
	did := decodeOne[installed](t, mustRun(t, install...)).Steps
	assert.Equal(t, would, did, "did %q, and not %q", did, would)
	if again := decodeOne[installed](t, mustRun(t, install...)).Steps; len(again) > 0 {
		t.Errorf("again: %q", again)
	}
	config := filepath.Join(root, "etc/gatehouse/gatehouse.yaml")
	mustRun(t, "config", "check", config)
	b, err := os.ReadFile(config)
	for _, line := range []string{"data: /var/lib/gatehouse", "name:\n  - idv.bank.example", "queue: 7", "listen: 0.0.0.0:8443", "#stall: TIME"} {
		require.NoError(t, err, "%q is not in the configuration", line)
		assert.Contains(t, string(b), "\n"+line+"\n", "%q is not in the configuration", line)
	}
	if same, err := exec.Command("cmp", binary, filepath.Join(root, "opt/gatehouse/current/bin/gatehouse")).CombinedOutput(); err != nil {
		t.Errorf("the release is another file: %s", same)
	}
	gatehouse(t, "install", "--root", root, "--json", "--queue", "8").assertProblem(t, 2, "", "already exists", "--queue")

	gone := decodeOne[installed](t, mustRun(t, "uninstall", "--root", root, "--json")).Steps
	_, err = os.Stat(config)
	require.NoError(t, err, "removed %q; the configuration", gone)
	assert.GreaterOrEqual(t, len(gone), 4, "removed %q; the configuration: length of gone", gone)
}

func TestDoctor(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	dir := t.TempDir()
	file := saveFile(t, "gatehouse.yaml", []byte("data: "+dir+"\nlisten: 127.0.0.1:0\n"))
	type checks struct {
		Checks []struct{ Name, Verdict, Found, Remedy string }
	}
	o := gatehouse(t, "doctor", "--config", file, "--json")
	failed := false
	var names []string
	for _, c := range decodeOne[checks](t, o.stdout).Checks {
		names = append(names, c.Name)
		failed = failed || c.Verdict == "fail"
		assert.NotEmpty(t, c.Found, "Found")
		assert.Equal(t, c.Remedy == "", c.Verdict == "pass", "Verdict == pass: %+v", c)
	}
	assert.Equal(t, o.code == 1, failed, "failed: %d", o.code)
	assert.Contains(t, names, "disk speed")
	assert.Contains(t, names, "port 0")

	// A GPU and a pack that are not configured yet can be named.
	o = gatehouse(t, "doctor", "--config", file, "--device", "cuda:0", "--runtime", file, "--json")
	assert.Equal(t, 1, o.code, "exit code: %+v", o)
	assert.Contains(t, o.stdout, "GPU driver")
	assert.Contains(t, o.stdout, "this is not a CUDA pack")
	gatehouse(t, "doctor", "--device", "gpu", "--json").assertProblem(t, 2, "", "unknown device")

	// For a running node, it reports the node's own information.
	s := startNode(t)
	o = gatehouse(t, "doctor", "--config", saveFile(t, "running.yaml", []byte("data: "+s.Data+"\nlisten: "+strings.TrimPrefix(s.Address, "https://")+"\n")),
		"--profile", s.profile("admin"), "--json")
	found := map[string]string{}
	for _, c := range decodeOne[checks](t, o.stdout).Checks {
		found[c.Name] = c.Verdict
	}
	assert.Equal(t, "pass", found["node: read"], "found[node: read]: %s", o.stderr)
	assert.Equal(t, "pass", found["cluster"], "found[cluster]")
}

// The flags of the restore are no settings of the node, and must reach the installer as they are.
func TestInstallRestoreNamesAMissingFolder(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	if _, err := os.Stat("/etc/gatehouse"); err == nil {
		t.Skip("this server has an installation of its own")
	}
	gatehouse(t, "install", "--dry-run", "--json", "--listen", "127.0.0.1:0", "--restore", "--from", "/mnt/no-such-backup", "--keys-from", "/mnt/no-such-keys").
		assertProblem(t, 1, "", "/mnt/no-such-backup", "mounted")
}

func TestInstallRestoreRefusesWrongUsage(t *testing.T) {
	t.Parallel()
	for want, args := range map[string]string{
		"--until needs --restore": "--until 2026-01-01T00:00:00Z",
		"--keys-from":             "--restore --from /mnt/b",
		"cannot be combined":      "--restore --from /mnt/b --keys-from /mnt/k --join ghj1.x",
		"--approved-by":           "--restore --from /mnt/b --keys-from /mnt/k --approved-by a/b",
	} {
		gatehouse(t, append([]string{"install", "--dry-run", "--json"}, strings.Fields(args)...)...).assertProblem(t, 2, "", want)
	}
}

func TestInstallRefusesWrongUsageForTheBackup(t *testing.T) {
	t.Parallel()
	for want, args := range map[string]string{
		"--days needs --prune": "--days 10",
		"at least 3":           "--prune --from /mnt/b --keys-from /mnt/k --days 0",
		"--keys-from":          "--prune --from /mnt/b",
		"installs no node":     "--prune --from /mnt/b --keys-from /mnt/k --join ghj1.x",
		"--store-credentials":  "--prune --from https://localhost/b --keys-from /mnt/k",
	} {
		gatehouse(t, append([]string{"install", "--dry-run", "--json"}, strings.Fields(args)...)...).assertProblem(t, 2, "", want)
	}
}
