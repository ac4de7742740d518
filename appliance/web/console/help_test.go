package console_test

import (
	"net/http"
	"regexp"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
)

// TestLinks in the root checks that the sections exist.
func TestEveryPageOfTheMenuLinksToTheManual(t *testing.T) {
	t.Parallel()
	n := appliancetest.Start(t)
	p := newUser(t, n, n.Home, "Olga Meyer", access.PlatformAdmin, access.TenantAdmin, access.Reviewer, access.Compliance, access.Auditor)
	health := p.get(t, "/console/cluster").want(t, 200).has(t, `<a href="/manual/runbook.html" id="help">`)
	menu := regexp.MustCompile(`<a href="([^"]+)" data-go=`).FindAllStringSubmatch(health.page, -1)
	if len(menu) < 15 {
		t.Errorf("the menu has %d pages", len(menu))
	}
	assert.Len(t, regexp.MustCompile(`<a `).FindAllString(find(t, health.page, `(?s)id="menu"(.*?)nav-end`), -1), 7, "entries of the fullest menu")
	for _, entry := range menu {
		if entry[1] == "/console/integrations" { // it redirects
			entry[1] += "/webhooks"
		}
		p.get(t, entry[1]).want(t, 200).has(t, `<a href="/manual/">`, `id="help"`)
	}
	p.get(t, "/console/backups").has(t, `href="/manual/runbook.html#the-backup-is-missing-or-fails"`)

	n.Restart(t, func() { n.LoseKeyFile(t) })
	p.get(t, "/console/backups").want(t, http.StatusServiceUnavailable).has(t, `<a href="/manual/">`, `href="/manual/runbook.html#a-node-is-sealed"`)
}
