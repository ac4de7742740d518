package console_test

import (
	"net/url"
	"strings"
	"testing"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
)

// The audit log shows users and API clients by name, and finds their events by it.
func TestAuditLogByActorName(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home := n.TestTenant(t, "specimens")
	p := employ(t, n, home, "Carl Meyer", access.Auditor)
	employ(t, n, home, "Carl Meyer-Lind", access.Reviewer)
	employ(t, n, n.Tenant(t), "Dora Elsewhere", access.Reviewer)
	branch := home.Admin.Do(t, "POST", "/v1/clients", appliancetest.JSON(`{"name":"harbour-branch","roles":["auditor"]}`)).Want(t, 201)
	n.As(branch.Text(t, "key")).Do(t, "GET", "/v1/audit/events", nil).Want(t, 200)
	branchID := find(t, p.get(t, "/console/audit?action=access.audit").want(t, 200).page, `<code>client (cli_[0-9a-z]+)`)

	for _, c := range []struct{ actor, shows, omits string }{
		{"carl meyer", "<b><bdi>Carl Meyer</bdi></b>", "Meyer-Lind"},
		{" lind ", "<b><bdi>Carl Meyer-Lind</bdi></b>", "<b><bdi>Carl Meyer</bdi></b>"},
		{"Carl", "Several actors have this name", "<table"},
		{"Harbour", "<b><bdi>harbour-branch</bdi></b>", "<b><bdi>Carl"},
		{branchID, "<b><bdi>harbour-branch</bdi></b>", "<b><bdi>Carl"},
		{"Dora", "No event matches", "Elsewhere"},
	} {
		page := p.get(t, "/console/audit?actor="+url.QueryEscape(c.actor)).want(t, 200).page
		if !strings.Contains(page, c.shows) || strings.Contains(page, c.omits) {
			t.Errorf("%q: want %q without %q in\n%s", c.actor, c.shows, c.omits, page)
		}
	}
}
