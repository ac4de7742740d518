package main_test

import (
	"bytes"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/api"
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

func TestFinalisePreviewWritesTheChoicesThatFinalisingSends(t *testing.T) {
	t.Parallel()
	unscreened := api.GoLiveItem{Name: "screening", Title: "Customers are screened", Problem: new("no list"), Fix: new("import one")}
	preview := api.FinalisePreview{Tenants: []api.TenantPreview{
		{
			Tenant:       "ten_1",
			Organisation: "First: Bank #1",
			Serves:       true,
			Conditions:   []api.GoLiveItem{unscreened},
			Approved:     9,
			ToReview:     2,
			Keys:         []api.KeyPreview{{Client: "cli_branch", Name: "branch", Claimed: 4}, {Client: "cli_all", Name: "all", Claimed: 3, Remote: 2}},
		},
		{Tenant: "ten_2", Organisation: "Empty", Conditions: []api.GoLiveItem{unscreened}},
	}}
	n := newFakeNode(t, map[string]reply{
		"GET /v1/cluster/finalise":  {200, preview},
		"GET /v1/cluster":           twoNodeStatus(8, "0.10.0"),
		"POST /v1/cluster/finalise": twoNodeStatus(9, "0.10.0"),
	})
	file := filepath.Join(t.TempDir(), "choices.yaml")
	o := n.run(t, "cluster", "finalise", "--preview", file)
	assert.Equal(t, 1, o.code, "exit code with an open condition: %+v", o)
	assert.Contains(t, o.stdout, "4 would have gone to review unless the key cli_branch (branch) may vouch")
	assert.Contains(t, o.stdout, "WARNING: it also sent 2 selfies in remote channels")

	writeFile(t, file, bytes.Replace(readFile(t, file), []byte("screens_elsewhere: false"), []byte("screens_elsewhere: true"), 1))
	n.run(t, "cluster", "finalise", "--preview", file).requireSuccess(t)
	n.run(t, "cluster", "finalise", file).requireSuccess(t)
	assert.JSONEq(t, `{"tenants": [{"tenant": "ten_1", "screens_elsewhere": true, "may_vouch": ["cli_branch"]},
		{"tenant": "ten_2", "screens_elsewhere": false, "may_vouch": []}]}`, n.requests[len(n.requests)-1].body)
}
