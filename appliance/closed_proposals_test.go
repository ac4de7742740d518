package appliance_test

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/audit"
	"gatehouse/store/testtier"
)

// These tests extend those of closed_test.go to the proposals of a live tenant, which a trial does not have.

// proposingNode is a live node on which a hold's end and retention periods await the superuser's approval.
type proposingNode struct {
	*populatedNode
	proposer *appliancetest.Client
}

func startWithProposals(t *testing.T, options ...appliancetest.Option) *proposingNode {
	t.Helper()
	n := appliancetest.Start(t, options...)
	h := &proposingNode{
		populatedNode: &populatedNode{Node: n, superuser: n.Home.NewKey(t, access.Roles()...), ids: appliancetest.UnknownIDs()},
		proposer:      n.Home.NewKey(t, access.Compliance),
	}
	h.ids["held"] = h.superuser.Do(t, "GET", "/v1/sessions/"+h.superuser.Create(t), nil).Want(t, 200).Text(t, "subject")
	h.propose(t)
	return h
}

func (h *proposingNode) propose(t *testing.T) {
	t.Helper()
	hold := "/v1/holds/" + h.ids["held"]
	h.proposer.Do(t, "PUT", hold, appliancetest.JSON(`{"reason":"x"}`)).Want(t, 200)
	h.ids["approval"] = h.proposer.Do(t, "DELETE", hold, nil).Refused(t, "awaits-approval").Text(t, "proposal")
	h.proposer.Do(t, "PUT", "/v1/retention", appliancetest.JSON(`{"pictures":60,"templates":60,"results":60}`)).Want(t, 200)
}

// pending returns all that awaits the superuser.
func (h *proposingNode) pending(t *testing.T) string {
	t.Helper()
	return h.superuser.Do(t, "GET", "/v1/approvals", nil).Want(t, 200).Text(t, "approvals")
}

// settlingRoutes returns the routes that settle the node's proposals, the rejections first.
func settlingRoutes() (all []access.Route) {
	for _, operation := range []string{"rejectProposal", "withdrawRetention", "approveProposal", "approveRetention"} {
		all = append(all, access.RouteOf(operation))
	}
	return all
}

// assertAllSettle checks that each route succeeds, and is audited.
func (h *proposingNode) assertAllSettle(t *testing.T) {
	t.Helper()
	for _, r := range settlingRoutes() {
		if r.Operation == "approveProposal" {
			h.propose(t)
		}
		h.sendExample(t, r, "good").Want(t, 200)
	}

	logged := map[string][]audit.Action{}
	for _, l := range h.superuser.Leaves(t, "tenant") {
		logged[l.Req.RequestID] = append(logged[l.Req.RequestID], audit.Action(l.Action))
	}
	for _, r := range settlingRoutes() {
		want := r.Audit
		if r.Operation == "approveProposal" { // an act that was held has its own event
			want = audit.RetentionHoldClear
		}
		assert.Contains(t, logged["good-"+r.Operation], want, "the events of %s", r.Operation)
	}
}

func TestNothingWithoutAgreementSettlesAProposal(t *testing.T) {
	t.Parallel()
	quorum := &fakeConsensus{}
	h := startWithProposals(t, appliancetest.Opened(func(n *appliance.Node) {
		n.WrapCluster(func(c proposal.Cluster) proposal.Cluster {
			quorum.Cluster = c
			return quorum
		})
	}))
	before := h.pending(t)

	quorum.setMode(noQuorum)
	h.assertAllRefused(t, "cut", settlingRoutes(), "unavailable")
	quorum.setMode(withQuorum)
	assert.Equal(t, before, h.pending(t), "the proposals")
	h.assertNotAudited(t, "cut")
	h.assertAllSettle(t)
}

func TestNothingWithoutItsLeafSettlesAProposal(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	h := startWithProposals(t)
	before := h.pending(t)

	h.superuser.Do(t, "POST", "/v1/seal/close", nil).Want(t, 200)
	h.assertAllRefused(t, "sealed", settlingRoutes(), "sealed")
	h.superuser.Do(t, "POST", "/v1/seal/open", appliancetest.JSON(`{"file":true}`)).Want(t, 200)
	h.waitUntilReady(t)

	failWrites(t, filepath.Join(h.Data, "raft", "log"))
	for _, r := range settlingRoutes() {
		path, body, headers := h.example(t, r, "full")
		if a, err := h.superuser.Send(h.superuser.Request(t, r.Method, path, body, headers...)); err == nil { // the node exits
			h.assertRefused(t, "full", r, a, "unavailable")
		}
	}
	h.restartAfterFullDisk(t)

	assert.Equal(t, before, h.pending(t), "the proposals")
	h.assertNotAudited(t, "sealed", "full")
	h.assertAllSettle(t)
}
