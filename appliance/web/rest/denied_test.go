package rest_test

import (
	"bufio"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
)

// Denials by handlers are audited too, with the same limits.
func TestDenialsOfHandlersAreBounded(t *testing.T) {
	t.Parallel()
	n, home := newTenant(t)
	auditor := home.NewKey(t, access.Auditor)
	n.Clock.Stop(t)
	for range 50 {
		auditor.Do(t, "GET", "/v1/audit/events?log=system", nil).Want(t, 403).Refused(t, "forbidden")
	}
	denied := 0
	for _, l := range home.Leaves(t) {
		if l.Action == "authz.deny" && l.Actor["id"] == auditor.ID {
			denied++
			assert.Equal(t, "denied", l.Result, "Result")
			assert.Equal(t, "role", l.Reason, "Reason")
			assert.Equal(t, "GET /v1/audit/events", l.Req.Route, "Req.Route")
		}
	}
	if denied != 5 {
		t.Errorf("%d of 50 denials at one moment are in the log, want 5", denied)
	}
}

// A client that is revoked while it waits receives nothing more.
func TestRevokedWhileItWaits(t *testing.T) {
	t.Parallel()
	_, home := newTenant(t)
	op := home.Key(t, access.Operator)
	id := op.Create(t)
	path := "/v1/sessions/" + id
	gone := home.NewKey(t, access.Operator)
	res, err := appliancetest.NodeOf(t).Dial(t, nil).Do(gone.Request(t, "GET", path+"/events", nil))
	require.NoError(t, err)
	defer res.Body.Close()
	lines := bufio.NewScanner(res.Body)
	told := 0
	next := func() bool {
		for lines.Scan() {
			if strings.HasPrefix(lines.Text(), "data: ") {
				told++
				return true
			}
		}
		return false
	}
	if !next() {
		t.Fatal("the stream tells nothing")
	}
	waited := make(chan *appliancetest.Response, 1)
	r := gone.Request(t, "GET", path+"?wait=30s", nil)
	go func() {
		a, err := gone.Send(r)
		if err != nil {
			t.Error(err)
			a = &appliancetest.Response{}
		}
		waited <- a
	}()
	time.Sleep(200 * time.Millisecond) // it waits
	home.Admin.Do(t, "DELETE", "/v1/clients/"+gone.ID, nil).Want(t, 200)
	op.Put(t, id, "selfie", appliancetest.Evidence(t).Selfie).Want(t, 200)
	if next() {
		t.Errorf("the stream goes on: %s", lines.Text())
	}
	// A decision ends the long poll, which a short wait could do before the revocation.
	op.Put(t, id, "document_front", appliancetest.Evidence(t).Document).Want(t, 200)
	op.Do(t, "POST", path+"/submit?wait=30s", nil).Want(t, 200)
	a := <-waited
	assert.Equal(t, 401, a.Status, "Status: %s", a.Body)
	assert.Equal(t, "unauthorized", a.Problem(t), "Problem")
}

// Only a platform_admin can revoke that role, and never from its last holder.
func TestPlatformAdminIsRevoked(t *testing.T) {
	t.Parallel()
	n := appliancetest.Start(t)
	other := n.Home.NewKey(t, access.PlatformAdmin)
	admin := n.Home.NewKey(t, access.TenantAdmin)
	for _, who := range []string{other.ID, n.Home.Admin.ID} {
		admin.Do(t, "DELETE", "/v1/clients/"+who, nil).Want(t, 403).Refused(t, "forbidden")
	}
	other.Do(t, "GET", "/v1/tenants", nil).Want(t, 200)
	below := n.Home.NewKey(t, access.Operator)
	admin.Do(t, "DELETE", "/v1/clients/"+below.ID, nil).Want(t, 200)
	n.Home.Admin.Do(t, "DELETE", "/v1/clients/"+other.ID, nil).Want(t, 200)
	other.Do(t, "GET", "/v1/tenants", nil).Refused(t, "unauthorized")
	n.Home.Admin.Do(t, "DELETE", "/v1/clients/"+n.Home.Admin.ID, nil).Want(t, 409).Refused(t, "last-one")
	n.Home.Admin.Do(t, "GET", "/v1/tenants", nil).Want(t, 200)
}
