package archiver

import (
	"context"
	"fmt"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/audit"
	"gatehouse/store/backup"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state"
)

// requireApproval returns nil if the caller may make a change that exposes the data: a second person has approved it, or
// none is needed. Otherwise it proposes the change, and says so. It must be called before anything is written to a target.
func (a *Archiver) requireApproval(ctx context.Context, c access.Caller, change *command.BackupProposal) error {
	needed, err := state.Read(a.State, (*state.View).BackupNeedsApproval)
	if err != nil || !needed {
		return err
	}
	pending, err := a.Proposal()
	if err != nil {
		return err
	}
	change.Id, change.Home, change.By = a.NewID(id.Request), c.Tenant, &command.Actor{Id: c.Client}
	if state.IsSameBackupChange(pending, change) {
		if pending.ApprovedBy != nil {
			return nil
		}
		change.Id = pending.Id // proposing it again lets an administrator approve who was created since
	}
	if err := a.permit(ctx, c, &command.PermitBackup{Proposal: change}, change); err != nil {
		return err
	}
	awaiting := problem.New(problem.SecondPerson, "nothing is changed yet: a second person must approve %s", DescribeProposal(change))
	awaiting.Proposal = change.Id
	return awaiting.WithAdvice(fmt.Sprintf("have another platform_admin run 'gatehouse backup approve %s', then repeat your command", change.Id))
}

// requireApprovalToEnable is requireApproval for enabling a backup in place of current, which may be nil.
func (a *Archiver) requireApprovalToEnable(ctx context.Context, c access.Caller, current *command.Backup, t Targets, secret *backup.Secret) error {
	receiver, err := secret.Receiver()
	if err != nil || !state.ExposesData(current, &command.Backup{Target: t.Data.Address, Keys: t.Keys.Address, Receiver: receiver.Public()}) {
		return err
	}
	return a.requireApproval(ctx, c, &command.BackupProposal{Target: t.Data.Address, Keys: t.Keys.Address, Receiver: receiver.Public()})
}

// Proposal returns the change that awaits its approval or, if it has that, its proposer. It returns nil if there is none.
func (a *Archiver) Proposal() (*command.BackupProposal, error) {
	return state.Read(a.State, func(v *state.View) (*command.BackupProposal, error) { return v.BackupProposal(a.Now().UnixNano()) })
}

// SettleProposal approves the proposed change, subject to the four-eyes check, or drops it.
func (a *Archiver) SettleProposal(ctx context.Context, c access.Caller, id string, approve bool) error {
	pending, err := a.Proposal() // this node may lag, so the state machine decides whether it exists
	if err != nil {
		return err
	}
	return a.permit(ctx, c, &command.PermitBackup{Id: id, Approve: approve}, pending)
}

func (a *Archiver) permit(ctx context.Context, c access.Caller, p *command.PermitBackup, about *command.BackupProposal) error {
	e := proposal.Event(c, audit.ConfigPropose, "backup", "")
	if about.GetTarget() != "" {
		e.Facts = map[string]string{"change": "target"}
	} else if about != nil {
		e.Facts = map[string]string{"change": "secret"}
	}
	c.Tenant = ""
	answer, err := a.Propose(ctx, c, command.Type_PERMIT_BACKUP, p, nil, e)
	if state.Refusal(answer.GetRefusal()) == state.ProposalPending {
		return problem.New(problem.SecondPerson, "another administrator has proposed a change of the backup").
			WithAdvice("see 'gatehouse backup status'; they can finish it, or you can drop it with 'gatehouse backup reject'")
	}
	return err
}

// DescribeProposal says what a proposal would give to its proposer.
func DescribeProposal(p *command.BackupProposal) string {
	if p.Target == "" {
		return "a new recovery secret, which opens the data of all tenants"
	}
	return fmt.Sprintf("a backup of all tenants to %s, with its keys in %s", p.Target, p.Keys)
}
