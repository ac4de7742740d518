package appliance_test

import (
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/api"
	"gatehouse/appliance/appliancetest"
	"gatehouse/cluster/watch"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

const (
	keyFileAlarmRaised = `gatehouse_alarm{alarm="key_file_failing"} 1`
	keyFileAlarmEnded  = `gatehouse_alarm{alarm="key_file_failing"} 0`
)

// repairKeyFile follows the runbook: it adds a key file at the path of a lost one, and removes the lost slot.
func repairKeyFile(t *testing.T, n *appliancetest.Node) {
	t.Helper()
	slots := getSeal(t, n).Slots
	i := slices.IndexFunc(slots, func(s api.SealSlot) bool { return s.Path != nil })
	require.NotEqual(t, -1, i, "index of the key file's slot")
	path := *slots[i].Path

	n.Home.Admin.Do(t, "POST", "/v1/seal/slots", appliancetest.JSON(map[string]string{"kind": "file", "path": path})).Want(t, 201)
	n.Home.Admin.Do(t, "DELETE", "/v1/seal/slots/"+slots[i].Id, nil).Want(t, 200)
	require.FileExists(t, path, "the new key file, after the lost slot was removed")
}

func TestLostKeyFileIsReplacedAtItsPath(t *testing.T) {
	t.Parallel()
	n := appliancetest.Start(t)
	admin := n.Home.Admin
	shares := admin.Do(t, "POST", "/v1/seal/slots", appliancetest.JSON(`{"kind":"shamir","threshold":2,"shares":2}`)).Want(t, 201).Text(t, "slot.id")

	n.LoseKeyFile(t)
	waitForMetric(t, admin, keyFileAlarmRaised)
	assert.Contains(t, string(admin.Do(t, "GET", "/v1/go-live", nil).Want(t, 200).Body), "A key file is missing", "go-live checklist")
	for _, slot := range getSeal(t, n).Slots {
		assert.Equal(t, slot.Path != nil, slot.Problem != nil, "whether the %s slot is marked", slot.Kind)
	}
	acknowledge(t, admin, "key_file_failing").Refused(t, "cluster-state")
	admin.Do(t, "DELETE", "/v1/seal/slots/"+shares, nil).Refused(t, "last-one")

	repairKeyFile(t, n)
	waitForMetric(t, admin, keyFileAlarmEnded)
	admin.Do(t, "DELETE", "/v1/seal/slots/"+shares, nil).Want(t, 200)

	n.Restart(t, nil)
	assert.Equal(t, "false", admin.Do(t, "GET", "/v1/seal", nil).Want(t, 200).Text(t, "sealed"), "sealed after the restart")
}

func TestRequestsThatWouldLoseTheKeyAreRefused(t *testing.T) {
	t.Parallel()
	n := appliancetest.Start(t)
	swept := map[string]string{"kind": "file", "path": filepath.Join(n.Data, "blobs", "tmp", "key")}
	refusal := n.Home.Admin.Do(t, "POST", "/v1/seal/slots", appliancetest.JSON(swept)).Refused(t, "bad-value")
	assert.Contains(t, refusal.Text(t, "detail"), "data directory")

	n.LoseKeyFile(t)
	n.Home.Admin.Do(t, "POST", "/v1/seal/close", nil).Refused(t, "cluster-state")
}

func TestOnlySharesStayWhileAKeyFileFails(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	c := appliancetest.FoundCluster(t)
	first := c.Nodes[0]
	shares := "/v1/seal/slots/" + addClusterShares(t, first.Home.Admin).Slot.Id
	second := c.Join(t, "b")
	isAlarmReported := func() bool {
		report, _ := first.Appliance().Members().LastReport(second.ID(t))
		return slices.Contains(report.Alarms, watch.KeyFileFailing)
	}

	second.LoseKeyFile(t)
	testwait.For(t, "the first node to learn of the alarm", isAlarmReported)
	refusal := first.Home.Admin.Do(t, "DELETE", shares, nil).Refused(t, "last-one")
	assert.Contains(t, refusal.Text(t, "detail"), "b may need them", "reason for keeping the shares")

	repairKeyFile(t, second)
	second.Home.Admin.Do(t, "POST", "/v1/seal/close", nil).Want(t, 200)
	testwait.For(t, "the first node to learn that the second is repaired, but sealed", func() bool {
		report, _ := first.Appliance().Members().LastReport(second.ID(t))
		return report.Sealed && !isAlarmReported()
	})
	first.Home.Admin.Do(t, "DELETE", shares, nil).Refused(t, "last-one")

	second.Home.Admin.Do(t, "POST", "/v1/seal/open", appliancetest.JSON(`{"file":true}`)).Want(t, 200)
	testwait.For(t, "the shares to be removed after the repair", func() bool { return first.Home.Admin.Do(t, "DELETE", shares, nil).Status == 200 })
}
