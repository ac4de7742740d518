package appliance_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/testtier"
)

// A session that was running during three crashes fails with that reason. The others are decided at their
// first attempt.
func TestThreeDeaths(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	n := appliancetest.Start(t)
	op := n.Home.Key(t, access.Operator)
	var innocent []string
	for range 6 {
		innocent = append(innocent, op.FilledOf(t, "customer 1"))
	}
	poison := op.FilledOf(t, "customer 1")
	n.Appliance().Jobs().Pause() // otherwise the queue sheds load, or the last session is decided before the restart
	for _, id := range append(innocent, poison) {
		op.Do(t, "POST", "/v1/sessions/"+id+"/submit", nil).Want(t, 202)
	}
	for range 3 {
		n.Restart(t, func() { // as a killed process leaves it
			require.NoError(t, os.WriteFile(filepath.Join(n.Data, "jobs", poison), nil, 0o600))
		})
	}
	s := op.Do(t, "GET", "/v1/sessions/"+poison+"?wait=30s", nil).Want(t, 200)
	assert.Equal(t, "failed", s.Text(t, "state"), "state")
	assert.Equal(t, "worker_died", s.Text(t, "failure"), "failure")
	assert.Equal(t, "3", s.Text(t, "attempt"), "attempt")
	for _, id := range innocent {
		s := op.Do(t, "GET", "/v1/sessions/"+id+"?wait=30s", nil).Want(t, 200)
		assert.Equal(t, "approved", s.Text(t, "state"), "state")
		assert.Equal(t, "1", s.Text(t, "attempt"), "attempt")
	}
	counts := map[string]int{}
	for _, l := range n.Home.Leaves(t) {
		if l.Object["id"] == poison {
			counts[l.Action]++
			if l.Action == "session.retry" || l.Action == "session.fail" {
				assert.Equal(t, "worker_died", l.Reason, "Reason: %+v", l)
			}
		}
	}
	assert.Equal(t, 2, counts["session.retry"], "counts[session.retry]")
	assert.Equal(t, 1, counts["session.fail"], "counts[session.fail]")
	assert.Zero(t, counts["decision.make"], "counts[decision.make]")
	op.Do(t, "POST", "/v1/sessions/"+poison+"/submit", nil).Refused(t, "session-closed")
}

// A session submitted before a shutdown is decided exactly once after the restart.
func TestSubmittedSurvivesAStop(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home := n.Tenant(t)
	op := home.Key(t, access.Operator)
	var all []string
	for range 4 {
		id := op.FilledOf(t, "customer 1")
		op.Do(t, "POST", "/v1/sessions/"+id+"/submit", nil).Want(t, 202)
		all = append(all, id)
	}
	n.Restart(t, nil)
	for _, id := range all {
		s := op.Do(t, "GET", "/v1/sessions/"+id+"?wait=30s", nil).Want(t, 200)
		assert.Equal(t, "approved", s.Text(t, "state"), "state: %s", s.Body)
	}
	counts := appliancetest.Counts(home.Leaves(t))
	assert.Equal(t, 4, counts["decision.make"], "counts[decision.make]")
	assert.Zero(t, counts["session.retry"], "counts[session.retry]")
}

// submitToAbsentNode submits a session to another node, which does not exist.
func submitToAbsentNode(t *testing.T, n *appliancetest.Node, in *appliance.Node, node string) (id string) {
	t.Helper()
	op := n.Home.Key(t, access.Operator)
	id = op.FilledOf(t, "customer 1")
	c := callerOf(n.Home, op)
	_, err := in.Records().Propose(t.Context(), c, command.Type_SUBMIT, &command.Submit{Session: id, Node: node}, nil,
		proposal.Event(c, audit.SessionSubmit, "session", id))
	require.NoError(t, err)
	return id
}

// reassignJobs reassigns a node's jobs to another node.
func reassignJobs(t *testing.T, in *appliance.Node, from, to string) {
	t.Helper()
	require.NoError(t, in.Pipeline().ReassignFrom(t.Context(), from, func() string { return to }))
}

// A job that was only queued on lost nodes is not blamed, however many they were. A job that was running at a
// crash is, wherever it has moved since.
func TestLostNodes(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	var in *appliance.Node
	n := appliancetest.Start(t, appliancetest.Opened(func(n *appliance.Node) { in = n }))
	op := n.Home.Key(t, access.Operator)
	waited, died := submitToAbsentNode(t, n, in, "nod_1"), submitToAbsentNode(t, n, in, "nod_1")
	for i := 1; i < 5; i++ {
		reassignJobs(t, in, fmt.Sprint("nod_", i), fmt.Sprint("nod_", i+1))
	}
	n.Restart(t, func() { // the job was running when this node was lost
		require.NoError(t, os.WriteFile(filepath.Join(n.Data, "jobs", died), nil, 0o600))
	})
	n.Restart(t, nil) // a crash is counted once
	r := sessionRow(t, n, n.Home.ID, died)
	require.EqualValues(t, 1, r.Deaths, "Deaths")
	require.Equal(t, "nod_5", r.Node, "Node")
	require.Equal(t, state.Submitted, r.State, "State")
	reassignJobs(t, in, "nod_5", in.Records().Node)
	for id, deaths := range map[string]uint32{waited: 0, died: 1} {
		s := op.Do(t, "GET", "/v1/sessions/"+id+"?wait=30s", nil).Want(t, 200)
		assert.Equal(t, "approved", s.Text(t, "state"), "state: %s", s.Body)
		if r := sessionRow(t, n, n.Home.ID, id); r.Deaths != deaths {
			t.Errorf("%d deaths, want %d", r.Deaths, deaths)
		}
	}
}

// A job that crashes whole hosts, and so leaves no marker, is not reassigned for ever.
func TestPoisonThatLeavesNoWord(t *testing.T) {
	testtier.Sequential(t)
	t.Parallel()
	n, in := startWithInternals(t)
	id := submitToAbsentNode(t, n, in, "nod_0")
	for i := range 100 {
		reassignJobs(t, in, fmt.Sprint("nod_", i%2), fmt.Sprint("nod_", (i+1)%2))
	}
	r := sessionRow(t, n, n.Home.ID, id)
	assert.Equal(t, state.Failed, r.State, "State")
	assert.Equal(t, "node_lost", r.Failure, "Failure")
	assert.GreaterOrEqual(t, r.Attempt, uint32(15), "Attempt")
}
