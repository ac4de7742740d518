package rest

import (
	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
)

func (s *Server) setScreeningElsewhere(r *request, in api.ScreeningElsewhere) (*api.ScreeningElsewhere, error) {
	return &in, s.Screening.SetElsewhere(r.ctx, r.who, in.Enabled, r.idem)
}

func (s *Server) previewFinalising(r *request) (*api.FinalisePreview, error) {
	return s.Finaliser.Preview(r.ctx)
}

func (s *Server) finaliseVersion(r *request) (*api.Cluster, error) {
	var choices *api.FinaliseChoices
	if r.ContentLength != 0 {
		choices = &api.FinaliseChoices{}
		if err := r.readPolicyJSON(choices); err != nil { // a bank may have thousands of keys
			return nil, err
		}
	}
	return s.clusterAfter(r, s.Finaliser.Finalise(r.ctx, r.who, choices))
}

// trialPrefix marks the name of a trial's table, whose rows have no room for a notice.
func trialPrefix(c access.Caller) string {
	if c.Trial {
		return "trial-"
	}
	return ""
}
