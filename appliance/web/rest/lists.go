package rest

import (
	"context"
	"encoding/hex"
	"errors"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/review"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// maxListChanges limits the changes shown for a list.
const maxListChanges = 200

func listVersionResponse(v *command.ListVersion) *api.ListVersion {
	if v == nil {
		return nil
	}
	out := &api.ListVersion{Id: v.Id, Format: v.Format, Files: []string{}, Published: optionalTime(v.PublishedNs),
		Entries: int(v.Entries), Names: int(v.Names), UnreadDates: ptrOrNil(int(v.Unread)),
		Added: int(v.Added), Changed: int(v.Changed), Removed: int(v.Removed), SecondPerson: v.Second, ImportedBy: v.ImportedBy.GetId(),
		ImportedAt:  timeFromNs(v.ImportedNs),
		ActivatedBy: ptrOrNil(v.ActivatedBy.GetId()), ActivatedAt: optionalTime(v.ActivatedNs), CheckedAt: timeFromNs(v.CheckedNs)}
	for _, f := range v.Files {
		out.Files = append(out.Files, f.Name)
	}
	return out
}

func (s *Server) listResponse(ctx context.Context, l *command.List) api.ScreeningList {
	out := api.ScreeningList{Name: l.Name, Active: listVersionResponse(l.Active), Waiting: listVersionResponse(l.Waiting),
		Before: listVersionResponse(l.Before)}
	if l.Active != nil {
		out.Active.State, out.LeftOut = ptrOrNil(api.ListState(s.Screening.Freshness(l))), ptrOrNil(!state.ListApplies(l))
	}
	for shown, v := range map[*api.ListVersion]*command.ListVersion{out.Active: l.Active, out.Waiting: l.Waiting} {
		if v != nil {
			shown.Content = ptrOrNil(s.Screening.Content(ctx, l.Tenant, v))
		}
		if all := s.Screening.Warnings(ctx, l.Tenant, v); len(all) > 0 {
			shown.Warnings, shown.Outdated = &all, ptrOrNil(screening.Outdated(v, s.Now()) != "")
		}
	}
	if p := state.PendingUndo(l, s.Now().UnixNano()); p != nil {
		out.Undo = &api.ListUndo{ProposedBy: p.By.GetId(), ProposedAt: timeFromNs(p.AtNs)}
	}
	if r := l.Repeat; r != nil {
		out.Repeat = &api.ScreeningRepeat{Compared: int(r.Compared), Hits: int(r.Raised), Withdrawn: int(r.Withdrawn),
			StartedAt: timeFromNs(r.StartedNs), FinishedAt: optionalTime(r.FinishedNs)}
	}
	return out
}

// writeList returns a function that writes a list, or passes on the error.
func (s *Server) writeList(w http.ResponseWriter, r *http.Request, code int) func(*command.List, error) error {
	return func(l *command.List, err error) error {
		if err != nil {
			return err
		}
		return writeJSON(w, code, s.listResponse(r.Context(), l))
	}
}

func (s *Server) GetLists(w http.ResponseWriter, r *http.Request) {
	s.handle(w, r, func(c access.Caller) error {
		all, err := s.Screening.Lists(r.Context(), c)
		if err != nil {
			return err
		}
		why, err := s.Screening.NotScreened(c.Tenant)
		if err != nil {
			return err
		}
		out := api.ScreeningLists{Lists: []api.ScreeningList{}, NotScreened: ptrOrNil(why)}
		for _, l := range all {
			out.Lists = append(out.Lists, s.listResponse(r.Context(), l))
		}
		if f, err := s.Screening.FullRescreening(r.Context(), c); err != nil {
			return err
		} else if f.IsPending() {
			out.Rescreening = fullRescreeningResponse(f)
		}
		return writeJSON(w, http.StatusOK, out)
	})
}

func (s *Server) GetList(w http.ResponseWriter, r *http.Request, name string) {
	s.handle(w, r, func(c access.Caller) error {
		l, err := s.Screening.List(r.Context(), c, name)
		if err != nil {
			return err
		}
		out := s.listResponse(r.Context(), l)
		salt, err := s.Screening.Salt(l)
		if err != nil {
			return err
		}
		out.Salt = ptrOrNil(salt)
		if l.Waiting == nil {
			return writeJSON(w, http.StatusOK, out)
		}
		if err := http.NewResponseController(w).SetWriteDeadline(time.Now().Add(screening.PreviewTimeout)); err != nil {
			return err
		}
		all, reading, err := s.Screening.Changes(r.Context(), c, name, maxListChanges)
		if err != nil {
			return err
		}
		changes := []api.ListChange{}
		for _, one := range all {
			what, e := one.What()
			changes = append(changes, api.ListChange{Change: api.ListChangeKind(what), Entry: e.ID, Name: e.Names[0].Text, Detail: ptrOrNil(one.Detail())})
		}
		out.Changes, out.Reading = &changes, listReadingResponse(reading, s.Now())
		if out.Unread, err = s.unreadDates(r.Context(), l); err != nil {
			return err
		}
		f, err := s.Screening.Forecast(r.Context(), c, name)
		if err != nil {
			return err
		}
		out.Forecast = &api.ListForecast{Compared: f.Compared, Alerts: f.Alerts, Cases: &f.Cases, Complete: f.Complete}
		return writeJSON(w, http.StatusOK, out)
	})
}

func (s *Server) ImportList(w http.ResponseWriter, r *http.Request, params api.ImportListParams) {
	s.handle(w, r, func(c access.Caller) error {
		d, said, err := s.ReceiveList(w, r, c, "list", "sha256")
		if err != nil {
			return err
		}
		defer d.Drop()
		sums, err := parseFileHashes(said["sha256"])
		if err != nil {
			return err
		}
		idem, err := s.idempotencyKey(c, params.IdempotencyKey, requestHash(r, []byte(said["list"]), d.Sum()))
		if err != nil {
			return err
		}
		l, err := d.Import(r.Context(), said["list"], sums, idem)
		if err != nil {
			return err
		}
		out := s.listResponse(r.Context(), l)
		out.Reading = listReadingResponse(d.Reading(), s.Now())
		if out.Unread, err = s.unreadDates(r.Context(), l); err != nil {
			return err
		}
		return writeJSON(w, http.StatusCreated, out)
	})
}

func (s *Server) unreadDates(ctx context.Context, l *command.List) (*[]string, error) {
	all, err := s.Screening.UnreadDates(ctx, l)
	if len(all) == 0 {
		return nil, err
	}
	return &all, nil
}

func listReadingResponse(r *list.Reading, now time.Time) *api.ListReading {
	if r == nil {
		return nil
	}
	out := &api.ListReading{Encoding: ptrOrNil(r.Encoding), Sheet: ptrOrNil(r.Sheet), DateOrder: ptrOrNil(r.DateOrder)}
	if notes := r.Notes(now); len(notes) > 0 {
		out.Notes = &notes
	}
	if len(r.IgnoredSheets) > 0 {
		out.IgnoredSheets = &r.IgnoredSheets
	}
	for _, c := range r.Columns {
		out.Columns = append(out.Columns, api.ListColumn{Header: c.Header, Field: ptrOrNil(c.Field)})
	}
	for _, e := range r.First {
		out.FirstRows = append(out.FirstRows, listEntryResponse(e.ID, screening.Summarise(&e)))
	}
	return out
}

// ReceiveList streams the files of a screening list from a multipart form into an upload. It also returns the
// values of the named fields, which may follow the files.
func (s *Server) ReceiveList(w http.ResponseWriter, r *http.Request, c access.Caller, fields ...string) (_ *screening.Upload,
	said map[string]string, err error) {
	r.Body = http.MaxBytesReader(w, r.Body, screening.MaxFiles*screening.MaxFile+FormOverhead)
	parts, err := newFormReader(r)
	if err != nil {
		return nil, nil, err
	}
	d, err := s.Screening.NewUpload(c)
	if err != nil {
		return nil, nil, err
	}
	defer func() {
		if err != nil {
			d.Drop()
		}
	}()
	said = map[string]string{}
	for {
		next, err := parts.next()
		if errors.Is(err, io.EOF) {
			return d, said, wrapFormError(parts.drain())
		}
		if err != nil {
			return nil, nil, err
		}
		name := next.FormName()
		_, twice := said[name]
		switch {
		case name == "file":
			body := &partReader{Reader: next}
			if err := d.Add(r.Context(), next.FileName(), body); body.err != nil {
				return nil, nil, wrapFormError(body.err)
			} else if err != nil {
				return nil, nil, err
			}
		case !slices.Contains(fields, name):
			return nil, nil, problem.New(problem.UnknownMember, "unknown part %.80q", name).WithField(strings.ToValidUTF8(name, "?"))
		case twice:
			return nil, nil, problem.New(problem.Malformed, "the part %s appears twice", name).WithField(name)
		default:
			b, err := io.ReadAll(io.LimitReader(next, maxJSON))
			if err != nil {
				return nil, nil, wrapFormError(err)
			}
			said[name] = string(b)
		}
	}
}

// parseFileHashes parses the published SHA-256 hashes of a list's files.
func parseFileHashes(text string) (all [][32]byte, err error) {
	for one := range strings.FieldsSeq(text) {
		b, err := hex.DecodeString(one)
		if err != nil || len(b) != 32 {
			return nil, problem.New(problem.BadValue, "sha256 must be 64 hexadecimal digits for each file").WithField("sha256")
		}
		all = append(all, [32]byte(b))
	}
	return all, nil
}

func (s *Server) RemoveList(w http.ResponseWriter, r *http.Request, name string) {
	s.handle(w, r, func(c access.Caller) error {
		return s.writeList(w, r, http.StatusOK)(s.Screening.Remove(r.Context(), c, name))
	})
}

func (s *Server) ActivateList(w http.ResponseWriter, r *http.Request, name string, params api.ActivateListParams) {
	s.switchListVersion(w, r, params.IdempotencyKey, name, s.Screening.Activate)
}

func (s *Server) UndoList(w http.ResponseWriter, r *http.Request, name string, params api.UndoListParams) {
	s.switchListVersion(w, r, params.IdempotencyKey, name, s.Screening.Undo)
}

// switchListVersion handles a request that activates or rolls back a list version.
func (s *Server) switchListVersion(w http.ResponseWriter, r *http.Request, key *api.IdempotencyKey, name string,
	do func(context.Context, access.Caller, string, string, *proposal.Idempotency) (*command.List, error)) {
	s.handle(w, r, func(c access.Caller) error {
		var in api.ListChoice
		hash, err := readJSON(r, &in)
		if err != nil {
			return err
		}
		idem, err := s.idempotencyKey(c, key, hash)
		if err != nil {
			return err
		}
		return s.writeList(w, r, http.StatusOK)(do(r.Context(), c, name, in.Version, idem))
	})
}

func (s *Server) GetListEntry(w http.ResponseWriter, r *http.Request, name, entry string) {
	s.handle(w, r, func(c access.Caller) error {
		e, err := s.Screening.Entry(r.Context(), c, name, entry)
		if err != nil {
			return err
		}
		return writeJSON(w, http.StatusOK, listEntryResponse(e.ID, screening.Summarise(e)))
	})
}

func listEntryResponse(id string, l screening.EntrySummary) api.ListEntry {
	out := api.ListEntry{Id: id, Kind: api.ListedKind(l.Kind), Names: l.Names, Remarks: ptrOrNil(l.Remarks), ValidUntil: ptrOrNil(l.Until),
		Category: ptrOrNil(string(l.Category))}
	for to, from := range map[**[]string][]string{&out.Births: l.Births, &out.Nationalities: l.Nationalities,
		&out.Documents: l.Documents, &out.Programs: l.Programs} {
		if len(from) > 0 {
			*to = &from
		}
	}
	return out
}

// screeningResponse converts a screening result to its API form. It returns nil for nil.
func screeningResponse(r *screening.Result, test bool) *api.Screening {
	if r == nil {
		return nil
	}
	out := &api.Screening{Lists: []api.ScreeningSource{}, Hits: []api.ScreeningHit{}, Alerts: r.Alerts(), Missing: ptrOrNil(r.Missing), Test: ptrOrNil(test)}
	for _, l := range r.Lists {
		one := api.ScreeningSource{List: l.List, Version: l.Version}
		if !l.Published.IsZero() {
			one.Published = &l.Published
		}
		out.Lists = append(out.Lists, one)
	}
	for _, h := range r.Hits {
		one := api.ScreeningHit{List: h.List, Version: h.Version, Entry: h.Entry, Score: h.Score, Certain: ptrOrNil(h.Certain),
			Alert: h.Alert, Judgement: ptrOrNil(api.Judgement(h.Judged)),
			Category: ptrOrNil(string(h.Category)), Pep: ptrOrNil(h.PEP), Group: ptrOrNil(h.Group),
			Parts: []api.ScreeningPart{}, Listed: listEntryResponse(h.Entry, h.EntrySummary)}
		one.Accepted, one.ReversalProposedBy = ptrOrNil(h.Accepted), ptrOrNil(h.ReversalBy)
		if !h.MonitoredAt.IsZero() {
			one.MonitoredAt = optionalTime(h.MonitoredAt.UnixNano())
		}
		for _, p := range h.Parts {
			one.Parts = append(one.Parts, api.ScreeningPart{What: string(p.What), How: string(p.How), Asked: ptrOrNil(p.Asked),
				Listed: ptrOrNil(p.Listed), Bits: p.Bits})
		}
		out.Hits = append(out.Hits, one)
	}
	return out
}

func (s *Server) ScreenName(w http.ResponseWriter, r *http.Request, params api.ScreenNameParams) {
	s.handle(w, r, func(c access.Caller) error {
		var in api.ScreeningRequest
		hash, err := readJSON(r, &in)
		if err != nil {
			return err
		}
		ask := screening.NameRequest{Name: in.Name, Threshold: in.Threshold}
		if in.Kind != nil {
			ask.Kind = list.Kind(*in.Kind)
		}
		if in.BirthDate != nil {
			ask.Birth = *in.BirthDate
		}
		if in.Nationalities != nil {
			ask.Nationalities = *in.Nationalities
		}
		if in.Documents != nil {
			ask.Documents = *in.Documents
		}
		idem, err := s.idempotencyKey(c, params.IdempotencyKey, hash)
		if err != nil {
			return err
		}
		found, salt, err := s.Screening.ScreenName(r.Context(), c, ask, idem)
		if err != nil {
			return err
		}
		out := screeningResponse(found, c.Test != "")
		out.Salt, out.Candidates = &salt, &screeningResponse(&screening.Result{Hits: found.Candidates}, false).Hits
		return writeJSON(w, http.StatusOK, out)
	})
}

func (s *Server) JudgeHit(w http.ResponseWriter, r *http.Request, id api.CaseID, params api.JudgeHitParams) {
	s.handle(w, r, func(c access.Caller) error {
		var in api.HitJudgement
		hash, err := readJSON(r, &in)
		if err != nil {
			return err
		}
		idem, err := s.idempotencyKey(c, params.IdempotencyKey, hash)
		if err != nil {
			return err
		}
		found, err := s.Reviews.Judge(r.Context(), c, id, review.Judgement{List: in.List, Entry: in.Entry, Group: derefString(in.Group),
			Judgement: string(in.Judgement), Rationale: derefString(in.Rationale)}, idem)
		if err != nil {
			return err
		}
		return writeJSON(w, http.StatusOK, screeningResponse(found, c.Test != ""))
	})
}
