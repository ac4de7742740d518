package rest

import (
	"net/http"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
)

func (s *Server) GetKeys(w http.ResponseWriter, r *http.Request) {
	s.handle(w, r, func(c access.Caller) error {
		platform, err := s.isPlatformTenant(c)
		if err != nil {
			return err
		}
		if !platform { // the keys belong to the cluster, and their count reveals the number of tenants
			return writeJSON(w, http.StatusOK, api.Keys{Levels: []api.KeyLevel{}})
		}
		return s.writeKeys(w, r)
	})
}

func (s *Server) RotateKeys(w http.ResponseWriter, r *http.Request) {
	s.handle(w, r, func(c access.Caller) error {
		if err := s.Keys.Rotate(r.Context(), c); err != nil {
			return err
		}
		return s.writeKeys(w, r)
	})
}

func (s *Server) writeKeys(w http.ResponseWriter, r *http.Request) error {
	levels, err := s.Keys.Levels(r.Context())
	if err != nil {
		return err
	}
	pending, err := s.Keys.PendingNodes(r.Context())
	if err != nil {
		return err
	}
	for i, node := range pending {
		pending[i] = s.Members.Directory.Name(node)
	}
	progress := s.Keys.Progress(r.Context())
	out := api.Keys{Levels: []api.KeyLevel{}, Step: ptrOrNil(progress.Step), PausedUntil: ptrOrNil(progress.PausedUntil.UTC())}
	if len(pending) > 0 {
		out.PendingNodes = &pending
	}
	for _, l := range levels {
		out.Levels = append(out.Levels, api.KeyLevel{Name: api.KeyLevelName(l.Name), Keys: l.Keys, Old: l.Old, Since: ptrOrNil(l.Since)})
	}
	return writeJSON(w, http.StatusOK, out)
}
