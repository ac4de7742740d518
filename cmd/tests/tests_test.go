package main

import (
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// module writes a module whose packages each have one test file, and returns its directory.
func module(t *testing.T, packages map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	write := func(name, text string) {
		name = filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(name), 0o755), os.WriteFile(name, []byte(text), 0o644)); err != nil {
			t.Fatal(err)
		}
	}
	write("go.mod", "module m\n\ngo 1.26\n")
	for name, source := range packages {
		write(name+"/a_test.go", "package a\nimport \"testing\"\n"+source)
	}
	return dir
}

func TestReport(t *testing.T) {
	run := exec.CommandContext(t.Context(), "go", "test", "-json", "-vet=off", "./...")
	run.Dir = module(t, map[string]string{
		"good": `func TestGood(t *testing.T) { t.Log("chatter"); t.Run("part", func(*testing.T) {}) }
			func TestSkipped(t *testing.T) { t.Skip() }
			func TestTier(t *testing.T) { t.Log("chatter"); t.Skip("left to make chaos") }
			func TestReplay(t *testing.T) { t.Run("old", func(t *testing.T) { t.Parallel(); t.Log("left to chance"); t.Skip("no\nhistory") }) }`,
		"bad":    `func TestBad(t *testing.T) { t.Run("part", func(t *testing.T) { t.Error("the cause") }) }`,
		"dying":  `func TestDying(t *testing.T) { go panic("in the background"); select {} }`,
		"broken": `func TestBroken(t *testing.T) { missing() }`,
	})
	events, _ := run.Output()

	var out strings.Builder
	if err := report(&out, strings.NewReader(string(events)), nil); !errors.Is(err, errFailed) {
		t.Errorf("the report ends with %v", err)
	}
	for _, want := range []string{"ok  \tm/good", "the cause", "FAILED m/bad TestBad\n",
		"in the background", "FAILED m/dying", "undefined: missing", "FAILED m/broken\n",
		"NOT RUN: m/good TestReplay/old: no history\n", "NOT RUN: m/good TestSkipped: it gives no reason\n"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("the report lacks %q", want)
		}
	}
	if strings.Contains(out.String(), "chatter") || !strings.HasSuffix(out.String(), "\n1 passed, 3 failed, 2 not run, 1 left to other tiers\n") || t.Failed() {
		t.Errorf("the report is:\n%s", &out)
	}
}

func TestRunThatIsCutOffFails(t *testing.T) {
	const passed = `{"Action":"pass","Package":"a","Test":"TestA"}` + "\n"
	for events, want := range map[string]error{"": errFailed, passed: errFailed, passed + `{"Action":"pass","Package":"a"}`: nil} {
		if err := report(new(strings.Builder), strings.NewReader(events), nil); err != want {
			t.Errorf("%q: %v, want %v", events, err, want)
		}
	}
}

func TestCostGoesToTheRunningTest(t *testing.T) {
	const output = "\x16=== RUN   TestA\n=== PAUSE TestA\n=== RUN   TestB\n=== RUN   TestB/part\n=== CONT  TestA\nPASS\n"
	var spent cost
	costs := attribute(strings.NewReader(output), func() cost {
		spent = cost{spent.CPU + 1, spent.Wall + 2}
		return spent
	})
	assert.Equal(t, map[string]cost{"": {1, 2}, "TestA": {2, 4}, "TestB": {1, 2}}, costs, "costs by test")
}

func TestTimes(t *testing.T) {
	const metered = `{"Dir":"/m/a","Tests":{"TestWaiting":{"CPU":1,"Wall":9},"TestComputing":{"CPU":3,"Wall":2}}}`
	var out strings.Builder
	require.NoError(t, printTimes(&out, strings.NewReader(metered), "/m"))
	assert.Contains(t, out.String(), "   4.0 s   11.0 s  a\n")
	assert.Contains(t, out.String(), "   3.0 s    2.0 s  a TestComputing\n   1.0 s    9.0 s  a TestWaiting\n")
	assert.Contains(t, out.String(), "\n4 s of CPU time in all")
}

func TestFullTierFollowsHelpers(t *testing.T) {
	t.Chdir(module(t, map[string]string{
		"marked": `func TestPlain(t *testing.T) {}
			func TestMarked(t *testing.T) { testtier.Full(t) }
			func TestByHelper(t *testing.T) { world{}.fill() }
			func (world) fill() { _ = rows() }
			var rows = func() bool { return testing.Short() }`,
	}))
	tests, err := fullTierTests("marked")
	require.NoError(t, err)
	assert.ElementsMatch(t, []string{"TestByHelper", "TestMarked"}, tests, "tests of the full tier")
}

func TestEachFullTestRunsWholeOnce(t *testing.T) {
	const source = `func TestQuick(t *testing.T) { testtier.Sequential(t) }
		func TestRaced(t *testing.T) { testtier.Full(t); _ = testtier.Sweep(1, 2) }
		func TestSkipped(t *testing.T) { testtier.Full(t); testtier.Sequential(t) }
		func TestShortened(t *testing.T) { _ = testing.Short() }
		func TestReduced(t *testing.T) { testtier.Full(t); _ = small }
		func TestMain(m *testing.M) { _ = small }
		const small = testtier.RaceDetector`
	t.Chdir(module(t, map[string]string{"raced": source, "race": source}))
	t.Setenv(racedVariable, "other\nraced")
	for dir, want := range map[string][]string{
		"raced": {"TestSkipped", "TestShortened", "TestReduced"},
		"race":  {"TestSkipped", "TestShortened", "TestReduced", "TestRaced"},
	} {
		tests, err := fullTierTests(dir)
		require.NoError(t, err)
		assert.ElementsMatch(t, want, tests, "tests of %s that run without the detector", dir)
	}
	sweeps, err := sweepTests("raced")
	require.NoError(t, err)
	assert.Equal(t, []string{"TestRaced"}, sweeps, "sweeps")
}

func TestReportShowsProgressWhileCompiling(t *testing.T) {
	output, goTest := io.Pipe()
	ticks := make(chan time.Time)
	go func() {
		ticks <- time.Now()
		goTest.Close()
	}()
	var out strings.Builder
	assert.ErrorIs(t, report(&out, output, ticks), errFailed)
	assert.Contains(t, out.String(), "0 tests so far; waiting for the compiler")
}
