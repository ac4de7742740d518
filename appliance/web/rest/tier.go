package rest

import (
	"cmp"
	"net/http"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/store/backup"
)

func (s *Server) GetTier(w http.ResponseWriter, r *http.Request) {
	s.handle(w, r, func(c access.Caller) error {
		platform, err := s.isPlatformTenant(c)
		if err != nil {
			return err
		}
		return s.writeTier(w, r, platform, nil)
	})
}

// writeTier responds with the tier's status. A tenant other than the platform tenant learns only whether there is a
// tier, because the figures reveal other tenants' activity.
func (s *Server) writeTier(w http.ResponseWriter, r *http.Request, platform bool, unasked []string) error {
	t, err := s.Tier.Status()
	if platform {
		t, err = s.Tier.Check(r.Context())
	}
	if err != nil {
		return err
	}
	out := api.Tier{Enabled: t.Enabled}
	if !platform {
		return writeJSON(w, http.StatusOK, out)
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
	out.Targets, out.ScrubbedAt, out.Error = &targets, ptrOrNil(t.Scrubbed), ptrOrNil(t.Problem)
	out.Repaired, out.Lost = ptrOrNil(t.Repaired), ptrOrNil(t.Lost)
	if t.Enabled {
		out.AfterDays = &t.AfterDays
	}
	if len(unasked) > 0 {
		out.UncheckedNodes = &unasked
	}
	return writeJSON(w, http.StatusOK, out)
}

func (s *Server) EnableTier(w http.ResponseWriter, r *http.Request) {
	s.handle(w, r, func(c access.Caller) error {
		var in api.TierRequest
		if _, err := readJSON(r, &in); err != nil {
			return err
		}
		if in.Target == "" || in.AfterDays == nil {
			return problem.New(problem.BadValue, "target and after_days are required: a folder or store, and the age at which pictures move there")
		}
		l := backup.Location{Address: in.Target, Authority: *cmp.Or(in.StoreAuthority, new("")), AllowTLS12: in.StoreTls12 != nil && *in.StoreTls12}
		if in.Access != nil {
			l.Access = backup.Credentials{Key: in.Access.Key, Secret: in.Access.Secret}
		}
		unasked, err := s.Tier.Enable(r.Context(), c, l, *in.AfterDays)
		if err != nil {
			return err
		}
		return s.writeTier(w, r, true, unasked)
	})
}

func (s *Server) DisableTier(w http.ResponseWriter, r *http.Request, p api.DisableTierParams) {
	s.handle(w, r, func(c access.Caller) (err error) {
		if p.Forget != nil {
			err = s.Tier.Forget(r.Context(), c, *p.Forget)
		} else {
			err = s.Tier.Disable(r.Context(), c)
		}
		if err != nil {
			return err
		}
		return s.writeTier(w, r, true, nil)
	})
}
