package appliance_test

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/offline"
	"gatehouse/store/audit/trust"
	"gatehouse/store/testtier"
)

func readSurvivor(t *testing.T, n *appliancetest.Node) offline.Survivor {
	t.Helper()
	s, err := offline.ReadSurvivor(n.Data)
	require.NoError(t, err)
	return *s
}

// waitForDecision waits until a session is approved, or in review if its face is known.
func waitForDecision(t *testing.T, op *appliancetest.Client, session string) {
	t.Helper()
	if state := op.Do(t, "GET", "/v1/sessions/"+session+"?wait=30s", nil).Want(t, 200).Text(t, "state"); state != "approved" && state != "review" {
		t.Errorf("the session is %s", state)
	}
}

// auditEvents returns the audit events that match a query.
func auditEvents(t *testing.T, c *appliancetest.Client, query string) []appliancetest.Leaf {
	t.Helper()
	var page struct{ Events []appliancetest.Leaf }
	c.Do(t, "GET", "/v1/audit/events?"+query, nil).Want(t, 200).JSON(t, &page)
	return page.Events
}

// testRecovery destroys two nodes and their disks, and recovers the third manually. It replaces the cluster's nodes,
// so it must run last.
func (c *testCluster) testRecovery(t *testing.T) {
	testtier.Sequential(t)
	n, gone := c.Nodes[0], c.Nodes[1:]
	c.backup = enableBackup(t, n, c.backup.Target, c.backup.Keys)
	op, home := n.Home.Key(t, access.Operator), n.Home
	session := op.Filled(t)
	op.Do(t, "POST", "/v1/sessions/"+session+"/submit", nil).Want(t, 202)
	waitForDecision(t, op, session)
	gone[1].Appliance().Jobs().Pause()
	waits := submitNewSessionTo(t, op, home, n, gone[1], "somebody who waits")
	events := len(auditEvents(t, home.Admin, "log=system&limit=200"))
	for _, o := range append(slices.Clone(gone), n) {
		c.kill(t, o)
	}

	own, other := readSurvivor(t, n), readSurvivor(t, gone[0])
	for what, peers := range map[string][]offline.Survivor{
		"another one alone": {other},
		"a majority":        {own, other},
		"an earlier line":   {{Cluster: own.Cluster, Node: own.Node, Term: own.Term, Index: own.Index - 1, Applied: own.Applied - 1}},
		"no member":         {own, {Cluster: own.Cluster, Node: "nod_06c2t0e6o1qk5f3b2a1s9d8f7g", Term: 1, Index: 1}},
	} {
		_, err := offline.Recover(n.Data, peers, nil, time.Now())
		assert.ErrorIs(t, err, offline.ErrRecovery, what)
	}
	if now := readSurvivor(t, n); now != own {
		t.Fatalf("a recovery that was refused has changed the node from %v to %v", own, now)
	}
	r, err := offline.Recover(n.Data, []offline.Survivor{own}, []string{"INC-1"}, time.Now())
	require.NoError(t, err)
	assert.Equal(t, own.Node, r.First, "First")
	assert.Len(t, r.Lost, 2, "Lost")
	assert.EqualValues(t, 2, r.Epoch, "Epoch")
	for _, kept := range []string{"state.db", "raft/log", "raft/vote.db"} {
		_, err := os.Stat(filepath.Join(r.Kept, kept))
		assert.NoError(t, err)
	}

	c.StartAgain(t, n)
	n.Serving(t)
	var known struct{ Lost []string }
	b, err := os.ReadFile(filepath.Join(n.Data, "peer", "members.json"))
	require.NoError(t, err, "it keeps out %v, not %v", known.Lost, r.Lost)
	require.NoError(t, json.Unmarshal(b, &known), "it keeps out %v, not %v", known.Lost, r.Lost)
	assert.Equal(t, r.Lost, known.Lost, "it keeps out %v, not %v: known.Lost", known.Lost, r.Lost)
	s := n.ClusterStatus(t)
	assert.Len(t, s.Members, 1, "the cluster after the recovery: Members")
	assert.True(t, s.Quorum, "the cluster after the recovery: Quorum")
	assert.Equal(t, own.Node, s.Leader, "the cluster after the recovery: Leader")
	assert.Empty(t, s.Advice, "the cluster after the recovery: Advice")
	waitForDecision(t, op, session)
	waitForDecision(t, op, waits) // its node is lost
	leaves := auditEvents(t, home.Admin, "log=system&from=0")
	require.GreaterOrEqual(t, len(leaves), 4, "length of leaves")
	assert.Equal(t, "log.epoch.start", leaves[0].Action, "leaves[0].Action")
	assert.Equal(t, "cluster.recover", leaves[1].Action, "leaves[1].Action")
	assert.Equal(t, "node.member.remove", leaves[2].Action, "leaves[2].Action")
	assert.Equal(t, "node.member.remove", leaves[3].Action, "leaves[3].Action")
	closed := auditEvents(t, home.Admin, "log=system&limit=200&epoch=1")
	if len(closed) < events {
		t.Errorf("the closed log has %d events, it had %d", len(closed), events)
	}
	home.Admin.Do(t, "GET", "/v1/audit/events?log=system&epoch=3", nil).Want(t, 400)
	auditor := home.Key(t, access.Auditor)
	var found struct {
		Origin string
		Total  int
	}
	auditor.Do(t, "POST", "/v1/audit/search", appliancetest.JSON(fmt.Sprintf(`{"session":%q,"epoch":1}`, session))).Want(t, 200).JSON(t, &found)
	want := own.Cluster + "/" + home.ID + "/e1"
	assert.NotZero(t, found.Total, "a search in the closed log: found.Total")
	assert.Equal(t, want, found.Origin, "a search in the closed log: found.Origin")
	auditor.Do(t, "POST", "/v1/audit/exports", appliancetest.JSON(`{}`)).Want(t, 200)
	policy := string(auditor.Do(t, "GET", "/v1/audit/trust", nil).Want(t, 200).Body)
	_, err = trust.ParsePolicy([]byte(policy))
	assert.NoError(t, err, "%s", policy)
	for _, origin := range []string{home.ID + "/e1", home.ID + "/e2", "system/e1", "system/e2"} {
		assert.Contains(t, policy, "log "+own.Cluster+"/"+origin+"+", "the policy and the key of %s", origin)
		assert.Equal(t, strings.Contains(policy, "valid "+own.Cluster+"/"+origin+"+"), strings.HasSuffix(origin, "/e1"),
			"the policy and the key of %s: origin: %s", origin, policy)
	}

	// A lost node that returns is not admitted.
	c.StartAgain(t, gone[0])
	// A new node receives all data.
	c.Nodes = []*appliancetest.Node{n}
	fresh := c.Join(t, "d")
	waitForDecision(t, fresh.At(op), session)
	if again := auditEvents(t, fresh.At(home.Admin), "log=system&limit=200&epoch=1"); len(again) != len(closed) {
		t.Errorf("a new node has %d events of the closed log, not %d", len(again), len(closed))
	}
	if a := gone[0].Home.Admin.Do(t, "GET", "/readyz", nil); a.Status == 200 {
		t.Error("a lost node that came back serves")
	}
	if err := c.Ended(gone[0]); err != nil {
		t.Log(err)
	}
	for _, one := range []*appliancetest.Node{fresh, n} {
		c.Stop(t, one)
		report, err := offline.Check(context.Background(), one.Data, func(string, int, int) {})
		require.NoError(t, err)
		kept := slices.ContainsFunc(report.Notes, func(note string) bool { return strings.Contains(note, "before a recovery") })
		require.Equal(t, one == n, kept, "kept: %+v", report)
		for _, f := range report.Findings {
			assert.Equal(t, "evidence", f.Kind, "Kind: %v", f) // pictures may not all have come yet, or were on the lost nodes alone
		}
	}
}

// testRestore restores from the backup alone, which was written both before and after the recovery.
func (c *testCluster) testRestore(t *testing.T) {
	testtier.Sequential(t)
	n := c.Nodes[0]
	data := filepath.Join(t.TempDir(), "data")
	r, err := offline.Restore(t.Context(), offline.RestoreOptions{Source: c.backup, Data: data, Watch: time.Second}, time.Now())
	require.NoError(t, err)
	// the recovery had removed two
	assert.Len(t, r.Former, 1, "Former")
	assert.EqualValues(t, 3, r.Epoch, "Epoch")
	n.Change(func(c *appliance.Config) { c.Data, c.SealFile = data, data+".seal" })
	c.StartAgain(t, n)
	defer c.Stop(t, n) // before its directory is removed
	n.Serving(t)
	s := n.ClusterStatus(t)
	assert.Len(t, s.Members, 1, "the cluster after the restore: Members")
	assert.True(t, s.Quorum, "the cluster after the restore: Quorum")
	op := n.Home.Key(t, access.Operator)
	session := op.Filled(t)
	op.Do(t, "POST", "/v1/sessions/"+session+"/submit", nil).Want(t, 202)
	waitForDecision(t, op, session)
}
