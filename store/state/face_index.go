package state

import (
	"gatehouse/store/command"
	"gatehouse/store/state/table"
)

// setFaceIndex records only the tenant's choice. Each node builds an index of its own, in memory.
func (a *applier) setFaceIndex(p *command.SetFaceIndex) error {
	t, err := a.LoadTenant()
	if err != nil {
		return err
	}
	t.FaceIndex = p.Enabled
	return a.Store(table.Tenants, table.Key(a.Tenant), t)
}
