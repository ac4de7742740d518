package cluster_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
)

// Unfinished snapshots are deleted, since Raft would warn about them for ever.
func TestUnfinishedSnapshotsGo(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	open(t, dir, true).close(t)
	left := filepath.Join(dir, "raft", "snapshots", "2-7-1795938927083.tmp")
	must(t, os.Mkdir(left, 0o700))
	must(t, os.WriteFile(filepath.Join(left, "state.bin"), []byte("half"), 0o600))
	m := open(t, dir, false)
	defer m.close(t)
	_, err := os.Stat(left)
	assert.ErrorIs(t, err, os.ErrNotExist, left)
}
