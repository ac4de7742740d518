package main_test

import (
	"strings"
	"testing"
)

func TestCaptureLinkCommands(t *testing.T) {
	t.Parallel()
	link := map[string]string{"url": "https://bank.example/capture/start/abc", "expires_at": "2026-11-24T09:00:00Z"}
	n := newFakeNode(t, map[string]reply{"POST /v1/sessions": {201, map[string]any{"id": "ses_1", "state": "created", "capture_link": link}},
		"POST /v1/sessions/ses_1/capture-link": {201, link}, "POST /v1/sessions/ses_1/consent": {200, sessionBody("created")}})
	for _, bad := range []string{"create", "create --capture --consent-text 1", "create --qr --consent-text 1 --consent-channel web",
		"link", "link ses_1 --expires-in 25h", "consent ses_1"} {
		if o := n.run(t, words("session "+bad)...); o.code != 2 || n.requestCount() != 0 {
			t.Errorf("%s: %+v", bad, o)
		}
	}
	for command, sent := range map[string]string{"create --capture": `{"capture":{},"kind":"identity"}`,
		"link ses_1 --qr --expires-in 2h": `{"expires_in":7200}`} {
		o := n.run(t, words("session "+command)...)
		if o.code != 0 || strings.TrimSpace(n.lastRequest(t).body) != sent || !strings.Contains(o.stdout, link["url"]) ||
			strings.Contains(o.stdout, "█") != strings.Contains(command, "--qr") {
			t.Errorf("%s: %+v, sent %s", command, o, n.lastRequest(t).body)
		}
	}
	if o := n.run(t, words("session consent ses_1 --consent-text 1 --consent-channel branch")...); o.code != 0 ||
		!strings.Contains(n.lastRequest(t).body, `"text_version":"1"`) {
		t.Errorf("%+v", o)
	}
}
