package faces

import (
	"errors"
	"maps"
	"slices"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

// recomputedUpTo returns the current migration, and a tenant's cursors for enrolments and applicants in it.
func recomputedUpTo(v *state.View, tenant string) (*command.Migration, [2]uint64, error) {
	m, err := v.Migration()
	if err != nil || m.Next == "" {
		return m, [2]uint64{}, err
	}
	c, err := v.Recomputation(tenant)
	return m, [2]uint64{c.GetEnrolled(), c.GetApplicant()}, err
}

// followMigration adds the templates that were recomputed since the last sync. The caller holds t.mu.
func (m *Manager) followMigration(t *modelGalleries, migration *command.Migration, cursors [2]uint64) (err error) {
	switch {
	case migration.Id != t.migration.Id && migration.Next == t.model:
		return m.reset(t) // the model was retired and imported again, so the state no longer has these templates
	case migration.Id != t.migration.Id:
		err = m.reviewMissing(t, migration)
	case t.missing.count().sum() > 0:
		err = errors.Join(m.addRecomputed(t, (*state.View).Enrolments, t.recomputed[0], min(cursors[0], t.enrolled)),
			m.addRecomputed(t, (*state.View).Applicants, t.recomputed[1], min(cursors[1], t.applied)))
	}
	if err == nil {
		t.migration, t.recomputed = migration, cursors
	}
	return err
}

// addRecomputed adds the missing faces of a range of enrolment numbers that have got their template.
func (m *Manager) addRecomputed(t *modelGalleries, list func(*state.View, string, uint64, int) ([]state.NumberedEnrolment, error), after, until uint64) error {
	for after < until {
		page, err := state.Read(m.State, func(v *state.View) ([]state.NumberedEnrolment, error) { return list(v, t.id, after, batchSize) })
		if err != nil || len(page) == 0 {
			return err
		}
		after = page[len(page)-1].Index
		page = slices.DeleteFunc(page, func(e state.NumberedEnrolment) bool {
			return e.Index > until || !state.HasModel(e.Enrolment, t.model) || !t.missing.has(e.Index)
		})
		if err := m.enrol(t, page); err != nil {
			return err
		}
	}
	return nil
}

// reviewMissing looks at every missing face again when a migration has begun or ended. The cursors of the one before
// are gone, and a retirement may have given the face up.
func (m *Manager) reviewMissing(t *modelGalleries, migration *command.Migration) error {
	for numbers := range slices.Chunk(slices.Sorted(maps.Keys(t.missing.clone())), batchSize) {
		var page []state.NumberedEnrolment
		if err := m.State.View(func(v *state.View) error {
			for _, n := range numbers {
				switch e, err := v.Enrolment(t.id, n); {
				case errors.Is(err, state.ErrNotFound): // its removal comes next
				case err != nil:
					return err
				case state.IsRetired(migration, e):
					t.missing.remove(n)
				case state.HasModel(e, t.model):
					page = append(page, state.NumberedEnrolment{Index: n, Enrolment: e})
				}
			}
			return nil
		}); err != nil {
			return err
		}
		if err := m.enrol(t, page); err != nil {
			return err
		}
	}
	return nil
}

// isRecomputing reports whether some of a tenant's faces still wait for a template.
func (m *Manager) isRecomputing(tenant string) (is bool, err error) {
	err = m.State.View(func(v *state.View) error {
		c, err := v.Recomputation(tenant)
		is = c.GetSessions().GetWaiting()+c.GetBlocklist().GetWaiting() > 0
		return err
	})
	return is, err
}
