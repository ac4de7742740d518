package rest

import (
	"net/http"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
)

func (s *Server) standbysResponse() *[]api.Standby {
	var all []api.Standby
	for _, one := range s.Backup.Standbys() {
		out := api.Standby{Id: one.ID, Name: one.Name, Since: one.Since, Error: ptrOrNil(one.Problem)}
		if r := one.Report; r != nil {
			out.Index, out.LagSeconds, out.PicturesMissing = new(int64(r.Index)), new(one.Lag.Seconds()), new(r.PicturesMissing)
		}
		all = append(all, out)
	}
	if len(all) == 0 {
		return nil
	}
	return &all
}

func (s *Server) RemoveStandby(w http.ResponseWriter, r *http.Request, standby string) {
	s.handleBackupAction(w, r, func(c access.Caller) error { return s.Backup.RemoveStandby(r.Context(), c, standby) })
}
