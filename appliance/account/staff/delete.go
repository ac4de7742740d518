package staff

import (
	"cmp"
	"context"
	"slices"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/base/task"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// subjectBatch is the number of customers that one view of the state reads, in about ten milliseconds.
const subjectBatch = 256

// Delete takes one step towards deleting a former user's personal data: state.StepPropose, StepApprove or StepWithdraw.
// The user's ID stays, so the audit log still verifies.
func (s *Service) Delete(ctx context.Context, c access.Caller, user, step string, idem *proposal.Idempotency) (*User, error) {
	if err := cmp.Or(proposal.CheckStep(step), s.Cluster.Read(ctx)); err != nil {
		return nil, err
	}
	u, err := s.getUser(c, user)
	if err != nil {
		return nil, err
	}
	if err := (&userRecord{User: u.User}).checkManageableBy(c); err != nil {
		return nil, err
	}
	if step != state.StepWithdraw {
		if err := s.checkDeletable(ctx, u); err != nil {
			return nil, err
		}
	}
	p := &command.DeleteUser{User: user, Step: step, Revision: u.Revision}
	if _, err := s.Propose(ctx, c, command.Type_DELETE_USER, p, idem, proposal.Event(c, audit.UserDelete, "user", user)); err != nil {
		return nil, err
	}
	return s.getUser(c, user)
}

// checkDeletable refuses a user who still works here, or whom a stored decision names. Retention deletes a decision with
// its customer, so the name is kept exactly as long as somebody may have to answer for it.
func (s *Service) checkDeletable(ctx context.Context, u *User) error {
	if u.DisabledNs == 0 {
		return problem.New(problem.Exists, "the user is not disabled").WithAdvice("disable the user first")
	}
	customers := 0
	for after, more := "", true; more; {
		err := s.State.View(func(v *state.View) error {
			rows, err := v.Subjects(u.Tenant, after, subjectBatch)
			more = len(rows) == subjectBatch
			for _, row := range rows {
				actors, failed := v.ActorsOfSubject(row)
				if after, err = row.Id, cmp.Or(err, failed); slices.Contains(actors, u.Id) {
					customers++
				}
			}
			return err
		})
		if err = cmp.Or(err, ctx.Err()); err != nil {
			return err
		}
		task.NoteProgress(ctx)
	}
	if customers > 0 {
		return problem.New(problem.Exists, "the user's decisions are still kept, about %d of your customers", customers).
			WithAdvice("delete the user once the retention of those customers has ended")
	}
	return nil
}
