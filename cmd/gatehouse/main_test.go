// Black box: the binary is built as the release is, but with a cache of inferences and waivers, and run as a user runs it.
// Commands that only call a node or read files run in the process of the test.
package main_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/cmd/gatehouse/internal/app"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/onnx/onnxtest"
	"gatehouse/engine/pack"
)

const (
	assets  = "../../build/assets/"
	samples = assets + "samples/"
	obama   = samples + "obama.jpg"
	obama2  = samples + "obama2.jpg"
	biden   = samples + "biden.jpg"
)

// TestMain creates these in a world-readable directory.
var (
	binary      string
	passport    string   // the picture of a specimen with the portrait of obama
	passportMRZ []string // its machine-readable lines
)

func TestMain(m *testing.M) {
	if err := errors.Join(
		os.Setenv("GATEHOUSE_ACCEPT_SPECIMENS", "1"),                // tests have no other documents; earlier releases refuse the flag
		os.Setenv("GATEHOUSE_TEST_WAIVERS", "specimens conditions"), // the nodes of this release stay live; see process.Waivers
	); err != nil {
		panic(err)
	}
	if root := os.Getenv(rootVariable); root != "" {
		execInRoot(root)
	}
	if dir := os.Getenv(isolatedVariable); dir != "" {
		binary, passport = filepath.Join(dir, "gatehouse"), filepath.Join(dir, "passport.png")
		os.Exit(m.Run())
	}
	dir, err := publicDir()
	if err == nil {
		err = prepareFixtures(dir)
	}
	code := 1
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
	} else {
		os.Unsetenv("GOGC") // The nodes run with their own setting.
		code = m.Run()
	}
	os.RemoveAll(dir)
	os.Exit(code)
}

func publicDir() (string, error) {
	dir, err := os.MkdirTemp("", "gatehouse-test-")
	if err != nil {
		return "", err
	}
	return dir, os.Chmod(dir, 0o755)
}

func prepareFixtures(dir string) error {
	binary, passport = filepath.Join(dir, "gatehouse"), filepath.Join(dir, "passport.png")
	for _, built := range []string{assets + "default.pack", "../internal/assets/built/sums.json"} {
		if _, err := os.Stat(built); err != nil {
			return fmt.Errorf("the assets are missing: run make assets (%w)", err)
		}
	}
	cache, err := enginetest.Inferences()
	if err != nil {
		return err
	}
	os.Setenv(onnxtest.Variable, string(cache))
	if err := build(binary, ""); err != nil {
		return err
	}
	// The dates on a specimen follow the calendar, and not every drawing is
	// read with certainty on every day: take the first that is.
	for seed := 1; seed <= 10; seed++ {
		drawn, err := exec.Command(binary, "specimen", "--portrait", obama, "--seed", strconv.Itoa(seed), "--out", passport, "--json").Output()
		if err != nil {
			return fmt.Errorf("gatehouse specimen: %w", err)
		}
		read, err := exec.Command(binary, "document", "read", "--no-text", passport, "--json").Output()
		if err != nil {
			return fmt.Errorf("gatehouse document read: %w", err)
		}
		var s struct{ Lines []string }
		var d struct{ MRZ struct{ Trusted bool } }
		if err := errors.Join(json.Unmarshal(drawn, &s), json.Unmarshal(read, &d)); err != nil {
			return err
		}
		if passportMRZ = s.Lines; d.MRZ.Trusted {
			return nil
		}
	}
	return errors.New("none of ten specimens is read with certainty")
}

// build builds the program as make does, under another release name if one is given. It trusts the tests'
// release key.
func build(to, release string, tags ...string) error {
	link := "-s -w -funcalign=16 -X main.releaseKeys=1," + releaseKey().public
	if release != "" {
		link += " -X main.version=" + release
	}
	kept := filepath.Join("../../build/test-programs", filepath.Base(to)) // go build does not link a program that is up to date
	tags = append(tags, "embed", "inferencecache", "waivers")
	c := exec.Command("go", "build", "-trimpath", "-tags", strings.Join(tags, ","), "-ldflags="+link, "-o", kept, ".")
	c.Env = append(os.Environ(), "GOGC=300") // as in cmd/tests/run.sh
	if out, err := c.CombinedOutput(); err != nil {
		return fmt.Errorf("go build: %w\n%s", err, out)
	}
	if out, err := exec.Command("cp", kept, to).CombinedOutput(); err != nil {
		return fmt.Errorf("copying the program: %w\n%s", err, out)
	}
	return nil
}

// nextVersion is the release name of nextRelease's program.
const nextVersion = "7.1.0"

// buildNextRelease runs only once, because each build links a whole node.
var buildNextRelease = sync.OnceValues(func() (string, error) {
	program := binary + "-next"
	return program, build(program, nextVersion, "killpoints")
})

// nextRelease returns a second build of the program, which has a later version and kill points.
func nextRelease(t *testing.T) string {
	t.Helper()
	program, err := buildNextRelease()
	require.NoError(t, err, "building the next release")
	return program
}

// commandResult is how a run of the binary ended.
type commandResult struct {
	code           int
	stdout, stderr string
}

// gatehouse runs a command line, in this process unless it needs the built program.
func gatehouse(t *testing.T, args ...string) commandResult {
	t.Helper()
	if len(args) > 0 && needsProcess(args) && !slices.Contains(args, "--help") {
		return run(t, command(t, args...))
	}
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Minute)
	defer cancel()
	var stdout, stderr strings.Builder
	code := app.Run(ctx, cli.Build{}, args, &stdout, &stderr)
	return commandResult{code, stdout.String(), stderr.String()}
}

// needsProcess reports whether a command line needs the built program: it
// loads the models, uses the version and the release keys, opens a data directory, or changes the
// state of its process.
func needsProcess(args []string) bool {
	if args[0] == "cluster" {
		return slices.Contains(args, "--data")
	}
	return slices.Contains([]string{
		"verify", "face", "document", "models", "specimen", "bench", "loadtest", "run", "data", "restore", "backup",
		"standby", "install", "uninstall", "doctor", "config", "bundle", "upgrade", "support-bundle", "version",
	}, args[0])
}

// command returns a command that is killed, and so fails its test, if it hangs.
func command(t *testing.T, args ...string) *exec.Cmd {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Minute)
	t.Cleanup(cancel)
	return exec.CommandContext(ctx, binary, args...)
}

func run(t *testing.T, c *exec.Cmd) commandResult {
	t.Helper()
	var out, errOut strings.Builder
	c.Stderr = &errOut
	if c.Stdout == nil {
		c.Stdout = &out
	}
	err := c.Run()
	if exit := (*exec.ExitError)(nil); err != nil && !errors.As(err, &exit) {
		t.Fatal(err)
	}
	return commandResult{c.ProcessState.ExitCode(), out.String(), errOut.String()}
}

// mustRun runs a command that must exit with 0 and print nothing on stderr.
func mustRun(t *testing.T, args ...string) string {
	t.Helper()
	o := gatehouse(t, args...)
	progress := regexp.MustCompile(`(?m)^\w+: \d+/\d+\n`) // appears only on a slow machine
	require.Zero(t, o.code, "gatehouse %q: exit code: %q", args, o.stderr)
	o.stderr = strings.ReplaceAll(o.stderr, "gatehouse: warning: "+pack.StarterWarning+"\n", "")
	o.stderr = strings.TrimSuffix(o.stderr, cli.TrialNotice)
	require.Empty(t, progress.ReplaceAllString(o.stderr, ""), "gatehouse %q: ReplaceAllString", args)
	return o.stdout
}

// decodeAll reads the JSON documents that a command printed, each as a T.
func decodeAll[T any](t *testing.T, stdout string) []T {
	t.Helper()
	var all []T
	for d := json.NewDecoder(strings.NewReader(stdout)); ; {
		var v T
		if err := d.Decode(&v); errors.Is(err, io.EOF) {
			return all
		} else if err != nil {
			t.Fatalf("%v in %q", err, stdout)
		}
		all = append(all, v)
	}
}

// decodeOne reads the only JSON document that a command printed.
func decodeOne[T any](t *testing.T, stdout string) T {
	t.Helper()
	all := decodeAll[T](t, stdout)
	if len(all) != 1 {
		t.Fatalf("%d JSON documents instead of one: %q", len(all), stdout)
	}
	return all[0]
}

// jsonObject is a JSON object with unparsed fields.
type jsonObject map[string]json.RawMessage

// assertFields checks that an object has these fields, none of them null.
func (o jsonObject) assertFields(t *testing.T, what string, names ...string) {
	t.Helper()
	for _, n := range names {
		v, ok := o[n]
		require.True(t, ok, "jsonObject[n]: %s, %q", what, n)
		assert.NotEqual(t, "null", string(v), "jsonObject[n]: %q", n)
	}
}

// decodeField decodes one field of an object.
func decodeField[T any](t *testing.T, o jsonObject, name string) T {
	t.Helper()
	var v T
	if err := json.Unmarshal(o[name], &v); err != nil {
		t.Fatalf("member %q: %v in %q", name, err, o[name])
	}
	return v
}

// problem is an error as JSON.
type problem struct {
	Title  string `json:"title"`
	Detail string `json:"detail"`
	File   string `json:"file"`
	Exit   int    `json:"exit_code"`
}

// assertProblem checks that a command with --json ended with a code, one sentence on
// stderr that holds all the words, and the same as a problem object.
func (o commandResult) assertProblem(t *testing.T, code int, file string, words ...string) {
	t.Helper()
	if o.code != code {
		t.Errorf("exit code %d, want %d", o.code, code)
	}
	o.assertErrorLine(t, words...)
	p := decodeOne[struct{ Error problem }](t, o.stdout).Error
	assert.NotEmpty(t, p.Title, "Title")
	assert.Equal(t, code, p.Exit, "Exit")
	assert.Equal(t, file, p.File, "File")
	assert.Contains(t, o.stderr, p.Detail)
	assert.NotEmpty(t, p.Detail, "Detail")
}

// assertErrorLine checks that stderr is one line that holds all the words.
func (o commandResult) assertErrorLine(t *testing.T, words ...string) {
	t.Helper()
	assert.Equal(t, 1, strings.Count(o.stderr, "\n"), "stderr is not one line: count of \\n")
	assert.Regexp(t, `^gatehouse`, o.stderr, "stderr is not one line")
	assert.Regexp(t, `\n$`, o.stderr, "stderr is not one line")
	for _, w := range words {
		if !strings.Contains(o.stderr, w) {
			t.Errorf("stderr lacks %q: %q", w, o.stderr)
		}
	}
}
