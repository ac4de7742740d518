package main_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/testtier"
)

// A year of an auditor with a real node, by the command line alone: bundles that
// continue each other, a nonce, a witness whose signature comes back, a person who
// is erased, a key that is replaced, and what the bank discloses.
func TestAuditorsYear(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	s := startNode(t)
	s.createClient(t, "branch", "operator")
	s.createClient(t, "audit", "auditor", "compliance")
	dir := t.TempDir()
	at := func(name string) string { return filepath.Join(dir, name) }
	ok := func(o commandResult) string {
		t.Helper()
		require.Zero(t, o.code, "exit code: %+v", o)
		return o.stdout
	}
	policy := ok(s.runAs(t, "audit", "audit", "trust"))
	write := func(name, text string) string {
		t.Helper()
		require.NoError(t, os.WriteFile(at(name), []byte(text), 0o600))
		return at(name)
	}
	write("policy", policy)
	export := func(name string, flags ...string) string {
		t.Helper()
		ok(s.runAs(t, "audit", append([]string{"audit", "export", "--out", at(name)}, flags...)...))
		return at(name)
	}
	verify := func(code int, bundle string, flags ...string) verdict {
		t.Helper()
		o := gatehouse(t, append([]string{"audit", "verify", bundle, "--json"}, flags...)...)
		if o.code != code {
			t.Fatalf("%s: exit code %d instead of %d: %s%s", bundle, o.code, code, o.stdout, o.stderr)
		}
		return decodeOne[verdict](t, o.stdout)
	}
	trusting := []string{"--trust", at("policy"), "--state", at("state")}

	// The first bundle, with a nonce.
	person := write("person", "customer 1\n")
	v := s.verify(t, "branch", "--subject-ref-file", person)
	first := export("first.ekab", "--nonce", "2026-q1-nonce")
	got := verify(0, first, append(trusting, "--nonce", "2026-q1-nonce")...)
	assert.Zero(t, got.From, "From")
	assert.Equal(t, got.To, got.Leaves, "Leaves")
	assert.GreaterOrEqual(t, got.To, int64(10), "To")
	if out := mustRun(t, "audit", "verify", first, "--trust", at("policy")); strings.Contains(out, "your state file") {
		t.Errorf("without --state: %s", out)
	}
	verify(70, first, "--trust", at("policy"), "--nonce", "2026-q2-nonce")
	verify(30, first, trusting...) // already verified
	again := export("again.ekab", "--to", fmt.Sprint(got.To), "--nonce", "2026-q1-nonce")
	a, b := unpackTar(t, readFile(t, first)), unpackTar(t, readFile(t, again))
	for i, m := range a { // all but the signature, which has a time
		if m.name != "bundle.sig" && (i >= len(b) || b[i].name != m.name || !bytes.Equal(b[i].body, m.body)) {
			t.Errorf("the same range gives another %s", m.name)
		}
	}

	// A witness.
	ok(gatehouse(t, "audit", "keygen", "--witness", "auditor.example", "--out", at("witness")))
	vkey := strings.TrimSpace(string(readFile(t, at("witness.pub"))))
	write("quorum", strings.Replace(policy, "quorum none\n", "witness auditor "+vkey+"\nquorum auditor\n", 1))
	verify(22, again, "--trust", at("quorum"))
	ok(gatehouse(t, "audit", "witness", first, "--key", at("witness"), "--trust", at("policy"), "--state", at("witness.state"), "--out", at("cosigned")))
	for _, read := range []string{"witness", "policy", "witness.state", "first.ekab"} { // input files are never overwritten
		held := readFile(t, at(read))
		o := gatehouse(t, "audit", "witness", first, "--key", at("witness"), "--trust", at("policy"), "--state", at("witness.state"), "--out", at(read))
		assert.NotZero(t, o.code, "--out %s: exit code: %+v", read, o)
		assert.Contains(t, o.stderr, "overwrite", "--out %s", read)
		assert.Equal(t, held, readFile(t, at(read)), "--out %s: readFile", read)
	}
	if o := gatehouse(t, "audit", "witness", at("cosigned"), "--key", at("witness"), "--trust", at("policy"),
		"--state", at("witness.state"), "--out", at("twice"), "--nonce", "2026-q1-nonce"); o.code != 2 {
		t.Errorf("a nonce for a checkpoint: %+v", o)
	}
	if o := gatehouse(t, "audit", "verify", first, "--trust", at("policy"), "--models", "x"); o.code != 2 {
		t.Errorf("models for a bundle: %+v", o)
	}
	ok(s.runAs(t, "audit", "audit", "cosign", at("cosigned"), "--witness", at("witness.pub")))
	ok(s.runAs(t, "admin", "audit", "cosign", at("cosigned.system"), "--witness", at("witness.pub")))
	o := s.runAs(t, "audit", "audit", "cosign", at("cosigned"), "--witness", at("witness.pub"))
	assert.Equal(t, 3, o.code, "the same again: exit code: %+v", o)
	assert.Contains(t, o.stderr, "exists", "the same again")
	verify(0, export("cosigned.ekab", "--to", fmt.Sprint(got.To)), "--trust", at("quorum"))

	// A person is erased. Earlier exports still verify.
	ok(gatehouse(t, "audit", "keygen", "--disclosure", "--out", at("reader")))
	before := export("before.ekab", "--disclose-to", at("reader.pub"), "--purpose", "audit")
	opened := verify(0, before, "--trust", at("policy"), "--secret", at("reader"), "--disclosed", at("opened"))
	text := string(readFile(t, at("opened")))
	assert.NotZero(t, opened.Disclosed, "%d disclosed: opened.Disclosed", opened.Disclosed)
	assert.Contains(t, text, `"surname"`, "%d disclosed", opened.Disclosed)
	assert.Equal(t, opened.Disclosed, strings.Count(text, "\n"), "%d disclosed: count of \\n", opened.Disclosed)
	found := func(flags ...string) int {
		t.Helper()
		return len(runJSON[struct{ Events []any }](t, s, "audit", append([]string{"audit", "search"}, flags...)...).Events)
	}
	assert.NotZero(t, found("--reference", "customer 1"), "the search finds another number of events: found")
	assert.GreaterOrEqual(t, found("--session", v.ID), 8, "the search finds another number of events: found")
	assert.Equal(t, 1, found("--action", "session.create", "--session", v.ID), "the search finds another number of events: found")
	assert.Zero(t, found("--reference", "customer 2"), "the search finds another number of events: found")
	ok(s.runAs(t, "audit", "subject", "erase", v.Subject, "--yes", "--reason", "subject_request"))
	after := export("after.ekab", "--disclose-to", at("reader.pub"), "--purpose", "audit")
	closed := verify(0, after, "--trust", at("policy"), "--secret", at("reader"))
	assert.Zero(t, closed.Disclosed, "after the erasure: closed.Disclosed")
	assert.EqualValues(t, 1, closed.Erasures, "after the erasure: closed.Erasures")
	verify(0, before, "--trust", at("policy"), "--secret", at("reader"))
	assert.Zero(t, found("--reference", "customer 1"), "a reference is found after its person was erased, or the log has forgotten: found")
	assert.NotZero(t, found("--subject", v.Subject), "a reference is found after its person was erased, or the log has forgotten: found")

	// A key is rotated. Pinning either key verifies.
	ok(s.runAs(t, "audit", "audit", "checkpoint", "--out", at("earlier"), "--trust", at("policy")))
	ok(s.runAs(t, "admin", "audit", "rotate-key"))
	write("new", ok(s.runAs(t, "audit", "audit", "trust")))
	second := export("second.ekab", "--from", fmt.Sprint(got.To))
	verify(0, second, "--trust", at("new"), "--first-use")
	next := verify(0, second, trusting...)
	assert.Equal(t, got.To, next.From, "next.From")
	ok(s.runAs(t, "admin", "audit", "retire-key", "--early"))
	write("retired", ok(s.runAs(t, "audit", "audit", "trust"))) // has the earlier key too, bounded
	s.stop(t)
	s.start(t)
	third := export("third.ekab", "--from", fmt.Sprint(next.To))
	verify(21, third, trusting...)
	verify(0, third, "--trust", at("retired"), "--state", at("state"))
	verify(0, first, "--trust", at("retired"))
	ok(s.runAs(t, "audit", "audit", "consistency", at("earlier"), "--trust", at("retired")))
	o = s.runAs(t, "audit", "audit", "consistency", at("earlier"))
	assert.Equal(t, 1, o.code, "a head under a key that is gone: exit code: %+v", o)
	assert.Contains(t, o.stderr, "was replaced", "a head under a key that is gone")
	ok(s.runAs(t, "audit", "audit", "prove", "3", "--trust", at("retired")))

	// Another bank's log is not this one's.
	other := startNode(t)
	other.createClient(t, "audit", "auditor")
	ok(other.runAs(t, "audit", "audit", "export", "--out", at("other.ekab")))
	verify(21, at("other.ekab"), "--trust", at("retired"))
	if o := other.runAs(t, "audit", "audit", "cosign", at("cosigned"), "--witness", at("witness.pub")); o.code != 3 {
		t.Errorf("another bank's checkpoint: %+v", o)
	}
}

// An auditor who saw the later events detects a node that was rolled back and has diverged.
func TestARewrittenLogIsFoundOut(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	s := startNode(t)
	s.createClient(t, "audit", "auditor")
	dir := t.TempDir()
	at := func(name string) string { return filepath.Join(dir, name) }
	require.NoError(t, os.WriteFile(at("policy"), []byte(s.runAs(t, "audit", "audit", "trust").stdout), 0o600))
	n := s.Node
	s.Node = nil
	require.NoError(t, n.Stop())
	require.NoError(t, os.CopyFS(at("copy"), os.DirFS(filepath.Join(s.dir, "data"))))
	s.start(t)
	for range 5 {
		s.runAs(t, "audit", "audit", "tail")
	}
	o := s.runAs(t, "audit", "audit", "export", "--out", at("a.ekab"))
	require.Zero(t, o.code, "exit code: %+v", o)
	seen := decodeOne[verdict](t, mustRun(t, "audit", "verify", at("a.ekab"), "--trust", at("policy"), "--state", at("state"), "--json"))
	n = s.Node
	s.Node = nil
	require.NoError(t, n.Stop())
	require.NoError(t, os.RemoveAll(filepath.Join(s.dir, "data")))
	require.NoError(t, restoreCopy(at("copy"), filepath.Join(s.dir, "data")))
	s.start(t)
	for range 12 {
		s.runAs(t, "audit", "audit", "tail", "--from", "0")
	}
	for _, from := range []string{fmt.Sprint(seen.To), "0"} {
		s.runAs(t, "audit", "audit", "export", "--force", "--from", from, "--out", at("b.ekab"))
		o := gatehouse(t, "audit", "verify", at("b.ekab"), "--trust", at("policy"), "--state", at("state"), "--evidence", at("fork"+from))
		switch {
		case from == "0" && o.code != 30:
			t.Errorf("the whole of another history: %+v", o)
		case from != "0" && o.code != 31:
			t.Errorf("its continuation: %+v", o)
		}
	}
	if o := gatehouse(t, "audit", "fork", at(fmt.Sprint("fork", seen.To)), "--trust", at("policy")); o.code != 0 {
		t.Errorf("the evidence does not convince: %+v", o)
	}
}

// restoreCopy puts a copy back, with the file modes that a node requires.
func restoreCopy(from, to string) error {
	if err := os.CopyFS(to, os.DirFS(from)); err != nil {
		return err
	}
	return filepath.WalkDir(to, func(path string, d os.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() {
			return os.Chmod(path, 0o700)
		}
		return os.Chmod(path, 0o600)
	})
}

func TestAuditVerifyWithoutBundle(t *testing.T) {
	t.Parallel()
	for _, args := range [][]string{{"audit", "verify"}, {"audit", "verify", "--trust", "policy"}, {"audit", "verify", "a", "b", "--trust", "policy"}} {
		o := gatehouse(t, args...)
		assert.Equal(t, 2, o.code, "%q: exit code: %+v", args, o)
		assert.Contains(t, o.stderr, "BUNDLE", "%q", args)
		assert.NotContains(t, o.stderr, "panic", "%q", args)
	}
}
