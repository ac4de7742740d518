package verification

import (
	"context"
	"slices"

	"gatehouse/appliance/kyc/records"
	"gatehouse/engine/picture"
	"gatehouse/store/command"
	"gatehouse/store/state"

	"gatehouse/appliance/kyc/connector"
	"gatehouse/appliance/kyc/measurement"
)

// connect asks the tenant's connectors that apply to the session's kind. While it waits, the job holds neither a worker
// nor its evidence.
func (p *Pipeline) connect(ctx context.Context, v *verification) error {
	by, err := p.policies.For(v.session.Tenant, v.pack.Calibration())
	if err != nil {
		return err
	}
	asked := slices.DeleteFunc(slices.Clone(by.Settings.Connectors), func(d connector.Definition) bool {
		return !d.Scope().Covers(state.EvidenceKind(v.session))
	})
	if len(asked) == 0 || v.isPartial() { // such a session is decided only for its finding
		return nil
	}
	if v.selfieDigest != nil {
		v.selfieDigest() // so that it lets go of the file
	}
	if v.evidence != nil {
		v.evidence = &measurement.Evidence{} // nil would mean that it could not be loaded
	}
	p.store.Memory.Release(v.reserved)
	v.reserved = 0
	var who connector.Person
	if d := v.measured.Document(); d != nil {
		who = connector.PersonOf(d)
	}
	p.jobs.Park(v.job, func() { v.answers, err = p.connectors.Ask(ctx, v.caller, v.session, asked, who, p.picturesOf(v)) })
	return err
}

// picturesOf reads a session's pictures again, one at a time.
func (p *Pipeline) picturesOf(v *verification) connector.PictureSource {
	return func(ctx context.Context, name string, add func(*picture.Picture) error) error {
		portrait, page := v.measured.Portrait()
		slot := name
		if name == connector.Portrait && portrait != nil {
			slot, page = records.PortraitPlace(v.session, page)
		}
		for _, e := range records.SortedEvidence(v.session.Evidence) {
			if e.Refused != "" || e.Slot != slot && !(e.Challenged && name == connector.ChallengeFrames) {
				continue
			}
			pages, err := p.decodeEvidence(ctx, v, e)
			if err != nil {
				return err
			}
			if name == connector.Portrait {
				pages = []*picture.Picture{pages[min(page, len(pages)-1)].CropPortrait(portrait.Landmarks[0], portrait.Landmarks[1])}
			}
			for _, page := range pages {
				if err := add(page); err != nil {
					return err
				}
			}
		}
		return nil
	}
}

func (p *Pipeline) decodeEvidence(ctx context.Context, v *verification, e *command.Evidence) ([]*picture.Picture, error) {
	size := min(e.Size, records.MaxEvidence())
	if err := p.store.Memory.Acquire(ctx, size); err != nil {
		return nil, err
	}
	defer p.store.Memory.Release(size)
	data, err := p.store.ReadEvidence(ctx, v.session, e)
	if err == nil {
		data, err = records.PictureIn(e, data)
	}
	if err != nil {
		return nil, err
	}
	return v.pack.DecodePagesForDisplay(ctx, data)
}
