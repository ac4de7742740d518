package keys_test

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/keys"
)

// adopt adopts a change, which must exist.
func (h *home) adopt(t testing.TB, c *keys.RingChange, err error) {
	t.Helper()
	must(t, err)
	if c == nil {
		t.Fatal("there is nothing to change")
	}
	must(t, h.Adopt(c.File, c.Sum))
}

// After an erasure, the remaining keys are rewrapped and the old key is destroyed. An old copy of a wrapped
// key is useless, and the new one works.
func TestRewrap(t *testing.T) {
	h := create(t)
	a, wrappedTenant := h.tenant(t, "ten_a")
	gone, lives := sameShard()
	shard := keys.Shard(gone)
	all := map[string][]byte{}
	var before []keys.WrappedKey
	for _, id := range []string{gone, lives, "sub_elsewhere"} {
		_, w, err := a.NewSubject(id)
		must(t, err)
		all[id] = w
	}
	u, err := a.Subject(lives, all[lives])
	must(t, err)
	field, err := u.Seal(place, value)
	must(t, err)

	of := []keys.ShardEpochs{{Tenant: a, Epochs: map[byte]uint32{shard: 1}}}
	c, err := h.PrepareErasureKeyRotation(of)
	h.adopt(t, c, err)
	if c, err := h.PrepareErasureKeyRotation(of); c != nil || err != nil {
		t.Errorf("asked again: %v, %v", c, err)
	}
	if n, err := a.Epoch(shard); n != 2 || err != nil {
		t.Fatalf("epoch %d, %v", n, err)
	}
	a = a.ForBatch() // which keeps the cipher of the key that is destroyed below
	if _, err := a.Subject(gone, all[gone]); err != nil {
		t.Errorf("before the end: %v", err)
	}
	damaged := flip(-1)(all[lives])
	before = append(before, keys.WrappedKey{Subject: lives, Key: all[lives]}, keys.WrappedKey{Subject: gone, Key: damaged},
		keys.WrappedKey{Subject: "sub_elsewhere", Key: all["sub_elsewhere"]})
	fresh, lost, err := a.Rewrap(before)
	must(t, err)
	if len(fresh) != 2 || fresh[0].Subject != lives || keys.EpochOf(fresh[0].Key) != 2 || keys.EpochOf(fresh[1].Key) != 1 {
		t.Fatalf("%d are wrapped again: %+v", len(fresh), fresh)
	}
	if len(lost) != 1 {
		t.Errorf("lost: %v", lost)
	} else {
		want(t, "a damaged one", lost[0], keys.ErrAltered)
	}

	for _, epoch := range []uint32{2, 9} { // never the active one
		c, err = h.PrepareErasureKeyDestruction([]keys.ShardEpochs{{Tenant: a, Epochs: map[byte]uint32{shard: epoch}}})
		if epoch == 2 {
			h.adopt(t, c, err)
		} else if c != nil || err != nil {
			t.Errorf("there is nothing left to destroy: %v, %v", c, err)
		}
	}
	for _, when := range []string{"at once", "after a restart"} {
		for _, id := range []string{gone, lives} {
			_, err := a.Subject(id, all[id])
			want(t, when+", an old copy of "+id, err, keys.ErrErased)
		}
		u, err := a.Subject(lives, fresh[0].Key)
		must(t, err)
		got, err := u.Open(place, field)
		require.NoError(t, err, when)
		assert.Equal(t, value, got, "%s: Open", when)
		if _, err := a.Subject("sub_elsewhere", all["sub_elsewhere"]); err != nil {
			t.Error(err)
		}
		h.restart(t)
		must(t, h.UnsealFile())
		a, err = h.Tenant("ten_a", wrappedTenant)
		must(t, err)
	}
	assert.Zero(t, keys.EpochOf([]byte("none")), "EpochOf")
}

// A value sealed with SealTransient becomes unreadable at an erasure in any shard, and not before.
func TestPassing(t *testing.T) {
	h := create(t)
	a, _ := h.tenant(t, "ten_a")
	b, _ := h.tenant(t, "ten_b")
	sealed, err := a.SealTransient(place, value)
	must(t, err)
	got, err := a.OpenTransient(place, sealed)
	require.NoError(t, err)
	require.Equal(t, value, got, "OpenTransient")
	_, err = b.OpenTransient(place, sealed)
	want(t, "another tenant", err, keys.ErrWrongKey)
	_, err = a.OpenTransient(keys.FieldLocation{Table: "other", Field: "f", Row: "r"}, sealed)
	want(t, "another place", err, keys.ErrAltered)
	_, err = a.Open(place, sealed)
	want(t, "opened as what stays", err, keys.ErrUnknownKey)
	before, err := a.TransientVersion()
	must(t, err)
	c, err := h.PrepareErasureKeyRotation([]keys.ShardEpochs{{Tenant: a, Epochs: map[byte]uint32{200: 1}}})
	h.adopt(t, c, err)
	_, err = a.OpenTransient(place, sealed)
	want(t, "after a new epoch", err, keys.ErrErased)
	if now, err := a.TransientVersion(); now != before+1 || err != nil {
		t.Errorf("%d after %d, %v", now, before, err)
	}
}

// A replaced file holds destroyed keys, so it is overwritten with zeros. A file with another hard link is
// somebody's copy, and is left alone.
func TestReplacedFileIsWiped(t *testing.T) {
	for _, linked := range []bool{false, true} {
		t.Run(fmt.Sprint("linked ", linked), func(t *testing.T) {
			h := create(t)
			h.tenant(t, "ten_a")
			f, err := os.Open(h.file("keyring"))
			must(t, err)
			defer f.Close()
			if linked {
				must(t, os.Link(h.file("keyring"), h.file("copy")))
			}
			_, _, err = h.RotateSigningKey(time.Now())
			must(t, err)
			b, err := io.ReadAll(f)
			must(t, err)
			if zeros := bytes.Count(b, []byte{0}) == len(b); len(b) == 0 || zeros == linked {
				t.Errorf("%d bytes, of which zeros: %v", len(b), zeros)
			}
			h.restart(t)
			must(t, h.UnsealFile())
		})
	}
}
