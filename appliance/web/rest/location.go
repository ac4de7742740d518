package rest

import (
	"gatehouse/appliance/api"
	"gatehouse/store/audit"
)

// locationResponse converts a location to its API form, which is nil if nothing is known.
func locationResponse(l audit.Location) *api.Location {
	if l == (audit.Location{}) {
		return nil
	}
	return &api.Location{Node: ptrOrNil(l.Node), Zone: ptrOrNil(l.Zone), Site: ptrOrNil(l.Site), Country: ptrOrNil(l.Country)}
}
