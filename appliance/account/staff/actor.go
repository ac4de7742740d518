package staff

import (
	"gatehouse/store/id"
	"gatehouse/store/state"
)

// ActorName returns the name of one of the tenant's users or API clients, or "" for any other actor.
func (s *Service) ActorName(tenant, actor string) (name string) {
	if id.Check(id.User, actor) == nil {
		if name = s.Name(tenant, actor); name == actor { // a user of another tenant
			return ""
		}
		return name
	}
	_ = s.State.View(func(v *state.View) error { // without a name, the caller still has the ID
		c, err := v.Client(tenant, actor)
		name = c.GetName()
		return err
	})
	return name
}
