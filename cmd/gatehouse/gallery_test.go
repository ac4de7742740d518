package main_test

import (
	"encoding/json"
	"maps"
	"mime"
	"mime/multipart"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/testtier"
)

const entryID = "blk_06c2t0e6o1qk5f3b2a1s9d8f7g"

func matchesBody(outcome string, candidates ...any) map[string]any {
	return map[string]any{"outcome": outcome, "compared": 12345, "other_models": 0, "engine": "exact", "threshold": 0.51234,
		"threshold_fmr": 8.1e-7, "fpir": 0.01,
		"beyond_calibration": false, "candidates": slices.Concat([]any{}, candidates)}
}

func faceSearchBody() map[string]any {
	subjects := matchesBody("found", map[string]any{"session": sessionID, "subject": subjectID, "similarity": 0.98765, "fmr": 1e-9, "fpir": 1.2e-5})
	subjects["engine"], subjects["recall"], subjects["beyond_calibration"] = "graph", 0.9987, true
	blocklist := matchesBody("unknown")
	blocklist["compared"], blocklist["other_models"] = 1, 2
	return map[string]any{"model": "space", "subjects": subjects, "blocklist": blocklist}
}

func galleryReply(task map[string]any) map[string]any {
	list := map[string]any{"templates": 12345, "other_models": 3, "removed": 2, "segments": 1, "bytes": 3 << 20,
		"locked": true, "kernel": "avx2", "threshold": 0.51234}
	subjects := maps.Clone(list)
	subjects["graph"] = map[string]any{"templates": 12000, "bytes": 1 << 20, "recall": 0.9987}
	g := map[string]any{"model": "space", "subjects": subjects, "blocklist": list, "snapshot_index": 77}
	if task != nil {
		g["task"] = task
	}
	return g
}

func entryReply() map[string]any {
	return map[string]any{"id": entryID, "session": sessionID, "created_at": fixedTime, "created_by": "cli_1"}
}

// form returns the parts of the sent form by name.
func (s recordedRequest) form(t *testing.T) map[string]string {
	t.Helper()
	_, params, err := mime.ParseMediaType(s.header.Get("Content-Type"))
	require.NoError(t, err)
	f, err := multipart.NewReader(strings.NewReader(s.body), params["boundary"]).ReadForm(64 << 20)
	require.NoError(t, err)
	all := map[string]string{}
	for name, v := range f.Value {
		all[name] = strings.Join(v, "|")
	}
	for name, v := range f.File {
		all[name] = v[0].Header.Get("Content-Type")
	}
	return all
}

// What each command sends, and what it prints.
func TestGalleryCommands(t *testing.T) {
	t.Parallel()
	entry := entryReply()
	entry["reason"] = "forged\npassport \x1b[2J"
	n := newFakeNode(t, map[string]reply{
		"POST /v1/faces/search":    {200, faceSearchBody()},
		"GET /v1/gallery":          {200, galleryReply(map[string]any{"name": "graph", "busy": true, "done": 3, "of": 9})},
		"POST /v1/gallery/rebuild": {202, galleryReply(map[string]any{"name": "rebuild", "busy": false, "done": 9, "of": 9})},
		"POST /v1/gallery/verify":  {200, map[string]any{"ok": true, "templates": 12345, "other_models": 3, "missing": 0, "different": 0, "extra": 0}},
		"POST /v1/blocklist":       {201, entryReply()}, "GET /v1/blocklist": {200,
			map[string]any{"entries": []any{entryReply(), map[string]any{"id": "blk_2", "created_at": fixedTime, "created_by": "cli_1"}}, "next": "nnn"}},
		"GET /v1/blocklist/" + entryID:    {200, entry},
		"DELETE /v1/blocklist/" + entryID: {200, map[string]any{"id": entryID, "removed_at": fixedTime, "pending": []string{"backups"}}},
	})
	n.save(t, "reason", "forged passport\r\n")
	for _, c := range []struct {
		args, asks string
		form       map[string]string
		body       string
		says       []string
	}{
		{"gallery search " + obama + " --purpose review", "POST /v1/faces/search",
			map[string]string{"face": "image/jpeg", "k": "5", "fpir": "0.01", "list": "both", "engine": "exact"}, "",
			[]string{"Subjects: FOUND, among 12345 faces", "0.5123 (FMR 8.1e-07, FPIR 0.01), beyond the calibrated range",
				"graph, recall 0.9987 (approximate", sessionID, subjectID, "similarity 0.9877", "FMR ≤ 1.0e-09", "FPIR ≤ 1.2e-05",
				"Blocklist: unknown, among 1 face; 2 of other models were not compared", "Model: space"}},
		{"gallery search --session " + sessionID + " --purpose legal --k 20 --fpir 0.000001 --list subjects --engine graph", "POST /v1/faces/search",
			map[string]string{"session": sessionID, "k": "20", "fpir": "1e-06", "list": "subjects", "engine": "graph"}, "", []string{"FOUND"}},
		{"gallery stats", "GET /v1/gallery", nil, "", []string{"Galleries of space", "12345 faces, threshold 0.5123 (target FPIR 0.01), 3.0 MiB locked, avx2",
			"3 faces of other models: not compared", "2 places of removed faces", "12000 faces, recall 0.9987, 1.0 MiB", "up to entry 77", "graph: 3 of 9"}},
		{"gallery rebuild", "POST /v1/gallery/rebuild", nil, `{"graph":false}`, []string{"rebuild: done"}},
		{"gallery rebuild --no-graph", "POST /v1/gallery/rebuild", nil, `{"no_graph":true}`, []string{"rebuild: done"}},
		{"gallery rebuild --graph --no-wait", "POST /v1/gallery/rebuild", nil, `{"graph":true}`, []string{"Galleries of space"}},
		{"gallery verify", "POST /v1/gallery/verify", nil, "", []string{"templates  12345", "3 belong to other models", "match the templates exactly"}},
		{"blocklist add " + obama + " --reason-file " + n.path("reason"), "POST /v1/blocklist",
			map[string]string{"face": "image/jpeg", "reason": "forged passport"}, "", []string{"Entry " + entryID}},
		{"blocklist add --session " + sessionID + " --reason-file " + n.path("reason"), "POST /v1/blocklist",
			map[string]string{"session": sessionID, "reason": "forged passport"}, "", []string{"cli_1", sessionID}},
		{"blocklist list --limit 2 --cursor ccc", "GET /v1/blocklist?cursor=ccc&limit=2", nil, "", []string{entryID, "blk_2", "a picture", "--cursor nnn"}},
		{"blocklist show " + entryID + " --purpose audit", "GET /v1/blocklist/" + entryID, nil, "",
			[]string{"forged passport  [2J", sessionID, "2026-11-24 09:00:00 UTC"}},
		{"blocklist remove " + entryID + " --reason error --yes", "DELETE /v1/blocklist/" + entryID + "?reason=error",
			nil, "", []string{"removed 2026-11-24", "backups"}},
	} {
		o := n.run(t, words(c.args)...)
		got := n.lastRequest(t)
		if o.code != 0 || o.stderr != "" || got.request != c.asks || c.body != "" && got.body != c.body || strings.Contains(o.stdout, "\x1b") {
			t.Errorf("%s: %+v, asked %s %.200s", c.args, o, got.request, got.body)
			continue
		}
		if c.form != nil {
			sent := got.form(t)
			assert.Equal(t, c.form, sent, "%s: sent %v", c.args, sent)
		}
		for _, w := range c.says {
			if !strings.Contains(o.stdout, w) {
				t.Errorf("%s lacks %q: %s", c.args, w, o.stdout)
			}
		}
		if keyed := got.header.Get("Idempotency-Key") != ""; keyed != strings.HasPrefix(got.request, "POST ") {
			t.Errorf("%s: idempotency key %q", c.args, got.header.Get("Idempotency-Key"))
		}
		if _, why, named := strings.Cut(c.args, "--purpose "); named && got.header.Get("Purpose") != words(why)[0] {
			t.Errorf("%s: purpose %q", c.args, got.header.Get("Purpose"))
		}
		json := n.run(t, append(words(c.args), "--json")...)
		assert.Zero(t, json.code, "%s --json: exit code: %+v", c.args, json)
		assert.Empty(t, json.stderr, "%s --json: json.stderr", c.args)
		assert.Len(t, decodeAll[any](t, json.stdout), 1, "%s --json: decodeAll", c.args)
	}
}

func TestGalleryVerifyFinds(t *testing.T) {
	t.Parallel()
	n := newFakeNode(t, map[string]reply{"POST /v1/gallery/verify": {200,
		map[string]any{"ok": false, "templates": 5, "other_models": 0, "missing": 1, "different": 2, "extra": 3, "first": sessionID}}})
	o := n.run(t, "gallery", "verify")
	assert.Equal(t, 12, o.code, "exit code: %+v", o)
	for _, w := range []string{"1 are missing, 2 are different, 3 should not be there", sessionID, "gatehouse gallery rebuild"} {
		if !strings.Contains(o.stdout, w) {
			t.Errorf("lacks %q: %s", w, o.stdout)
		}
	}
	o = n.run(t, "gallery", "verify", "--json")
	assert.Equal(t, 12, o.code, "exit code: %+v", o)
	assert.False(t, decodeOne[struct{ OK bool }](t, o.stdout).OK, "decodeOne.OK")
}

// The command waits for a rebuild and prints its progress.
func TestGalleryRebuildWaits(t *testing.T) {
	t.Parallel()
	stages := []map[string]any{
		{"name": "rebuild", "busy": true, "done": 0, "of": 200}, {"name": "rebuild", "busy": true, "done": 100, "of": 200},
		{"name": "rebuild", "busy": true, "done": 101, "of": 200}}
	for _, c := range []struct {
		name string
		last map[string]any
		code int
		says string
	}{
		{"done", map[string]any{"name": "rebuild", "busy": false, "done": 200, "of": 200}, 0, ""},
		{"failed", map[string]any{"name": "rebuild", "busy": false, "done": 101, "of": 200, "error": "a template is damaged"}, 1, "a template is damaged"},
		{"restarted", nil, 1, "restarted"},
	} {
		n := newFakeNode(t, nil)
		asked := 0
		n.Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			task := c.last
			if asked < len(stages) {
				task = stages[asked]
			}
			asked++
			w.Header().Set("Content-Type", "application/json")
			assert.NoError(t, json.NewEncoder(w).Encode(galleryReply(task)))
		})
		o := n.run(t, "gallery", "rebuild")
		assert.Equal(t, c.code, o.code, "%s: exit code: %+v", c.name, o)
		assert.Contains(t, o.stderr, "rebuild: 0 of 200, ", c.name)
		assert.Contains(t, o.stderr, "rebuild: 100 of 200, ", c.name)
		assert.NotContains(t, o.stderr, "101 of", c.name)
		assert.Contains(t, o.stderr, c.says, c.name)
		asked = 0
		o = n.run(t, "gallery", "rebuild", "--json")
		assert.Equal(t, c.code, o.code, "%s --json: exit code: %+v", c.name, o)
		if c.code == 0 {
			assert.Empty(t, o.stderr, "%s --json", c.name)
		}
	}
}

func TestGalleryWrongUsage(t *testing.T) {
	t.Parallel()
	n := newFakeNode(t, nil)
	n.save(t, "empty", " \n")
	n.save(t, "long", strings.Repeat("ä", 1001))
	for _, c := range []struct {
		args, says string
		code       int
	}{
		{"gallery frobnicate", "gallery search, gallery stats", 2},
		{"gallery search --purpose review", "FILE or --session", 2},
		{"gallery search x.jpg y.jpg --purpose review", "FILE or --session", 2},
		{"gallery search x.jpg --session y --purpose review", "FILE or --session", 2},
		{"gallery search " + obama, "--purpose", 2},
		{"gallery search " + obama + " --purpose curiosity", "curiosity", 2},
		{"gallery search " + obama + " --purpose review --k 0", "1 to 100", 2},
		{"gallery search " + obama + " --purpose review --k 101", "1 to 100", 2},
		{"gallery search " + obama + " --purpose review --fpir 0", "0.5", 2},
		{"gallery search " + obama + " --purpose review --fpir NaN", "NaN", 2},
		{"gallery search " + obama + " --purpose review --list staff", "staff", 2},
		{"gallery search " + obama + " --purpose review --engine gpu", "gpu", 2},
		{"gallery search missing.jpg --purpose review", "check the path", 3},
		{"gallery stats x", "no arguments", 2},
		{"gallery rebuild x", "no arguments", 2},
		{"gallery verify x", "no arguments", 2},
		{"blocklist", "blocklist add", 2},
		{"blocklist add " + obama, "--reason-file FILE", 2},
		{"blocklist add --reason-file x", "FILE or --session", 2},
		{"blocklist add " + obama + " --session x --reason-file x", "FILE or --session", 2},
		{"blocklist add " + obama + " --reason-file " + n.path("empty"), "1 to 1000 characters", 3},
		{"blocklist add " + obama + " --reason-file " + n.path("long"), "1 to 1000 characters", 3},
		{"blocklist list x", "no arguments", 2},
		{"blocklist show x", "--purpose", 2},
		{"blocklist show --purpose review", "ENTRY", 2},
		{"blocklist remove x --reason error", "--yes", 2},
		{"blocklist remove x --yes", "--reason", 2},
		{"blocklist remove x --yes --reason boredom", "--reason", 2},
	} {
		args := words(c.args)
		if len(args) > 1 {
			args = append(args, "--profile", n.path("profile.json"))
		}
		o := gatehouse(t, args...)
		assert.Equal(t, c.code, o.code, "%s: exit code: %+v", c.args, o)
		assert.Empty(t, o.stdout, "%s: stdout", c.args)
		assert.Contains(t, o.stderr, c.says, c.args)
	}
	if n.requestCount() != 0 {
		t.Errorf("the node was asked %d times", n.requestCount())
	}
}

func TestGalleryHelp(t *testing.T) {
	t.Parallel()
	overview := mustRun(t, "help", "--all")
	for _, c := range []struct {
		name string
		says []string
	}{
		{"gallery search", []string{"--session SESSION", "--k N", "--fpir RATE", "--list LIST", "--engine ENGINE",
			"--purpose WHY", "FMR", "FPIR = 1 - (1 - FMR)^N", "extrapolated", "recall", "wiped"}},
		{"gallery stats", nil},
		{"gallery rebuild", []string{"--graph", "--no-wait", "--idempotency-key KEY"}},
		{"gallery verify", []string{"12"}},
		{"blocklist add", []string{"--session SESSION", "--reason-file FILE", "blocklist.face"}},
		{"blocklist list", []string{"--cursor NEXT", "--limit N"}},
		{"blocklist show", []string{"--purpose WHY"}},
		{"blocklist remove", []string{"--reason REASON", "--yes"}},
	} {
		if !strings.Contains(overview, "\n  "+c.name+" ") {
			t.Errorf("the overview lacks %q", c.name)
		}
		page := mustRun(t, append(words(c.name), "--help")...)
		for _, w := range append(c.says, "Usage: gatehouse "+c.name+" ", "Example:\n  gatehouse "+c.name, "--profile FILE", "--json") {
			if !strings.Contains(page, w) {
				t.Errorf("%s lacks %q: %q", c.name, w, page)
			}
		}
	}
}

// A session's result shows the face search candidates.
func TestResultShowsTheSearchResult(t *testing.T) {
	t.Parallel()
	n := newFakeNode(t, map[string]reply{"GET /v1/sessions/" + sessionID +
		"/result": {200, map[string]any{"session": sessionID, "document": map[string]any{}, "face": map[string]any{}, "likeness": faceSearchBody()}}})
	o := n.run(t, "session", "result", sessionID, "--purpose", "review")
	for _, w := range []string{"Similar faces at the time of the decision:", "Subjects: FOUND, among 12345 faces", "similarity 0.9877", "Blocklist: unknown"} {
		assert.Zero(t, o.code, "lacks %q: exit code: %+v", w, o)
		assert.Contains(t, o.stdout, w, "lacks %q", w)
	}
}

// On a real node, a face is verified, found, blocked and then no longer found, and is never stored in the
// clear.
func TestGalleryOfANode(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	const why = "Kanarienvogel reichte am 3. Maerz einen falschen Pass ein"
	var c canarySet
	c.addBiometricData(t, obama2)
	c.addBiometricData(t, biden)
	c.add("reason", why, "falschen Pass")
	s := startNode(t, "--log-level", "debug", "--log-format", "json")
	s.createClient(t, "branch", "operator")
	s.createClient(t, "office", "compliance", "auditor")
	made := s.verify(t, "branch")
	type matches struct {
		Outcome    string
		Compared   int
		Candidates []struct{ Session, Entry string }
	}
	type faces struct{ Subjects, Blocklist matches }
	find := func(file string) faces {
		t.Helper()
		return runJSON[faces](t, s, "office", "gallery", "search", file, "--purpose", "compliance")
	}
	f := find(obama2)
	assert.Equal(t, "found", f.Subjects.Outcome, "Subjects.Outcome")
	require.Len(t, f.Subjects.Candidates, 1, "Subjects.Candidates")
	assert.Equal(t, made.ID, f.Subjects.Candidates[0].Session, "Subjects.Candidates[0].Session")
	f = find(biden)
	assert.Equal(t, "unknown", f.Subjects.Outcome, "Subjects.Outcome")
	assert.Empty(t, f.Subjects.Candidates, "Subjects.Candidates")
	type entry struct{ ID, Session, Reason string }
	reason := s.secretFile(t, "reason", why+"\n")
	pictured := runJSON[entry](t, s, "office", "blocklist", "add", biden, "--reason-file", reason)
	decided := runJSON[entry](t, s, "office", "blocklist", "add", "--session", made.ID, "--reason-file", reason)
	assert.Equal(t, made.ID, decided.Session, "decided.Session")
	assert.Empty(t, pictured.Session, "pictured.Session")
	f = find(biden)
	assert.Equal(t, "found", f.Blocklist.Outcome, "Blocklist.Outcome")
	assert.Equal(t, pictured.ID, f.Blocklist.Candidates[0].Entry, "Blocklist.Candidates[0].Entry")
	e := runJSON[entry](t, s, "office", "blocklist", "show", pictured.ID, "--purpose", "review")
	assert.Equal(t, why, e.Reason, "Reason")
	human := s.runAs(t, "office", "blocklist", "list")
	assert.Zero(t, human.code, "exit code: %+v", human)
	assert.Contains(t, human.stdout, pictured.ID)
	assert.NotContains(t, human.stdout, "Pass")
	runJSON[any](t, s, "office", "blocklist", "remove", pictured.ID, "--reason", "error", "--yes")
	f = find(biden)
	assert.Equal(t, "unknown", f.Blocklist.Outcome, "Blocklist.Outcome")
	assert.Equal(t, 1, f.Blocklist.Compared, "Blocklist.Compared")
	o := s.runAs(t, "office", "gallery", "rebuild", "--graph")
	assert.Zero(t, o.code, "exit code: %+v", o)
	assert.Contains(t, o.stdout, "graph: done")
	o = s.runAs(t, "office", "gallery", "rebuild")
	assert.Zero(t, o.code, "exit code: %+v", o)
	assert.Contains(t, o.stdout, "rebuild: done")
	v := runJSON[struct {
		OK        bool
		Templates int
	}](t, s, "office", "gallery", "verify")
	assert.True(t, v.OK, "OK")
	assert.Equal(t, 2, v.Templates, "Templates")
	wrong := s.runAs(t, "office", "blocklist", "add", s.secretFile(t, "note.jpg", "\xff\xd8\xff"+why), "--reason-file", reason, "--json")
	assert.Equal(t, 3, wrong.code, "exit code: %+v", wrong)
	log := s.runAs(t, "office", "audit", "tail", "--from", "0", "--json")
	for _, action := range []string{"face.search", "blocklist.add", "blocklist.remove", "access.template", "gallery.rebuild", "gallery.verify"} {
		if !strings.Contains(log.stdout, `"`+action+`"`) {
			t.Errorf("the log has no %s", action)
		}
	}
	_, metrics := s.get(t, "/metrics", s.key(t, "admin"))
	if !strings.Contains(metrics, "gatehouse_gallery_templates 2\n") {
		t.Error("the metrics do not count the templates")
	}
	s.stop(t)
	_, err := os.Stat(filepath.Join(s.Data, "gallery"))
	assert.NoError(t, err)
	found := c.findIn(t, s.Data, 10)
	for where, text := range map[string]string{"the log": s.log.String(), "the audit log": log.stdout, "the metrics": metrics,
		"a problem": wrong.stdout + wrong.stderr} {
		found = append(found, c.find(where, []byte(text))...)
	}
	for _, f := range found {
		t.Errorf("personal data in plain text: %v", f)
	}
}
