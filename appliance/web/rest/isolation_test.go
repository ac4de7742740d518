package rest_test

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
)

// Searches, exports and ids in a body reach no other tenant, and neither tenant's audit log learns of the other.
func TestSearchesAndExportsStayInTheTenant(t *testing.T) {
	t.Parallel()
	n, home := newTenant(t)
	own, p := home.Key(t, access.Operator, access.Compliance), appliancetest.Evidence(t)
	verified := own.Do(t, "POST", "/v1/verifications?wait=30s", appliancetest.VerificationFormOf(t, "customer 4711", p.Document, p.Selfie)).Want(t, 200)
	session, subject := verified.Text(t, "id"), verified.Text(t, "subject")
	other := n.Tenant(t)
	stranger := other.Key(t, access.Operator, access.Compliance)
	for _, c := range []struct {
		method, path string
		body         *appliancetest.Body
		status       int
	}{
		{"POST", "/v1/subject-searches", appliancetest.JSON(`{"text":"customer 4711"}`), 200},
		{"POST", "/v1/faces/search", faceForm(t, p.Selfie), 200},
		{"POST", "/v1/audit/search", appliancetest.JSON(`{"reference":"customer 4711"}`), 200},
		{"POST", "/v1/audit/exports", appliancetest.JSON(`{}`), 200},
		{"POST", "/v1/faces/search", faceForm(t, nil, "session", session), 404},
		{"POST", "/v1/blocklist", faceForm(t, nil, "session", session, "reason", "x"), 404},
		{"GET", "/v1/subjects/" + subject + "/export", nil, 404},
		{"GET", "/v1/sessions/" + session + "/result", nil, 404},
	} {
		finds := func(by *appliancetest.Client, status int) bool {
			a := by.Do(t, c.method, c.path, c.body, purpose)
			if status != 0 {
				a.Want(t, status)
			}
			return bytes.Contains(a.Body, []byte(session)) || bytes.Contains(a.Body, []byte(subject))
		}
		if finds(stranger, c.status) {
			t.Errorf("%s shows another tenant's customer", c.path)
		}
		if c.status == 200 && !finds(own, 0) {
			t.Errorf("%s does not show the tenant's own customer", c.path)
		}
	}
	log := fmt.Sprint(home.Leaves(t))
	assert.NotContains(t, log, stranger.ID, "the log names another tenant")
	assert.NotContains(t, log, other.ID, "the log names another tenant")
	log = fmt.Sprint(other.Leaves(t))
	assert.NotContains(t, log, own.ID, "the stranger's log names another tenant")
	assert.NotContains(t, log, home.ID, "the stranger's log names another tenant")
}

// The credential alone decides the tenant and the roles. No header, parameter or member of a body can name them.
func TestRequestsCannotChooseTheirTenant(t *testing.T) {
	t.Parallel()
	n, home := newTenant(t)
	other, all := n.Tenant(t), n.Home.NewKey(t, access.Roles()...)
	op, stranger := home.Key(t, access.Operator), other.Key(t, access.Operator)
	session := "/v1/sessions/" + op.Create(t)
	headers := []string{"X-Tenant: " + home.ID, "X-Tenant-Id: " + home.ID, "Tenant: " + home.ID, "X-Role: tenant_admin"}
	stranger.Do(t, "GET", session, nil, headers...).Refused(t, "not-found")
	stranger.Do(t, "GET", "/v1/clients", nil, headers...).Refused(t, "forbidden")
	op.Do(t, "GET", "/v1/sessions/"+stranger.Create(t, headers...), nil).Refused(t, "not-found")
	stranger.Do(t, "GET", "/v1/sessions?tenant="+home.ID, nil).Want(t, 400)

	tried := 0
	for _, r := range appliancetest.Routes() {
		path, body, headers := appliancetest.Example(t, r, appliancetest.UnknownIDs())
		if body == nil || body.Kind != "application/json" || r.Operation == "setup" {
			continue
		}
		tried++
		for _, member := range []string{"tenant", "roles", "created_by"} {
			if member == "roles" && slices.Contains([]string{"createClient", "inviteUser", "changeUser", "setTokenIssuer"}, r.Operation) {
				continue // these are how an administrator grants roles
			}
			rest := strings.TrimSpace(string(body.Bytes))[1:]
			if rest != "}" {
				rest = "," + rest
			}
			a := all.Do(t, r.Method, path, appliancetest.JSON(fmt.Sprintf(`{%q:%q%s`, member, home.ID, rest)), headers...)
			assert.Equal(t, 400, a.Status, "%s with %s: Status: %s", r.Operation, member, a.Body)
			assert.Equal(t, "unknown-member", a.Problem(t), "%s with %s: Problem", r.Operation, member)
			assert.Equal(t, member, a.Text(t, "field"), "%s with %s: field", r.Operation, member)
		}
	}
	if tried < 50 {
		t.Errorf("only %d routes take JSON", tried)
	}
}

// Two tenants that choose the same idempotency key neither get each other's response nor learn of each other's request.
func TestIdempotencyKeysStayInTheTenant(t *testing.T) {
	t.Parallel()
	const key = "Idempotency-Key: order 1"
	seen := map[string]bool{}
	for _, reference := range []string{"customer 1", "customer 1", "customer 2"} {
		home, op := newOperator(t)
		id := op.Do(t, "POST", "/v1/sessions", appliancetest.JSON(appliancetest.Request(reference)), key).Want(t, 201).Text(t, "id")
		created := appliancetest.Counts(home.Leaves(t))["session.create"]
		assert.False(t, seen[id], "session %s; earlier ones: seen[id]: %v", id, seen)
		assert.Equal(t, 1, created, "session %s; earlier ones: created", id)
		seen[id] = true
	}
}
