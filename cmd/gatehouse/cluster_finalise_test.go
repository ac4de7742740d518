package main_test

import (
	"strings"
	"testing"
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
		if o := n.run(t, "cluster", "finalise"); o.code != c.code || !strings.Contains(o.stdout, c.says) {
			t.Errorf("want %q: %+v", c.says, o)
		}
		got := decodeOne[struct{ Finalised, Quorum bool }](t, n.run(t, "cluster", "finalise", "--json").stdout)
		if got.Finalised != (c.after == 5) || !got.Quorum {
			t.Errorf("%v", got)
		}
	}
}
