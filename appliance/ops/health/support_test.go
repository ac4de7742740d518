package health

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestTail(t *testing.T) {
	var tail LogTail
	assert.Empty(t, tail.Lines(), "Lines")
	const lines = 50_000
	for i := range lines {
		fmt.Fprintf(&tail, "line %05d\n", i)
	}
	got := tail.Lines()
	if len(got) < 10_000 || len(got) > 30_000 {
		t.Fatalf("%d lines", len(got))
	}
	for i, line := range got {
		if want := fmt.Sprintf("line %05d", lines-len(got)+i); line != want {
			t.Fatalf("%q, want %q", line, want)
		}
	}
}

func TestGoroutines(t *testing.T) {
	assert.Contains(t, (&SupportInfo{}).Goroutines(), "TestGoroutines")
}
