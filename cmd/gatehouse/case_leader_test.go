package main_test

import (
	"errors"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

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
		if err := c.verify(t.Context(), c.branch[leader], name); err != nil {
			t.Fatal(err)
		}
	}
	taken, err := retry(t.Context(), func() (*api.Case, error) { return c.branch[leader].NextCase(t.Context(), "take", "") })
	if err != nil {
		t.Fatal(err)
	}

	c.transferLeadership(leader) // the load may have caused an election
	decide := func(key string, d api.CaseDecision) (*api.Case, error) {
		return retry(t.Context(), func() (*api.Case, error) { return c.anyNode.DecideCase(t.Context(), key, taken.Id, d) })
	}
	approve := api.CaseDecision{Outcome: api.CaseOutcomeApproved, Reason: api.CaseReasonOtherOnFile}
	writeFile(t, armed, []byte(killpoint.Agreed))
	done, err := decide("decided", approve)
	if err != nil || done.Review == nil || done.Review.Outcome != api.CaseOutcomeApproved {
		t.Fatalf("%+v, %v", done, err)
	}
	var died *exec.ExitError
	if err := leader.Wait(clusterTimeout); !errors.As(err, &died) || died.Sys().(syscall.WaitStatus).Signal() != syscall.SIGKILL {
		t.Fatalf("the leader did not die: %v", err)
	}
	leader.Node = nil
	var refused *client.Problem
	if _, err := decide("again", api.CaseDecision{Outcome: api.CaseOutcomeRejected, Reason: api.CaseReasonNotLive}); !errors.As(err, &refused) ||
		refused.Status != 409 {
		t.Errorf("a second decision: %v", err)
	}

	leader.start(t)
	c.waitForEqualStates()
	for _, s := range c.nodes {
		a, err := retry(t.Context(), func() (*api.Session, error) { return c.branch[s].Session(t.Context(), taken.Session, 0) })
		if err != nil || a.State != api.SessionStateApproved || a.Review == nil || len(a.Review.Votes) != 1 {
			t.Errorf("%s: %+v, %v", filepath.Base(s.Data), a, err)
		}
	}
	action, object := "review.decide", taken.Id
	found, err := retry(t.Context(), func() (*api.AuditFound, error) {
		return c.anyNode.SearchAudit(t.Context(), api.AuditQuery{Action: &action, Object: &object})
	})
	if err != nil || found.Total != 1 {
		t.Errorf("%+v, %v", found, err)
	}
	for _, s := range c.nodes {
		s.stop(t)
	}
}
