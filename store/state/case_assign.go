package state

import (
	"errors"
	"slices"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// MaxNotes limits the notes of a case. They are kept apart from its steps, so that they cannot use up maxSteps.
const MaxNotes = 100

// assignCase asks one reviewer to take an open case, or withdraws that request. It grants nothing: the assignee
// claims and votes like anybody else. If the actor hands over a case that they have claimed, the claim ends.
func (a *applier) assignCase(p *command.AssignCase) error {
	c, err := a.loadCase(p.Session)
	if err != nil {
		return err
	}
	if err := checkAssignment(a, c, p, a.Actor.GetId(), a.MonotonicTime()); err != nil {
		return err
	}
	if p.Assignee != "" && a.isClaimed(c) && c.Holder.GetId() != p.Assignee {
		a.releaseClaim(c)
	}
	c.Assignee = p.Assignee
	return a.saveCase(c)
}

// checkAssignment refuses an assignment that an actor may not make at the time ns.
func checkAssignment(r db.Scanner, c *command.Case, p *command.AssignCase, actor string, ns int64) error {
	switch {
	case p.Assignee != "" && !rule.IsValidName(p.Assignee):
		return rule.Refuse(Malformed)
	case c.State != CaseOpen:
		return rule.Refuse(CaseClosed)
	case !slices.Contains(p.Desks, c.Desk):
		return rule.Refuse(OtherQueue)
	case p.Assignee != "" && hasVoted(c, p.Assignee):
		return rule.Refuse(SamePerson)
	}
	switch isOwn, err := hasSent(r, c, p.Assignee); {
	case isOwn:
		return rule.Refuse(OwnSession)
	case err != nil:
		return err
	case p.Assignee != "" && c.LeaseNs > ns && c.Holder.GetId() != p.Assignee && c.Holder.GetId() != actor:
		return rule.Refuse(CaseClaimed)
	}
	return nil
}

// AssignmentRefusal returns why an actor's assignment would be refused at the time ns, or "". Several can thus be checked before any is made.
func (v *View) AssignmentRefusal(c *command.Case, p *command.AssignCase, actor string, ns int64) (Refusal, error) {
	err := checkAssignment(v, c, p, actor, ns)
	if refused, ok := errors.AsType[rule.RefusalError](err); ok {
		return refused.Code, nil
	}
	return "", err
}

// isKeptForAnother reports whether a claim for the next case must leave c to its assignee. That ends at the
// deadline, so that an absent colleague cannot hold up a customer.
func (a *applier) isKeptForAnother(c *command.Case) bool {
	return c.Assignee != "" && c.Assignee != a.Actor.GetId() && c.DueNs > a.MonotonicTime() &&
		!(!rule.IsLegacy(a, sinceCustomerRecords) && hasAssigneeLeft(a, c))
}

// hasAssigneeLeft reports whether a case's assignee was revoked or disabled, or may no longer work on its queue. The case
// is then in the queue for everybody, without an entry that would have to find all such cases.
func hasAssigneeLeft(r db.Reader, c *command.Case) bool {
	k := table.Key(c.Tenant, c.Assignee)
	if client, err := db.Load[command.Client](r, table.Clients, k); err == nil {
		return client.RevokedNs != 0
	}
	u, err := db.Load[command.User](r, table.Users, k)
	return err == nil && (u.DisabledNs != 0 || !WorksOn(u.Roles, c.Desk))
}

// WorksOn reports whether somebody with these roles may take cases from a queue.
func WorksOn(roles []string, queue string) bool {
	return slices.Contains(roles, "compliance") || queue == QueueReview && slices.Contains(roles, "reviewer")
}

// Assignee returns whom a case is assigned to, or "" if that is nobody or somebody who has left.
func (v *View) Assignee(c *command.Case) string {
	if c.GetAssignee() == "" || hasAssigneeLeft(v, c) {
		return ""
	}
	return c.Assignee
}

// noteCase adds a note to a case in any state. It needs no claim, and changes nothing else.
func (a *applier) noteCase(p *command.NoteCase) error {
	c, err := a.loadCase(p.Session)
	switch {
	case err != nil:
		return err
	case len(p.Note) == 0:
		return rule.Refuse(Malformed)
	case AwaitsList(c): // the rules' decision deletes it
		return rule.Refuse(CaseClosed)
	case len(c.Comments) >= MaxNotes:
		return rule.Refuse(TooManySteps)
	}
	c.Comments = append(c.Comments, &command.Step{By: a.Actor, AtNs: a.ProposedAtNs, Note: p.Note})
	return a.saveCase(c)
}
