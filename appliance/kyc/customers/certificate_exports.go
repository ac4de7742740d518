package customers

import (
	"gatehouse/store/audit"
	"gatehouse/store/command"
)

// addExports lists exports that may hold the erased data and its keys, which no erasure reaches.
func (c *Certificate) addExports(exports []*command.TenantExport) {
	for _, x := range exports {
		c.Exports = append(c.Exports, audit.TenantExportCopy{ID: x.Id, At: truncateToSecond(x.Last.GetTimeNs())})
	}
}
