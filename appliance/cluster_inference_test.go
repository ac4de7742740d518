package appliance_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/offline"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// An inference node verifies, can be lost without stopping anything, and keeps its role in a recovery.
func TestInferenceNode(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	c := appliancetest.FoundCluster(t)
	a, gpu := c.Nodes[0], c.JoinWith(t, "gpu", `{"no_vote":true}`)
	op, home := a.Home.Key(t, access.Operator), a.Home
	roles := func(want string) {
		t.Helper()
		var got []string
		testwait.Until(t, func() bool {
			got = nil
			for _, m := range a.ClusterStatus(t).Members {
				role := strings.Replace(fmt.Sprint(m.Role), "leader", "voter", 1) // either of two voters may lead
				got = append(got, fmt.Sprint(m.Name, " ", role, " ", m.Up))
			}
			slices.Sort(got)
			return strings.Join(got, ", ") == want
		}, func() string { return fmt.Sprint(want, ", not ", got) })
	}
	verifiesOnGPU := func() {
		t.Helper()
		testwait.For(t, "the inference node to take jobs", func() bool {
			r, up := a.Appliance().Members().LastReport(gpu.ID(t))
			return up && r.CanVerify()
		})
		session := submitNewSessionTo(t, gpu.At(op), home, a, gpu, "customer 1")
		waitForDecision(t, op, session)
		if node := sessionRow(t, a, home.ID, session).Node; node != gpu.ID(t) {
			t.Errorf("%s verified it", node)
		}
	}
	roles("a voter true, gpu inference true")
	verifiesOnGPU()
	home.Admin.Do(t, "PUT", "/v1/cluster/members/gpu/capacity", appliancetest.JSON(`{"workers":3}`)).Want(t, 200)
	home.Admin.Do(t, "PUT", "/v1/cluster/members/gpu/capacity", appliancetest.JSON(`{"devices":["cuda:0"]}`)).Want(t, 409)
	status := gpu.At(home.Admin).Do(t, "GET", "/v1/status", nil).Want(t, 200)
	assert.Contains(t, string(status.Body), "is an inference node")
	there, here := gpu.Appliance().Jobs().Stats().Workers, a.Appliance().Jobs().Stats().Workers
	assert.Equal(t, 4, there, "there")
	assert.Equal(t, 2, here, "here")

	gpu.Appliance().Jobs().Pause()
	waits := submitNewSessionTo(t, op, home, a, gpu, "customer 1")
	(&testCluster{Cluster: c}).kill(t, gpu)
	op.Filled(t) // a picture needs no copy on it
	waitForDecision(t, op, waits)
	roles("a voter true, gpu inference false")
	if keys := home.Admin.Do(t, "GET", "/v1/keys", nil).Want(t, 200).Body; !strings.Contains(string(keys), `"pending_nodes":["gpu"]`) {
		t.Errorf("the keys' status does not name the node that is down: %s", keys)
	}
	home.Admin.Do(t, "PUT", "/v1/cluster/members/gpu/capacity", appliancetest.JSON(`{"workers":3}`)).Want(t, 503)
	c.StartAgain(t, gpu)
	gpu.Serving(t)
	roles("a voter true, gpu inference true")

	// A second voter, which is then lost, leaves the first without a majority.
	b := c.Join(t, "b")
	testwait.For(t, "a second voter", func() bool { return a.Appliance().Members().Raft.Promote(t.Context(), b.ID(t)) == nil })
	roles("a voter true, b voter true, gpu inference true")
	for _, n := range []*appliancetest.Node{gpu, b, a} {
		(&testCluster{Cluster: c}).kill(t, n)
	}
	voter, inference := readSurvivor(t, a), readSurvivor(t, gpu)
	ahead := inference
	ahead.Term, ahead.Index = voter.Term, voter.Index+1 // the lost voters may have acknowledged this entry
	if _, err := offline.PlanRecovery(gpu.Data, []offline.Survivor{inference}); !errors.Is(err, offline.ErrRecovery) {
		t.Errorf("the inference node alone: %v", err)
	}
	if _, err := offline.PlanRecovery(a.Data, []offline.Survivor{voter, ahead}); !errors.Is(err, offline.ErrRecovery) {
		t.Errorf("an inference node that is ahead: %v", err)
	}
	for _, n := range []*appliancetest.Node{a, gpu} {
		r, err := offline.Recover(n.Data, []offline.Survivor{voter, inference}, nil, time.Now())
		require.NoError(t, err)
		require.Equal(t, []string{voter.Node}, r.Voters, "Voters")
		require.Equal(t, []string{inference.Node}, r.Inference, "Inference")
		c.StartAgain(t, n)
	}
	a.Serving(t)
	gpu.Serving(t)
	roles("a voter true, gpu inference true")
	verifiesOnGPU()

	// The inference node is now the oldest member, but the restored node takes the place of one that may vote.
	c.Join(t, "c")
	from := enableBackup(t, a, t.TempDir(), t.TempDir())
	successor := c.Nodes[3]
	testwait.For(t, "a second voter", func() bool { return a.Appliance().Members().Raft.Promote(t.Context(), successor.ID(t)) == nil })
	testwait.For(t, "the removal", func() bool { // an election may hide the success of an earlier attempt
		return slices.Contains([]int{200, 404}, successor.Home.Admin.Do(t, "DELETE", "/v1/cluster/members/a", nil).Status)
	})
	removed := successor.Appliance().Applied()
	testwait.For(t, "the backup", func() bool { return successor.Appliance().Backup().Index >= removed })
	_ = c.Ended(a) // it has exited, or is about to
	r, err := offline.Restore(t.Context(), offline.RestoreOptions{Source: from, Data: t.TempDir() + "/data", Copy: true}, time.Now())
	require.NoError(t, err)
	assert.Equal(t, successor.ID(t), r.Node, "Node")
	assert.Equal(t, []string{gpu.ID(t)}, r.Former, "Former")
}
