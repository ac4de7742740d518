package lint

import (
	"regexp"
	"strings"
	"testing"
)

var (
	linkTarget     = regexp.MustCompile(`\]\([^)]*\)`)
	word           = regexp.MustCompile(`[^\s|]*\w[^\s|]*`)
	earlierRelease = regexp.MustCompile(`\b0\.[234]\.0\b`)
)

// countWords counts the words of a page, without table marks and link targets.
func countWords(page string) int {
	return len(word.FindAllString(linkTarget.ReplaceAllString(page, ""), -1))
}

// TestManualIsShort keeps the guides, which are all pages but the reference and the specifications, at a size that
// people read.
func TestManualIsShort(t *testing.T) {
	t.Chdir(root)
	const maxGuides, maxReleaseNotes = 35_000, 1_000
	guides := 0
	for path, page := range handWritten(t, ".md") {
		if strings.HasPrefix(path, "docs/") && !strings.HasPrefix(path, "docs/reference/") && !strings.HasPrefix(path, "docs/spec/") {
			guides += countWords(page)
		}
	}
	if guides > maxGuides {
		t.Errorf("the guides have %d words, more than %d", guides, maxGuides)
	}
	if n := countWords(readPage(t, "docs/release-notes.md")); n > maxReleaseNotes {
		t.Errorf("the release notes have %d words, more than %d", n, maxReleaseNotes)
	}
}

func TestManualDescribesThePresent(t *testing.T) {
	t.Chdir(root)
	for path, page := range handWritten(t, ".md") {
		isExempt := path == "docs/operations/upgrade.md" || path == "docs/release-notes.md" || strings.HasPrefix(path, "docs/spec/")
		if found := earlierRelease.FindString(page); found != "" && strings.HasPrefix(path, "docs/") && !isExempt {
			t.Errorf("%s names release %s; move that to docs/operations/upgrade.md or docs/spec/compatibility.md", path, found)
		}
	}
}
