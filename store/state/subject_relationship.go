package state

import (
	"errors"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// SetRelationship records whether a person is an active or a former customer of the bank.
func (a *applier) SetRelationship(p *command.SetRelationship) error {
	u, err := db.Load[command.Subject](a, table.Subjects, table.Key(a.Tenant, p.Subject))
	switch {
	case errors.Is(err, ErrNotFound) || err == nil && !IsPerson(u):
		return rule.Refuse(NoSubject)
	case err != nil:
		return err
	case u.ErasedNs != 0:
		return rule.Refuse(SubjectErased)
	case p.Relationship != RelationshipActive && p.Relationship != RelationshipEnded || p.SinceNs <= 0:
		return rule.Refuse(Malformed)
	}
	a.Answer.Id = u.Id
	if u.Person != "" {
		if u, err = db.Load[command.Subject](a, table.Subjects, table.Key(a.Tenant, u.Person)); err != nil {
			return err
		}
	}
	isRepeated := u.Relationship == p.Relationship
	u.Relationship, u.RelationshipNs = p.Relationship, p.SinceNs
	if err := a.Store(table.Subjects, table.Key(a.Tenant, u.Id), u); err != nil {
		return err
	}
	if p.Relationship == RelationshipActive {
		return a.reportAccount(u, p, isRepeated)
	}
	if err := a.closeAccountReports(u); err != nil {
		return err
	}
	if !a.LegacyDefects {
		return a.rescheduleDeletions(u)
	}
	return a.eachLinkedSubject(u, func(subject string) error {
		a.Put(table.Deadlines, retentionDeadlineKey(a.ProposedAtNs, a.Tenant, subject), nil)
		return nil
	})
}
