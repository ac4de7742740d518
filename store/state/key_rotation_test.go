package state_test

import (
	"crypto/sha256"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

// A row is resealed only if it is unchanged since it was read.
func TestReseal(t *testing.T) {
	w := foundedAt(t, 4)
	read := func() (k, row []byte) {
		w.view(func(v *state.View) {
			ks, rows := v.SealedRows("tenants", "ten_a")
			require.Len(t, ks, 1, "SealedRows")
			k, row = ks[0], rows[0]
		})
		return k, row
	}
	reseal := func(table string, k, before []byte, key string) *command.Command {
		sum := sha256.Sum256(before)
		row := &command.Tenant{}
		must(t, proto.Unmarshal(before, row))
		row.Key = []byte(key)
		b, err := proto.Marshal(row)
		must(t, err)
		return w.command(command.Type_RESEAL, "", &command.Reseal{Rows: []*command.Resealed{{Table: table, Key: k, Before: sum[:], Row: b}}})
	}
	k, row := read()
	w.ok(reseal("tenants", k, row, "second"))
	w.ok(reseal("tenants", k, row, "late")) // from a slower proposer
	w.view(func(v *state.View) {
		one, err := v.Tenant("ten_a")
		require.NoError(t, err)
		assert.Equal(t, "second", string(one.Key), "one.Key")
		other, err := v.Tenant("ten_b")
		require.NoError(t, err)
		assert.Equal(t, "wrapped", string(other.Key), "other.Key")
		spot := &state.ScanCursor{}
		found := ""
		for !spot.Done && found == "" {
			found = v.FindBytes([][]byte{[]byte("second")}, spot)
		}
		if found != "tenants" {
			t.Errorf("found in %q", found)
		}
		for spot = (&state.ScanCursor{}); !spot.Done; {
			if found := v.FindBytes([][]byte{[]byte("first")}, spot); found != "" {
				t.Errorf("found in %q", found)
			}
		}
	})
	_, row = read()
	w.refusedWith(reseal("subjects", k, row, "x"), state.Malformed)
	w.refusedWith(reseal("meta", []byte("found"), row, "x"), state.Malformed)
	w.refusedWith(w.command(command.Type_RESEAL, "", &command.Reseal{}), state.Malformed)
	w.clean()
}

// Upgrading from an earlier release rotates all keys, since the old ones decrypt copies from that time.
func TestRotationIsAsked(t *testing.T) {
	asked := func(w *world) (at int64) {
		w.view(func(v *state.View) { at = v.RotationCutoff() })
		return at
	}
	w := foundedAt(t, 4)
	if at := asked(w); at != 0 {
		t.Errorf("a new cluster: %d", at)
	}
	w.ok(w.command(command.Type_ROTATE_KEYS, "", nil))
	if at := asked(w); at != w.now {
		t.Errorf("%d, it is %d", at, w.now)
	}
	of := func(before int64) (n int) {
		w.view(func(v *state.View) {
			one, err := v.Tenant("ten_a")
			must(t, err)
			n = len(v.OldShards(one, before).Shards)
		})
		return n
	}
	w.ok(w.renew(2, "sub_1"))
	if n := of(start); n != 0 {
		t.Errorf("%d are old before there was one", n)
	}
	if n := of(w.now); n != 255 {
		t.Errorf("%d are old, want all but one", n)
	}
	w = foundedAt(t, 3)
	w.now += int64(time.Hour)
	w.ok(w.finalise(4))
	if at := asked(w); at != w.now {
		t.Errorf("after an upgrade: %d, it is %d", at, w.now)
	}
	w.ok(w.finalise(4))
	if at := asked(w); at == w.now {
		t.Error("it is asked each time")
	}
}
