package main

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/testwait"
)

// checkedRepository has three targets, each of which notes that it runs. The second also runs the script build/second.
type checkedRepository struct {
	*testing.T
	check
	printed strings.Builder
}

func newCheckedRepository(t *testing.T) *checkedRepository {
	r, root := &checkedRepository{T: t}, t.TempDir()
	r.check = check{root: root, results: filepath.Join(root, "build"), targets: []string{"first", "second", "third"}, out: &r.printed}
	r.write("Makefile", "first second third:\n\techo $@ >>build/ran\n\ttest $@ != second || sh build/second\n")
	r.write(".gitignore", "build\n")
	r.write("build/second", "")
	r.commit()
	return r
}

func (r *checkedRepository) write(name, text string) {
	name = filepath.Join(r.root, name)
	require.NoError(r, os.MkdirAll(filepath.Dir(name), 0o755))
	require.NoError(r, os.WriteFile(name, []byte(text), 0o644))
}

const commitScript = "git init -q && git add . && git -c user.name=test -c user.email=test@bank.example commit -q --no-gpg-sign --allow-empty -m change"

func (r *checkedRepository) commit() {
	_, err := output("sh", "-c", `cd "$0" && `+commitScript, r.root)
	require.NoError(r, err)
}

// requireRun runs the check, requires that exactly the wanted targets run, and returns its error.
func (r *checkedRepository) requireRun(ctx context.Context, want string, only ...string) error {
	r.Helper()
	r.write("build/ran", "")
	r.printed.Reset()
	failure := r.run(ctx, only)
	ran, err := os.ReadFile(filepath.Join(r.results, "ran"))
	require.NoError(r, err)
	require.Equal(r, strings.Fields(want), strings.Fields(string(ran)), "the targets that ran")
	return failure
}

func TestCheckRepeatsOnlyWhatHasNotPassed(t *testing.T) {
	r, ctx := newCheckedRepository(t), t.Context()
	r.write("build/second", "exit 1")
	assert.Error(t, r.requireRun(ctx, "first second third"), "a check with a failure")
	assert.Regexp(t, `second .* FAILED`, r.printed.String(), "the table")
	r.write("build/second", "")
	assert.NoError(t, r.requireRun(ctx, "second"), "the check after the repair")

	r.commit()
	assert.NoError(t, r.requireRun(ctx, "third", "third"), "one target after a late fix")
	assert.Equal(t, 2, strings.Count(r.printed.String(), "not repeated"), "targets that passed on the earlier commit")
	assert.NoError(t, r.requireRun(ctx, "first second"), "the rest after a late fix")
}

func TestCheckContinuesAfterAnInterruption(t *testing.T) {
	r := newCheckedRepository(t)
	r.write("build/second", "touch build/waits && exec tail -f /dev/null")
	ctx, interrupt := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- r.run(ctx, nil) }()
	testwait.For(t, "the second target runs", func() bool {
		_, err := os.Stat(filepath.Join(r.results, "waits"))
		return err == nil
	})
	assert.ErrorContains(t, r.runTarget(t.Context(), "second", ""), "another check", "the same target twice at once")
	interrupt()
	assert.ErrorContains(t, <-ended, "interrupted", "the interrupted check")
	assert.Regexp(t, `second .* NOT RUN`, r.printed.String(), "the table")
	r.write("build/second", "")
	assert.NoError(t, r.requireRun(t.Context(), "second third"), "the continued check")
}

func TestCheckCreditsOnlyTheCommitThatRan(t *testing.T) {
	r, ctx := newCheckedRepository(t), t.Context()
	assert.ErrorContains(t, r.requireRun(ctx, "", "fourth"), "first second third", "an unknown target")
	r.write("fix.go", "")
	assert.ErrorContains(t, r.requireRun(ctx, ""), "fix.go", "an uncommitted file")
	r.commit()
	r.write("build/second", commitScript)
	assert.ErrorContains(t, r.requireRun(ctx, "first second"), "changed meanwhile", "a commit during a target")
	assert.Regexp(t, `second .* NOT RUN`, r.printed.String(), "the table")
}

func TestCheckTakesNoOtherResultForAPass(t *testing.T) {
	r, ctx := newCheckedRepository(t), t.Context()
	require.NoError(t, r.requireRun(ctx, "first second third"))
	r.commit()
	r.write("build/second", commitScript)
	require.Error(t, r.requireRun(ctx, "first second"), "a commit during a target")
	assert.Contains(t, r.printed.String(), "1 of 3 passed", "the table of an unfinished check")
	assert.Error(t, r.requireRun(ctx, "first", "first"), "a late fix while a target is unfinished")

	t.Setenv("MAKEFLAGS", "i")
	r.write("build/second", "exit 1")
	assert.Error(t, r.requireRun(ctx, "second third"), "a failure that make is told to ignore")

	r.write("build/second", "")
	require.NoError(t, r.requireRun(ctx, "second"))
	_, err := output("git", "-C", r.root, "reset", "--hard", "HEAD~")
	require.NoError(t, err)
	assert.Error(t, r.requireRun(ctx, "first", "first"), "passes on a discarded commit")
}

func TestCheckShowsWhatDidNotRun(t *testing.T) {
	r, ctx := newCheckedRepository(t), t.Context()
	r.write("build/second", "echo 'NOT RUN: store TestReplay: needs the history'")
	assert.Error(t, r.requireRun(ctx, "first second third"), "a check with a skipped test")
	assert.Regexp(t, `second .* INCOMPLETE`, r.printed.String(), "the table")
	assert.Contains(t, r.printed.String(), "NOT RUN in second: store TestReplay: needs the history")

	r.write("build/second", "echo 'figure rounds - rounds goal - - skipped:no-lab'")
	assert.Error(t, r.requireRun(ctx, "second"), "a check with a skipped figure")

	r.write("build/second", "echo 'NOT RUN: govulncheck: needs the internet'; echo 'NOT RUN: TestKernel: needs hardware: AVX2'")
	assert.NoError(t, r.requireRun(ctx, "second"), "a check without the internet and hardware")
	assert.NoError(t, r.requireRun(ctx, ""), "the same check again")
	assert.Regexp(t, `second .* 2 of its checks NOT RUN`, r.printed.String(), "the table")
	assert.Contains(t, r.printed.String(), "NOT RUN in second: govulncheck: needs the internet")
}
