package figure

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

var testDay = time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC)

func testReport(speed float64) *Report {
	r := &Report{Out: io.Discard, Progress: io.Discard}
	r.Declare(Goal("speed", "ms", 1, "<", 5), Info("peer", "ms", 1))
	r.Measure("speed", speed)
	r.SkipFigure("peer", "not-installed")
	for _, title := range []string{"First", "Timing", "Second"} {
		r.Table(Table{Title: title, TerminalOnly: title == "Timing", Note: "Medians.", Head: []string{"stage", "ms"}, Rows: [][]string{{"all", "4.0"}}})
	}
	return r
}

func checkFile(t *testing.T, file, want string) {
	t.Helper()
	if got, err := os.ReadFile(file); err != nil || string(got) != want {
		t.Errorf("got %v\n%s\nwant\n%s", err, got, want)
	}
}

// A command replaces only its own part of a page, and writes no figure lines or notes about the run there.
func TestUpdatePage(t *testing.T) {
	const (
		before = "# Speed\n\n## A\n\nBy hand.\n\n"
		after  = "\n## B\n\nMeasured by `go run ./cmd/eval b` earlier.\n"
		table  = "\n\n| stage | ms |\n|---|---:|\n| all | 4.0 |\n\n"
	)
	page := filepath.Join(t.TempDir(), "page.md")
	if err := os.WriteFile(page, []byte(before+"Measured by `go run ./cmd/eval a` earlier.\n\n### Old\n\nold\n"+after), 0o644); err != nil {
		t.Fatal(err)
	}
	r := testReport(4)
	if err := r.UpdatePage(page, "a", "a machine", testDay); err != nil {
		t.Fatal(err)
	}
	checkFile(t, page, before+"Measured by `go run ./cmd/eval a` on 2026-12-01: a machine.\n"+
		"\n### First"+table+"Medians.\n\n### Second"+table+"Measured as above.\n"+after)
	if err := r.UpdatePage(page, "c", "a machine", testDay); err == nil || !strings.Contains(err.Error(), "eval c") {
		t.Errorf("a page without the command's part: %v", err)
	}
}

func TestReleaseIsThatOfTheSources(t *testing.T) {
	release, err := Release("../../..")
	if err != nil || !strings.HasPrefix(release, "release 0.") {
		t.Errorf("the release of this repository is %q: %v", release, err)
	}
	if _, err := Release(t.TempDir()); err == nil {
		t.Error("a folder without sources has a release")
	}
}

func TestUpdateData(t *testing.T) {
	dir := t.TempDir()
	for i, command := range []string{"a", "ab", "a"} {
		if err := testReport(float64(3+i)).UpdateData(dir, command, "a machine", testDay); err != nil {
			t.Fatal(err)
		}
	}
	checkFile(t, filepath.Join(dir, dataFile), "# a, 2026-12-01, a machine\nfigure speed 5.0 ms goal < 5 missed\n\n"+
		"# ab, 2026-12-01, a machine\nfigure speed 4.0 ms goal < 5 met\n")
}
