package console

import (
	"slices"
	"strconv"
	"strings"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/kyc/review/wording"
	"gatehouse/store/state"
	"gatehouse/ui"
)

// menuEntry is a page of the side navigation.
type menuEntry struct {
	group, operation, name, icon, key string
	also                              []string // path prefixes, besides its own, of the pages that belong to it
}

func menuEntries() []menuEntry {
	return []menuEntry{
		{"", "openOverview", "Overview", "overview", "o", nil},
		{"", "openQueue", "Case queue", "queue", "q", []string{"/console/cases/"}},
		{"", "openSessions", "Customers", "people", "s", []string{"/console/customers", "/console/find"}},
		{"", "openApprovals", "Approvals", "four-eyes", "p", nil},
		{"Compliance", "openLists", "Watchlists", "list", "l", []string{"/console/screening", "/console/rescreening"}},
		{"Compliance", "openBlocklist", "Blocklist", "flag", "b", nil},
		{"Compliance", "openReports", "Reports", "chart", "d", nil},
		{"Compliance", "openRetention", "Retention", "archive", "r", nil},
		{"Compliance", "openAudit", "Audit log", "file", "a", nil},
		{"Administration", "openRules", "Rules", "rules", "u", nil},
		{"Administration", "openSettings", "Settings", "sliders", "e", nil},
		{"Administration", "openStaff", "Staff and roles", "person", "t", nil},
		{"Administration", "openIntegrations", "Integrations", "swap", "i", nil},
		{"System", "openCluster", "System health", "cluster", "c", nil},
		{"System", "openGoLive", "Go-live check", "check", "", nil},
		{"System", "openTenants", "Tenants", "people", "", nil},
		{"System", "openBackups", "Backups", "archive", "k", nil},
		{"System", "openGalleries", "Face galleries", "face", "f", nil},
		{"System", "openModels", "Models", "model", "m", nil},
	}
}

// mayOpen reports whether the user's roles admit the console's operation.
func (v *requestContext) mayOpen(operation string) bool {
	r := v.pages[operation].Route
	return v.who.CanAccess(r) && !v.who.IsSuspendedFrom(r)
}

// menu returns the pages that the user may open. A group without such a page has no heading.
func (v *requestContext) menu() (all []ui.MenuItem) {
	group := ""
	for _, m := range menuEntries() {
		if !v.mayOpen(m.operation) {
			continue
		}
		item := ui.MenuItem{Name: m.name, Path: v.pages[m.operation].Path, Icon: m.icon, Key: m.key}
		item.Here = slices.ContainsFunc(append(m.also, item.Path), func(prefix string) bool { return strings.HasPrefix(v.r.URL.Path, prefix) })
		switch m.operation {
		case "openQueue":
			item.Count = v.queueSize()
		case "openSessions":
			if v.mayOpen("openCustomers") { // tellers see only verifications
				item.Path = customersPath
			}
		case "openApprovals":
			item.Count = v.approvalCount()
		}
		if m.group != group {
			item.Group, group = m.group, m.group
		}
		all = append(all, item)
	}
	return all
}

// queueSize returns the number of open cases in the user's queues, or "" if there are none. It asks no other node,
// because every page must also be shown without a leader.
func (v *requestContext) queueSize() string {
	queues, open := []string{state.QueueReview}, 0
	if v.who.HasRole(access.Compliance) {
		queues = append(queues, state.QueueCompliance)
	}
	for _, queue := range queues {
		n, err := state.Read(v.State, func(s *state.View) (state.QueueCounts, error) {
			return s.CountCases(v.who.Tenant, queue, v.who.Client, s.Time())
		})
		if err != nil { // the page must still be shown
			return ""
		}
		open += n.Open
	}
	if open == 0 {
		return ""
	}
	return ui.Counts.Format(float64(open))
}

// redirectHome redirects to the page on which the user's work begins.
func (v *requestContext) redirectHome() error {
	if v.who.Client == "" {
		return v.redirect("/console/sign-in")
	}
	for _, home := range []string{"openQueue", "openOverview", "openCluster"} {
		if v.mayOpen(home) {
			return v.redirect(v.pages[home].Path)
		}
	}
	if all := v.menu(); len(all) > 0 {
		return v.redirect(all[0].Path)
	}
	return v.redirect("/console/account") // the user has not chosen a sign-in method yet
}

// roleText names the user's role, or counts the roles if there are several.
func (v *requestContext) roleText() string {
	var names []string
	for _, r := range access.Roles() {
		if v.who.HasRole(r) {
			names = append(names, roleName(r))
		}
	}
	if len(names) > 1 {
		return strconv.Itoa(len(names)) + " roles"
	}
	return strings.Join(names, "")
}

func roleName(r access.Role) string { return wording.Role(r) }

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
