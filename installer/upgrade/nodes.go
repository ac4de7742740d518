package upgrade

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"
)

// ErrDenied reports that the cluster responds but does not authorise this caller.
var ErrDenied = errors.New("the profile must belong to a platform administrator")

// Cluster is the interface to the cluster that an upgrade needs.
type Cluster interface {
	// Status returns the status of all nodes. Error: ErrDenied.
	Status(context.Context) (*ClusterStatus, error)
	// Drain stops or resumes new work on this server's node. The result reflects all earlier changes.
	Drain(ctx context.Context, on bool) (*ClusterStatus, error)
	// HandOver transfers leadership to another node.
	HandOver(context.Context) error
	// Ready returns nil if this server's node is ready, and otherwise the reason.
	Ready(context.Context) error
}

// ClusterStatus describes the cluster's nodes.
type ClusterStatus struct {
	Quorum bool
	Active int    // active command version
	Self   Member // the node of this server
	Others []Member
}

// Member is the status of one node.
type Member struct {
	Name    string
	Release string // as last reported

	Leads, Votes, Up, Draining, Sealed bool
	Starting                           bool // it serves no requests yet
	Inference                          bool // it never votes or leads

	Behind, Missing, Jobs int      // entries behind, pictures missing (-1: unknown), verifications in progress
	Trouble               []string // problems that need an operator
}

// maxLag is how many entries a node may lack and still count as caught up, since writes continue. 'cluster
// status --until-steady' uses the same limit.
const maxLag = 1000

// unavailableReason returns why the member cannot cover for a node that is down, or "".
func (m *Member) unavailableReason() string {
	switch {
	case !m.Up:
		return "does not answer: start it first"
	case m.Sealed:
		return "is sealed: run 'gatehouse unseal' there first, with --file, --hsm, --passphrase-file FILE or --share-file FILE"
	case m.Starting || m.Behind > maxLag || m.Missing > 0:
		return "is still catching up: try again shortly"
	}
	return ""
}

// hadTrouble reports whether the member had this problem. It ignores numbers, because values such as a clock
// offset change.
func (m *Member) hadTrouble(trouble string) bool {
	words := func(s string) []string {
		return strings.FieldsFunc(s, func(r rune) bool { return !unicode.IsLetter(r) })
	}
	return slices.ContainsFunc(m.Trouble, func(t string) bool { return slices.Equal(words(t), words(trouble)) })
}

// possibleVoters returns the other nodes, without the inference nodes. The cluster does not depend on those, so one that
// is down or drained must not hold up an upgrade or a rollback.
func (s *ClusterStatus) possibleVoters() []Member {
	return slices.DeleteFunc(slices.Clone(s.Others), func(m Member) bool { return m.Inference })
}

// checkOthersHealthy returns an error unless the other nodes can do without this one.
func (s *ClusterStatus) checkOthersHealthy() error {
	for _, m := range s.possibleVoters() {
		if w := m.unavailableReason(); w != "" {
			return fmt.Errorf("%w: %s %s", ErrNotNow, m.Name, w)
		}
	}
	return nil
}

// checkNoneDraining returns an error if another node is being upgraded or maintained.
func (s *ClusterStatus) checkNoneDraining() error {
	for _, m := range s.possibleVoters() {
		if m.Draining {
			return fmt.Errorf("%w: %s is being upgraded, or maintained. Complete that there first; if nobody is working on it, run 'gatehouse "+
				"cluster drain %s --undo'", ErrNotNow, m.Name, m.Name)
		}
	}
	return nil
}

// hasOtherVoter reports whether another node can become leader.
func (s *ClusterStatus) hasOtherVoter() bool {
	return slices.ContainsFunc(s.Others, func(m Member) bool { return m.Votes })
}

// checkLeaderLast returns an error if this node is the leader and another has yet to be upgraded. Otherwise
// leadership would move back and forth.
func (s *ClusterStatus) checkLeaderLast(to string) error {
	for _, m := range s.possibleVoters() {
		if s.Self.Leads && m.Release != to {
			return fmt.Errorf("%w: this node leads, so it comes last: upgrade %s first", ErrNotNow, m.Name)
		}
	}
	return nil
}
