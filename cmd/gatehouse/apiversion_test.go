package main_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestAPIVersionFlag(t *testing.T) {
	t.Parallel()
	n := newFakeNode(t, map[string]reply{"GET /v1/sessions/ses_1": {200, map[string]string{"id": "ses_1", "state": "review"}}})
	for flag, sent := range map[string]string{"": "2", "2": "2", "3": "3"} {
		n.run(t, "session", "get", "ses_1", "--api-version="+flag).requireSuccess(t)
		assert.Equal(t, sent, n.lastRequest(t).header.Get("Gatehouse-Version"), "the version for %q", flag)
	}

	refused := n.run(t, words("session get ses_1 --api-version 1")...)
	assert.Equal(t, 2, refused.code, "exit code for version 1")
	assert.Contains(t, refused.stderr, "--api-version must be 2 or 3", "message for version 1")
}

func TestUntilFlag(t *testing.T) {
	t.Parallel()
	session := reply{200, map[string]string{"id": "ses_1", "state": "review"}}
	n := newFakeNode(t, map[string]reply{"GET /v1/sessions/ses_1": session, "POST /v1/sessions/ses_1/submit": session,
		"POST /v1/verifications": session, "GET /v1/sessions/ses_1/events": {200, "event: session\ndata: {\"state\":\"review\"}\n\n"}})
	picture := samples + "obama.jpg"
	for _, args := range [][]string{words("session get ses_1 --wait 1s"), words("session submit ses_1 --wait 1s"), words("session events ses_1"),
		append([]string{"session", "verify", "--document", picture, "--selfie", picture}, consentFlags...)} {
		for until, sent := range map[string]bool{"final": true, "decided": false} {
			o := n.run(t, slices.Concat(args, []string{"--until", until})...)
			assert.Zero(t, o.code, "exit code: %q, %s, %+v", args, until, o)
			assert.Equal(t, sent, strings.Contains(n.lastRequest(t).request, "until="), "whether lastRequest.request contains until=: %q, %s", args, until)
		}
	}
	for _, line := range []string{"session get ses_1 --until final", "session get ses_1 --wait 1s --until never"} {
		o := n.run(t, words(line)...)
		assert.Equal(t, 2, o.code, "%s: exit code: %+v", line, o)
	}
}
