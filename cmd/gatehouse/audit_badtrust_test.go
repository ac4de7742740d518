package main_test

import (
	"bytes"
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"gatehouse/store/audit"
	"gatehouse/store/audit/trust"
)

// changeActor changes a record, and with it the tree.
func changeActor(l *audit.Leaf) { l.Actor.ID = "cli_2" }

// signatureCases returns cases that are signed by the wrong keys.
func (l *forger) signatureCases() []badCase {
	firstUse := []string{"--first-use"}
	stranger := newBank(l.t, newKeys(l.t), 60, 12, 29, 45, 60)
	elsewhere := newBankOf(l.t, l.keys, "ten_c/e1", 60, 12, 29, 45, 60)
	later := newBankOf(l.t, l.keys, bankTenant+"/e2", 60, 12, 29, 45, 60)

	rotated := newBank(l.t, newKeys(l.t), 60, 12, 29, 45, 60)
	before := rotated.policy()
	old, fresh, err := rotated.keys.RotateSigningKey(logStart)
	require.NoError(l.t, err)
	overlapping := rotated.write(rotated.forge(12, 29))
	both := rotated.policy()
	require.NoError(l.t, rotated.keys.RetireSigningKey(old.ID))
	after := rotated.policy()
	require.Equal(l.t, 4, strings.Count(both, "\nlog ")+1, "the key was not rotated: count of \\nlog  + 1")
	require.NotContains(l.t, before, systemKeyLine(after), "the key was not rotated")
	require.NotEqual(l.t, old.ID, fresh.ID, "the key was not rotated: fresh.ID")
	// The old key is valid only below 20 leaves of the tenant's log, and for all of the system's.
	limited := strings.Replace(before, "quorum", fmt.Sprintf("valid %s - 20\nquorum", firstKeyID(before)), 1)

	return []badCase{
		{name: "a bank's logs under another cluster's key", code: 21, bundle: stranger.write(stranger.forge(12, 29))},
		{name: "the manifest under another cluster's key", code: 21, bundle: l.unsignedBundle(func(all []tarFile) []tarFile {
			all[1].body = stranger.signManifest(l.bank.log.origin, all[0].body)
			return all
		})},
		{name: "the head under another cluster's key", code: 21, bundle: l.signedBundle(func(f *forgery) { f.end = stranger.checkpoint(l.bank.log, 29) })},
		{name: "the first head under another cluster's key", code: 21,
			bundle: l.signedBundle(func(f *forgery) { f.start = stranger.checkpoint(l.bank.log, 12) })},
		{name: "the system's head under another cluster's key", code: 21, bundle: l.signedBundle(func(f *forgery) {
			f.sysEnd = stranger.checkpoint(l.bank.system, f.sysTo)
		})},
		{name: "another key that claims name and hash of the pinned one", code: 20, bundle: l.signedBundle(func(f *forgery) {
			f.end = withKeyHashOf(l.t, stranger.checkpoint(l.bank.log, 29), f.end)
		})},
		{name: "the pinned key and a line that claims to be of it, too", code: 20, bundle: l.signedBundle(func(f *forgery) {
			_, line := cutNote(l.t, withKeyHashOf(l.t, stranger.checkpoint(l.bank.log, 29), f.end))
			text, honest := cutNote(l.t, f.end)
			f.end = []byte(text + "\n" + line + honest)
		})},
		{name: "records edited, the tree made again, the old signature", code: 20, bundle: l.signedBundle(func(f *forgery) {
			b := newBank(l.t, l.keys, 12, 12).grow(40, l.editLeaf(17, changeActor), 29, 40)
			forged := b.forge(12, 29)
			text, _ := cutNote(l.t, forged.end)
			_, sig := cutNote(l.t, f.end)
			*f = *forged
			f.end = []byte(text + "\n" + sig)
		})},
		{name: "the manifest's signature of another bundle", code: 10, bundle: l.unsignedBundle(func(all []tarFile) []tarFile {
			all[1].body = l.bank.bundleFiles(l.bank.forge(29, 45))[1].body
			return all
		})},
		{name: "a checkpoint instead of the manifest's signature", code: 20, bundle: l.unsignedBundle(func(all []tarFile) []tarFile {
			all[1].body = l.bank.checkpoint(l.bank.log, 29)
			return all
		})},
		{name: "the manifest's signature for another tenant", code: 20, bundle: l.unsignedBundle(func(all []tarFile) []tarFile {
			all[1].body = bytes.ReplaceAll(l.bank.signManifest(l.bank.log.origin, all[0].body), []byte("\n"+l.bank.log.origin+"\n"),
				[]byte("\n"+elsewhere.log.origin+"\n"))
			return all
		})},
		// Both have a different system log from the one that the auditor has seen.
		{name: "a bundle of another tenant", code: 21, fork: true, flags: firstUse, bundle: elsewhere.write(elsewhere.forge(12, 29))},
		{name: "a bundle of the next epoch, which is not pinned", code: 21, fork: true, flags: firstUse, bundle: later.write(later.forge(12, 29))},
		{name: "the first head of another tenant", code: 21, bundle: l.signedBundle(func(f *forgery) { f.start = elsewhere.checkpoint(elsewhere.log, 12) })},
		{name: "the head of another tenant", code: 21, bundle: l.signedBundle(func(f *forgery) { f.end = elsewhere.checkpoint(elsewhere.log, 29) })},
		{name: "the tenant's head as the system's", code: 21, bundle: l.signedBundle(func(f *forgery) {
			f.sysEnd, f.sysTo = f.end, 29
		})},
		{name: "a policy without the system's log", code: 21, policy: strings.Join(slices.Delete(strings.Split(l.bank.policy(), "\n"), 1, 2), "\n"),
			bundle: l.bank.write(l.bank.forge(12, 29))},
		{name: "a rotated key beyond the sizes at which it counts", code: 21, state: "none", flags: firstUse, policy: limited, bundle: overlapping},
		{name: "a key that was retired: only the new one signs", code: 21, state: "none", flags: firstUse, policy: before,
			bundle: rotated.write(rotated.forge(12, 29))},
	}
}

func systemKeyLine(policy string) string { return strings.Split(policy, "\n")[1] }

// firstKeyID returns the name and hash of a policy's first key.
func firstKeyID(policy string) string {
	key := strings.SplitN(strings.TrimPrefix(policy, "log "), "+", 3)
	return key[0] + "+" + key[1]
}

// cutNote splits a note into its text and signature lines.
func cutNote(t testing.TB, note []byte) (text, lines string) {
	t.Helper()
	i := bytes.LastIndex(note, []byte("\n\n"))
	if i < 0 {
		t.Fatalf("not a note: %q", note)
	}
	return string(note[:i+1]), string(note[i+2:])
}

// withKeyHashOf returns the forged note with the honest note's key hash on its signature.
func withKeyHashOf(t testing.TB, forged, honest []byte) []byte {
	t.Helper()
	raw := func(lines string) []byte {
		b, err := base64.StdEncoding.DecodeString(strings.Fields(lines)[2])
		require.NoError(t, err)
		return b
	}
	text, lines := cutNote(t, forged)
	_, theirs := cutNote(t, honest)
	sig := append(raw(theirs)[:4:4], raw(lines)[4:]...)
	return fmt.Appendf(nil, "%s\n— %s %s\n", text, strings.Fields(lines)[1], base64.StdEncoding.EncodeToString(sig))
}

// newWitness returns a witness and its public key.
func newWitness(t testing.TB, name string) (*trust.Witness, string) {
	t.Helper()
	skey, vkey, err := trust.NewWitness(name, rand.Reader)
	require.NoError(t, err)
	w, err := trust.ParseWitness(skey)
	require.NoError(t, err)
	return w, vkey
}

// cosign cosigns all checkpoints of the forgery.
func (f *forgery) cosign(t testing.TB, at time.Time, all ...*trust.Witness) *forgery {
	t.Helper()
	for _, head := range []*[]byte{&f.start, &f.end, &f.sysStart, &f.sysEnd} {
		for _, w := range all {
			var err error
			*head, err = w.Cosign(*head, at)
			require.NoError(t, err)
		}
	}
	return f
}

func (l *forger) witnessCases() []badCase {
	a, aKey := newWitness(l.t, "a.example")
	b, bKey := newWitness(l.t, "b.example")
	_, cKey := newWitness(l.t, "c.example")
	unknown, _ := newWitness(l.t, "unknown.example")
	namesake, _ := newWitness(l.t, "a.example")
	one := l.bank.policy("witness a "+aKey, "quorum a")
	two := l.bank.policy("witness a "+aKey, "witness b "+bKey, "witness c "+cKey, "group two 2 a b c", "quorum two")
	at := logStart.Add(48 * time.Hour)
	by := func(change func(*forgery), all ...*trust.Witness) []byte {
		return l.signedBundle(func(f *forgery) {
			f.cosign(l.t, at, all...)
			if change != nil {
				change(f)
			}
		})
	}
	line := func(head []byte) string { // of the last that signed
		_, all := cutNote(l.t, head)
		each := strings.SplitAfter(all, "\n")
		return each[len(each)-2]
	}
	return []badCase{
		{name: "no cosignature", code: 22, policy: one, bundle: by(nil)},
		{name: "a cosignature of an unknown witness", code: 22, policy: one, bundle: by(nil, unknown)},
		{name: "a cosignature of another key with the witness's name", code: 22, policy: one, bundle: by(nil, namesake)},
		{name: "one witness of two", code: 22, policy: two, bundle: by(nil, a)},
		{name: "one witness of two, and an unknown one", code: 22, policy: two, bundle: by(nil, a, unknown)},
		{name: "one witness of two, with its line twice", code: 22, policy: two, bundle: by(func(f *forgery) { f.end = append(f.end, line(f.end)...) }, a)},
		{name: "the head alone is not cosigned", code: 22, policy: one, bundle: by(func(f *forgery) { f.end = l.bank.checkpoint(l.bank.log, 29) }, a)},
		{name: "the system's head alone is not cosigned", code: 22, policy: one, bundle: by(func(f *forgery) {
			f.sysEnd = l.bank.checkpoint(l.bank.system, f.sysTo)
		}, a)},
		{name: "a cosignature that is broken", code: 20, policy: one, bundle: by(func(f *forgery) { f.end = flipBit(f.end, len(f.end)-4) }, a)},
		{name: "one cosignature that is broken and enough others", code: 20, policy: two,
			bundle: by(func(f *forgery) { f.end = flipBit(f.end, len(f.end)-4) }, a, b)},
		{name: "a cosignature of another head", code: 20, policy: one, bundle: by(func(f *forgery) {
			f.end = append(l.bank.checkpoint(l.bank.log, 29), line(f.start)...)
		}, a)},
		{name: "a cosignature that claims to be of the witness", code: 20, policy: one, bundle: by(func(f *forgery) {
			honest, err := a.Cosign(l.bank.checkpoint(l.bank.log, 29), at)
			require.NoError(l.t, err)
			keep := func(head []byte) []byte { // the witness's line alone
				text, _ := cutNote(l.t, head)
				return []byte(text + "\n" + line(head))
			}
			f.end = append(l.bank.checkpoint(l.bank.log, 29), line(withKeyHashOf(l.t, keep(f.end), keep(honest)))...)
		}, namesake)},
		{name: "cosigned before the last record was made", code: 50, policy: one,
			bundle: l.bank.write(l.bank.forge(12, 29).cosign(l.t, logStart.Add(-time.Hour), a))},
		{name: "history rewritten since the witness saw it", code: 20, policy: one, bundle: func() []byte {
			f := l.bank.forge(12, 29).cosign(l.t, at, a)
			forged := newBank(l.t, l.keys, 12, 12).grow(40, l.editLeaf(20, changeActor), 29, 40).forge(12, 29)
			forged.start, forged.sysStart = f.start, f.sysStart
			forged.end, forged.sysEnd = append(forged.end, line(f.end)...), append(forged.sysEnd, line(f.sysEnd)...)
			return l.bank.write(forged)
		}()},
	}
}

// startCases returns cases that do not start where the auditor's state ends.
func (l *forger) startCases() []badCase {
	second := l.bank.write(l.bank.forge(12, 29))
	seen := [][]byte{l.firstBundle, second}
	return []badCase{
		{name: "an older bundle again, the first", code: 30, before: seen, bundle: l.firstBundle},
		{name: "an older bundle again, the last", code: 30, before: seen, bundle: second},
		{name: "an older part of the log", code: 30, before: seen, bundle: l.bank.write(l.bank.forge(5, 20))},
		{name: "a gap", code: 30, bundle: l.bank.write(l.bank.forge(29, 45))},
		{name: "a gap, with --first-use", code: 30, flags: []string{"--first-use"}, bundle: l.bank.write(l.bank.forge(29, 45))},
		{name: "from the beginning again", code: 30, bundle: l.bank.write(l.bank.forge(0, 29))},
		{name: "a log that was cut", code: 30, before: seen, bundle: l.bank.write(l.bank.forge(12, 20))},
		{name: "a first bundle that does not begin at 0", code: 30, before: [][]byte{}, bundle: second},
		{name: "no state, and it does not begin at 0", code: 30, state: "none", bundle: second},
		{name: "the system's log goes on elsewhere", code: 30, bundle: l.signedBundle(func(f *forgery) {
			f.sysFrom++
			f.sysStart, f.sysConsistency = l.bank.checkpoint(l.bank.system, f.sysFrom), l.bank.system.consistency(f.sysFrom, f.sysTo)
		})},
	}
}

// forkCases returns cases in which the bank presents a different history than before.
func (l *forger) forkCases() []badCase {
	second := l.bank.write(l.bank.forge(12, 29))
	past := l.bank.rewritten(l.editLeaf(5, changeActor))
	proof := func(change func(*forgery)) []byte { return l.signedBundle(change) }
	return []badCase{
		{name: "a record before the bundle rewritten, all signed again", code: 31, fork: true, bundle: past.write(past.forge(12, 29))},
		{name: "a record before the bundle rewritten, and the old head shown", code: 31, fork: true, bundle: func() []byte {
			f := past.forge(12, 29)
			f.start = l.bank.checkpoint(l.bank.log, 12)
			f.sysFrom, f.sysStart = l.bank.forge(12, 29).sysFrom, l.bank.forge(12, 29).sysStart
			return past.write(f)
		}()},
		{name: "two heads of one size", code: 31, fork: true, before: [][]byte{l.firstBundle, second}, bundle: l.divergedBundle(l.editLeaf(20, changeActor))},
		{name: "the system's log rewritten, the tenant's as it was", code: 31, fork: true, bundle: func() []byte {
			b := newBank(l.t, l.keys, 0)
			b.system = &memoryLog{t: l.t, origin: b.system.origin}
			leaf := newLeaf(b.system.origin, 0)
			changeActor(leaf)
			b.system.add(b.encode(leaf))
			b.grow(60, nil, 12, 29, 45, 60)
			return b.write(b.forge(12, 29))
		}()},
		{name: "records rewritten, but anchored were the old ones", code: 31, bundle: func() []byte {
			f := newBank(l.t, l.keys, 12, 12).grow(40, l.editLeaf(20, changeActor), 29, 40).forge(12, 29)
			h := l.bank.forge(12, 29)
			f.sysTo, f.sysEnd, f.sysConsistency, f.anchors = h.sysTo, h.sysEnd, h.sysConsistency, h.anchors
			return l.bank.write(f)
		}()},
		{name: "an anchor of another tenant", code: 31, bundle: func() []byte {
			b := newBank(l.t, l.keys, 12, 12).grow(29, nil)
			seq := b.system.size()
			b.system.add(b.anchorLeaf(seq, bankCluster+"/ten_c/e1", 29, b.log.root(29)))
			b.anchors = append(b.anchors, anchorPosition{29, seq})
			return b.write(b.forge(12, 29))
		}()},
		{name: "a proof without hashes", code: 31, bundle: proof(func(f *forgery) { f.consistency = nil })},
		{name: "a proof with a hash too few", code: 31, bundle: proof(func(f *forgery) { f.consistency = f.consistency[1:] })},
		{name: "a proof with a hash too many", code: 31, bundle: proof(func(f *forgery) { f.consistency = append(f.consistency, f.arbitraryHash()) })},
		{name: "a proof of 64 hashes", code: 31, bundle: proof(func(f *forgery) {
			for len(f.consistency) < 64 {
				f.consistency = append(f.consistency, f.arbitraryHash())
			}
		})},
		{name: "a proof of 200 hashes", code: 10, bundle: proof(func(f *forgery) {
			for len(f.consistency) < 200 {
				f.consistency = append(f.consistency, f.arbitraryHash())
			}
		})},
		{name: "a proof of the system's log with a hash too few", code: 31, bundle: proof(func(f *forgery) { f.sysConsistency = f.sysConsistency[1:] })},
		{name: "a range that begins with a hash too few", code: 10, bundle: proof(func(f *forgery) { f.subtrees = f.subtrees[1:] })},
	}
}
