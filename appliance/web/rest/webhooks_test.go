package rest_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
)

func TestWebhooks(t *testing.T) {
	t.Parallel()
	_, home := newTenant(t)
	admin := home.Admin
	request := func(s string) *appliancetest.Body { return appliancetest.JSON(s) }
	added := admin.Do(t, "POST", "/v1/webhooks", request(`{"url":"https://localhost/hooks","events":["session.decided"]}`)).Want(t, 201)
	id, first := added.Text(t, "id"), added.Text(t, "secret")
	require.Regexp(t, `^whsec_`, first)
	require.Equal(t, "1", added.Text(t, "secrets"), "secrets")
	second := admin.Do(t, "POST", "/v1/webhooks/"+id+"/secrets", nil, "Idempotency-Key: rotate").Want(t, 201)
	again := admin.Do(t, "POST", "/v1/webhooks/"+id+"/secrets", nil, "Idempotency-Key: rotate").Want(t, 201)
	assert.NotEqual(t, first, second.Text(t, "secret"), "secret")
	assert.Equal(t, second.Text(t, "secret"), again.Text(t, "secret"), "secret")
	assert.Equal(t, "2", second.Text(t, "secrets"), "secrets")
	admin.Do(t, "POST", "/v1/webhooks/"+id+"/secrets", nil).Want(t, 409).Refused(t, "busy")
	admin.Do(t, "DELETE", "/v1/webhooks/"+id+"/secrets", nil).Want(t, 200)
	changed := admin.Do(t, "PUT", "/v1/webhooks/"+id, request(`{"url":"https://localhost/other"}`)).Want(t, 200)
	list := admin.Do(t, "GET", "/v1/webhooks", nil).Want(t, 200)
	for _, a := range []*appliancetest.Response{changed, list} {
		assert.NotContains(t, string(a.Body), "whsec_")
		assert.Contains(t, string(a.Body), "https://localhost/other")
		assert.NotContains(t, string(a.Body), "events")
	}
	// This node may not send to its own host, and reports that.
	a := admin.Do(t, "POST", "/v1/webhooks/"+id+"/test", nil).Want(t, 200)
	assert.Equal(t, "false", a.Text(t, "received"), "received")
	assert.Equal(t, "not_allowed", a.Text(t, "cause"), "cause")
	assert.Contains(t, a.Text(t, "error"), "--webhook-allow")
	admin.Do(t, "GET", "/v1/webhooks/"+id+"/deliveries", nil).Want(t, 200)
	admin.Do(t, "POST", "/v1/webhooks/"+id+"/resend", request(`{"events":["msg_0"]}`)).Want(t, 404)
	for _, bad := range []string{`{}`, `{"url":""}`, `{"url":"http://branch.test/"}`, `{"url":"https://localhost/","events":[]}`,
		`{"url":"https://localhost/","events":["session.x"]}`, `{"url":"https://10.0.0.1\n/"}`} {
		admin.Do(t, "POST", "/v1/webhooks", request(bad)).Want(t, 400)
	}
	admin.Do(t, "POST", "/v1/webhooks/"+id+"/resend", request(`{"events":[]}`)).Refused(t, "bad-value")
	admin.Do(t, "DELETE", "/v1/webhooks/"+id, nil).Want(t, 200)
	admin.Do(t, "DELETE", "/v1/webhooks/"+id, nil).Refused(t, "not-found")
	s := admin.Do(t, "GET", "/v1/status", nil).Want(t, 200)
	assert.Equal(t, "0", s.Text(t, "webhooks.webhooks"), "webhooks.webhooks: %s", s.Body)
}
