package rest_test

import (
	"strings"
	"testing"
	"time"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
)

func TestRetentionTakesTwo(t *testing.T) {
	t.Parallel()
	_, home := tenant(t)
	one, other := home.Key(t, access.Compliance), home.Key(t, access.TenantAdmin)
	put := func(c *appliancetest.Client, body string) *appliancetest.Response {
		return c.Do(t, "PUT", "/v1/retention", appliancetest.JSON(body))
	}
	if a := other.Do(t, "GET", "/v1/retention", nil).Want(t, 200); a.Text(t, "periods") != "" {
		t.Errorf("before anybody has asked: %s", a.Body)
	}
	for _, bad := range []string{
		`{"pictures":0,"templates":60,"results":60}`, `{"pictures":60,"templates":60,"results":12000}`, `{"pictures":60,"templates":60,"results":59}`,
		`{"pictures":-1,"templates":60,"results":60}`, `{"pictures":4294967356,"templates":60,"results":60}`, `{"pictures":61,"templates":60,"results":60}`,
	} {
		put(one, bad).Refused(t, "bad-value")
	}
	const five, two = `{"pictures":60,"templates":60,"results":60}`, `{"pictures":24,"templates":24,"results":60}`
	approve := func(c *appliancetest.Client, body string) *appliancetest.Response {
		return c.Do(t, "POST", "/v1/retention/approve", appliancetest.JSON(body))
	}
	approve(other, five).Refused(t, "no-proposal")
	if a := put(one, five).Want(t, 200); a.Text(t, "periods") != "" || a.Text(t, "proposal.proposed_by") != one.ID {
		t.Errorf("%s", a.Body)
	}
	put(other, two).Refused(t, "proposal-pending")
	approve(one, five).Refused(t, "second-person")
	approve(other, two).Refused(t, "no-proposal")
	if a := approve(other, five).Want(t, 200); a.Text(t, "proposal.approved_by") != other.ID || a.Text(t, "proposal.effective_at") == "" {
		t.Errorf("%s", a.Body)
	}
	approve(other, five).Refused(t, "proposal-pending")
	if a := one.Do(t, "POST", "/v1/retention/withdraw", nil).Want(t, 200); a.Text(t, "proposal") != "" {
		t.Errorf("%s", a.Body)
	}
	one.Do(t, "POST", "/v1/retention/withdraw", nil).Refused(t, "no-proposal")
}

func TestHoldsAndRelationships(t *testing.T) {
	t.Parallel()
	_, home := tenant(t)
	op, looks := home.Key(t, access.Operator), home.Key(t, access.Compliance)
	session := op.Filled(t)
	subject := op.Do(t, "GET", "/v1/sessions/"+session, nil).Text(t, "subject")
	hold := func(id, body string) *appliancetest.Response {
		return looks.Do(t, "PUT", "/v1/holds/"+id, appliancetest.JSON(body))
	}
	for _, bad := range []string{`{"reason":""}`, `{"reason":" "}`, `{"reason":"x","until":"2020-01-01T00:00:00Z"}`} {
		hold(subject, bad).Refused(t, "bad-value")
	}
	hold("ses_x", `{"reason":"x"}`).Refused(t, "not-found")
	if a := hold(session, `{"reason":"4 Js 17/26","until":"2200-01-01T00:00:00Z"}`).Want(t, 200); a.Text(t, "held") != session ||
		a.Text(t, "subject") != subject || a.Text(t, "reason") != "" {
		t.Errorf("%s", a.Body)
	}
	if a := looks.Do(t, "GET", "/v1/holds/"+session, nil, "Purpose: legal").Want(t, 200); a.Text(t, "reason") != "4 Js 17/26" {
		t.Errorf("%s", a.Body)
	}
	if a := looks.Do(t, "GET", "/v1/holds", nil).Want(t, 200); !strings.Contains(string(a.Body), session) {
		t.Errorf("%s", a.Body)
	}
	looks.Do(t, "DELETE", "/v1/subjects/"+subject+"?reason=legal", nil).Refused(t, "on-hold")
	looks.Do(t, "DELETE", "/v1/holds/"+session, nil).Want(t, 200)
	looks.Do(t, "DELETE", "/v1/holds/"+session, nil).Refused(t, "not-found")

	relation := func(c *appliancetest.Client, body string) *appliancetest.Response {
		return c.Do(t, "PUT", "/v1/subjects/"+subject+"/relationship", appliancetest.JSON(body))
	}
	relation(op, `{"state":"perhaps"}`).Refused(t, "bad-value")
	relation(op, `{"state":"ended","since":"2020-01-01T00:00:00Z"}`).Refused(t, "forbidden")
	relation(looks, `{"state":"ended","since":"2200-01-01T00:00:00Z"}`).Refused(t, "bad-value")
	relation(looks, `{"state":"ended","since":"2020-01-01T00:00:00Z"}`).Want(t, 200)
	preview := "/v1/retention/preview?until=" + time.Now().AddDate(6, 0, 0).UTC().Format(time.RFC3339)
	if a := looks.Do(t, "GET", preview, nil).Want(t, 200); !strings.Contains(string(a.Body), subject) || !strings.Contains(string(a.Body), `"pictures":2,`) {
		t.Errorf("%s", a.Body)
	}
	relation(op, `{"state":"active"}`).Want(t, 200)
	if a := looks.Do(t, "GET", preview, nil).Want(t, 200); a.Text(t, "subjects") != "[]" {
		t.Errorf("a customer: %s", a.Body)
	}
	for _, bad := range []string{"pictures=60", "pictures=0&templates=60&results=60", "until=soon", "until=1900-01-01T00:00:00Z", "cursor=%21"} {
		looks.Do(t, "GET", "/v1/retention/preview?"+bad, nil).Refused(t, "bad-value")
	}
	looks.Do(t, "DELETE", "/v1/subjects/"+subject+"?reason=legal", nil).Want(t, 200)
	hold(subject, `{"reason":"x"}`).Refused(t, "subject-erased")
	relation(op, `{"state":"active"}`).Refused(t, "subject-erased")
}

// A subject with more sessions than one log entry can erase is still fully erased before the response.
func TestEraseManySessions(t *testing.T) {
	t.Parallel()
	home, op := operator(t)
	var all []string
	for range 300 {
		all = append(all, op.Do(t, "POST", "/v1/sessions", appliancetest.JSON(appliancetest.Request("a probe"))).Want(t, 201).Text(t, "id"))
	}
	op.Put(t, all[299], "selfie", appliancetest.Evidence(t).Selfie).Want(t, 200)
	subject := op.Do(t, "GET", "/v1/sessions/"+all[0], nil).Text(t, "subject")
	if a := home.Key(t, access.Compliance).Do(t, "DELETE", "/v1/subjects/"+subject+"?reason=error", nil).Want(t, 200); a.Text(t, "evidence_removed") != "1" {
		t.Errorf("%s", a.Body)
	}
	for _, id := range []string{all[0], all[299]} {
		if a := op.Do(t, "GET", "/v1/sessions/"+id, nil).Want(t, 200); a.Text(t, "state") != "erased" {
			t.Errorf("%s", a.Body)
		}
	}
}
