package rest_test

import (
	"bytes"
	"encoding/json"
	"image"
	"image/png"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/testtier"
)

// These tests send what a client written from the OpenAPI description alone would send.

func TestPartsInAnyOrder(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	home, op := newOperator(t)
	p := appliancetest.Evidence(t)
	part := func(name, kind string, b []byte) appliancetest.Part {
		return appliancetest.Part{Name: name, Kind: kind, Bytes: b}
	}
	session := part("session", "application/json", []byte(appliancetest.Request("")))
	front, selfie := part("document_front", "image/jpeg", p.Document), part("selfie", "application/octet-stream", p.Selfie)
	a := op.Do(t, "POST", "/v1/verifications?wait=30s", appliancetest.Form(t, selfie, session, front), "Idempotency-Key: any order").Want(t, 200)
	assert.Equal(t, "approved", a.Text(t, "state"), "state: %s", a.Body)
	again := op.Do(t, "POST", "/v1/verifications?wait=30s", appliancetest.Form(t, session, front, selfie), "Idempotency-Key: any order").Want(t, 200)
	if withoutHead(t, again.Body) != withoutHead(t, a.Body) {
		t.Errorf("another order is another request: %s, %s", again.Body, a.Body)
	}
	kept := home.Key(t, access.Reviewer).Do(t, "GET", "/v1/sessions/"+a.Text(t, "id")+"/evidence/selfie", nil, purpose).Want(t, 200)
	if string(kept.Body) != string(p.Selfie) {
		t.Error("the selfie is another")
	}
}

// Submitting a session again has no effect, and returns its current state.
func TestSubmitAgain(t *testing.T) {
	t.Parallel()
	home, op := newOperator(t)
	id := op.Filled(t)
	submit := "/v1/sessions/" + id + "/submit"
	op.Do(t, "POST", submit, nil).Want(t, 202)
	a := op.Do(t, "POST", submit, nil)
	assert.Contains(t, []int{202, 200}, a.Status, "Status: %s", a.Body)
	op.Do(t, "GET", "/v1/sessions/"+id+"?wait=30s", nil).Want(t, 200)
	a = op.Do(t, "POST", submit, nil, "Idempotency-Key: late").Want(t, 200)
	assert.Equal(t, "approved", a.Text(t, "state"), "state")
	assert.Equal(t, "1", a.Text(t, "attempt"), "attempt")
	counts := appliancetest.Counts(home.Leaves(t))
	assert.Equal(t, 1, counts["session.submit"], "counts[session.submit]")
	assert.Zero(t, counts["command.refused"], "counts[command.refused]")
	a = op.Put(t, id, "selfie", appliancetest.Evidence(t).Stranger)
	assert.Equal(t, "session-closed", a.Problem(t), "Problem")
	assert.Contains(t, a.Text(t, "detail"), "already approved")
}

// A problem names the field and gives advice.
func TestFieldsAndAdvice(t *testing.T) {
	t.Parallel()
	home, op := newOperator(t)
	p := appliancetest.Evidence(t)
	id := op.Create(t)
	submit := "/v1/sessions/" + id + "/submit"
	field := func(a *appliancetest.Response, kind, field, next string) {
		t.Helper()
		assert.Equal(t, kind, a.Problem(t), "Problem")
		assert.Equal(t, field, a.Text(t, "field"), "field")
		assert.Contains(t, a.Text(t, "next"), next)
	}
	field(op.Do(t, "POST", submit, nil), "evidence-missing", "document_front", "upload")
	op.Put(t, id, "document_front", p.Document).Want(t, 200)
	field(op.Do(t, "POST", submit, nil), "evidence-missing", "selfie", "upload")
	field(home.Key(t, access.Reviewer).Do(t, "GET", "/v1/sessions/"+id+"/result", nil, purpose).Want(t, 404), "not-decided", "", "wait")
	field(op.Do(t, "POST", "/v1/sessions", appliancetest.JSON(strings.ReplaceAll(appliancetest.Request(""), "Z\"", "\""))),
		"bad-value", "consent.given_at", "correct")
	faceless := appliancetest.Part{Name: "b", Kind: "image/png", Bytes: facelessPicture(t)}
	field(op.Do(t, "POST", "/v1/faces/compare", appliancetest.Form(t, appliancetest.Part{Name: "a", Kind: "image/jpeg", Bytes: p.Selfie}, faceless)),
		"not-a-picture", "b", "take another picture")
	op.Do(t, "POST", "/v1/sessions", appliancetest.JSON("\ufeff"+appliancetest.Request(""))).Want(t, 201)
	op.Do(t, "PUT", "/v1/sessions/"+id+"/evidence/selfie", &appliancetest.Body{Kind: "application/octet-stream", Bytes: p.Selfie}).Want(t, 200)
	op.Do(t, "PUT", "/v1/sessions/"+id+"/evidence/selfie",
		&appliancetest.Body{Kind: "application/octet-stream", Bytes: []byte("hello")}).Refused(t, "not-a-picture")
}

// facelessPicture is a picture without a face.
func facelessPicture(t *testing.T) []byte {
	t.Helper()
	var b bytes.Buffer
	require.NoError(t, png.Encode(&b, image.NewGray(image.Rect(0, 0, 640, 480))))
	return b.Bytes()
}

// An unusable picture is named, and can be replaced.
func TestHalfAPicture(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	_, op := newOperator(t)
	p := appliancetest.Evidence(t)
	a := op.Do(t, "POST", "/v1/verifications?wait=30s", appliancetest.VerificationForm(t, p.Document, p.Selfie[:len(p.Selfie)/2])).Want(t, 200)
	assert.Equal(t, "collecting", a.Text(t, "state"), "state")
	assert.Contains(t, string(a.Body), `"code":"picture_cut_off","slot":"selfie"`)
	id := a.Text(t, "id")
	op.Put(t, id, "selfie", p.Selfie).Want(t, 200)
	a = op.Do(t, "POST", "/v1/sessions/"+id+"/submit?wait=30s", nil).Want(t, 200)
	assert.Equal(t, "approved", a.Text(t, "state"), "state")
	assert.NotContains(t, string(a.Body), "retakes")
}

// Audit log requests honour idempotency keys like all others.
func TestAuditKeysOfRequests(t *testing.T) {
	t.Parallel()
	n := appliancetest.Start(t)
	admin := n.Home.NewKey(t, access.Roles()...)
	w := appliancetest.Witness(t)
	for _, c := range []struct {
		path, once    string
		body, another *appliancetest.Body
	}{
		{"/v1/audit/keys/rotate", "log.key.rotate", nil, nil},
		{"/v1/audit/keys/retire?early=true", "key.destroy", nil, nil},
		{"/v1/audit/cosignatures", "audit.cosign", appliancetest.JSON(map[string]string{"witness": w.Vkey(), "checkpoint": admin.Cosigned(t, w, "tenant")}),
			appliancetest.JSON(`{"witness":"x","checkpoint":"x"}`)},
		{"/v1/audit/search", "", appliancetest.JSON(`{"limit":1}`), appliancetest.JSON(`{"limit":2}`)},
		{"/v1/audit/exports", "", appliancetest.JSON(`{"to":1}`), appliancetest.JSON(`{"to":2}`)},
	} {
		key := "Idempotency-Key: " + c.path
		count := func() int {
			return appliancetest.Counts(n.Home.Admin.Leaves(t, "system"))[c.once] + appliancetest.Counts(n.Home.Leaves(t))[c.once]
		}
		first := admin.Do(t, "POST", c.path, c.body, key)
		require.Less(t, first.Status, 300, "%s: first.Status: %s", c.path, first.Body)
		before := count()
		again := admin.Do(t, "POST", c.path, c.body, key).Want(t, first.Status)
		if c.once != "" && (string(again.Body) != string(first.Body) || count() != before || before == 0) {
			t.Errorf("%s: %s, first %s; %d and %d times in the log", c.path, again.Body, first.Body, count(), before)
		}
		if c.another != nil {
			admin.Do(t, "POST", c.path, c.another, key).Want(t, 422).Refused(t, "idempotency-key-reused")
		}
	}
}

// What the description forbids is refused.
func TestAsTheSchemaSays(t *testing.T) {
	t.Parallel()
	_, home := newTenant(t)
	c := home.Key(t, access.Roles()[1:]...)
	id := c.Create(t)
	c.Do(t, "GET", "/v1/audit/events?epoch=0", nil).Refused(t, "bad-value")
	c.Do(t, "POST", "/v1/audit/search", appliancetest.JSON(`{"epoch":0}`)).Refused(t, "bad-value")
	c.Do(t, "POST", "/v1/audit/exports", appliancetest.JSON(`{}`), "Purpose: AAA").Refused(t, "bad-value")
	c.Do(t, "GET", "/v1/sessions/"+id, nil, "If-None-Match: "+strings.Repeat("x", 129)).Refused(t, "bad-value")
}

// Callers outside the platform tenant learn nothing about other tenants.
func TestAnotherTenantsMonitor(t *testing.T) {
	t.Parallel()
	n, other := newTenant(t)
	monitor := other.Key(t, access.Monitor)
	look := func() (all string) {
		for _, path := range []string{"/readyz", "/v1/status", "/v1/cluster"} {
			all += string(monitor.Do(t, "GET", path, nil).Want(t, 200).Body)
		}
		return all
	}
	before := look()
	op := n.Home.Key(t, access.Operator)
	op.Filled(t)
	if after := look(); after != before {
		t.Errorf("it sees another tenant's work: %s, before %s", after, before)
	}
	var status struct {
		Jobs struct{ Waiting, Running int }
		Disk struct {
			Free  int64 `json:"free_bytes"`
			Total int64 `json:"total_bytes"`
		}
	}
	monitor.Do(t, "GET", "/v1/status", nil).JSON(t, &status)
	assert.Equal(t, status.Disk.Total, status.Disk.Free, "status.Disk.Free")
	assert.NotZero(t, status.Disk.Total, "status.Disk.Total")
	if a := n.Home.Key(t, access.Monitor).Do(t, "GET", "/v1/cluster", nil).Want(t, http.StatusOK); !strings.Contains(string(a.Body), "disk_free_bytes") {
		t.Errorf("the platform's monitor: %s", a.Body)
	}
}

// Generators name a class after its schema, and give an unnamed schema an awkward name.
func TestEverySchemaHasAName(t *testing.T) {
	t.Parallel()
	b, err := json.Marshal(appliancetest.Description(t))
	require.NoError(t, err)
	var doc map[string]any
	require.NoError(t, json.Unmarshal(b, &doc))
	var walk func(at string, v any, named bool)
	walk = func(at string, v any, named bool) {
		switch v := v.(type) {
		case map[string]any:
			if _, enum := v["enum"].([]any); !named && (enum || v["type"] == "object") {
				t.Errorf("%s has no name: make it one of components.schemas", at)
			}
			for key, one := range v {
				if key != "example" {
					walk(at+"/"+key, one, at == "#/components/schemas")
				}
			}
		case []any:
			for _, one := range v {
				walk(at+"[]", one, false)
			}
		}
	}
	walk("#", doc, false)
}
