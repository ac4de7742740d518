package console

import "gatehouse/appliance/base/access"

// MenuPages yields the name and the route of each page of the navigation, for the manual.
func MenuPages(yield func(string, access.Route) bool) {
	routes := Routes()
	for _, m := range menuEntries() {
		for _, r := range routes {
			if r.Operation == m.operation && !yield(m.name, r) {
				return
			}
		}
	}
}
