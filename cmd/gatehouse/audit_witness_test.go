package main_test

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/mod/sumdb/tlog"

	"gatehouse/store/audit"
	"gatehouse/store/audit/trust"
	"gatehouse/store/keys"
	"gatehouse/store/testtier"
)

// testWitness cosigns, with a key that the command line has made.
type testWitness struct {
	*auditor
	key, out, vkey string
}

func newTestWitness(t *testing.T, policy string) *testWitness {
	t.Helper()
	a := newAuditor(t, policy)
	w := &testWitness{a, filepath.Join(a.dir, "key"), filepath.Join(a.dir, "out"), ""}
	mustRun(t, "audit", "keygen", "--witness", "auditor.example/1", "--out", w.key)
	w.vkey = strings.TrimSpace(string(readFile(t, w.key+".pub")))
	return w
}

// cosign cosigns a bundle or checkpoint, after removing its previous output.
func (w *testWitness) cosign(t *testing.T, b []byte, flags ...string) commandResult {
	t.Helper()
	os.Remove(w.out)
	os.Remove(w.out + ".system")
	file := w.save(t, filepath.Join(w.dir, "seen"), b)
	return gatehouse(t, append([]string{"audit", "witness", file, "--key", w.key, "--trust", w.policy, "--state", w.state, "--out", w.out, "--json"},
		flags...)...)
}

// requireCosigned checks that a head of this size was cosigned, and that the state has it.
func (w *testWitness) requireCosigned(t *testing.T, origin string, size int64, o commandResult) {
	t.Helper()
	require.Zero(t, o.code, "exit code: %+v", o)
	require.Empty(t, o.stderr, "stderr")
	signed := readFile(t, w.out)
	c, err := audit.ParseCheckpoint(signed)
	require.NoError(t, err)
	require.Equal(t, origin, c.Origin, "Origin")
	require.Equal(t, size, c.Size, "Size")
	_, err = trust.VerifyCosignature(w.vkey, signed)
	assert.NoError(t, err)
	m, err := trust.ReadState(w.state)
	require.NoError(t, err)
	last, ok := m.LastHead(origin)
	require.True(t, ok, "the state has %+v: LastHead", last)
	assert.Equal(t, size, last.Size, "the state has %+v: last.Size", last)
	assert.Equal(t, c.Root, last.Root, "the state has %+v: last.Root", last)
}

// requireRefused checks that nothing was cosigned and the state is unchanged.
func (w *testWitness) requireRefused(t *testing.T, code int, b []byte, flags ...string) {
	t.Helper()
	before, _ := os.ReadFile(w.state)
	o := w.cosign(t, b, flags...)
	v := decodeOne[verdict](t, o.stdout)
	assert.Equal(t, code, o.code, "exit code %d instead of %d: exit code: %s, %s", o.code, code, o.stdout, o.stderr)
	assert.Equal(t, code, v.Code, "exit code %d instead of %d: Code", o.code, code)
	require.NotNil(t, v.Finding, "exit code %d instead of %d: Finding", o.code, code)
	assert.NotEmpty(t, v.Finding.Meaning, "exit code %d instead of %d: Finding.Meaning", o.code, code)
	for _, file := range []string{w.out, w.out + ".system"} {
		if _, err := os.Lstat(file); err == nil {
			t.Errorf("%s was written", file)
		}
	}
	if after, _ := os.ReadFile(w.state); !bytes.Equal(before, after) {
		t.Error("the state was changed")
	}
	if code == 31 {
		if o := gatehouse(t, "audit", "fork", v.File, "--trust", w.policy); o.code != 0 {
			t.Errorf("the evidence does not convince: %+v", o)
		}
		os.Remove(v.File)
	}
}

func TestWitness(t *testing.T) {
	t.Parallel()
	l := newForger(t)
	b := l.bank
	w := newTestWitness(t, b.policy())
	// Its own policy may ask for its own signature, which nobody has yet.
	w.save(t, w.policy, []byte(b.policy("witness me "+w.vkey, "quorum me")))
	second := b.write(b.forge(12, 29))

	w.requireRefused(t, 30, second)
	w.requireCosigned(t, b.log.origin, 12, w.cosign(t, l.firstBundle))
	c, err := audit.ParseCheckpoint(readFile(t, w.out+".system"))
	require.NoError(t, err)
	assert.Equal(t, b.system.origin, c.Origin, "Origin")
	w.requireCosigned(t, b.log.origin, 12, w.cosign(t, l.firstBundle)) // once more, as a copy got lost
	// The state is saved before a signature is released. A signature that could not be written can be
	// requested again, but none for a different checkpoint of that size.
	out := w.out
	w.out = filepath.Join(w.dir, "missing", "out")
	w.cosign(t, second).assertProblem(t, 1, "", "cannot be written")
	w.out = out
	w.requireRefused(t, 31, l.divergedBundle(l.editLeaf(20, changeActor)))
	w.requireRefused(t, 30, l.firstBundle)
	w.requireCosigned(t, b.log.origin, 29, w.cosign(t, second))

	w.requireRefused(t, 31, func() []byte {
		past := b.rewritten(l.editLeaf(5, changeActor))
		return past.write(past.forge(29, 45))
	}())
	w.requireRefused(t, 40, func() []byte {
		f := b.forge(29, 45)
		f.leaves = f.leaves[1:]
		return b.write(f)
	}())
	w.requireRefused(t, 70, b.write(b.forge(29, 45)), "--nonce", nonce)

	// Bare checkpoints.
	w.requireCosigned(t, b.log.origin, 29, w.cosign(t, b.checkpoint(b.log, 29)))
	if _, err := os.Lstat(w.out + ".system"); err == nil {
		t.Error("the system's head was not given")
	}
	w.requireRefused(t, 30, b.checkpoint(b.log, 45))
	w.requireRefused(t, 30, b.checkpoint(b.log, 45), "--first-use")
	w.requireRefused(t, 30, b.checkpoint(b.log, 12))
	w.requireRefused(t, 31, b.head(b.log.origin, 29, tlog.Hash{1}))
	w.requireRefused(t, 21, newBank(t, newKeys(t), 29, 29).checkpoint(b.log, 29))
	altered := b.checkpoint(b.log, 29)
	if at := len(altered) - 6; altered[at] == 'A' { // still base64
		altered[at] = 'B'
	} else {
		altered[at] = 'A'
	}
	w.requireRefused(t, 20, altered)
	w.requireRefused(t, 10, []byte("neither\n"))

	fresh := newTestWitness(t, b.policy())
	fresh.requireRefused(t, 30, b.checkpoint(b.log, 29))
	fresh.requireCosigned(t, b.log.origin, 29, fresh.cosign(t, b.checkpoint(b.log, 29), "--first-use"))
	fresh.requireCosigned(t, b.log.origin, 45, fresh.cosign(t, b.write(b.forge(29, 45)), "--first-use")) // of the system's log
	human := gatehouse(t, "audit", "witness", filepath.Join(fresh.dir, "seen"), "--key", fresh.key, "--trust", fresh.policy,
		"--state", fresh.state, "--out", fresh.out)
	assert.Zero(t, human.code, "exit code: %+v", human)
	assert.Contains(t, human.stdout, "Cosigned: "+b.log.origin+" at size 45")
	assert.NotContains(t, human.stdout, "PRIVATE")
}

func TestWitnessRefuses(t *testing.T) {
	t.Parallel()
	l := newForger(t)
	w := newTestWitness(t, l.bank.policy())
	file := w.save(t, filepath.Join(w.dir, "bundle"), l.firstBundle)
	complete := []string{"--key", w.key, "--trust", w.policy, "--state", w.state, "--out", w.out}
	for i := 0; i < len(complete); i += 2 {
		args := append([]string{"audit", "witness", file, "--json"}, complete[:i]...)
		gatehouse(t, append(args, complete[i+2:]...)...).assertProblem(t, 2, "", complete[i])
	}
	require.NoError(t, os.Chmod(w.key, 0o640))
	w.cosign(t, l.firstBundle).assertProblem(t, 3, w.key, "chmod 600")
	secret := l.disclosureKey("mine")[0]
	w.key = secret
	o := w.cosign(t, l.firstBundle)
	o.assertProblem(t, 3, secret, "not the key of a witness")
	if strings.Contains(o.stdout+o.stderr, strings.TrimSpace(string(readFile(t, secret)))) {
		t.Error("the key is shown")
	}
}

func TestKeygen(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for kind, flags := range map[string][]string{"witness": {"--witness", "auditor.example"}, "disclosure": {"--disclosure"}} {
		file := filepath.Join(dir, kind)
		args := append([]string{"audit", "keygen", "--out", file, "--json"}, flags...)
		out := mustRun(t, args...)
		made := decodeOne[struct {
			File       string
			PublicFile string `json:"public_file"`
			Public     string
			PolicyLine string `json:"policy_line"`
		}](t, out)
		secret := readFile(t, file)
		st, err := os.Stat(file)
		require.NoError(t, err, kind)
		assert.EqualValues(t, 0o600, st.Mode().Perm(), "%s: Perm", kind)
		assert.Equal(t, file, made.File, "%s: made.File", kind)
		assert.Equal(t, file+".pub", made.PublicFile, "%s: made.PublicFile", kind)
		assert.Equal(t, made.Public+"\n", string(readFile(t, file+".pub")), "%s: readFile", kind)
		assert.Equal(t, kind == "disclosure", made.PolicyLine == "", "%s: made.PolicyLine == ", kind)
		assert.NotContains(t, out, strings.TrimSpace(string(secret)), kind)
		gatehouse(t, args...).assertProblem(t, 3, file+".pub", "not overwritten")
		require.NoError(t, os.Remove(file+".pub"))
		gatehouse(t, args...).assertProblem(t, 3, file, "not overwritten")
		if !bytes.Equal(readFile(t, file), secret) {
			t.Error("a key was overwritten")
		}
	}
	for _, args := range []string{"", "--out x", "--out x --witness a --disclosure", "--witness a", "--out x --witness a+b", "--disclosure --out x y"} {
		o := gatehouse(t, append([]string{"audit", "keygen"}, strings.Fields(args)...)...)
		assert.Equal(t, 2, o.code, "%s: exit code: %+v", args, o)
	}
	left, err := filepath.Glob("x*")
	require.NoError(t, err, "left behind")
	assert.Empty(t, left, "left behind: left")
}

// Evidence that proves no fork, or uses other keys, is rejected.
func TestForkIsNotTakenOnTrust(t *testing.T) {
	t.Parallel()
	l := newForger(t)
	b, past := l.bank, l.bank.rewritten(l.editLeaf(5, changeActor))
	a := newAuditor(t, b.policy())
	stranger := newBank(t, newKeys(t), 60, 60)
	later := past.log.consistency(12, 29)
	check := func(name string, code int, e *trust.Evidence, says string) {
		t.Helper()
		text, err := e.Encode()
		require.NoError(t, err)
		file := a.save(t, filepath.Join(a.dir, "evidence"), text)
		o := gatehouse(t, "audit", "fork", file, "--trust", a.policy, "--json")
		if code == 0 {
			assert.Zero(t, o.code, "%s: exit code: %+v", name, o)
			return
		}
		o.assertProblem(t, code, "", says)
	}
	check("one size, two roots", 0, trust.NewEvidence(b.checkpoint(b.log, 29), past.checkpoint(past.log, 29), tlog.Hash{}, nil), "")
	check("a larger tree that begins otherwise", 0, trust.NewEvidence(b.checkpoint(b.log, 12), past.checkpoint(past.log, 29), past.log.root(12), later), "")
	check("the same head twice", 1, trust.NewEvidence(b.checkpoint(b.log, 29), b.checkpoint(b.log, 29), tlog.Hash{}, nil), "same tree")
	check("a tree that goes on", 1, trust.NewEvidence(b.checkpoint(b.log, 12), b.checkpoint(b.log, 29), b.log.root(12), b.log.consistency(12, 29)),
		"begins with")
	check("a proof that does not hold", 1, trust.NewEvidence(b.checkpoint(b.log, 12), b.checkpoint(b.log, 29), past.log.root(12), later), "not proved")
	check("one head by another cluster", 1, trust.NewEvidence(b.checkpoint(b.log, 29), stranger.checkpoint(past.log, 29), tlog.Hash{}, nil), "trusted key")
	file := a.save(t, filepath.Join(a.dir, "evidence"), []byte("{}"))
	gatehouse(t, "audit", "fork", file, "--trust", a.policy, "--json").assertProblem(t, 3, file, "not evidence")
	gatehouse(t, "audit", "fork", file, "--json").assertProblem(t, 2, "", "--trust FILE")
	gatehouse(t, "audit", "fork", "--trust", a.policy, "--json").assertProblem(t, 2, "", "EVIDENCE")
}

// A bank forges with the key that lies in its own data directory, and with the
// bundle that its own node wrote.
func TestForgedFromTheDataDirectory(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	s := startNode(t)
	s.createClient(t, "audit", "auditor")
	bundle := filepath.Join(s.dir, "bundle.ekab")
	a := newAuditor(t, s.runAs(t, "audit", "audit", "trust").stdout)
	o := s.runAs(t, "audit", "audit", "export", "--out", bundle)
	require.Zero(t, o.code, "exit code: %+v", o)
	honest := readFile(t, bundle)
	a.requireValid(t, honest)
	s.stop(t)

	all := unpackTar(t, honest)
	var m map[string]any
	d := json.NewDecoder(bytes.NewReader(all[0].body))
	d.UseNumber()
	require.NoError(t, d.Decode(&m))
	origin := m["origin"].(string)
	k, err := keys.Open(s.Data, m["cluster"].(string))
	if err == nil {
		err = k.UnsealFile()
	}
	require.NoError(t, err)
	b := &bank{t: t, keys: k}
	forged := func(change func(leaves *memoryLog, all []tarFile)) []byte {
		t.Helper()
		changed := unpackTar(t, honest)[2:]
		h := &memoryLog{t: t, origin: origin}
		entries := fileContent(t, changed, "entries/000000000000.jsonl")
		for line := range bytes.Lines(*entries) {
			h.add(bytes.TrimSuffix(bytes.Replace(line, []byte(`"result":"ok"`), []byte(`"result":"denied"`), 1), []byte("\n")))
		}
		*entries = append(bytes.Join(h.leaves, []byte("\n")), '\n')
		change(h, changed)
		return packTar(t, b.manifest(origin, m, changed, nil))
	}
	state := a.state
	a.state = ""
	a.requireInvalid(t, badCase{code: 41, bundle: forged(func(*memoryLog, []tarFile) {})})
	signAgain := func(h *memoryLog, all []tarFile) { *fileContent(t, all, "checkpoint-end") = b.checkpoint(h, h.size()) }
	a.requireInvalid(t, badCase{code: 31, bundle: forged(signAgain)}) // the anchor is of the other tree
	a.state = state
	a.requireInvalid(t, badCase{code: 31, fork: true, bundle: forged(signAgain)})
}
