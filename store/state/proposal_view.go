package state

import (
	"cmp"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
)

// Pending is a stored proposal of any kind.
type Pending struct {
	ID       string
	Kind     ProposalKind
	Proposal *command.Proposal
	Home     string           // the proposer's tenant
	Object   string           // what the API calls the thing to approve; empty if there is only one
	Session  string           // that it is about, if any
	Row      proto.Message    // what would change, for a closer description
	Held     *command.Command // that takes effect when a second person sends it, if the kind is held
	Secret   bool             // only the proposer may know who has proposed it

	// SinceNs and ExpiresNs are the times to show. ExpiresNs is 0 if it does not expire.
	SinceNs, ExpiresNs int64

	args   string                          // of the kind's command, if they are not just Object
	votes  []*command.Proposal             // of a case; the approver must be independent of every voter
	isOver func(nowNs int64) (bool, error) // for a kind that can end in more ways than lapseOf knows

	// A kind that is swept says how it is dropped, with the applier set to Home, and what the audit event names.
	drop               func(*applier) error
	auditType, auditID string
}

// IsInCase reports whether p is a vote or a judgement, which the second person can only give in its case.
func (p Pending) IsInCase() bool { return p.Kind.Spec().findInCase != nil }

// Command returns the command line that approves p, or "" if there is none. The approver fills in the words in capitals.
func (p Pending) Command() string {
	return strings.NewReplacer("{args}", cmp.Or(p.args, p.Object), "{id}", p.ID).Replace(p.Kind.Spec().command)
}

// Proposals returns what a tenant's people have proposed, and what can still be approved at the node's time nowNs. It reads
// no customer's rows, and so leaves those in cases to CaseProposals.
func (v *View) Proposals(home string, nowNs int64) ([]Pending, error) {
	stored, err := openProposals(v, home)
	if err != nil {
		return nil, err
	}
	return v.stillWaiting(stored, nowNs)
}

// CaseProposals is like Proposals, for an open case. It returns at most one, which stands for all of its kind in the case.
func (v *View) CaseProposals(kind ProposalKind, c *command.Case, nowNs int64) ([]Pending, error) {
	find := kind.Spec().findInCase
	if find == nil {
		return nil, nil
	}

	stored, err := find(v, c)
	if err != nil {
		return nil, err
	}
	waiting, err := v.stillWaiting(slices.DeleteFunc(stored, func(p Pending) bool { return p.Kind != kind }), nowNs)
	return waiting[:min(len(waiting), 1)], err
}

func (v *View) stillWaiting(stored []Pending, nowNs int64) (waiting []Pending, _ error) {
	for _, p := range stored {
		ended, err := v.hasProposalEnded(p, nowNs)
		if err != nil {
			return nil, err
		}
		if ended {
			continue
		}

		p.ID = p.id()
		p.SinceNs = cmp.Or(p.SinceNs, p.Proposal.AtNs)
		if ttl := v.ProposalTTL(p.Kind); ttl != 0 {
			p.ExpiresNs = p.SinceNs + int64(ttl)
		}
		waiting = append(waiting, p)
	}
	return waiting, nil
}

func (v *View) hasProposalEnded(p Pending, nowNs int64) (bool, error) {
	if p.Kind.Spec().TTL == untilDecided { // a secret vote that vanished with its voter would give the voter away
		return false, nil
	}

	stateNs := max(nowNs, v.Time())
	if ttl := v.ProposalTTL(p.Kind); ttl != 0 && stateNs-p.Proposal.AtNs >= int64(ttl) {
		return true, nil
	}
	why, err := lapseOf(v, p.Kind, p.Home, p.Proposal, stateNs)
	if err != nil || why != "" {
		return true, err
	}

	if p.isOver == nil {
		return false, nil
	}
	return p.isOver(nowNs)
}
