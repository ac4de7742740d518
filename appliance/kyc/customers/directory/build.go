package directory

import (
	"context"
	"time"

	"gatehouse/appliance/base/walk"
	"gatehouse/appliance/kyc/records"
	"gatehouse/store/state"
)

const (
	// buildPage is the number of customers that a job reads between two locks of the index.
	buildPage = 1024
	// buildWithin is the deadline of a build: it includes a night, when a node has its cores to itself.
	buildWithin = 24 * time.Hour
)

// Jobs is a walk.Source. Its jobs complete this node's large indexes.
func (d *Directory) Jobs() (all []walk.Job, _ error) {
	for _, t := range d.all() {
		if t.needsJob.Load() {
			all = append(all, walk.Job{
				Key:      walk.Key{Kind: "customer_index", Tenant: t.tenant},
				Priority: walk.Normal,
				Within:   buildWithin,
				Run:      func(ctx context.Context, w *walk.Worker) error { return d.complete(ctx, w, t) },
			})
		}
	}
	return all, nil
}

// complete reads the rest of a tenant's customers on all free cores. It holds the index's lock only to add a page, so that searches
// and erasures do not wait for it.
func (d *Directory) complete(ctx context.Context, w *walk.Worker, t *tenantIndex) error {
	t.mu.Lock()
	build, isDue := t.build, t.needsJob.Load()
	cursor, describe := t.cursor, t.describe
	t.mu.Unlock()
	if !isDue {
		return nil
	}
	done, total, err := d.store.Count(ctx, w, (*state.View).SubjectIDs, t.tenant, cursor)
	if err != nil {
		return err
	}

	for {
		w.Report(done, total)
		var since uint64
		subjects, err := records.ReadInTurn(ctx, d.store, w, func(v *state.View) (_ []string, err error) {
			_, since, _, err = v.ChangedSubjects(t.tenant, 0)
			return v.SubjectIDs(t.tenant, cursor, buildPage), err
		})
		if err != nil {
			return err
		}

		page := make([]customer, len(subjects))
		if err := w.Each(ctx, len(page), func(i int) (err error) {
			page[i], err = d.read(t.tenant, subjects[i], describe)
			return err
		}); err != nil {
			return err
		}
		if more, err := d.addPage(t, build, since, page); !more {
			return err
		}
		cursor, done = subjects[len(subjects)-1], done+uint64(len(subjects))
	}
}

// addPage adds the customers that a build has read after the position since of the state's changes, and reports whether the job
// goes on. One who has changed meanwhile is left to a step, which may already have removed them after an erasure.
func (d *Directory) addPage(t *tenantIndex, build int, since uint64, page []customer) (more bool, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	isOutdated, isKnown := map[string]bool{}, false
	err = d.store.State.View(func(v *state.View) error {
		changed, _, complete, err := v.ChangedSubjects(t.tenant, since)
		for _, subject := range changed {
			for _, one := range append(v.LinkedSubjects(t.tenant, subject), subject) { // a person's row covers all their subjects
				isOutdated[one] = true
			}
		}
		isKnown = complete
		return err
	})
	if err != nil || !isKnown || t.build != build {
		return false, err
	}

	for _, c := range page {
		t.cursor = c.subject
		if isOutdated[c.subject] {
			t.queued[c.subject] = true
		} else {
			t.put(c)
		}
	}
	t.built = len(page) < buildPage
	t.needsJob.Store(!t.built)
	return !t.built, nil
}
