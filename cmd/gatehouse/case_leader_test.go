package main_test

import (
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/store/disk/killpoint"
	"gatehouse/store/testtier"
)

// The leader crashes after a review decision is committed but before it responds. A retry gets the response
// from another node, and there is one decision.
func TestLeaderDiesOverADecision(t *testing.T) {
	testtier.Full(t)
	armed := filepath.Join(t.TempDir(), "armed")
	t.Setenv(killpoint.Variable, armed)
	c := startCluster(t, nextRelease(t))
	leader := c.nodes[0]
	for _, name := range []string{"one", "another"} { // the same face, so the second goes to review
		require.NoError(t, c.verify(t.Context(), c.branch[leader], name))
	}
	leader.createClient(t, "reviewer", "reviewer") // the branch has sent the session, and so has no vote
	reviewer := c.failoverClient("reviewer")
	taken, err := retry(t.Context(), func() (*api.Case, error) { return reviewer.NextCase(t.Context(), "take", "") })
	require.NoError(t, err)

	c.transferLeadership(leader) // the load may have caused an election
	decide := func(key string, d api.CaseDecision) (*api.Case, error) {
		return retry(t.Context(), func() (*api.Case, error) { return reviewer.DecideCase(t.Context(), key, taken.Id, d) })
	}
	approve := api.CaseDecision{Outcome: api.CaseOutcomeApproved, Reason: api.CaseReasonOtherOnFile}
	writeFile(t, armed, []byte(killpoint.Agreed))
	done, err := decide("decided", approve)
	require.NoError(t, err)
	require.NotNil(t, done.Review, "done.Review")
	require.Equal(t, api.CaseOutcomeApproved, done.Review.Outcome, "done.Review.Outcome")
	var died *exec.ExitError
	err = leader.Wait(clusterTimeout)
	require.ErrorAs(t, err, &died, "the leader did not die")
	require.Equal(t, syscall.SIGKILL, died.Sys().(syscall.WaitStatus).Signal(), "the leader did not die: Signal")
	leader.Node = nil
	var refused *client.Problem
	_, err = decide("again", api.CaseDecision{Outcome: api.CaseOutcomeRejected, Reason: api.CaseReasonNotLive})
	require.ErrorAs(t, err, &refused, "a second decision")
	assert.Equal(t, 409, refused.Status, "a second decision: refused.Status")

	leader.start(t)
	c.waitForEqualStates()
	for _, s := range c.nodes {
		a, err := retry(t.Context(), func() (*api.Session, error) { return c.branch[s].Session(t.Context(), taken.Session, 0) })
		require.NoError(t, err)
		assert.Equal(t, api.SessionStateApproved, a.State, "State")
		require.NotNil(t, a.Review, "Review")
		assert.Len(t, a.Review.Votes, 1, "Review.Votes")
	}
	action, object := "review.decide", taken.Id
	found, err := retry(t.Context(), func() (*api.AuditFound, error) {
		return c.anyNode.SearchAudit(t.Context(), api.AuditQuery{Action: &action, Object: &object})
	})
	require.NoError(t, err)
	assert.EqualValues(t, 1, found.Total, "found.Total")
	for _, s := range c.nodes {
		s.stop(t)
	}
}
