package command

import "gatehouse/store/audit"

// NewLocation returns the stored form of l, which is nil if l is empty.
func NewLocation(l audit.Location) *Location {
	if l == (audit.Location{}) {
		return nil
	}
	return &Location{Node: l.Node, Zone: l.Zone, Site: l.Site, Country: l.Country}
}

// Value returns l as a comparable value, which is empty if l is nil.
func (l *Location) Value() audit.Location {
	return audit.Location{Node: l.GetNode(), Zone: l.GetZone(), Site: l.GetSite(), Country: l.GetCountry()}
}
