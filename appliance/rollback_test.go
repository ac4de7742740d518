package appliance_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/api"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// rollbackRefusal tells the refusal after a rollback from that of a starting node, which has the same status and kind.
const rollbackRefusal = "the cluster was rolled back"

func TestRolledBackNodeStopsUntilItContinues(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	n := startWithBackup(t)
	admin, revoked := n.Home.Admin, n.Home.NewKey(t, access.PlatformAdmin)
	op := n.Home.Key(t, access.Operator)
	snapshot := filepath.Join(t.TempDir(), "snapshot")
	n.Restart(t, func() { copyPath(t, n.Data, snapshot) })
	admin.Do(t, "DELETE", "/v1/clients/"+revoked.ID, nil)
	n.source.Secret = newSecret(t)
	admin.Do(t, "PUT", "/v1/backup/secret", appliancetest.JSON(api.BackupSecret{Secret: n.source.Secret})).Want(t, 200)
	n.backUpNow(t)

	// The backup is out of reach at first, so the node serves.
	hidden := filepath.Join(t.TempDir(), "hidden")
	n.Restart(t, func() {
		rename(t, n.Data, n.Data+".lost")
		rename(t, snapshot, n.Data)
		rename(t, n.source.Target, hidden)
	})
	since, session := n.Home.NewKey(t, access.PlatformAdmin), op.Create(t)
	rename(t, hidden, n.source.Target)
	n.waitForBackupProblem(t, "rolled back")
	for _, c := range []*appliancetest.Client{revoked, since} {
		c.Do(t, "POST", "/v1/backup/continue", nil).Refused(t, "forbidden")
	}

	n.Restart(t, func() { rename(t, n.source.Target, hidden) })
	n.Anonymous().Do(t, "GET", "/readyz", nil).Want(t, 503)
	assert.Contains(t, op.Do(t, "GET", "/v1/sessions/"+session, nil).Refused(t, "unavailable").Text(t, "detail"), rollbackRefusal, "a read")
	assert.Contains(t, revoked.Do(t, "DELETE", "/v1/backup", nil).Refused(t, "unavailable").Text(t, "detail"), rollbackRefusal, "a write")
	admin.Do(t, "POST", "/v1/backup/continue", nil).Refused(t, "cluster-state")
	revoked.Do(t, "POST", "/v1/backup/continue?accept_loss=true", nil).Refused(t, "forbidden")
	_, err := n.Appliance().Records().Propose(t.Context(), access.Caller{}, command.Type_TICK, &command.Tick{}, nil)
	assert.ErrorContains(t, err, "rolled back", "a tick, which deletes by retention")

	rename(t, hidden, n.source.Target)
	admin.Do(t, "POST", "/v1/backup/continue", nil).Want(t, 200)
	op.Do(t, "GET", "/v1/sessions/"+session, nil).Want(t, 200)
	for _, c := range []*appliancetest.Client{revoked, since} {
		c.Do(t, "GET", "/v1/backup", nil).Want(t, 401)
	}
	assert.Equal(t, state.RollbackReason, n.waitForEvent(t, "log.epoch.start"), "reason of the new epoch")
	n.waitForEvent(t, "backup.continue")
	n.Restart(t, func() {})
	require.Nil(t, n.backUpNow(t).Error, "the backup's error")
	mustVerify(t, n.source, 0)
}

func TestRolledBackClusterStopsOnAllNodes(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	c := &testCluster{Cluster: appliancetest.StartCluster(t, appliancetest.Config(frequentBackups))}
	restartAll := func(meanwhile func(data string)) {
		for _, n := range c.Nodes {
			c.Stop(t, n)
		}
		for _, n := range c.Nodes {
			meanwhile(n.Data)
			c.StartAgain(t, n)
		}
	}
	home, source := c.Nodes[0].Home, newSource(t)
	op := home.Key(t, access.Operator)
	requestBackup(t, home.Admin, source, false).Want(t, 200)
	restartAll(func(data string) { copyPath(t, data, data+".snapshot") })
	for _, n := range c.Nodes {
		n.Serving(t)
	}
	home.Admin.Do(t, "DELETE", "/v1/clients/"+op.ID, nil)
	home.Admin.Do(t, "POST", "/v1/backup/run", nil).Want(t, 200)
	restartAll(func(data string) {
		rename(t, data, data+".lost")
		rename(t, data+".snapshot", data)
	})

	for _, n := range c.Nodes {
		testwait.Until(t, func() bool {
			return strings.Contains(string(n.At(op).Do(t, "GET", "/v1/sessions", nil).Body), rollbackRefusal)
		}, n.Log)
		testwait.Until(t, func() bool { return strings.Contains(n.Log(), "rolled_back") }, n.Log)
	}
	c.Followers(t)[0].At(home.Admin).Do(t, "POST", "/v1/backup/continue", nil).Want(t, 200)
	for _, n := range c.Nodes {
		n.Serving(t)
		n.At(op).Do(t, "GET", "/v1/sessions", nil).Want(t, 401)
	}
	mustVerify(t, source, 0)
}

func TestRollbackFollowsAMovedBackup(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	for name, status := range map[string]int{"moved": 200, "disabled": 409} {
		t.Run(name, func(t *testing.T) {
			n := startWithBackup(t)
			admin, revoked := n.Home.Admin, n.Home.NewKey(t, access.PlatformAdmin)
			snapshot := filepath.Join(t.TempDir(), "snapshot")
			n.Restart(t, func() { copyPath(t, n.Data, snapshot) })
			requestBackup(t, admin, newSource(t), false).Want(t, 200)
			admin.Do(t, "DELETE", "/v1/clients/"+revoked.ID, nil)
			n.backUpNow(t)
			if name == "disabled" {
				admin.Do(t, "DELETE", "/v1/backup", nil).Want(t, 200)
			}
			n.Restart(t, func() {
				rename(t, n.Data, n.Data+".lost")
				rename(t, snapshot, n.Data)
			})
			n.waitForBackupProblem(t, "rolled back")
			assert.Contains(t, []int{403, 409}, revoked.Do(t, "POST", "/v1/backup/continue", nil).Status, "answer to the revoked administrator")
			admin.Do(t, "POST", "/v1/backup/continue", nil).Want(t, status)
		})
	}
}
