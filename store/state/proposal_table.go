package state

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"slices"

	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

func proposalKey(home string, kind ProposalKind, object string) []byte {
	return table.Key(home, kind.Spec().Name, object)
}

func proposalOf(open *command.OpenProposal) *command.Proposal {
	return &command.Proposal{By: open.By, AtNs: open.AtNs}
}

// id returns the id by which people approve or reject a proposal. One that replaces it has another, so nobody
// approves what they have not seen.
func (p Pending) id() string {
	parts := table.Key(p.Home, p.Kind.Spec().Name, p.Object, p.args, p.Held.GetId(), table.Uint64Key(uint64(p.Proposal.AtNs)))
	return id.FromHash(id.Proposal, sha256.Sum256(parts))
}

// storeProposal stores a proposal, in place of any other of its kind about its object.
func (a *applier) storeProposal(open *command.OpenProposal) error {
	key := table.Key(open.Home, open.Kind, open.Object)
	others := 0
	a.Scan(table.Proposals, table.TenantPrefix(open.Home), nil, func(k, _ []byte) bool {
		if !bytes.Equal(k, key) {
			others++
		}
		return true
	})
	if others >= MaxProposals {
		return rule.Refuse(TooManyProposals)
	}
	return a.Store(table.Proposals, key, open)
}

// heldProposals returns the commands that a tenant's people have proposed, lapsed or not.
func heldProposals(r db.Scanner, home string) (all []Pending, err error) {
	r.Scan(table.Proposals, table.TenantPrefix(home), nil, func(k, _ []byte) bool {
		var p Pending
		if p, err = loadHeldProposal(r, k); err == nil {
			all = append(all, p)
		}
		return err == nil
	})
	return all, err
}

func loadHeldProposal(r db.Reader, key []byte) (Pending, error) {
	open, err := db.Load[command.OpenProposal](r, table.Proposals, key)
	if err != nil {
		return Pending{}, err
	}
	kinds := ProposalKinds()
	i := slices.IndexFunc(kinds, func(kind ProposalKind) bool { return kind.Spec().Name == open.Kind })
	if i < 0 || open.Held == nil {
		return Pending{}, db.CorruptRowError(table.Proposals, key, errors.New("invalid proposal"))
	}
	return pendingHeld(kinds[i], open), nil
}

func pendingHeld(kind ProposalKind, open *command.OpenProposal) Pending {
	p := Pending{
		Kind:      kind,
		Proposal:  proposalOf(open),
		Home:      open.Home,
		Object:    open.Object,
		Held:      open.Held,
		auditType: "proposal",
		drop: func(a *applier) error {
			a.Del(table.Proposals, proposalKey(open.Home, kind, open.Object))
			return nil
		},
	}
	p.auditID = p.id()
	return p
}

// openProposals returns all that a tenant's people have proposed outside cases, lapsed or not.
func openProposals(r db.Scanner, home string) ([]Pending, error) {
	all, err := heldProposals(r, home)
	if err != nil {
		return nil, err
	}
	for _, kind := range ProposalKinds() {
		if kind.Spec().find == nil {
			continue
		}
		found, err := kind.Spec().find(r, home)
		if err != nil {
			return nil, err
		}
		all = append(all, slices.DeleteFunc(found, func(p Pending) bool { return p.Kind != kind || p.Home != home })...)
	}
	return all, nil
}
