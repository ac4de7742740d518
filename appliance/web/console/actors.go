package console

import (
	"cmp"
	"math"
	"strings"

	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state"
	"gatehouse/ui"
)

// actorName returns the name of one of the tenant's users or API clients, or "" for any other actor.
func (v *requestContext) actorName(actor string) string {
	return v.Staff.ActorName(v.who.Tenant, actor)
}

// actorLabel returns an actor's name, or its ID if it has none.
func (v *requestContext) actorLabel(actor string) string { return cmp.Or(v.actorName(actor), actor) }

// findActors returns the tenant's users and API clients that have the given name or, if none has, whose name
// contains it. It ignores case. An ID finds nobody, so that no name can divert a search by ID.
func (v *requestContext) findActors(name string) ([]ui.Actor, error) {
	if name == "" || id.Check(id.User, name) == nil || id.Check(id.Client, name) == nil || id.Check(id.Node, name) == nil {
		return nil, nil
	}
	all, err := v.allActors()
	if err != nil {
		return nil, err
	}
	var equal, containing []ui.Actor
	for _, a := range all {
		if strings.EqualFold(a.Name, name) {
			equal = append(equal, a)
		} else if strings.Contains(strings.ToLower(a.Name), strings.ToLower(name)) {
			containing = append(containing, a)
		}
	}
	if len(equal) > 0 {
		return equal, nil
	}
	return containing, nil
}

// allActors returns the tenant's users and API clients, including disabled and revoked ones.
func (v *requestContext) allActors() (all []ui.Actor, err error) {
	users, err1 := state.Read(v.State, func(s *state.View) ([]*command.User, error) { return s.Users(v.who.Tenant, "", math.MaxInt) })
	clients, err2 := state.Read(v.State, func(s *state.View) ([]*command.Client, error) { return s.Clients(v.who.Tenant, "", math.MaxInt) })
	for _, c := range clients {
		all = append(all, ui.Actor{ID: c.Id, Name: c.Name})
	}
	for _, u := range users {
		all = append(all, ui.Actor{ID: u.Id, Name: v.actorName(u.Id)})
	}
	return all, cmp.Or(err1, err2)
}
