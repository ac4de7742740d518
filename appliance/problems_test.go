package appliance_test

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/account/admin"
	"gatehouse/appliance/api"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/offline"
	"gatehouse/store/testwait"
)

func acknowledge(t *testing.T, c *appliancetest.Client, alarm string) *appliancetest.Response {
	t.Helper()
	return c.Do(t, "POST", "/v1/cluster/acknowledge", appliancetest.JSON(api.AcknowledgeRequest{Alarm: alarm}))
}

func TestAcknowledgeEmergencyAccess(t *testing.T) {
	t.Parallel()
	const alarm = "emergency_access"
	n := appliancetest.Start(t)
	root, bank := n.Home.Admin, n.Tenant(t)
	shares := *addClusterShares(t, root).Shares
	node, err := offline.FindEmergencyNode(n.Configuration().Data)
	require.NoError(t, err)
	sees := func(c *appliancetest.Client) bool {
		var s api.Status
		c.Do(t, "GET", "/v1/status", nil).Want(t, 200).JSON(t, &s)
		return slices.ContainsFunc(*s.Problems, func(p api.HealthProblem) bool { return p.Kind == alarm })
	}
	issue := func(tenant string) *appliancetest.Client {
		var made *offline.EmergencyKey
		testwait.For(t, "the socket", func() bool {
			made, err = node.Issue(t.Context(), admin.Emergency{Name: "emergency", Shares: shares[1:], Tenant: tenant})
			return !errors.Is(err, offline.ErrNodeStopped)
		})
		require.NoError(t, err)
		testwait.For(t, "the alarm", func() bool { return sees(root) })
		return n.As(*made.Key)
	}
	createdBy := func(c *appliancetest.Client) *appliancetest.Client {
		body := appliancetest.JSON(`{"name":"successor","roles":["platform_admin","tenant_admin"]}`)
		return n.As(c.Do(t, "POST", "/v1/clients", body).Want(t, 201).Text(t, "key"))
	}
	acknowledge(t, root, alarm).Refused(t, "cluster-state")
	colleague := n.Home.Colleague(t)

	emergency := issue("")
	successor := createdBy(emergency)
	n.Clock.Advance(6 * 24 * time.Hour)
	acknowledge(t, emergency, alarm).Refused(t, "forbidden")
	acknowledge(t, successor, alarm).Refused(t, "forbidden")
	acknowledge(t, colleague, alarm).Refused(t, "forbidden")
	acknowledge(t, bank.Admin, alarm).Refused(t, "cluster-state")
	acknowledge(t, root, alarm).Want(t, 200)
	assert.False(t, sees(root), "the alarm is listed after the acknowledgement")
	waitForMetric(t, root, `gatehouse_alarm{alarm="emergency_access"} 0`)

	n.Clock.Advance(2 * 24 * time.Hour)
	intruder := issue(bank.ID)
	acknowledge(t, emergency, alarm).Refused(t, "forbidden")
	acknowledge(t, successor, alarm).Want(t, 200)
	assert.True(t, sees(bank.Admin), "the tenant sees what the platform has acknowledged")
	acknowledge(t, intruder, alarm).Refused(t, "forbidden")
	acknowledge(t, bank.Admin, alarm).Want(t, 200)
	assert.False(t, sees(bank.Admin), "the tenant sees what it has acknowledged")
	assert.Equal(t, 1, appliancetest.Counts(bank.Leaves(t))["node.alarm.acknowledge"], "events in the tenant's log")
}
