package rest_test

import (
	"testing"
	"time"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
)

func TestRotateClientKey(t *testing.T) {
	t.Parallel()
	n, home := newTenant(t)
	rotate := func(by *appliancetest.Client, client, body string, headers ...string) *appliancetest.Response {
		return by.Do(t, "POST", "/v1/clients/"+client+"/keys", appliancetest.JSON(body), headers...)
	}
	old := home.NewKey(t, access.TenantAdmin)
	for _, body := range []string{`{"overlap_hours":0}`, `{"overlap_hours":-1}`, `{"overlap_hours":2161}`} {
		rotate(old, old.ID, body).Refused(t, "bad-value")
	}
	key := rotate(old, old.ID, `{"overlap_hours":1}`, "Idempotency-Key: once").Want(t, 201).Text(t, "key")
	if again := rotate(old, old.ID, `{"overlap_hours":1}`, "Idempotency-Key: once").Want(t, 201); again.Text(t, "key") != key {
		t.Error("a repeated request has made another key")
	}
	old.Do(t, "DELETE", "/v1/clients/"+old.ID+"/keys", nil).Refused(t, "forbidden")
	old.Do(t, "GET", "/v1/clients", nil).Want(t, 200)
	n.Clock.Advance(time.Hour)
	old.Do(t, "GET", "/v1/clients", nil).Refused(t, "unauthorized")
	n.As(key).Do(t, "DELETE", "/v1/clients/"+old.ID+"/keys", nil).Want(t, 200)

	rotate(home.Admin, n.Home.Admin.ID, `{}`).Refused(t, "not-found")
	lower := n.Home.NewKey(t, access.TenantAdmin)
	rotate(lower, n.Home.Admin.ID, `{}`).Refused(t, "forbidden")
	lower.Do(t, "DELETE", "/v1/clients/"+n.Home.Admin.ID+"/keys", nil).Refused(t, "forbidden")
	home.Admin.Do(t, "DELETE", "/v1/clients/"+old.ID, nil).Want(t, 200)
	rotate(home.Admin, old.ID, `{}`).Refused(t, "bad-value")
}
