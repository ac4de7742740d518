package main_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// What each command sends, and what it prints.
func TestPolicyCommands(t *testing.T) {
	t.Parallel()
	counts := reply{200, map[string]any{"version": 2, "document": "format: 1\r\n# a\tb", "current": 2, "since": fixedTime, "revision": 7,
		"approved_by": "cli_2",
		"waiting":     map[string]any{"change": 9, "version": 3, "proposed_by": "cli_1", "proposed_at": fixedTime},
		"earlier":     []any{map[string]any{"version": 1, "created_at": fixedTime, "created_by": "cli_1"}}}}
	tried := reply{200, map[string]any{"cases": 3, "sessions": 2,
		"changes": []any{map[string]any{"path": "thresholds.match_fmr", "is": "0.001"}}, "looked_back_to": fixedTime,
		"differences": []any{map[string]any{"session": sessionID, "created_at": fixedTime, "was": "review", "is": "approved",
			"reasons": []any{"match.doubtful"}, "reviewed": "rejected"}}}}
	n := newFakeNode(t, map[string]reply{
		"GET /v1/rules": counts, "POST /v1/rules": counts, "POST /v1/rules/undo": counts, "POST /v1/rules/approval": counts, "POST /v1/rules/trial": tried,
		"GET /v1/settings": counts, "POST /v1/settings/trial": tried,
		"GET /v1/usage":               {200, map[string]any{"verifications_last_minute": 3, "bytes": 5e6, "quota": map[string]any{"bytes": 9e9}}},
		"PUT /v1/tenants/ten_1/quota": {200, map[string]any{"verifications_last_minute": 0, "bytes": 0, "quota": map[string]any{"reserved_percent": 40}}},
	})
	n.save(t, "bank.yaml", "format: 1\n")
	file := " " + n.path("bank.yaml")
	for _, c := range []struct {
		args, asks, body string
		says             []string
	}{
		{"rules show --version 2", "GET /v1/rules?version=2", "", []string{"format: 1\r\n# a\tb"}},
		{"rules activate" + file, "POST /v1/rules", `{"document":"format: 1\n"}`,
			[]string{"version 2", "approved by cli_2", "is change 9", "gatehouse rules approve 9", "version 1"}},
		{"rules activate --version 0", "POST /v1/rules/undo", `{"version":0}`, nil},
		{"rules undo", "POST /v1/rules/undo", `{}`, nil},
		{"rules approve 9", "POST /v1/rules/approval", `{"approve":true,"change":9}`, nil},
		{"rules reject 9", "POST /v1/rules/approval", `{"approve":false,"change":9}`, nil},
		{"rules test" + file, "POST /v1/rules/trial", `{"check_only":true,"document":"format: 1\n"}`,
			[]string{"3 test cases passed", "thresholds.match_fmr: – → 0.001"}},
		{"rules dry-run --created-after 2026-11-01T00:00:00Z" + file, "POST /v1/rules/trial", "",
			[]string{sessionID, "review → approved (people decided: rejected)  match.doubtful", "2 sessions decided again: 1 would differ"}},
		{"settings diff" + file, "POST /v1/settings/trial", "", []string{"thresholds.match_fmr"}},
		{"settings show", "GET /v1/settings", "", nil},
		{"tenant usage", "GET /v1/usage", "", []string{"3 verifications, no limit", "5.0 MB of 9.0 GB", "unknown"}},
		{"tenant quota ten_1 --reserved-percent 40", "PUT /v1/tenants/ten_1/quota", `{"reserved_percent":40}`, []string{"40 % of the workers"}},
	} {
		o := n.run(t, words(c.args)...)
		got := n.lastRequest(t)
		assert.Zero(t, o.code, "%s: exit code: %+v", c.args, o)
		assert.Equal(t, c.asks, got.request, "%s: request", c.args)
		if c.body != "" {
			assert.Equal(t, c.body, got.body, c.args)
		}
		assert.NotContains(t, o.stdout+o.stderr, "\x1b", c.args)
		for _, w := range c.says {
			if !strings.Contains(o.stdout, w) {
				t.Errorf("%s lacks %q: %s", c.args, w, o.stdout)
			}
		}
	}
	assert.Equal(t, 1, n.run(t, words("settings diff --exit-code"+file)...).code, "exit code of a difference")
}

// Every mistake in a file has a line of its own.
func TestPolicyMistakes(t *testing.T) {
	t.Parallel()
	n := newFakeNode(t,
		map[string]reply{"POST /v1/rules": {422, map[string]any{"type": "urn:gatehouse:problem:bad-document", "title": "x", "status": 422, "detail": "x",
			"mistakes": []any{map[string]any{"line": 3, "column": 5, "text": "unknown signal"}, map[string]any{"text": "no rules"}}}}})
	n.save(t, "bank.yaml", "format: 1\n")
	o := n.run(t, "rules", "activate", n.path("bank.yaml"))
	assert.Equal(t, 3, o.code, "exit code: %+v", o)
	assert.Contains(t, o.stderr, "bank.yaml:3:5: unknown signal\n")
	assert.Contains(t, o.stderr, "bank.yaml: no rules\n")
	o = n.run(t, "rules", "activate", n.path("missing.yaml"))
	assert.Equal(t, 3, o.code, "exit code: %+v", o)
}
