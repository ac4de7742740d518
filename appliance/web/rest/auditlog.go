package rest

import (
	"encoding/json"
	"net/http"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/store/audit"
)

func (s *Server) selectLog(c access.Caller, log *string) (string, error) {
	if log != nil && *log != "tenant" && *log != "system" {
		return "", problem.New(problem.BadValue, "log must be tenant or system").WithField("log")
	}
	return s.AuditLog.LogFor(c, log != nil && *log == "system")
}

func (s *Server) GetCheckpoint(w http.ResponseWriter, r *http.Request, params api.GetCheckpointParams) {
	s.handle(w, r, func(c access.Caller) error {
		log, err := s.selectLog(c, (*string)(params.Log))
		if err != nil {
			return err
		}
		b, err := s.AuditLog.Checkpoint(r.Context(), log)
		if err != nil {
			return err
		}
		writeText(w, "text/plain; charset=utf-8", b)
		return nil
	})
}

func (s *Server) GetAuditKey(w http.ResponseWriter, r *http.Request, params api.GetAuditKeyParams) {
	s.handle(w, r, func(c access.Caller) error {
		log, err := s.selectLog(c, (*string)(params.Log))
		if err != nil {
			return err
		}
		key, err := s.AuditLog.Key(log)
		if err != nil {
			return err
		}
		writeText(w, "text/plain; charset=utf-8", []byte(key+"\n"))
		return nil
	})
}

func (s *Server) ListAuditEvents(w http.ResponseWriter, r *http.Request, params api.ListAuditEventsParams) {
	s.handle(w, r, func(c access.Caller) error {
		log, err := s.selectLog(c, (*string)(params.Log))
		if err != nil {
			return err
		}
		n, err := parseLimit(params.Limit)
		if err != nil {
			return err
		}
		from := int64(0)
		if params.From != nil {
			if from = *params.From; from < -1000 || from > audit.MaxSize {
				return problem.New(problem.BadValue, "from must be a sequence number, or -1 to -1000 to count from the end").WithField("from")
			}
		}
		if log, err = s.AuditLog.SelectEpoch(log, derefString(params.Cluster), params.Epoch); err != nil {
			return err
		}
		page, err := s.AuditLog.Events(r.Context(), c, log, from, n)
		if err != nil {
			return err
		}
		out := api.AuditEvents{Origin: page.Origin, Size: page.Size}
		if out.Events, err = decodeEvents(page.Leaves); err != nil {
			return err
		}
		if end := page.First + int64(len(page.Leaves)); end < page.Size {
			out.Next = &end
		}
		return writeJSON(w, http.StatusOK, out)
	})
}

// decodeEvents decodes audit log leaves into API events.
func decodeEvents(leaves [][]byte) ([]api.AuditEvent, error) {
	all := []api.AuditEvent{}
	for _, b := range leaves {
		var e api.AuditEvent
		if err := json.Unmarshal(b, &e); err != nil {
			return nil, err
		}
		all = append(all, e)
	}
	return all, nil
}

func (s *Server) GetAuditProof(w http.ResponseWriter, r *http.Request, seq int64, params api.GetAuditProofParams) {
	s.handle(w, r, func(c access.Caller) error {
		log, err := s.selectLog(c, (*string)(params.Log))
		if err != nil {
			return err
		}
		if seq < 0 || seq > audit.MaxSize {
			return problem.New(problem.BadValue, "seq must be a sequence number").WithField("seq")
		}
		leaf, proof, err := s.AuditLog.Proof(r.Context(), c, log, seq)
		if err != nil {
			return err
		}
		return writeJSON(w, http.StatusOK, api.AuditProof{Leaf: string(leaf), Proof: string(proof)})
	})
}

func (s *Server) GetConsistencyProof(w http.ResponseWriter, r *http.Request, params api.GetConsistencyProofParams) {
	s.handle(w, r, func(c access.Caller) error {
		log, err := s.selectLog(c, (*string)(params.Log))
		if err != nil {
			return err
		}
		to := int64(0)
		if params.To != nil {
			to = *params.To
		}
		origin, size, hashes, err := s.AuditLog.ConsistencyProof(r.Context(), log, params.From, to)
		if err != nil {
			return err
		}
		if hashes == nil {
			hashes = []string{}
		}
		return writeJSON(w, http.StatusOK, api.Consistency{Origin: origin, From: params.From, To: size, Hashes: hashes})
	})
}
