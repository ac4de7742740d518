package state

import (
	"cmp"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/table"
)

// Pending is a proposal of any kind that can still be approved.
type Pending struct {
	ID       string
	Kind     ProposalKind
	Proposal *command.Proposal
	Home     string           // the proposer's tenant
	Object   string           // what the API calls the thing to approve; empty if there is only one
	Session  string           // that it is about, if any
	Row      proto.Message    // what would change, for a closer description
	Held     *command.Command // that takes effect when a second person sends it, if the kind is held
	// IsApproved means that it only waits for its proposer to repeat the request. It can still be rejected.
	IsApproved bool
	Secret     bool // only the proposer may know who has proposed it

	// SinceNs and ExpiresNs are the times to show. ExpiresNs is 0 if it does not expire.
	SinceNs, ExpiresNs int64

	votes []*command.Proposal // of a case; the approver must be independent of every voter
}

// IsInCase reports whether p is a vote or a judgement, which the second person can only give in its case.
func (p Pending) IsInCase() bool { return p.Kind.Spec().findInCase != nil }

// Command returns the command line that approves p. The approver fills in the words in capitals.
func (p Pending) Command() string {
	if !p.IsInCase() {
		return "gatehouse approvals approve " + p.ID
	}
	return strings.ReplaceAll(p.Kind.Spec().command, "{args}", p.Object)
}

// Proposals returns what a tenant's people have proposed, and what can still be approved at the node's time nowNs. It leaves
// those in cases to CaseProposals.
func (v *View) Proposals(home string, nowNs int64) (waiting []Pending, _ error) {
	stored, err := openProposals(v, home)
	if err != nil {
		return nil, err
	}

	for _, open := range stored {
		p := v.pending(open)
		switch hasLapsed, err := v.hasLapsed(p, nowNs); {
		case err != nil:
			return nil, err
		case hasLapsed:
			continue
		}

		if p.Row, err = v.rowToChange(open); err != nil {
			return nil, err
		}
		switch isMoot, err := v.isMoot(open, p.Row, nowNs); {
		case err != nil:
			return nil, err
		case !isMoot:
			waiting = append(waiting, p)
		}
	}
	return waiting, nil
}

// pending describes a stored proposal, without its row.
func (v *View) pending(open *command.OpenProposal) Pending {
	p := Pending{
		ID:         proposalID(open),
		Kind:       kindOf(open),
		Proposal:   proposalOf(open),
		Home:       open.Home,
		Object:     open.Object,
		Held:       open.Held,
		SinceNs:    cmp.Or(open.Reset_.GetToNs(), open.AtNs), // a reset goes by the servers' clocks, because the cluster's time is wrong
		IsApproved: open.Approval != nil,
	}
	if p.Kind == ProposedDetachment || p.Kind == ProposedDismissal {
		p.Session = open.Object
	}
	if ttl := v.ProposalTTL(p.Kind); ttl != 0 {
		p.ExpiresNs = p.SinceNs + int64(ttl)
	}
	return p
}

// hasLapsed reports whether a proposal has lapsed, although no TICK may have dropped it yet.
func (v *View) hasLapsed(p Pending, nowNs int64) (bool, error) {
	if p.Kind.Spec().TTL == untilDecided { // a secret vote that vanished with its voter would give the voter away
		return false, nil
	}

	stateNs := max(nowNs, v.Time())
	if ttl := v.ProposalTTL(p.Kind); ttl != 0 && stateNs-p.Proposal.AtNs >= int64(ttl) {
		return true, nil
	}
	why, err := lapseOf(v, p.Kind, p.Home, p.Proposal, stateNs)
	return why != "", err
}

// rowToChange returns the row that an approver is shown beside a proposal, or nil.
func (v *View) rowToChange(open *command.OpenProposal) (proto.Message, error) {
	switch kindOf(open) {
	case ProposedRetention:
		return v.Retention(open.Home)
	case ProposedListVersion, ProposedListUndo:
		return v.List(open.Home, open.Object)
	case ProposedDetachment, ProposedDismissal:
		return db.LoadOptional[command.Session](v, table.Sessions, table.Key(open.Home, open.Object))
	case ProposedImport, ProposedImportUndo:
		return v.CustomerImport(open.Home, open.Object)
	case ProposedCanary, ProposedModelPromotion:
		return v.Models()
	case ProposedBackup:
		return backupProposalOf(open), nil
	case ProposedTenantDeletion, ProposedTenantExport:
		t, err := db.Load[command.Tenant](v, table.Tenants, table.Key(open.Object))
		return &command.Tenant{Id: open.Object, Name: t.GetName(), Requests: []*command.TenantRequest{tenantRequestOf(open)}}, err
	}
	return nil, nil
}

// isMoot reports whether a proposal that has not lapsed needs no approval any more.
func (v *View) isMoot(open *command.OpenProposal, row proto.Message, nowNs int64) (bool, error) {
	switch row := row.(type) {
	case *command.Session: // an appeal, a detachment or an erasure may have come first
		if kindOf(open) == ProposedDetachment {
			return row == nil || row.State == Erased, nil
		}
		f, err := db.LoadOptional[command.Finding](v, table.Findings, table.Key(open.Home, row.GetSubject(), open.Object))
		return !hasFirstDismissal(f), err
	case *command.Models:
		return row.Proposal == nil, nil
	case *command.Tenant:
		valid, err := openTenantRequests(v, row, nowNs)
		return len(valid) == 0, err
	}
	if kindOf(open) == ProposedTimeReset {
		return v.isResetMoot(open, nowNs)
	}
	if open.Held.GetType() == command.Type_CHANGE_WEBHOOK {
		return v.Get(table.Webhooks, table.Key(open.Home, open.Object)) == nil, nil
	}
	return false, nil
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
	for _, found := range stored {
		if found.Kind != kind {
			continue
		}
		p := v.pending(&command.OpenProposal{
			Kind:   kind.Spec().Name,
			Home:   c.Tenant,
			Object: CaseID(c.Session),
			By:     found.Proposal.By,
			AtNs:   found.Proposal.AtNs,
		})
		p.Session = c.Session
		p.Secret = found.Secret
		p.votes = found.votes
		if hasLapsed, err := v.hasLapsed(p, nowNs); err != nil || !hasLapsed {
			return []Pending{p}, err
		}
	}
	return nil, nil
}

func pendingVote(_ db.Scanner, c *command.Case) ([]Pending, error) {
	for _, vote := range slices.Backward(Votes(c)) {
		if vote.Secret { // its time could give the voter away
			opened := &command.Proposal{By: vote.By, AtNs: c.OpenedNs}
			return []Pending{{Kind: ProposedDecision, Proposal: opened, Secret: true, votes: votesAsProposals(c)}}, nil
		}
		if IsFirstApproval(vote) {
			cast := &command.Proposal{By: vote.By, AtNs: vote.AtNs}
			return []Pending{{Kind: ProposedAcceptance, Proposal: cast, votes: votesAsProposals(c)}}, nil
		}
	}
	return nil, nil
}

func pendingReversals(r db.Scanner, c *command.Case) (all []Pending, err error) {
	judged, err := loadJudgements(r, c.Tenant, LinkedSubjects(r, c.Tenant, c.Subject))
	for _, judgement := range judged {
		if judgement.Reversal != nil {
			all = append(all, Pending{Kind: ProposedReversal, Proposal: judgement.Reversal})
		}
	}
	return all, err
}
