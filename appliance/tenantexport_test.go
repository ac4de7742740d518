package appliance_test

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance"
	"gatehouse/appliance/api"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/offline/unpack"
	"gatehouse/store/tenantfile"
	"gatehouse/store/testtier"
)

// leafChecker sends audited requests to a node whose consensus can be made to fail.
type leafChecker struct {
	quorum fakeConsensus
	sent   int
}

// requireAudited checks that a request is refused, with nothing but the refusal in the response, in each of the failing modes. It then
// checks that the request succeeds, and that the system log has the event which its route declares.
func (l *leafChecker) requireAudited(t *testing.T, c *appliancetest.Client, operation, path string, body *appliancetest.Body,
	failing ...int32) *appliancetest.Response {
	t.Helper()
	routes := access.Routes()
	route := routes[slices.IndexFunc(routes, func(r access.Route) bool { return r.Operation == operation })]
	for _, mode := range failing {
		l.quorum.setModeAt(mode, route.Audit)
		c.Do(t, route.Method, path, body).Want(t, 503).Refused(t, "unavailable")
	}
	l.quorum.setMode(withQuorum)
	l.sent++
	name := fmt.Sprint("good-", l.sent)
	a := c.Do(t, route.Method, path, body, "X-Request-Id: "+name).Want(t, 200)
	for _, leaf := range c.Leaves(t, "system") {
		if leaf.Req.RequestID == name && leaf.Action == string(route.Audit) {
			return a
		}
	}
	t.Fatalf("%s: the system log has no %q", operation, route.Audit)
	return nil
}

// A tenant is suspended, exported and deleted. This is TestNothingWithoutAgreement for the routes that need a second tenant.
func TestTenantRoutesNeedTheirLeaf(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	l := &leafChecker{}
	n := appliancetest.Start(t, appliancetest.Opened(func(n *appliance.Node) {
		n.WrapCluster(func(c proposal.Cluster) proposal.Cluster {
			l.quorum.Cluster = c
			return &l.quorum
		})
	}))
	anna, ben := n.Home.NewKey(t, access.PlatformAdmin), n.Home.NewKey(t, access.PlatformAdmin)
	m := fillTenant(t, n, 0)
	at := "/v1/tenants/" + m.id
	requestAndApprove := func(request map[string]any) string {
		var tenant api.Tenant
		l.requireAudited(t, anna, "requestTenantAction", at+"/requests", appliancetest.JSON(request), failAtEvent).JSON(t, &tenant)
		id := (*tenant.Requests)[0].Id
		l.requireAudited(t, ben, "approveTenantAction", at+"/approval", appliancetest.JSON(map[string]any{"request": id, "approve": true}), failAtEvent)
		return id
	}
	l.requireAudited(t, anna, "suspendTenant", at+"/suspension", nil, failAtEvent)
	l.requireAudited(t, anna, "resumeTenant", at+"/suspension", nil, failAtEvent)

	identity, recipient, err := tenantfile.GenerateIdentity(false)
	require.NoError(t, err)
	exportAs := map[string]any{"action": "export", "recipients": []string{recipient}}
	export := requestAndApprove(exportAs)
	file := l.requireAudited(t, anna, "downloadTenantExport", at+"/exports/"+export, nil, failAtEvent, loseResponse).Body
	receipt := appliancetest.JSON(map[string]string{"sha256": fmt.Sprintf("%x", sha256.Sum256(file))})
	l.requireAudited(t, anna, "confirmTenantExport", at+"/exports/"+export+"/receipt", receipt, failAtEvent)
	anna.Do(t, "GET", at+"/exports/"+export, nil).Refused(t, "not-found")
	checkUnpacksWhole(t, file, identity, m.ids["subject"])

	// A suspended tenant can still end the access of its identity provider and the deliveries to its webhooks.
	anna.Do(t, "PUT", at+"/suspension", nil).Want(t, 200)
	removed := m.staff.Do(t, "DELETE", "/v1/provider", nil)
	assert.Less(t, removed.Status, 300, "removing the provider: Status: %s", removed.Body)
	m.admin.Approve(t, m.staff.Do(t, "DELETE", "/v1/webhooks/"+m.ids["webhook"], nil))
	m.sender.Approve(t, m.staff.Do(t, "DELETE", "/v1/subjects/"+m.ids["subject"]+"?reason=subject_request", nil))
	if list := l.requireAudited(t, anna, "listTenantErasures", at+"/erasures", nil, failAtEvent, loseResponse); !bytes.Contains(list.Body,
		[]byte(m.ids["subject"])) {
		t.Errorf("the erasures are %s", list.Body)
	}

	at = "/v1/tenants/" + n.Tenant(t).ID // nothing blocks this one's deletion
	export = requestAndApprove(exportAs)
	file = anna.Do(t, "GET", at+"/exports/"+export, nil).Want(t, 200).Body
	receipt = appliancetest.JSON(map[string]string{"sha256": fmt.Sprintf("%x", sha256.Sum256(file))})
	l.requireAudited(t, anna, "confirmTenantExport", at+"/exports/"+export+"/receipt", receipt)
	anna.Do(t, "PUT", at+"/suspension", nil).Want(t, 200)
	requestAndApprove(map[string]any{"action": "delete"})
	if note := anna.Do(t, "GET", at+"/certificate", nil).Want(t, 200).Text(t, "note"); !strings.Contains(note, "\nexport "+export+" ") {
		t.Errorf("the certificate does not name the export:\n%s", note)
	}
}

// checkUnpacksWhole checks that unpack can decrypt every value and file that the node's own packages have sealed.
func checkUnpacksWhole(t *testing.T, file, identity []byte, subject string) {
	t.Helper()
	plain, err := tenantfile.Decrypt(bytes.NewReader(file), bytes.NewReader(identity))
	require.NoError(t, err)
	r, err := tenantfile.NewReader(plain)
	require.NoError(t, err)
	dir := filepath.Join(t.TempDir(), "bank")
	got, err := unpack.Unpack(r, dir, "")
	require.NoError(t, err)
	if got.Unreadable > 0 || got.Files == 0 {
		b, _ := os.ReadFile(filepath.Join(dir, unpack.UnreadableFile)) // it may not exist
		t.Errorf("unpacked %+v; unreadable:\n%s", got, b)
	}
	if b, err := os.ReadFile(filepath.Join(dir, "subjects", subject, "subject.json")); !bytes.Contains(b, []byte("customer 4711")) {
		t.Errorf("the subject is %s: %v", b, err)
	}
}
