package state

import (
	"bytes"
	"crypto/sha256"
	"errors"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// All proposals outside cases are in one table, under the proposer's tenant, their kind and their object. The rules pass the row
// that a proposal would change, because earlier versions keep it there (legacy_proposals.go).

// sinceProposalTable is the version from which the table exists.
const sinceProposalTable = 9

// MaxProposals limits a tenant's open proposals of one kind, because each TICK reads them all. A flood of one kind thus
// blocks no other.
const MaxProposals = 500

// anyObject matches every object, for the kinds of which only one proposal can be open.
const anyObject = ""

// newProposal returns the actor's proposal, made now.
func (a *applier) newProposal(kind ProposalKind, home, object string) *command.OpenProposal {
	return &command.OpenProposal{Kind: kind.Spec().Name, Home: home, Object: object, By: a.Actor, AtNs: a.MonotonicTime()}
}

// propose stores a proposal about row, which the caller then stores too.
func (a *applier) propose(row proto.Message, open *command.OpenProposal) error {
	if rule.IsLegacy(a, sinceProposalTable) {
		return addLegacyProposal(row, open)
	}
	return a.storeProposal(open)
}

// storeProposal stores a proposal, in place of any other of its kind about its object.
func (a *applier) storeProposal(open *command.OpenProposal) error {
	key := keyOfProposal(open)
	others := 0
	a.Scan(table.Proposals, table.Key(open.Home, open.Kind, ""), nil, func(k, _ []byte) bool {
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

// findProposal returns the proposal of a kind about row, lapsed or not, or nil.
func (a *applier) findProposal(row proto.Message, kind ProposalKind, object string) (*command.OpenProposal, error) {
	return findProposal(a, row, a.Tenant, kind, object)
}

func findProposal(r db.Scanner, row proto.Message, tenant string, kind ProposalKind, object string) (*command.OpenProposal, error) {
	if rule.IsLegacy(r, sinceProposalTable) {
		return findLegacyProposal(row, tenant, kind, object), nil
	}
	if key := findProposalKey(r, tenant, kind, object); key != nil {
		return loadProposal(r, key)
	}
	return nil, nil
}

// endProposal removes the proposal of a kind about row, if there is one. The caller then stores row.
func (a *applier) endProposal(row proto.Message, kind ProposalKind, object string) {
	if rule.IsLegacy(a, sinceProposalTable) {
		clearLegacyProposal(row, kind, object)
	} else if key := findProposalKey(a, a.Tenant, kind, object); key != nil {
		a.Del(table.Proposals, key)
	}
}

// findProposalKey ignores tenant for a kind that belongs to the cluster, because any tenant's administrator may have proposed it.
func findProposalKey(r db.Scanner, tenant string, kind ProposalKind, object string) (key []byte) {
	spec := kind.Spec()
	prefix := table.Key(tenant, spec.Name, object)
	if spec.isOfCluster {
		prefix = nil
	}

	r.Scan(table.Proposals, prefix, nil, func(k, _ []byte) bool {
		parts := table.SplitKey(k, 3)
		isAboutObject := object == anyObject || parts[2] == object
		if parts[1] == spec.Name && isAboutObject && !rule.IsTenantDeleted(r, parts[0]) {
			key = bytes.Clone(k)
		}
		return key == nil
	})
	return key
}

func keyOfProposal(open *command.OpenProposal) []byte {
	return table.Key(open.Home, open.Kind, open.Object)
}

func loadProposal(r db.Reader, key []byte) (*command.OpenProposal, error) {
	open, err := db.Load[command.OpenProposal](r, table.Proposals, key)
	if err == nil && kindOf(open) == 0 {
		return nil, db.CorruptRowError(table.Proposals, key, errors.New("unknown kind of proposal"))
	}
	return open, err
}

// openProposals returns all that a tenant's people have proposed outside cases, lapsed or not.
func openProposals(r db.Scanner, home string) (all []*command.OpenProposal, err error) {
	if rule.IsLegacy(r, sinceProposalTable) {
		return legacyProposalsFrom(r, home)
	}
	r.Scan(table.Proposals, table.TenantPrefix(home), nil, func(k, _ []byte) bool {
		var open *command.OpenProposal
		if open, err = loadProposal(r, k); err == nil {
			all = append(all, open)
		}
		return err == nil
	})
	return all, err
}

// proposalOf returns who has proposed something and when, or nil for nil.
func proposalOf(open *command.OpenProposal) *command.Proposal {
	if open == nil {
		return nil
	}
	policy := open.GetPolicy()
	return &command.Proposal{Change: policy.GetChange(), Number: policy.GetNumber(), Undo: policy.GetUndo(), By: open.By, AtNs: open.AtNs}
}

// proposalID returns the id by which people approve or reject a proposal. One that replaces it has another, so nobody
// approves what they have not seen.
func proposalID(open *command.OpenProposal) string {
	at := table.Uint64Key(uint64(open.AtNs))
	parts := table.Key(open.Home, open.Kind, open.Object, open.Version, open.Request.GetId(), open.Held.GetId(), at)
	return id.FromHash(id.Proposal, sha256.Sum256(parts))
}

// checkProposals checks that each proposal is stored under its own key, and that what it names still exists.
func (c *checker) checkProposals(tenant string) error {
	return c.EachRow(table.Proposals, table.TenantPrefix(tenant), func(k, v []byte) error {
		open := &command.OpenProposal{}
		if ok, err := c.Decode(table.Proposals, k, v, open); !ok {
			return err
		}

		kind := kindOf(open)
		isValid := kind != 0 && bytes.Equal(keyOfProposal(open), k) && kind.Spec().IsHeld == (open.Held != nil)
		switch kind {
		case ProposedRules, ProposedSettings:
			status := rule.LoadOrNil[command.Standing](c, table.PolicyStatuses, tenant, open.Kind)
			isValid = isValid && status != nil && open.Policy != nil && open.Policy.Number <= status.Newest
		case ProposedRetention:
			isValid = isValid && areValidPeriods(open.Periods)
		case ProposedImportUndo:
			isValid = isValid && rule.LoadOrNil[command.CustomerImport](c, table.CustomerImports, tenant, open.Object).GetState() == ImportApproved
		case ProposedTrust:
			isValid = isValid && rule.LoadOrNil[command.Tenant](c, table.Tenants, tenant).GetTrustWaiting().GetId() == open.Object
		case ProposedListVersion:
			isValid = isValid && rule.LoadOrNil[command.List](c, table.Lists, tenant, open.Object).GetWaiting().GetId() == open.Version
		case ProposedListUndo:
			isValid = isValid && rule.LoadOrNil[command.List](c, table.Lists, tenant, open.Object).GetActive().GetId() == open.Version
		case ProposedImport:
			isValid = isValid && rule.LoadOrNil[command.CustomerImport](c, table.CustomerImports, tenant, open.Object).GetState() == ImportProposed
		}
		return c.Expect(isValid, "proposal", table.DescribeRow(table.Proposals, k), "the proposal does not match its key, or what it names is gone")
	})
}
