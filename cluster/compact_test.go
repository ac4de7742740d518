package cluster_test

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/cluster"
	"gatehouse/store/state"
)

// Compacted entries are deleted from disk once a later segment exists and all nodes have them. The node
// continues, also after a restart.
func TestShorten(t *testing.T) {
	m := founded(t)
	a, err := m.node.Propose(t.Context(), create("ses_canary"))
	must(t, err)
	shorten := func(others uint64, want bool) {
		t.Helper()
		if gone, err := m.node.Compact(a.Index, others); gone != want || err != nil {
			t.Errorf("gone: %v, %v", gone, err)
		}
	}
	shorten(a.Index, false) // its file is the last
	last, err := m.node.Propose(t.Context(), create("ses_later"))
	must(t, err)
	shorten(a.Index-1, false) // somebody lacks it
	shorten(last.Index, true)
	shorten(0, true)
	assert.ErrorIs(t, m.node.ForEachEntry(a.Index, a.Index, func(state.Entry) error { return nil }), cluster.ErrCompacted)
	files, err := filepath.Glob(filepath.Join(m.dir, "raft", "log", "*"))
	must(t, err)
	for _, f := range files {
		b, err := os.ReadFile(f)
		must(t, err)
		if bytes.Contains(b, []byte("ses_canary")) || !bytes.Contains(b, []byte("ses_later")) {
			t.Errorf("%s holds what is to be forgotten, or lacks the rest", f)
		}
	}
	m.close(t)
	m = open(t, m.dir, false)
	has(t, m.state, "ses_canary", "ses_later")
}
