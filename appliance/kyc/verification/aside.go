package verification

import (
	"context"
	"errors"
	"maps"
	"slices"

	"gatehouse/appliance/kyc/standing"
	"gatehouse/appliance/kyc/verification/measurement"
	"gatehouse/appliance/kyc/verification/records"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// setAsideDocuments returns the evidence of each document that was set aside, by the ID of its front. If the customer has
// replaced only a part of it, the rest is still in its slots.
func setAsideDocuments(row *command.Session) map[string][]*command.Evidence {
	all := map[string][]*command.Evidence{}
	for _, e := range records.SetAsideEvidence(row) {
		all[e.Unaccepted] = append(all[e.Unaccepted], e)
	}
	for _, e := range records.SortedEvidence(row.Evidence) {
		if all[e.Unaccepted] != nil {
			all[e.Unaccepted] = append(all[e.Unaccepted], e)
		}
	}
	return all
}

// examineSetAside checks each document that the customer was told to replace, as if it had been submitted with the selfie.
func (p *Pipeline) examineSetAside(ctx context.Context, v *verification) error {
	for _, front := range slices.Sorted(maps.Keys(v.asideEvidence)) {
		found, err := p.examine(ctx, v, *v.asideEvidence[front])
		if wrong, ok := errors.AsType[*measurement.InputError](err); ok && wrong.Input != measurement.Selfie { // no retake can replace it
			found.Doubts, err = []string{"its pictures cannot be read"}, nil
		}
		if err != nil {
			return err
		}
		found.Front = front
		v.setAside = append(v.setAside, found)
	}
	return nil
}

func (p *Pipeline) examine(ctx context.Context, v *verification, in measurement.Evidence) (none records.SetAside, err error) {
	verifier, err := p.verifierFor(ctx, v)
	if err != nil {
		return none, err
	}
	in.Selfie, in.CloneSuspected = v.evidence.Selfie, false // the session's own document answers for an earlier reading
	if v.evidence.Memo != nil {
		in.Memo = v.evidence.Memo.Clone()
	}
	m, err := verifier.Measure(ctx, in)
	if err != nil {
		return none, err
	}
	m.SkipCounterfactual()
	r, err := m.Decide(ctx, nil)
	if err != nil {
		return none, err
	}
	if portrait := m.PortraitTemplate(); portrait.Vector != nil && !state.NeedsSelfie(v.session.Kind) {
		v.asidePortraits = append(v.asidePortraits, portrait)
	}
	return standing.JudgeSetAside(r), nil
}

// compareSetAside compares the portraits of a document check, which has no selfie to compare each of them with. They may be many
// years apart, so only a clear mismatch counts.
func (v *verification) compareSetAside() error {
	own := v.measured.PortraitTemplate()
	if own.Vector == nil {
		return nil
	}
	for _, portrait := range v.asidePortraits {
		c, err := v.pack.Faces.Compare(portrait, own)
		if err != nil {
			return err
		}
		if !c.Match && !c.Review {
			v.setAside[0].Doubts = append(v.setAside[0].Doubts, "the documents' portraits show different people")
		}
	}
	return nil
}
