package main

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestPagesAreCurrent(t *testing.T) {
	const root = "../../.."
	for name, write := range pages() {
		want, err := render(root, write)
		assert.NoError(t, err, name)
		if got, err := os.ReadFile(filepath.Join(root, "docs", "reference", name)); string(got) != want {
			t.Errorf("%s is stale: run 'make references' (%v)", name, err)
		}
	}
}
