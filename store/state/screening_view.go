package state

import (
	"cmp"
	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/table"
)

// List returns a tenant's screening list by name.
func (v *View) List(tenant, name string) (*command.List, error) {
	l, err := db.Load[command.List](v, table.Lists, table.Key(tenant, name))
	if err != nil {
		return nil, err
	}
	return l, showProposals(v, l, tenant, name, ProposedListUndo)
}

// Lists returns a tenant's screening lists, sorted by name.
func (v *View) Lists(tenant string) ([]*command.List, error) {
	all, err := loadPage[command.List](v, table.Lists, tenant, "", MaxLists)
	for _, l := range all {
		err = cmp.Or(err, showProposals(v, l, tenant, l.Name, ProposedListUndo))
	}
	return all, err
}

// Judgement returns a reviewer's verdict on a match between a subject and a list entry, or ErrNotFound.
func (v *View) Judgement(tenant, subject, list, entry string) (*command.Judgement, error) {
	return db.Load[command.Judgement](v, table.Judgements, table.Key(tenant, subject, list, entry))
}

// Identity returns the sealed identity of a session's person, or ErrNotFound if none was stored.
func (v *View) Identity(tenant, session string) (*command.Identity, error) {
	return db.Load[command.Identity](v, table.Identities, table.Key(tenant, session))
}

// RaisedHits returns the screening hits that were found after a session was decided.
func (v *View) RaisedHits(tenant, session string) ([]*command.Raised, error) {
	return LoadRaisedHits(v, tenant, session)
}

// AllRaisedHits returns up to limit hits of a tenant that follow after. If after is nil, it starts at the
// first.
func (v *View) AllRaisedHits(tenant string, after *command.Raised, limit int) (all []*command.Raised, err error) {
	from := table.TenantPrefix(tenant)
	if after != nil {
		from = append(raisedHitKey(tenant, after), 0)
	}
	v.Scan(table.RaisedHits, table.TenantPrefix(tenant), from, func(k, _ []byte) bool {
		var h *command.Raised
		if h, err = db.Load[command.Raised](v, table.RaisedHits, k); err != nil {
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
	prefix := append(table.Key(u.Tenant, u.Id), 0)
	for _, t := range []table.Table{table.Judgements, table.Links} {
		v.Scan(t, prefix, nil, func(_, _ []byte) bool {
			may = true
			return false
		})
	}
	return may || u.Person != ""
}
