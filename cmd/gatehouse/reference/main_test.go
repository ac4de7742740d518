package main

import (
	"os"
	"path/filepath"
	"testing"
)

func TestPagesAreCurrent(t *testing.T) {
	const root = "../../.."
	for name, write := range pages() {
		want, err := render(root, write)
		if err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if got, err := os.ReadFile(filepath.Join(root, "docs", "reference", name)); string(got) != want {
			t.Errorf("%s is stale: run 'make references' (%v)", name, err)
		}
	}
}
