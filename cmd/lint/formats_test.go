package lint

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"testing"

	"golang.org/x/mod/sumdb/tlog"

	"gatehouse/store/audit"
)

func readPage(t *testing.T, name string) string {
	t.Helper()
	b, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

// The page lists exactly the actions that the program accepts.
func TestFormatsListActions(t *testing.T) {
	t.Chdir(root)
	page := readPage(t, "docs/reference/audit-events.md")
	var want []string
	for _, a := range audit.Actions() {
		want = append(want, fmt.Sprintf("| `%s` | %s |", a, a.Description()))
	}
	_, rows, _ := strings.Cut(page, "| action | meaning |\n|---|---|\n")
	rows, _, _ = strings.Cut(rows, "\n\n")
	if got := strings.Split(rows, "\n"); !slices.Equal(got, want) {
		t.Errorf("the actions are\n%s\nand not\n%s", strings.Join(want, "\n"), rows)
	}
}

// The values on the page are those of the bundles, worked out from them without
// the verifier.
func TestFormatsBundleVectors(t *testing.T) {
	t.Chdir(root)
	cells := map[string][]string{}
	_, rows, _ := strings.Cut(readPage(t, "docs/spec/audit-bundle.md"), "| | `first.ekab` | `second.ekab` |\n|---|---|---|\n")
	rows, _, _ = strings.Cut(rows, "\n\n")
	for row := range strings.SplitSeq(rows, "\n") {
		c := strings.Split(strings.Trim(row, "| "), " | ")
		cells[c[0]] = c[1:]
	}
	for i, file := range []string{"first.ekab", "second.ekab"} {
		b, err := os.ReadFile("store/audit/bundle/testdata/" + file)
		if err != nil {
			t.Fatal(err)
		}
		members := unpack(t, b)
		var m struct {
			From, To int64
			System   struct{ From, To int64 }
		}
		if err := json.Unmarshal(members["bundle.json"], &m); err != nil {
			t.Fatal(err)
		}
		first, _, _ := bytes.Cut(members[fmt.Sprintf("entries/%012d.jsonl", m.From)], []byte("\n"))
		end, err := audit.ParseCheckpoint(members["checkpoint-end"])
		if err != nil {
			t.Fatal(err)
		}
		leaf := tlog.RecordHash(first)
		for name, want := range map[string]string{
			"bytes":                    fmt.Sprintf("%d,%03d", len(b)/1000, len(b)%1000),
			"SHA-256":                  fmt.Sprintf("`%x`", sha256.Sum256(b)),
			"`from`, `to`":             fmt.Sprintf("%d, %d", m.From, m.To),
			"of the system's log":      fmt.Sprintf("%d, %d", m.System.From, m.System.To),
			"SHA-256 of `bundle.json`": fmt.Sprintf("`%x`", sha256.Sum256(members["bundle.json"])),
			"first leaf's bytes":       fmt.Sprint(len(first)),
			"first leaf's hash":        fmt.Sprintf("`%x`", leaf[:]),
			"root at `to`":             fmt.Sprintf("`%s`", end.Root),
		} {
			if got := cells[name]; len(got) != 2 || got[i] != want {
				t.Errorf("%s: %s is %s, on the page %q", file, name, want, got)
			}
		}
	}
}

func unpack(t *testing.T, b []byte) map[string][]byte {
	t.Helper()
	all := map[string][]byte{}
	for r := tar.NewReader(bytes.NewReader(b)); ; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			return all
		}
		if err != nil {
			t.Fatal(err)
		}
		if all[h.Name], err = io.ReadAll(r); err != nil {
			t.Fatal(err)
		}
	}
}
