package cli

import (
	"gatehouse/appliance/api"
	"gatehouse/store/audit"
)

// FormatLocation describes a location on one line, or returns "" if l is nil.
func FormatLocation(l *api.Location) string {
	if l == nil {
		return ""
	}
	return OneLine(audit.Location{Node: ValueOr(l.Node, ""), Zone: ValueOr(l.Zone, ""), Site: ValueOr(l.Site, ""), Country: ValueOr(l.Country, "")}.String())
}
