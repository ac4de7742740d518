package lint

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

var earlierRelease = regexp.MustCompile(`\b0\.[2-6]\.0\b`)

func TestManualDescribesThePresent(t *testing.T) {
	t.Chdir(root)
	exempt := []string{
		"docs/operations/upgrade.md",
		"docs/operations/older-releases.md",
		"docs/release-notes.md",
		"docs/reference/settings.md", // A default depends on the release that created the tenant.
	}
	for path, page := range handWritten(t, ".md") {
		isExempt := slices.Contains(exempt, path) || strings.HasPrefix(path, "docs/spec/")
		if found := earlierRelease.FindString(page); found != "" && strings.HasPrefix(path, "docs/") && !isExempt {
			t.Errorf("%s names release %s; move that to docs/operations/upgrade.md or docs/spec/compatibility.md", path, found)
		}
	}
}

// A reader who combines two examples must not get the answers of two versions.
func TestExamplesSendOneAPIVersion(t *testing.T) {
	t.Chdir(root)
	pages, err := filepath.Glob("docs/integrate/*.md")
	require.NoError(t, err)
	examples, err := filepath.Glob("docs/integrate/examples/*")
	require.NoError(t, err)

	sends := regexp.MustCompile(`(?:Gatehouse-Version[":, ]+|ApiVersion\._)(\d)`)
	filesByVersion := map[string][]string{}
	for _, file := range slices.Concat(pages, examples, []string{"docs/reference/capture-protocol.md", "cmd/run.sh"}) {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		for _, found := range sends.FindAllStringSubmatch(string(text), -1) {
			filesByVersion[found[1]] = append(filesByVersion[found[1]], file)
		}
	}
	assert.Len(t, filesByVersion, 1, "the API versions that the examples send")
}
