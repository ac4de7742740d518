package main_test

import (
	"flag"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/testtier"
)

func TestHelp(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		args string
		says []string
	}{
		{"", []string{"verify, pilot, face, document", "help --all", "Exit codes: 0"}},
		{"help --all", []string{"verify", "face inspect", "face compare", "face embed", "document read", "models list",
			"models verify", "specimen", "version", "licences", "Exit codes: 0"}},
		{"help", []string{"Usage: gatehouse COMMAND", "3 an input was refused"}},
		{"--help", []string{"Usage: gatehouse COMMAND"}},
		{"-h", []string{"Usage: gatehouse COMMAND"}},
		{"help verify", []string{"Usage: gatehouse verify", "--document FILE", "--selfie FILE", "--frame FILE", "--json", "--device"}},
		{"verify --help", []string{"Usage: gatehouse verify", "--document FILE"}},
		{"face embed -h", []string{"Usage: gatehouse face embed"}},
		{"help document read", []string{"--no-text", "TD1"}},
		{"help specimen", []string{"--portrait FILE", "--seed N"}},
		{"models list --help", []string{"licence"}},
	} {
		out := mustRun(t, strings.Fields(c.args)...)
		for _, w := range c.says {
			if !strings.Contains(out, w) {
				t.Errorf("gatehouse %s: lacks %q: %q", c.args, w, out)
			}
		}
	}
}

var recordFlags = flag.Bool("released", false, "write down this release's commands and flags: from now on scripts use them")

// listFlags returns the flags of all commands, from their manual pages.
func listFlags(t *testing.T) (all []string) {
	for _, c := range regexp.MustCompile(`(?m)^  ([a-z][a-z0-9 -]*)  `).FindAllStringSubmatch(mustRun(t, "help", "--all"), -1) {
		command := strings.TrimSpace(c[1])
		all = append(all, command)
		for _, f := range regexp.MustCompile(`(?m)^  (--\S+)( [A-Z])?`).FindAllStringSubmatch(mustRun(t, append([]string{"help"}, words(command)...)...), -1) {
			line := command + " " + f[1]
			if f[2] != "" {
				line += " VALUE"
			}
			all = append(all, line)
		}
	}
	return all
}

// Scripts for earlier releases keep working: every command and flag still exists, and takes a value if it did
// before.
func TestFlagsOfTheReleases(t *testing.T) {
	t.Parallel()
	now := listFlags(t)
	if *recordFlags {
		version := decodeOne[struct{ Version string }](t, mustRun(t, "version", "--json")).Version
		writeFile(t, "testdata/flags."+version, []byte(strings.Join(now, "\n")+"\n"))
	}
	files, err := filepath.Glob("testdata/flags.*")
	require.NoError(t, err)
	require.NotEmpty(t, files, "files")
	for _, file := range files {
		for line := range strings.Lines(string(readFile(t, file))) {
			if line = strings.TrimSpace(line); !slices.Contains(now, line) && !isRetiredFlag(t, line) {
				t.Errorf("%s: '%s' is gone, or was changed", file, line)
			}
		}
	}
}

// isRetiredFlag reports whether a command still takes a flag that its help leaves out.
func isRetiredFlag(t *testing.T, line string) bool {
	if !strings.Contains(line, " --") {
		return false
	}
	return gatehouse(t, append(words(strings.Replace(line, "VALUE", "2", 1)), "--help")...).code == 0 &&
		gatehouse(t, append(words(line), "--no-such-flag", "--help")...).code != 0
}

func TestWrongUsage(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	for _, c := range []struct{ args, says string }{
		{"frobnicate", "'frobnicate'"},
		{"--frobnicate", "'--frobnicate'"},
		{"help frobnicate", "'frobnicate'"},
		{"face frobnicate", "face inspect, face compare, face embed"},
		{"face inspct x.jpg", "did you mean 'face inspect'"},
		{"face inspect", "at least one file"},
		{"face compare one.jpg", "two files"},
		{"face compare 1.jpg 2.jpg 3.jpg", "two files"},
		{"face inspect --frobnicate x.jpg", "-frobnicate"},
		{"face inspect --workers many x.jpg", "many"},
		{"face inspect --device foo " + obama, `"foo"`},
		{"face inspect --device cuda:0 " + obama, "--runtime"},
		{"document read", "at least one file"},
		{"verify", "--selfie FILE"},
		{"verify --document x.jpg", "--selfie FILE"},
		{"verify --document x.jpg --selfie y.jpg z.jpg", "--selfie FILE"},
		{"models list x", "--models"},
		{"models verify x", "--models"},
		{"version x", "no arguments"},
		{"licences x", "no arguments"},
		{"specimen", "--portrait FILE"},
		{"specimen --portrait x.jpg --out y.gif", ".png"},
		{"specimen --portrait x.jpg --out y.png --format td9", `"td9"`},
		{"specimen --portrait x.jpg --out y.png --seed -1", "-1"},
	} {
		t.Run(c.args, func(t *testing.T) {
			o := gatehouse(t, strings.Fields(c.args)...)
			assert.Equal(t, 2, o.code, "exit code: %q", o.stdout)
			assert.Empty(t, o.stdout, "stdout")
			o.assertErrorLine(t, c.says, "gatehouse help")
		})
	}
	gatehouse(t, "verify", "--json").assertProblem(t, 2, "", "--selfie FILE")
	gatehouse(t, "face", "inspect", "--json", "--frobnicate").assertProblem(t, 2, "", "-frobnicate")
}

func TestFlagsAfterArguments(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	before := mustRun(t, "face", "compare", "--json", obama, obama2)
	for _, args := range [][]string{
		{"face", "compare", obama, "--json", obama2}, {"face", "compare", obama, obama2, "--json"},
		{"face", "compare", "--json", "--", obama, obama2}, {"face", "compare", "--json", "--workers=1", obama, obama2, "--device", "cpu"},
	} {
		if after := mustRun(t, args...); after != before {
			t.Errorf("%q: %q, want %q", args, after, before)
		}
	}
	gatehouse(t, "face", "inspect", "--json", "--", "--json").assertProblem(t, 3, "--json", "check the path")
}

// A failure with valid inputs exits with 1 and prints the cause and the remedy.
func TestFailures(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	garbage := saveFile(t, "garbage.pack", []byte(strings.Repeat("gatehouse", 1000)))
	missing, empty := filepath.Join(t.TempDir(), "missing.pack"), t.TempDir()
	for _, c := range []struct {
		args []string
		says []string
	}{
		{[]string{"face", "inspect", obama, "--models", missing}, []string{missing, "--models"}},
		{[]string{"models", "list", "--models", garbage}, []string{garbage, "--models"}},
		{[]string{"models", "verify", "--models", empty}, []string{empty, "pack.json", "--models"}},
		{[]string{"specimen", "--portrait", obama, "--out", "/nowhere/x.png"}, []string{"/nowhere/x.png", "an existing directory"}},
		{[]string{"specimen", "--portrait", obama, "--out", "/proc/x.png"}, []string{"/proc/x.png", "an existing directory"}},
	} {
		t.Run(strings.Join(c.args, " "), func(t *testing.T) {
			gatehouse(t, append(c.args, "--json")...).assertProblem(t, 1, "", c.says...)
		})
	}
}

// A specimen is written whole or not at all.
func TestNothingIsLeftBehind(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	dir := t.TempDir()
	taken := filepath.Join(dir, "taken.png")
	require.NoError(t, os.Mkdir(taken, 0o755))
	gatehouse(t, "specimen", "--portrait", obama, "--out", taken, "--json").assertProblem(t, 1, "", taken)
	gatehouse(t, "specimen", "--portrait", obama, "--out", filepath.Join(dir, "missing", "x.png"), "--json").assertProblem(t, 1, "", "missing/x.png")
	left, err := os.ReadDir(dir)
	require.NoError(t, err, "left behind")
	assert.Len(t, left, 1, "left behind: left")
}
