package manual

import (
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/manual"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/cmd/generate/manual/site"
)

func buildManual(t *testing.T) fs.FS {
	t.Helper()
	m, err := site.Build(site.Config{Repository: os.DirFS("../../../.."), Version: "1.2.3"})
	if err != nil {
		t.Fatal(err)
	}
	built := fstest.MapFS{}
	for name, content := range m.Files {
		built[name] = &fstest.MapFile{Data: content}
	}
	return built
}

func call(t *testing.T, built fs.FS, args ...string) (string, error) {
	t.Helper()
	var out strings.Builder
	command, c := Command(), &cli.Call{Out: &cli.Output{W: &out}, Build: cli.Build{Manual: built}}
	err := command.Execute(t.Context(), c, args)
	return out.String(), err
}

func TestCommand(t *testing.T) {
	built := buildManual(t)
	for args, want := range map[string]string{
		"":                                      `docs/runbook\.md +\w`,
		"runbook#no-majority":                   `^## No majority\n[^#]*(\w#[^#]*)*$`,
		"docs/runbook.md#no-majority":           `^## No majority\n`,
		"runbook#one-node-is-away":              `^## One node is down\n`,
		"backup":                                `^# Backup`,
		"--json operations/backup.md":           `"path": "docs/operations/backup.md"`,
		"--search MAJORITY no":                  `^  docs/runbook\.md#no-majority +No majority\n`,
		"Runbook":                               `^# Runbook`,
		"runbook#sealed":                        `^## A node is sealed\n`,
		"runbook#No majority":                   `^## No majority\n(?s:.*)\n- check: nodes are stopped\n  action: Start them`,
		"operations":                            `\nInstall and operate:\n  docs/operations/`,
		"screening":                             `^# `,
		"docs/integrate/examples/verify.py.txt": `\nimport `,
		"figures.txt":                           `^# Measurements`,
		"hsm":                                   `^## Use an HSM\n`,
		"hsm#Wrong PINs":                        `^### Wrong PINs\n`,
		"lists#outdated-content":                `^## Outdated content\n`,
		"release-notes#if-you-run-020":          `^## From a release before 0.7.0\n`,
		`--search "disk full"`:                  `#a-disk-is-full`,
		"--search lost password":                `docs/operations/users\.md`,
		"--search zzzz":                         `^No section`,

		"https://idv-1:8443/manual/runbook.html#no-majority": `^## No majority\n`,
	} {
		out, err := call(t, built, strings.Fields(args)...)
		require.NoError(t, err, "%q", args)
		assert.Regexp(t, want, out, "%q", args)
	}
	for args, hint := range map[string]string{
		"gone": "--search", "runbook#gone": "--search", "../go.mod": "--search", "disk full": "--search", "--search": "word",
		"--out dir runbook": "neither", "--out=": "folder", "runbok": "docs/runbook.md", "runbook#no-majorty": "#no-majority",
		"runbook#disk": "#a-disk-is-full", "guide": "docs/audit/guide.md", "api.html": "/manual/api.html",
	} {
		out, err := call(t, built, strings.Fields(args)...)
		assert.ErrorIs(t, err, cli.ErrUsage, "%q", args)
		assert.Empty(t, out, "%q: call", args)
		assert.ErrorContains(t, err, hint, "%q", args)
	}
	if _, err := call(t, nil); err == nil || !strings.Contains(err.Error(), "built without") {
		t.Errorf("without a manual: %v", err)
	}

	// The release bundle holds this text, and nothing that a link could lead to.
	if notes, err := call(t, built, "release-notes"); err != nil || strings.Contains(notes, "](") || !strings.Contains(notes, "(docs/") {
		t.Errorf("the release notes still have links, or no paths: %v", err)
	}

	dir := t.TempDir()
	for range 2 {
		if _, err := call(t, built, "--out", dir); err != nil {
			t.Fatal(err)
		}
	}
	for _, name := range []string{"manual/runbook.html", "manual/operations/backup.html", "docs/runbook.md", "README.md", "NOTICE"} {
		if _, err := os.Stat(filepath.Join(dir, name)); err != nil {
			t.Error(err)
		}
	}
}

var freeze = flag.Bool("released", false, "add the manual's pages and anchors to testdata/released.txt")

// readReleased returns the anchors of each released page, separated by spaces.
func readReleased(t *testing.T, b *book) map[string]string {
	const file = "testdata/released.txt"
	list, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	released := map[string]string{}
	for line := range strings.Lines(string(list)) {
		page, anchors, _ := strings.Cut(strings.TrimSpace(line), " ")
		released[page] = anchors
	}
	if !*freeze {
		return released
	}
	for _, p := range b.pages {
		for _, s := range p.Sections {
			for _, anchor := range s.Anchors {
				if !slices.Contains(strings.Fields(released[p.Path]), anchor) {
					released[p.Path] = strings.TrimSpace(released[p.Path] + " " + anchor)
				}
			}
		}
	}
	var text []byte
	for _, page := range slices.Sorted(maps.Keys(released)) {
		text = fmt.Appendln(text, page, released[page])
	}
	if err := os.WriteFile(file, text, 0o644); err != nil {
		t.Fatal(err)
	}
	return released
}

// TestReleasedAddresses tries each page and section that a release has published, as a path, as a short name and in the site.
func TestReleasedAddresses(t *testing.T) {
	built := buildManual(t)
	b, err := openBook(built)
	if err != nil {
		t.Fatal(err)
	}
	released := readReleased(t, b)
	for page, anchors := range released {
		names := []string{page}
		if short := strings.TrimSuffix(path.Base(page), ".md"); slices.Equal(matches(released, short), []string{page}) {
			names = append(names, short)
		}
		html, err := fs.ReadFile(built, path.Join(manual.SiteDir, manual.SiteFile(page)))
		if err != nil {
			t.Error(err)
		}
		for _, anchor := range append(strings.Fields(anchors), "") {
			for _, name := range names {
				if _, err := b.read(name + "#" + anchor); err != nil {
					t.Errorf("%s#%s: %v; add it to docs/moved.txt", name, anchor, err)
				}
			}
			if anchor != "" && b.moves[page] == "" && !strings.Contains(string(html), ` id="`+anchor+`"`) {
				t.Errorf("the site lacks %s#%s; add it to docs/moved.txt", page, anchor)
			}
		}
	}
}

func TestSpellOutLinks(t *testing.T) {
	got := spellOutLinks("<a id=\"x\"></a>\n\n[The `a[0]`\nrow](../runbook.md#a), [here](#b), `[code](c)`\n```\n[d](e)\n```\n\n", "docs/operations/backup.md")
	if want := "The `a[0]`\nrow (docs/runbook.md#a), here (docs/operations/backup.md#b), `[code](c)`\n```\n[d](e)\n```\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestOnlyItsOwnFilesAreReplaced(t *testing.T) {
	release := func(text string) fs.FS {
		return fstest.MapFS{"LICENSE": {Data: []byte(text)}, "README.md": {Data: []byte(text)}, "manual/index.html": {Data: []byte(text)}}
	}
	upgraded := t.TempDir()
	if err := errors.Join(writeAll(release("old"), upgraded), writeAll(release("new"), upgraded)); err != nil {
		t.Fatal(err)
	}
	for dir, licence := range map[string]string{t.TempDir(): "", upgraded: "new"} {
		if err := os.WriteFile(filepath.Join(dir, "README.md"), []byte("mine"), 0o644); err != nil {
			t.Fatal(err)
		}
		err := writeAll(release("newer"), dir)
		mine, _ := os.ReadFile(filepath.Join(dir, "README.md"))
		other, _ := os.ReadFile(filepath.Join(dir, "LICENSE"))
		require.Error(t, err)
		assert.Equal(t, "mine", string(mine), "mine")
		assert.Equal(t, licence, string(other), "other")
	}
}

func TestLayOut(t *testing.T) {
	const code = "  ```\n  | a line of code that is too long |\n  ```\n"
	got := layOut("## A heading that is too long\n\nRun\nthe `long command` now.\n\n1. An item that is\n   too long\n2. Next\n"+code+
		"\n| key | a | b | text |\n|---|---|---|---|\n| x\\|y | ✓ | ✓ | |\n| z | | | some words that wrap |\n", 20)
	want := "## A heading that is too long\n\nRun the\n`long command` now.\n\n1. An item that is\n   too long\n2. Next\n" + code +
		"\n- key: x|y\n  ✓ a, b\n\n- key: z\n  text: some words\n    that wrap\n"
	if got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}
