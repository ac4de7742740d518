package state

import (
	"crypto/sha256"

	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/table"
)

func proposalKey(home string, kind ProposalKind, object string) []byte {
	return table.Key(home, kind.Spec().Name, object)
}

func proposalOf(open *command.OpenProposal) *command.Proposal {
	return &command.Proposal{By: open.By, AtNs: open.AtNs}
}

// ProposalID returns the id by which people approve or reject a proposal. One that replaces it has another, so nobody
// approves what they have not seen.
func ProposalID(open *command.OpenProposal) string {
	parts := table.Key(open.Home, open.Kind, open.Object, open.By.GetId(), open.Held.GetId(), table.Uint64Key(uint64(open.AtNs)))
	return id.FromHash(id.Proposal, sha256.Sum256(parts))
}

// loadProposals returns what a tenant's people have proposed, lapsed or not.
func loadProposals(r db.Scanner, home string) (all []*command.OpenProposal, err error) {
	r.Scan(table.Proposals, table.TenantPrefix(home), nil, func(k, _ []byte) bool {
		var open *command.OpenProposal
		if open, err = db.Load[command.OpenProposal](r, table.Proposals, k); err == nil {
			all = append(all, open)
		}
		return err == nil
	})
	return all, err
}
