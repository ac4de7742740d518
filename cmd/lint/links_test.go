package lint

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"gatehouse/appliance/base/manual"
	"gatehouse/cmd/generate/manual/site"
)

var (
	codeBlock    = regexp.MustCompile("(?ms)^ *```.*?^ *```")
	codeSpan     = regexp.MustCompile("`[^`\n]*`")
	markdownLink = regexp.MustCompile(`\]\(([^)\s]+)\)`)
	elementID    = regexp.MustCompile(`<\w+ id="([^"]+)"`)
	docsPath     = regexp.MustCompile(`docs/[a-z0-9/-]+\.md(#[\w-]+)?`)
	manualURL    = regexp.MustCompile(`/manual/([a-z0-9/-]+)\.html(#[\w-]+)?`)
)

// TestLinks checks every relative link in a Markdown file, and every page of the manual that code, the console, alerts
// or the API name.
func TestLinks(t *testing.T) {
	t.Chdir(root)
	anchors := anchorCache{}
	err := filepath.WalkDir(".", func(file string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && (file == "build" || d.Name() == ".git" || d.Name() == "node_modules"):
			return filepath.SkipDir
		}
		switch filepath.Ext(file) {
		case ".md":
			prose := codeSpan.ReplaceAllString(codeBlock.ReplaceAllString(readPage(t, file), ""), "")
			for _, m := range markdownLink.FindAllStringSubmatch(prose, -1) {
				if link := m[1]; strings.HasPrefix(link, "#") {
					anchors.checkLink(t, file, file+link)
				} else if !strings.Contains(link, ":") {
					anchors.checkLink(t, file, filepath.Join(filepath.Dir(file), link))
				}
			}
		case ".go", ".proto", ".yaml", ".yml", ".json", ".html", ".ts":
			if strings.HasSuffix(file, "_test.go") && strings.Contains(file, "manual") { // these make up their pages
				return nil
			}
			text := readPage(t, file)
			for _, link := range docsPath.FindAllString(text, -1) {
				anchors.checkLink(t, file, link)
			}
			for _, m := range manualURL.FindAllStringSubmatch(text, -1) {
				if m[1]+".html" != manual.VerifierFile && m[1] != "index" {
					anchors.checkLink(t, file, "docs/"+m[1]+".md"+m[2])
				}
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

// anchorCache holds the anchors of the pages that were parsed, by path.
type anchorCache map[string][]string

func (c anchorCache) of(t *testing.T, page string) []string {
	if c[page] == nil && filepath.Ext(page) == ".html" {
		for _, m := range elementID.FindAllStringSubmatch(readPage(t, page), -1) {
			c[page] = append(c[page], m[1])
		}
	} else if c[page] == nil {
		c[page] = site.Anchors([]byte(readPage(t, page)))
	}
	return c[page]
}

// checkLink reports an error unless link, which is relative to the repository's root, names a file and one of its anchors.
func (c anchorCache) checkLink(t *testing.T, from, link string) {
	t.Helper()
	target, anchor, _ := strings.Cut(link, "#")
	if _, err := os.Stat(target); err != nil {
		t.Errorf("%s: broken link: %v", from, err)
	} else if anchor != "" && !slices.Contains(c.of(t, target), anchor) {
		t.Errorf("%s: %s has no anchor #%s", from, target, anchor)
	}
}
