package state

import (
	"cmp"
	"strings"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
)

// Pending is a stored proposal of any kind.
type Pending struct {
	ID       string
	Kind     ProposalKind
	Proposal *command.Proposal
	Home     string        // the proposer's tenant
	Object   string        // what the API calls the thing to approve; empty if there is only one
	Session  string        // that it is about, if any
	Row      proto.Message // what would change, for a closer description
	Secret   bool          // only the proposer may know who has proposed it

	// SinceNs and ExpiresNs are the times to show. ExpiresNs is 0 if it does not expire.
	SinceNs, ExpiresNs int64

	args   string                          // of the kind's command, if they are not just Object
	votes  []*command.Proposal             // of a case; the approver must be independent of every voter
	isOver func(nowNs int64) (bool, error) // for a kind that can end in more ways than lapseOf knows

	// A kind that is swept says how it is dropped, with the applier set to Home, and what the audit event names.
	drop               func(*applier) error
	auditType, auditID string
}

// Command returns the command line that approves p, or "" if there is none. The approver fills in the words in capitals.
func (p Pending) Command() string {
	return strings.ReplaceAll(p.Kind.Spec().command, "{args}", cmp.Or(p.args, p.Object))
}

// Proposals returns the proposals of a kind, in a tenant or in the cluster, that can still be approved at the node's time
// nowNs. It reads no customer's rows, and so leaves those in cases to CaseProposals.
func (v *View) Proposals(kind ProposalKind, tenant string, nowNs int64) ([]Pending, error) {
	find := kind.Spec().find
	if find == nil {
		return nil, nil
	}

	stored, err := find(v, tenant)
	if err != nil {
		return nil, err
	}
	return v.stillWaiting(kind, stored, nowNs)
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
	waiting, err := v.stillWaiting(kind, stored, nowNs)
	return waiting[:min(len(waiting), 1)], err
}

func (v *View) stillWaiting(kind ProposalKind, stored []Pending, nowNs int64) (waiting []Pending, _ error) {
	for _, p := range stored {
		if p.Kind != kind {
			continue
		}
		ended, err := v.hasProposalEnded(p, nowNs)
		if err != nil {
			return nil, err
		}
		if ended {
			continue
		}

		p.SinceNs = cmp.Or(p.SinceNs, p.Proposal.AtNs)
		if ttl := v.ProposalTTL(kind); ttl != 0 {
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
