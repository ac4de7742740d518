package models

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/base/walk"
	"gatehouse/engine/onnx"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// This file gives customers the mean of selfie and portrait that they lack: those of a release that stored none, and all of them
// for a new model pack. Nothing waits for it, because a face without a mean is still searched.

const (
	// meansKind is the kind of the jobs.
	meansKind = "face_means"
	// meansPage is the number of enrolments that one view reads.
	meansPage = 1024
)

// meanCursors holds, for each tenant, the enrolment up to which no face lacks a mean that it could get. It is only in the leader's
// memory: the enrolments say who has one, so a new leader reads them again, and no picture twice.
type meanCursors struct {
	mu      sync.Mutex
	tenants map[string]meanCursor
}

type meanCursor struct {
	after uint64
	done  uint64 // faces whose pictures were looked for
}

func (c *meanCursors) get(tenant string) meanCursor {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.tenants[tenant]
}

// advance moves a cursor, unless it was moved or forgotten since it stood at from.
func (c *meanCursors) advance(tenant string, from, to uint64, done int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.tenants == nil {
		c.tenants = map[string]meanCursor{}
	}
	if was := c.tenants[tenant]; was.after == from {
		c.tenants[tenant] = meanCursor{after: to, done: was.done + uint64(done)}
	}
}

// rewind has the faces after an enrolment looked at again, because they have got another template.
func (c *meanCursors) rewind(tenant string, after uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if was := c.tenants[tenant]; was.after > after {
		c.tenants[tenant] = meanCursor{after: after}
	}
}

func (c *meanCursors) forget() {
	c.mu.Lock()
	defer c.mu.Unlock()
	clear(c.tenants)
}

// MeanJobs returns the source of one job for each real tenant whose customers lack a mean. Only the leader has any.
func (r *Recomputer) MeanJobs(leading func() bool) walk.Source {
	return func() (all []walk.Job, err error) {
		if !leading() || r.Store.Keys.Sealed() {
			r.means.forget()
			return nil, nil
		}
		tenants, err := state.Read(r.Store.State, (*state.View).Tenants)
		if err != nil {
			return nil, err
		}

		for _, t := range tenants {
			if t.Test != "" || r.Store.IsLocked(t.Id) || r.Store.IsMigrating(t.Id) {
				continue
			}
			if _, lacking, err := r.nextWithoutMean(t.Id); len(lacking) == 0 && err == nil {
				continue // the job reports an error
			}
			all = append(all, walk.Job{
				Key:      walk.Key{Kind: meansKind, Tenant: t.Id},
				Priority: walk.Low,
				Done:     r.means.get(t.Id).done,
				Run:      func(ctx context.Context, w *walk.Worker) error { return r.addMeans(ctx, w, t.Id) },
			})
		}
		return all, nil
	}
}

// nextWithoutMean returns a tenant's cursor, and the customers in the next page who lack a mean. If there are none, it moves the cursor
// past the page. It returns none while faces wait for a template, which matters more.
func (r *Recomputer) nextWithoutMean(tenant string) (after uint64, lacking []state.NumberedEnrolment, err error) {
	after = r.means.get(tenant).after
	var page []state.NumberedEnrolment
	err = r.Store.State.View(func(v *state.View) error {
		_, waiting, err := v.WaitingFaces(tenant)
		if err == nil && waiting == nil && v.SupportsMeans() {
			page, err = v.Enrolments(tenant, after, meansPage)
		}
		return err
	})
	if err != nil || len(page) == 0 {
		return after, nil, err
	}

	for _, e := range page {
		if e.List == state.FaceListSubjects && !e.HasMeans && len(lacking) < state.MaxRecomputed {
			lacking = append(lacking, e)
		}
	}
	if len(lacking) == 0 {
		r.means.advance(tenant, after, page[len(page)-1].Index, 0)
	}
	return after, lacking, nil
}

func (r *Recomputer) addMeans(ctx context.Context, w *walk.Worker, tenant string) error {
	for start := time.Now(); time.Since(start) < runTime; {
		after, lacking, err := r.nextWithoutMean(tenant)
		if err != nil || len(lacking) == 0 {
			return err
		}
		done, err := r.addMeansOf(ctx, w, tenant, lacking)
		if done > 0 {
			r.means.advance(tenant, after, lacking[done-1].Index, done)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// addMeansOf commits the means of the first faces, up to an error or the end of the batch's time, and returns their number.
func (r *Recomputer) addMeansOf(ctx context.Context, w *walk.Worker, tenant string, lacking []state.NumberedEnrolment) (done int, err error) {
	background := onnx.Claim{Owner: tenant, Background: true}.Context(ctx)
	cmd := &command.AddMeans{}
	for start := time.Now(); done < len(lacking) && time.Since(start) < batchTime; done++ {
		f := lacking[done]
		means, failure := r.missingMeans(background, w, tenant, f)
		if failure != nil && !isGone(failure) {
			err = fmt.Errorf("%s: %w", f.Id, failure)
			break
		}
		if len(means) > 0 {
			cmd.Faces = append(cmd.Faces, &command.FaceMeans{Enrolled: f.Index, Means: means})
		}
	}
	if len(cmd.Faces) == 0 {
		return done, err
	}

	caller := access.Caller{Tenant: tenant}
	e := proposal.Event(caller, audit.TemplateRecompute, "gallery", tenant)
	e.Facts = map[string]string{"first": lacking[0].Id, "last": lacking[done-1].Id}
	if _, failure := r.Store.Propose(ctx, caller, command.Type_ADD_MEANS, cmd, nil, e); failure != nil {
		return 0, errors.Join(err, failure)
	}
	return done, err
}
