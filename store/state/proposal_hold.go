package state

import (
	"bytes"
	"cmp"
	"errors"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// One person may stop somebody, but it takes two to remove a protection, destroy a record or grant that power. The first
// person's command is held in the table of proposals, and takes effect when a second person sends the same. So the rule
// checks the act against the state of that time, and nothing is half done in between.

// heldError says that a command must wait for a second person.
type heldError struct {
	act
	home string
}

func (heldError) Error() string { return "the command awaits a second person" }

// dispatchOrHold runs the command's rule. If the command takes a second person, the rule only tries it, and the command is
// stored in place of its effects.
func (a *applier) dispatchOrHold(payload proto.Message) error {
	if !isPerson(a.Actor) || !hasSafeDefaults(a) {
		return a.dispatch(payload)
	}

	undo := a.savepoint()
	var held heldError
	verdict := a.requireApprovalOf(payload)
	if verdict != nil && !errors.As(verdict, &held) {
		return verdict
	}
	events := a.Events
	if verdict != nil { // the rule may write to them
		events = proto.CloneOf(&command.Command{Events: events}).Events
	}

	err := a.dispatch(payload)
	if err == nil && len(a.Events) > 0 { // a command without events has changed nothing
		err = verdict
	}
	if !errors.As(err, &held) {
		return err
	}

	undo()
	return a.hold(held, events)
}

func (a *applier) requireApprovalOf(payload proto.Message) error {
	what, err := a.classify(payload)
	if err != nil || what.kind == 0 {
		return err
	}
	return a.requireApproval(what.kind, what.object)
}

// requireApproval returns nil if the command may take effect: because it takes only one person in this tenant, or
// because another person has proposed the same. A rule that classify does not cover calls it before its effects.
func (a *applier) requireApproval(kind ProposalKind, object string) error {
	if !isPerson(a.Actor) {
		return nil
	}
	home := a.homeOfActor()
	if !takesTwo(a, home) {
		return nil
	}

	held := heldError{act{kind, object}, home}
	open, err := a.proposalOfSameCommand(held)
	if err != nil {
		return err
	}
	if open == nil || open.By.GetId() == a.Actor.Id {
		return held
	}

	if err := a.requireFourEyesIn(kind, home, proposalOf(open)); err != nil {
		return err
	}
	a.approved = open
	rule.AddFact(a.Events[0], "proposed_by", open.By.GetId())
	a.Del(table.Proposals, keyOfProposal(open))
	return nil
}

// homeOfActor returns the tenant of the actor's credential, which a command of the cluster does not name.
func (a *applier) homeOfActor() string {
	if a.Tenant != "" {
		return a.Tenant
	}
	return a.homeOf(a.Actor)
}

// homeOf returns the tenant of a credential, or "" if none has it.
func (a *applier) homeOf(actor *command.Actor) string {
	for _, tenant := range liveTenantIDs(a) {
		key := table.Key(tenant, actor.GetId())
		if a.Get(table.Clients, key) != nil || a.Get(table.Users, key) != nil {
			return tenant
		}
	}
	return ""
}

// proposalOfSameCommand returns the open proposal that holds the command that is being applied, or nil.
func (a *applier) proposalOfSameCommand(held heldError) (*command.OpenProposal, error) {
	open, err := db.LoadOptional[command.OpenProposal](a, table.Proposals, table.Key(held.home, held.kind.Spec().Name, held.object))
	if open.GetHeld().GetType() != a.Type || !bytes.Equal(open.Held.Payload, a.Payload) {
		return nil, err
	}
	if why, err := lapseOf(a, held.kind, held.home, proposalOf(open), a.MonotonicTime()); err != nil || why != "" {
		return nil, err
	}
	return open, nil
}

// hold stores the command as the proposal about an object, in place of any other. Proposing the same again keeps its id.
func (a *applier) hold(held heldError, events []*command.Event) error {
	open, err := a.proposalOfSameCommand(held)
	if err != nil {
		return err
	}
	if open == nil {
		open = a.newProposal(held.kind, held.home, held.object)
		open.Held = &command.Command{Type: a.Type, Id: a.Id, Payload: a.Payload, Events: events}
		if err := a.storeProposal(open); err != nil {
			return err
		}
	}

	a.answerWithProposal(proposalID(open))
	first := events[0]
	a.Events = []*command.Event{{
		Id:         first.Id,
		Action:     string(audit.ConfigPropose),
		ObjectType: first.ObjectType,
		ObjectId:   first.ObjectId,
		Subject:    first.Subject,
		Result:     string(audit.OK),
		RequestId:  first.RequestId,
		Route:      first.Route,
		Facts:      map[string]string{"kind": open.Kind, "proposal": a.Answer.Proposal},
	}}
	return nil
}

// answerWithProposal tells the sender that the command has only proposed its act.
func (a *applier) answerWithProposal(id string) {
	a.Answer.Proposal = id
	a.Idempotency = nil // a repeated request must not look done
}

// rejectProposal drops a proposal, whoever has made it.
func (a *applier) rejectProposal(p *command.RejectProposal) error {
	home := a.homeOfActor()
	all, err := openProposals(a, home)
	for _, open := range all {
		if proposalID(open) == p.Id {
			rule.AddFact(a.Events[0], "kind", open.Kind)
			rule.AddFact(a.Events[0], "proposed_by", open.By.GetId())
			a.Answer.Id = p.Id
			return a.discardProposal(open)
		}
	}
	return cmp.Or(err, rule.Refuse(NoChange))
}

func isPerson(actor *command.Actor) bool {
	return actor.GetType() == "client" || actor.GetType() == "user"
}

// takesTwo reports whether a tenant's acts need a second person. A new tenant's first administrator acts alone until there is a
// second one, and it takes no real person before that.
func takesTwo(r db.Scanner, tenant string) bool {
	if !isLive(r, tenant) {
		return false
	}
	t, err := db.LoadShared[command.Tenant](r, table.Tenants, table.Key(tenant))
	if errors.Is(err, ErrNotFound) { // the command's rule refuses it
		return false
	}
	return err != nil || HasHadColleagues(t) || hasBroughtPeople(r, t)
}

// HasHadColleagues reports whether a tenant has ever had two administrators. Losing one does not leave the other in charge.
func HasHadColleagues(t *command.Tenant) bool {
	return t.GetHasHadTwoAdmins() || t.GetLiveSinceNs() != 0
}

// hasBroughtPeople reports whether a tenant has people from before the conditions, through an import or an upgrade.
func hasBroughtPeople(r db.Scanner, t *command.Tenant) (found bool) {
	if t.Imported != nil || t.CreatedVersion < sinceSafeDefaults {
		r.Scan(table.Sessions, table.TenantPrefix(t.Id), nil, func(_, _ []byte) bool { found = true; return false })
	}
	return found
}

// mayAppointAlone reports whether the actor is the first administrator of a live tenant that has never had a second.
func (a *applier) mayAppointAlone() bool {
	t, err := db.LoadShared[command.Tenant](a, table.Tenants, table.Key(a.Tenant))
	return err == nil && isLive(a, a.Tenant) && !HasHadColleagues(t)
}

// TakesTwo reports whether a tenant's acts need a second person.
func (v *View) TakesTwo(tenant string) bool { return takesTwo(v, tenant) }

// noteSecondAdmin ends the time in which the tenant's first administrator acts alone, if there is a second one now.
func (a *applier) noteSecondAdmin(tenant string) error {
	if !isLive(a, tenant) {
		return nil
	}
	t, err := db.LoadOptional[command.Tenant](a, table.Tenants, table.Key(tenant))
	if t == nil || t.HasHadTwoAdmins {
		return err
	}

	if n, err := countHolders(a, t, TenantAdmin, 2, false); err != nil || n < 2 {
		return err
	}
	t.HasHadTwoAdmins = true
	return a.Store(table.Tenants, table.Key(tenant), t)
}

// noteSecondAdmins calls noteSecondAdmin after a command that can bring an administrator, or the rule itself.
func (a *applier) noteSecondAdmins() error {
	switch a.Type {
	case command.Type_CREATE_CLIENT, command.Type_SAVE_USER, command.Type_ENROL_TOKEN_CLIENT, command.Type_SET_PROVIDER,
		command.Type_SET_TOKEN_ISSUER, command.Type_SET_BRANCH:
		return a.noteSecondAdmin(a.Tenant)
	case command.Type_FINALISE, command.Type_FINISH_IMPORT:
		for _, tenant := range liveTenantIDs(a) {
			if err := a.noteSecondAdmin(tenant); err != nil {
				return err
			}
		}
	}
	return nil
}
