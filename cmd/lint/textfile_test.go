package lint

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// Private decoders drift apart, until one file means two things. Writing a mark for Excel is allowed.
func TestOnlyTextfileDecodesText(t *testing.T) {
	t.Chdir(root)
	decodes := regexp.MustCompile(`(?i)\\ufeff|0xfeff|\\xef\\xbb|0xef, 0xbb|\\xff\\xfe|\\xfe\\xff|BOMOverride|(Use|Expect)BOM|utf16\.Decode|` +
		`charmap\.Windows1252|(Trim|Cut|Replace).*textfile\.Mark`)
	const qrCode = "engine/barcode/aadhaar/aadhaar.go" // its text comes from a picture, not from a file

	for path, source := range handWritten(t, ".go") {
		if within(path, "store/textfile") || strings.HasSuffix(path, "_test.go") || path == qrCode {
			continue
		}
		for line := range strings.Lines(source) {
			if mayDecode(line) && decodes.MatchString(line) && !strings.Contains(line, "WriteString(") {
				t.Errorf("%s decodes text by itself; use store/textfile instead of: %s", path, strings.TrimSpace(line))
			}
		}
	}
}

// mayDecode spares most lines the regular expression, which would take seconds for the whole repository.
func mayDecode(line string) bool {
	hints := []string{`\u`, `\x`, "0x", "BOM", "utf16", "charmap", "textfile"}
	return slices.ContainsFunc(hints, func(hint string) bool { return strings.Contains(line, hint) })
}
