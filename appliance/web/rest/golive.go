package rest

import "gatehouse/appliance/api"

func (s *Server) setScreeningElsewhere(r *request, in api.ScreeningElsewhere) (*api.ScreeningElsewhere, error) {
	return &in, s.Screening.SetElsewhere(r.ctx, r.who, in.Enabled, r.idem)
}
