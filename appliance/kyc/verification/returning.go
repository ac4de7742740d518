package verification

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/verification/measurement"
	"gatehouse/appliance/kyc/verification/records"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// knownFace compares the selfie with the face of a returning customer's newest approval that still has one. It returns
// nil for a new customer, and for a session without a face.
func (p *Pipeline) knownFace(ctx context.Context, v *verification, subject string) (*measurement.KnownFace, error) {
	if v.probe.Template.Vector == nil {
		return nil, nil
	}
	approved, err := faces.ApprovedSessions(p.store, v.session.Tenant, subject)
	approved = slices.DeleteFunc(approved, func(row *command.Session) bool { return row.Id == v.session.Id })
	if err != nil || len(approved) == 0 {
		return nil, err
	}
	for _, row := range approved {
		k, err := p.compareWithSession(ctx, v, row)
		switch {
		case ctx.Err() != nil, errors.Is(err, keys.ErrSealed), errors.Is(err, keys.ErrLocked):
			return nil, cmp.Or(ctx.Err(), err)
		case err != nil: // a reviewer can wait for the picture, and the customer should not
			p.store.Log.Warn("the face on file cannot be compared", "session", v.session.Id, "on_file", row.Id, "error", err)
			return &measurement.KnownFace{Session: row.Id, Threshold: v.pack.Calibration().Match.Match, Unreadable: true}, nil
		case k != nil:
			return k, nil
		}
	}
	return &measurement.KnownFace{Session: approved[0].Id}, nil
}

// compareWithSession compares the selfie with an earlier session's face, or returns nil if that is not kept. During a
// migration, the remaining pack compares a face of which the deciding one has neither a template nor a picture.
func (p *Pipeline) compareWithSession(ctx context.Context, v *verification, row *command.Session) (*measurement.KnownFace, error) {
	selfie := v.probe.Template
	known, err := faces.Load(ctx, p.store, row, v.pack)
	if known == nil && err == nil && v.probe.Second != nil {
		if known, err = faces.StoredTemplate(p.store, row, v.other); known != nil {
			selfie = v.probe.Second()
		}
	}
	if known == nil || err != nil {
		return nil, err
	}
	defer clear(known.Vector)
	c, err := known.Pack.Faces.Compare(known.Template, selfie)
	return &measurement.KnownFace{Session: row.Id, Comparison: &c, Threshold: known.Pack.Calibration().Match.Match, Source: known.Source}, err
}

// knownIdentity returns the identity with which a subject was last approved, or nil for a new customer. Only
// the latest is used, so that a change of name is reviewed once.
func (p *Pipeline) knownIdentity(tenant, subject string) (*measurement.KnownIdentity, error) {
	sessions, err := p.store.SessionsOfPerson(tenant, subject)
	if err != nil {
		return nil, err
	}
	for _, session := range slices.Backward(sessions) {
		k, err := p.approvedIdentity(tenant, session)
		if errors.Is(err, problem.New(problem.SubjectErased, "")) || errors.Is(err, keys.ErrErased) || errors.Is(err, state.ErrNotFound) {
			continue // the session was erased meanwhile
		}
		if k != nil || err != nil {
			return k, err
		}
	}
	return nil, nil
}

// approvedIdentity returns the identity of an approved identity verification. It returns nil for any other
// session, and for one whose document was neither read nor typed.
func (p *Pipeline) approvedIdentity(tenant, session string) (*measurement.KnownIdentity, error) {
	var row *command.Session
	var result *command.Result
	var reviewed *command.Case
	err := p.store.State.View(func(v *state.View) (err error) {
		if row, err = v.Session(tenant, session); err != nil || row.State != state.Approved || !state.VerifiesPerson(row) {
			return err
		}
		if result, err = v.Result(tenant, session); err != nil {
			return err
		}
		if reviewed, err = v.Case(tenant, session); errors.Is(err, state.ErrNotFound) {
			return nil
		}
		return err
	})
	if err != nil || result == nil {
		return nil, err
	}
	u, err := p.store.SubjectKey(tenant, row.Subject)
	if err != nil {
		return nil, err
	}
	d, err := records.OpenDocument(u, result)
	if err != nil {
		return nil, err
	}
	entered, err := records.OpenIdentities(u, reviewed)
	if err != nil {
		return nil, err
	}
	k := &measurement.KnownIdentity{Session: session, Read: d.UsableIdentity()}
	for _, e := range entered {
		k.Entered = append(k.Entered, measurement.ExpectedIdentity{Name: e.Name, Birth: e.Birth})
	}
	if k.Read == nil && k.Entered == nil {
		return nil, nil
	}
	return k, nil
}
