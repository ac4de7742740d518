package models

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/walk"
	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/packs"
	"gatehouse/appliance/kyc/records"
	"gatehouse/engine/face"
	"gatehouse/engine/picture"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// sameFace is the similarity above which a template was computed from this very picture. Another release may align the
// face a little differently; another picture of the same person rarely comes this close.
const sameFace = 0.9

// recomputeFace returns the templates that a face lacks, or none if it has no picture. An error means that it must be
// tried again. Only the inferences take turns, because a picture may have to come from another node or the tier.
func (r *Recomputer) recomputeFace(ctx context.Context, w *walk.Worker, set *packs.Set, tenant *command.Tenant,
	f state.WaitingFace) (out *command.Recomputed, err error) {
	defer func() {
		if p := recover(); p != nil { // a pack on trial must not stop the leader
			out, err = nil, fmt.Errorf("the models panicked: %T", p)
		}
	}()
	out = &command.Recomputed{Enrolled: f.Index}
	if out.Templates, err = r.missingTemplates(ctx, w, set, tenant, f); err != nil && !isGone(err) {
		return nil, err
	}
	return out, nil
}

// isGone reports whether an error means that a picture will never be readable again.
func isGone(err error) bool {
	var p *problem.Problem
	return errors.Is(err, state.ErrNotFound) || errors.Is(err, keys.ErrErased) || picture.IsRefusal(err) ||
		errors.As(err, &p) && (p.Kind == problem.NotFound || p.Kind == problem.SubjectErased || p.Kind == problem.Damaged)
}

func (r *Recomputer) missingTemplates(ctx context.Context, w *walk.Worker, set *packs.Set, tenant *command.Tenant,
	f state.WaitingFace) (all []*command.Embedding, err error) {
	u, err := r.Store.SubjectKey(tenant.Id, f.Subject)
	if err != nil {
		return nil, err
	}
	from, err := r.findSource(tenant.Id, f)
	if err != nil {
		return nil, err
	}
	embed := func(p *packs.Pack) (face.Template, error) {
		return r.Verifier.WithEngine(p.Engine).SimulatedFace(from.session.Id)
	}
	if from.session.Imported != nil && len(from.selfies) == 0 {
		if embed, err = r.embedderOfScan(ctx, from.session); embed == nil {
			return nil, err
		}
	} else if tenant.Test != state.SpecimenTenant {
		selfie, found, err := r.findFace(ctx, w, set, u, f, from)
		if found == nil || err != nil {
			return nil, err
		}
		embed = func(p *packs.Pack) (face.Template, error) { return p.Faces.Embed(ctx, selfie, found) }
	}
	for _, p := range []*packs.Pack{set.Active, set.Other} {
		if state.HasModel(f.Enrolment, p.Model()) {
			continue
		}
		var t face.Template
		err := w.Step(ctx, func() (err error) {
			t, err = embed(p)
			return err
		})
		if err != nil { // the pack's fault, so nothing in it may count as a missing picture
			return nil, fmt.Errorf("model pack %s: %v", p.Ref.Name, err)
		}
		if t.Vector == nil { // this pack finds no portrait in the scan
			return nil, nil
		}
		e, err := faces.SealEmbedding(u, f.Id, t)
		if clear(t.Vector); err != nil {
			return nil, err
		}
		all = append(all, e)
	}
	return all, nil
}

// embedderOfScan returns what computes the template of a face that was imported from a document, or nil if the scan is gone.
func (r *Recomputer) embedderOfScan(ctx context.Context, row *command.Session) (_ func(*packs.Pack) (face.Template, error), err error) {
	in, err := r.readScan(ctx, row)
	if in == nil {
		return nil, err
	}
	return func(p *packs.Pack) (face.Template, error) {
		active, err := r.Policies.For(row.Tenant, p.Calibration())
		if err != nil {
			return face.Template{}, err
		}
		found, err := r.Verifier.WithLayouts(active.Layouts).WithEngine(p.Engine).FindFiledFace(ctx, *in)
		return found.Template, err
	}, nil
}

// source is the session that a face comes from.
type source struct {
	session *command.Session
	selfies []*command.Evidence // the newest first
	retaken bool                // a reviewer has asked for other pictures, so the template may be of any selfie, or of none that is left
}

// findSource returns a face's own session, or the picture or session that a blocklist entry was made from.
// Error: state.ErrNotFound.
func (r *Recomputer) findSource(tenant string, f state.WaitingFace) (from source, err error) {
	err = r.Store.State.View(func(v *state.View) (err error) {
		id := f.Id
		if f.List == state.FaceListBlocklist {
			entry, err := v.BlocklistEntry(tenant, id)
			if err != nil {
				return err
			}
			if entry.Picture != nil {
				from = source{session: records.BlockedOwner(entry), selfies: state.BlockedEvidence(entry)}
				return nil
			}
			id = entry.Session
		}
		if from.session, err = v.Session(tenant, id); err != nil {
			return err
		}
		c, err := v.Case(tenant, id)
		if err != nil && !errors.Is(err, state.ErrNotFound) {
			return err
		}
		for _, e := range slices.Backward(slices.Concat(c.GetEarlier(), from.session.Evidence)) {
			if e.Slot == state.SlotSelfie {
				from.selfies = append(from.selfies, e)
			}
		}
		mayBeReplaced := from.session.Imported != nil && id != f.Id // by a later import, since the face was blocked
		from.retaken = mayBeReplaced || slices.ContainsFunc(c.GetSteps(), func(s *command.Step) bool { return s.Action == state.StepRetake })
		return nil
	})
	return from, err
}

// findFace returns the selfie and the face that the stored template was computed from, or nil. That is the only face of the
// only selfie, almost always. Otherwise it is the one that gives the same template again.
func (r *Recomputer) findFace(ctx context.Context, w *walk.Worker, set *packs.Set, u *keys.Subject, f state.WaitingFace,
	from source) (*picture.Picture, *face.Face, error) {
	original := set.Active
	if !state.HasModel(f.Enrolment, original.Model()) && state.HasModel(f.Enrolment, set.Other.Model()) {
		original = set.Other
	}
	// A template of a third model, or a damaged one, cannot be checked. The largest face of the newest selfie stands in.
	stored, _ := faces.OpenTemplate(u, f.Template, original.Model(), int(original.Ref.Dimension))
	defer clear(stored.Vector)
	for _, e := range from.selfies {
		p, found, err := r.detectFaces(ctx, w, original, from.session, e)
		if err != nil && !isGone(err) {
			return nil, nil, err
		}
		if len(found) > 0 && stored.Vector == nil || len(found) == 1 && !from.retaken {
			return p, &found[0], nil
		}
		for i := range found {
			var t face.Template
			if err := w.Step(ctx, func() (err error) {
				t, err = original.Faces.Embed(ctx, p, &found[i])
				return err
			}); err != nil {
				return nil, nil, err
			}
			if c, err := original.Faces.Compare(stored, t); err != nil || c.Similarity >= sameFace {
				return p, &found[i], err
			}
		}
	}
	return nil, nil, nil
}

// detectFaces returns a stored selfie and its faces that can be aligned, the largest first.
func (r *Recomputer) detectFaces(ctx context.Context, w *walk.Worker, by *packs.Pack, row *command.Session,
	e *command.Evidence) (p *picture.Picture, found []face.Face, err error) {
	size := min(e.Size, records.MaxEvidence())
	if err := r.Store.Memory.Acquire(ctx, size); err != nil {
		return nil, nil, err
	}
	defer r.Store.Memory.Release(size)
	data, err := r.Store.ReadEvidence(ctx, row, e)
	if err != nil {
		return nil, nil, err
	}
	err = w.Step(ctx, func() (err error) {
		if p, err = by.Decode(ctx, data); err == nil {
			found, err = by.Faces.Detect(ctx, p)
		}
		return err
	})
	return p, slices.DeleteFunc(found, func(f face.Face) bool {
		_, err := f.Align(p)
		return err != nil
	}), err
}
