package models

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"gatehouse/appliance/base/walk"
	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/packs"
	"gatehouse/appliance/kyc/records"
	"gatehouse/engine/face"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// missingMeans returns the means that a customer's face lacks, or none if its portrait is not kept. It needs no selfie, because
// the stored template stands for that.
func (r *Recomputer) missingMeans(ctx context.Context, w *walk.Worker, tenant string, f state.NumberedEnrolment) (all []*command.Mean, err error) {
	defer func() {
		if p := recover(); p != nil { // a pack on trial must not stop the leader
			all, err = nil, fmt.Errorf("the models panicked: %T", p)
		}
	}()
	set, err := r.Models.Current()
	if err != nil {
		return nil, err
	}
	if set.Other == nil && set.Row.GetOther() != nil {
		return nil, errors.New("the leader has not loaded both model packs")
	}

	row, err1 := r.Store.Session(tenant, f.Id)
	stored, err2 := state.Read(r.Store.State, func(v *state.View) (*command.Template, error) { return v.Template(tenant, f.Id) })
	u, err3 := r.Store.SubjectKey(tenant, f.Subject)
	if err := cmp.Or(err1, err2, err3); err != nil {
		return nil, err
	}
	portrait, err := r.readPortrait(ctx, u, row)
	if portrait == nil || err != nil {
		return nil, err
	}

	for _, p := range []*packs.Pack{set.Active, set.Other} {
		if p == nil || !state.HasModel(f.Enrolment, p.Model()) || state.MeanOf(stored, p.Model()) != nil {
			continue
		}
		found, err := r.embedPortrait(ctx, w, p, tenant, *portrait)
		if err != nil {
			return nil, err
		}
		selfie, _ := faces.OpenTemplate(u, stored, p.Model(), int(p.Ref.Dimension)) // a damaged one gives no mean, and the galleries report it
		vector := p.Faces.Mean(selfie, found)
		mean, err := faces.SealMean(u, f.Id, p.Model(), vector)
		clear(selfie.Vector)
		clear(vector)
		if err != nil {
			return nil, err
		}
		all = append(all, mean)
		stored.Means = append(stored.Means, mean) // both packs may have the same model
	}
	return all, nil
}

// embedPortrait returns the template of a portrait, or an empty one if there is no usable face.
func (r *Recomputer) embedPortrait(ctx context.Context, w *walk.Worker, p *packs.Pack, tenant string, in measurement.Evidence) (face.Template, error) {
	active, err := r.Policies.For(tenant, p.Calibration())
	if err != nil {
		return face.Template{}, err
	}

	var found measurement.FiledFace
	err = w.Step(ctx, func() (err error) {
		found, err = r.Verifier.WithLayouts(active.Layouts).WithEngine(p.Engine).FindFiledFace(ctx, in)
		return err
	})
	if err != nil && !errors.As(err, new(*measurement.InputError)) { // the pack's fault, so nothing in it may count as a missing picture
		return face.Template{}, fmt.Errorf("model pack %s: %v", p.Ref.Name, err)
	}
	return found.Template, nil
}

// readPortrait returns the signed portrait that a session's face match has used, as Selfie, or else the pictures of its document. It
// returns nil if they are not kept, or if the session's template is the portrait's own.
func (r *Recomputer) readPortrait(ctx context.Context, u *keys.Subject, row *command.Session) (*measurement.Evidence, error) {
	if row.Imported != nil && state.EvidenceIn(row, state.SlotSelfie) == nil {
		return nil, nil
	}
	signed, err := r.readSignedPortrait(ctx, u, row)
	if err != nil && !isGone(err) {
		return nil, err
	}
	if signed != nil {
		return &measurement.Evidence{Selfie: signed}, nil
	}
	return r.readScan(ctx, row)
}

func (r *Recomputer) readSignedPortrait(ctx context.Context, u *keys.Subject, row *command.Session) ([]byte, error) {
	e := cmp.Or(state.EvidenceIn(row, state.SlotChip), state.EvidenceIn(row, state.SlotWallet))
	if e == nil {
		return nil, nil
	}
	file, err := r.Store.ReadEvidence(ctx, row, e)
	if err != nil {
		return nil, err
	}
	if e.Slot == state.SlotWallet {
		presentation, err := records.UnpackWallet(file)
		if err != nil {
			return nil, records.DamagedError(err, "the presentation of session "+row.Id)
		}
		return presentation.Claimed().Portrait, nil
	}

	result, err := state.Read(r.Store.State, func(v *state.View) (*command.Result, error) { return v.Result(row.Tenant, row.Id) })
	if err != nil {
		return nil, err
	}
	var detail struct{ Chip measurement.ChipReport }
	if err := records.OpenJSON(u, records.Place("results", "detail", row.Id), result.Detail, &detail); err != nil {
		return nil, records.DamagedError(err, "the result of session "+row.Id)
	}
	if !detail.Chip.Matched {
		return nil, nil
	}
	files, err := records.UnpackChip(file)
	if err != nil {
		return nil, records.DamagedError(err, "the chip of session "+row.Id)
	}
	portrait, _ := files.Portrait() // without one, the print serves
	return portrait, nil
}

// readScan returns the pictures of a session's document, or nil if they are not kept.
func (r *Recomputer) readScan(ctx context.Context, row *command.Session) (_ *measurement.Evidence, err error) {
	var in measurement.Evidence
	for slot, to := range map[string]*[]byte{state.SlotFront: &in.Document, state.SlotBack: &in.DocumentBack} {
		if e := state.EvidenceIn(row, slot); e != nil && err == nil {
			*to, err = r.Store.ReadEvidence(ctx, row, e)
		}
	}
	if err != nil || (in.Document == nil && in.DocumentBack == nil) {
		return nil, err
	}
	return &in, nil
}
