package console

import (
	"cmp"
	"strings"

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
	const batch = 500
	var users []string
	err = v.State.View(func(s *state.View) error {
		for after, more := "", true; more; {
			rows, err := s.Users(v.who.Tenant, after, batch)
			if err != nil {
				return err
			}
			for _, u := range rows {
				users, after = append(users, u.Id), u.Id
			}
			more = len(rows) == batch
		}
		for after, more := "", true; more; {
			rows, err := s.Clients(v.who.Tenant, after, batch)
			if err != nil {
				return err
			}
			for _, c := range rows {
				all, after = append(all, ui.Actor{ID: c.Id, Name: c.Name}), c.Id
			}
			more = len(rows) == batch
		}
		return nil
	})
	for _, user := range users {
		all = append(all, ui.Actor{ID: user, Name: v.actorName(user)})
	}
	return all, err
}
