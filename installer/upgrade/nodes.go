package upgrade

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"
)

// ErrDenied: the cluster answers, but not to this caller.
var ErrDenied = errors.New("the profile must be that of a platform administrator")

// Nodes is what an upgrade asks of the cluster.
type Nodes interface {
	// Look says how the nodes stand. Error: ErrDenied.
	Look(context.Context) (*Standing, error)
	// Drain keeps new work from this server's node, or gives it some again. What it
	// returns has every earlier change in it.
	Drain(ctx context.Context, on bool) (*Standing, error)
	// HandOver has another node lead.
	HandOver(context.Context) error
	// Ready gives a reason why this server's node cannot do its work; nil: it can.
	Ready(context.Context) error
}

// Standing of the nodes.
type Standing struct {
	Quorum bool
	Active int    // version of the commands in use
	Self   Member // the node of this server
	Others []Member
}

// Member of the cluster.
type Member struct {
	Name    string
	Release string // that it said last

	Leads, Votes, Up, Draining, Sealed bool

	Behind, Missing, Jobs int      // entries, pictures (-1: not known), verifications
	Trouble               []string // what somebody should do about it
}

// near is how many entries a node may lack that has caught up: writes go on meanwhile.
// 'cluster status --until-steady' has it as well.
const near = 1000

// wrong says what keeps a node from taking the place of one that is away.
func (m *Member) wrong() string {
	switch {
	case !m.Up:
		return "does not answer: start it first"
	case m.Sealed:
		return "is sealed: run 'gatehouse unseal' there first"
	case m.Behind > near || m.Missing > 0:
		return "is still catching up: try again shortly"
	}
	return ""
}

// had says whether the member had this trouble, whatever its figures: a clock's offset moves.
func (m *Member) had(trouble string) bool {
	words := func(s string) []string {
		return strings.FieldsFunc(s, func(r rune) bool { return !unicode.IsLetter(r) })
	}
	return slices.ContainsFunc(m.Trouble, func(t string) bool { return slices.Equal(words(t), words(trouble)) })
}

// spares says whether the others can do without this server's node.
func (s *Standing) spares() error {
	for _, m := range s.Others {
		if w := m.wrong(); w != "" {
			return fmt.Errorf("%w: %s %s", ErrTurn, m.Name, w)
		}
	}
	return nil
}

// free says whether no other node's release is being changed.
func (s *Standing) free() error {
	for _, m := range s.Others {
		if m.Draining {
			return fmt.Errorf("%w: %s is being upgraded, or maintained. Complete that there first; if nobody is at it any more, run 'gatehouse cluster drain %s --undo'", ErrTurn, m.Name, m.Name)
		}
	}
	return nil
}

// follow says whether another node can lead.
func (s *Standing) follow() bool {
	return slices.ContainsFunc(s.Others, func(m Member) bool { return m.Votes })
}

// last says whether a node that leads may follow the others to a release: as long as one
// of them is to come, leadership would only go back and forth.
func (s *Standing) last(to string) error {
	for _, m := range s.Others {
		if s.Self.Leads && m.Release != to {
			return fmt.Errorf("%w: this node leads, so it comes last: upgrade %s first", ErrTurn, m.Name)
		}
	}
	return nil
}
