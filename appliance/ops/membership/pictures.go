package membership

import (
	"context"
	"fmt"
	"slices"
	"time"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/walk"
)

// longCopy is the remaining time from which a node's copying is a problem. Less is what an ordinary restart leaves.
const longCopy = time.Minute

// isDispensable reports whether a member other than node is known to have every picture. It only reads the latest reports.
func (s *Service) isDispensable(node string) bool {
	if s.Directory.IsInferenceNode(node) { // no upload has counted its copies
		return true
	}
	hasAll := func(other string) bool {
		r, up := s.LastReport(other)
		return other != node && up && r.Missing == 0 && !s.Directory.IsInferenceNode(other)
	}
	return slices.ContainsFunc(s.Directory.Others(s.Node), hasAll) || (node != s.Node && s.Local().Missing == 0)
}

// checkNoLastCopies returns an error that counts the pictures which the cluster would lose with a member. It walks all pictures.
func (s *Service) checkNoLastCopies(ctx context.Context, node string) error {
	whose := node
	if node == s.Node {
		whose = ""
	}
	count, err := s.CountLastCopies(ctx, whose)
	if err != nil || count == 0 {
		return err
	}

	name := s.Directory.Name(node)
	has, next := "has", "wait until 'gatehouse cluster status' shows that another node answers and has no pictures missing"
	if !s.IsUp(node) {
		has, next = "does not answer, and may have", "start the nodes that are down, and wait until no pictures are missing"
	}
	return problem.New(problem.ClusterState, "%s %s the last copy of pictures that no other reachable node has (%d)", name, has, count).
		WithAdvice(next + ". To lose those that no backup has, run 'gatehouse cluster remove " + name + " --accept-loss'")
}

// pictureProblems returns the members that will be copying pictures for a while, and those that stay only for their pictures.
func (o *Overview) pictureProblems() (all []Problem) {
	const runbook = "docs/runbook.md#pictures-are-missing"
	for i := range o.Members {
		m := &o.Members[i]
		if r := &m.Report; m.Up && r.Missing > 0 && r.CopyTime >= longCopy {
			cause := fmt.Sprintf("NODE lacks %d pictures, and will have copied them in about %s.", r.Missing, walk.Round(r.CopyTime))
			all = append(all, NewProblem(PicturesCopying, runbook, cause, "Until then, keep the other nodes running, and wipe no disk.", m.Label()))
		}
		if o.isReplaced(m) && !m.Votes() {
			all = append(all, NewProblem(NodeLeaving, runbook, "NODE has been replaced. It is removed once another node has every picture.",
				"Keep it running, or start it. If that is not possible, 'gatehouse cluster remove NODE' says what would be lost.", m.Label()))
		}
	}
	return all
}

// isReplaced reports whether a member's replacement has its vote.
func (o *Overview) isReplaced(m *MemberStatus) bool {
	return slices.ContainsFunc(o.Members, func(by MemberStatus) bool { return by.Votes() && by.Replaces == m.Label() })
}
