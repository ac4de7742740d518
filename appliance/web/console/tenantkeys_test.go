package console_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/keys/hsm/hsmtest"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

func TestLockedTenantIsShown(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	token := hsmtest.New(t)
	n := appliancetest.Start(t, appliancetest.Config(func(c *appliance.Config) { c.HSM, c.TenantKeyEvery = token.Config, 240*time.Millisecond }))
	bank := n.Tenant(t)
	olga, rita := newUser(t, n, n.Home, "Olga Meyer", access.PlatformAdmin), newUser(t, n, bank, "Rita Meyer", access.Reviewer)
	n.Home.Admin.Do(t, "PUT", "/v1/tenants/"+bank.ID+"/key", appliancetest.JSON(`{"hsm_key":"<bank>","create":true}`)).Want(t, 200)
	rita.get(t, "/console/queue").want(t, 200)
	page := olga.get(t, "/console/cluster").want(t, 200).page
	assert.Contains(t, page, "&lt;bank&gt;", "the key is not in\n%s", page)
	assert.Contains(t, page, "Unlocked", "the key is not in\n%s", page)
	token.Inject(hsmtest.Forbidden)
	testwait.Until(t, func() bool {
		page = olga.get(t, "/console/cluster").want(t, 200).page
		return strings.Contains(page, ": locked (")
	}, func() string { return page })
	got := rita.get(t, "/console/queue").want(t, 503).page
	assert.Contains(t, got, "data is locked", "a reviewer reads\n%s", got)
	assert.NotContains(t, got, "Rita", "a reviewer reads\n%s", got)
}
