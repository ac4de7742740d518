package rest_test

import (
	"strings"
	"testing"

	"gatehouse/appliance/appliancetest"
)

func TestWebhooks(t *testing.T) {
	t.Parallel()
	_, home := newTenant(t)
	admin := home.Admin
	request := func(s string) *appliancetest.Body { return appliancetest.JSON(s) }
	added := admin.Do(t, "POST", "/v1/webhooks", request(`{"url":"https://localhost/hooks","events":["session.decided"]}`)).Want(t, 201)
	id, first := added.Text(t, "id"), added.Text(t, "secret")
	if !strings.HasPrefix(first, "whsec_") || added.Text(t, "secrets") != "1" {
		t.Fatalf("%s", added.Body)
	}
	second := admin.Do(t, "POST", "/v1/webhooks/"+id+"/secrets", nil, "Idempotency-Key: rotate").Want(t, 201)
	again := admin.Do(t, "POST", "/v1/webhooks/"+id+"/secrets", nil, "Idempotency-Key: rotate").Want(t, 201)
	if second.Text(t, "secret") == first || again.Text(t, "secret") != second.Text(t, "secret") || second.Text(t, "secrets") != "2" {
		t.Errorf("%s, then %s", second.Body, again.Body)
	}
	admin.Do(t, "POST", "/v1/webhooks/"+id+"/secrets", nil).Want(t, 409).Refused(t, "busy")
	admin.Do(t, "DELETE", "/v1/webhooks/"+id+"/secrets", nil).Want(t, 200)
	changed := admin.Do(t, "PUT", "/v1/webhooks/"+id, request(`{"url":"https://localhost/other"}`)).Want(t, 200)
	list := admin.Do(t, "GET", "/v1/webhooks", nil).Want(t, 200)
	for _, a := range []*appliancetest.Response{changed, list} {
		if strings.Contains(string(a.Body), "whsec_") || !strings.Contains(string(a.Body), "https://localhost/other") ||
			strings.Contains(string(a.Body), "events") {
			t.Errorf("%s", a.Body)
		}
	}
	// This node may not send to its own host, and reports that.
	if a := admin.Do(t, "POST", "/v1/webhooks/"+id+"/test", nil).Want(t, 200); a.Text(t, "received") != "false" ||
		a.Text(t, "cause") != "not_allowed" || !strings.Contains(a.Text(t, "error"), "--webhook-allow") {
		t.Errorf("%s", a.Body)
	}
	admin.Do(t, "GET", "/v1/webhooks/"+id+"/deliveries", nil).Want(t, 200)
	admin.Do(t, "POST", "/v1/webhooks/"+id+"/resend", request(`{"events":["msg_0"]}`)).Want(t, 404)
	for _, bad := range []string{`{}`, `{"url":""}`, `{"url":"http://branch.test/"}`, `{"url":"https://localhost/","events":[]}`,
		`{"url":"https://localhost/","events":["session.x"]}`, `{"url":"https://10.0.0.1\n/"}`} {
		admin.Do(t, "POST", "/v1/webhooks", request(bad)).Want(t, 400)
	}
	admin.Do(t, "POST", "/v1/webhooks/"+id+"/resend", request(`{"events":[]}`)).Refused(t, "bad-value")
	admin.Do(t, "DELETE", "/v1/webhooks/"+id, nil).Want(t, 200)
	admin.Do(t, "DELETE", "/v1/webhooks/"+id, nil).Refused(t, "not-found")
	if s := admin.Do(t, "GET", "/v1/status", nil).Want(t, 200); s.Text(t, "webhooks.webhooks") != "0" {
		t.Errorf("%s", s.Body)
	}
}
