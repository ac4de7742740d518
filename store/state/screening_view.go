package state

import "gatehouse/store/command"

// List returns a tenant's screening list by name.
func (v *View) List(tenant, name string) (*command.List, error) {
	return load[command.List](v, lists, key(tenant, name))
}

// Lists returns a tenant's screening lists, sorted by name.
func (v *View) Lists(tenant string) ([]*command.List, error) {
	return loadPage[command.List](v, lists, tenant, "", MaxLists)
}

// Judgement returns a reviewer's verdict on a match between a subject and a list entry, or ErrNotFound.
func (v *View) Judgement(tenant, subject, list, entry string) (*command.Judgement, error) {
	return load[command.Judgement](v, judgements, key(tenant, subject, list, entry))
}

// Identity returns the sealed identity of a session's person, or ErrNotFound if none was stored.
func (v *View) Identity(tenant, session string) (*command.Identity, error) {
	return load[command.Identity](v, identities, key(tenant, session))
}

// RaisedHits returns the screening hits that were found after a session was decided.
func (v *View) RaisedHits(tenant, session string) ([]*command.Raised, error) {
	return loadRaisedHits(v, tenant, session)
}

// AllRaisedHits returns up to limit hits of a tenant that follow after. If after is nil, it starts at the
// first.
func (v *View) AllRaisedHits(tenant string, after *command.Raised, limit int) (all []*command.Raised, err error) {
	from := tenantPrefix(tenant)
	if after != nil {
		from = append(raisedHitKey(tenant, after), 0)
	}
	v.scan(raisedHits, tenantPrefix(tenant), from, func(k, _ []byte) bool {
		var h *command.Raised
		if h, err = load[command.Raised](v, raisedHits, k); err != nil {
			return false
		}
		all = append(all, h)
		return len(all) < limit
	})
	return all, err
}

// MayHaveJudgements reports whether a subject has a judgement, or is linked to others who may. It decodes nothing, because a walk
// over all customers asks it.
func (v *View) MayHaveJudgements(u *command.Subject) (may bool) {
	prefix := append(key(u.Tenant, u.Id), 0)
	for _, t := range []table{judgements, links} {
		v.scan(t, prefix, nil, func(_, _ []byte) bool {
			may = true
			return false
		})
	}
	return may || u.Person != ""
}
