package customers

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/opt"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/review/wording"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/kyc/standing"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// FindingsOf describes the findings of a person to staff whose access has been recorded.
func (s *Service) FindingsOf(p *standing.Standing) (all []api.Finding, err error) {
	for _, f := range p.Findings {
		if f, err = s.standing.WithEntryID(f); err != nil {
			return nil, err
		}
		codes, err1 := s.reasonsOf(f)
		face, err2 := state.Read(s.store.State, func(v *state.View) (string, error) { return faceToBlock(v, p, f) })
		dismissal, err3 := s.proposedDismissal(f)
		if err := errors.Join(err1, err2, err3); err != nil {
			return nil, err
		}
		all = append(all, api.Finding{
			Kind:        string(f.Kind),
			Confirmed:   f.Confirmed,
			Text:        wording.Standing(f, codes),
			Since:       f.Since,
			Session:     opt.Of(cmp.Or(p.Original.GetId(), f.Source)),
			KeptIn:      opt.Of(f.KeptIn),
			List:        opt.Of(f.List),
			Entry:       opt.Of(f.Entry),
			FaceSession: opt.Of(face),
			OfStranger:  opt.Of(f.OfStranger),
			Overruled:   opt.Of(f.Overruled),
			Dismissal:   dismissal,
		})
	}
	return all, nil
}

func (s *Service) proposedDismissal(f *standing.Finding) (*api.ProposedDismissal, error) {
	first, err := s.standing.ProposedDismissal(f)
	if first == nil {
		return nil, err
	}
	return &api.ProposedDismissal{By: first.By, At: first.At, Reason: first.Reason}, nil
}

// reasonsOf returns the reason codes of a finding. Damage to them must not hide the finding itself.
func (s *Service) reasonsOf(f *standing.Finding) ([]string, error) {
	codes, err := s.standing.Reasons(f)
	if records.IsUnreadable(err) {
		return nil, nil
	}
	return codes, err
}

// faceToBlock returns a session that still has the face of whom a confirmed finding concerns, or "". It is never that of a
// replay or of an abused reference's owner, which would put the victim on the blocklist.
func faceToBlock(v *state.View, p *standing.Standing, f *standing.Finding) (string, error) {
	concerns := func(x *command.Session) bool {
		return x.Id == f.Source || f.Kind == standing.Alert && !f.OfStranger && state.IsOnFile(x)
	}
	for _, x := range p.Sessions {
		if !f.Confirmed || !concerns(x) {
			continue
		}
		own, err := v.Finding(x)
		if err != nil {
			return "", err
		}
		if _, err := v.Template(x.Tenant, x.Id); err == nil && state.ShowsPresenter(x, own) {
			return x.Id, nil
		}
	}
	return "", nil
}

// WithoutStrangers returns a screening history without the entries that only concern somebody who used the customer's reference.
func WithoutStrangers(history []screening.Event, findings []api.Finding) []screening.Event {
	return slices.DeleteFunc(slices.Clone(history), func(e screening.Event) bool {
		return slices.ContainsFunc(findings, func(f api.Finding) bool {
			return opt.Value(f.OfStranger) && opt.Value(f.List) == e.List && opt.Value(f.Entry) == e.Entry
		})
	})
}

// Objections describes what stands against an approval, to staff whose access has been recorded.
func (s *Service) Objections(against ...standing.Objection) (all []api.Objection, err error) {
	for _, o := range against {
		f := cmp.Or(o.Finding, &standing.Finding{})
		codes, err := s.reasonsOf(f)
		if err != nil {
			return nil, err
		}
		var ways []string
		for _, way := range o.Ways {
			ways = append(ways, string(way))
		}
		all = append(all, api.Objection{
			Reason:         o.Reason,
			Text:           wording.Objection(o, codes),
			Session:        opt.Of(o.Session),
			BlocklistEntry: opt.If(f.Source, f.Kind == standing.Blocklist),
			SharedBy:       opt.Slice(ways),
			Confirmed:      opt.Of(f.Confirmed),
		})
	}
	return all, nil
}

// Contradictions returns the approvals that something stands against, the most serious first. The caller records the access.
func (s *Service) Contradictions(ctx context.Context, c access.Caller) ([]api.Contradiction, error) {
	if err := cmp.Or(requireStaff(c), s.store.Cluster.Read(ctx)); err != nil {
		return nil, err
	}
	found, err := s.standing.Contradictions(ctx, c.Tenant)
	all := []api.Contradiction{}
	for _, one := range found {
		described, err := s.Objections(one.Objection)
		if err != nil {
			return nil, err
		}
		all = append(all, api.Contradiction{Subject: one.Approval.Subject, Session: one.Approval.Id, Objection: described[0]})
	}
	return all, err
}
