package appliance_test

import (
	"encoding/json"
	"errors"
	"os"
	"strings"
	"testing"
	"time"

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
		if err != nil {
			t.Fatal(err)
		}
	})
	enableBackup(t, n.Node, t.TempDir(), t.TempDir())
	office.Do(t, "DELETE", "/v1/subjects/"+subject+"?reason=legal", nil).Want(t, 200)

	path := "/v1/subjects/" + subject + "/certificate"
	body := office.Do(t, "GET", path, nil).Want(t, 200).Body
	var k api.ErasureCertificate
	if err := json.Unmarshal(body, &k); err != nil || k.RemovedNodes == nil || k.FormerBackups == nil {
		t.Fatalf("%s, %v", body, err)
	}
	if disks := *k.RemovedNodes; len(disks) != 1 || disks[0].Replaced == nil || disks[0].Node != k.Nodes[0].Node ||
		!strings.Contains(k.Note, "\nformer-backup ") {
		t.Errorf("%s", body)
	}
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
		if err != nil {
			t.Fatal(err)
		}
	})
	office.Do(t, "DELETE", "/v1/subjects/"+subject+"?reason=legal", nil).Want(t, 200)
	var k api.ErasureCertificate
	body := office.Do(t, "GET", "/v1/subjects/"+subject+"/certificate", nil).Want(t, 200).Body
	if err := json.Unmarshal(body, &k); err != nil || k.Copy == nil || k.RemovedNodes != nil || k.FormerBackups != nil || k.Nodes[0].Down != nil ||
		strings.Contains(k.Note, "\nremoved ") || strings.Contains(k.Note, "\nformer-") {
		t.Errorf("%s, %v", body, err)
	}
}
