package appliance_test

import (
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance"
	"gatehouse/appliance/api"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/opt"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/offline"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// stoppedApprovals returns the text of the problem approvals_stopped as the caller sees it, or "".
func stoppedApprovals(t *testing.T, c *appliancetest.Client) string {
	t.Helper()
	var status api.Status
	c.Do(t, "GET", "/v1/status", nil).Want(t, 200).JSON(t, &status)
	problems := opt.Value(status.Problems)
	if i := slices.IndexFunc(problems, func(p api.HealthProblem) bool { return p.Kind == "approvals_stopped" }); i >= 0 {
		return problems[i].Cause
	}
	return ""
}

// goLiveWithoutAList records that a tenant has gone live, on a node that waives the conditions.
func goLiveWithoutAList(t *testing.T, n *appliancetest.Node, tenant string) {
	t.Helper()
	c := access.Caller{Tenant: tenant}
	event := proposal.Event(c, audit.TenantLive, "tenant", tenant)
	_, err := n.Appliance().Records().Propose(t.Context(), c, command.Type_GO_LIVE, &command.GoLive{}, nil, event)
	require.NoError(t, err)
}

// activateOnlyList gives a live tenant its own list as its only sanctions list, which takes two officers.
func activateOnlyList(t *testing.T, one, other *appliancetest.Client) {
	t.Helper()
	file := appliancetest.Part{Name: "file", Kind: "text/csv", Bytes: []byte("id,name,category\np-1,Utopia Trading,sanctions\n")}
	form := appliancetest.Form(t, file, appliancetest.Part{Name: "list", Bytes: []byte("own")})
	version := one.Do(t, "POST", "/v1/lists", form).Want(t, 201).Text(t, "waiting.id")
	other.Approve(t, one.Do(t, "POST", "/v1/lists/own/activate", appliancetest.JSON(map[string]string{"version": version})))
}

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

func TestAlarmWhileApprovalsAreStopped(t *testing.T) {
	t.Parallel()
	n := appliancetest.Start(t)
	bank, other := n.Tenant(t), n.Tenant(t)
	officer, second := bank.NewKey(t, access.Compliance), bank.NewKey(t, access.Compliance)
	goLiveWithoutAList(t, n, bank.ID)

	assert.Contains(t, stoppedApprovals(t, bank.Admin), "sessions waiting: 0", "what the tenant sees")
	testwait.For(t, "the node's alarm", func() bool { return stoppedApprovals(t, n.Home.Admin) != "" })
	assert.Contains(t, stoppedApprovals(t, n.Home.Admin), bank.ID, "what the cluster's administrators see")
	assert.Empty(t, stoppedApprovals(t, other.Admin), "what another tenant sees")

	activateOnlyList(t, officer, second)
	assert.Empty(t, stoppedApprovals(t, bank.Admin), "what the tenant sees with a list")
	testwait.For(t, "the end of the node's alarm", func() bool { return stoppedApprovals(t, n.Home.Admin) == "" })
}

func TestWaitingSessionOutlastsItsLeaderAndItsCluster(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	c := appliancetest.StartCluster(t, appliancetest.Config(frequentBackups))
	first := c.Nodes[0]
	teller := first.Home.Key(t, access.Operator)
	officer, second := first.Home.NewKey(t, access.Compliance), first.Home.NewKey(t, access.Compliance)
	source := enableBackup(t, first, t.TempDir(), t.TempDir())
	goLiveWithoutAList(t, first, first.Home.ID)
	session := "/v1/sessions/" + teller.Filled(t)
	waiting := teller.Decided(t, teller.Do(t, "POST", session+"/submit?wait=30s", nil))
	require.Contains(t, string(waiting.Body), "screening.awaits_list", "the reason")
	first.Home.Admin.Do(t, "POST", "/v1/backup/run", nil).Want(t, 200)
	data := filepath.Join(t.TempDir(), "restored")
	_, err := offline.Restore(t.Context(), offline.RestoreOptions{Source: source, Data: data, Copy: true}, time.Now())
	require.NoError(t, err)
	stateWithAList := func(n *appliancetest.Node) string {
		activateOnlyList(t, n.At(officer), n.At(second))
		return n.At(teller).Do(t, "GET", session+"?wait=30s&until=final", nil).Want(t, 200).Text(t, "state")
	}

	c.Stop(t, c.Leader(t))
	assert.Equal(t, "approved", stateWithAList(c.Leader(t)), "the state under the next leader")

	restored := appliancetest.Open(t, appliancetest.Config(func(c *appliance.Config) { c.Data = data }))
	assert.Equal(t, "approved", stateWithAList(restored), "the state in a restored cluster")
}
