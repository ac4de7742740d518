package lint

import (
	"regexp"
	"strings"
	"testing"
)

var earlierRelease = regexp.MustCompile(`\b0\.[234]\.0\b`)

func TestManualDescribesThePresent(t *testing.T) {
	t.Chdir(root)
	for path, page := range handWritten(t, ".md") {
		isExempt := path == "docs/operations/upgrade.md" || path == "docs/release-notes.md" || strings.HasPrefix(path, "docs/spec/")
		if found := earlierRelease.FindString(page); found != "" && strings.HasPrefix(path, "docs/") && !isExempt {
			t.Errorf("%s names release %s; move that to docs/operations/upgrade.md or docs/spec/compatibility.md", path, found)
		}
	}
}
