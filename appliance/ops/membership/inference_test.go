package membership_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/store/testwait"
)

// Inference nodes are passed over when the nodes that joined after them are promoted, and replace only each other.
func TestInferenceNodesNeverVote(t *testing.T) {
	t.Parallel()
	h := founded(t)
	a := h.nodes[0]
	if _, err := a.Invite(t.Context(), access.Caller{}, "a", true); !errors.Is(err, problem.New(problem.BadValue, "")) {
		t.Errorf("an inference node was invited to replace a voter: %v", err)
	}
	token, err := a.Invite(t.Context(), access.Caller{}, "", true)
	must(t, err)
	old := h.enter(t, h.applicant(t, "old"), token)
	if err := a.Transfer(t.Context(), access.Caller{}, ""); err == nil || !strings.Contains(err.Error(), "no other node has a vote") {
		t.Errorf("transfer without a second voter: %v", err)
	}
	gpu := h.join(t, "gpu", "old")
	b, c := h.join(t, "b", ""), h.join(t, "c", "")
	testwait.For(t, "three voters, and the replacement", func() bool { return len(a.voters(t)) >= 3 && !slices.Contains(h.servers(t), old.id) })
	if got := a.voters(t); len(got) != 3 || !slices.Contains(got, b.id) || !slices.Contains(got, c.id) {
		t.Errorf("%v vote; the inference node is %s", got, gpu.id)
	}
	if err := gpu.Transfer(t.Context(), access.Caller{}, "gpu"); !errors.Is(err, problem.New(problem.ClusterState, "")) {
		t.Errorf("transfer to the inference node: %v", err)
	}
	b.stop()
	gpu.stop()
	testwait.For(t, "a quorum with two of four nodes", func() bool {
		return !a.IsUp(b.id) && !a.IsUp(gpu.id) && a.overview(t).Quorum && a.raft.Read(t.Context()) == nil
	})
}
