package main_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/mod/sumdb/tlog"

	"gatehouse/store/audit"
	"gatehouse/store/audit/bundle"
	"gatehouse/store/disk"
)

// The forger's output is byte-identical to the product's, so each bad case differs from a good bundle only as
// intended.
func TestTheForgerKnowsTheFormat(t *testing.T) {
	t.Parallel()
	b := newBank(t, newKeys(t), 60, 12, 29, 45, 60)
	for _, r := range [][2]int64{{0, 12}, {12, 29}, {12, 33}, {0, 60}} {
		from, to := r[0], r[1]
		f := b.forge(from, to)
		e := bundle.Export{
			Origin: f.origin, From: from, To: to, Challenge: -1, Start: f.start, End: f.end, Hashes: b.log,
			Leaves: func(_ context.Context, from, to int64, do func(int64, []byte) error) error {
				for seq := from; seq < to; seq++ {
					if err := do(seq, b.log.leaves[seq]); err != nil {
						return err
					}
				}
				return nil
			},
			System: &bundle.SystemLogRange{Start: f.sysStart, End: f.sysEnd, Consistency: f.sysConsistency},
			Sign:   func(text string) ([]byte, error) { return b.sign(f.origin, text), nil },
			Now:    func() time.Time { return logStart.Add(24 * time.Hour) },
		}
		for _, line := range f.anchors {
			var a struct {
				Leaf   string
				Seq    int64
				Hashes []tlog.Hash
			}
			require.NoError(t, json.Unmarshal(line, &a))
			e.System.Anchors = append(e.System.Anchors, bundle.Anchor{Leaf: []byte(a.Leaf), Seq: a.Seq, Hashes: a.Hashes})
		}
		if f.beyond != nil {
			e.System.Beyond = b.log.consistency(to, 45)
		}
		p, err := e.Prepare(t.Context())
		require.NoError(t, err)
		var written bytes.Buffer
		require.NoError(t, p.Write(t.Context(), &written))
		if !bytes.Equal(written.Bytes(), b.write(f)) {
			t.Errorf("%d to %d: the forger's bundle differs", from, to)
		}
	}
}

// Logs of sizes with different tree shapes verify. The second bundle continues the first, and so does an
// empty one.
func TestBundlesOfAllShapes(t *testing.T) {
	t.Parallel()
	sizes := []int64{1, 2, 3, 4, 5, 7, 8, 9, 15, 16, 17, 31, 32, 33, 63, 64, 65}
	b := newBank(t, newKeys(t), 70, append(sizes, 70)...)
	for _, n := range sizes {
		t.Run(fmt.Sprint(n), func(t *testing.T) {
			t.Parallel()
			a := newAuditor(t, b.policy())
			v := a.requireValid(t, b.write(b.forge(0, n)))
			assert.Equal(t, n, v.Leaves, "Leaves")
			assert.Equal(t, n, v.To, "To")
			assert.Equal(t, n, v.End.Size, "End.Size")
			if v := a.requireValid(t, b.write(b.forge(n, n))); v.Leaves != 0 {
				t.Errorf("an empty range: %+v", v)
			}
			v = a.requireValid(t, b.write(b.forge(n, 70)))
			assert.Equal(t, n, v.From, "From")
			assert.Equal(t, 70-n, v.Leaves, "Leaves")
		})
	}
	a := newAuditor(t, b.policy())
	none := b.forge(0, 0)
	none.anchors, none.beyond, none.sysTo, none.sysEnd = nil, nil, 1, b.checkpoint(b.system, 1)
	a.requireValid(t, b.write(none))
	a.requireValid(t, b.write(b.forge(0, 70)))
}

// A log of 2^33 records: nothing is counted in 32 bits.
func TestABundleBeyond32Bits(t *testing.T) {
	t.Parallel()
	b := newBank(t, newKeys(t), 0)
	const from, to = 1 << 33, 1<<33 + 3
	before := tlog.Hash{1, 2, 3} // the hash of leaves that do not exist here
	rest := &memoryLog{t: t, origin: b.log.origin}
	for seq := int64(from); seq < to; seq++ {
		rest.add(b.encode(newLeaf(rest.origin, seq)))
	}
	root := tlog.NodeHash(before, rest.root(3))
	anchor := func(size int64, root tlog.Hash) int64 {
		seq := b.system.size()
		b.system.add(b.anchorLeaf(seq, rest.origin, size, root))
		return seq
	}
	first, last := anchor(from, before), anchor(to, root)
	f := &forgery{
		origin: rest.origin, from: from, to: to, challenge: -1, start: b.head(rest.origin, from, before), end: b.head(rest.origin, to, root),
		consistency: []tlog.Hash{rest.root(3)}, subtrees: []tlog.Hash{before}, leaves: rest.leaves,
		system: b.system.origin, sysFrom: first + 1, sysTo: last + 1, sysStart: b.checkpoint(b.system, first+1), sysEnd: b.checkpoint(b.system, last+1),
		sysConsistency: b.system.consistency(first+1, last+1), anchors: [][]byte{b.anchorLine(last, last+1)},
	}
	f.listErasures()
	a := newAuditor(t, b.policy())
	v := a.requireValid(t, b.write(f), "--first-use")
	assert.EqualValues(t, from, v.From, "From")
	assert.EqualValues(t, to, v.To, "To")
	assert.EqualValues(t, 3, v.Leaves, "Leaves")
	assert.True(t, slices.ContainsFunc(v.Notes, func(n string) bool { return strings.Contains(n, "first use") }), "want a match in Notes: %+v", v)
	f.leaves[1], f.leaves[2] = f.leaves[2], f.leaves[1]
	a.state += "2"
	a.requireInvalid(t, badCase{code: 40, leaf: from + 1, bundle: b.write(f), flags: []string{"--first-use"}})
}

// While two keys sign, pinning either one verifies. A bounded key is valid only within its bounds.
func TestBundlesOfTwoKeys(t *testing.T) {
	t.Parallel()
	k := newKeys(t)
	b := newBank(t, k, 60, 12, 29, 45, 60)
	before := b.policy()
	_, _, err := k.RotateSigningKey(logStart)
	require.NoError(t, err)
	bundle := b.write(b.forge(0, 29))
	both := strings.SplitAfter(b.policy(), "\n") // new and old of the tenant's, new and old of the system's
	fresh := both[0] + both[2] + both[4]
	for name, policy := range map[string]string{
		"the earlier key": before, "the new key": fresh, "both": b.policy(),
		"the earlier one within its bounds": strings.Replace(before, "quorum", "valid "+firstKeyID(before)+" - 30\nquorum", 1),
		"the new one within its bounds":     strings.Replace(fresh, "quorum", "valid "+firstKeyID(fresh)+" 29 -\nquorum", 1),
	} {
		a := newAuditor(t, policy)
		v := a.requireValid(t, bundle)
		assert.Len(t, v.End.Keys, strings.Count(policy, "\nlog ")/2+1, "%s: End.Keys", name)
		assert.Equal(t, 2, len(v.End.Keys)+len(v.End.UnknownKeys), "%s: length of End.Keys + length of End.UnknownKeys", name)
	}
}

func TestBundlesThatAreCosigned(t *testing.T) {
	t.Parallel()
	b := newBank(t, newKeys(t), 60, 12, 29, 45, 60)
	one, oneKey := newWitness(t, "one.example")
	two, twoKey := newWitness(t, "two.example")
	_, threeKey := newWitness(t, "three.example")
	unknown, _ := newWitness(t, "unknown.example")
	a := newAuditor(t, b.policy("witness a "+oneKey, "witness b "+twoKey, "witness c "+threeKey, "group most 2 a b c", "quorum most"))
	f := b.forge(0, 29)
	f.start, f.sysStart = f.end, f.sysEnd // are not written
	f.cosign(t, logStart.Add(time.Hour), one, unknown, two)
	v := a.requireValid(t, b.write(f))
	require.Len(t, v.End.Cosigned, 2, "End.Cosigned")
	assert.Equal(t, "a", v.End.Cosigned[0].Name, "End.Cosigned[0].Name")
	assert.Len(t, v.SystemEnd.Cosigned, 2, "SystemEnd.Cosigned")
	assert.Len(t, v.End.UnknownKeys, 1, "End.UnknownKeys")
	assert.False(t, slices.ContainsFunc(v.Notes, func(n string) bool { return strings.Contains(n, "no witness") }), "want no match in Notes: %q", v.Notes)
}

func TestDisclosures(t *testing.T) {
	t.Parallel()
	l := newForger(t)
	mine := l.disclosureKey("mine")
	bundle := l.signedBundle(func(f *forgery) {
		f.disclose(t, mine[1], func(seq int64, all []audit.Opening) []audit.Opening {
			if seq == 21 { // erased: its opening is gone
				return nil
			}
			return all
		})
	})
	a := newAuditor(t, l.bank.policy())
	a.requireValid(t, l.firstBundle)
	remembered := readFile(t, a.state)
	out := filepath.Join(a.dir, "opened")
	v := a.requireValid(t, bundle, "--secret", mine[0], "--disclosed", out)
	assert.Equal(t, 6, v.Disclosed, "Disclosed")
	st, err := os.Stat(out)
	require.NoError(t, err)
	assert.EqualValues(t, 0o600, st.Mode().Perm(), "Perm")
	type line struct {
		Seq                           int64
		Action, Subject, Field, Value string
	}
	all := decodeAll[line](t, string(readFile(t, out)))
	require.Len(t, all, 6, "decodeAll")
	assert.Equal(t, line{13, "document.process", "sub_3", "document.number", "P0000013"}, all[1], "decodeAll[1]")
	assert.EqualValues(t, 25, all[4].Seq, "decodeAll[4].Seq")
	a.save(t, a.state, remembered)
	v = a.requireValid(t, bundle)
	assert.Zero(t, v.Disclosed, "without a key: Disclosed")
	assert.True(t, slices.ContainsFunc(v.Notes, func(n string) bool { return strings.Contains(n, "not decrypted") }),
		"without a key: want a match in Notes: %+v", v)
	a.save(t, a.state, remembered)
	a.verify(t, bundle, "--secret", mine[0], "--disclosed", out, "--json").assertProblem(t, 3, out, "already")
	if !bytes.Equal(readFile(t, a.state), remembered) {
		t.Error("the state went on although nothing was written")
	}
	// No value is written from an invalid bundle.
	bad := l.signedBundle(func(f *forgery) {
		f.disclose(t, mine[1], func(_ int64, all []audit.Opening) []audit.Opening { return all })
		f.erasures = nil
	})
	none := filepath.Join(a.dir, "none")
	o := a.verify(t, bad, "--secret", mine[0], "--disclosed", none)
	assert.Equal(t, 40, o.code, "exit code: %+v", o)
	left, err := filepath.Glob(filepath.Join(a.dir, "*none*"))
	require.NoError(t, err, "left behind")
	assert.Empty(t, left, "left behind: left")
	left, err = filepath.Glob(filepath.Join(a.dir, ".gatehouse-*"))
	require.NoError(t, err, "left behind")
	assert.Empty(t, left, "left behind: left")
}

func TestNonce(t *testing.T) {
	t.Parallel()
	l := newForger(t)
	a := newAuditor(t, l.bank.policy())
	a.requireValid(t, l.firstBundle)
	v := a.requireValid(t, l.bundleWithNonce(nonce, l.editLeaf(20, withNonce(nonce))), "--nonce", nonce)
	assert.Equal(t, nonce, v.Nonce, "Nonce")
	assert.False(t, slices.ContainsFunc(v.Notes, func(n string) bool { return strings.Contains(n, "old") }), "want no match in Notes: %+v", v)
}

func TestClocksThatAreALittleBehind(t *testing.T) {
	t.Parallel()
	l := newForger(t)
	back := l.divergedBundle(func(leaf *audit.Leaf) []byte {
		if leaf.Seq == 17 {
			leaf.TS -= audit.Time(time.Hour)
			leaf.TSMono -= audit.Time(time.Second)
		}
		return l.bank.encode(leaf)
	})
	a := newAuditor(t, l.bank.policy())
	a.requireValid(t, l.firstBundle)
	a.requireInvalid(t, badCase{code: 50, leaf: 17, bundle: back})
	a.requireValid(t, back, "--clock-tolerance", "2h")
}

// The verdicts are readable as plain text.
func TestVerdictsForPeople(t *testing.T) {
	t.Parallel()
	l := newForger(t)
	a := newAuditor(t, l.bank.policy())
	read := func(o commandResult, code int, says ...string) {
		t.Helper()
		assert.Equal(t, code, o.code, "exit code: %+v", o)
		assert.Empty(t, o.stderr, "stderr")
		for _, w := range says {
			if !strings.Contains(o.stdout, w) {
				t.Errorf("it lacks %q: %s", w, o.stdout)
			}
		}
	}
	state := a.state
	a.state = ""
	read(a.verify(t, l.firstBundle), 0, "Good: 12 records", l.bank.log.origin, "2026-03-02 08:00:00 UTC to 2026-03-02 08:00:11 UTC",
		l.bank.log.root(12).String(),
		firstKeyID(l.bank.policy()), "What this does not prove:", "--state", "nonce", "no witness", "erasures       1")
	a.state = state
	read(a.verify(t, l.firstBundle), 0, "the next bundle begins at 12")
	read(a.verify(t, l.firstBundle), 30, "NOT GOOD: code 30, at step start", "audit export --from 12", "The state file was not updated.")
	read(a.verify(t, l.signedBundle(func(f *forgery) { f.leaves = slices.Delete(f.leaves, 5, 6) })), 40, "code 40, at step order",
		"record         17", "What to do: ")

	// For standard input, the evidence is written to the working directory.
	past := l.bank.rewritten(l.editLeaf(5, changeActor))
	cmd := command(t, "audit", "verify", "-", "--trust", a.policy, "--state", a.state)
	cmd.Dir, cmd.Stdin = t.TempDir(), bytes.NewReader(past.write(past.forge(12, 29)))
	read(run(t, cmd), 31, "evidence       bundle.fork.json", "'gatehouse audit fork'")
	file := filepath.Join(cmd.Dir, "bundle.fork.json")
	read(gatehouse(t, "audit", "fork", file, "--trust", a.policy), 0, "The evidence is valid", l.bank.log.root(12).String(), past.log.root(12).String())
}

// Evidence is never overwritten, and never holds up a verdict.
func TestEvidenceIsKept(t *testing.T) {
	t.Parallel()
	l := newForger(t)
	a := newAuditor(t, l.bank.policy())
	a.requireValid(t, l.firstBundle)
	past := l.bank.rewritten(l.editLeaf(5, changeActor))
	forged := past.write(past.forge(12, 29))
	file := a.save(t, filepath.Join(a.dir, "evidence"), []byte("of last year"))
	o := a.verify(t, forged, "--evidence", file, "--json")
	v := decodeOne[verdict](t, o.stdout)
	assert.Equal(t, 31, o.code, "exit code: %+v", o)
	assert.Empty(t, v.File, "File")
	require.NotNil(t, v.Evidence, "Evidence")
	assert.Equal(t, "of last year", string(readFile(t, file)), "readFile")
	o.assertErrorLine(t, "not overwritten", "--evidence")
	for range 2 { // the second finds its own
		o := a.verify(t, forged, "--evidence", file+"2", "--json")
		v := decodeOne[verdict](t, o.stdout)
		assert.Equal(t, 31, o.code, "exit code: %+v", o)
		assert.Equal(t, file+"2", v.File, "File")
		assert.Empty(t, o.stderr, "stderr")
	}
}

func TestVerifyRefuses(t *testing.T) {
	t.Parallel()
	l := newForger(t)
	a := newAuditor(t, l.bank.policy())
	a.requireValid(t, l.firstBundle)
	good := a.save(t, filepath.Join(a.dir, "good.ekab"), l.bank.write(l.bank.forge(12, 29)))
	garbage := a.save(t, filepath.Join(a.dir, "garbage"), []byte("garbage"))
	missing, secret := filepath.Join(a.dir, "missing"), l.disclosureKey("mine")[0]
	open := a.save(t, filepath.Join(a.dir, "open.key"), readFile(t, secret))
	require.NoError(t, os.Chmod(open, 0o644))
	for _, c := range []struct {
		args string
		code int
		file string
		says string
	}{
		{"", 2, "", "BUNDLE"},
		{good, 2, "", "--trust FILE"},
		{good + " x --trust " + a.policy, 2, "", "too many arguments"},
		{good + " --trust " + a.policy + " --accept-loss all", 2, "", "number of events"},
		{good + " --trust " + a.policy + " --clock-tolerance 0s", 2, "", "--clock-tolerance"},
		{good + " --trust " + a.policy + " --nonce=", 2, "", "empty"},
		{good + " --trust " + a.policy + " --disclosed x", 2, "", "--secret"},
		{"- --trust " + a.policy + " --disclosed x --secret " + secret, 2, "", "twice"},
		{"- --trust -", 2, "", "standard input"},
		{missing + " --trust " + a.policy, 3, missing, "check the path"},
		{good + " --trust " + missing, 3, missing, "check the path"},
		{good + " --trust " + garbage, 3, garbage, "policy"},
		{good + " --trust " + a.policy + " --state " + garbage, 3, garbage, "state"},
		{good + " --trust " + a.policy + " --state " + missing + "/state", 3, missing + "/state", "directory"},
		{good + " --trust " + a.policy + " --secret " + open, 3, open, "chmod 600"},
		{good + " --trust " + a.policy + " --secret " + garbage, 3, garbage, "gatehouse-hpke-secret-1:"},
		{a.dir + " --trust " + a.policy, 1, "", "directory"},
	} {
		o := gatehouse(t, append([]string{"audit", "verify", "--json"}, strings.Fields(c.args)...)...)
		t.Log(c.args)
		o.assertProblem(t, c.code, c.file, c.says)
	}
	held, err := disk.Lock(a.state + ".lock")
	require.NoError(t, err)
	defer held.Close()
	gatehouse(t, "audit", "verify", good, "--trust", a.policy, "--state", a.state, "--json").assertProblem(t, 1, "", "another process")
}

// The bundles are of a node that was recovered from a copy which lacked six events.
func TestEventsThatWereSeenAreGone(t *testing.T) {
	t.Parallel()
	const recovered = "../../store/audit/bundle/testdata/recovered/"
	state := filepath.Join(t.TempDir(), "state")
	verify := func(code int, says, name, policy string, more ...string) {
		t.Helper()
		o := gatehouse(t, append([]string{"audit", "verify", recovered + name, "--trust", recovered + policy, "--state", state}, more...)...)
		assert.Equal(t, code, o.code, "%s: it should end with %d and say %q: exit code: %+v", name, code, says, o)
		assert.Contains(t, o.stdout, says, "%s: it should end with %d and say %q", name, code, says)
	}
	verify(0, "7 records", "seen.ekab", "policy")
	const says = "had 7 events when you verified it on "
	verify(32, says, "next.ekab", "policy-after")
	verify(32, "accept the loss with --accept-loss 6", "next.ekab", "policy-after", "--accept-loss", "5")
	verify(0, "you accepted a loss", "next.ekab", "policy-after", "--accept-loss", "6")
	if !strings.Contains(string(readFile(t, state)), `"kept": 1`) {
		t.Error("the state does not have the loss")
	}
	require.NoError(t, os.Remove(state))
	verify(0, "2 records", "next.ekab", "policy-after")
	verify(0, "1 record ", "closed.ekab", "policy-after")
}

func TestAuditorsHelp(t *testing.T) {
	t.Parallel()
	overview := mustRun(t, "help", "--all")
	for name, says := range map[string][]string{
		"audit verify": {"  0  good", " 10  not a bundle", " 20  ", " 21  ", " 22  ", " 30  ", " 31  ", " 32  ",
			" 40  ", " 41  ", " 50  ", " 60  ", " 70  ", "3 a file of yours was refused", "--first-use", "--clock-tolerance TIME"},
		"audit witness":     {"--key FILE", "--out FILE"},
		"audit keygen":      {"--witness NAME", "--disclosure"},
		"audit fork":        {"1 it is not"},
		"audit certificate": {"--trust FILE"},
	} {
		page := mustRun(t, append([]string{"help"}, words(name)...)...)
		for _, w := range append(says, "Usage: gatehouse "+name, "Example:\n  gatehouse ") {
			if !strings.Contains(page, w) {
				t.Errorf("%s lacks %q: %s", name, w, page)
			}
		}
		assert.Contains(t, overview, "\n  "+name+" ", "%s: it is not in the overview, or calls a node", name)
		assert.NotContains(t, page, "--profile", "%s: it is not in the overview, or calls a node", name)
	}
}
