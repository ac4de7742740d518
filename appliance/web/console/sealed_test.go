package console_test

import (
	"net/url"
	"strings"
	"testing"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
)

// A sealed node's pages explain why they are empty, and an administrator who is still signed in can unseal it
// there.
func TestSealed(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	olga, rita := newUser(t, n, n.Home, "Olga Meyer", access.PlatformAdmin), newUser(t, n, n.Home, "Rita Meyer", access.Reviewer)
	n.Home.Admin.Do(t, "POST", "/v1/seal/close", nil).Want(t, 200)
	if a := rita.get(t, "/console/queue").want(t, 503); !strings.Contains(a.page, "sealed") || strings.Contains(a.page, "/console/unseal") {
		t.Errorf("a reviewer reads\n%s", a.page)
	}
	page := olga.get(t, "/console/cluster").want(t, 503).page
	unseal := func(name, value string) *response {
		return olga.post(t, "/console/unseal", url.Values{"key": {formValue(t, page, "/console/unseal", "key")}, name: {value}})
	}
	if a := unseal("passphrase", "not this one"); a.code != 422 || !strings.Contains(a.page, `role="alert"`) || strings.Contains(a.page, "not this one") {
		t.Errorf("%d: a wrong passphrase leads to\n%s", a.code, a.page)
	}
	unseal("file", "yes").want(t, 303)
	olga.get(t, "/console/cluster").want(t, 200)
	n.Serving(t) // the galleries are loaded first
	rita.get(t, "/console/queue").want(t, 200)
}
