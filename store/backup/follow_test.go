package backup_test

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"golang.org/x/sys/unix"

	"gatehouse/store/backup"
	"gatehouse/store/command"
)

func TestFollowStopsBeforeDamage(t *testing.T) {
	w := newWorld(t)
	w.copies()
	follower, err := rebuilt(t, w.archive)
	must(t, err)
	follow := func(want uint64, blocked error) {
		t.Helper()
		at, _ := follower.Applied()
		step, err := w.archive.NextStep(t.Context(), 1, at)
		must(t, err)
		must(t, w.archive.ApplyStep(t.Context(), step, follower, func(*command.Answer) {}))
		if at, hash := follower.Applied(); at != want || hash != w.hashes[want] || !errors.Is(step.Blocked, blocked) {
			t.Fatalf("at entry %d, blocked by %v; want %d, %v", at, step.Blocked, want, blocked)
		}
	}
	for _, first := range []uint64{2, 5, 8} {
		w.record(3)
		w.logs(first)
	}
	parts, err := filepath.Glob(filepath.Join(w.dir, "log", "*", "*", "*"))
	must(t, err)
	must(t, os.Truncate(parts[1], 70))
	follow(4, backup.ErrDamaged)
	must(t, os.Remove(parts[1]))
	follow(4, backup.ErrMissing)
	w.logs(3) // another writer's part covers the gap
	follow(10, nil)
	follow(10, nil)
}

func TestFence(t *testing.T) {
	own, foreign := newKeys(t), newKeys(t)
	target, err := backup.OpenDir(t.TempDir(), "nod_a")
	must(t, err)
	f := &backup.Fence{Cluster: cluster, Epoch: 3, Standby: "nod_s", Index: 7}
	good, err := f.Sign(own)
	must(t, err)
	forged, err := f.Sign(foreign)
	must(t, err)
	for name, signed := range map[string][]byte{"empty": nil, "forged": forged, "altered": bytes.Replace(good, []byte(":7"), []byte(":8"), 1)} {
		must(t, backup.ReplaceFence(t.Context(), target, 3, signed))
		found, _, err := backup.FindFence(t.Context(), target, cluster, 1, own)
		assert.Nil(t, found, "%s: found", name)
		assert.ErrorIs(t, err, backup.ErrFence, name)
	}
	must(t, backup.ReplaceFence(t.Context(), target, 3, good))
	must(t, backup.PutFence(t.Context(), target, 2, forged))
	if found, _, err := backup.FindFence(t.Context(), target, cluster, 1, own); err != nil || found.Index != 7 {
		t.Errorf("behind a forged fence: %+v, %v", found, err)
	}
	if err := backup.PutFence(t.Context(), target, 3, good); !errors.Is(err, fs.ErrExist) {
		t.Errorf("a second fence: %v", err)
	}
	must(t, backup.PutFence(t.Context(), target, 4, good))
	if found, _, _ := backup.FindFence(t.Context(), target, cluster, 3, own); found != nil {
		t.Errorf("a copy of its own fence stops the promoted cluster: %+v", found)
	}
}

func FuzzFence(f *testing.F) {
	k := newKeys(f)
	good, err := (&backup.Fence{Cluster: cluster, Epoch: 2, Index: 7}).Sign(k)
	must(f, err)
	f.Add(good)
	f.Fuzz(func(t *testing.T, signed []byte) {
		_, _ = backup.ParseFence(signed)
		if fence, err := backup.OpenFence(signed, cluster, k); err == nil && (fence.Epoch != 2 || fence.Index != 7) {
			t.Errorf("accepted %q", signed)
		}
	})
}

// Opening a FIFO blocks in the kernel and ignores the context, as a dead NFS mount does.
func TestBoundedTargetAbandonsAHangingCall(t *testing.T) {
	dir := t.TempDir()
	fifo := filepath.Join(dir, "piece")
	must(t, unix.Mkfifo(fifo, 0o600))
	_, err := backup.Location{Address: dir}.OpenBounded("nod_a", 20*time.Millisecond).Get(t.Context(), "piece")
	assert.ErrorIs(t, err, context.DeadlineExceeded)
	assert.False(t, backup.IsDataLoss(err), "IsDataLoss: %v", err)
	release, err := os.OpenFile(fifo, os.O_RDWR, 0)
	must(t, err)
	must(t, release.Close())
}
