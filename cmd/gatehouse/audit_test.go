package main_test

import (
	"bufio"
	"crypto/rand"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/mod/sumdb/note"
	"golang.org/x/mod/sumdb/tlog"

	"gatehouse/store/audit"
)

const logOrigin = "clu_1/ten_1/e1"

// testLog is an audit log served by a fake node.
type testLog struct {
	t      *testing.T
	leaves []string
	hashes []tlog.Hash
	key    note.Signer
	vkey   string
}

func newLog(t *testing.T, events int, mark string) *testLog {
	t.Helper()
	secret, public, err := note.GenerateKey(rand.Reader, logOrigin)
	require.NoError(t, err)
	key, err := note.NewSigner(secret)
	require.NoError(t, err)
	l := &testLog{t: t, key: key, vkey: public}
	for i := range int64(events) {
		l.add(i, mark)
	}
	return l
}

func (l *testLog) add(seq int64, mark string) {
	l.t.Helper()
	leaf := &audit.Leaf{V: audit.LeafVersion, Seq: seq, Log: logOrigin, ID: fmt.Sprintf("evt_%d", seq), TS: 1_764_000_000_000_000_000,
		TSMono: 1_764_000_000_000_000_000, Node: "nod_1",
		Actor: audit.Actor{Type: "client", ID: mark}, Action: audit.SessionCreate, Object: audit.Object{Type: "session", ID: "ses_1"}, Result: audit.OK}
	b, err := leaf.Encode()
	require.NoError(l.t, err)
	more, _, err := audit.Append(seq, b, l)
	require.NoError(l.t, err)
	l.leaves, l.hashes = append(l.leaves, string(b)), append(l.hashes, more...)
}

func (l *testLog) Hash(i int64) (tlog.Hash, error) { return l.hashes[i], nil }

func (l *testLog) size() int64 { return int64(len(l.leaves)) }

func (l *testLog) checkpoint() string {
	l.t.Helper()
	root, err := audit.Root(l.size(), l)
	require.NoError(l.t, err)
	c := audit.Checkpoint{Origin: logOrigin, Size: l.size(), Root: root}
	b, err := note.Sign(&note.Note{Text: c.Text()}, l.key)
	require.NoError(l.t, err)
	return string(b)
}

func (l *testLog) proof(seq int64) string {
	l.t.Helper()
	hashes, err := audit.InclusionProof(l.size(), seq, l)
	require.NoError(l.t, err)
	p := audit.Proof{Index: seq, Hashes: hashes, Checkpoint: []byte(l.checkpoint())}
	return string(p.Encode())
}

func proofReply(leaf, proof string) reply {
	return reply{200, map[string]any{"leaf": leaf, "proof": proof}}
}

func TestAuditProve(t *testing.T) {
	t.Parallel()
	l, other := newLog(t, 7, "cli_1"), newLog(t, 7, "cli_1")
	for _, c := range []struct {
		name  string
		proof reply
		key   string // reported by the node
		trust string // the pinned key; empty for none
		says  string // expected text if the proof fails
	}{
		{"by the node's key", proofReply(l.leaves[4], l.proof(4)), l.vkey, "", ""},
		{"by a pinned key", proofReply(l.leaves[4], l.proof(4)), other.vkey, l.vkey, ""},
		{"a changed event", proofReply(strings.Replace(l.leaves[4], "cli_1", "cli_2", 1), l.proof(4)), l.vkey, "", "proof is invalid"},
		{"a changed event, pinned key", proofReply(strings.Replace(l.leaves[4], "cli_1", "cli_2", 1), l.proof(4)), l.vkey, l.vkey, "proof is invalid"},
		{"signed by another key", proofReply(other.leaves[4], other.proof(4)), l.vkey, "", "not signed by a known key"},
		{"another key, and the node gives that", proofReply(other.leaves[4], other.proof(4)), other.vkey, l.vkey, "not signed by a known key"},
		{"another event", proofReply(l.leaves[5], l.proof(5)), l.vkey, "", "event 5"},
		{"another event's bytes", proofReply(l.leaves[5], l.proof(4)), l.vkey, "", "proof is invalid"},
		{"a proof that is none", proofReply(l.leaves[4], "proof"), l.vkey, "", "not a proof"},
		{"no key", proofReply(l.leaves[4], l.proof(4)), "key", "", "log key"},
	} {
		t.Run(c.name, func(t *testing.T) {
			n := newFakeNode(t, map[string]reply{"GET /v1/audit/proof/4": c.proof, "GET /v1/audit/key": {200, c.key + "\n"}})
			args := []string{"audit", "prove", "4"}
			if c.trust != "" {
				n.save(t, "vkey", c.trust+"\n")
				args = append(args, "--trust", n.path("vkey"))
			}
			o := n.run(t, append(args, "--json")...)
			if c.says != "" {
				o.assertProblem(t, 1, "", "not proved", c.says)
				return
			}
			p := decodeOne[struct {
				Proved       bool
				Pinned       bool `json:"key_pinned"`
				Seq, Size    int64
				Leaf, Origin string
			}](t, o.stdout)
			assert.Zero(t, o.code, "exit code")
			assert.True(t, p.Proved, "%d: Proved", o.code)
			assert.Equal(t, c.trust != "", p.Pinned, "%d: Pinned", o.code)
			assert.EqualValues(t, 4, p.Seq, "%d: Seq", o.code)
			assert.EqualValues(t, 7, p.Size, "%d: Size", o.code)
			assert.Equal(t, l.leaves[4], p.Leaf, "%d: Leaf", o.code)
			assert.Equal(t, logOrigin, p.Origin, "%d: Origin", o.code)
			human := n.run(t, args...)
			doubted := strings.Contains(human.stdout, "came from this node itself")
			assert.Zero(t, human.code, "exit code: %+v", human)
			assert.Equal(t, c.trust == "", doubted, "doubted")
			assert.Contains(t, human.stdout, "Proved: event 4")
			assert.Contains(t, human.stdout, "session.create")
		})
	}
	n := newFakeNode(t, nil)
	n.save(t, "vkey", "no key")
	n.run(t, "audit", "prove", "4", "--trust", n.path("vkey"), "--json").assertProblem(t, 3, n.path("vkey"), "no log key")
}

// replies returns a node's responses for this log, with a proof from the given size.
func (l *testLog) replies(from int64) map[string]reply {
	l.t.Helper()
	hashes := []string{}
	if from <= l.size() {
		proof, err := audit.ConsistencyProof(from, l.size(), l)
		require.NoError(l.t, err)
		for _, h := range proof {
			hashes = append(hashes, h.String())
		}
	}
	return map[string]reply{
		"GET /v1/audit/checkpoint":  {200, l.checkpoint()},
		"GET /v1/audit/key":         {200, l.vkey + "\n"},
		"GET /v1/audit/consistency": {200, map[string]any{"origin": logOrigin, "from": from, "to": l.size(), "hashes": hashes}},
	}
}

func TestAuditConsistency(t *testing.T) {
	t.Parallel()
	l := newLog(t, 5, "cli_1")
	n := newFakeNode(t, l.replies(5))
	kept := n.path("kept")
	o := n.run(t, "audit", "checkpoint", "--out", kept)
	require.Zero(t, o.code, "exit code: %+v", o)
	require.Contains(t, o.stdout, "5 events")
	b, err := os.ReadFile(kept)
	require.NoError(t, err)
	require.Equal(t, l.checkpoint(), string(b), "ReadFile")
	o = n.run(t, "audit", "checkpoint")
	assert.Equal(t, l.checkpoint(), o.stdout, "stdout")
	for seq := int64(5); seq < 12; seq++ {
		l.add(seq, "cli_1")
	}
	forked, cut, other := newLog(t, 12, "cli_2"), newLog(t, 3, "cli_1"), newLog(t, 12, "cli_1")
	for _, f := range []*testLog{forked, cut} { // by the same key
		f.key, f.vkey = l.key, l.vkey
	}
	withoutProof := l.replies(5)
	withoutProof["GET /v1/audit/consistency"] = reply{200, map[string]any{"origin": logOrigin, "from": 5, "to": 12, "hashes": []string{}}}
	for _, c := range []struct {
		name    string
		replies map[string]reply
		says    string
	}{
		{"extended", l.replies(5), ""},
		{"rewritten", forked.replies(5), "does not begin with"},
		{"cut", cut.replies(5), "was truncated"},
		{"another key", other.replies(5), "not signed by a known key"},
		{"no proof", withoutProof, "does not begin with"},
	} {
		n.replies = c.replies
		o := n.run(t, "audit", "consistency", kept, "--json")
		if c.says != "" {
			o.assertProblem(t, 1, "", "not proved", c.says)
			continue
		}
		p := decodeOne[struct {
			Consistent bool
			From, To   int64
		}](t, o.stdout)
		assert.Zero(t, o.code, "%s: exit code", c.name)
		assert.True(t, p.Consistent, "%s: Consistent", c.name)
		assert.EqualValues(t, 5, p.From, "%s: From", c.name)
		assert.EqualValues(t, 12, p.To, "%s: To", c.name)
	}
	n.replies = l.replies(5)
	n.save(t, "changed", strings.Replace(string(b), "\n5\n", "\n6\n", 1))
	n.run(t, "audit", "consistency", n.path("changed"), "--json").assertProblem(t, 1, "", "changed")
	n.save(t, "none", "checkpoint")
	n.run(t, "audit", "consistency", n.path("none"), "--json").assertProblem(t, 3, n.path("none"), "audit checkpoint --out")
}

func TestAuditTail(t *testing.T) {
	t.Parallel()
	event := func(seq int) map[string]any {
		return map[string]any{"seq": seq, "ts": "2026-11-24T09:00:00.000000000Z", "action": "session.create", "result": "ok",
			"actor": map[string]any{"type": "client", "id": "cli_1"}, "object": map[string]any{"id": "ses_\x1b[31m"}}
	}
	n := newFakeNode(t, map[string]reply{"GET /v1/audit/events": {200, map[string]any{"origin": logOrigin, "size": 3, "events": []any{event(1), event(2)}}}})
	o := n.run(t, "audit", "tail", "--from", "-2", "--log", "system")
	assert.Zero(t, o.code, "exit code: %+v", o)
	assert.Equal(t, 2, strings.Count(o.stdout, "session.create"), "count of session.create")
	assert.NotContains(t, o.stdout, "\x1b")
	assert.Equal(t, "GET /v1/audit/events?from=-2&log=system", n.lastRequest(t).request, "lastRequest.request")
	page := decodeOne[struct {
		Size   int64
		Events []jsonObject
	}](t, n.run(t, "audit", "tail", "--json").stdout)
	assert.EqualValues(t, 3, page.Size, "page.Size")
	require.Len(t, page.Events, 2, "page.Events")
	assert.Equal(t, "2", string(page.Events[1]["seq"]), "page.Events[1][seq]")
}

// --follow is ended by an interrupt, and that is no failure.
func TestAuditFollow(t *testing.T) {
	t.Parallel()
	event := map[string]any{"seq": 1, "action": "session.create"}
	n := newFakeNode(t, map[string]reply{"GET /v1/audit/events": {200, map[string]any{"origin": logOrigin, "size": 2, "events": []any{event}}}})
	cmd := command(t, "audit", "tail", "--follow", "--json", "--profile", n.path("profile.json"))
	out, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	line, err := bufio.NewReader(out).ReadString('\n')
	require.NoError(t, err)
	assert.Contains(t, line, `"seq":1`)
	require.NoError(t, cmd.Process.Signal(os.Interrupt))
	if err := cmd.Wait(); err != nil {
		t.Errorf("interrupted: %v", err)
	}
}
