package rest

import (
	"cmp"
	"mime"
	"net/http"
	"slices"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/calendar"
	"gatehouse/appliance/base/opt"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/customers"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// periodsResponse converts retention periods to their API form. It returns nil for nil.
func periodsResponse(p *command.Periods) *api.RetentionPeriods {
	if p == nil {
		return nil
	}
	return &api.RetentionPeriods{Pictures: int(p.Pictures), Templates: int(p.Templates), Results: int(p.Results), Recordings: opt.Of(int(p.Recordings))}
}

// clampMonths converts a number of months. A value that does not fit stays invalid, like zero, and is refused
// later.
func clampMonths(n int) uint32 { return uint32(max(0, min(n, 1<<16))) }

func periodsFromRequest(p api.RetentionPeriods) *command.Periods {
	periods := &command.Periods{Pictures: clampMonths(p.Pictures), Templates: clampMonths(p.Templates), Results: clampMonths(p.Results)}
	if p.Recordings != nil {
		periods.Recordings = cmp.Or(clampMonths(*p.Recordings), state.MaxMonths+1) // zero would mean that it was left out
	}
	return periods
}

func retentionResult(r *command.Retention, err error) (*api.Retention, error) {
	if err != nil {
		return nil, err
	}
	out := &api.Retention{Periods: periodsResponse(r.Periods)}
	if r.Next != nil {
		out.Proposal = &api.RetentionProposal{Periods: *periodsResponse(r.Next), ProposedBy: r.ProposedBy.GetId(), ProposedAt: timeFromNs(r.ProposedNs),
			ApprovedBy: opt.Of(r.ApprovedBy.GetId()), EffectiveAt: opt.Time(r.FromNs)}
	}
	var versions []api.RetentionVersion
	for _, v := range slices.Backward(state.RetentionVersions(r)) {
		versions = append(versions, api.RetentionVersion{Version: int64(v.Number), Periods: *periodsResponse(v.Periods), Since: opt.Time(v.SinceNs),
			ProposedBy: opt.Of(v.By.GetId()), ApprovedBy: opt.Of(v.ApprovedBy.GetId()), Restores: opt.Of(int64(v.Restores))})
	}
	if versions != nil {
		out.Versions = &versions
	}
	return out, nil
}

func (s *Server) getRetention(r *request) (*api.Retention, error) {
	return retentionResult(s.Retention.Retention(r.ctx, r.who))
}

func (s *Server) setRetention(r *request, in api.RetentionPeriods) (*api.Retention, error) {
	return retentionResult(s.Retention.Propose(r.ctx, r.who, periodsFromRequest(in)))
}

func (s *Server) approveRetention(r *request, in api.RetentionPeriods) (*api.Retention, error) {
	return retentionResult(s.Retention.Approve(r.ctx, r.who, periodsFromRequest(in), r.idem))
}

func (s *Server) withdrawRetention(r *request) (*api.Retention, error) {
	return retentionResult(s.Retention.Withdraw(r.ctx, r.who, r.idem))
}

func (s *Server) undoRetention(r *request, in api.RetentionUndo) (*api.Retention, error) {
	if in.Version != nil && *in.Version < 1 {
		return nil, problem.New(problem.BadValue, "version must be at least 1").WithField("version")
	}
	return retentionResult(s.Retention.Undo(r.ctx, r.who, uint64(opt.Value(in.Version)), r.idem))
}

func (s *Server) previewRetention(r *request, params api.PreviewRetentionParams) (*api.RetentionPreview, error) {
	after, err := decodeCursor(params.Cursor)
	if err != nil {
		return nil, err
	}
	q := customers.RetentionQuery{After: after, Until: opt.Value(params.Until)}
	switch given := []*int{params.Pictures, params.Templates, params.Results}; {
	case given[0] != nil && given[1] != nil && given[2] != nil:
		q.Periods = periodsFromRequest(api.RetentionPeriods{Pictures: *given[0], Templates: *given[1], Results: *given[2], Recordings: params.Recordings})
	case given[0] != nil || given[1] != nil || given[2] != nil || params.Recordings != nil:
		return nil, problem.New(problem.BadValue, "pictures, templates and results must be given together")
	}
	if err := checkTime("until", params.Until); err != nil {
		return nil, err
	}
	p, err := s.Retention.Preview(r.ctx, r.who, q)
	if err != nil {
		return nil, err
	}
	out := api.RetentionPreview{Periods: *periodsResponse(p.Periods), Until: p.Until.UTC(), Subjects: []api.SubjectDue{}}
	for _, u := range p.Subjects {
		out.Subjects = append(out.Subjects, api.SubjectDue{
			Subject:      u.Subject,
			EndedAt:      timeFromNs(u.EndedNs),
			PicturesAt:   timeFromNs(u.PicturesNs),
			TemplatesAt:  timeFromNs(u.TemplatesNs),
			ResultsAt:    timeFromNs(u.ResultsNs),
			Sessions:     u.Sessions,
			Pictures:     u.Pictures,
			Bytes:        u.Bytes,
			Templates:    u.Templates,
			OnHold:       opt.Of(u.Held),
			Recordings:   opt.Of(u.Recordings),
			RecordingsAt: opt.If(timeFromNs(u.RecordingsNs), u.Recordings > 0),
		})
	}
	out.Next = opt.Of(encodeCursor(p.Next))
	return &out, nil
}

func (s *Server) setRelationship(r *request, subject string, in api.RelationshipRequest) (*api.Relationship, error) {
	since, err := s.Retention.SetRelationship(r.ctx, r.who, subject, string(in.State), opt.Value(in.Since))
	return &api.Relationship{State: in.State, Since: since.UTC()}, err
}

func (s *Server) listHolds(r *request, params api.ListHoldsParams) (*api.Holds, error) {
	after, n, err := parsePage(params.Cursor, params.Limit)
	if err != nil {
		return nil, err
	}
	all, err := s.Retention.Holds(r.ctx, r.who, after, n)
	return &api.Holds{Holds: all, Next: nextPage(all, n, func(h api.Hold) string { return h.Held })}, err
}

func (s *Server) getHold(r *request, object string) (*api.Hold, error) {
	return s.Retention.GetHold(r.ctx, r.who, object)
}

func (s *Server) setHold(r *request, object string, in api.HoldRequest) (*api.Hold, error) {
	until, err := s.endOfHold(r, in)
	if err != nil {
		return nil, err
	}
	return s.Retention.PlaceHold(r.ctx, r.who, object, in.Reason, until)
}

// endOfHold returns the instant at which a hold is to end, or zero.
func (s *Server) endOfHold(r *request, in api.HoldRequest) (time.Time, error) {
	if in.LastDay == nil {
		return opt.Value(in.Until), nil
	}
	if in.Until != nil {
		return time.Time{}, problem.New(problem.BadValue, "give either until or last_day").WithField("last_day")
	}
	day, err := calendar.ParseDate("last_day", *in.LastDay)
	if err != nil {
		return day, err
	}
	timeZone, err := s.Policies.TimeZone(r.who.Tenant)
	return timeZone.End(day), err
}

func (s *Server) clearHold(r *request, object string) (*api.Hold, error) {
	return s.Retention.LiftHold(r.ctx, r.who, object)
}

func (s *Server) exportSubject(r *request, subject string) error {
	return s.SendSubjectExport(r.w, r.Request, r.who, subject)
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
