package rest

import (
	"context"
	"mime"
	"net/http"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/kyc/verification/session"
)

// SendSessionExport responds with the sessions that match a query, as CSV. It is for the console: programs page
// through GET /v1/sessions.
func (s *Server) SendSessionExport(w http.ResponseWriter, r *http.Request, c access.Caller, q session.Query, separator rune) error {
	return s.withExportSlot(c.Tenant, func() error {
		ctx, cancel := context.WithCancel(r.Context())
		defer cancel()
		defer context.AfterFunc(s.Stopping, cancel)()
		write, err := s.Sessions.Export(ctx, c, q, separator)
		if err != nil {
			return err
		}
		name := "verifications-" + s.Now().UTC().Format(time.DateOnly) + ".csv"
		w.Header().Set("Content-Type", "text/csv; charset=utf-8")
		w.Header().Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": name}))
		if err := write(&steadyWriter{w, http.NewResponseController(w)}); err != nil {
			s.Log.Warn("an export was cut off", "request", c.Request, "error", err)
			panic(http.ErrAbortHandler) // so that the client sees that the response is incomplete
		}
		return nil
	})
}
