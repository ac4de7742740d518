package keys_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/keys"
)

// endEpoch ends a shard's epoch, as an erasure does, which also rotates the root key.
func (h *home) endEpoch(t testing.TB, a *keys.Tenant) {
	t.Helper()
	now, err := a.Epoch(7)
	must(t, err)
	c, err := h.PrepareErasureKeyRotation([]keys.ShardEpochs{{Tenant: a, Epochs: map[byte]uint32{7: now}}})
	h.adopt(t, c, err)
	c, err = h.PrepareErasureKeyDestruction([]keys.ShardEpochs{{Tenant: a, Epochs: map[byte]uint32{7: now + 1}}})
	h.adopt(t, c, err)
}

// copied is a copy of the folder, as somebody may keep one.
func (h *home) copied(t testing.TB) string {
	t.Helper()
	dir := t.TempDir()
	must(t, os.CopyFS(dir, os.DirFS(h.dir)))
	for _, name := range []string{"seal.json", "keyring"} {
		must(t, os.Chmod(filepath.Join(dir, name), 0o600))
	}
	return dir
}

// Nothing that the node still has unlocks a copy from before an erasure. The node itself still opens with
// each slot.
func TestAnotherRootKey(t *testing.T) {
	h := create(t)
	a, wrapped := h.tenant(t, "ten_a")
	_, err := h.AddCheapPassphrase([]byte(phrase))
	must(t, err)
	_, shares, err := h.AddShamir(2, 3)
	must(t, err)
	sealed, err := a.Seal(place, value)
	must(t, err)
	before, was := h.copied(t), readFile(t, h.keyFile)

	h.endEpoch(t, a)
	h.endEpoch(t, a)
	if bytes.Equal(readFile(t, h.keyFile), was) {
		t.Error("the key file has its old secret")
	}
	if got, err := a.Open(place, sealed); err != nil || !bytes.Equal(got, value) {
		t.Errorf("a handle from before: %q, %v", got, err)
	}
	old, err := keys.Open(before, cluster)
	must(t, err)
	want(t, "the copy with today's key file", old.UnsealFile(), keys.ErrWrongKey)
	ring := readFile(t, filepath.Join(before, "keyring"))
	want(t, "the copy's key-ring with today's root key", h.Adopt(ring, sha256.Sum256(ring)), keys.ErrWrongKey)

	opened := func(what string, open func() error) {
		t.Helper()
		must(t, open())
		again, err := h.Tenant("ten_a", wrapped)
		must(t, err)
		got, err := again.Open(place, sealed)
		require.NoError(t, err, what)
		assert.Equal(t, value, got, "%s: Open", what)
		h.restart(t)
	}
	h.restart(t)
	for range 2 { // first through the links, then with the current root key
		opened("key file", h.UnsealFile)
		opened("passphrase", func() error { return h.UnsealPassphrase(ctx, []byte(phrase)) })
		opened("shares", func() error { share(t, h.Store, shares[2]); share(t, h.Store, shares[0]); return nil })
	}
	if text := string(readFile(t, h.file("seal.json"))); !strings.Contains(text, `"format": 1,`) || strings.Count(text, "root_version") != 1 {
		t.Errorf("not all slots hold today's root key: %s", text)
	}
}

func readFile(t testing.TB, path string) []byte {
	t.Helper()
	b, err := os.ReadFile(path)
	must(t, err)
	return b
}

// between two seal.json is the one whose slot both key files open (store/FORMAT.md).
func between(t testing.TB, before, after []byte) []byte {
	t.Helper()
	var was, is map[string]any
	must(t, errors.Join(json.Unmarshal(before, &was), json.Unmarshal(after, &is)))
	slot := func(f map[string]any) map[string]any { return f["slots"].([]any)[0].(map[string]any) }
	slot(is)["before"] = map[string]any{"root_version": was["root_version"], "check": was["check"], "wrapped": slot(was)["wrapped"]}
	is["format"] = 2
	b, err := json.Marshal(is)
	must(t, err)
	return b
}

// A crash between any two file writes of a root key rotation loses nothing.
func TestCrashWithAnotherRootKey(t *testing.T) {
	for name, cut := range map[string]func(t *testing.T, h *home, seal, file []byte){
		"the slots are as before": func(t *testing.T, h *home, seal, file []byte) {
			must(t, os.WriteFile(h.file("seal.json"), seal, 0o600))
			must(t, os.WriteFile(h.keyFile, file, 0o600))
		},
		"the key file is as before": func(t *testing.T, h *home, seal, file []byte) {
			must(t, os.WriteFile(h.file("seal.json"), between(t, seal, readFile(t, h.file("seal.json"))), 0o600))
			must(t, os.WriteFile(h.keyFile, file, 0o600))
		},
		"the key file is new": func(t *testing.T, h *home, seal, _ []byte) {
			must(t, os.WriteFile(h.file("seal.json"), between(t, seal, readFile(t, h.file("seal.json"))), 0o600))
		},
	} {
		t.Run(name, func(t *testing.T) {
			h := create(t)
			a, wrapped := h.tenant(t, "ten_a")
			seal, file := readFile(t, h.file("seal.json")), readFile(t, h.keyFile)
			h.endEpoch(t, a)
			cut(t, h, seal, file)
			for range 2 {
				h.restart(t)
				must(t, h.UnsealFile())
				_, err := h.Tenant("ten_a", wrapped)
				must(t, err)
			}
			text := string(readFile(t, h.file("seal.json")))
			assert.Contains(t, text, `"format": 1,`)
			assert.NotContains(t, text, `"before":`)
			assert.Contains(t, text, `"root_version": 2,`)
		})
	}
}

// A key file that is missing or unwritable during the rotation still unseals the node.
func TestKeyFileThatStays(t *testing.T) {
	if os.Getuid() == 0 {
		t.Log("root may write everywhere: only the file that is away is tested")
	}
	h := create(t)
	a, wrapped := h.tenant(t, "ten_a")
	away := h.keyFile + ".away"
	must(t, os.Rename(h.keyFile, away))
	h.endEpoch(t, a)
	h.endEpoch(t, a)
	h.restart(t)
	want(t, "without it", h.UnsealFile(), fs.ErrNotExist)
	must(t, os.Rename(away, h.keyFile))
	dir := filepath.Dir(h.keyFile)
	must(t, os.Chmod(dir, 0o500))
	t.Cleanup(func() { os.Chmod(dir, 0o700) })
	for range 2 {
		h.restart(t)
		must(t, h.UnsealFile())
		_, err := h.Tenant("ten_a", wrapped)
		must(t, err)
	}
}

// A key file that cannot be replaced, as in another's directory, still gets a new secret.
func TestKeyFileIsRewritten(t *testing.T) {
	h := create(t)
	a, _ := h.tenant(t, "ten_a")
	was := readFile(t, h.keyFile)
	must(t, os.MkdirAll(filepath.Join(filepath.Dir(h.keyFile), "."+filepath.Base(h.keyFile)+".tmp", "in the way, of root too"), 0o700))
	h.endEpoch(t, a)
	if bytes.Equal(readFile(t, h.keyFile), was) {
		t.Error("the key file has its old secret")
	}
	h.restart(t)
	must(t, h.UnsealFile())
}

// A node that was down or sealed reaches the current root key through the links.
func TestLinksLeadToTheRootKey(t *testing.T) {
	h := create(t)
	a, wrapped := h.tenant(t, "ten_a")
	receiver, err := keys.NewReceiver(fixed())
	must(t, err)
	bundle, err := h.HandOver(receiver.Public(), "nod_b")
	must(t, err)
	dir := t.TempDir()
	other, err := keys.Receive(filepath.Join(dir), cluster, receiver, bundle, "nod_b", fixed(), func(s *keys.Store) error {
		_, err := s.AddKeyFile(filepath.Join(t.TempDir(), "key"))
		return err
	})
	must(t, err)
	defer other.Seal()
	for _, sealed := range []bool{false, true} {
		h.endEpoch(t, a)
		h.endEpoch(t, a)
		if sealed {
			other.Seal()
		}
		ring := readFile(t, h.file("keyring"))
		must(t, other.Adopt(ring, sha256.Sum256(ring)))
		if sealed {
			must(t, other.UnsealFile())
		}
		_, err := other.Tenant("ten_a", wrapped)
		must(t, err)
		if got := other.RingSum(); got != h.RingSum() {
			t.Error("another key-ring")
		}
	}
	// A node that joins now gets the current one.
	bundle, err = h.HandOver(receiver.Public(), "nod_c")
	must(t, err)
	third, err := keys.Receive(t.TempDir(), cluster, receiver, bundle, "nod_c", fixed(), func(s *keys.Store) error {
		_, err := s.AddKeyFile(filepath.Join(t.TempDir(), "key"))
		return err
	})
	must(t, err)
	defer third.Seal()
	if _, err := third.Tenant("ten_a", wrapped); err != nil {
		t.Error(err)
	}
}
