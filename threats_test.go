package gatehouse_test

import (
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// TestEveryThreatNamesItsTests keeps the manual's table of threats true when tests are renamed or deleted.
func TestEveryThreatNamesItsTests(t *testing.T) {
	t.Parallel()
	const threats = 48
	row := regexp.MustCompile(`(?m)^\| (\d+) \|.*\| (met|partly met|not met|not applicable) \|([^|]*)\|$`)
	testName := regexp.MustCompile("`([\\w/]+)\\.((?:Test|Fuzz)\\w+)`")
	rows := row.FindAllStringSubmatch(readPage(t, "docs/evaluate/threats.md"), -1)
	if len(rows) != threats {
		t.Errorf("%d threats have a status, want %d", len(rows), threats)
	}
	for i, r := range rows {
		number, status, tests := r[1], r[2], testName.FindAllStringSubmatch(r[3], -1)
		if number != strconv.Itoa(i+1) {
			t.Fatalf("threat %s stands in place of %d", number, i+1)
		}
		if len(tests) == 0 && (status == "met" || status == "partly met") {
			t.Errorf("threat %s is %s, but names no test", number, status)
		}
		for _, test := range tests {
			files, _ := filepath.Glob(test[1] + "/*_test.go")
			if !slices.ContainsFunc(files, func(file string) bool { return strings.Contains(readPage(t, file), "\nfunc "+test[2]+"(") }) {
				t.Errorf("threat %s names %s, which does not exist", number, test[0])
			}
		}
	}
}
