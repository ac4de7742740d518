package faces

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"gatehouse/appliance/base/task"
	"gatehouse/engine/gallery"
	"gatehouse/store/disk"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

const (
	// A snapshot is rewritten once it lacks at least 1,000 changes and a twentieth of the gallery. Decrypting
	// 1,000 templates takes about 20 ms (BenchmarkRebuild).
	dueChanges = 1000
	duePart    = 20
	// shutdownChanges is the number of changes that justifies a snapshot at shutdown.
	shutdownChanges = 256
	// saveEvery is the minimum time between two snapshots of one tenant.
	saveEvery = 5 * time.Minute
)

func (m *Manager) snapshotPath(tenant string, slot, list int) string {
	return filepath.Join(m.Dir, tenant+"."+listName(list)+[]string{"", "-2"}[slot])
}

const tempSuffix = ".new"

// isSnapshotDue reports whether it is time to write a snapshot.
func (m *Manager) isSnapshotDue(t *modelGalleries) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	n := t.lists[subjects].len() + t.lists[blocklist].len()
	return time.Since(t.saved) >= saveEvery && (t.changes >= max(dueChanges, n/duePart) || n >= dueChanges && (t.stale || m.isKeyExpired(t)))
}

func (m *Manager) shouldSaveOnClose(t *modelGalleries) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	n := t.lists[subjects].len() + t.lists[blocklist].len()
	return t.changes >= shutdownChanges || n >= shutdownChanges && (t.stale || m.isKeyExpired(t))
}

// isKeyExpired reports whether an erasure has destroyed the snapshots' key.
func (m *Manager) isKeyExpired(t *modelGalleries) bool {
	of, err := m.tenantKey(t.id)
	if err != nil {
		return false
	}
	now, err := of.TransientVersion()
	return err == nil && now != t.keyGeneration
}

// deleteSnapshots deletes a tenant's snapshots, which may hold removed faces.
func (m *Manager) deleteSnapshots(t *modelGalleries) error {
	found := false
	for list := range persistedLists {
		for _, name := range []string{m.snapshotPath(t.id, t.slot, list), m.snapshotPath(t.id, t.slot, list) + tempSuffix} {
			err := os.Remove(name)
			if err != nil && !errors.Is(err, os.ErrNotExist) {
				return err
			}
			found = found || err == nil
		}
	}
	if !found {
		return nil
	}
	return m.checkFsync(disk.SyncDir(m.Dir))
}

// checkFsync calls Fatal if err is a failed fsync, and returns err.
func (m *Manager) checkFsync(err error) error {
	if errors.Is(err, disk.ErrSync) {
		m.Fatal(err)
	}
	return err
}

// saveSnapshots writes snapshots of both persisted lists. It discards the snapshots if a face was removed
// meanwhile.
func (m *Manager) saveSnapshots(ctx context.Context, t *modelGalleries) error {
	t.mu.Lock()
	t.saved = time.Now() // also on failure, to delay the retry
	rows := t.lists[subjects].len() + t.lists[blocklist].len()
	if !m.HasSpace(uint64(rows) * uint64(gallery.SnapshotRowSize(t.dimension))) {
		t.mu.Unlock()
		return nil
	}
	if _, err := m.syncLocked(t); err != nil {
		t.mu.Unlock()
		return err
	}
	// The galleries now hold everything that is applied for this tenant.
	index, changes, wiped, lists := t.lastIndex(), t.changes, t.wiped, t.lists
	t.mu.Unlock()
	if isFragmented(lists) {
		return nil
	}
	of, err := m.tenantKey(t.id)
	if err != nil {
		return err
	}
	passing, err := of.TransientVersion()
	if err != nil {
		return err
	}
	digest, _, err := m.hashEnrolments(ctx, t, index)
	if err != nil {
		return err
	}
	for list, l := range lists[:persistedLists] {
		h := &header{Format: fileFormat, Tenant: t.id, List: listName(list), Model: t.model, Index: index, Digest: digest}
		if err := m.writeSnapshotFile(ctx, l.all()[0], h, m.snapshotPath(t.id, t.slot, list)+tempSuffix); err != nil {
			return errors.Join(err, m.removeTempFiles(t)) // the previous snapshot is still valid
		}
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if _, err := m.syncLocked(t); err != nil {
		return errors.Join(err, m.removeTempFiles(t))
	}
	if t.wiped != wiped || t.lists != lists {
		return m.deleteSnapshots(t)
	}
	for list := range persistedLists {
		if err := os.Rename(m.snapshotPath(t.id, t.slot, list)+tempSuffix, m.snapshotPath(t.id, t.slot, list)); err != nil {
			return err
		}
	}
	if err := m.checkFsync(disk.SyncDir(m.Dir)); err != nil {
		return err
	}
	t.changes -= changes
	t.stale, t.keyGeneration = false, passing
	return nil
}

// isFragmented reports whether a persisted list has several runs, which a snapshot cannot hold.
func isFragmented(lists [3]*faceList) bool {
	return len(lists[subjects].all())+len(lists[blocklist].all()) > persistedLists
}

// lastIndex returns the log index of the newest enrolment or removal in the galleries.
func (t *modelGalleries) lastIndex() uint64 { return max(t.enrolled, t.removed) }

func (m *Manager) writeSnapshotFile(ctx context.Context, g *gallery.Gallery, h *header, path string) (err error) {
	of, err := m.tenantKey(h.Tenant)
	if err != nil {
		return err
	}
	key := make([]byte, 32)
	defer clear(key)
	if _, err := io.ReadFull(m.Rand, key); err != nil {
		return err
	}
	if h.Key, err = of.SealTransient(h.place(), key); err != nil {
		return err
	}
	f, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	defer func() {
		if closed := f.Close(); err == nil {
			err = closed
		}
	}()
	front, err := h.encode()
	if err != nil {
		return err
	}
	p, err := newChunkCipher(key, front)
	if err != nil {
		return err
	}
	if _, err := f.Write(front); err != nil {
		return err
	}
	w := &encryptWriter{chunkCipher: p, to: progressWriter{ctx, f}, buffer: make([]byte, 0, chunkSize+tagSize)}
	defer func() { clear(w.buffer[:cap(w.buffer)]) }()
	if err := errors.Join(g.WriteSnapshot(ctx, w, h.Index), w.Close()); err != nil {
		return err
	}
	if err := f.Sync(); err != nil {
		return m.checkFsync(fmt.Errorf("%w: fsync of %s: %w", disk.ErrSync, path, err))
	}
	return nil
}

// progressWriter notes each write as progress.
type progressWriter struct {
	ctx context.Context
	to  io.Writer
}

func (w progressWriter) Write(b []byte) (int, error) {
	defer task.NoteProgress(w.ctx)
	return w.to.Write(b)
}

// tenantKey unwraps a tenant's key.
func (m *Manager) tenantKey(tenant string) (*keys.Tenant, error) {
	return state.Read(m.State, func(v *state.View) (*keys.Tenant, error) { return m.unwrapTenantKey(v, tenant) })
}

// snapshotHeader returns the unverified header of a tenant's snapshot, which is empty if there is none.
func (m *Manager) snapshotHeader(id string, slot int) *header {
	f, err := os.Open(m.snapshotPath(id, slot, subjects))
	if err != nil {
		return &header{}
	}
	defer f.Close()
	h, _, err := readHeader(f)
	if err != nil {
		return &header{}
	}
	return h
}
