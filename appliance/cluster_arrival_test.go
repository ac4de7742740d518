package appliance_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// Each request of a customer reaches another node, as behind a round-robin load balancer.
func TestWorkFollowsTheMemo(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	c := appliancetest.StartCluster(t)
	first, second, holder := c.Nodes[0], c.Nodes[1], c.Nodes[2]
	if holder == c.Leader(t) { // it is stopped later, which must cause no election
		second, holder = holder, second
	}
	branch, e := first.Home.Key(t, access.Operator), appliancetest.Evidence(t)
	var id, token string
	send := func(n *appliancetest.Node, path string, body *appliancetest.Body) {
		phone := &appliancetest.Device{HTTP: n.Dial(t, nil), Origin: "https://" + n.Appliance().CaptureAddress(), Token: token}
		phone.Do(t, "POST", "/capture/session/"+id+path, body).Want(t, 200)
	}
	put := func(n *appliancetest.Node, slot string, file []byte) {
		send(n, "/evidence/"+slot, &appliancetest.Body{Kind: "image/jpeg", Bytes: file})
	}
	row := func() *command.Session {
		branch.Do(t, "GET", "/v1/sessions/"+id, nil).Want(t, 200) // so that the node has caught up
		return sessionRow(t, first, first.Home.ID, id)
	}
	has := func(n *appliancetest.Node, slot string) bool {
		return n.Appliance().Pipeline().Memos().Has(row(), state.EvidenceIn(row(), slot))
	}
	begin := func() {
		a := branch.Do(t, "POST", "/v1/sessions", requestWithLink("1")).Want(t, 201)
		phone := &appliancetest.Device{HTTP: first.Dial(t, nil)}
		id, token = a.Text(t, "id"), phone.Do(t, "POST", a.Text(t, "capture_link.url"), appliancetest.JSON(`{}`)).Want(t, 200).Text(t, "token")
		put(holder, state.SlotFront, e.Document)
		require.True(t, has(holder, state.SlotFront), "the node that received the document has checked it")
	}
	finish := func() (node string) {
		send(second, "/submit", nil)
		decided := branch.Decided(t, branch.Do(t, "GET", "/v1/sessions/"+id, nil))
		assert.Equal(t, "review", decided.Text(t, "state"), "state without the challenge")
		return row().Node
	}
	for _, n := range c.Nodes {
		testwait.For(t, "the node to take jobs", n.Appliance().Members().TakesJobs)
	}

	begin()
	put(first, state.SlotSelfie, appliancetest.Outcome(t, "approved"))
	assert.NotEmpty(t, state.EvidenceIn(row(), state.SlotSelfie).Refused, "the holder's reason to refuse a specimen")
	put(first, state.SlotSelfie, e.Selfie)
	assert.True(t, has(holder, state.SlotSelfie), "the holder has checked the selfie")
	assert.False(t, has(first, state.SlotSelfie), "the node that received the selfie has checked it too")
	assert.Equal(t, holder.ID(t), finish(), "the node that verified")
	testwait.For(t, "the memo to be dropped", func() bool { return !has(holder, state.SlotFront) })

	begin()
	for !holder.Appliance().Jobs().Busy() {
		end, _ := holder.Appliance().Jobs().BeginCheck(false)
		defer end()
	}
	put(first, state.SlotSelfie, e.Selfie)
	assert.True(t, has(first, state.SlotSelfie), "the receiving node checks in place of a busy holder")
	gone := holder.ID(t)
	c.Stop(t, holder)
	assert.NotEqual(t, gone, finish(), "the node that verified after the holder has stopped")
}
