package main_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestCaptureLinkCommands(t *testing.T) {
	t.Parallel()
	link := map[string]string{"url": "https://bank.example/capture/start/abc", "expires_at": "2026-11-24T09:00:00Z"}
	n := newFakeNode(t, map[string]reply{"POST /v1/sessions": {201, map[string]any{"id": "ses_1", "state": "created", "capture_link": link}},
		"POST /v1/sessions/ses_1/capture-link": {201, link}, "POST /v1/sessions/ses_1/consent": {200, sessionBody("created")}})
	for _, bad := range []string{"create", "create --capture --consent-text 1", "create --qr --consent-text 1 --consent-channel web",
		"link", "link ses_1 --expires-in 25h", "consent ses_1"} {
		o := n.run(t, words("session "+bad)...)
		assert.Equal(t, 2, o.code, "%s: exit code: %+v", bad, o)
		assert.Zero(t, n.requestCount(), "%s: requestCount", bad)
	}
	for command, sent := range map[string]string{"create --capture": `{"capture":{},"kind":"identity"}`,
		"link ses_1 --qr --expires-in 2h": `{"expires_in":7200}`} {
		o := n.run(t, words("session "+command)...)
		assert.Zero(t, o.code, "exit code: %+v", o)
		assert.Equal(t, sent, strings.TrimSpace(n.lastRequest(t).body), "lastRequest.body")
		assert.Contains(t, o.stdout, link["url"])
		assert.Equal(t, strings.Contains(command, "--qr"), strings.Contains(o.stdout, "█"), "whether stdout contains █: %s, %+v", command, o)
	}
	o := n.run(t, words("session consent ses_1 --consent-text 1 --consent-channel branch")...)
	assert.Zero(t, o.code, "exit code: %+v", o)
	assert.Contains(t, n.lastRequest(t).body, `"text_version":"1"`)
}
