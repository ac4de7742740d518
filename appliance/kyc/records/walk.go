package records

import (
	"context"
	"slices"
	"time"

	"gatehouse/appliance/base/task"
	"gatehouse/appliance/base/walk"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

const (
	// walkPage rows, or countPage keys, are read per view, in about a millisecond. An open view blocks writes to the state.
	walkPage  = 512
	countPage = 4096
	// reportWithin is the deadline of a report. Nobody waits longer for one.
	reportWithin = time.Hour
)

// IDs is a method of state.View that returns a page of a tenant's IDs, such as SubjectIDs.
type IDs func(v *state.View, tenant, after string, limit int) []string

// Count returns how many of a tenant's rows a walk has passed if its last one was cursor, and how many there are.
func (s *Store) Count(ctx context.Context, w *walk.Worker, ids IDs, tenant, cursor string) (passed, total uint64, err error) {
	for after := ""; ; {
		page, err := ReadInTurn(ctx, s, w, func(v *state.View) ([]string, error) { return ids(v, tenant, after, countPage), nil })
		if err != nil {
			return 0, 0, err
		}
		for _, id := range page {
			if total++; id <= cursor {
				passed++
			}
		}
		if len(page) < countPage {
			return passed, total, nil
		}
		after = page[len(page)-1]
	}
}

// ReadInTurn is state.Read as one step of a job.
func ReadInTurn[T any](ctx context.Context, s *Store, w *walk.Worker, read func(*state.View) (T, error)) (found T, err error) {
	err = w.Step(ctx, func() (err error) {
		found, err = state.Read(s.State, read)
		return err
	})
	task.NoteProgress(ctx)
	return found, err
}

// Report runs a job that changes nothing, and for which a request waits. It runs on this node, whichever leads, and ends with ctx.
func (s *Store) Report(ctx context.Context, tenant, name string, run func(context.Context, *walk.Worker) error) error {
	return s.Walks.Do(ctx, walk.Job{
		Key:      walk.Key{Kind: "report", Tenant: tenant, Name: name},
		Priority: walk.Normal,
		Within:   reportWithin,
		Run:      run,
	})
}

// ReportOnPeople runs a Report that calls visit, concurrently, with the first subject of each person who is not erased. It returns
// what they have found, in the order of the subjects.
func ReportOnPeople[T any](ctx context.Context, s *Store, tenant, name string, visit func(*command.Subject) ([]T, error)) (all []T, err error) {
	err = s.Report(ctx, tenant, name, func(ctx context.Context, w *walk.Worker) error {
		done, total, err := s.Count(ctx, w, (*state.View).SubjectIDs, tenant, "")
		if err != nil {
			return err
		}

		for after := ""; ; {
			w.Report(done, total)
			page, err := ReadInTurn(ctx, s, w, func(v *state.View) ([]*command.Subject, error) { return v.Subjects(tenant, after, walkPage) })
			if err != nil || len(page) == 0 {
				return err
			}

			found := make([][]T, len(page))
			if err := w.Each(ctx, len(page), func(i int) (err error) {
				if u := page[i]; u.Person == "" && u.ErasedNs == 0 {
					found[i], err = visit(u)
					task.NoteProgress(ctx)
				}
				return err
			}); err != nil {
				return err
			}
			all = append(all, slices.Concat(found...)...)
			after, done = page[len(page)-1].Id, done+uint64(len(page))
		}
	})
	return all, err
}
