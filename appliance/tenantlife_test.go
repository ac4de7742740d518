package appliance_test

import (
	"bytes"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/ops/keyrotation"
	"gatehouse/store/audit"
	"gatehouse/store/audit/trust"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// A tenant is suspended, resumed and deleted, and the other tenant loses nothing by it.
func TestTenantLife(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := appliancetest.Start(t, appliancetest.Port(), appliancetest.Config(func(c *appliance.Config) {
		c.Renewals = keyrotation.Schedule{Every: 20 * time.Millisecond, Pause: 1} // a deletion does not wait for After
	}))
	anna, ben := n.Home.NewKey(t, access.PlatformAdmin), n.Home.NewKey(t, access.PlatformAdmin)
	bank := n.Tenant(t)
	path := "/v1/tenants/" + bank.ID
	op, office := bank.Key(t, access.Operator), bank.Key(t, access.Compliance)
	subjectOf := func(c *appliancetest.Client, session string) string {
		return c.Do(t, "GET", "/v1/sessions/"+session, nil).Want(t, 200).Text(t, "subject")
	}
	filled, neighbour := op.Filled(t), n.Home.Key(t, access.Operator).FilledOf(t, "customer 4711")
	kept, erased := subjectOf(op, filled), subjectOf(op, op.Create(t))
	link := op.Do(t, "POST", "/v1/sessions", appliancetest.JSON(`{"kind":"identity","capture":{}}`)).Want(t, 201)
	deletion := appliancetest.JSON(`{"action":"delete"}`)

	anna.Do(t, "POST", path+"/requests", deletion).Refused(t, "tenant-in-use")
	anna.Do(t, "PUT", "/v1/tenants/"+n.Home.ID+"/suspension", nil).Refused(t, "tenant-in-use")
	anna.Do(t, "PUT", "/v1/tenants/ten_x/suspension", nil).Refused(t, "not-found")
	anna.Do(t, "POST", path+"/requests", appliancetest.JSON(`{"action":"export","recipients":["age1typo"]}`)).Refused(t, "bad-value")
	bank.Admin.Do(t, "PUT", path+"/suspension", nil).Refused(t, "forbidden")
	anna.Do(t, "PUT", path+"/suspension", nil).Want(t, 200)
	op.Do(t, "POST", "/v1/sessions/"+filled+"/submit", nil).Refused(t, "tenant-suspended")
	bank.Admin.Do(t, "POST", "/v1/webhooks", appliancetest.JSON(`{"url":"https://localhost/"}`)).Refused(t, "tenant-suspended")
	checkLinkIsSuspended(t, n, link)
	for _, records := range []string{"/v1/customers", "/v1/customers/csv", "/v1/subjects/" + kept + "/record"} {
		office.Do(t, "GET", records, nil, "Purpose: audit").Want(t, 200)
	}
	anna.Do(t, "DELETE", path+"/suspension", nil).Want(t, 200)
	op.Do(t, "POST", "/v1/sessions/"+filled+"/submit", nil)
	if a := op.Do(t, "GET", "/v1/sessions/"+filled+"?wait=30s", nil).Want(t, 200); a.Text(t, "state") == "collecting" {
		t.Fatalf("the resumed tenant cannot submit: %s", a.Body)
	}
	anna.Do(t, "PUT", path+"/suspension", nil).Want(t, 200)

	office.Do(t, "DELETE", "/v1/subjects/"+erased+"?reason=subject_request", nil).Want(t, 200)
	office.Do(t, "PUT", "/v1/holds/"+kept, appliancetest.JSON(`{"reason":"court order"}`)).Want(t, 200)
	a := anna.Do(t, "POST", path+"/requests", deletion).Refused(t, "on-hold")
	assert.Contains(t, string(a.Body), "legal holds: 1")
	office.Do(t, "DELETE", "/v1/holds/"+kept, nil)
	var requested struct{ Requests []struct{ ID string } }
	anna.Do(t, "POST", path+"/requests", deletion).Want(t, 200).JSON(t, &requested)
	approval := appliancetest.JSON(map[string]any{"request": requested.Requests[0].ID, "approve": true})
	anna.Do(t, "POST", path+"/approval", approval).Refused(t, "second-person")
	anna.Do(t, "GET", path+"/certificate", nil).Refused(t, "not-found")

	store := n.Appliance().Records()
	var row *command.Tenant
	var session *command.Session
	require.NoError(t, store.State.View(func(v *state.View) (err error) {
		if row, err = v.Tenant(bank.ID); err == nil {
			session, err = v.Session(bank.ID, filled)
		}
		return err
	}))
	ownPolicy := office.Do(t, "GET", "/v1/audit/trust", nil).Want(t, 200).Body
	for range 2 { // a retry gets the same answer
		ben.Do(t, "POST", path+"/approval", approval, "Idempotency-Key: once").Want(t, 200).Text(t, "deleted_at")
	}
	office.Do(t, "GET", "/v1/holds", nil).Refused(t, "unauthorized")

	var last *appliancetest.Response
	testwait.Until(t, func() bool {
		// An export runs the TICKs that are due, and grows the Raft log, whose older entries can then be deleted.
		anna.Do(t, "POST", "/v1/audit/exports", appliancetest.JSON(`{}`)).Want(t, 200)
		last = anna.Do(t, "GET", path+"/certificate", nil).Want(t, 200)
		return last.Text(t, "complete") == "true"
	}, func() string { return string(last.Body) + n.Log() })
	checkTenantCertificate(t, last.Text(t, "note"), ownPolicy, bank.ID)
	if _, err := store.Keys.Tenant(row.Id, row.Key); !errors.Is(err, keys.ErrUnknownKey) {
		t.Errorf("the tenant's key of an old copy opens: %v", err)
	}
	if _, err := store.Keys.RewrapTenant(row.Id, row.Key); err == nil {
		t.Error("the ring key that wrapped the tenant's key is still there")
	}
	testwait.For(t, "the pictures are deleted", func() bool {
		_, exists, err := store.Blobs.Exists(session.Evidence[0].Blob)
		return err == nil && !exists
	})

	n.Restart(t, func() {})
	n.Home.Key(t, access.Compliance).Do(t, "GET", "/v1/sessions/"+neighbour+"/evidence/selfie", nil, "Purpose: review").Want(t, 200)
	checkLogOfDeletedTenant(t, n, anna, bank.ID)
	logged := appliancetest.Counts(anna.Leaves(t, "system"))
	for _, action := range []string{"tenant.suspend", "tenant.resume", "tenant.request", "tenant.request.approve", "tenant.delete"} {
		if logged[action] == 0 {
			t.Errorf("the system log has no %s: %v", action, logged)
		}
	}
}

func checkLinkIsSuspended(t *testing.T, n *appliancetest.Node, session *appliancetest.Response) {
	t.Helper()
	app := &appliancetest.Device{HTTP: n.Dial(t, nil), Origin: "https://" + n.Appliance().CaptureAddress()}
	a := app.Do(t, "POST", session.Text(t, "capture_link.url"), appliancetest.JSON(`{"device_secret":"0123456789abcdef0123456789"}`),
		"Accept: application/json")
	assert.Equal(t, 403, a.Status, "the capture link: Status: %s", a.Body)
	assert.Contains(t, string(a.Body), "tenant_suspended", "the capture link")
}

// checkTenantCertificate verifies a certificate with the policy that the tenant had.
func checkTenantCertificate(t *testing.T, note string, trusted []byte, tenant string) {
	t.Helper()
	policy, err := trust.ParsePolicy(trusted)
	require.NoError(t, err)
	signed, _, _ := strings.Cut(note, "\n\n")
	k, err := audit.ParseCertificate(signed + "\n")
	require.NoError(t, err)
	_, _, err = policy.VerifyNote([]byte(note), k.Log, k.Size)
	require.NoError(t, err, "%s", note)
	assert.Contains(t, note, "\ntenant "+tenant+"\n")
	assert.Len(t, k.Nodes, 1, "Nodes")
}

// checkLogOfDeletedTenant checks that platform administrators can export that log, and no living tenant's.
func checkLogOfDeletedTenant(t *testing.T, n *appliancetest.Node, admin *appliancetest.Client, tenant string) {
	t.Helper()
	request := appliancetest.JSON(map[string]string{"deleted_tenant": tenant})
	if a := admin.Do(t, "POST", "/v1/audit/exports", request).Want(t, 200); !bytes.Contains(a.Body, []byte(tenant)) {
		t.Error("the bundle is not the tenant's")
	}
	a := admin.Do(t, "GET", "/v1/audit/trust?deleted_tenant="+tenant, nil).Want(t, 200)
	assert.Contains(t, string(a.Body), tenant)
	n.Home.Key(t, access.Auditor).Do(t, "POST", "/v1/audit/exports", request).Refused(t, "forbidden")
	admin.Do(t, "POST", "/v1/audit/exports", appliancetest.JSON(map[string]string{"deleted_tenant": n.Tenant(t).ID})).Refused(t, "not-found")
}
