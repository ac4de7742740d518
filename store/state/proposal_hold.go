package state

import (
	"bytes"
	"cmp"
	"errors"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// One person may stop somebody, but it takes two to remove a protection, destroy a record or grant that power. The first
// person's command is held in the table of proposals, and takes effect when a second person sends the same. So the rule
// checks the act against the state of that time, and nothing is half done in between.

// MaxProposals limits the open proposals of a tenant, because each TICK reads them all.
const MaxProposals = 500

// heldError ends a rule whose command must wait for a second person.
type heldError struct {
	kind   ProposalKind
	object string
}

func (heldError) Error() string { return "the command awaits a second person" }

// requireApproval returns nil if the command may take effect: because it takes only one person in this tenant, or
// because another person has proposed the same. A rule calls it after its checks and before its effects.
func (a *applier) requireApproval(kind ProposalKind, object string) error {
	if !isPerson(a.Actor) || !takesTwo(a, a.Tenant) {
		return nil
	}

	open, err := a.proposalOfSameCommand(kind, object)
	if err != nil {
		return err
	}
	if open == nil || open.By.GetId() == a.Actor.Id {
		return heldError{kind, object}
	}

	if err := a.requireFourEyes(kind, proposalOf(open)); err != nil {
		return err
	}
	a.approver = a.Actor
	rule.AddFact(a.Events[0], "proposed_by", open.By.GetId())
	a.Del(table.Proposals, proposalKey(a.Tenant, kind, object))
	return nil
}

// proposalOfSameCommand returns the open proposal that holds the command that is being applied, or nil.
func (a *applier) proposalOfSameCommand(kind ProposalKind, object string) (*command.OpenProposal, error) {
	open, err := db.LoadOptional[command.OpenProposal](a, table.Proposals, proposalKey(a.Tenant, kind, object))
	if open.GetHeld().GetType() != a.Type || !bytes.Equal(open.Held.Payload, a.Payload) {
		return nil, err
	}
	if why, err := lapseOf(a, kind, a.Tenant, proposalOf(open), a.MonotonicTime()); err != nil || why != "" {
		return nil, err
	}
	return open, nil
}

// dispatchOrHold runs the command's rule. If that asks for a second person, it stores the command in place of its effects.
func (a *applier) dispatchOrHold(run func() error) error {
	writes := a.WriteCount()
	err := run()
	var held heldError
	if !errors.As(err, &held) {
		return err
	}

	a.Truncate(writes)
	open, err := a.hold(held.kind, held.object)
	if err != nil {
		return err
	}
	*a.Answer = command.Answer{Index: a.Index, Proposal: ProposalID(open)}
	a.Idempotency = nil // a repeated request must not look done

	act := a.Events[0]
	a.Events = []*command.Event{{
		Id:         act.Id,
		Action:     string(audit.ConfigPropose),
		ObjectType: act.ObjectType,
		ObjectId:   act.ObjectId,
		Subject:    act.Subject,
		Result:     string(audit.OK),
		RequestId:  act.RequestId,
		Route:      act.Route,
		Facts:      map[string]string{"kind": open.Kind, "proposal": a.Answer.Proposal},
	}}
	return nil
}

// hold stores the command as the proposal about an object, in place of any other. Proposing the same again keeps its id.
func (a *applier) hold(kind ProposalKind, object string) (*command.OpenProposal, error) {
	if same, err := a.proposalOfSameCommand(kind, object); same != nil || err != nil {
		return same, err
	}

	key := proposalKey(a.Tenant, kind, object)
	count := 0
	a.Scan(table.Proposals, table.TenantPrefix(a.Tenant), nil, func(k, _ []byte) bool {
		if !bytes.Equal(k, key) {
			count++
		}
		return true
	})
	if count >= MaxProposals {
		return nil, rule.Refuse(TooManyProposals)
	}

	open := &command.OpenProposal{
		Kind:   kind.Spec().Name,
		Home:   a.Tenant,
		Object: object,
		By:     a.Actor,
		AtNs:   a.MonotonicTime(),
		Held:   &command.Command{Type: a.Type, Id: a.Id, Payload: a.Payload, Events: a.Events},
	}
	return open, a.Store(table.Proposals, key, open)
}

// rejectProposal drops a held command. Its proposer may do that too.
func (a *applier) rejectProposal(p *command.RejectProposal) error {
	all, err := loadProposals(a, a.Tenant)
	for _, open := range all {
		if open.Held != nil && ProposalID(open) == p.Id {
			rule.AddFact(a.Events[0], "kind", open.Kind)
			rule.AddFact(a.Events[0], "proposed_by", open.By.GetId())
			a.Answer.Id = p.Id
			a.Del(table.Proposals, table.Key(open.Home, open.Kind, open.Object))
			return nil
		}
	}
	return cmp.Or(err, rule.Refuse(NoChange))
}

func isPerson(actor *command.Actor) bool {
	return actor.GetType() == "client" || actor.GetType() == "user"
}

// takesTwo reports whether a tenant's acts need a second person. Its first administrator acts alone until there is a
// second one, and it takes no real person before that. Losing an administrator does not bring that time back.
func takesTwo(r db.Reader, tenant string) bool {
	if !isLive(r, tenant) {
		return false
	}
	t, err := db.LoadShared[command.Tenant](r, table.Tenants, table.Key(tenant))
	return err != nil || t.HasHadTwoAdmins || t.LiveSinceNs != 0
}

// TakesTwo reports whether a tenant's acts need a second person.
func (v *View) TakesTwo(tenant string) bool { return takesTwo(v, tenant) }
