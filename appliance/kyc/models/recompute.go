package models

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/base/walk"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/packs"
	"gatehouse/appliance/kyc/policy"
	"gatehouse/appliance/kyc/records"
	"gatehouse/engine/onnx"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

const (
	// recomputationKind is the kind of the jobs.
	recomputationKind = "recomputation"
	// recomputeWithin is their deadline. Nothing depends on it, and a recomputation that stops has an earlier alarm.
	recomputeWithin = 30 * 24 * time.Hour
	// runTime ends a job's run, which starts again at once. Only then does the scheduler forget an earlier failure.
	runTime = time.Minute
	// batchTime ends a batch early, so that a slow recomputation shows progress and loses little in a crash.
	batchTime = 10 * time.Second
)

// RecomputerConfig holds the dependencies of a Recomputer.
type RecomputerConfig struct {
	Store    *records.Store
	Models   packs.Source
	Verifier *measurement.Verifier
	Policies *policy.Manager // for the layouts of documents
}

// Recomputer gives the stored faces the template that they lack during a model migration, from their selfies. It is
// safe for concurrent use.
//
// The leader does the work, a batch at a time. Its position is in the replicated state, so it keeps nothing that a
// crash or a change of leader could lose except the current batch. See faces/DESIGN.md.
type Recomputer struct {
	RecomputerConfig
	means meanCursors
}

// NewRecomputer returns a Recomputer.
func NewRecomputer(c RecomputerConfig) *Recomputer { return &Recomputer{RecomputerConfig: c} }

// Jobs returns the source of one job for each tenant whose faces wait.
func (r *Recomputer) Jobs(leading func() bool) walk.Source {
	return func() (all []walk.Job, err error) {
		runsHere := leading() && !r.Store.Keys.Sealed()
		err = r.Store.State.View(func(v *state.View) error {
			m, err1 := v.Migration()
			_, byTenant, err2 := v.TemplateProgress()
			if err := errors.Join(err1, err2); err != nil {
				return err
			}

			for _, p := range byTenant {
				t, err := v.Tenant(p.Tenant)
				if err != nil {
					return err
				}
				if _, next, err := v.WaitingFaces(t.Id); (next == nil && err == nil) || r.Store.Keys.TenantLocked(t.Id, t.Key) {
					continue // the job reports an error, and a lock has its own alarm
				}

				j := walk.Job{Key: walk.Key{Kind: recomputationKind, Tenant: t.Id}, Priority: walk.Low, Within: recomputeWithin}
				j.Since = time.Unix(0, m.BegunNs)
				j.Done, j.Total = p.Faces-p.Waiting, p.Faces
				if runsHere {
					j.Run = func(ctx context.Context, w *walk.Worker) error { return r.recompute(ctx, w, t) }
				}
				all = append(all, j)
			}
			return nil
		})
		return all, err
	}
}

func (r *Recomputer) recompute(ctx context.Context, w *walk.Worker, tenant *command.Tenant) error {
	for start := time.Now(); time.Since(start) < runTime; {
		if committed, err := r.recomputeBatch(ctx, w, tenant); !committed || err != nil {
			return err
		}
	}
	return nil
}

// recomputeBatch recomputes a tenant's next faces. If one of them has to wait, it commits those before it.
func (r *Recomputer) recomputeBatch(ctx context.Context, w *walk.Worker, tenant *command.Tenant) (committed bool, err error) {
	var faces []state.WaitingFace
	var cmd *command.RecomputeTemplates
	if err := r.Store.State.View(func(v *state.View) (err error) {
		faces, cmd, err = v.WaitingFaces(tenant.Id)
		return err
	}); err != nil || cmd == nil {
		return false, err
	}
	cmd.Faces, err = r.recomputeFaces(onnx.Claim{Owner: tenant.Id, Background: true}.Context(ctx), w, tenant, faces)
	done := len(cmd.Faces)
	if done < len(faces) {
		if done == 0 {
			return false, err
		}
		cmd.Until = faces[done-1].Index
	}
	caller := access.Caller{Tenant: tenant.Id}
	e := proposal.Event(caller, audit.TemplateRecompute, "gallery", tenant.Id)
	if done > 0 {
		e.Facts = map[string]string{"first": faces[0].Id, "last": faces[done-1].Id}
	}
	_, failure := r.Store.Propose(ctx, caller, command.Type_RECOMPUTE_TEMPLATES, cmd, nil, e)
	r.means.rewind(tenant.Id, cmd.After)
	if refused := (proposal.RefusalError{}); errors.As(failure, &refused) && (refused.Refusal == state.StaleAttempt || refused.Refusal == state.ModelsChanged) {
		return false, nil // another leader was faster, or the migration has ended
	}
	return failure == nil, errors.Join(err, failure)
}

// recomputeFaces returns the outcomes of the first faces, up to an error or the end of the batch's time.
func (r *Recomputer) recomputeFaces(ctx context.Context, w *walk.Worker, tenant *command.Tenant,
	faces []state.WaitingFace) (done []*command.Recomputed, _ error) {
	for start := time.Now(); len(done) < len(faces) && time.Since(start) < batchTime; {
		set, err := r.Models.Current()
		if err != nil {
			return done, err
		}
		if set.Other == nil {
			return done, errors.New("the leader has not loaded both model packs")
		}
		atOnce := max(1, set.Active.Workers()/2) // a face keeps its worker, so a verification that arrives must find another
		some := make([]*command.Recomputed, min(atOnce, len(faces)-len(done)))
		var group errgroup.Group
		for i, f := range faces[len(done):][:len(some)] {
			group.Go(func() (err error) {
				if some[i], err = r.recomputeFace(ctx, w, set, tenant, f); err != nil {
					return fmt.Errorf("%s: %w", f.Id, err)
				}
				return nil
			})
		}
		if err := group.Wait(); err != nil {
			return append(done, some[:slices.Index(some, nil)]...), err
		}
		done = append(done, some...)
	}
	return done, nil
}
