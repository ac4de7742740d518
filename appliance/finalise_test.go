package appliance_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance"
	"gatehouse/appliance/api"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/offline"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// startBeforeFinalising returns a node under version 8 with the real conditions, and its tenant.
func startBeforeFinalising(t *testing.T) *appliancetest.Node {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	b := unpackReleasedBackup(t)
	n := b.start(t, b.restore(t, offline.RestoreOptions{ClusterIsGone: true}).Data)
	n.Restart(t, func() { n.Change(func(c *appliance.Config) { c.Waivers.Conditions = false }) })
	n.Home = &appliancetest.Tenant{ID: b.model.tenant, Admin: n.As(b.Admin)}
	return n
}

func previewFinalising(t *testing.T, n *appliancetest.Node) (p api.FinalisePreview) {
	t.Helper()
	n.Home.Admin.Do(t, "GET", "/v1/cluster/finalise", nil).Want(t, 200).JSON(t, &p)
	require.Len(t, p.Tenants, 1)
	return p
}

func TestExistingClusterGoesLiveWithTwoAdministrators(t *testing.T) {
	n := startBeforeFinalising(t)
	root, branch := n.Home.Admin, n.Home.NewKey(t, access.Operator)
	verifyExpectingRules(t, branch, appliancetest.Request("1"), appliancetest.Evidence(t).Document)
	finalise := func(by *appliancetest.Client, grants ...string) *appliancetest.Response {
		own := api.TenantChoices{Tenant: n.Home.ID, ScreensElsewhere: new(true), MayVouch: new(append([]string{}, grants...))}
		return by.Do(t, "POST", "/v1/cluster/finalise", appliancetest.JSON(api.FinaliseChoices{Tenants: &[]api.TenantChoices{own}}))
	}

	p := previewFinalising(t, n)
	assert.Equal(t, "key second_administrator", openConditions(p.Conditions))
	assert.Equal(t, "second_administrator retention screening", openConditions(p.Tenants[0].Conditions))
	assert.Equal(t, []api.KeyPreview{{Client: branch.ID, Name: "test", Claimed: 1}}, p.Tenants[0].Keys)
	finalise(root, branch.ID).Refused(t, "not-live")

	moveKey(t, n, n.Configuration().SealFile)
	second, officer := n.Home.NewKey(t, access.PlatformAdmin, access.TenantAdmin), n.Home.NewKey(t, access.Compliance)
	periods := appliancetest.JSON(`{"pictures":60,"templates":60,"results":60}`)
	second.Do(t, "PUT", "/v1/retention", periods).Want(t, 200)
	officer.Do(t, "POST", "/v1/retention/approve", periods).Want(t, 200)
	testwait.Until(t, func() bool { return openConditions(previewFinalising(t, n).Conditions) == "" }, n.Log)

	root.Do(t, "POST", "/v1/cluster/finalise", nil).Refused(t, "not-live")
	finalise(root, "cli_unknown").Want(t, 400)
	finalise(root, branch.ID).Refused(t, "awaits-approval")
	finalise(root, branch.ID).Refused(t, "awaits-approval")
	var waiting api.PendingApprovals
	second.Do(t, "GET", "/v1/approvals", nil).Want(t, 200).JSON(t, &waiting)
	require.Len(t, waiting.Approvals, 1, "proposals")
	assert.True(t, waiting.Approvals[0].MayApprove, "MayApprove")
	assert.Equal(t, []string{
		"mode: live, for good",
		"may vouch: the key test (" + branch.ID + ") of the tenant " + n.Home.ID,
		"screens elsewhere: the tenant " + n.Home.ID,
	}, *waiting.Approvals[0].Confirm)
	assert.Contains(t, second.Do(t, "PUT", "/v1/approvals/"+waiting.Approvals[0].Id, nil).Refused(t, "second-person").Text(t, "next"), "cluster finalise")
	finalise(second).Refused(t, "awaits-approval") // other choices approve nothing
	assert.Equal(t, "9", finalise(second, branch.ID).Want(t, 200).Text(t, "active_version"))

	assert.NotNil(t, checkGoLive(t, root).LiveSince, "LiveSince")
	a := branch.VerifyKind(t, "reauthentication", "1", append(appliancetest.Evidence(t).Selfie, 0))
	assert.Equal(t, branch.ID, branch.Decided(t, a).Text(t, "decision.assurance.vouched_by"))
}

func TestPreviewFindsAKeyThatAlsoServesRemoteChannels(t *testing.T) {
	n := startBeforeFinalising(t)
	gateway := n.Home.NewKey(t, access.Operator)
	verifyExpectingRules(t, gateway, appliancetest.Request("1"), appliancetest.Evidence(t).Document)
	remote := strings.Replace(appliancetest.Request("2"), `"branch"`, `"app"`, 1)
	gateway.Do(t, "POST", "/v1/sessions", appliancetest.JSON(remote)).Want(t, 201)

	assert.Equal(t, []api.KeyPreview{{Client: gateway.ID, Name: "test", Claimed: 1, Remote: 1}}, previewFinalising(t, n).Tenants[0].Keys)
}

func TestOnlyAClusterWithSpecimensBecomesATrial(t *testing.T) {
	n := startBeforeFinalising(t)
	becomeTrial := func() *appliancetest.Response {
		return n.Home.Admin.Do(t, "POST", "/v1/cluster/finalise", appliancetest.JSON(`{"trial":true}`))
	}
	assert.Contains(t, becomeTrial().Text(t, "detail"), "has been accepting specimens")

	n.Restart(t, func() { n.Change(func(c *appliance.Config) { c.AcceptSpecimens = true }) })
	verifyExpectingRules(t, n.Home.NewKey(t, access.Operator), appliancetest.Request("1"), appliancetest.Evidence(t).Document)
	assert.Contains(t, openConditions(previewFinalising(t, n).Conditions), "mode")
	becomeTrial().Want(t, 200)
	assert.Equal(t, "true", n.Home.Admin.Do(t, "GET", "/v1/status", nil).Want(t, 200).Text(t, "trial"))
}
