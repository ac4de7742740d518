package console_test

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/web/console"
	"gatehouse/store/id"
	"gatehouse/store/testtier"
)

func (a *response) asksForCode() bool { return strings.Contains(a.page, `name="confirm.code"`) }

// Of all routes that ask an idle user for a code, only those that read spare an active one.
func TestActivitySparesOnlyReading(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := appliancetest.NodeOf(t)
	active, idle := newUser(t, n, n.Home, "Anna", access.Roles()...), newUser(t, n, n.Home, "Ben", access.Roles()...)
	n.Clock.Stop(t)
	for range 2 {
		n.Clock.Advance(4 * time.Minute)
		active.get(t, "/console/queue").want(t, 200)
	}
	asked := map[string]int{}
	for _, r := range console.Routes() {
		if isPublic(r) || r.Operation == "signOut" || !idle.requestRoute(t, r, unknownIDs()).asksForCode() {
			continue
		}
		asked[r.Method]++
		changes := r.Method == "POST" || r.Operation == "openBackupSetup"
		assert.Equal(t, changes, active.requestRoute(t, r, unknownIDs()).asksForCode(), "whether %s asks an active user", r.Operation)
	}
	assert.GreaterOrEqual(t, asked["POST"], 62, "writes and exports that ask")
	assert.GreaterOrEqual(t, asked["GET"], 4, "pages that ask")
}

func TestReadingEndsWithAPause(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home := n.TestTenant(t, "specimens")
	session := "/console/sessions/" + id.WithKind(id.Session, newCase(t, home))
	active, away := newUser(t, n, home, "Anna", access.Compliance), newUser(t, n, home, "Ben", access.Compliance)
	read := func(p *person) *response { return p.get(t, session+"?purpose=review") }
	n.Clock.Stop(t)
	for range 2 {
		n.Clock.Advance(4 * time.Minute)
		read(active).want(t, 200)
		away.get(t, "/console/queue", "Gatehouse-Refresh: 1").want(t, 200)
		away.get(t, session+"/progress")
	}
	assert.True(t, read(away).asksForCode(), "polling must not count as activity")
	assert.True(t, read(away).asksForCode(), "activity after a pause must not count")
	away.cookie = append(away.cookie, active.cookie[slices.IndexFunc(active.cookie, func(c *http.Cookie) bool { return c.Name == "__Host-gh-active" })])
	assert.True(t, read(away).asksForCode(), "another login's activity must not count")
	active.get(t, session+"/pictures/selfie", "Sec-Fetch-Dest: image").want(t, 400) // without a purpose
}
