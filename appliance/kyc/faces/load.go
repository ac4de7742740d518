package faces

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"

	"gatehouse/engine/gallery"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// readSnapshots loads a tenant's two persisted lists, and concurrently checks them against the enrolments in
// the state. It returns errSnapshot or gallery.ErrSnapshot if they differ, or ctx's error.
func (m *Manager) readSnapshots(ctx context.Context, id string, s Space, slot int) (_ *modelGalleries, err error) {
	t, err := m.newGalleries(id, s.Model, s.Dimension, slot)
	if err != nil {
		return nil, err
	}
	files, err := m.openSnapshots(id, slot)
	if err != nil {
		return nil, err
	}
	defer files.close()
	p := &m.reading
	t.keyGeneration, t.progress = files.keyGeneration, p
	defer func() {
		if err != nil {
			t.close()
		}
	}()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	index, gone := files.index, uint64(0)
	if err := m.State.View(func(v *state.View) error { gone = v.RemovalsPrunedUpTo(id); return nil }); err != nil {
		return nil, err
	}
	var c *enrolmentCounts
	var walk sync.WaitGroup
	walk.Go(func() { _ = m.State.PrefetchEnrolments(ctx) }) // only an optimisation
	walk.Go(func() {
		digest, found, err := m.hashEnrolments(ctx, t, index)
		if err == nil && !slices.Equal(digest, files.digest) {
			err = fmt.Errorf("%w: enrolment digest mismatch at log entry %d", errSnapshot, index)
		}
		if err != nil {
			cancel(err)
		}
		c = found
	})
	for list, r := range files.readers {
		if head, err := gallery.ReadSnapshotHeader(r, r.size); err == nil {
			p.total.Add(int64(head.Rows))
		}
		g, inside, err := gallery.ReadSnapshot(ctx, t.lists[list].config, r, r.size, func(n int) { p.done.Add(int64(n)) })
		if err == nil {
			t.lists[list] = newFaceList(t.lists[list].config, g)
			if inside != index {
				err = fmt.Errorf("%w: log index mismatch between header and contents", errSnapshot)
			}
		}
		if err != nil {
			cancel(err)
			break
		}
	}
	walk.Wait()
	if err := context.Cause(ctx); err != nil {
		return nil, err
	}
	for list, g := range t.lists[:persistedLists] {
		if n := g.len(); n != c.perList[list] { // a damaged template was skipped; rebuild to retry it
			return nil, fmt.Errorf("%w: template count mismatch: %d in the snapshot, %d in the state", errSnapshot, n, c.perList[list])
		}
	}
	t.missing = c.missing
	t.enrolled, t.removed = index, max(index, gone) // the digest matched, so no pruned removal affects these lists
	return t, nil
}

// snapshotFiles holds the open snapshots of a tenant's two lists, taken at the same index.
type snapshotFiles struct {
	files         []*os.File
	readers       []*decryptReader
	index         uint64
	digest        []byte
	keyGeneration uint32 // generation of the snapshot key
}

func (o *snapshotFiles) close() {
	for _, f := range o.files {
		f.Close()
	}
}

func (m *Manager) openSnapshots(id string, slot int) (_ *snapshotFiles, err error) {
	now, err := state.Read(m.State, func(v *state.View) (uint64, error) { return v.Serial(id) })
	if err != nil {
		return nil, err
	}
	of, err := m.tenantKey(id)
	if err != nil {
		return nil, err
	}
	o := &snapshotFiles{}
	if o.keyGeneration, err = of.TransientVersion(); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			o.close()
		}
	}()
	for list := range persistedLists {
		f, err := os.Open(m.snapshotPath(id, slot, list))
		if err != nil {
			return nil, err
		}
		o.files = append(o.files, f)
		h, r, err := openFile(f, func(h *header) ([]byte, error) {
			switch {
			case h.Tenant != id || h.List != listName(list):
				return nil, fmt.Errorf("%w: the file belongs to tenant %.40q, list %.20q", errSnapshot, h.Tenant, h.List)
			case h.Index > now:
				return nil, fmt.Errorf("%w: snapshot index %d is newer than the state's index %d", errSnapshot, h.Index, now)
			case list > 0 && (h.Index != o.index || !slices.Equal(h.Digest, o.digest)):
				return nil, fmt.Errorf("%w: the subjects and blocklist files are from different snapshots", errSnapshot)
			}
			key, err := of.OpenTransient(h.place(), h.Key)
			if err != nil && !errors.Is(err, keys.ErrSealed) {
				err = fmt.Errorf("%w: %w", errSnapshot, err)
			}
			return key, err
		})
		if err != nil {
			return nil, err
		}
		o.readers = append(o.readers, r)
		o.index, o.digest = h.Index, h.Digest
	}
	return o, nil
}

// load returns a tenant's up-to-date galleries of one model. It uses the snapshots if they are valid, and rebuilds from
// the templates otherwise.
func (m *Manager) load(ctx context.Context, id string, s Space, slot int) (*modelGalleries, error) {
	t, err := m.readSnapshots(ctx, id, s, slot)
	switch {
	case err == nil:
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case errors.Is(err, keys.ErrSealed):
		return nil, err
	default:
		if errors.Is(err, keys.ErrErased) {
			m.Log.Info("an erasure invalidated a gallery's snapshot; the gallery is rebuilt from the templates", "tenant", id)
		} else if !errors.Is(err, os.ErrNotExist) || m.hasSnapshot(id, slot) { // also warn if only one of the two files exists
			m.Log.Warn("a gallery's snapshot cannot be used; the gallery is rebuilt from the templates", "tenant", id, "error", err)
		}
		if t, err = m.newGalleries(id, s.Model, s.Dimension, slot); err != nil {
			return nil, err
		}
		t.stale, t.progress = true, &m.reading
	}
	if err := m.removeTempFiles(t); err != nil {
		return nil, err
	}
	if err := m.catchUp(ctx, t); err != nil {
		t.close()
		return nil, err
	}
	return t, nil
}

// hasSnapshot reports whether a tenant has a snapshot of any list.
func (m *Manager) hasSnapshot(id string, slot int) bool {
	for list := range persistedLists {
		if _, err := os.Lstat(m.snapshotPath(id, slot, list)); err == nil {
			return true
		}
	}
	return false
}

// removeTempFiles removes the files left by an interrupted save.
func (m *Manager) removeTempFiles(t *modelGalleries) error {
	for list := range persistedLists {
		if err := os.Remove(m.snapshotPath(t.id, t.slot, list) + tempSuffix); err != nil && !errors.Is(err, os.ErrNotExist) {
			return err
		}
	}
	return nil
}

// catchUp is like syncLocked, but reports progress and can be cancelled.
func (m *Manager) catchUp(ctx context.Context, t *modelGalleries) error {
	if t.enrolled == 0 {
		if t.removed > 0 { // an unusable snapshot may still hold a removed face
			if err := m.deleteSnapshots(t); err != nil {
				return err
			}
		}
		_, c, err := m.hashEnrolments(ctx, t, maxIndex)
		if err != nil {
			return err
		}
		t.progress.total.Add(int64(c.count))
	}
	// The next pages are decrypted while one is enrolled, which only one core can do.
	pages := make(chan decryptedFaces, 1)
	group, ctx := errgroup.WithContext(ctx)
	after := t.enrolled
	group.Go(func() error { defer close(pages); return m.decryptPages(ctx, t, after, pages) })
	group.Go(func() error {
		for page := range pages {
			if err := m.enrolDecrypted(t, page, t.countLoaded); err != nil {
				return err
			}
		}
		return nil
	})
	if err := group.Wait(); err != nil {
		return err
	}
	_, err := m.syncLocked(t)
	return err
}

// decryptPages sends the faces that were enrolled after a log index.
func (m *Manager) decryptPages(ctx context.Context, t *modelGalleries, after uint64, pages chan<- decryptedFaces) error {
	for ctx.Err() == nil {
		page, err := state.Read(m.State, func(v *state.View) ([]state.NumberedEnrolment, error) { return v.Enrolments(t.id, after, batchSize) })
		if err != nil || len(page) == 0 {
			return cmp.Or(err, ctx.Err())
		}
		after = page[len(page)-1].Index
		select {
		case pages <- m.decryptTemplates(t, page):
		case <-ctx.Done():
		}
	}
	return ctx.Err()
}

// maxIndex is greater than the index of every log entry.
const maxIndex = ^uint64(0) - 1

// countLoaded records one loaded template and reports the progress.
func (t *modelGalleries) countLoaded() {
	n := t.progress.done.Add(1)
	if t.report != nil {
		t.report(int(n), int(t.progress.total.Load()))
	}
}
