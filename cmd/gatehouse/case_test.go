package main_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

const caseID, casePath = "cas_06c2t0e6o1qk5f3b2a1s9d8f7g", "/v1/cases/cas_06c2t0e6o1qk5f3b2a1s9d8f7g"

func caseBody(state string) map[string]any {
	return map[string]any{"id": caseID, "session": sessionID, "subject": subjectID, "state": state, "desk": "review", "priority": 2, "people": 2, "voted": true,
		"reasons": []any{"duplicate.face"}, "opened_at": fixedTime, "due_at": fixedTime, "overdue": true, "claimed_by": "cli_1", "claimed_until": fixedTime,
		"steps": []any{map[string]any{"action": "escalate", "by": "cli_2", "at": fixedTime, "note": "Twins \x1b[2J"}},
		"identities": []any{map[string]any{"name": "Anna Eriksson", "birth_date": "1974-08-12", "document_number": "L898902C3", "by": "cli_3",
			"at": fixedTime}}}
}

func withReview(s map[string]any) map[string]any {
	first := map[string]any{"action": "decide", "by": "cli_1", "at": fixedTime, "outcome": "rejected", "reason": "not_live"}
	last := map[string]any{"action": "decide", "by": "cli_2", "at": fixedTime, "outcome": "approved", "reason": "same_person"}
	s["review"] = map[string]any{"outcome": "approved", "reason": "same_person", "decided_at": fixedTime, "decided_by": "cli_2", "votes": []any{first, last}}
	return s
}

func TestCaseClosedByWithdrawal(t *testing.T) {
	t.Parallel()
	n := newFakeNode(t, map[string]reply{"GET " + casePath: {200, caseBody("decided")}})
	o := n.run(t, "case", "show", caseID, "--purpose", "review")
	assert.Contains(t, o.stdout, "closed without a review")
}

// What each command sends, and what it prints.
func TestCaseCommands(t *testing.T) {
	t.Parallel()
	dismissalPath := "/v1/sessions/" + sessionID + "/finding-dismissal"
	open, decided := reply{200, caseBody("open")}, reply{200, withReview(caseBody("decided"))}
	n := newFakeNode(t, map[string]reply{
		"GET /v1/cases":       {200, map[string]any{"cases": []any{caseBody("open")}, "free": 3, "mine": 1, "overdue": 2, "next": "nnn"}},
		"POST /v1/cases/next": open, "GET " + casePath: open,
		"POST " + casePath + "/claim": open, "POST " + casePath + "/release": open, "POST " + casePath + "/decision": decided,
		"POST " + casePath + "/escalate": open, "POST " + casePath + "/reopen": open, "POST " + casePath + "/retake": open,
		"POST " + casePath + "/identity":   open,
		"POST " + casePath + "/assignment": open, "POST " + casePath + "/notes": open,
		"GET /v1/sessions/" + sessionID: {200, withReview(decidedSession())},

		"POST " + casePath + "/vote-withdrawal": open,
		"POST " + casePath + "/correction":      open,
		"POST " + dismissalPath:                 {200, map[string]any{"session": sessionID, "dismissed": false}},
	})
	n.save(t, "note", "He is known\n")
	n.save(t, "identity", "\ufeffAnna Eriksson\r\n1974-08-12\r\nL898902C3\r\n")
	note := " --note-file " + n.path("note")
	for _, c := range []struct {
		args, asks, body string
		says             []string
	}{
		{"case list --desk compliance --mine --limit 5", "GET /v1/cases?desk=compliance&limit=5&mine=true", "",
			[]string{caseID, "P2", "cli_1", "duplicate.face  OVERDUE", "3 free, 1 yours, 2 overdue", "--cursor nnn"}},
		{"case next --desk review", "POST /v1/cases/next?desk=review", "",
			[]string{caseID + ": open", "two people must agree; one has voted", "claimed        by cli_1 until 2026"}},
		{"case show " + caseID + " --purpose review", "GET " + casePath, "", []string{sessionID, "escalate", "Twins  [2J"}},
		{"case claim " + caseID, "POST " + casePath + "/claim", "", []string{caseID}},
		{"case release " + caseID, "POST " + casePath + "/release", "", []string{caseID}},
		{"case decide " + caseID + " --outcome approved --reason same_person" + note, "POST " + casePath + "/decision",
			`{"note":"He is known","outcome":"approved","reason":"same_person"}`, []string{"APPROVED by cli_2 (same_person)"}},
		{"case escalate " + caseID + note, "POST " + casePath + "/escalate", `{"note":"He is known"}`, []string{caseID}},
		{"case identify " + caseID + " --identity-file " + n.path("identity"), "POST " + casePath + "/identity",
			`{"birth_date":"1974-08-12","document_number":"L898902C3","name":"Anna Eriksson"}`,
			[]string{"by cli_3: Anna Eriksson, born 1974-08-12, document L898902C3"}},
		{"case assign " + caseID + " --to usr_1", "POST " + casePath + "/assignment", `{"assignee":"usr_1"}`, []string{caseID}},
		{"case assign " + caseID + " --to nobody", "POST " + casePath + "/assignment", `{}`, []string{caseID}},
		{"case note " + caseID + note, "POST " + casePath + "/notes", `{"note":"He is known"}`, []string{caseID}},
		{"case reopen " + caseID, "POST " + casePath + "/reopen", `{}`, []string{caseID}},
		{"case correct " + caseID + note, "POST " + casePath + "/correction", `{"note":"He is known"}`, []string{caseID}},
		{"case withdraw-vote " + caseID, "POST " + casePath + "/vote-withdrawal", "", []string{caseID}},
		{"case decide " + caseID + " --outcome approved --reason confirmed --earlier-holder impostor", "POST " + casePath + "/decision",
			`{"earlier_holder":"impostor","outcome":"approved","reason":"confirmed"}`, []string{caseID}},
		{"case dismiss-finding " + sessionID + " --reason-file " + n.path("note"), "POST " + dismissalPath, `{"reason":"He is known"}`,
			[]string{"until a second member of compliance"}},
		{"case dismiss-finding " + sessionID + " --withdraw", "POST " + dismissalPath, `{"withdraw":true}`, []string{sessionID + " stands."}},
		{"case retake " + caseID + " selfie document_front", "POST " + casePath + "/retake",
			`{"pictures":[{"reason":"retake","slot":"selfie"},{"reason":"retake","slot":"document_front"}]}`, []string{caseID}},
		{"session get " + sessionID, "GET /v1/sessions/" + sessionID, "",
			[]string{"Review: APPROVED by cli_2 (same_person)", "earlier vote   2026-11-24 09:00:00 UTC by cli_1: rejected (not_live)", "Decision: REVIEW"}},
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
		"case list --desk front": "--desk", "case next x": "no arguments", "case show " + caseID: "--purpose",
		"case claim": "CASE", "case decide " + caseID: "--outcome",
		"case decide " + caseID + " --outcome approved --reason because": "--reason", "case retake " + caseID: "SLOT",
		"case retake " + caseID + " face":                 "face",
		"case retake " + caseID + " selfie --reason ugly": "ugly", "case identify " + caseID: "--identity-file",

		"case dismiss-finding " + sessionID: "--reason-file",
		"case decide " + caseID + " --outcome approved --reason confirmed --earlier-holder twin": "twin",
	} {
		o := n.run(t, words(args)...)
		if o.code != 2 {
			t.Errorf("%s: exit code %d", args, o.code)
		}
		o.assertErrorLine(t, says)
	}
}
