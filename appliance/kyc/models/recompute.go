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
	"gatehouse/appliance/base/task"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/models/packs"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/verification/jobs"
	"gatehouse/engine/onnx"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

const (
	// pollInterval is the time between two looks at the state while there is no work.
	pollInterval = 500 * time.Millisecond
	// retryDelay is the pause after a round in which every tenant failed, such as while a node with a picture is down.
	retryDelay = 2 * time.Second
	// batchTime ends a batch early, so that a slow recomputation shows progress and loses little in a crash.
	batchTime = 10 * time.Second
)

// RecomputerConfig holds the dependencies of a Recomputer.
type RecomputerConfig struct {
	Store    *records.Store
	Models   packs.Source
	Verifier *measurement.Verifier
	// Jobs returns the state of the node's verifications, to which the recomputation gives way.
	Jobs func() jobs.Stats
}

// Recomputer gives the stored faces the template that they lack during a model migration, from their selfies. Estimate
// may be called concurrently with Run.
//
// The leader does the work, a batch at a time. Its position is in the replicated state, so it keeps nothing that a
// crash or a change of leader could lose except the current batch. See faces/DESIGN.md.
type Recomputer struct {
	RecomputerConfig
	pacer pacer
	meter meter
}

// NewRecomputer returns a Recomputer. Run starts it.
func NewRecomputer(c RecomputerConfig) *Recomputer {
	return &Recomputer{RecomputerConfig: c, pacer: pacer{jobs: c.Jobs}}
}

// Run recomputes templates whenever this node leads and is unsealed, until ctx is done. On every node it measures the
// rate.
func (r *Recomputer) Run(ctx context.Context, isLeader func() bool) {
	sample := func(err error) {
		r.meter.setProblem(err)
		_, _ = r.Estimate()
	}
	task.Job{When: task.UnsealedLeader(isLeader, r.Store.Keys), Every: pollInterval,
		Trouble: "the recomputation of face templates waits", Log: r.Store.Log,
		Rest: func(context.Context) { sample(nil) },
		Step: func(ctx context.Context) (moved bool, err error) {
			if moved, err = r.Step(ctx); ctx.Err() != nil || errors.Is(err, keys.ErrSealed) {
				return false, err
			}
			if sample(err); err != nil && !moved {
				_ = task.Sleep(ctx, retryDelay)
			}
			return moved, err
		}}.Run(ctx)
}

// Step recomputes one batch of each tenant, and reports whether any got further. A tenant's error does not hold up the
// others.
func (r *Recomputer) Step(ctx context.Context) (moved bool, err error) {
	var tenants []*command.Tenant
	if err := r.Store.State.View(func(v *state.View) error {
		m, err := v.Migration()
		if err == nil && m.Next != "" {
			tenants, err = v.Tenants()
		}
		return err
	}); err != nil {
		return false, err
	}
	for _, t := range tenants {
		if r.Store.Keys.TenantLocked(t.Id, t.Key) {
			continue
		}
		committed, failure := r.recomputeBatch(ctx, t)
		if moved = moved || committed; err == nil && failure != nil {
			err = fmt.Errorf("tenant %s: %w", t.Id, failure)
		}
	}
	return moved, err
}

// recomputeBatch recomputes a tenant's next faces. If one of them has to wait, it commits those before it.
func (r *Recomputer) recomputeBatch(ctx context.Context, tenant *command.Tenant) (committed bool, err error) {
	var faces []state.WaitingFace
	var cmd *command.RecomputeTemplates
	if err := r.Store.State.View(func(v *state.View) (err error) {
		faces, cmd, err = v.WaitingFaces(tenant.Id)
		return err
	}); err != nil || cmd == nil {
		return false, err
	}
	cmd.Faces, err = r.recomputeFaces(onnx.Claim{Owner: tenant.Id, Background: true}.Context(ctx), tenant, faces)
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
	if refused := (proposal.RefusalError{}); errors.As(failure, &refused) && (refused.Refusal == state.StaleAttempt || refused.Refusal == state.ModelsChanged) {
		return false, nil // another leader was faster, or the migration has ended
	}
	return failure == nil, errors.Join(err, failure)
}

// recomputeFaces returns the outcomes of the first faces, up to an error or the end of the batch's time.
func (r *Recomputer) recomputeFaces(ctx context.Context, tenant *command.Tenant, faces []state.WaitingFace) (done []*command.Recomputed, _ error) {
	for start := time.Now(); len(done) < len(faces) && time.Since(start) < batchTime; {
		set, err := r.Models.Current()
		if err != nil {
			return done, err
		}
		if set.Other == nil {
			return done, errors.New("the leader has not loaded both model packs")
		}
		atOnce, err := r.pacer.wait(ctx, set.Active.Workers())
		if err != nil {
			return done, err
		}
		some := make([]*command.Recomputed, min(atOnce, len(faces)-len(done)))
		var group errgroup.Group
		for i, f := range faces[len(done):][:len(some)] {
			group.Go(func() (err error) {
				if some[i], err = r.recomputeFace(ctx, set, tenant, f); err != nil {
					return fmt.Errorf("%s: %w", f.Id, err)
				}
				return nil
			})
		}
		err = group.Wait()
		r.pacer.worked(set.Active.Workers())
		if err != nil {
			return append(done, some[:slices.Index(some, nil)]...), err
		}
		done = append(done, some...)
	}
	return done, nil
}
