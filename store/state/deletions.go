package state

import (
	"errors"
	"slices"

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

// maxDeletions limits the deletions of a tenant that await approval, which are kept in its row.
const maxDeletions = 200

// stepDeletion proposes, approves or withdraws the detachment of a session or the deletion of a user. If it accepts an
// approval, the caller carries the deletion out.
func (a *applier) stepDeletion(object, step string) error {
	t, err := a.LoadTenant()
	if err != nil {
		return err
	}
	a.Answer.Id, a.Events[0].Reason = object, step
	d := findDeletion(t, object)
	switch {
	case step == StepPropose && d != nil:
		return rule.Refuse(AlreadyProposed)
	case step == StepPropose && len(t.Deletions) >= maxDeletions:
		return rule.Refuse(TooManyProposals)
	case step == StepPropose:
		t.Deletions = append(t.Deletions, &command.Deletion{Object: object, Proposal: &command.Proposal{By: a.Actor, AtNs: a.MonotonicTime()}})
		return a.Store(table.Tenants, table.Key(a.Tenant), t)
	case d == nil && step == StepApprove && isFree(a, a.Tenant): // it needs no proposal
		return nil
	case d == nil:
		return rule.Refuse(NoChange)
	case step == StepApprove:
		if err := a.requireFourEyes(deletionKind(object), d.Proposal); err != nil {
			return err
		}
	case step != StepWithdraw:
		return rule.Refuse(Malformed)
	}
	rule.AddFact(a.Events[0], "proposed_by", d.Proposal.GetBy().GetId())
	return a.dropDeletion(object)
}

func findDeletion(t *command.Tenant, object string) *command.Deletion {
	if i := slices.IndexFunc(t.GetDeletions(), func(d *command.Deletion) bool { return d.Object == object }); i >= 0 {
		return t.Deletions[i]
	}
	return nil
}

func (a *applier) dropDeletion(object string) error {
	t, err := a.LoadTenant()
	if err != nil {
		return err
	}
	t.Deletions = slices.DeleteFunc(t.Deletions, func(d *command.Deletion) bool { return d.Object == object })
	return a.Store(table.Tenants, table.Key(a.Tenant), t)
}

// PendingDeletion returns the proposal to detach a session or to delete a user, or nil if there is none.
func (v *View) PendingDeletion(tenant, object string) (*command.Proposal, error) {
	t, err := v.Tenant(tenant)
	if p := findDeletion(t, object).GetProposal(); v.isPending(deletionKind(object), tenant, p) {
		return p, nil
	}
	return nil, err
}

// deleteUser deletes the personal data of a disabled user. The row stays, because the audit log names its id.
func (a *applier) deleteUser(p *command.DeleteUser) error {
	if p.Step == StepWithdraw {
		return a.stepDeletion(p.User, p.Step)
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
	if err := a.stepDeletion(u.Id, p.Step); err != nil || p.Step != StepApprove {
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
