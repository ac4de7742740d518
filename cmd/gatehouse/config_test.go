package main_test

import (
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/testtier"
)

// The example lists every node flag, and is valid.
func TestConfigExample(t *testing.T) {
	t.Parallel()
	example := mustRun(t, "config", "example")
	flags := regexp.MustCompile(`(?m)^  --([a-z0-9-]+)`).FindAllStringSubmatch(mustRun(t, "help", "run"), -1)
	if len(flags) < 20 {
		t.Fatalf("flags %q", flags)
	}
	for _, f := range flags {
		ofTheCommand := f[1] == "json" || f[1] == "jsonl" || f[1] == "config"
		if strings.Contains(example, "\n#"+f[1]+":") == ofTheCommand {
			t.Errorf("--%s: in the example %v", f[1], !ofTheCommand)
		}
	}
	used := strings.NewReplacer("#data: DIR", "data: /var/lib/gatehouse", "#name:\n#  - NAME", "name:\n  - idv.bank.example",
		"#reserve:", "reserve:").Replace(example)
	file := saveFile(t, "gatehouse.yaml", []byte(used))
	mustRun(t, "config", "check", file, "--syntax-only")
	shown := decodeOne[map[string]struct {
		Values []string
		From   string
	}](t, mustRun(t, "config", "show", file, "--json"))
	s := shown["name"]
	require.Len(t, s.Values, 1, "name: Values")
	assert.Equal(t, "idv.bank.example", s.Values[0], "name: Values[0]")
	assert.Equal(t, "file", s.From, "name: From")
	s = shown["listen"]
	require.Len(t, s.Values, 1, "listen: Values")
	assert.Equal(t, "127.0.0.1:8443", s.Values[0], "listen: Values[0]")
	assert.Equal(t, "default", s.From, "listen: From")
}

// All errors are reported together, each with its location.
func TestConfigMistakes(t *testing.T) {
	t.Parallel()
	type mistake struct {
		Line, Column int
		Key, Detail  string
	}
	for _, c := range []struct {
		name, text string
		want       []mistake
	}{
		{"many", "lisen: 0.0.0.0:8443\nstall: 4\nqueue: many\nstall: 5s\nkey: rel.pem\nlisten: 8443\npeer: 0.0.0.0:8444\nname: [a, {b: " +
			"1}]\nforward:\n  - http://siem\nlog-level: loud\nreserve:\napplicant-days: 1000\n", []mistake{
			{0, 0, "data", "missing"},
			{1, 1, "lisen", `did you mean "listen"`},
			{2, 8, "stall", "4s"},
			{3, 8, "queue", "whole number"},
			{4, 1, "stall", "line 2"},
			{5, 6, "key", "absolute"},
			{6, 9, "listen", "0.0.0.0:8443"},
			{7, 7, "peer", "HOST:PORT"},
			{8, 11, "name", "single value"},
			{10, 5, "forward", "syslog+tls://"},
			{11, 12, "log-level", "debug"},
			{12, 9, "reserve", "no value"},
			{13, 17, "applicant-days", "365"},
		}},
		{"no YAML", "data: /x\nlisten: [::]:8443\n", []mistake{{2, 13, "", "quotes"}}},
		{"no keys", "- data\n", []mistake{{1, 1, "", "key: value"}}},
		{"two documents", "data: /x\n---\ndata: /y\n", []mistake{{2, 1, "", "---"}}},
		{"empty", "# nothing\n", []mistake{{0, 0, "data", "missing"}}},
	} {
		t.Run(c.name, func(t *testing.T) {
			file := saveFile(t, "gatehouse.yaml", []byte(c.text))
			for _, args := range [][]string{{"config", "check", file}, {"run", "--config", file}} {
				o := gatehouse(t, append(args, "--json")...)
				got := decodeOne[struct {
					Error struct {
						problem
						Mistakes []mistake
					}
				}](t, o.stdout).Error
				require.Equal(t, 2, o.code, "%q: exit code: %q", args, o.stderr)
				require.Equal(t, 2, got.Exit, "%q: Exit", args)
				require.Len(t, got.Mistakes, len(c.want), "%q: Mistakes", args)
				require.Equal(t, len(c.want), strings.Count(o.stderr, "\n"), "%q: count of \\n", args)
				for i, w := range c.want {
					m := got.Mistakes[i]
					assert.Equal(t, w.Line, m.Line, "Line")
					assert.Equal(t, w.Column, m.Column, "Column")
					assert.Equal(t, w.Key, m.Key, "Key")
					assert.Contains(t, m.Detail, w.Detail)
					assert.Contains(t, o.stderr, m.Detail)
				}
			}
		})
	}
	gatehouse(t, "config", "check", filepath.Join(t.TempDir(), "none.yaml"), "--json").assertProblem(t, 2, "", "does not exist", "config example")
}

// The node notifies the service manager when it is ready and when it stops. Flags override the file, whose
// address belongs to another machine.
func TestServiceOfAConfigurationFile(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	dir := t.TempDir()
	manager, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: filepath.Join(dir, "notify"), Net: "unixgram"})
	require.NoError(t, err)
	defer manager.Close()
	file := saveFile(t, "gatehouse.yaml", []byte("data: "+dir+"/data\nlisten: 203.0.113.7:8443\nlog-level: error\n"))
	c := command(t, "run", "--config", file, "--listen", "127.0.0.1:0", "--json")
	c.Env = append(os.Environ(), "NOTIFY_SOCKET="+manager.LocalAddr().String())
	c.Stdout, c.Stderr = io.Discard, os.Stderr
	require.NoError(t, c.Start())
	said := func(words ...string) {
		t.Helper()
		b := make([]byte, 4096)
		// Only a node that hangs needs so long.
		require.NoError(t, manager.SetReadDeadline(time.Now().Add(5*time.Minute)))
		n, err := manager.Read(b)
		for _, w := range words {
			require.NoError(t, err)
			require.Contains(t, string(b[:n]), w)
		}
	}
	said("READY=1\n", "STATUS=serves https://127.0.0.1:")
	require.NoError(t, errors.Join(c.Process.Signal(syscall.SIGHUP), c.Process.Signal(syscall.SIGTERM)))
	said("STOPPING=1")
	assert.NoError(t, c.Wait())
}
