package site_test

import (
	"errors"
	"maps"
	"net/url"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"

	"gatehouse/cmd/generate/manual/site"
)

// build builds a small manual, in which the given files are added or replaced.
func build(t *testing.T, changes map[string]string) *site.Manual {
	t.Helper()
	files := map[string]string{
		"ui/console.css": ":root {\n  --text: black;\n}\n", "ui/mark.svg": "<svg/>", "LICENSE": "terms", "NOTICE": "credits", "main.go": "package main",
		"README.md":   "# Gatehouse\n\n[The source](main.go), [the terms](LICENSE), [the manual](docs)\n",
		"SECURITY.md": "# Security\n",
		"docs/README.md": "# Manual\n\n## Operate\n\nStart with [Security](../SECURITY.md).\n\n| page | |\n|---|--:|\n| [Run](run/book.md) | x |\n\n" +
			"## Audit\n\n- [Guide](audit/guide.md)\n",
		"docs/run/book.md":    "# Book\n\n<a id=\"old\"></a>\n\n## No `majority`\n\n![Plot](plot.svg) [up](../audit/guide.md#guide) [here](#old)\n",
		"docs/run/plot.svg":   "<svg/>",
		"docs/audit/guide.md": "# Guide\n",
	}
	maps.Copy(files, changes)
	repository := fstest.MapFS{}
	for name, text := range files {
		repository[name] = &fstest.MapFile{Data: []byte(text)}
	}
	m, err := site.Build(site.Config{Repository: repository, Version: "1.2.3", Verifier: []byte("<p>verifier")})
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func TestBuild(t *testing.T) {
	m := build(t, map[string]string{"docs/audit/guide.md": "# Guide\n\n<!-- generated -->\n\n[A standard](https://example.org/a) says `<b>`.\n"})
	assert.Empty(t, m.Faults, "Faults")
	for name, parts := range map[string][]string{
		"manual/run/book.html": {"Version 1.2.3", `href="../manual.css"`, `<a id="old"></a>`, `<h2 id="no-majority">`, `<img src="plot.svg"`,
			`<a href="../audit/guide.html#guide">`, `<a href="#old">`,
			"<details open><summary>Operate</summary>\n" + `<a href="book.html" aria-current="page">Run`,
			`<a href="../audit/verifier.html">`},
		"manual/audit/guide.html":    {"<p>A standard (https://example.org/a) says <code>&lt;b&gt;</code>."},
		"manual/about.html":          {`<p>The source, <a href="LICENSE.txt">the terms</a>, <a href="index.html">`},
		"manual/index.html":          {`<td align="right">`},
		"manual/audit/verifier.html": {"<p>verifier"},
		"manual/manual.css":          {"--text: black"},
		"manual/search-index.js":     {`"url":"run/book.html#no-majority"`},
		"contents.json":              {`"title":"No majority","anchors":["no-majority","old"]`},
		"docs/run/book.md":           {"# Book"},
	} {
		for _, part := range parts {
			if !strings.Contains(string(m.Files[name]), part) {
				t.Errorf("%s lacks %s:\n%s", name, part, m.Files[name])
			}
		}
	}
}

func TestFaults(t *testing.T) {
	for text, want := range map[string]string{
		"[a](gone.md)":                    "no such file",
		"![a](gone.svg)":                  "no such file",
		"[a](../run/book.md#gone)":        "no such anchor",
		"[a](#gone)":                      "no such anchor",
		"[a](../../main.go)":              "leaves the manual",
		"[a](/etc/passwd)":                "leaves the manual",
		"[a](javascript:evil())":          "leaves the manual",
		"![a](https://example.org/a.png)": "leaves the manual",
		"<script>evil()</script>":         "raw HTML",
		`a <a id="a" onclick="evil()">`:   "raw HTML",
	} {
		m := build(t, map[string]string{"docs/audit/guide.md": "# Guide\n\n" + text + "\n"})
		if len(m.Faults) != 1 || !strings.Contains(m.Faults[0].Error(), want) {
			t.Errorf("%s: faults %v, want %q", text, m.Faults, want)
		}
		_, body, _ := strings.Cut(string(m.Files["manual/audit/guide.html"]), "<body>")
		if active := regexp.MustCompile(`<[^>]*(script|evil|gone|example|passwd|main\.go)`).FindString(body); active != "" {
			t.Errorf("%s: the page has %s", text, active)
		}
	}
	m := build(t, map[string]string{"docs/alone.md": "# Alone\n"})
	if len(m.Faults) != 1 || !strings.Contains(m.Faults[0].Error(), "docs/alone.md: the index does not lead") {
		t.Errorf("a page without a link to it: %v", m.Faults)
	}
}

func TestMoves(t *testing.T) {
	m := build(t, map[string]string{
		"docs/moved.txt": "# A comment.\nold/page.md run/book.md\nold/page.md#part run/book.md#old\naudit/guide.md#gone run/book.md#no-majority\n",
	})
	if len(m.Faults) > 0 || m.Files["manual/moved.txt"] != nil {
		t.Errorf("faults %v, or the list itself is served", m.Faults)
	}
	for name, parts := range map[string][]string{
		"manual/old/page.html": {`This page is now at <a href="../run/book.html">Book</a>`,
			`id="part">This section is now at <a href="../run/book.html#old">No majority</a>`},
		"manual/audit/guide.html": {`id="gone">This section is now at <a href="../run/book.html#no-majority">`},
		"moves.json":              {`"docs/old/page.md":"docs/run/book.md"`},
	} {
		for _, part := range parts {
			if !strings.Contains(string(m.Files[name]), part) {
				t.Errorf("%s lacks %s:\n%s", name, part, m.Files[name])
			}
		}
	}
	for line, want := range map[string]string{
		"old.md":                         "is not a former address",
		"run/book.md#old audit/guide.md": "still exists",
		"old.md run/book.md#gone":        "does not exist",
		"old.md#part run/book.md":        "needs a line of its own",
	} {
		if m := build(t, map[string]string{"docs/moved.txt": line}); len(m.Faults) != 1 || !strings.Contains(m.Faults[0].Error(), want) {
			t.Errorf("%s: faults %v, want %q", line, m.Faults, want)
		}
	}
}

func TestAnchors(t *testing.T) {
	got := site.Anchors([]byte("# A node's `--data_dir`, 0.3.0\n## Größe – 1:N & [more](x.md)\n" +
		"## Same\n## Same\n## Same 1\n```\n# code\n```\n## a \\* *b* m²\n"))
	want := []string{"a-nodes---data_dir-030", "größe--1n--more", "same", "same-1", "same-1-1", "a--b-m"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func buildReal(t *testing.T) *site.Manual {
	t.Helper()
	m, err := site.Build(site.Config{Repository: os.DirFS("../../../.."), Version: "1.2.3"})
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func TestManualHasNoFaults(t *testing.T) {
	if err := errors.Join(buildReal(t).Faults...); err != nil {
		t.Error(err)
	}
}

// The links of the written HTML are checked again, independently of the generator's bookkeeping.
func TestSiteIsClosedAndReproducible(t *testing.T) {
	m := buildReal(t)
	if !maps.EqualFunc(m.Files, buildReal(t).Files, slices.Equal) {
		t.Error("two builds differ")
	}
	attribute := regexp.MustCompile(`<\w+[^<>]* (href|src|action|id)="([^"]*)"`)
	ids := regexp.MustCompile(`<\w+[^<>]* id="([^"]*)"`)
	exists := map[string]bool{}
	for name, content := range m.Files {
		exists[name+"#"] = true
		for _, id := range ids.FindAllSubmatch(content, -1) {
			exists[name+"#"+string(id[1])] = true
		}
	}
	for name, content := range m.Files {
		if !strings.HasPrefix(name, "manual/") || path.Ext(name) != ".html" {
			continue
		}
		for _, a := range attribute.FindAllStringSubmatch(string(content), -1) {
			if a[1] == "id" {
				continue
			}
			u, err := url.Parse(a[2])
			if err != nil {
				t.Fatal(err)
			}
			target := name
			if u.Path != "" {
				target = path.Join(path.Dir(name), u.Path)
			}
			if u.IsAbs() || path.IsAbs(u.Path) || !strings.HasPrefix(target, "manual/") || !exists[target+"#"+u.Fragment] {
				t.Errorf("%s: %s leads nowhere", name, a[2])
			}
		}
	}
}
