package appliance

import (
	"context"
	"encoding/hex"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/kyc/models"
	"gatehouse/appliance/kyc/review/approval"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// settleFunc approves or rejects a request.
type settleFunc func(ctx context.Context, c access.Caller, r approval.Request, approve bool) error

// settlers returns the use cases behind 'approvals approve' and 'approvals reject', for the kinds whose approval needs keys,
// the other nodes or work on this one.
func (n *Node) settlers() map[state.ProposalKind]approval.Settler {
	all := map[state.ProposalKind]approval.Settler{
		state.ProposedListVersion: {Approve: n.approveListVersion},
		state.ProposedListUndo:    {Approve: n.approveListUndo},
		state.ProposedTimeReset:   {Approve: n.approveTimeReset},
		state.ProposedErasure:     {Approve: n.approveErasure},
		state.ProposedUnblocking:  {Approve: n.approveUnblocking},
		state.ProposedBackupStop:  {Approve: n.approveBackupStop},
	}
	for kind, settle := range map[state.ProposalKind]settleFunc{
		state.ProposedRules:          n.settlePolicy,
		state.ProposedSettings:       n.settlePolicy,
		state.ProposedRetention:      n.settleRetention,
		state.ProposedTrust:          n.settleTrust,
		state.ProposedDetachment:     n.settleDetachment,
		state.ProposedUserDeletion:   n.settleUserDeletion,
		state.ProposedDismissal:      n.settleDismissal,
		state.ProposedImport:         n.settleImport,
		state.ProposedImportUndo:     n.settleImport,
		state.ProposedCanary:         n.settleModelStep,
		state.ProposedModelPromotion: n.settleModelStep,
		state.ProposedBackup:         n.settleBackup,
		state.ProposedTenantDeletion: n.settleTenantRequest,
		state.ProposedTenantExport:   n.settleTenantRequest,
	} {
		all[kind] = approval.Settler{
			Approve: func(ctx context.Context, c access.Caller, r approval.Request) error { return settle(ctx, c, r, true) },
			Reject:  func(ctx context.Context, c access.Caller, r approval.Request) error { return settle(ctx, c, r, false) },
		}
	}
	return all
}

func step(approve bool) string {
	if approve {
		return state.StepApprove
	}
	return state.StepWithdraw
}

func (n *Node) approveListVersion(ctx context.Context, c access.Caller, r approval.Request) error {
	_, err := n.screening.Activate(ctx, c, r.Object, r.Row.(*command.List).Waiting.Id, nil)
	return err
}

func (n *Node) approveListUndo(ctx context.Context, c access.Caller, r approval.Request) error {
	_, err := n.screening.Undo(ctx, c, r.Object, r.Row.(*command.List).Active.GetId(), nil)
	return err
}

func (n *Node) approveTimeReset(ctx context.Context, c access.Caller, _ approval.Request) error {
	_, err := n.members.ResetTime(ctx, c)
	return err
}

func (n *Node) approveErasure(ctx context.Context, c access.Caller, r approval.Request) error {
	_, _, err := n.kyc.Subjects.Erase(ctx, c, r.Object, r.Held.Events[0].Reason)
	return err
}

func (n *Node) approveUnblocking(ctx context.Context, c access.Caller, r approval.Request) error {
	_, err := n.kyc.Faces.Unblock(ctx, c, r.Object, r.Held.Events[0].Reason)
	return err
}

func (n *Node) approveBackupStop(ctx context.Context, c access.Caller, r approval.Request) error {
	return n.archive.Disable(ctx, c, r.Object == "second")
}

func (n *Node) settlePolicy(ctx context.Context, c access.Caller, r approval.Request, approve bool) error {
	_, err := n.policies.ResolveChange(ctx, c, r.Kind.Spec().Name, r.Proposal.Change, approve, nil)
	return err
}

func (n *Node) settleRetention(ctx context.Context, c access.Caller, r approval.Request, approve bool) (err error) {
	if approve {
		_, err = n.kyc.Retention.Approve(ctx, c, r.Row.(*command.Retention).Next, nil)
	} else {
		_, err = n.kyc.Retention.Withdraw(ctx, c, nil)
	}
	return err
}

func (n *Node) settleTrust(ctx context.Context, c access.Caller, r approval.Request, approve bool) error {
	_, err := n.kyc.Trust.Resolve(ctx, c, r.Object, approve, nil)
	return err
}

func (n *Node) settleDetachment(ctx context.Context, c access.Caller, r approval.Request, approve bool) error {
	_, err := n.kyc.Subjects.Detach(ctx, c, r.Object, step(approve), nil)
	return err
}

func (n *Node) settleUserDeletion(ctx context.Context, c access.Caller, r approval.Request, approve bool) error {
	_, err := n.staff.Delete(ctx, c, r.Object, step(approve), nil)
	return err
}

func (n *Node) settleDismissal(ctx context.Context, c access.Caller, r approval.Request, approve bool) error {
	if !approve {
		return n.kyc.Reviews.KeepFinding(ctx, c, r.Object, nil)
	}
	_, err := n.kyc.Reviews.DismissFinding(ctx, c, r.Object, "Approved the proposal "+r.ID+", for the reason that it gives.", nil)
	return err
}

func (n *Node) settleImport(ctx context.Context, c access.Caller, r approval.Request, approve bool) error {
	row := r.Row.(*command.CustomerImport)
	change := api.CustomerImportChange{Import: &row.Id, Step: step(approve)}
	change.Files = &api.CustomerImportFiles{
		Digest:     hex.EncodeToString(row.Digest),
		FileSha256: hex.EncodeToString(row.FileSha256),
		Rows:       int(row.Rows),
		Pictures:   int(row.Pictures),
		Fraud:      int(row.Fraud),
	}
	if approve && r.Kind == state.ProposedImportUndo {
		change.Step = state.StepApproveUndo
	}

	changed, err := n.kyc.CustomerImports.Change(ctx, c, change, nil)
	for change.Step = state.StepContinueUndo; err == nil && changed.State == state.ImportUndoing; {
		changed, err = n.kyc.CustomerImports.Change(ctx, c, change, nil)
	}
	return err
}

func (n *Node) settleModelStep(ctx context.Context, c access.Caller, r approval.Request, approve bool) error {
	seen := r.Row.(*command.Models).Proposal
	next := models.Step{Name: state.StepWithdraw, ProposedNs: &seen.AtNs}
	if approve {
		next.Name = seen.Step
		next.Percent = int(seen.Percent)
		next.Budget = time.Duration(seen.BudgetNs)
	}
	return n.kyc.Migration.Take(ctx, c, next, nil)
}

func (n *Node) settleBackup(ctx context.Context, c access.Caller, r approval.Request, approve bool) error {
	return n.archive.SettleProposal(ctx, c, r.Object, approve)
}

func (n *Node) settleTenantRequest(ctx context.Context, c access.Caller, r approval.Request, approve bool) error {
	_, err := n.admin.SettleTenantRequest(ctx, c, r.Object, r.Row.(*command.Tenant).Requests[0].Id, approve, nil)
	return err
}
