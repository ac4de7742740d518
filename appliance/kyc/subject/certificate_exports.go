package subject

import (
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// addExports lists the exports of a tenant that may hold the data and the key of u, which no erasure reaches.
func (c *Certificate) addExports(v *state.View, tenant string, u *command.Subject) error {
	t, err := v.TenantRecord(tenant)
	if err != nil {
		return err
	}
	for _, x := range state.ExportsHolding(t, u) {
		c.Exports = append(c.Exports, audit.TenantExportCopy{ID: x.Id, At: truncateToSecond(x.Last.GetTimeNs())})
	}
	return nil
}
