package lint

import (
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// TestEveryThreatNamesItsTests keeps the list of threats true when tests are renamed or deleted.
func TestEveryThreatNamesItsTests(t *testing.T) {
	t.Chdir(root)
	const threats = 54
	entry := regexp.MustCompile(`(?ms)^\*\*(\d+)\. .*?\*\*\s\*(Met|Partly\smet|Not\smet|Not\sapplicable)\.\*.*?\n\n((?:>[^\n]*\n)*)`)
	testName := regexp.MustCompile("`([\\w/-]+)\\.((?:Test|Fuzz)\\w+)`")
	entries := entry.FindAllStringSubmatch(readPage(t, "THREATS.md"), -1)
	if len(entries) != threats {
		t.Errorf("%d threats have a status, want %d", len(entries), threats)
	}
	for i, r := range entries {
		number, status, tests := r[1], r[2], testName.FindAllStringSubmatch(r[3], -1)
		if number != strconv.Itoa(i+1) {
			t.Fatalf("threat %s stands in place of %d", number, i+1)
		}
		if len(tests) == 0 && !strings.HasPrefix(status, "Not") {
			t.Errorf("threat %s names no test", number)
		}
		for _, test := range tests {
			files, _ := filepath.Glob(test[1] + "/*_test.go")
			if !slices.ContainsFunc(files, func(file string) bool { return strings.Contains(readPage(t, file), "\nfunc "+test[2]+"(") }) {
				t.Errorf("threat %s names %s, which does not exist", number, test[0])
			}
		}
	}
}
