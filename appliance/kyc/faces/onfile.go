package faces

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/packs"
	"gatehouse/appliance/kyc/records"
	"gatehouse/engine/face"
	"gatehouse/engine/picture"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// OnFile is the face of a decided identity verification.
type OnFile struct {
	face.Template
	Pack   *packs.Pack // whose template it is
	Source string      // template, selfie or portrait
}

// StoredTemplate returns a session's template by the first of the packs that has one, or nil. A pack may be nil.
func StoredTemplate(store *records.Store, row *command.Session, packs ...*packs.Pack) (*OnFile, error) {
	stored, err := state.Read(store.State, func(v *state.View) (*command.Template, error) { return v.Template(row.Tenant, row.Id) })
	if err != nil {
		return nil, ignoreGone(err)
	}
	u, err := store.SubjectKey(row.Tenant, row.Subject)
	if err != nil {
		return nil, ignoreGone(err)
	}
	for _, p := range packs {
		if p != nil && state.SealedTemplate(stored, p.Model()) != nil {
			t, err := OpenTemplate(u, stored, p.Model(), p.Faces.Dimension())
			return &OnFile{t, p, "template"}, err
		}
	}
	return nil, nil
}

// Load returns a session's face by the pack: its stored template, or else one computed from its selfie or from the
// portrait of its document. It returns nil if none of them is kept.
func Load(ctx context.Context, store *records.Store, row *command.Session, by *packs.Pack) (*OnFile, error) {
	if f, err := StoredTemplate(store, row, by); f != nil || err != nil {
		return f, err
	}
	return FromPictures(ctx, store, row, by)
}

// FromPictures is like Load, but ignores the stored template.
func FromPictures(ctx context.Context, store *records.Store, row *command.Session, by *packs.Pack) (*OnFile, error) {
	for _, from := range []struct{ slot, source string }{{state.SlotSelfie, "selfie"}, {state.SlotFront, "portrait"}, {state.SlotBack, "portrait"}} {
		e := state.EvidenceIn(row, from.slot)
		if e == nil || e.Refused != "" {
			continue
		}
		t, err := embedLargest(ctx, store, row, e, by)
		if err = ignoreGone(err); err != nil {
			return nil, err
		}
		if t.Vector != nil {
			return &OnFile{t, by, from.source}, nil
		}
	}
	return nil, nil
}

// embedLargest returns the template of the largest face in a stored picture. It is empty if there is no face.
func embedLargest(ctx context.Context, store *records.Store, row *command.Session, e *command.Evidence, by *packs.Pack) (none face.Template, err error) {
	data, err := store.ReadEvidence(ctx, row, e)
	if err != nil {
		return none, err
	}
	defer clear(data)
	p, err := by.Decode(ctx, data)
	if err != nil {
		return none, err
	}
	found, err := by.Faces.Detect(ctx, p)
	for _, f := range found {
		if t, err := by.Faces.Embed(ctx, p, &f); !errors.Is(err, face.ErrDegenerate) {
			return t, err
		}
	}
	return none, err
}

// ignoreGone returns nil if err means that something was deleted, or can never be used as a picture.
func ignoreGone(err error) error {
	if errors.Is(err, state.ErrNotFound) || errors.Is(err, keys.ErrErased) || errors.Is(err, problem.New(problem.SubjectErased, "")) ||
		picture.IsRefusal(err) {
		return nil
	}
	return err
}

// identitySessions returns the identity verifications of a person for which keep returns true, the newest first.
func identitySessions(store *records.Store, tenant, subject string,
	keep func(*state.View, *command.Session) (bool, error)) (all []*command.Session, err error) {
	ids, err := store.SessionsOfPerson(tenant, subject)
	if err != nil {
		return nil, err
	}
	return all, store.State.View(func(v *state.View) error {
		for _, id := range slices.Backward(ids) {
			row, err := v.Session(tenant, id)
			kept := err == nil && state.VerifiesPerson(row)
			if kept {
				kept, err = keep(v, row)
			}
			if ignoreGone(err) != nil {
				return err
			}
			if kept {
				all = append(all, row)
			}
		}
		return nil
	})
}

func isNotApproved(row *command.Session) bool { return row.State != state.Approved }

// SelfieOf returns the face of whoever came in a session: its stored templates, or else those of its selfie. It returns nil if
// neither is kept.
func (s *Service) SelfieOf(ctx context.Context, row *command.Session) (*Probe, error) {
	set, err := s.models.Current()
	if err != nil {
		return nil, err
	}
	stored, err1 := StoredTemplate(s.store, row, set.Active, set.Other)
	other, err2 := StoredTemplate(s.store, row, set.Other)
	if err := cmp.Or(err1, err2); err != nil {
		return nil, err
	}
	if stored != nil {
		return &Probe{Template: stored.Template, Second: func() face.Template { return cmp.Or(other, &OnFile{}).Template }}, nil
	}
	return s.LatestSelfieOf(ctx, row)
}

// LatestSelfieOf is SelfieOf, but ignores the stored template, which may be that of a selfie before a retake.
func (s *Service) LatestSelfieOf(ctx context.Context, row *command.Session) (*Probe, error) {
	e := state.EvidenceIn(row, state.SlotSelfie)
	if e == nil || e.Specimen != "" || state.AwaitsRetake(row) { // a new selfie has not been checked yet
		return nil, nil
	}
	data, err := s.store.ReadEvidence(ctx, row, e)
	if err != nil {
		return nil, ignoreGone(err)
	}
	defer clear(data)
	first, second, err := s.embedder.Embed(ctx, access.Caller{Tenant: row.Tenant}, data)
	if errors.Is(err, problem.New(problem.NotAPicture, "")) || picture.IsRefusal(err) {
		return nil, nil
	}
	return &Probe{Template: first, Second: func() face.Template { return second }}, err
}
