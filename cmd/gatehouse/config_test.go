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

	"gatehouse/store/testtier"
)

// The example lists every node flag, and is valid.
func TestConfigExample(t *testing.T) {
	t.Parallel()
	example := mustRun(t, "config", "example")
	flags := regexp.MustCompile(`(?m)^  --([a-z-]+)`).FindAllStringSubmatch(mustRun(t, "help", "run"), -1)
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
	if s := shown["name"]; len(s.Values) != 1 || s.Values[0] != "idv.bank.example" || s.From != "file" {
		t.Errorf("name: %+v", s)
	}
	if s := shown["listen"]; len(s.Values) != 1 || s.Values[0] != "127.0.0.1:8443" || s.From != "default" {
		t.Errorf("listen: %+v", s)
	}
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
				if o.code != 2 || got.Exit != 2 || len(got.Mistakes) != len(c.want) || strings.Count(o.stderr, "\n") != len(c.want) {
					t.Fatalf("%q: exit code %d, %q", args, o.code, o.stderr)
				}
				for i, w := range c.want {
					m := got.Mistakes[i]
					if m.Line != w.Line || m.Column != w.Column || m.Key != w.Key || !strings.Contains(m.Detail, w.Detail) ||
						!strings.Contains(o.stderr, m.Detail) {
						t.Errorf("%+v, want %+v", m, w)
					}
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
	if err != nil {
		t.Fatal(err)
	}
	defer manager.Close()
	file := saveFile(t, "gatehouse.yaml", []byte("data: "+dir+"/data\nlisten: 203.0.113.7:8443\nlog-level: error\n"))
	c := command(t, "run", "--config", file, "--listen", "127.0.0.1:0", "--json")
	c.Env = append(os.Environ(), "NOTIFY_SOCKET="+manager.LocalAddr().String())
	c.Stdout, c.Stderr = io.Discard, os.Stderr
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	said := func(words ...string) {
		t.Helper()
		b := make([]byte, 4096)
		// Only a node that hangs needs so long.
		if err := manager.SetReadDeadline(time.Now().Add(5 * time.Minute)); err != nil {
			t.Fatal(err)
		}
		n, err := manager.Read(b)
		for _, w := range words {
			if err != nil || !strings.Contains(string(b[:n]), w) {
				t.Fatalf("the manager was told %q, %v; want %q", b[:n], err, w)
			}
		}
	}
	said("READY=1\n", "STATUS=serves https://127.0.0.1:")
	if err := errors.Join(c.Process.Signal(syscall.SIGHUP), c.Process.Signal(syscall.SIGTERM)); err != nil {
		t.Fatal(err)
	}
	said("STOPPING=1")
	if err := c.Wait(); err != nil {
		t.Error(err)
	}
}
