package console_test

import (
	"net/url"
	"strings"
	"testing"
	"time"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/state"
	"gatehouse/store/testwait"
)

func TestRetentionIsRolledBack(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home := n.Tenant(t)
	home.Key(t, access.Operator).Create(t) // without a session, the first periods would need no approval
	one, other := home.Key(t, access.Compliance), home.Key(t, access.TenantAdmin, access.Auditor)
	first := appliancetest.JSON(`{"pictures":24,"templates":24,"results":60}`)
	one.Do(t, "PUT", "/v1/retention", first).Want(t, 200)
	other.Do(t, "POST", "/v1/retention/approve", first).Want(t, 200)
	n.Clock.Advance(state.ShorteningDelay + time.Minute)
	testwait.For(t, "the periods to take effect", func() bool {
		other.Do(t, "POST", "/v1/audit/exports", appliancetest.JSON(`{}`)).Want(t, 200) // advances the state's clock
		return other.Do(t, "GET", "/v1/retention", nil).Want(t, 200).Text(t, "proposal") == ""
	})

	const page = "/console/retention"
	carla := newUser(t, n, home, "Carla", access.Compliance)
	carla.post(t, page, url.Values{"pictures": {"36"}, "templates": {"24"}, "results": {"60"}}).want(t, 303)
	carla.get(t, page).want(t, 200).has(t, "<b>Version 2</b>: pictures 3 years", "by <bdi>Carla", "approved by", "Roll back to version 1")
	carla.post(t, page+"/undo", url.Values{"version": {"first"}}).want(t, 400).has(t, "Choose a version")
	carla.post(t, page+"/undo", url.Values{"version": {"1"}}).want(t, 303)
	pending := carla.get(t, page).want(t, 200).has(t, "A change is pending", "<strong>pictures 2 years", "another person must approve it")
	if strings.Contains(pending.page, "Roll back to") {
		t.Error("a rollback is offered while a change is pending")
	}
}
