package app_test

import (
	"context"
	"crypto/sha256"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"gatehouse/cmd/gatehouse/internal/app"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/engine/gallery"
	"gatehouse/store/backup"
)

var update = flag.Bool("update", false, "rewrite the golden files in testdata")

// goldenFile returns the absolute path of a golden file, because the tests change their directory.
func goldenFile(t *testing.T, name string) string {
	path, err := filepath.Abs(filepath.Join("testdata", name))
	must(t, err)
	return path
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// compare checks got against a golden file, in which each entry starts with "$ ".
func compare(t *testing.T, file, got string) {
	t.Helper()
	if *update {
		must(t, os.WriteFile(file, []byte(got), 0o644))
	}
	want, err := os.ReadFile(file)
	must(t, err)
	if got == string(want) {
		return
	}
	is, was := strings.Split(got, "\n$ "), strings.Split(string(want), "\n$ ")
	for _, entry := range was {
		if !slices.Contains(is, entry) {
			t.Logf("was:\n$ %s", entry)
		}
	}
	for _, entry := range is {
		if !slices.Contains(was, entry) {
			t.Logf("is:\n$ %s", entry)
		}
	}
	t.Errorf("the command line differs from %s; if that is intended, run this test with -update", filepath.Base(file))
}

// isolate moves the test to an empty directory, in which there is no profile. It returns that directory.
func isolate(t *testing.T) string {
	dir := t.TempDir()
	t.Chdir(dir)
	t.Setenv("XDG_CONFIG_HOME", dir)
	for _, name := range []string{"GATEHOUSE_PROFILE", "GATEHOUSE_API_VERSION", "GATEHOUSE_ACCEPT_SPECIMENS"} {
		t.Setenv(name, "")
	}
	return dir
}

func digest(text string) string { return fmt.Sprintf("%.6x", sha256.Sum256([]byte(text))) }

// screen records what a command prints, and calls onWrite each time.
type screen struct {
	strings.Builder
	onWrite func()
}

func (s *screen) Write(b []byte) (int, error) {
	s.onWrite()
	return s.Builder.Write(b)
}

// transcribe runs a command, and returns its standard output, its standard error with "! " before each line,
// and its exit code unless that is 0. With interrupt, the command gets a Ctrl-C as soon as it prints anything.
func transcribe(t *testing.T, interrupt bool, args ...string) string {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	onWrite := func() {
		if interrupt {
			cancel()
		}
	}
	stdout, stderr := &screen{onWrite: onWrite}, &screen{onWrite: onWrite}
	code := app.Run(ctx, cli.Build{Version: "1.2.3"}, args, stdout, stderr)
	text := stdout.String()
	if text != "" && !strings.HasSuffix(text, "\n") {
		text += " (no newline)\n"
	}
	for line := range strings.Lines(stderr.String()) {
		text += "! " + line
	}
	if code != 0 {
		text += fmt.Sprintf("exit %d\n", code)
	}
	return text
}

// The golden file has a digest of each help text, because the texts themselves are in the source.
func TestGoldenHelp(t *testing.T) {
	var got strings.Builder
	add := func(args ...string) {
		text := strings.ReplaceAll(transcribe(t, false, args...), ": "+strings.Join(gallery.Kernels(), ", ")+" (default", ": KERNELS (default")
		fmt.Fprintf(&got, "$ %s: %s\n", strings.Join(args, " "), digest(text))
	}
	add("help")
	add("help", "--all")
	for _, commands := range app.Groups {
		for _, c := range commands {
			add(strings.Fields("help " + c.Name)...)
		}
	}
	compare(t, goldenFile(t, "help.golden"), got.String())
}

// confinement returns the flags that keep a command away from this machine's service and from the models,
// even if it fails to refuse its arguments.
func confinement(c *cli.Command) (args []string) {
	flags := c.AllFlags()
	if flags.Lookup("root") != nil && c.Name != "trust import" {
		args = append(args, "--root", "root")
	}
	if flags.Lookup("models") != nil {
		args = append(args, "--workers", "-1")
	}
	switch c.Name {
	case "install", "uninstall":
		args = append(args, "--dry-run")
	case "upgrade apply", "upgrade back", "upgrade status":
		args = append(args, "--data", "missing", "--restart", "false")
	case "doctor":
		args = append(args, "--config", "missing")
	}
	return args
}

// Every command runs without a profile, and with ever more arguments until it says that they are too many.
func TestGoldenArguments(t *testing.T) {
	file, dir := goldenFile(t, "arguments.golden"), isolate(t)
	// Without arguments, these print what depends on the machine, on the release or on chance.
	variable := []string{"install", "uninstall", "config check", "config show", "config example", "version", "licences", "models list",
		"specimen test", "backup secret"}
	var got strings.Builder
	for _, commands := range app.Groups {
		for _, c := range commands {
			before := ""
			for n := 0; n <= 4 && !strings.Contains(before, "but got"); n++ {
				if n == 0 && slices.Contains(variable, c.Name) || n == 1 && c.Name == "man" {
					continue
				}
				args := slices.Concat(strings.Fields(c.Name), []string{"a", "b", "c", "d"}[:n], confinement(&c))
				if text := transcribe(t, false, args...); text != before {
					fmt.Fprintf(&got, "$ %s\n%s", strings.Join(args, " "), text)
					before = text
				}
			}
		}
	}
	compare(t, file, strings.ReplaceAll(got.String(), dir, "DIR"))
}

// writeInputs fills a new working directory with a profile and the files that command names.
func writeInputs(t *testing.T, parent, command string, node *standIn) {
	dir, err := os.MkdirTemp(parent, "work")
	must(t, err)
	must(t, os.Chdir(dir)) // isolate restores the directory
	secret, err := backup.NewSecret(strings.NewReader(strings.Repeat("x", 64)))
	must(t, err)
	for name, text := range map[string]string{
		"text": "some text\n", "empty": "", "identity": "Anna Berg\n1974-08-12\nL898902C3\n", "photo.jpg": "\xff\xd8\xff\xe0 a picture",
		"secret": secret.Text(), "ca.pem": node.certificate(), "erasures": "sub_06c2t0e6o1qk5f3b2a1s9d8f7g\n",
		"profile": fmt.Sprintf(`{"server": %q, "ca": %q, "key": "key"}`, node.URL, node.certificate()),
	} {
		if name == "profile" || strings.Contains(command, name) {
			must(t, os.WriteFile(name, []byte(text), 0o600))
		}
	}
}

// unsteady matches what differs between two runs: an idempotency key, a multipart boundary, a working directory and a rate.
var unsteady = regexp.MustCompile(`\b[A-Z2-7]{26}\b|--[0-9a-f]{64}|\S*/work\d+|\d+/s\b`)

// The lines of answers.golden that start with "$ " are the test: to add a case, add such a line and run with -update.
// Below each are its requests and its output for full answers. If it has called the node, the output for minimal
// answers follows, and a digest of the output with --json. A line that ends in ^C is interrupted.
func TestGoldenAnswers(t *testing.T) {
	file, node := goldenFile(t, "answers.golden"), newStandIn(t)
	dir := isolate(t)
	t.Setenv("GATEHOUSE_PROFILE", "profile")
	script, err := os.ReadFile(file)
	must(t, err)
	var got strings.Builder
	for line := range strings.Lines(string(script)) {
		command, ok := strings.CutPrefix(strings.TrimSpace(line), "$ ")
		if !ok {
			continue
		}
		command, interrupt := strings.CutSuffix(command, " ^C")
		run := func(full bool, more ...string) (requests, output string) {
			writeInputs(t, dir, command, node)
			node.reset(full)
			output = transcribe(t, interrupt, append(strings.Fields(strings.ReplaceAll(command, "NODE_URL", node.URL)), more...)...)
			steady := func(s string) string {
				return unsteady.ReplaceAllString(strings.ReplaceAll(s, node.Listener.Addr().String(), "NODE"), "*")
			}
			return steady(node.requests()), steady(output)
		}
		requests, output := run(true)
		got.WriteString(line + requests + output)
		if requests != "" && !interrupt {
			_, minimal := run(false)
			_, json := run(true, "--json")
			fmt.Fprintf(&got, "-- minimal\n%s-- json %s\n", minimal, digest(json))
		}
	}
	compare(t, file, got.String())
}
