package appliance_test

import (
	"encoding/json"
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/api"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/offline"
	"gatehouse/store/testtier"
)

func TestCertificateAfterARestoreAndAMove(t *testing.T) {
	testtier.Sequential(t)
	t.Parallel()
	n := startWithBackup(t, appliancetest.Port())
	op, office, platform := n.Home.Key(t, access.Operator), n.Home.Key(t, access.Compliance), n.Home.Key(t, access.Compliance, access.PlatformAdmin)
	subject := op.Do(t, "GET", "/v1/sessions/"+op.Create(t), nil).Want(t, 200).Text(t, "subject")
	n.waitForBackup(t)
	n.Restart(t, func() {
		err := errors.Join(os.RemoveAll(n.Data), os.Remove(n.Data+".seal"))
		if err == nil {
			_, err = offline.Restore(t.Context(), offline.RestoreOptions{Source: n.source, Data: n.Data, ClusterIsGone: true}, time.Now())
		}
		require.NoError(t, err)
	})
	enableBackup(t, n.Node, t.TempDir(), t.TempDir())
	office.Do(t, "DELETE", "/v1/subjects/"+subject+"?reason=legal", nil).Want(t, 200)

	path := "/v1/subjects/" + subject + "/certificate"
	body := office.Do(t, "GET", path, nil).Want(t, 200).Body
	var k api.ErasureCertificate
	require.NoError(t, json.Unmarshal(body, &k), "%s", body)
	require.NotNil(t, k.RemovedNodes, "RemovedNodes")
	require.NotNil(t, k.FormerBackups, "FormerBackups")
	disks := *k.RemovedNodes
	require.Len(t, disks, 1, "disks: %s", body)
	require.NotNil(t, disks[0].Replaced, "disks[0].Replaced")
	assert.Equal(t, k.Nodes[0].Node, disks[0].Node, "disks[0].Node")
	assert.Contains(t, k.Note, "\nformer-backup ")
	if strings.Contains(string(body), n.source.Keys) {
		t.Errorf("a tenant sees the platform's paths: %s", body)
	}
	if body := platform.Do(t, "GET", path, nil).Want(t, 200).Body; !strings.Contains(string(body), n.source.Keys) {
		t.Errorf("the platform's administrator does not see which backup to delete: %s", body)
	}
}

// The disks and the backup that a trial restore leaves behind are production's, and must not be offered for wiping.
func TestCertificateOfACopy(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	n := startWithBackup(t, appliancetest.Port())
	op, office := n.Home.Key(t, access.Operator), n.Home.Key(t, access.Compliance)
	subject := op.Do(t, "GET", "/v1/sessions/"+op.Create(t), nil).Want(t, 200).Text(t, "subject")
	n.waitForBackup(t)
	n.Restart(t, func() {
		err := errors.Join(os.RemoveAll(n.Data), os.Remove(n.Data+".seal"))
		if err == nil {
			_, err = offline.Restore(t.Context(), offline.RestoreOptions{Source: n.source, Data: n.Data, Copy: true}, time.Now())
		}
		require.NoError(t, err)
	})
	office.Do(t, "DELETE", "/v1/subjects/"+subject+"?reason=legal", nil).Want(t, 200)
	var k api.ErasureCertificate
	body := office.Do(t, "GET", "/v1/subjects/"+subject+"/certificate", nil).Want(t, 200).Body
	require.NoError(t, json.Unmarshal(body, &k), "%s", body)
	require.NotNil(t, k.Copy, "Copy")
	assert.Nil(t, k.RemovedNodes, "RemovedNodes")
	assert.Nil(t, k.FormerBackups, "FormerBackups")
	assert.Nil(t, k.Nodes[0].Down, "Nodes[0].Down")
	assert.NotContains(t, k.Note, "\nremoved ")
	assert.NotContains(t, k.Note, "\nformer-")
}
