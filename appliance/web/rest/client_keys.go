package rest

import (
	"net/http"

	"gatehouse/appliance/account/admin"
	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
)

func (s *Server) RotateClientKey(w http.ResponseWriter, r *http.Request, id string, params api.RotateClientKeyParams) {
	s.handle(w, r, func(c access.Caller) error {
		var in api.RotationRequest
		hash, err := readJSON(r, &in)
		if err != nil {
			return err
		}
		idem, err := s.idempotencyKey(c, params.IdempotencyKey, hash)
		if err != nil {
			return err
		}
		overlap := admin.DefaultOverlapHours
		if in.OverlapHours != nil {
			overlap = *in.OverlapHours
		}
		made, err := s.Admin.RotateKey(r.Context(), c, id, overlap, idem)
		if err != nil {
			return err
		}
		return writeJSON(w, http.StatusCreated, enrolledResponse(made))
	})
}

func (s *Server) EndClientOverlap(w http.ResponseWriter, r *http.Request, id string) {
	s.handle(w, r, func(c access.Caller) error {
		row, err := s.Admin.EndOverlap(r.Context(), c, id)
		if err != nil {
			return err
		}
		return writeJSON(w, http.StatusOK, clientResponse(row))
	})
}
