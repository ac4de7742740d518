package main_test

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/store/testtier"
)

// Version 1 gives the exit codes and fields of release 0.2.0; the default does not.
func TestAPIVersion1(t *testing.T) {
	testtier.Full(t)
	s := startNode(t)
	s.runAs(t, "admin", "tenant", "create", "--organisation", "Developers", "--test", "--out", s.profile("tests")).requireSuccess(t)
	s.runAs(t, "tests", "client", "create", "--name", "app", "--role", "operator", "--out", s.profile("app")).requireSuccess(t)
	mustRun(t, "specimen", "test", "--out", s.dir, "approved", "rejected", "selfie.no_face", "picture_cut_off")
	specimen := func(name string) string { return filepath.Join(s.dir, name+".jpg") }
	for _, c := range []struct {
		selfie, variable, flag string
		code                   int
		want                   string
	}{
		{"selfie.no_face", "", "", 3, `"retakes"`},
		{"selfie.no_face", "", "1", 0, `"state": "review"`},
		{"selfie.no_face", "1", "", 0, `"decision"`},
		{"selfie.no_face", "1", "2", 3, `"retakes"`},
		{"picture_cut_off", "1", "", 0, `"failure": "picture_cut_off:selfie"`},
		{"rejected", "", "", 0, `"withheld"`},
		{"rejected", "1", "", 0, `"face.match"`},
		{"approved", "4", "", 2, "GATEHOUSE_API_VERSION must be 1, 2 or 3"},
		{"approved", "", "v1", 2, "--api-version must be 1, 2 or 3"},
	} {
		t.Setenv("GATEHOUSE_API_VERSION", c.variable)
		o := s.runAs(t, "app", slices.Concat([]string{"session", "verify", "--document", specimen("approved"), "--selfie", specimen(c.selfie),
			"--wait", "30s", "--json", "--api-version=" + c.flag}, consentFlags)...)
		assert.Equal(t, c.code, o.code, "%+v: exit code: %+v", c, o)
		assert.Contains(t, o.stdout+o.stderr, c.want, "%+v", c)
	}
	t.Setenv("GATEHOUSE_API_VERSION", "1")
	id := runJSON[sessionJSON](t, s, "app", append([]string{"session", "create"}, consentFlags...)...).ID
	s.runAs(t, "app", "session", "put", id, "selfie", specimen("selfie.no_face")).requireSuccess(t)
	s.runAs(t, "admin", "status", "--json").requireSuccess(t)
	s.stop(t)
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
