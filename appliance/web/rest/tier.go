package rest

import (
	"gatehouse/appliance/api"
	"gatehouse/appliance/base/opt"
	"gatehouse/appliance/base/problem"
)

func (s *Server) getTier(r *request) (*api.Tier, error) {
	platform, err := s.isPlatformTenant(r.who)
	if err != nil {
		return nil, err
	}
	return s.tierStatus(r, platform, nil)
}

// tierStatus returns the tier's status. A tenant other than the platform tenant learns only whether there is a
// tier, because the figures reveal other tenants' activity.
func (s *Server) tierStatus(r *request, platform bool, unasked []string) (*api.Tier, error) {
	t, err := s.Tier.Status()
	if platform {
		t, err = s.Tier.Check(r.ctx)
	}
	if err != nil {
		return nil, err
	}
	out := api.Tier{Enabled: t.Enabled}
	if !platform {
		return &out, nil
	}
	targets := []api.TierTarget{}
	for _, one := range t.Targets {
		target := api.TierTarget{Address: one.Address, Current: one.Current, ReadOnly: one.Detached, Pictures: one.Pictures, Bytes: one.Bytes,
			Deletions: one.Deletions}
		if one.Current && t.Free >= 0 {
			target.FreeBytes = &t.Free
		}
		targets = append(targets, target)
	}
	out.Targets, out.ScrubbedAt, out.Error = &targets, opt.Of(t.Scrubbed), opt.Of(t.Problem)
	out.Repaired, out.Lost = opt.Of(t.Repaired), opt.Of(t.Lost)
	if t.Enabled {
		out.AfterDays = &t.AfterDays
	}
	out.UncheckedNodes = opt.Slice(unasked)
	return &out, nil
}

func (s *Server) enableTier(r *request, in api.TierRequest) (*api.Tier, error) {
	if in.Target == "" || in.AfterDays == nil {
		return nil, problem.New(problem.BadValue, "target and after_days are required: a folder or store, and the age at which pictures move there")
	}
	l := storeLocation(in.Target, in.Access, in.StoreAuthority, in.StoreTls12)
	unasked, err := s.Tier.Enable(r.ctx, r.who, l, *in.AfterDays)
	if err != nil {
		return nil, err
	}
	return s.tierStatus(r, true, unasked)
}

func (s *Server) disableTier(r *request, params api.DisableTierParams) (*api.Tier, error) {
	var err error
	if params.Forget != nil {
		err = s.Tier.Forget(r.ctx, r.who, *params.Forget)
	} else {
		err = s.Tier.Disable(r.ctx, r.who)
	}
	if err != nil {
		return nil, err
	}
	return s.tierStatus(r, true, nil)
}
