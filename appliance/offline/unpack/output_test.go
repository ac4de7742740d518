package unpack

import (
	"path/filepath"
	"strings"
	"testing"
)

func FuzzSafeName(f *testing.F) {
	for _, name := range []string{"sub_06c2", "", ".", "..", "../x", "/etc", "a/b", "a\x00", "Müller.csv", strings.Repeat("n", 300)} {
		f.Add(name, "a_b")
	}
	f.Fuzz(func(t *testing.T, name, other string) {
		safe := safeName(name)
		if !filepath.IsLocal(safe) || filepath.Base(safe) != safe || safe[0] == '.' || len(safe) > 255 {
			t.Errorf("%q becomes %q", name, safe)
		}
		if name != other && safe != other && safe == safeName(other) {
			t.Errorf("%q and %q both become %q", name, other, safe)
		}
	})
}
