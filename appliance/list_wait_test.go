package appliance_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/testtier"
)

func TestSessionWaitsUntilTwoWaiveTheLists(t *testing.T) {
	testtier.Sequential(t)
	t.Parallel()
	key := keyElsewhere(t)
	n := appliancetest.Start(t, appliancetest.Conditions(), appliancetest.Config(func(c *appliance.Config) { c.SealFile = key }))
	root := n.Home.Admin
	teller := n.Home.Key(t, access.Operator)
	officer := n.Home.Key(t, access.Compliance)
	enableBackup(t, n, t.TempDir(), t.TempDir())
	root.Do(t, "PUT", "/v1/retention", appliancetest.JSON(`{"pictures":60,"templates":60,"results":60}`)).Want(t, 200)
	second := n.Home.NewKey(t, access.PlatformAdmin, access.TenantAdmin)
	second.Approve(t, root.Do(t, "PUT", "/v1/screenings/elsewhere", appliancetest.JSON(`{"enabled":true}`)))
	session := "/v1/sessions/" + teller.Filled(t)
	root.Do(t, "PUT", "/v1/screenings/elsewhere", appliancetest.JSON(`{"enabled":false}`)).Want(t, 200)

	teller.Do(t, "POST", session+"/submit", nil)
	waiting := teller.Decided(t, teller.Do(t, "GET", session+"?wait=30s", nil))
	require.Equal(t, "review", waiting.Text(t, "state"), "state without a list")
	assert.Contains(t, string(waiting.Body), "screening.awaits_list", "the reason")
	assert.Equal(t, "waiting", officer.Do(t, "GET", "/v1/cases/"+waiting.Text(t, "case"), nil, "Purpose: review").Want(t, 200).Text(t, "state"))

	lists := officer.Do(t, "GET", "/v1/lists", nil).Want(t, 200)
	assert.Equal(t, "true", lists.Text(t, "approvals_stopped"), "approvals_stopped")
	assert.EqualValues(t, 1, lists.Number(t, "sessions_waiting"), "sessions_waiting")

	second.Approve(t, officer.Do(t, "POST", "/v1/list-waiver", nil).Refused(t, "awaits-approval"))
	decided := teller.Do(t, "GET", session+"?wait=30s&until=final", nil).Want(t, 200)
	assert.Equal(t, "approved", decided.Text(t, "state"), "state under the waiver")

	assert.Equal(t, "true", officer.Do(t, "DELETE", "/v1/list-waiver", nil).Want(t, 200).Text(t, "approvals_stopped"), "after the waiver")
}
