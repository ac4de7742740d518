package appliance_test

import (
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance"
	"gatehouse/appliance/api"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/offline"
	"gatehouse/appliance/ops/keyrotation"
	"gatehouse/store/keys/hsm"
	"gatehouse/store/keys/hsm/hsmtest"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

func withTenantKeys(token *hsmtest.Token) appliancetest.Option {
	return appliancetest.Config(func(c *appliance.Config) {
		c.HSM, c.TenantKeyEvery = token.Config, 240*time.Millisecond
		c.Renewals = keyrotation.Schedule{Every: 20 * time.Millisecond, After: 1, Pause: 1, Drain: 1}
	})
}

// waitForTenantKey waits until the only protected tenant has these states on the nodes, and is completely protected.
func waitForTenantKey(t *testing.T, admin *appliancetest.Client, states string) {
	t.Helper()
	var last *appliancetest.Response
	testwait.Until(t, func() bool {
		var all api.TenantKeys
		last = admin.Do(t, "GET", "/v1/tenant-keys", nil).Want(t, 200)
		last.JSON(t, &all)
		var got []string
		for _, n := range all.Tenants[0].Nodes {
			got = append(got, n.State)
		}
		return all.Tenants[0].Complete && strings.Join(got, " ") == states
	}, func() string { return states + ": " + string(last.Body) })
}

func waitForMetric(t *testing.T, admin *appliancetest.Client, line string) {
	t.Helper()
	testwait.Until(t, func() bool { return strings.Contains(string(admin.Do(t, "GET", "/metrics", nil).Body), line) }, func() string { return line })
}

func TestTenantKey(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	var heard atomic.Int32
	receiver := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { heard.Add(1) }))
	defer receiver.Close()
	token := hsmtest.New(t)
	n := startWithBackup(t, withTenantKeys(token), appliancetest.Config(allowLocalWebhooks))
	admin, bank, p := n.Home.Admin, n.Tenant(t), appliancetest.Evidence(t)
	op, office, path := bank.Key(t, access.Operator), bank.Key(t, access.Compliance), "/v1/tenants/"+bank.ID+"/key"
	verify := func(c *appliancetest.Client, reference string) *appliancetest.Response {
		return c.Decided(t, c.Do(t, "POST", "/v1/verifications?wait=30s", appliancetest.VerificationFormOf(t, reference, p.Document, p.Selfie)))
	}
	first := verify(op, "first")
	selfie := "/v1/sessions/" + first.Text(t, "id") + "/evidence/selfie"
	office.Do(t, "POST", "/v1/lists/watch/activate", appliancetest.JSON(map[string]string{"version": office.Do(t, "POST", "/v1/lists",
		appliancetest.ListForm(t, "watch", "w-1,organisation,Utopia Trading")).Want(t, 201).Text(t, "waiting.id")})).Want(t, 200)
	bank.Admin.Do(t, "POST", "/v1/webhooks", appliancetest.JSON(map[string]string{"url": receiver.URL})).Want(t, 201)
	op.Do(t, "POST", "/v1/sessions", appliancetest.JSON(appliancetest.Request("leaves"))).Want(t, 201)

	admin.Do(t, "PUT", path, appliancetest.JSON(`{"hsm_key":"bank"}`)).Refused(t, "bad-value")
	admin.Do(t, "PUT", path, appliancetest.JSON(`{"hsm_key":"gatehouse-seal-1","create":true}`)).Refused(t, "bad-value")
	admin.Do(t, "PUT", path, appliancetest.JSON(`{"hsm_key":"bank","create":true}`)).Want(t, 200)
	admin.Do(t, "PUT", "/v1/tenants/"+n.Home.ID+"/key", appliancetest.JSON(`{"hsm_key":"bank"}`)).Refused(t, "exists")
	admin.Do(t, "POST", "/v1/seal/slots", appliancetest.JSON(`{"kind":"hsm","hsm_key":"bank"}`)).Refused(t, "bad-value")
	office.Do(t, "GET", selfie, nil, "Purpose: review").Want(t, 200)
	waitForTenantKey(t, admin, "unlocked")

	// A missing HSM is no withdrawal.
	end := token.Inject(hsmtest.Removed)
	waitForTenantKey(t, admin, "unchecked")
	waitForMetric(t, admin, `gatehouse_alarm{alarm="tenant_key_unchecked"} 1`)
	office.Do(t, "GET", selfie, nil, "Purpose: review").Want(t, 200)
	end()

	waiting := op.FilledOf(t, "second")
	n.Appliance().Jobs().Pause()
	op.Do(t, "POST", "/v1/sessions/"+waiting+"/submit", nil).Want(t, 202)
	end = token.Inject(hsmtest.Forbidden)
	waitForTenantKey(t, admin, "locked")
	n.Appliance().Jobs().Resume()
	waitForMetric(t, admin, `gatehouse_alarm{alarm="tenant_locked"} 1`)
	if faces, _ := n.Appliance().KYCConfig().Galleries.Size(); faces != 0 {
		t.Errorf("%d templates are still in memory", faces)
	}
	office.Do(t, "GET", selfie, nil, "Purpose: review").Refused(t, "tenant-locked")
	op.Do(t, "POST", "/v1/sessions", appliancetest.JSON(appliancetest.Request("x"))).Refused(t, "tenant-locked")
	admin.Do(t, "DELETE", path, nil).Refused(t, "cluster-state")
	hold := "/v1/holds/" + first.Text(t, "subject")
	office.Do(t, "PUT", hold, appliancetest.JSON(`{"reason":"court order"}`)).Want(t, 200)

	// The cluster goes on, also after a restore from its backup.
	admin.Do(t, "POST", "/v1/keys/rotate", nil).Want(t, 200)
	eraseWhileLocked(t, office, n.Home.Key(t, access.Operator), "leaves")
	var keys *appliancetest.Response
	testwait.Until(t, func() bool {
		keys = admin.Do(t, "GET", "/v1/keys", nil).Want(t, 200)
		return strings.Count(string(keys.Body), `"old":`) == strings.Count(string(keys.Body), `"old":0`) &&
			strings.Contains(string(keys.Body), "tenant "+bank.ID+" is locked")
	}, func() string { return string(keys.Body) })
	n.backUpNow(t)
	n.Restart(t, func() {
		report, err := offline.Check(t.Context(), n.Data, func(string, int, int) {})
		require.NoError(t, err, "the check")
		assert.Empty(t, report.Findings, "the check: Findings")
		d, err := offline.Drill(t.Context(), n.source, t.TempDir(), time.Now())
		require.NoError(t, err, "the drill")
		assert.NotZero(t, d.Pictures, "the drill: Pictures")
		require.Len(t, d.TenantKeys, 1, "the drill: TenantKeys")
		assert.Equal(t, offline.TenantKey{Tenant: bank.ID, Label: "bank"}, d.TenantKeys[0], "the drill: TenantKeys[0]")
		r, err := offline.Restore(t.Context(), offline.RestoreOptions{Source: n.source, Data: filepath.Join(t.TempDir(), "data"), ClusterIsGone: true},
			time.Now())
		require.NoError(t, err)
		n.Change(func(c *appliance.Config) { c.Data = r.Data })
	})
	testwait.Until(t, func() bool { return admin.Do(t, "GET", "/readyz", nil).Status == 200 }, func() string { return "readiness" })
	verify(n.Home.Key(t, access.Operator), "of another tenant").Want(t, 200)
	office.Do(t, "GET", selfie, nil, "Purpose: review").Refused(t, "tenant-locked")
	if heard.Load() != 0 {
		t.Error("a webhook was sent for the locked tenant")
	}

	end()
	waitForTenantKey(t, admin, "unlocked")
	if a := op.Do(t, "GET", "/v1/sessions/"+waiting+"?wait=30s", nil).Want(t, 200); op.Decided(t, a).Text(t, "state") != "review" {
		t.Errorf("the job that waited must find the first face again: %s", a.Body)
	}
	testwait.Until(t, func() bool { return heard.Load() > 0 }, func() string { return "the webhook" })
	a := office.Do(t, "GET", hold, nil, "Purpose: compliance").Want(t, 200)
	assert.Equal(t, "court order", a.Text(t, "reason"), "reason: %s", a.Body)

	admin.Do(t, "PUT", path, appliancetest.JSON(`{"hsm_key":"next","create":true}`)).Want(t, 200)
	require.NoError(t, token.Client().DestroyKey(t.Context(), "bank"))
	admin.Do(t, "DELETE", path, nil).Want(t, 200)
	n.Restart(t, func() { n.Change(func(c *appliance.Config) { c.HSM = hsm.Config{} }) })
	office.Do(t, "GET", selfie, nil, "Purpose: review").Want(t, 200)
	if logged := appliancetest.Counts(bank.Leaves(t)); logged["tenant.unlock"] != 1 {
		t.Errorf("the log of the restored cluster: %v", logged)
	}
}

// eraseWhileLocked finds a person by reference, erases them, and waits until that is final.
func eraseWhileLocked(t *testing.T, office, other *appliancetest.Client, reference string) {
	t.Helper()
	var found api.Sessions
	office.Do(t, "GET", "/v1/sessions?subject_ref="+reference, nil).Want(t, 200).JSON(t, &found)
	path := "/v1/subjects/" + found.Sessions[0].Subject
	office.Do(t, "DELETE", path+"?reason=subject_request", nil).Want(t, 200)
	var last *appliancetest.Response
	testwait.Until(t, func() bool {
		other.Create(t) // grows the log, so that it can be compacted
		var c api.ErasureCertificate
		last = office.Do(t, "GET", path+"/certificate", nil).Want(t, 200)
		last.JSON(t, &c)
		return c.KeysDestroyedAt != nil && c.Nodes[0].At != nil
	}, func() string { return string(last.Body) })
}

func TestTenantKeyNeedsEveryNode(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	token := hsmtest.New(t)
	c := appliancetest.FoundCluster(t, withTenantKeys(token))
	a := c.Nodes[0]
	b := c.JoinWith(t, "b", `{"no_vote":true}`)
	restart := func(settings hsm.Config) {
		b.Restart(t, func() { b.Change(func(c *appliance.Config) { c.HSM = settings }) })
		b.Serving(t)
	}
	bank := a.Tenant(t)
	op, path := b.At(bank.Key(t, access.Operator)), "/v1/tenants/"+bank.ID+"/key"
	set := func() *appliancetest.Response {
		return a.Home.Admin.Do(t, "PUT", path, appliancetest.JSON(`{"hsm_key":"bank","create":true}`))
	}
	restart(hsm.Config{})
	assert.Contains(t, set().Refused(t, "cluster-state").Text(t, "detail"), "node b cannot use the key")
	restart(token.Config)
	set().Want(t, 200)
	op.Create(t) // the probe has unlocked it
	waitForTenantKey(t, a.Home.Admin, "unlocked unlocked")

	restart(hsm.Config{})
	waitForTenantKey(t, a.Home.Admin, "unlocked locked")
	op.Do(t, "POST", "/v1/sessions", appliancetest.JSON(appliancetest.Request("x"))).Refused(t, "tenant-locked")
	a.At(op).Create(t)
	b.At(a.Home.Key(t, access.Operator)).Create(t)
}
