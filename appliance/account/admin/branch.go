package admin

import (
	"context"
	"fmt"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/oneline"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/cluster"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state"
)

// maxBranch is the length of a branch's label in characters. Its bytes always fit into a key of the state.
const maxBranch = 64

// SetBranch sets the label under which a client's future sessions are counted. The empty label removes it.
func (s *Service) SetBranch(ctx context.Context, c access.Caller, client, branch string) (row *command.Client, err error) {
	if err := id.Check(id.Client, client); err != nil {
		return nil, problem.New(problem.NotFound, "the client does not exist")
	}
	if branch, err = s.checkBranch(branch); err != nil {
		return nil, err
	}
	if _, err := s.Propose(ctx, c, command.Type_SET_BRANCH, &command.SetBranch{Client: client, Branch: branch}, nil,
		proposal.Event(c, audit.ClientBranch, "client", client)); err != nil {
		return nil, err
	}
	err = s.State.View(func(v *state.View) (err error) { row, err = v.Client(c.Tenant, client); return err })
	return row, err
}

// checkBranch returns a label in its normal form, so that spacing and the encoding of accents do not split a
// branch in two.
func (s *Service) checkBranch(label string) (string, error) {
	label = norm.NFC.String(strings.Join(strings.Fields(label), " "))
	switch {
	case label == "":
		return "", nil
	case !oneline.Valid(label) || utf8.RuneCountInString(label) > maxBranch:
		return "", problem.New(problem.BadValue, "a branch has up to %d characters, and no control characters", maxBranch).WithField("branch")
	case label[0] == '(':
		return "", problem.New(problem.BadValue, "a branch cannot begin with a parenthesis, which marks the built-in ones").WithField("branch")
	}
	return label, s.State.View(func(v *state.View) error {
		if !v.SupportsStatistics() { // the label would be dropped
			return fmt.Errorf("%w: branches require the upgrade to be completed", cluster.ErrVersion)
		}
		return nil
	})
}
