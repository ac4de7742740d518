package console_test

import (
	"errors"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/account/admin"
	"gatehouse/appliance/api"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/offline"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// Verifications that fail on damaged pictures raise an alarm everywhere that their tenant looks, and for no other.
func TestAnomalyAlarm(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := appliancetest.Start(t)
	home, other := n.Tenant(t), n.Tenant(t)
	branch := home.Key(t, access.Operator)
	var sessions []string
	for range 5 {
		sessions = append(sessions, branch.Filled(t))
	}
	err := filepath.WalkDir(filepath.Join(n.Configuration().Data, "blobs"), func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		return os.Truncate(path, 100)
	})
	require.NoError(t, err)
	for _, s := range sessions {
		branch.Do(t, "POST", "/v1/sessions/"+s+"/submit", nil)
	}
	testwait.For(t, "the alarm is in the tenant's audit log", func() bool {
		return slices.ContainsFunc(home.Leaves(t), func(l appliancetest.Leaf) bool { return l.Action == "node.alarm" })
	})
	for tenant, want := range map[*appliancetest.Tenant]bool{home: true, other: false, n.Home: false} {
		monitor := tenant.Key(t, access.Monitor)
		if got := string(monitor.Do(t, "GET", "/v1/status", nil).Want(t, 200).Body); strings.Contains(got, `"many_errors"`) != want {
			t.Errorf("the status: %s", got)
		}
		page := newUser(t, n, tenant, "Mona", access.Monitor).get(t, "/console/cluster").want(t, 200).page
		if strings.Contains(page, "5 of 5 verifications") != want {
			t.Errorf("System health: %s", page)
		}
		metrics := string(monitor.Do(t, "GET", "/metrics", nil).Want(t, 200).Body)
		if strings.Contains(metrics, `gatehouse_anomaly{alarm="many_errors",tenant="`+home.ID+`"} 1`) != (tenant != other) {
			t.Errorf("the metrics: %s", metrics)
		}
	}
	n.Anonymous().Do(t, "GET", "/readyz", nil).Want(t, 200)
}

func TestAcknowledgeAlarm(t *testing.T) {
	t.Parallel()
	const health, action = "/console/cluster", "/console/cluster/acknowledge"
	n := appliancetest.Start(t)
	olga, mona := newUser(t, n, n.Home, "Olga", access.PlatformAdmin), newUser(t, n, n.Home, "Mona", access.Monitor)
	var slot api.SlotAdded
	shares := appliancetest.JSON(`{"kind":"shamir","threshold":2,"shares":3,"cluster":true}`)
	n.Home.Admin.Do(t, "POST", "/v1/seal/slots", shares).Want(t, 201).JSON(t, &slot)
	node, err := offline.FindEmergencyNode(n.Configuration().Data)
	require.NoError(t, err)
	testwait.For(t, "the node's socket", func() bool {
		_, err = node.Issue(t.Context(), admin.Emergency{Name: "emergency", Shares: *slot.Shares})
		return !errors.Is(err, offline.ErrNodeStopped)
	})
	require.NoError(t, err, "issue an emergency credential")

	testwait.For(t, "the alarm", func() bool { return strings.Contains(mona.get(t, health).page, "emergency_access") })
	assert.NotContains(t, mona.get(t, health).page, action, "a monitor's page")
	olga.post(t, action, url.Values{"alarm": {formValue(t, olga.get(t, health).page, action, "alarm")}}).want(t, 303)
	assert.NotContains(t, mona.get(t, health).page, "emergency_access", "the page afterwards")
}
