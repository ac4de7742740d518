package main_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/testport"
)

const sessionID, subjectID = "ses_06c2t0e6o1qk5f3b2a1s9d8f7g", "sub_06c2t0e6o1qk5f3b2a1s9d8f7g"

func TestOnlineHelp(t *testing.T) {
	t.Parallel()
	overview := mustRun(t, "help", "--all")
	for _, c := range []struct {
		name string
		says []string
	}{
		{"setup", []string{"--code CODE", "--organisation NAME", "--name NAME", "--force", "0600"}},
		{"status", nil},
		{"tenant create", []string{"--organisation NAME", "--out FILE"}},
		{"tenant list", nil},
		{"client create", []string{"--name NAME", "--role ROLE", "--certificate FILE", "--out FILE", "platform_admin"}},
		{"client list", nil},
		{"client revoke", []string{"CLIENT"}},
		{"user invite", []string{"--role ROLE", "--name NAME", "--login NAME", "works once"}},
		{"user list", nil},
		{"user change", []string{"USER", "--role ROLE"}},
		{"user disable", []string{"USER"}},
		{"user reset", []string{"USER"}},
		{"user signout", []string{"USER"}},
		{"user provider", nil},
		{"user provider set", []string{"--issuer URL", "--client ID", "--secret-file FILE", "--authority FILE", "--group NAME=ROLE", "/console/provider"}},
		{"user provider remove", nil},
		{"session create", []string{"--subject-ref-file FILE", "--consent-text VERSION", "--consent-channel CHANNEL", "--consent-given-at TIME", "--priority"}},
		{"session put", []string{"SESSION SLOT FILE", "document_front", "100 MiB"}},
		{"session submit", []string{"--wait TIME"}},
		{"session get", []string{"--wait TIME"}},
		{"session list", []string{"--cursor NEXT", "--limit N"}},
		{"session verify", []string{"--document FILE", "--document-back FILE", "--selfie FILE", "--wait TIME", "--idempotency-key KEY"}},
		{"session events", []string{"ends the stream"}},
		{"session result", []string{"--purpose WHY"}},
		{"session evidence", []string{"--purpose WHY", "--out FILE"}},
		{"subject get", []string{"--purpose WHY"}},
		{"subject erase", []string{"--reason REASON", "--yes"}},
		{"subject certificate", []string{"SUBJECT", "--out FILE"}},
		{"audit tail", []string{"--from N", "--follow", "--log LOG"}},
		{"audit prove", []string{"SEQ", "--trust FILE", "--log LOG"}},
		{"audit checkpoint", []string{"--out FILE", "--log LOG"}},
		{"audit consistency", []string{"CHECKPOINT", "--trust FILE"}},
		{"audit search", []string{"--session ID", "--subject ID", "--reference REFERENCE", "--actor ID", "--action ACTION",
			"--object ID", "--after TIME", "--before TIME", "--cursor CURSOR"}},
		{"audit export", []string{"--tenant ID", "--from SIZE|TIME", "--to SIZE|TIME", "--nonce TEXT", "--out FILE", "--disclose-to FILE", "--purpose WHY"}},
		{"audit trust", nil},
		{"audit cosign", []string{"CHECKPOINT", "--witness FILE"}},
		{"audit rotate-key", nil},
		{"audit retire-key", []string{"--early", "30 days"}},
		{"seal", []string{"unsealed"}},
		{"seal status", nil},
		{"seal add", []string{"--path PATH", "--passphrase-file FILE", "--threshold K", "--shares N"}},
		{"seal remove", []string{"SLOT"}},
		{"keys status", nil},
		{"keys rotate", []string{"--wait"}},
		{"unseal", []string{"--file", "--passphrase-file FILE", "--share-file FILE"}},
	} {
		if !strings.Contains(overview, "\n  "+c.name+" ") {
			t.Errorf("the overview lacks %q", c.name)
		}
		page := mustRun(t, append(words(c.name), "--help")...)
		for _, w := range append(c.says, "Usage: gatehouse "+c.name+" ", "Example:\n  ", "gatehouse "+c.name, "--profile FILE",
			"--server URL", "--ca FILE", "--key-file FILE", "--json") {
			if !strings.Contains(page, w) {
				t.Errorf("%s lacks %q: %q", c.name, w, page)
			}
		}
		for _, w := range []string{"--models", "--device", "--workers"} {
			if strings.Contains(page, w) {
				t.Errorf("%s has %q", c.name, w)
			}
		}
	}
	for _, w := range []string{"4 not allowed, or not signed in", "5 the node cannot be"} {
		if !strings.Contains(strings.ReplaceAll(overview, "\n", " "), w) {
			t.Errorf("the overview lacks %q", w)
		}
	}
}

func TestOnlineWrongUsage(t *testing.T) {
	t.Parallel()
	n := newFakeNode(t, nil)
	for _, c := range []struct{ args, says string }{
		{"setup", "--code CODE"},
		{"setup --server https://x --ca y", "--code CODE"},
		{"setup --server https://x --ca y --code z w", "--code CODE"},
		{"setup --server https://x --ca y --code z --key-file k", "--key-file"},
		{"status x", "no arguments"},
		{"status --models x", "-models"},
		{"status --key " + apiKey, "-key"},
		{"tenant frobnicate", "tenant create, tenant list"},
		{"tenant create", "--organisation NAME"},
		{"tenant list x", "no arguments"},
		{"client frobnicate", "client create"},
		{"client create --name x", "--role ROLE"},
		{"client create --role operator", "--name NAME"},
		{"client create --name x --role king", "role does not exist"},
		{"client create --name x --role operator --certificate c --out o", "--out"},
		{"client list x", "no arguments"},
		{"client revoke", "CLIENT"},
		{"client revoke x y", "CLIENT"},
		{"user invite", "--role ROLE"},
		{"user invite --role king", "role does not exist"},
		{"user change x", "--role ROLE"},
		{"user disable", "USER"},
		{"user list x", "no arguments"},
		{"user provider x", "no arguments"},
		{"user provider set --issuer x --client y", "--group NAME=ROLE"},
		{"user provider set --issuer x --client y --group kyc", "NAME=ROLE"},
		{"session frobnicate", "session create"},
		{"session create", "--consent-text VERSION"},
		{"session create --consent-text 1 --consent-channel fax", "--consent-channel"},
		{"session create --consent-text 1 --consent-channel web --consent-given-at yesterday", "yesterday"},
		{"session create --consent-text 1 --consent-channel web --priority urgent", "urgent"},
		{"session create x --consent-text 1 --consent-channel web", "no arguments"},
		{"session put x selfie", "SESSION SLOT FILE"},
		{"session put x portrait y.jpg", "portrait"},
		{"session submit", "SESSION"},
		{"session submit x --wait 31s", "30s"},
		{"session submit x --wait -1s", "--wait"},
		{"session submit x --wait soon", "soon"},
		{"session get", "SESSION"},
		{"session get x --wait 1m", "30s"},
		{"session list x", "no arguments"},
		{"session verify --selfie x", "--document FILE"},
		{"session verify --document x", "--selfie FILE"},
		{"session verify --document x --selfie y", "--consent-text"},
		{"session verify --document x --selfie y --wait 1h", "30s"},
		{"session events", "SESSION"},
		{"session result x", "--purpose"},
		{"session result x --purpose curiosity", "curiosity"},
		{"session evidence x selfie --purpose review", "--out FILE"},
		{"session evidence x portrait --purpose review --out o", "slot"},
		{"session evidence x selfie --out o", "--purpose"},
		{"subject frobnicate", "subject get"},
		{"subject get x", "--purpose"},
		{"subject erase x", "--yes"},
		{"subject erase x --yes", "--reason"},
		{"audit search x", "no arguments"},
		{"audit search --limit 201", "--limit"},
		{"audit search --after yesterday", "yesterday"},
		{"audit search --log other", "--log"},
		{"audit export", "--out FILE"},
		{"audit export --out x --from yesterday", "--from"},
		{"audit export --out x --to -1", "--to"},
		{"audit export --out x --disclose-to y", "--purpose"},
		{"audit export --out x --disclose-to y --purpose curiosity", "curiosity"},
		{"audit cosign", "CHECKPOINT"},
		{"audit cosign x", "--witness FILE"},
		{"audit trust x", "no arguments"},
		{"subject erase x --yes --reason boredom", "--reason"},
		{"audit frobnicate", "audit tail"},
		{"audit tail x", "no arguments"},
		{"audit tail --log mine", "mine"},
		{"audit prove", "SEQ"},
		{"audit prove -- -1", "-1"},
		{"audit prove one", "one"},
		{"audit checkpoint x", "no arguments"},
		{"audit consistency", "CHECKPOINT"},
		{"seal x", "no arguments"},
		{"seal status x", "no arguments"},
		{"seal add", "file, passphrase, shamir or hsm"},
		{"seal add tpm2", "tpm2"},
		{"seal add file", "--path PATH"},
		{"seal add file --path p --shares 3", "nothing else"},
		{"seal add passphrase --path p", "--passphrase-file"},
		{"seal add shamir --threshold 2", "--shares N"},
		{"seal add shamir --threshold 4 --shares 3", "--threshold K"},
		{"seal add shamir --threshold 1 --shares 3", "--threshold K"},
		{"seal remove", "SLOT"},
		{"unseal", "--share-file FILE"},
		{"unseal --file --share-file x", "one of"},
		{"unseal x", "no arguments"},
	} {
		t.Run(c.args, func(t *testing.T) {
			args := append([]string{}, words(c.args)...)
			if strings.HasPrefix(c.args, "audit prove --") {
				args = append([]string{"audit", "prove", "--profile", n.path("profile.json")}, args[2:]...)
			} else if len(args) > 1 {
				args = append(args, "--profile", n.path("profile.json"))
			}
			o := gatehouse(t, args...)
			assert.Equal(t, 2, o.code, "exit code: %q", o.stdout)
			assert.Empty(t, o.stdout, "stdout")
			o.assertErrorLine(t, c.says, "gatehouse help")
		})
	}
	if n.requestCount() != 0 {
		t.Errorf("%d requests were sent", n.requestCount())
	}
}

// The longest name wins: no wrong word makes 'seal status' seal.
func TestLongestNameWins(t *testing.T) {
	t.Parallel()
	n := newFakeNode(t, map[string]reply{"GET /v1/seal": {200, map[string]any{"sealed": false, "slots": []any{}}}})
	o := n.run(t, "seal", "status")
	assert.Zero(t, o.code, "%+v: exit code", o)
	assert.Equal(t, "GET /v1/seal", n.lastRequest(t).request, "%+v: lastRequest.request", o)
	o = n.run(t, "seal", "statsu")
	assert.Equal(t, 2, o.code, "exit code: %+v", o)
	assert.Equal(t, 1, n.requestCount(), "requestCount")
}

func TestProblemsBecomeExitCodes(t *testing.T) {
	t.Parallel()
	for status, code := range map[int]int{400: 3, 401: 4, 403: 4, 404: 3, 408: 1, 409: 3, 410: 3, 413: 3, 415: 3, 422: 3, 429: 5, 500: 1, 503: 5, 507: 1} {
		n := newFakeNode(t, map[string]reply{"GET /v1/sessions/" + sessionID: problemReply(status)})
		o := n.run(t, "session", "get", sessionID, "--json")
		o.assertProblem(t, code, "", "detail of", "do this", "req_1")
		p := decodeField[jsonObject](t, decodeOne[jsonObject](t, o.stdout), "error")
		p.assertFields(t, "problem", "type", "title", "status", "next", "request_id")
		got := decodeField[int](t, p, "status")
		assert.Equal(t, status, got, "decodeField")
		assert.NotContains(t, o.stdout+o.stderr, apiKey, "%d", status)
	}
}

func TestANodeThatIsNotThere(t *testing.T) {
	t.Parallel()
	address := testport.Reserve(t)
	n := newFakeNode(t, nil)
	n.run(t, "status", "--server", "https://"+address, "--json").assertProblem(t, 5, "", address, "check the address")
	n.run(t, "status", "--server", strings.Replace(n.URL, "127.0.0.1", "localhost", 1), "--json").assertProblem(t, 1, "", "not trusted")
	n.run(t, "status", "--server", "http://"+address, "--json").assertProblem(t, 1, "", "https://host:port")
	n.run(t, "session", "get", "..", "--json").assertProblem(t, 3, "", "not an identifier")
}

// A refused profile is reported with the reason and the file.
func TestProfilesRefused(t *testing.T) {
	t.Parallel()
	n := newFakeNode(t, map[string]reply{"GET /v1/status": {200, map[string]any{"version": "1"}}})
	n.save(t, "open.json", n.profile(apiKey))
	require.NoError(t, os.Chmod(n.path("open.json"), 0o640))
	n.save(t, "more.json", `{"server":"`+n.URL+`","secret":"`+apiKey+`"}`)
	n.save(t, "broken.json", `{"key":"`+apiKey)
	n.save(t, "large.json", strings.Repeat(" ", 70_000))
	n.save(t, "empty", "")
	for name, says := range map[string]string{"open.json": "chmod 600", "more.json": "not a profile", "broken.json": "not a profile",
		"large.json": "65536 bytes", "missing.json": "gatehouse setup"} {
		o := gatehouse(t, "status", "--json", "--profile", n.path(name))
		o.assertProblem(t, 3, n.path(name), says)
		if strings.Contains(o.stdout+o.stderr, apiKey) {
			t.Errorf("%s: the key is shown: %q", name, o.stderr)
		}
	}
	n.run(t, "status", "--json", "--key-file", n.path("empty")).assertProblem(t, 3, n.path("empty"), "no key")
	n.run(t, "status", "--json", "--ca", n.path("nowhere.pem")).assertProblem(t, 3, n.path("nowhere.pem"), "check the path")
	if n.requestCount() != 0 {
		t.Errorf("%d requests were sent", n.requestCount())
	}
}

// The profile is found in its default locations, and can be overridden.
func TestProfileIsFound(t *testing.T) {
	t.Parallel()
	n := newFakeNode(t, map[string]reply{"GET /v1/status": {200, map[string]any{"version": "1"}}})
	n.save(t, "other-key", "gh_other\n")
	home := t.TempDir()
	require.NoError(t, os.MkdirAll(filepath.Join(home, ".config", "gatehouse"), 0o700))
	for _, c := range []struct {
		name string
		env  []string
		args string
		key  string
	}{
		{"named", nil, "--profile " + n.path("profile.json"), "Bearer " + apiKey},
		{"in the environment", []string{"GATEHOUSE_PROFILE=" + n.path("profile.json")}, "", "Bearer " + apiKey},
		{"another key", nil, "--profile " + n.path("profile.json") + " --key-file " + n.path("other-key"), "Bearer gh_other"},
		{"no profile at all", nil, "--server " + n.URL + " --ca " + n.path("ca.pem") + " --key-file " + n.path("other-key"), "Bearer gh_other"},
		{"another node, with the profile's key", []string{"GATEHOUSE_PROFILE=" + n.path("profile.json")},
			"--server " + n.URL + " --ca " + n.path("ca.pem"), "Bearer " + apiKey},
		{"another node, and no profile", nil, "--server " + n.URL + " --ca " + n.path("ca.pem"), ""},
	} {
		cmd := command(t, append([]string{"status"}, words(c.args)...)...)
		cmd.Env = append([]string{"HOME=" + home}, c.env...)
		o := run(t, cmd)
		assert.Zero(t, o.code, "%s: exit code: %+v", c.name, o)
		assert.Equal(t, c.key, n.lastRequest(t).header.Get("Authorization"), "%s: Authorization", c.name)
	}
	cmd := command(t, "status", "--json")
	cmd.Env = []string{"HOME=" + home}
	run(t, cmd).assertProblem(t, 4, "", "gatehouse setup", filepath.Join(home, ".config", "gatehouse", "client.json"))
	require.NoError(t, os.WriteFile(filepath.Join(home, ".config", "gatehouse", "client.json"), []byte(n.profile("gh_home")), 0o600))
	cmd = command(t, "status")
	cmd.Env = []string{"HOME=" + home}
	o := run(t, cmd)
	assert.Zero(t, o.code, "exit code: %+v", o)
	assert.Equal(t, "Bearer gh_home", n.lastRequest(t).header.Get("Authorization"), "Authorization")
}

// Without a valid credential, the error names the flags to use, not the HTTP header.
func TestACredentialIsMissing(t *testing.T) {
	t.Parallel()
	n := newFakeNode(t, map[string]reply{"GET /v1/status": {401,
		map[string]any{"type": "urn:gatehouse:problem:unauthorized", "title": "A credential is required", "status": 401,
			"detail": "the credential is unknown or was revoked", "next": "send 'Authorization: Bearer gh_…'"}}})
	o := n.run(t, "status", "--json")
	o.assertProblem(t, 4, "", "revoked", "--profile or --key-file")
	assert.NotContains(t, o.stdout+o.stderr, "Authorization")
}

var enrolledReply = reply{201, map[string]any{"tenant": "ten_1", "key": "gh_new",
	"client": map[string]any{"id": "cli_1", "name": "x", "roles": []string{"operator"}, "credential": "key", "created_at": "2026-11-24T09:00:00Z"}}}

// An API key is written once, to a file that only its owner can read, and nowhere else.
func TestEnrolling(t *testing.T) {
	t.Parallel()
	n := newFakeNode(t, map[string]reply{"POST /v1/setup": enrolledReply, "POST /v1/tenants": enrolledReply, "POST /v1/clients": enrolledReply})
	for _, c := range []struct{ name, args, flag string }{
		{"setup", "setup --server " + n.URL + " --ca " + n.path("ca.pem") + " --code AAAA-BBBB", "--profile"},
		{"tenant", "tenant create --organisation x --profile " + n.path("profile.json"), "--out"},
		{"client", "client create --name x --role operator --profile " + n.path("profile.json"), "--out"},
	} {
		to := filepath.Join(t.TempDir(), "new", "dir", "client.json")
		args := append(words(c.args), c.flag, to)
		out := mustRun(t, append(args, "--json")...)
		o := decodeOne[jsonObject](t, out)
		o.assertFields(t, c.name, "tenant", "client", "profile")
		assert.NotContains(t, out, "gh_new", c.name)
		assert.NotEmpty(t, n.lastRequest(t).header.Get("Idempotency-Key"), "%s: Idempotency-Key", c.name)
		st, err := os.Stat(to)
		require.NoError(t, err, c.name)
		require.EqualValues(t, 0o600, st.Mode(), "%s: Mode", c.name)
		b, err := os.ReadFile(to)
		require.NoError(t, err)
		var p struct{ Server, CA, Key string }
		require.NoError(t, json.Unmarshal(b, &p), c.name)
		assert.Equal(t, n.URL, p.Server, "%s: Server", c.name)
		assert.Equal(t, n.ca(), p.CA, "%s: CA", c.name)
		assert.Equal(t, "gh_new", p.Key, "%s: Key", c.name)
		before := n.requestCount()
		gatehouse(t, append(args, "--json")...).assertProblem(t, 3, to, "--force")
		if n.requestCount() != before {
			t.Errorf("%s: a key was made that could not be kept", c.name)
		}
		mustRun(t, append(args, "--force")...)
		left, err := os.ReadDir(filepath.Dir(to))
		require.NoError(t, err, "%s: left behind", c.name)
		assert.Len(t, left, 1, "%s: left behind: left", c.name)
	}
	s := n.requests[0]
	assert.Equal(t, `{"code":"AAAA-BBBB","name":"administrator","organisation":"default"}`, s.body, "body")
	assert.Empty(t, s.header.Get("Authorization"), "Authorization")
	out := mustRun(t, "client", "create", "--name", "x", "--role", "operator", "--role", "auditor", "--profile",
		n.path("profile.json"))
	assert.Contains(t, out, "gh_new")
	assert.Contains(t, out, "shown only once")
	assert.Equal(t, `{"name":"x","roles":["operator","auditor"]}`, n.lastRequest(t).body, "body")
}

// Nothing is left of a profile whose key was refused.
func TestARefusedSetupLeavesNothing(t *testing.T) {
	t.Parallel()
	n := newFakeNode(t, map[string]reply{"POST /v1/setup": problemReply(401)})
	to := filepath.Join(t.TempDir(), "client.json")
	gatehouse(t, "setup", "--server", n.URL, "--ca", n.path("ca.pem"), "--code", "x", "--profile", to, "--json").assertProblem(t, 4, "", "detail of 401")
	left, err := os.ReadDir(filepath.Dir(to))
	require.NoError(t, err, "left behind")
	assert.Empty(t, left, "left behind: left")
}
