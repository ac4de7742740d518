package main_test

import (
	"bytes"
	"encoding/json"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/audit"
	"gatehouse/store/keys"
	"gatehouse/store/testtier"
)

// badCase is a tampered audit log, verified through the command line. The forger has the bank's own key
// unless the case says otherwise. These cases need more than a bundle, and are tested elsewhere:
//   - killed between propose, commit, apply and sign: TestKilledAtRandomMoments and cmd/chaos;
//   - disk full, a torn write while a segment is written: store/audit/segment, TestFaults and TestCrash
//     (dm-flakey needs a block device of its own);
//   - a follower's snapshot, two nodes that sign at a time, RecoverCluster: there is one node here;
//     the tests of audit.Signer check that it signs no second tree and no earlier epoch;
//   - tokens of a time-stamping authority, tiles over HTTP: a bundle has none;
//   - zstd bombs: a bundle is not compressed; store/audit/segment tests them for segments.
type badCase struct {
	name   string
	code   int
	leaf   int64    // named in the finding; 0 skips the check
	bundle []byte   // the bundle to verify
	before [][]byte // bundles that were verified before; nil: the log up to 12
	policy string   // empty: the bank's keys, no witness
	state  string   // "none": no --state
	flags  []string
	fork   bool // conclusive fork evidence is written
}

// forger is the fixture for the cases: a log of 60 records, and an auditor who has verified the first 12. The
// bundle to forge covers 12 to 29.
type forger struct {
	t           *testing.T
	keys        *keys.Store
	bank        *bank
	firstBundle []byte
}

func newForger(t *testing.T) *forger {
	k := newKeys(t)
	b := newBank(t, k, 60, 12, 29, 45, 60)
	return &forger{t, k, b, b.write(b.forge(0, 12))}
}

// signedBundle returns the bundle with the forger's changes and a matching, signed manifest.
func (l *forger) signedBundle(change func(*forgery)) []byte {
	l.t.Helper()
	f := l.bank.forge(12, 29)
	change(f)
	return l.bank.write(f)
}

// unsignedBundle returns the bundle with changed files, without re-signing it.
func (l *forger) unsignedBundle(change func([]tarFile) []tarFile) []byte {
	l.t.Helper()
	return packTar(l.t, change(l.bank.bundleFiles(l.bank.forge(12, 29))))
}

// divergedBundle returns a signed and anchored bundle of a log that diverges after record 12.
func (l *forger) divergedBundle(change func(*audit.Leaf) []byte) []byte {
	l.t.Helper()
	b := newBank(l.t, l.keys, 12, 12).grow(40, change, 29, 40)
	return b.write(b.forge(12, 29))
}

// editLeaf changes one record.
func (l *forger) editLeaf(seq int64, change func(*audit.Leaf)) func(*audit.Leaf) []byte {
	return func(leaf *audit.Leaf) []byte {
		if leaf.Seq == seq {
			change(leaf)
		}
		return l.bank.encode(leaf)
	}
}

// editBytes changes the bytes of one record.
func (l *forger) editBytes(seq int64, change func([]byte) []byte) func(*audit.Leaf) []byte {
	return func(leaf *audit.Leaf) []byte {
		b := l.bank.encode(leaf)
		if leaf.Seq == seq {
			b = change(b)
		}
		return b
	}
}

// fileContent returns a pointer to a bundle file's contents.
func fileContent(t testing.TB, all []tarFile, name string) *[]byte {
	t.Helper()
	i := slices.IndexFunc(all, func(s tarFile) bool { return s.name == name })
	if i < 0 {
		t.Fatalf("there is no member %s", name)
	}
	return &all[i].body
}

const entries12 = "entries/000000000012.jsonl"

// flipBit returns b with one bit flipped.
func flipBit(b []byte, at int) []byte {
	b = bytes.Clone(b)
	b[at] ^= 1
	return b
}

func TestBadCases(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	l := newForger(t)
	start := newAuditor(t, l.bank.policy())
	start.requireValid(t, l.firstBundle)
	remembered := readFile(t, start.state)
	names := map[string]bool{}
	for _, c := range slices.Concat(l.archiveCases(), l.bitFlipCases(), l.signatureCases(), l.witnessCases(), l.startCases(), l.forkCases(), l.orderCases(),
		l.alteredRecordCases(), l.timeCases(), l.disclosureCases(), l.nonceCases()) {
		if names[c.name] {
			t.Errorf("two cases are named %q", c.name)
		}
		names[c.name] = true
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			if c.policy == "" {
				c.policy = l.bank.policy()
			}
			a := newAuditor(t, c.policy)
			if c.before == nil {
				a.save(t, a.state, remembered)
			}
			for _, b := range c.before {
				a.requireValid(t, b)
			}
			if c.state == "none" {
				a.state = ""
			}
			a.requireInvalid(t, c)
		})
	}
	t.Logf("%d cases", len(names))
}

// auditor is a directory with an auditor's policy and state.
type auditor struct{ dir, policy, state string }

func newAuditor(t testing.TB, policy string) *auditor {
	t.Helper()
	dir := t.TempDir()
	a := &auditor{dir, filepath.Join(dir, "policy"), filepath.Join(dir, "state")}
	a.save(t, a.policy, []byte(policy))
	return a
}

func (a *auditor) save(t testing.TB, path string, b []byte) string {
	t.Helper()
	require.NoError(t, os.WriteFile(path, b, 0o600))
	return path
}

// verify writes a bundle to a file and verifies it.
func (a *auditor) verify(t *testing.T, b []byte, flags ...string) commandResult {
	t.Helper()
	args := []string{"audit", "verify", a.save(t, filepath.Join(a.dir, "bundle.ekab"), b), "--trust", a.policy}
	if a.state != "" {
		args = append(args, "--state", a.state)
	}
	return gatehouse(t, append(args, flags...)...)
}

// verdict is the output of --json.
type verdict struct {
	Good      bool
	Code      int
	Origin    string
	From, To  int64
	Leaves    int64
	Erasures  int64
	Disclosed int
	Notes     []string
	Next      string
	State     string
	Evidence  *json.RawMessage
	File      string `json:"evidence_file"`
	End       *checkpointJSON
	SystemEnd *checkpointJSON `json:"system_end"`
	Nonce     string
	Finding   *struct {
		Code                  int
		Step, Detail, Meaning string
		Leaf                  *int64
	}
}

type checkpointJSON struct {
	Origin      string
	Size        int64
	Keys        []string
	UnknownKeys []string `json:"unknown_keys"`
	Cosigned    []struct{ Name string }
}

func (a *auditor) requireValid(t *testing.T, b []byte, flags ...string) verdict {
	t.Helper()
	o := a.verify(t, b, append(flags, "--json")...)
	v := decodeOne[verdict](t, o.stdout)
	require.Zero(t, o.code, "exit code %d: exit code: %s, %s", o.code, o.stdout, o.stderr)
	require.Empty(t, o.stderr, "exit code %d: stderr", o.code)
	require.True(t, v.Good, "exit code %d: Good", o.code)
	require.Zero(t, v.Code, "exit code %d: Code", o.code)
	require.Nil(t, v.Finding, "exit code %d: Finding", o.code)
	require.NotNil(t, v.End, "exit code %d: End", o.code)
	require.Equal(t, a.state, v.State, "exit code %d: State", o.code)
	return v
}

// requireInvalid verifies a case's bundle, and checks that nothing of it is kept.
func (a *auditor) requireInvalid(t *testing.T, c badCase) {
	t.Helper()
	before, _ := os.ReadFile(a.state)
	o := a.verify(t, c.bundle, append(c.flags, "--json")...)
	v := decodeOne[verdict](t, o.stdout)
	require.Equal(t, c.code, o.code, "exit code %d instead of %d: exit code: %s, %s", o.code, c.code, o.stdout, o.stderr)
	require.False(t, v.Good, "exit code %d instead of %d: Good", o.code, c.code)
	require.Equal(t, c.code, v.Code, "exit code %d instead of %d: Code", o.code, c.code)
	require.NotNil(t, v.Finding, "exit code %d instead of %d: Finding", o.code, c.code)
	require.Empty(t, o.stderr, "exit code %d instead of %d: stderr", o.code, c.code)
	f := v.Finding
	assert.Equal(t, c.code, f.Code, "the verdict is not told whole: Code: %s", o.stdout)
	assert.NotEmpty(t, f.Step, "the verdict is not told whole: Step")
	assert.NotEmpty(t, f.Detail, "the verdict is not told whole: Detail")
	assert.NotEmpty(t, f.Meaning, "the verdict is not told whole: Meaning")
	assert.NotEmpty(t, v.Next, "the verdict is not told whole: Next")
	assert.Empty(t, v.State, "the verdict is not told whole: State")
	if c.leaf != 0 && (f.Leaf == nil || *f.Leaf != c.leaf) {
		t.Errorf("the finding is not about record %d: %s", c.leaf, o.stdout)
	}
	if after, _ := os.ReadFile(a.state); !bytes.Equal(before, after) {
		t.Error("the state was changed")
	}
	evidence := filepath.Join(a.dir, "bundle.ekab.fork.json")
	if !c.fork {
		_, err := os.Stat(evidence)
		assert.ErrorIs(t, err, fs.ErrNotExist, "there is evidence: %s", o.stdout)
		assert.Empty(t, v.File, "there is evidence: File")
		assert.Nil(t, v.Evidence, "there is evidence: Evidence")
		return
	}
	require.Equal(t, evidence, v.File, "no evidence was written: File: %s", o.stdout)
	require.NotNil(t, v.Evidence, "no evidence was written: Evidence")
	o = gatehouse(t, "audit", "fork", evidence, "--trust", a.policy, "--json")
	assert.Zero(t, o.code, "the evidence does not convince: exit code: %+v", o)
	assert.True(t, decodeOne[struct{ Fork bool }](t, o.stdout).Fork, "the evidence does not convince: decodeOne.Fork")
}
