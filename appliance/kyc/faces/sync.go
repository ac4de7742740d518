package faces

import (
	"errors"
	"fmt"

	"gatehouse/engine/gallery"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// batchSize is the number of rows read per view. An open view blocks writes to the state.
const batchSize = 512

// syncAll syncs a tenant's galleries of every model.
func (m *Manager) syncAll(t *tenant) (err error) {
	for _, g := range t.galleries() {
		err = errors.Join(err, m.sync(g))
	}
	return err
}

// sync updates a tenant's galleries to the current state, applying removals first.
func (m *Manager) sync(t *modelGalleries) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	_, err := m.syncLocked(t)
	return err
}

// syncPosition holds the newest enrolment and applicant in the galleries.
type syncPosition struct {
	enrolled, applied uint64
}

// syncLocked is sync for a caller that holds t.mu. It returns the position reached.
func (m *Manager) syncLocked(t *modelGalleries) (n syncPosition, err error) {
	if t.closed {
		return n, gallery.ErrClosed
	}
	for {
		var migration *command.Migration
		var cursors [2]uint64
		var enrolled, applied []state.NumberedEnrolment
		var removed []state.Removal
		missed := false
		if err := m.State.View(func(v *state.View) (err error) {
			n = syncPosition{v.NewestEnrolment(t.id), v.NewestApplicant(t.id)}
			if missed = v.RemovalsPrunedUpTo(t.id) > t.removed; missed {
				return nil
			}
			migration, cursors, err = recomputedUpTo(v, t.id)
			if err == nil && v.NewestRemoval(t.id) > t.removed {
				removed, err = v.Removals(t.id, t.removed, batchSize)
			}
			if err == nil && n.enrolled > t.enrolled {
				enrolled, err = v.Enrolments(t.id, t.enrolled, batchSize)
			}
			if err == nil && n.applied > t.applied {
				applied, err = v.Applicants(t.id, t.applied, batchSize)
			}
			return err
		}); err != nil {
			return n, err
		}
		if missed {
			if err := m.reset(t); err != nil {
				return n, err
			}
			continue
		}
		if migration.Id != t.migration.Id || cursors != t.recomputed {
			if err := m.followMigration(t, migration, cursors); err != nil {
				return n, err
			}
			continue
		}
		if len(removed)+len(enrolled)+len(applied) == 0 {
			return n, nil
		}
		if err := m.applyRemovals(t, removed); err != nil {
			return n, err
		}
		if err := m.enrol(t, append(enrolled, applied...)); err != nil {
			return n, err
		}
	}
}

// reset empties galleries that may hold templates which the state lacks, such as after they have missed removals that
// the state has since pruned.
func (m *Manager) reset(t *modelGalleries) error {
	fresh, err := m.newGalleries(t.id, t.model, t.dimension, t.slot)
	if err != nil {
		return err
	}
	t.close()
	t.contents, t.stale = fresh.contents, true
	return m.deleteSnapshots(t)
}

func (m *Manager) applyRemovals(t *modelGalleries, removed []state.Removal) error {
	wiped := t.wiped
	for _, r := range removed {
		list := listIndex(r.List)
		t.missing.remove(r.Enrolled)
		if err := t.lists[list].remove(r.Enrolled); err != nil {
			return err
		}
		t.removed = r.Index
		if list < persistedLists {
			t.changes++
			t.wiped++
			t.stale = true
		}
	}
	if t.wiped > wiped {
		return m.deleteSnapshots(t)
	}
	return nil
}

// enrol decrypts templates in parallel and adds them in order.
func (m *Manager) enrol(t *modelGalleries, enrolled []state.NumberedEnrolment) error {
	return m.enrolDecrypted(t, m.decryptTemplates(t, enrolled), func() {})
}

// enrolDecrypted adds templates in order, and calls progress for each.
func (m *Manager) enrolDecrypted(t *modelGalleries, d decryptedFaces, progress func()) error {
	for i, e := range d.enrolled {
		switch v, err := d.vectors[i], d.errs[i]; {
		case errors.Is(err, errRemoved): // its removal comes next
		case errors.Is(err, keys.ErrSealed):
			return err
		case err == nil && v == nil:
			if !state.IsRetired(t.migration, e.Enrolment) {
				t.missing.add(e.Index, listIndex(e.List))
			}
		default:
			if err == nil {
				err = t.lists[listIndex(e.List)].enrol(e.Index, gallery.Template{Model: t.model, Vector: v})
				clear(v)
			}
			switch {
			case errors.Is(err, gallery.ErrClosed), errors.Is(err, gallery.ErrOrder):
				return fmt.Errorf("template of %s: %w", e.Id, err)
			case err != nil: // damaged or over capacity: skip it; others are still compared, but no face is known to be new
				m.Log.Error("a template cannot be used", "tenant", t.id, "of", e.Id, "error", err)
				t.missing.add(e.Index, listIndex(e.List))
			default: // only now, so that a concurrent search finds the face in one place or the other
				t.missing.remove(e.Index)
			}
		}
		if listIndex(e.List) == applicants {
			t.applied = max(t.applied, e.Index)
		} else {
			t.enrolled = max(t.enrolled, e.Index)
			t.changes++
		}
		progress()
	}
	return nil
}
