package main_test

import (
	"mime"
	"mime/multipart"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/engine/picture/format"
)

const fixedTime = "2026-11-24T09:00:00Z"

func sessionBody(state string) map[string]any {
	return map[string]any{"id": sessionID, "subject": subjectID, "kind": "identity", "state": state, "priority": "interactive",
		"created_at": fixedTime, "expires_at": fixedTime, "evidence": []any{}}
}

func decidedSession() map[string]any {
	s := sessionBody("review")
	s["submitted_at"], s["finished_at"] = fixedTime, fixedTime
	s["evidence"] = []any{map[string]any{"id": "evd_1", "slot": "selfie", "media_type": "image/jpeg", "bytes": 9, "tries": 2,
		"added_at": fixedTime, "refused": "two faces"}}
	s["audit"] = map[string]any{"origin": logOrigin, "size": 42}
	s["decision"] = map[string]any{"outcome": "review", "score": 71.4, "rules": "default@1", "models": []any{},
		"reasons": []any{map[string]any{"rule": "r", "signal": "face.match", "outcome": "review", "text": "the faces may differ \x1b[2J"}},
		"signals": []any{map[string]any{"name": "face.match", "value": 0.4321, "threshold": 0.5, "status": "failed", "fmr": 0.001},
			map[string]any{"name": "screening", "status": "unavailable", "note": "no list"}},
		"timings_ms": map[string]any{"total": 120.5, "face": 100.25}}
	return s
}

// What each command sends, and what it prints.
func TestSessionCommands(t *testing.T) {
	t.Parallel()
	const s = "/v1/sessions/" + sessionID
	n := newFakeNode(t, map[string]reply{
		"POST /v1/sessions": {201, sessionBody("created")}, "GET /v1/sessions": {200, map[string]any{"sessions": []any{decidedSession()}, "next": "nnn"}},
		"GET " + s: {200, decidedSession()}, "POST " + s + "/submit": {202, sessionBody("submitted")}, "PUT " + s +
			"/evidence/selfie": {200, map[string]any{"id": "evd_1", "slot": "selfie", "media_type": "image/jpeg", "bytes": 9, "tries": 1,
			"added_at": fixedTime}},
		"GET " + s + "/result": {200, map[string]any{"session": sessionID,
			"document": map[string]any{"mrz": map[string]any{"fields": map[string]any{"surname": "ERIKSSON"}}}, "face": map[string]any{"faces": 1}}},
		"GET /v1/subjects/sub_1": {200, map[string]any{"id": "sub_1", "subject_ref": "customer 4711", "created_at": fixedTime,
			"sessions": []string{sessionID}}},
		"DELETE /v1/subjects/sub_1": {200, map[string]any{"subject": "sub_1", "erased_at": fixedTime, "evidence_removed": 2, "pending": []string{"backups"}}},
		"GET /v1/subjects/sub_1/certificate": {200, map[string]any{"subject": "sub_1", "issued_at": fixedTime, "erased_at": fixedTime,
			"keys_destroyed_at": fixedTime, "backup_until": fixedTime, "complete": false, "note": "gatehouse erasure 1\n",
			"nodes":         []any{map[string]any{"node": "nod_1", "name": "north", "at": fixedTime}, map[string]any{"node": "nod_2"}},
			"removed_nodes": []any{map[string]any{"node": "nod_3", "at": fixedTime}}}},
		"GET /v1/keys":             {200, map[string]any{"levels": []any{map[string]any{"name": "people", "keys": 256, "old": 12, "since": fixedTime}}}},
		"POST /v1/keys/rotate":     {200, map[string]any{"levels": []any{map[string]any{"name": "ring", "keys": 1, "old": 0}}}},
		"GET /v1/clients":          {200, map[string]any{"clients": []any{enrolledReply.body.(map[string]any)["client"]}}},
		"DELETE /v1/clients/cli_1": {200, enrolledReply.body.(map[string]any)["client"]},
		"GET /v1/tenants": {200, map[string]any{"tenants": []any{map[string]any{"id": "ten_1", "organisation": "First\tBank",
			"created_at": fixedTime}}}},
		"GET /v1/status": {200, map[string]any{"version": "0.1.0", "node": "nod_1", "role": "leader", "sealed": false, "set_up": true,
			"audit": []any{map[string]any{"origin": logOrigin, "size": 42}}, "jobs": map[string]any{"workers": 2},
			"disk": map[string]any{"free_bytes": 1 << 30}}},
		"POST /v1/seal/close": {200, keyFileSealBody(true)}, "GET /v1/seal": {200, keyFileSealBody(false)},
		"DELETE /v1/seal/slots/slot1": {200, keyFileSealBody(false)}, "POST /v1/seal/open": {200, keyFileSealBody(false)},
		"POST /v1/seal/slots": {201, map[string]any{"slot": map[string]any{"id": "slot2", "kind": "shamir", "created_at": fixedTime,
			"threshold": 2, "shares": 3},
			"shares": []string{"ghs1-one", "ghs1-two"}}},
	})
	n.save(t, "reference", "customer 4711\r\n")
	n.save(t, "passphrase", "correct horse battery staple\n")
	for _, c := range []struct {
		args, asks, body string
		says             []string
	}{
		{"session create --consent-text 2026-03 --consent-channel branch --consent-given-at " + fixedTime +
			" --priority batch --subject-ref-file " + n.path("reference"), "POST /v1/sessions",
			`{"consent":{"channel":"branch","given_at":"2026-11-24T09:00:00Z","text_version":"2026-03"},"kind":"identity","priority":"batch",` +
				`"subject_ref":"customer 4711"}`, []string{sessionID, "created"}},
		{"session put " + sessionID + " selfie " + obama, "PUT " + s + "/evidence/selfie", "", []string{"evd_1", "try 1"}},
		{"session submit " + sessionID + " --wait 10s", "POST " + s + "/submit?wait=10s", "", []string{"submitted"}},
		{"session get " + sessionID + " --wait 500ms", "GET " + s + "?wait=500ms", "", []string{sessionID + ": review", "REFUSED: two faces",
			"Decision: REVIEW\n", "review: the faces may differ  [2J", "0.4321 (0.5)", "FMR ≤ 1.0e-03",
			"unavailable; no list", "120.5", "default@1", "Audit: " + logOrigin + ", 42 events"}},
		{"session list --limit 5 --cursor ccc", "GET /v1/sessions?cursor=ccc&limit=5", "", []string{sessionID, "review", "--cursor nnn"}},
		{"session result " + sessionID + " --purpose review", "GET " + s + "/result", "", []string{"mrz.fields.surname", "ERIKSSON", "faces"}},
		{"subject get sub_1 --purpose support", "GET /v1/subjects/sub_1", "", []string{"customer 4711", sessionID}},
		{"subject erase sub_1 --reason legal --yes", "DELETE /v1/subjects/sub_1?reason=legal", "", []string{"erased", "2 of evidence", "backups"}},
		{"subject certificate sub_1 --out " + n.path("certificate"), "GET /v1/subjects/sub_1/certificate", "",
			[]string{"north: nothing is left", "node nod_2 has not", "wipe", "nod_3", "copies of the keys"}},
		{"keys status", "GET /v1/keys", "", []string{"people", "256 keys", "12 to replace"}},
		{"keys rotate --wait", "POST /v1/keys/rotate", "", []string{"ring", "1 key"}},
		{"client list", "GET /v1/clients", "", []string{"cli_1", "operator"}},
		{"client revoke cli_1", "DELETE /v1/clients/cli_1", "", []string{"cli_1"}},
		{"tenant list", "GET /v1/tenants", "", []string{"ten_1", "First Bank"}},
		{"status", "GET /v1/status", "", []string{"nod_1: leader", "at most 2 at a time", "1.00 GiB", logOrigin}},
		{"seal", "POST /v1/seal/close", "", []string{"Sealed", "1 of 2 given", "key file"}},
		{"seal status", "GET /v1/seal", "", []string{"Open", "slot1"}},
		{"seal remove slot1", "DELETE /v1/seal/slots/slot1", "", []string{"Open"}},
		{"seal add shamir --threshold 2 --shares 3", "POST /v1/seal/slots", `{"kind":"shamir","shares":3,"threshold":2}`,
			[]string{"slot2", "ghs1-one", "ghs1-two", "2 of 3 shares"}},
		{"seal add file --path /k", "POST /v1/seal/slots", `{"kind":"file","path":"/k"}`, []string{"slot2"}},
		{"seal add passphrase --passphrase-file " + n.path("passphrase"), "POST /v1/seal/slots",
			`{"kind":"passphrase","passphrase":"correct horse battery staple"}`, []string{"slot2"}},
		{"unseal --file", "POST /v1/seal/open", `{"file":true}`, []string{"Open"}},
		{"unseal --share-file " + n.path("passphrase"), "POST /v1/seal/open", `{"share":"correct horse battery staple"}`, []string{"Open"}},
	} {
		o := n.run(t, words(c.args)...)
		got := n.lastRequest(t)
		assert.Zero(t, o.code, "%s: exit code: %+v", c.args, o)
		assert.Empty(t, o.stderr, "%s: stderr", c.args)
		assert.Equal(t, c.asks, got.request, "%s: request", c.args)
		if c.body != "" {
			assert.Equal(t, c.body, got.body, c.args)
		}
		assert.NotContains(t, o.stdout, "\x1b", c.args)
		for _, w := range c.says {
			if !strings.Contains(o.stdout, w) {
				t.Errorf("%s lacks %q: %s", c.args, w, o.stdout)
			}
		}
		again := strings.Contains(got.request, "/seal/") || strings.Contains(got.request, "/keys/") // does nothing more
		if keyed := got.header.Get("Idempotency-Key") != ""; keyed != (strings.HasPrefix(got.request, "POST ") && !again) {
			t.Errorf("%s: idempotency key %q", c.args, got.header.Get("Idempotency-Key"))
		}
		json := n.run(t, append(words(c.args), "--json")...)
		assert.Zero(t, json.code, "%s --json: exit code: %+v", c.args, json)
		assert.Len(t, decodeAll[any](t, json.stdout), 1, "%s --json: decodeAll", c.args)
	}
}

func keyFileSealBody(yes bool) map[string]any {
	return map[string]any{"sealed": yes, "slots": []any{map[string]any{"id": "slot1", "kind": "file", "created_at": fixedTime,
		"path": "/etc/gatehouse/seal.key"}},
		"shares_given": 1, "shares_needed": 2, "warning": "the key file lies beside the data"}
}

// Secrets and references can be read from stdin if it is not a terminal.
func TestFromStdin(t *testing.T) {
	t.Parallel()
	n := newFakeNode(t, map[string]reply{"POST /v1/seal/open": {200, keyFileSealBody(false)}, "POST /v1/sessions": {201, sessionBody("created")}})
	for args, want := range map[string]string{
		"unseal --passphrase-file -": `{"passphrase":"a b"}`,
		"session create --consent-text 1 --consent-channel web --consent-given-at " + fixedTime +
			" --subject-ref-file -": `{"consent":{"channel":"web","given_at":"2026-11-24T09:00:00Z","text_version":"1"},"kind":"identity","subject_ref":"a b"}`,
	} {
		for stdin, passes := range map[string]bool{"a b\n": true, "a b": true, "": false, "\n": false, strings.Repeat("x", 2000): false} {
			cmd := command(t, append(words(args), "--profile", n.path("profile.json"), "--json")...)
			cmd.Stdin = strings.NewReader(stdin)
			o := run(t, cmd)
			if !passes {
				o.assertProblem(t, 3, "-")
			} else if o.code != 0 || n.lastRequest(t).body != want {
				t.Errorf("%s: %+v, sent %s; want %s", args, o, n.lastRequest(t).body, want)
			}
		}
	}
}

func TestSessionVerifySendsThePictures(t *testing.T) {
	t.Parallel()
	n := newFakeNode(t, map[string]reply{"POST /v1/verifications": {200, decidedSession()}})
	o := n.run(t, "session", "verify", "--document", passport, "--document-back", obama2, "--selfie", obama,
		"--consent-text", "1", "--consent-channel", "web", "--wait", "5s", "--idempotency-key", "mine", "--json")
	got := n.lastRequest(t)
	require.Zero(t, o.code, "exit code: %+v", o)
	require.Equal(t, "POST /v1/verifications?wait=5s", got.request, "request")
	require.Equal(t, "mine", got.header.Get("Idempotency-Key"), "Idempotency-Key")
	_, params, err := mime.ParseMediaType(got.header.Get("Content-Type"))
	require.NoError(t, err)
	form, err := multipart.NewReader(strings.NewReader(got.body), params["boundary"]).ReadForm(64 << 20)
	require.NoError(t, err)
	for name, file := range map[string]string{"document_front": passport, "document_back": obama2, "selfie": obama} {
		want, err := os.Stat(file)
		require.NoError(t, err, name)
		require.Len(t, form.File[name], 1, "%s: form.File[name]", name)
		assert.Equal(t, want.Size(), form.File[name][0].Size, "%s: form.File[name][0].Size", name)
		assert.NotContains(t, got.body, filepath.Base(file), name)
	}
	require.Len(t, form.Value["session"], 1, "form.Value[session]")
	assert.Contains(t, form.Value["session"][0], `"text_version":"1"`)
}

func TestSessionVerifyNamesTheFileThatTheNodeRefused(t *testing.T) {
	t.Parallel()
	returned := sessionBody("collecting")
	returned["submitted_at"], returned["failure"] = fixedTime, "picture_cut_off:selfie"
	n := newFakeNode(t, map[string]reply{"POST /v1/verifications": {200, returned}})
	args := []string{"session", "verify", "--document", passport, "--selfie", obama, "--consent-text", "1", "--consent-channel", "web"}
	o := n.run(t, args...)
	assert.Equal(t, 3, o.code, "exit code: %+v", o)
	assert.Contains(t, o.stdout, "collecting")
	assert.NotContains(t, o.stdout, "Not decided yet")
	assert.Contains(t, o.stderr, obama+": the picture is incomplete; copy it again")
	o = n.run(t, append(args, "--json")...)
	assert.Equal(t, 3, o.code, "exit code: %+v", o)
	assert.Len(t, decodeAll[struct{ Failure string }](t, o.stdout), 1, "decodeAll")
}

// Each picture that must be taken again is named with its file, and a selfie at once.
func TestRetakesArePrinted(t *testing.T) {
	t.Parallel()
	face := map[string]any{"slot": "selfie", "code": "selfie.no_face", "text": "We cannot see your face.", "tries_left": 2}
	returned := sessionBody("collecting")
	returned["retakes"] = []any{face, map[string]any{"slot": "document_front", "code": "picture_cut_off", "text": "Send it again.", "tries_left": 1}}
	n := newFakeNode(t, map[string]reply{"POST /v1/verifications": {200, returned}, "PUT /v1/sessions/" + sessionID + "/evidence/selfie": {200,
		map[string]any{"id": "evd_1", "slot": "selfie", "media_type": "image/jpeg", "bytes": 9, "tries": 1, "added_at": fixedTime,
			"refused": "selfie.no_face", "retake": face}}})
	o := n.run(t, "session", "verify", "--document", passport, "--selfie", obama, "--consent-text", "1", "--consent-channel", "web")
	assert.Equal(t, 3, o.code, "exit code: %+v", o)
	assert.Contains(t, o.stdout, "selfie: We cannot see your face. (selfie.no_face, 2 more accepted)")
	assert.Contains(t, o.stderr, obama+": We cannot see your face. (selfie.no_face)")
	assert.Contains(t, o.stderr, passport+": the picture is incomplete")
	assert.Equal(t, "2", n.lastRequest(t).header.Get("Gatehouse-Version"), "Gatehouse-Version")
	o = n.run(t, "session", "put", sessionID, "selfie", obama)
	assert.Equal(t, 3, o.code, "exit code: %+v", o)
	assert.Contains(t, o.stdout, "Take again: selfie: We cannot see your face.")
}

func TestPicturesAreRefusedBeforeTheyAreSent(t *testing.T) {
	t.Parallel()
	n := newFakeNode(t, nil)
	n.save(t, "text.jpg", "no picture")
	n.save(t, "empty.jpg", "")
	require.NoError(t, os.Truncate(n.path("ca.pem"), 100<<20+1))
	for file, says := range map[string]string{n.path("text.jpg"): format.Names(), n.path("empty.jpg"): format.Names(),
		n.path("ca.pem"): "100 MiB", n.path("missing.jpg"): "check the path", n.dir: "directory"} {
		n.run(t, "session", "put", sessionID, "selfie", file, "--json").assertProblem(t, 3, file, says)
		n.run(t, "session", "verify", "--document", obama, "--selfie", file, "--consent-text", "1", "--consent-channel", "web", "--json").
			assertProblem(t, 3, file, says)
	}
	if n.requestCount() != 0 {
		t.Errorf("%d requests were sent", n.requestCount())
	}
}

func TestSessionEvidenceIsPrivate(t *testing.T) {
	t.Parallel()
	picture, err := os.ReadFile(obama)
	require.NoError(t, err)
	n := newFakeNode(t, map[string]reply{"GET /v1/sessions/" + sessionID + "/evidence/selfie": {200, string(picture)}})
	to := filepath.Join(t.TempDir(), "selfie.jpg")
	args := []string{"session", "evidence", sessionID, "selfie", "--purpose", "review", "--out", to, "--json"}
	o := n.run(t, args...)
	require.Zero(t, o.code, "exit code: %+v", o)
	require.Equal(t, "review", n.lastRequest(t).header.Get("Purpose"), "Purpose")
	got, err := os.ReadFile(to)
	st, statErr := os.Stat(to)
	require.NoError(t, err)
	require.NoError(t, statErr)
	assert.Equal(t, string(picture), string(got), "ReadFile")
	assert.EqualValues(t, 0o600, st.Mode(), "Mode")
	n.run(t, args...).assertProblem(t, 3, to, "--force")
	n.replies = map[string]reply{"GET /v1/sessions/" + sessionID + "/evidence/selfie": problemReply(http.StatusForbidden)}
	n.run(t, append(args, "--force")...).assertProblem(t, 4, "", "detail of 403")
	left, err := os.ReadDir(filepath.Dir(to))
	require.NoError(t, err, "left behind")
	assert.Len(t, left, 1, "left behind: left")
}

func TestSessionEvents(t *testing.T) {
	t.Parallel()
	stream := "event: session\ndata: {\"id\":\"" + sessionID + "\",\"state\":\"processing\"}\n\nevent: session\ndata: {\"id\":\"" +
		sessionID + "\",\"state\":\"approved\"}\n\n"
	n := newFakeNode(t, map[string]reply{"GET /v1/sessions/" + sessionID + "/events": {200, stream}})
	o := n.run(t, "session", "events", sessionID, "--json")
	all := decodeAll[struct{ State string }](t, o.stdout)
	assert.Zero(t, o.code, "exit code: %+v", o)
	assert.Empty(t, o.stderr, "stderr")
	require.Len(t, all, 2, "decodeAll")
	assert.Equal(t, "approved", all[1].State, "decodeAll[1].State")
	assert.Equal(t, 2, strings.Count(o.stdout, "\n"), "count of \\n")
	n.replies = map[string]reply{"GET /v1/sessions/" + sessionID + "/events": {200, strings.Replace(stream, "approved", "processing", 1)}}
	o = n.run(t, "session", "events", sessionID)
	assert.Zero(t, o.code, "exit code: %+v", o)
	assert.Contains(t, o.stderr, "before the session was decided")
	assert.Equal(t, 2, strings.Count(o.stdout, "processing"), "count of processing")
}

// If the first server cannot store pictures, the whole verification runs once on the next.
func TestAFullServerIsPassedOver(t *testing.T) {
	t.Parallel()
	full := newFakeNode(t, map[string]reply{"POST /v1/verifications": problemReply(507),
		"PUT /v1/sessions/" + sessionID + "/evidence/selfie": problemReply(507)})
	roomy := newFakeNode(t, map[string]reply{"POST /v1/verifications": {200, decidedSession()},
		"PUT /v1/sessions/" + sessionID + "/evidence/selfie": {200,
			map[string]any{"id": "evd_1", "slot": "selfie", "media_type": "image/jpeg", "bytes": 9, "tries": 1, "added_at": fixedTime}}})
	profile := profileOfServers(t, full.URL, roomy.URL)
	for _, line := range []string{"session verify --consent-text 1 --consent-channel web --document " + obama + " --selfie " + obama,
		"session put " + sessionID + " selfie " + obama} {
		full.requests, roomy.requests = nil, nil
		mustRun(t, append(words(line), "--profile", profile)...)
		assert.Equal(t, 1, full.requestCount(), "requestCount: %s", line)
		assert.Equal(t, 1, roomy.requestCount(), "requestCount: %s", line)
		assert.Equal(t, roomy.lastRequest(t).header.Get("Idempotency-Key"), full.lastRequest(t).header.Get("Idempotency-Key"), "Idempotency-Key: %s", line)
	}
}
