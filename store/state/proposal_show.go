package state

import (
	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
)

// People read a proposal beside what it would change, so a View returns such a row with its proposal filled in. A rule never
// stores a row that it has read in this way.

// showProposals fills in the proposals of these kinds about a row.
func showProposals(r db.Scanner, row proto.Message, tenant, object string, kinds ...ProposalKind) error {
	if rule.IsLegacy(r, sinceProposalTable) {
		return nil
	}
	for _, kind := range kinds {
		open, err := findProposal(r, row, tenant, kind, object)
		if err != nil {
			return err
		}
		if open != nil {
			showProposal(row, open)
		}
	}
	return nil
}

// showProposal fills in one proposal. The draft of a trust store, a list or an import needs nothing.
func showProposal(row proto.Message, open *command.OpenProposal) {
	switch row := row.(type) {
	case *command.Standing:
		row.Waiting = proposalOf(open)
	case *command.Retention:
		setNextPeriods(row, open)
	case *command.List:
		if kindOf(open) == ProposedListUndo {
			row.Undo = proposalOf(open)
		}
	case *command.CustomerImport:
		if kindOf(open) == ProposedImportUndo {
			row.Undo = proposalOf(open)
		}
	case *command.Models:
		row.Proposal = proto.CloneOf(open.Step)
		row.Proposal.Tenant = open.Home
		row.Proposal.By = open.By
		row.Proposal.AtNs = open.AtNs
	case *command.Clock:
		row.Proposal = proposalOf(open)
		row.Proposed = open.Reset_
	case *command.Tenant:
		if open.Request != nil {
			row.Requests = append(row.Requests, tenantRequestOf(open))
		}
	}
}

func tenantRequestOf(open *command.OpenProposal) *command.TenantRequest {
	request := proto.CloneOf(open.Request)
	request.Home = open.Home
	request.By = open.By
	request.AtNs = open.AtNs
	return request
}

func backupProposalOf(open *command.OpenProposal) *command.BackupProposal {
	change := proto.CloneOf(open.Backup)
	change.Id = open.Object
	change.Home = open.Home
	change.By = open.By
	change.AtNs = open.AtNs
	change.ApprovedBy = open.Approval.GetBy()
	return change
}
