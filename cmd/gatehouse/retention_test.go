package main_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// What each command sends, and what it prints.
func TestRetentionCommands(t *testing.T) {
	t.Parallel()
	five, two := map[string]any{"pictures": 60, "templates": 60, "results": 60}, map[string]any{"pictures": 24, "templates": 18, "results": 60}
	proposed := reply{200, map[string]any{"periods": five, "proposal": map[string]any{"periods": two, "proposed_by": "cli_1", "proposed_at": fixedTime}}}
	held := map[string]any{"held": subjectID, "subject": subjectID, "created_by": "cli_1", "created_at": fixedTime, "reason": "4 Js 17/26 \x1b[2J"}
	due := map[string]any{"subject": subjectID, "ended_at": fixedTime, "pictures_at": fixedTime, "templates_at": "2100-01-01T00:00:00Z",
		"results_at": "2100-01-01T00:00:00Z",
		"sessions":   1, "pictures": 2, "bytes": 1 << 30, "templates": 1, "on_hold": true}
	versions := []any{map[string]any{"version": 3, "periods": five, "since": fixedTime, "proposed_by": "cli_2", "restores": 1},
		map[string]any{"version": 2, "periods": two}}
	n := newFakeNode(t, map[string]reply{
		"GET /v1/retention": {200, map[string]any{"versions": versions}}, "PUT /v1/retention": proposed, "POST /v1/retention/approve": proposed,
		"POST /v1/retention/withdraw": {200, map[string]any{"periods": five}}, "POST /v1/retention/undo": proposed,
		"GET /v1/retention/preview": {200, map[string]any{"periods": two, "until": "2030-01-01T00:00:00Z", "subjects": []any{due}}},
		"GET /v1/holds":             {200, map[string]any{"holds": []any{held}, "next": "nnn"}}, "GET /v1/holds/" + subjectID: {200, held},
		"PUT /v1/holds/" + subjectID: {200, held}, "DELETE /v1/holds/" + subjectID: {200, held},
		"PUT /v1/subjects/" + subjectID + "/relationship": {200, map[string]any{"state": "ended", "since": fixedTime}},
	})
	n.save(t, "why", "4 Js 17/26\n")
	for _, c := range []struct {
		args, asks, body string
		says             []string
	}{
		{"retention show", "GET /v1/retention", "", []string{"OFF: nothing is deleted by itself"}},
		{"retention set --pictures 2y --templates 18m", "PUT /v1/retention", `{"pictures":24,"results":60,"templates":18}`,
			[]string{"pictures 2 years, templates 18 months, results 5 years", "another person"}},
		{"retention approve --pictures 2y --templates 18m", "POST /v1/retention/approve", `{"pictures":24,"results":60,"templates":18}`,
			[]string{"by             cli_1"}},
		{"retention withdraw", "POST /v1/retention/withdraw", "", []string{"Retention: pictures 5 years"}},
		{"retention undo", "POST /v1/retention/undo", `{}`, []string{"another person"}},
		{"retention undo --version 3", "POST /v1/retention/undo", `{"version":3}`, []string{"another person"}},
		{"retention history", "GET /v1/retention", "",
			[]string{"Version 3: pictures 5 years", "cli_2", "returns to     version 1", "Version 2: pictures 2 years"}},
		{"retention preview", "GET /v1/retention/preview", "", []string{subjectID, "2 pictures  ON HOLD", "1 subject, 2 pictures, 1.00 GiB"}},
		{"retention preview --pictures 2y --until 2030-01-01T00:00:00Z",
			"GET /v1/retention/preview?pictures=24&results=60&templates=60&until=2030-01-01T00%3A00%3A00Z", "", []string{subjectID}},
		{"hold set " + subjectID + " --reason-file " + n.path("why"), "PUT /v1/holds/" + subjectID, `{"reason":"4 Js 17/26"}`,
			[]string{"until          it is lifted"}},
		{"hold list", "GET /v1/holds", "", []string{subjectID, "--cursor nnn"}},
		{"hold show " + subjectID + " --purpose legal", "GET /v1/holds/" + subjectID, "", []string{"4 Js 17/26  [2J"}},
		{"hold lift " + subjectID, "DELETE /v1/holds/" + subjectID, "", []string{"lifted"}},
		{"subject relationship " + subjectID + " ended", "PUT /v1/subjects/" + subjectID + "/relationship", `{"state":"ended"}`, []string{"ended since 2026"}},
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
		json := n.run(t, append(words(c.args), "--json")...)
		assert.Zero(t, json.code, "%s --json: exit code: %+v", c.args, json)
		assert.Len(t, decodeAll[any](t, json.stdout), 1, "%s --json: decodeAll", c.args)
	}
	for args, says := range map[string]string{
		"retention set --pictures 0y": "18m or 5y", "retention set --results 60": "18m or 5y", "retention show x": "no arguments",
		"retention preview --until soon": "2026-11-01",
		"hold set " + subjectID:          "--reason-file", "hold show " + subjectID: "--purpose", "hold lift": "SUBJECT|SESSION",
		"subject relationship " + subjectID + " over":      "over",
		"subject export " + subjectID + " --purpose legal": "--out",
	} {
		o := n.run(t, words(args)...)
		assert.Equal(t, 2, o.code, "%s: exit code: %+v", args, o)
		assert.Contains(t, o.stderr, says, args)
	}
}

func TestRetentionPreviewCountsOnlyWhatIsDue(t *testing.T) {
	t.Parallel()
	const later = "2100-01-01T00:00:00Z"
	due := map[string]any{
		"subject":       subjectID,
		"pictures":      2,
		"pictures_at":   later,
		"recordings":    1,
		"recordings_at": fixedTime,
		"templates_at":  later,
		"results_at":    later,
		"bytes":         1 << 30,
	}
	preview := map[string]any{"until": "2030-01-01T00:00:00Z", "subjects": []any{due}}
	n := newFakeNode(t, map[string]reply{"GET /v1/retention/preview": {200, preview}})
	assert.Contains(t, n.run(t, "retention", "preview").stdout, "1 subject, 0 pictures, 1 recording, at most 1.00 GiB", "the total")
}
