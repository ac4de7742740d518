package rest_test

import (
	"bytes"
	"encoding/base64"
	"image/png"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
)

func TestCaptureLink(t *testing.T) {
	t.Parallel()
	home := appliancetest.NodeOf(t).TestTenant(t, "specimens")
	op := home.Key(t, access.Operator)
	post := func(path, body string, headers ...string) *appliancetest.Response {
		return op.Do(t, "POST", path, appliancetest.JSON(body), headers...)
	}
	for _, bad := range []string{``, `,"capture":{"expires_in":0}`, `,"capture":{"expires_in":9223372036854775807}`} {
		post("/v1/sessions", `{"kind":"identity"`+bad+`}`).Refused(t, "bad-value")
	}
	const request = `{"kind":"identity","capture":{"expires_in":7200}}`
	made := post("/v1/sessions", request, "Idempotency-Key: k").Want(t, 201)
	id, url := made.Text(t, "id"), made.Text(t, "capture_link.url")
	assert.Contains(t, url, "/capture/start/")
	assert.Equal(t, made.Text(t, "capture_link.expires_at"), made.Text(t, "expires_at"), "expires_at")
	code, err := base64.StdEncoding.DecodeString(made.Text(t, "capture_link.qr_png"))
	if err == nil {
		_, err = png.Decode(bytes.NewReader(code))
	}
	if err != nil {
		t.Errorf("the QR code: %v", err)
	}
	if again := post("/v1/sessions", request, "Idempotency-Key: k").Want(t, 201); again.Text(t, "capture_link.url") != url {
		t.Errorf("a repeated request gets %s", again.Body)
	}
	at := "/v1/sessions/" + id
	shown := op.Do(t, "GET", at, nil).Want(t, 200)
	assert.Equal(t, "consent", shown.Text(t, "capture.step"), "capture.step")
	assert.NotContains(t, string(shown.Body), "/capture/")
	if post(at+"/capture-link", `{}`).Want(t, 201).Text(t, "url") == url {
		t.Error("the new link is the old one")
	}

	op.Do(t, "POST", at+"/capture-link", nil).Want(t, 201)

	// Staff take over.
	good := appliancetest.Outcome(t, "approved")
	op.Put(t, id, "document_front", good).Refused(t, "evidence-missing")
	post(at+"/consent", `{"text_version":"1","given_at":"2026-03-02T09:00:00Z","channel":"post"}`).Refused(t, "bad-value")
	post(at+"/consent", `{"text_version":"1","given_at":"2026-03-02T09:00:00Z","channel":"branch"}`).Want(t, 200)
	op.Put(t, id, "document_front", good).Want(t, 200)
	op.Put(t, id, "selfie", good).Want(t, 200)
	done := op.Do(t, "POST", at+"/submit?wait=30s", nil).Want(t, 200)
	assert.Equal(t, "done", done.Text(t, "capture.step"), "capture.step: %s", done.Body)
	post(at+"/capture-link", `{}`).Refused(t, "session-closed")
}
