package faces

import (
	"context"
	"time"
)

// MergeRuns does for the other model's galleries what maintenance does when a snapshot is due, and returns the
// number of runs that its customers are in afterwards.
func (m *Manager) MergeRuns(ctx context.Context, tenant string) (int, error) {
	_, all, err := m.getGalleries(tenant)
	if err != nil {
		return 0, err
	}
	if err := m.mergeRuns(ctx, all[1].modelGalleries); err != nil {
		return 0, err
	}
	view, err := m.syncedView(all[1])
	return len(view.lists[subjects].all()), err
}

// RebuildNow rebuilds the active model's galleries in the caller's goroutine. report is called after each face.
func (m *Manager) RebuildNow(ctx context.Context, tenant string, report func(done, of int)) error {
	_, all, err := m.getGalleries(tenant)
	if err != nil {
		return err
	}
	return m.rebuild(ctx, all[0].modelGalleries, report)
}

// KeepIndexes does one step of RunIndexes, as if the indexes had rested.
func (m *Manager) KeepIndexes(ctx context.Context) error {
	return m.keepIndexes(ctx, time.Now().Add(maxIndexRest))
}
