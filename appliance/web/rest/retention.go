package rest

import (
	"mime"
	"net/http"
	"strings"
	"time"
	"unicode/utf8"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/customers/retention"
	"gatehouse/store/command"
)

// periodsResponse converts retention periods to their API form. It returns nil for nil.
func periodsResponse(p *command.Periods) *api.RetentionPeriods {
	if p == nil {
		return nil
	}
	return &api.RetentionPeriods{Pictures: int(p.Pictures), Templates: int(p.Templates), Results: int(p.Results)}
}

// clampMonths converts a number of months. A value that does not fit stays invalid, like zero, and is refused
// later.
func clampMonths(n int) uint32 { return uint32(max(0, min(n, 1<<16))) }

func periodsFromRequest(p api.RetentionPeriods) *command.Periods {
	return &command.Periods{Pictures: clampMonths(p.Pictures), Templates: clampMonths(p.Templates), Results: clampMonths(p.Results)}
}

func retentionResponse(r *command.Retention) api.Retention {
	out := api.Retention{Periods: periodsResponse(r.Periods)}
	if r.Next != nil {
		out.Proposal = &api.RetentionProposal{Periods: *periodsResponse(r.Next), ProposedBy: r.ProposedBy.GetId(), ProposedAt: timeFromNs(r.ProposedNs),
			ApprovedBy: ptrOrNil(r.ApprovedBy.GetId()), EffectiveAt: optionalTime(r.FromNs)}
	}
	return out
}

// writeRetention returns a function that writes the retention settings, or passes on the error.
func writeRetention(w http.ResponseWriter) func(*command.Retention, error) error {
	return func(r *command.Retention, err error) error {
		if err != nil {
			return err
		}
		return writeJSON(w, http.StatusOK, retentionResponse(r))
	}
}

func (s *Server) GetRetention(w http.ResponseWriter, r *http.Request) {
	s.handle(w, r, func(c access.Caller) error { return writeRetention(w)(s.Retention.Retention(r.Context(), c)) })
}

func (s *Server) SetRetention(w http.ResponseWriter, r *http.Request) {
	s.handle(w, r, func(c access.Caller) error {
		var in api.RetentionPeriods
		if _, err := readJSON(r, &in); err != nil {
			return err
		}
		return writeRetention(w)(s.Retention.Propose(r.Context(), c, periodsFromRequest(in)))
	})
}

func (s *Server) ApproveRetention(w http.ResponseWriter, r *http.Request, params api.ApproveRetentionParams) {
	s.handle(w, r, func(c access.Caller) error {
		var in api.RetentionPeriods
		hash, err := readJSON(r, &in)
		if err != nil {
			return err
		}
		idem, err := s.idempotencyKey(c, params.IdempotencyKey, hash)
		if err != nil {
			return err
		}
		return writeRetention(w)(s.Retention.Approve(r.Context(), c, periodsFromRequest(in), idem))
	})
}

func (s *Server) WithdrawRetention(w http.ResponseWriter, r *http.Request, params api.WithdrawRetentionParams) {
	s.handle(w, r, func(c access.Caller) error {
		if err := requireNoBody(r); err != nil {
			return err
		}
		idem, err := s.idempotencyKey(c, params.IdempotencyKey, requestHash(r))
		if err != nil {
			return err
		}
		return writeRetention(w)(s.Retention.Withdraw(r.Context(), c, idem))
	})
}

func (s *Server) PreviewRetention(w http.ResponseWriter, r *http.Request, params api.PreviewRetentionParams) {
	s.handle(w, r, func(c access.Caller) error {
		after, err := decodeCursor(params.Cursor)
		if err != nil {
			return err
		}
		q := retention.Query{After: after}
		switch given := []*int{params.Pictures, params.Templates, params.Results}; {
		case given[0] != nil && given[1] != nil && given[2] != nil:
			q.Periods = &command.Periods{Pictures: clampMonths(*given[0]), Templates: clampMonths(*given[1]), Results: clampMonths(*given[2])}
		case given[0] != nil || given[1] != nil || given[2] != nil:
			return problem.New(problem.BadValue, "pictures, templates and results must be given together")
		}
		if params.Until != nil {
			if y := params.Until.UTC().Year(); y < 1970 || y > 2261 { // must fit into a nanosecond timestamp
				return problem.New(problem.BadValue, "until must be a time between 1970 and 2261").WithField("until")
			}
			q.Until = *params.Until
		}
		p, err := s.Retention.Preview(r.Context(), c, q)
		if err != nil {
			return err
		}
		out := api.RetentionPreview{Periods: *periodsResponse(p.Periods), Until: p.Until.UTC(), Subjects: []api.SubjectDue{}}
		for _, u := range p.Subjects {
			out.Subjects = append(out.Subjects, api.SubjectDue{Subject: u.Subject, EndedAt: timeFromNs(u.EndedNs),
				PicturesAt: timeFromNs(u.PicturesNs), TemplatesAt: timeFromNs(u.TemplatesNs), ResultsAt: timeFromNs(u.ResultsNs),
				Sessions: u.Sessions, Pictures: u.Pictures, Bytes: u.Bytes, Templates: u.Templates, OnHold: ptrOrNil(u.Held)})
		}
		if p.Next != "" {
			out.Next = ptrOrNil(encodeCursor(p.Next))
		}
		return writeJSON(w, http.StatusOK, out)
	})
}

func (s *Server) SetRelationship(w http.ResponseWriter, r *http.Request, subject api.SubjectID) {
	s.handle(w, r, func(c access.Caller) error {
		var in api.RelationshipRequest
		if _, err := readJSON(r, &in); err != nil {
			return err
		}
		var since time.Time
		if in.Since != nil {
			since = *in.Since
		}
		since, err := s.Retention.SetRelationship(r.Context(), c, subject, string(in.State), since)
		if err != nil {
			return err
		}
		return writeJSON(w, http.StatusOK, api.Relationship{State: in.State, Since: since.UTC()})
	})
}

func holdResponse(h *command.Hold) api.Hold {
	return api.Hold{Held: h.Object, Subject: h.Subject, CreatedBy: h.By.GetId(), CreatedAt: timeFromNs(h.CreatedNs), Until: optionalTime(h.UntilNs)}
}

func (s *Server) ListHolds(w http.ResponseWriter, r *http.Request, params api.ListHoldsParams) {
	s.handle(w, r, func(c access.Caller) error {
		n, err := parseLimit(params.Limit)
		if err != nil {
			return err
		}
		after, err := decodeCursor(params.Cursor)
		if err != nil {
			return err
		}
		rows, err := s.Retention.Holds(r.Context(), c, after, n)
		if err != nil {
			return err
		}
		out := api.Holds{Holds: []api.Hold{}}
		for _, row := range rows {
			out.Holds = append(out.Holds, holdResponse(row))
		}
		if len(rows) == n {
			out.Next = ptrOrNil(encodeCursor(rows[n-1].Object))
		}
		return writeJSON(w, http.StatusOK, out)
	})
}

func (s *Server) GetHold(w http.ResponseWriter, r *http.Request, object string, params api.GetHoldParams) {
	s.handle(w, r, func(c access.Caller) error {
		if err := checkPurpose(params.Purpose); err != nil {
			return err
		}
		h, reason, err := s.Retention.GetHold(r.Context(), c, object)
		if err != nil {
			return err
		}
		out := holdResponse(h)
		out.Reason = &reason
		return writeJSON(w, http.StatusOK, out)
	})
}

func (s *Server) SetHold(w http.ResponseWriter, r *http.Request, object string) {
	s.handle(w, r, func(c access.Caller) error {
		var in api.HoldRequest
		if _, err := readJSON(r, &in); err != nil {
			return err
		}
		if strings.TrimSpace(in.Reason) == "" || utf8.RuneCountInString(in.Reason) > maxReason {
			return problem.New(problem.BadValue, "reason must have 1 to %d characters", maxReason).WithField("reason")
		}
		var until time.Time
		if in.Until != nil {
			until = *in.Until
		}
		h, err := s.Retention.PlaceHold(r.Context(), c, object, in.Reason, until)
		if err != nil {
			return err
		}
		return writeJSON(w, http.StatusOK, holdResponse(h))
	})
}

func (s *Server) ClearHold(w http.ResponseWriter, r *http.Request, object string) {
	s.handle(w, r, func(c access.Caller) error {
		h, err := s.Retention.LiftHold(r.Context(), c, object)
		if err != nil {
			return err
		}
		return writeJSON(w, http.StatusOK, holdResponse(h))
	})
}

func (s *Server) ExportSubject(w http.ResponseWriter, r *http.Request, subject api.SubjectID, params api.ExportSubjectParams) {
	s.handle(w, r, func(c access.Caller) error {
		if err := checkPurpose(params.Purpose); err != nil {
			return err
		}
		return s.SendSubjectExport(w, r, c, subject)
	})
}

// SendSubjectExport responds with the archive of a person's data. The console calls it too, so that both share one limit.
func (s *Server) SendSubjectExport(w http.ResponseWriter, r *http.Request, c access.Caller, subject string) error {
	return s.withExportSlot(c.Tenant, func() error {
		write, err := s.Subjects.Export(r.Context(), c, subject)
		if err != nil {
			return err
		}
		if err := http.NewResponseController(w).SetWriteDeadline(time.Now().Add(exportTimeout)); err != nil {
			return err
		}
		w.Header().Set("Content-Type", "application/zip")
		w.Header().Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": subject + ".zip"}))
		w.WriteHeader(http.StatusOK)
		if err := write(w); err != nil {
			s.Log.Warn("an export was cut off", "request", c.Request, "error", err)
			panic(http.ErrAbortHandler) // so that the client sees that the response is incomplete
		}
		return nil
	})
}
