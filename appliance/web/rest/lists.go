package rest

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"mime/multipart"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/opt"
	"gatehouse/appliance/base/problem"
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
	out := &api.ListVersion{Id: v.Id, Format: v.Format, Files: screening.FileNames(v), Published: opt.Time(v.PublishedNs),
		Entries: int(v.Entries), Names: int(v.Names), UnreadDates: opt.Of(int(v.Unread)),
		Added: int(v.Added), Changed: int(v.Changed), Removed: int(v.Removed), SecondPerson: v.Second, ImportedBy: v.ImportedBy.GetId(),
		ImportedAt:  timeFromNs(v.ImportedNs),
		ActivatedBy: opt.Of(v.ActivatedBy.GetId()), ActivatedAt: opt.Time(v.ActivatedNs), CheckedAt: timeFromNs(v.CheckedNs)}
	return out
}

func (s *Server) listResponse(ctx context.Context, l *command.List) api.ScreeningList {
	out := api.ScreeningList{Name: l.Name, Active: listVersionResponse(l.Active), Waiting: listVersionResponse(l.Waiting),
		Before: listVersionResponse(l.Before)}
	if l.Active != nil {
		out.Active.State, out.LeftOut = opt.Of(api.ListState(s.Screening.Freshness(l))), opt.Of(!state.ListApplies(l))
	}
	for shown, v := range map[*api.ListVersion]*command.ListVersion{out.Active: l.Active, out.Waiting: l.Waiting} {
		if v != nil {
			shown.Content = opt.Of(s.Screening.Content(ctx, l.Tenant, v))
		}
		if all := s.Screening.Warnings(ctx, l.Tenant, v); len(all) > 0 {
			shown.Warnings, shown.Outdated = &all, opt.Of(screening.Outdated(v, s.Now()) != "")
		}
	}
	if p := state.PendingUndo(l, s.Now().UnixNano()); p != nil {
		out.Undo = &api.ListUndo{ProposedBy: p.By.GetId(), ProposedAt: timeFromNs(p.AtNs)}
	}
	if r := l.Repeat; r != nil {
		out.Repeat = &api.ScreeningRepeat{
			Compared:   int(r.Compared),
			Hits:       int(r.Raised),
			Withdrawn:  int(r.Withdrawn),
			StartedAt:  timeFromNs(r.StartedNs),
			FinishedAt: opt.Time(state.RescreenedNs(l)),
		}
		if runs := state.PendingRuns(l); len(runs) > 0 {
			out.Repeat.Compared, out.Repeat.PendingSince = int(runs[0].Compared), opt.Time(runs[0].StartedNs)
		}
	}
	return out
}

// listResult converts the result of a change to a list.
func (s *Server) listResult(r *request, l *command.List, err error) (*api.ScreeningList, error) {
	if err != nil {
		return nil, err
	}
	return new(s.listResponse(r.ctx, l)), nil
}

// allowListParsing extends the deadline of a request for which this node may have to read a long list first.
func allowListParsing(r *request) error {
	return http.NewResponseController(r.w).SetWriteDeadline(time.Now().Add(screening.PreviewTimeout))
}

func (s *Server) getLists(r *request) (*api.ScreeningLists, error) {
	all, err := s.Screening.Lists(r.ctx, r.who)
	if err != nil {
		return nil, err
	}
	gate, err := s.Screening.Gate(r.ctx, r.who.Tenant)
	if err != nil {
		return nil, err
	}
	why, err := s.Screening.NotScreened(r.who.Tenant)
	if err != nil {
		return nil, err
	}
	elsewhere, err := s.Screening.ScreensElsewhere(r.who.Tenant)
	if err != nil {
		return nil, err
	}
	out := api.ScreeningLists{Lists: []api.ScreeningList{}, NotScreened: opt.Of(why), ScreensElsewhere: opt.Of(elsewhere)}
	out.NotScreened = cmp.Or(out.NotScreened, opt.Of(gate.Gap))
	out.ApprovalsStopped = opt.Of(gate.IsClosed())
	out.SessionsWaiting = opt.Of(gate.Waiting)
	out.WaivedUntil = opt.Of(gate.WaivedUntil)
	for _, l := range all {
		out.Lists = append(out.Lists, s.listResponse(r.ctx, l))
	}
	if f, err := s.Screening.FullRescreening(r.ctx, r.who); err != nil {
		return nil, err
	} else if f.IsPending() {
		out.Rescreening = fullRescreeningResponse(f)
	}
	return &out, nil
}

func (s *Server) waiveLists(r *request) (*api.ScreeningLists, error) {
	if err := s.Screening.Waive(r.ctx, r.who, r.idem); err != nil {
		return nil, err
	}
	return s.getLists(r)
}

func (s *Server) endListWaiver(r *request) (*api.ScreeningLists, error) {
	if err := s.Screening.EndWaiver(r.ctx, r.who, r.idem); err != nil {
		return nil, err
	}
	return s.getLists(r)
}

func (s *Server) getList(r *request, name string) (*api.ScreeningList, error) {
	l, err := s.Screening.List(r.ctx, r.who, name)
	if err != nil {
		return nil, err
	}
	out := s.listResponse(r.ctx, l)
	salt, err := s.Screening.Salt(l)
	if err != nil {
		return nil, err
	}
	out.Salt = opt.Of(salt)
	if l.Waiting == nil {
		return &out, nil
	}
	if err := allowListParsing(r); err != nil {
		return nil, err
	}
	all, reading, err := s.Screening.Changes(r.ctx, r.who, name, maxListChanges)
	if err != nil {
		return nil, err
	}
	changes := []api.ListChange{}
	for _, one := range all {
		what, e := one.What()
		changes = append(changes, api.ListChange{Change: api.ListChangeKind(what), Entry: e.ID, Name: e.Names[0].Text, Detail: opt.Of(one.Detail())})
	}
	out.Changes, out.Reading = &changes, listReadingResponse(reading, s.Now())
	if out.Unread, err = s.unreadDates(r.ctx, l); err != nil {
		return nil, err
	}
	f, err := s.Screening.Forecast(r.ctx, r.who, name)
	if err != nil {
		return nil, err
	}
	out.Forecast = &api.ListForecast{Compared: f.Compared, Alerts: f.Alerts, Cases: &f.Cases, Complete: f.Complete}
	return &out, nil
}

func (s *Server) importList(r *request) (*api.ScreeningList, error) {
	d, said, err := s.ReceiveList(r.w, r.Request, r.who, "list", "sha256", "columns", "encoding")
	if err != nil {
		return nil, err
	}
	defer d.Drop()
	sums, err := parseFileHashes(said["sha256"])
	if err != nil {
		return nil, err
	}
	if err := cmp.Or(d.MapColumns(said["columns"], false), d.SetEncoding(said["encoding"])); err != nil {
		return nil, err
	}
	if err := r.checkKeyOf([]byte(said["list"]+said["columns"]+said["encoding"]), d.Sum()); err != nil {
		return nil, err
	}
	l, err := d.Import(r.ctx, said["list"], sums, r.idem)
	if err != nil {
		return nil, err
	}
	out := s.listResponse(r.ctx, l)
	out.Reading = listReadingResponse(d.Reading(), s.Now())
	if out.Unread, err = s.unreadDates(r.ctx, l); err != nil {
		return nil, err
	}
	return &out, nil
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
	out := &api.ListReading{Encoding: opt.Of(r.Encoding), Sheet: opt.Of(r.Sheet), DateOrder: opt.Of(r.DateOrder)}
	out.Notes = opt.Slice(r.Notes(now))
	out.IgnoredSheets = opt.Slice(r.IgnoredSheets)
	for _, c := range r.Columns {
		out.Columns = append(out.Columns, api.ListColumn{Header: c.Header, Field: opt.Of(c.Field)})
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
	limitBody(w, r, screening.MaxFiles*screening.MaxFile+FormOverhead)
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
		err = s.readUploadPart(c, next, said, fields, func(name string, body io.Reader) error { return d.Add(r.Context(), name, body) })
		if err != nil {
			return nil, nil, err
		}
	}
}

// readUploadPart gives a part with a file to receive, and adds a text field to said. If fields has "carried", that part
// is a file from an earlier step of the console. The part "columns" may be repeated, as a form of menus sends it.
func (s *Server) readUploadPart(c access.Caller, p *multipart.Part, said map[string]string, fields []string, receive func(string, io.Reader) error) error {
	switch name := p.FormName(); {
	case name == "file":
		body := &partReader{Reader: p}
		return body.explain(receive(p.FileName(), body))
	case name == "carried" && slices.Contains(fields, name):
		text, err := io.ReadAll(io.LimitReader(p, screening.MaxCarried))
		if err != nil {
			return wrapFormError(err)
		}
		name, body, err := s.Screening.OpenCarried(c, screening.CarriedUpload, string(text))
		if err != nil {
			return err
		}
		return receive(name, body)
	case name == "columns":
		text, err := io.ReadAll(io.LimitReader(p, maxJSON+1))
		if said[name] += "&" + string(text); len(said[name]) > maxJSON+1 {
			return problem.New(problem.TooLarge, "the part columns is too large").WithField(name).WithLimit(fmt.Sprintf("%d bytes", maxJSON))
		}
		return wrapFormError(err)
	}
	return readText(said, p, fields...)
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

func (s *Server) removeList(r *request, name string) (*api.ScreeningList, error) {
	l, err := s.Screening.Remove(r.ctx, r.who, name)
	return s.listResult(r, l, err)
}

func (s *Server) activateList(r *request, name string, in api.ListChoice) (*api.ScreeningList, error) {
	if err := allowListParsing(r); err != nil {
		return nil, err
	}
	l, err := s.Screening.Activate(r.ctx, r.who, name, in.Version, r.idem)
	return s.listResult(r, l, err)
}

func (s *Server) discardList(r *request, name string, in api.ListChoice) (*api.ScreeningList, error) {
	l, err := s.Screening.Discard(r.ctx, r.who, name, in.Version, r.idem)
	return s.listResult(r, l, err)
}

func (s *Server) undoList(r *request, name string, in api.ListChoice) (*api.ScreeningList, error) {
	if err := allowListParsing(r); err != nil {
		return nil, err
	}
	l, err := s.Screening.Undo(r.ctx, r.who, name, in.Version, r.idem)
	return s.listResult(r, l, err)
}

func (s *Server) getListEntry(r *request, name, entry string) (*api.ListEntry, error) {
	e, err := s.Screening.Entry(r.ctx, r.who, name, entry)
	if err != nil {
		return nil, err
	}
	return new(listEntryResponse(e.ID, screening.Summarise(e))), nil
}

func (s *Server) getListEntries(r *request, name string, params api.GetListEntriesParams) (*api.ListEntries, error) {
	cursor, limit, err := parsePage(params.Cursor, params.Limit)
	if err != nil {
		return nil, err
	}
	offset, err := strconv.ParseUint(cmp.Or(cursor, "0"), 10, 31) // an ID may be too long for a cursor
	if err != nil {
		return nil, problem.New(problem.BadValue, "the cursor does not come from an earlier page").WithField("cursor")
	}
	page, total, err := s.Screening.Entries(r.ctx, r.who, name, "", int(offset), limit)
	if err != nil {
		return nil, err
	}
	next := int(offset) + len(page)
	out := &api.ListEntries{Entries: []api.ListEntry{}, Total: total, Next: opt.If(encodeCursor(strconv.Itoa(next)), next < total)}
	for _, e := range page {
		out.Entries = append(out.Entries, listEntryResponse(e.ID, screening.Summarise(e)))
	}
	return out, nil
}

func (s *Server) addListEntry(r *request, name string, in api.ListEntryCells) (*api.ScreeningList, error) {
	return s.changeListEntry(r, name, "", in)
}

func (s *Server) changeListEntry(r *request, name, entry string, in api.ListEntryCells) (*api.ScreeningList, error) {
	change := screening.EntryChange{Entry: entry, Cells: map[string]string{}}
	for field, text := range map[string]*string{"id": in.Id, "type": in.Type, "name": in.Name, "aliases": in.Aliases, "birth_date": in.BirthDate,
		"nationalities": in.Nationalities, "documents": in.Documents, "category": in.Category, "position": in.Position, "source": in.Source,
		"valid_until": in.ValidUntil, "reason": in.Reason} {
		if text != nil {
			change.Cells[field] = *text
		}
	}
	l, err := s.Screening.ChangeEntry(r.ctx, r.who, name, change, r.idem)
	return s.listResult(r, l, err)
}

func (s *Server) removeListEntry(r *request, name, entry string) (*api.ScreeningList, error) {
	l, err := s.Screening.ChangeEntry(r.ctx, r.who, name, screening.EntryChange{Entry: entry, Remove: true}, r.idem)
	return s.listResult(r, l, err)
}

func listEntryResponse(id string, l screening.EntrySummary) api.ListEntry {
	return api.ListEntry{
		Id:            id,
		Kind:          api.ListedKind(l.Kind),
		Names:         l.Names,
		Remarks:       opt.Of(l.Remarks),
		ValidUntil:    opt.Of(l.Until),
		Category:      opt.Of(string(l.Category)),
		Births:        opt.Slice(l.Births),
		Nationalities: opt.Slice(l.Nationalities),
		Documents:     opt.Slice(l.Documents),
		Programs:      opt.Slice(l.Programs),
		Offices:       opt.Slice(l.Offices),
		Sanctions:     opt.Slice(l.Sanctions),
	}
}

// screeningResponse converts a screening result to its API form. It returns nil for nil.
func screeningResponse(r *screening.Result, test bool) *api.Screening {
	if r == nil {
		return nil
	}
	out := &api.Screening{Lists: []api.ScreeningSource{}, Hits: []api.ScreeningHit{}, Alerts: r.Alerts(), Missing: opt.Of(r.Missing), Test: opt.Of(test)}
	for _, l := range r.Lists {
		one := api.ScreeningSource{List: l.List, Version: l.Version}
		one.Published = opt.If(l.Published, !l.Published.IsZero())
		out.Lists = append(out.Lists, one)
	}
	for _, h := range r.Hits {
		one := api.ScreeningHit{List: h.List, Version: h.Version, Entry: h.Entry, Score: h.Score, Certain: opt.Of(h.Certain),
			Alert: h.Alert, Judgement: opt.Of(api.Judgement(h.Judged)),
			Category: opt.Of(string(h.Category)), Pep: opt.Of(h.PEP), Group: opt.Of(h.Group),
			Parts: []api.ScreeningPart{}, Listed: listEntryResponse(h.Entry, h.EntrySummary)}
		one.Accepted, one.ReversalProposedBy, one.NewFacts = opt.Of(h.Accepted), opt.Of(h.ReversalBy), opt.Of(h.Beyond)
		if !h.MonitoredAt.IsZero() {
			one.MonitoredAt = opt.Time(h.MonitoredAt.UnixNano())
		}
		for _, p := range h.Parts {
			one.Parts = append(one.Parts, api.ScreeningPart{What: string(p.What), How: string(p.How), Asked: opt.Of(p.Asked),
				Listed: opt.Of(p.Listed), Bits: p.Bits})
		}
		out.Hits = append(out.Hits, one)
	}
	return out
}

func (s *Server) screenName(r *request, in api.ScreeningRequest) (*api.Screening, error) {
	ask := screening.NameRequest{Name: in.Name, Threshold: in.Threshold, Kind: list.Kind(opt.Value(in.Kind)), Birth: opt.Value(in.BirthDate),
		Nationalities: opt.Value(in.Nationalities), Documents: opt.Value(in.Documents)}
	found, salt, err := s.Screening.ScreenName(r.ctx, r.who, ask, r.idem)
	if err != nil {
		return nil, err
	}
	out := screeningResponse(found, r.who.IsTest())
	out.Salt, out.Candidates = &salt, &screeningResponse(&screening.Result{Hits: found.Candidates}, false).Hits
	return out, nil
}

func (s *Server) judgeHit(r *request, id string, in api.HitJudgement) (*api.Screening, error) {
	found, err := s.Reviews.Judge(r.ctx, r.who, id, review.Judgement{List: in.List, Entry: in.Entry, Group: opt.Value(in.Group),
		Judgement: string(in.Judgement), Rationale: opt.Value(in.Rationale)}, r.idem)
	if err != nil {
		return nil, err
	}
	return screeningResponse(found, r.who.IsTest()), nil
}

func (s *Server) getRescreening(r *request) (*api.FullRescreening, error) {
	return rescreeningResult(s.Screening.FullRescreening(r.ctx, r.who))
}

func (s *Server) controlRescreening(r *request, in api.RescreeningControl) (*api.FullRescreening, error) {
	control := screening.RescreeningControl{Action: opt.Value(in.Action), MaxOpen: in.MaxOpen, DeadlineDays: in.DeadlineDays}
	return rescreeningResult(s.Screening.ControlFullRescreening(r.ctx, r.who, control, r.idem))
}

func fullRescreeningResponse(f screening.FullRescreening) *api.FullRescreening {
	out := &api.FullRescreening{Stage: string(f.Stage()), Summary: f.Summary(), Matcher: opt.Of(int(f.GetMatcher())),
		MaxOpen: opt.Of(int(f.GetMaxOpen())), DeadlineDays: opt.Of(int(f.GetDeadlineDays())),
		Alerts: int(f.GetAlerts()), Cases: int(f.GetCases()), OpenCases: f.OpenCases, Waiting: int(f.GetWaiting()),
		StartedAt: opt.Time(f.GetStartedNs()), PausedAt: opt.Time(f.GetPausedNs()), FinishedAt: opt.Time(f.GetFinishedNs())}
	if f.Stage() == screening.Due {
		out.StartsAt = opt.Time(f.StartsNs)
	}
	if p := f.GetPreview(); p != nil {
		out.Preview = &api.RescreeningPreview{Compared: int(p.Compared), Unnamed: int(p.Unnamed), Cases: int(p.Cases),
			Lists: []api.RescreeningCount{}, ComputedAt: timeFromNs(p.AtNs)}
		for _, c := range p.Counts {
			out.Preview.Alerts += int(c.Alerts)
			out.Preview.Lists = append(out.Preview.Lists,
				api.RescreeningCount{List: c.List, Category: c.Category, Alerts: int(c.Alerts), Customers: int(c.Customers)})
		}
	}
	return out
}

// addRescreeningNotes adds the unfinished full rescreening of a tenant to a status, or that of every tenant if
// tenant is empty.
func (s *Server) addRescreeningNotes(out *api.Status, tenant string) error {
	notes, err := s.Screening.FullRescreeningNotes(tenant)
	out.Notes = opt.Slice(append(opt.Value(out.Notes), notes...))
	return err
}

func rescreeningResult(f screening.FullRescreening, err error) (*api.FullRescreening, error) {
	if err != nil {
		return nil, err
	}
	return fullRescreeningResponse(f), nil
}
