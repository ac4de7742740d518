package main_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

// twoNodeStatus is the status of a cluster whose first node runs the given release.
func twoNodeStatus(active int, release string) reply {
	return reply{200, map[string]any{"quorum": true, "active_version": active, "members": []map[string]any{
		{"node": "nod_1", "name": "server-1", "up": true, "release": release}, {"node": "nod_2", "name": "server-2", "up": true, "release": "0.10.0"}}}}
}

func TestFinaliseSaysWhatItDid(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		after, code   int
		release, says string
	}{
		{5, 0, "0.10.0", "Finalised: command version 5"},
		{4, 0, "0.10.0", "Nothing to finalise"},
		{4, 3, "0.3.0", "Upgrade server-1 (0.3.0), then"},
	} {
		n := newFakeNode(t, map[string]reply{"GET /v1/cluster": twoNodeStatus(4, c.release), "POST /v1/cluster/finalise": twoNodeStatus(c.after, c.release)})
		o := n.run(t, "cluster", "finalise")
		assert.Equal(t, c.code, o.code, "want %q: exit code: %+v", c.says, o)
		assert.Contains(t, o.stdout, c.says, "want %q", c.says)
		got := decodeOne[struct{ Finalised, Quorum bool }](t, n.run(t, "cluster", "finalise", "--json").stdout)
		assert.Equal(t, c.after == 5, got.Finalised, "Finalised")
		assert.True(t, got.Quorum, "Quorum")
	}
}
