package state

import (
	"errors"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// Steps of a deletion that needs four eyes. The third is StepWithdraw.
const (
	StepPropose = "propose"
	StepApprove = "approve"
)

// stepDeletion proposes, approves or withdraws the detachment of a session, the deletion of a user or the dismissal of a finding.
// If it accepts an approval, the caller carries the deletion out.
func (a *applier) stepDeletion(kind ProposalKind, object, step string) error {
	t, err := a.LoadTenant()
	if err != nil {
		return err
	}
	if object == anyObject {
		return rule.Refuse(NoChange)
	}
	open, err := a.findProposal(t, kind, object)
	if err != nil {
		return err
	}

	a.Answer.Id, a.Events[0].Reason = object, step
	switch {
	case step == StepPropose && open != nil:
		return rule.Refuse(AlreadyProposed)
	case step == StepPropose:
		if err := a.propose(t, a.newProposal(kind, a.Tenant, object)); err != nil {
			return err
		}
		return a.Store(table.Tenants, table.Key(a.Tenant), t)
	case open == nil && step == StepApprove && isFree(a, a.Tenant): // it needs no proposal
		return nil
	case open == nil:
		return rule.Refuse(NoChange)
	case step == StepApprove:
		if err := a.requireFourEyes(kind, proposalOf(open)); err != nil {
			return err
		}
	case step != StepWithdraw:
		return rule.Refuse(Malformed)
	}
	rule.AddFact(a.Events[0], "proposed_by", open.By.GetId())
	return a.removeProposal(open)
}

// PendingDeletion returns the proposal of one of those kinds about an object, or nil if none can be approved.
func (v *View) PendingDeletion(kind ProposalKind, tenant, object string) (*command.Proposal, error) {
	t, err := v.Tenant(tenant)
	if err != nil {
		return nil, err
	}
	open, err := findProposal(v, t, tenant, kind, object)
	if open == nil {
		return nil, err
	}
	if why, err := lapseOf(v, kind, tenant, proposalOf(open), v.Time()); err != nil || why != "" {
		return nil, err
	}
	return proposalOf(open), nil
}

// deleteUser deletes the personal data of a disabled user. The row stays, because the audit log names its id.
func (a *applier) deleteUser(p *command.DeleteUser) error {
	if p.Step == StepWithdraw {
		return a.stepDeletion(ProposedUserDeletion, p.User, p.Step)
	}
	u, err := db.LoadOptional[command.User](a, table.Users, table.Key(a.Tenant, p.User))
	switch {
	case err != nil:
		return err
	case u == nil || u.DeletedNs != 0:
		return rule.Refuse(NoUser)
	case u.DisabledNs == 0 || u.Revision != p.Revision:
		return rule.Refuse(UserChanged)
	}
	if p.Step == StepPropose && isFree(a, a.Tenant) {
		p.Step = StepApprove
	}
	if err := a.stepDeletion(ProposedUserDeletion, u.Id, p.Step); err != nil || p.Step != StepApprove {
		return err
	}
	empty := &command.User{Id: u.Id, Tenant: u.Tenant, CreatedBy: u.CreatedBy, CreatedNs: u.CreatedNs, DisabledNs: u.DisabledNs, LapsedNs: u.LapsedNs,
		DeletedNs: a.ProposedAtNs, Revision: a.serial(a.Tenant)}
	return errors.Join(a.UpdateNameIndex(u.Id, u.Login, nil), a.UpdateNameIndex(u.Id, u.External, nil), a.Store(table.Users, table.Key(a.Tenant, u.Id), empty))
}

// ActorsOfSubject returns the ids of those who have decided, judged or noted something that is still stored about a subject.
func (v *View) ActorsOfSubject(u *command.Subject) (ids []string, err error) {
	for _, n := range u.Notes {
		ids = append(ids, n.By.GetId())
	}
	history, err1 := loadScreeningHistory(v, u.Tenant, []string{u.Id})
	for _, r := range history {
		ids = append(ids, r.By.GetId())
	}
	judged, err2 := loadJudgements(v, u.Tenant, []string{u.Id})
	for _, j := range judged {
		ids = append(ids, j.By.GetId())
	}
	v.Scan(table.SessionsBySubject, append(table.Key(u.Tenant, u.Id), 0), nil, func(k, _ []byte) bool {
		var c *command.Case
		c, err = db.LoadOptional[command.Case](v, table.Cases, table.Key(u.Tenant, table.SplitKey(k, 3)[2]))
		for _, s := range c.GetSteps() {
			ids = append(ids, s.By.GetId())
		}
		return err == nil
	})
	return ids, errors.Join(err, err1, err2)
}
