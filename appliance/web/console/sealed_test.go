package console_test

import (
	"net/url"
	"testing"

	"github.com/stretchr/testify/assert"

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
	a := rita.get(t, "/console/queue").want(t, 503)
	assert.Contains(t, a.page, "sealed", "a reviewer reads\n%s", a.page)
	assert.NotContains(t, a.page, "/console/unseal", "a reviewer reads\n%s", a.page)
	page := olga.get(t, "/console/cluster").want(t, 503).page
	unseal := func(name, value string) *response {
		return olga.post(t, "/console/unseal", url.Values{"key": {formValue(t, page, "/console/unseal", "key")}, name: {value}})
	}
	a = unseal("passphrase", "not this one")
	assert.Equal(t, 422, a.code, "%d: code: %s", a.code, a.page)
	assert.Contains(t, a.page, `role="alert"`, "%d", a.code)
	assert.NotContains(t, a.page, "not this one", "%d", a.code)
	unseal("file", "yes").want(t, 303)
	olga.get(t, "/console/cluster").want(t, 200)
	n.Serving(t) // the galleries are loaded first
	rita.get(t, "/console/queue").want(t, 200)
}
