package appliance_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/ops/membership"
	"gatehouse/store/testwait"
)

// setDraining turns draining of a node on or off.
func setDraining(t *testing.T, through, of *appliancetest.Node, draining bool) {
	t.Helper()
	through.Home.Admin.Do(t, "PUT", "/v1/cluster/members/"+of.ID(t), appliancetest.JSON(map[string]bool{"draining": draining})).Want(t, 200)
}

// testDraining checks that a draining node gets no jobs, whichever node they are submitted to.
func (c *testCluster) testDraining(t *testing.T) {
	of := c.Nodes[1]
	home := c.Nodes[0].TestTenant(t, "specimens")
	ops := c.clientPerNode(home.Key(t, access.Operator))
	setDraining(t, c.Nodes[0], of, true)
	for _, n := range c.Nodes {
		testwait.For(t, "every node to learn of the drain", func() bool {
			return slices.ContainsFunc(n.Appliance().Members().Directory.All(), func(m membership.Member) bool { return m.Node == of.ID(t) && m.Draining })
		})
	}
	var all []string
	for i := range 4 {
		op := ops[i%3]
		id := fillWithSpecimens(t, op)
		op.Do(t, "POST", "/v1/sessions/"+id+"/submit?wait=30s", nil).Want(t, 200)
		all = append(all, id)
	}
	for _, id := range all {
		a := ops[0].Do(t, "GET", "/v1/sessions/"+id+"?wait=30s", nil).Want(t, 200)
		assert.Equal(t, "approved", a.Text(t, "state"), "state: %s", a.Body)
		if got := sessionRow(t, c.Nodes[0], home.ID, id).Node; got == of.ID(t) {
			t.Errorf("%s was the job of a node that drains", id)
		}
	}
	setDraining(t, of, of, false)
}

// assertDecidedOnce waits until other nodes have decided each session exactly once.
func (c *testCluster) assertDecidedOnce(t *testing.T, op *appliancetest.Client, home *appliancetest.Tenant, all []string) {
	t.Helper()
	for _, id := range all {
		a := op.Do(t, "GET", "/v1/sessions/"+id+"?wait=30s", nil).Want(t, 200)
		if a.Text(t, "state") != "approved" {
			t.Errorf("not approved: %s", a.Body)
		}
	}
	made := map[string]int{}
	for _, l := range home.Leaves(t) {
		if l.Action == "decision.make" {
			made[l.Object["id"]]++
		}
	}
	for _, id := range all {
		if made[id] != 1 {
			t.Errorf("%s was decided %d times", id, made[id])
		}
	}
}

// assertDecidedElsewhere checks that other nodes decided the sessions, and that no crash was counted.
func (c *testCluster) assertDecidedElsewhere(t *testing.T, node, through *appliancetest.Node, home *appliancetest.Tenant, all []string) {
	t.Helper()
	for _, id := range all {
		r := sessionRow(t, through, home.ID, id)
		assert.NotEqual(t, node.ID(t), r.Node, "Node")
		assert.Zero(t, r.Deaths, "Deaths")
	}
}

// queueJobsOn assigns a test tenant's jobs to a node whose workers do not start them.
func (c *testCluster) queueJobsOn(t *testing.T, op *appliancetest.Client, home *appliancetest.Tenant, through, at *appliancetest.Node) (all []string) {
	t.Helper()
	at.Appliance().Jobs().Pause()
	for range 4 {
		id := fillWithSpecimens(t, op)
		submitTo(t, op, home, through, at, id)
		all = append(all, id)
	}
	return all
}

// warnings returns the warnings in a node's log.
func warnings(n *appliancetest.Node) string {
	var all []string
	for line := range strings.SplitSeq(n.Log(), "\n") {
		if strings.Contains(line, `"WARN"`) || strings.Contains(line, `"ERROR"`) {
			all = append(all, line)
		}
	}
	return strings.Join(all, "\n")
}

// testGracefulStop checks that a graceful shutdown hands over queued and running jobs without counting a crash.
func (c *testCluster) testGracefulStop(t *testing.T) {
	leader := c.Leader(t)
	at := c.nodeOtherThan(leader)
	through := c.nodeOtherThan(leader, at)
	home := through.Tenant(t)
	op := home.Key(t, access.Operator)
	jobs := at.Appliance().Jobs()
	jobs.Pause()
	var all []string
	for range 4 { // with real pictures, because a simulated job would end before the shutdown
		all = append(all, submitNewSessionTo(t, op, home, through, at, "customer 1"))
	}
	jobs.Resume()
	testwait.Until(t, func() bool { return jobs.Stats().Running > 0 }, func() string { return "a job is in hand" })
	c.Stop(t, at)
	stopped := time.Now()
	for _, id := range all {
		if r := sessionRow(t, leader, home.ID, id); r.State == "submitted" && r.Node == at.ID(t) {
			t.Errorf("after the stop a job is still its own:\n%s", warnings(at))
		}
	}
	c.assertDecidedOnce(t, op, home, all)
	for _, id := range all {
		if r := sessionRow(t, leader, home.ID, id); r.Deaths != 0 {
			t.Errorf("%d deaths of an orderly stop", r.Deaths)
		}
	}
	t.Logf("all are decided %v after the stop", time.Since(stopped))
	c.restart(t, at)
}

// testSealedNode checks that other nodes take over the jobs of a reachable but sealed node.
func (c *testCluster) testSealedNode(t *testing.T) {
	at := c.nodeOtherThan(c.Leader(t))
	through := c.nodeOtherThan(at)
	home := through.TestTenant(t, "specimens")
	op := home.Key(t, access.Operator)
	all := c.queueJobsOn(t, op, home, through, at)
	at.At(through.Home.Admin).Do(t, "POST", "/v1/seal/close", nil).Want(t, 200)
	c.assertDecidedOnce(t, op, home, all)
	c.assertDecidedElsewhere(t, at, through, home, all)
	c.Stop(t, at)
	c.restart(t, at)
}

// testPartitionedLeader checks that other nodes decide a partitioned leader's jobs exactly once, including a running one.
func (c *testCluster) testPartitionedLeader(t *testing.T) {
	lost := c.Leader(t)
	through := c.nodeOtherThan(lost)
	home := through.TestTenant(t, "specimens")
	op := home.Key(t, access.Operator)
	all := c.queueJobsOn(t, op, home, through, lost)
	require.NoError(t, lost.Appliance().CutOff())
	lost.Appliance().Jobs().Resume()
	testwait.For(t, "another leader", func() bool { // a request waits only some seconds for one
		leader := through.Appliance().Raft().Status().Leader
		return leader != "" && leader != lost.ID(t)
	})
	c.assertDecidedOnce(t, op, home, all)
	c.assertDecidedElsewhere(t, lost, through, home, all)
	c.kill(t, lost)
	c.restart(t, lost)
	c.assertDecidedOnce(t, op, home, all) // it contributes no results of its own
}

// kill stops a node abruptly once its workers are idle, so that no model is closed while in use.
func (c *testCluster) kill(t *testing.T, n *appliancetest.Node) {
	t.Helper()
	jobs := n.Appliance().Jobs()
	jobs.Pause()
	testwait.Until(t, func() bool { return jobs.Stats().Running == 0 }, func() string { return "the workers end" })
	require.NoError(t, n.Appliance().Kill())
	require.ErrorIs(t, c.Ended(n), appliance.ErrKilled)
}
