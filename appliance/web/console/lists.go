package console

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/base/walk"
	"gatehouse/appliance/kyc/party"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/kyc/screening/list"
	"gatehouse/appliance/kyc/screening/match"
	"gatehouse/appliance/kyc/table"
	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/ui"
)

// maxListChanges limits the changes shown for a pending list version, as in the API.
const maxListChanges = 200

func (v *requestContext) listsPage() (*ui.Lists, error) {
	all, err := v.Screening.Lists(v.ctx(), v.who)
	if err != nil {
		return nil, err
	}
	p := &ui.Lists{BadRows: badRows(v.cause), MayImport: v.who.CanAccess(v.pages["importList"].Route)}
	for _, l := range all {
		p.Lists = append(p.Lists, v.listView(l))
	}
	if p.Rescreening, err = v.rescreeningNotice(); err != nil {
		return nil, err
	}
	if p.Gate, err = v.listGateView(); err != nil {
		return nil, err
	}
	jobs := v.Health.BackgroundJobs(v.who.Tenant, false)
	p.Jobs = v.jobViews(slices.DeleteFunc(jobs, func(j walk.Status) bool { return !screening.IsRescreening(j) }))
	if v.who.CanAccess(v.pages["screenName"].Route) {
		p.Ask = &ui.NameSearch{}
	}
	return p, nil
}

func (v *requestContext) listView(l *command.List) ui.List {
	out := ui.List{Name: l.Name, State: "not active", Active: v.listVersionView(l.Active), Waiting: v.listVersionView(l.Waiting)}
	if p := state.PendingUndo(l, v.Now().UnixNano()); p != nil {
		out.Undo = &ui.ListUndo{By: v.actorLabel(p.By.GetId()), At: timeFromNs(p.AtNs)}
	}
	if l.Active != nil {
		freshness := v.Screening.Freshness(l)
		out.Bad = freshness != screening.Current
		out.State = map[string]string{screening.Current: "active", screening.Stale: "active, but its latest files were imported more than two days ago",
			screening.Unavailable: "too old: customers are treated as not screened"}[freshness]
		if !out.Bad && screening.Outdated(l.Active, v.Now()) != "" {
			out.State, out.Bad = "active, but outdated", true
		}
		if !state.ListApplies(l) {
			out.State = "excluded by the settings: nobody is screened against it"
		}
	}
	return out
}

func (v *requestContext) listVersionView(of *command.ListVersion) *ui.ListVersion {
	if of == nil {
		return nil
	}
	out := &ui.ListVersion{ID: of.Id, By: of.ImportedBy.GetId(), Entries: int(of.Entries), Names: int(of.Names), Added: int(of.Added),
		Changed: int(of.Changed), Removed: int(of.Removed), Unread: int(of.Unread), Published: timeFromNs(of.PublishedNs),
		Imported: timeFromNs(of.ImportedNs), Seen: timeFromNs(of.CheckedNs), Second: of.Second, Warnings: v.Screening.Warnings(v.ctx(), v.who.Tenant, of)}
	out.Files = screening.FileNames(of)
	return out
}

func (v *requestContext) showList() error {
	name := v.r.PathValue("list")
	l, err := v.Screening.List(v.ctx(), v.who, name)
	if err != nil {
		return err
	}
	if err := http.NewResponseController(v.w).SetWriteDeadline(time.Now().Add(screening.PreviewTimeout)); err != nil {
		return err
	}
	changes, reading, err := v.Screening.Changes(v.ctx(), v.who, name, maxListChanges)
	if err != nil {
		return err
	}
	p := &ui.ListDetail{List: v.listView(l), HasBefore: l.Before != nil, MayChange: v.who.CanAccess(v.pages["activateList"].Route)}
	for _, shown := range []*ui.ListVersion{p.Active, p.Waiting} {
		if shown != nil {
			shown.By = v.actorLabel(shown.By)
		}
	}
	p.MayBrowse, p.MayEdit = l.Active != nil && v.mayOpen("openEntries"), screening.IsEditable(l) && v.mayOpen("changeEntry")
	if l.Waiting.GetSecond() {
		p.WhyNotActivate = v.whyNotApprove(state.ProposedListVersion, name)
	}
	p.Reading, p.FourEyes = listReadingView(reading, v.Now()), screening.WhyFourEyes(l)
	if p.Undo != nil {
		ttl, err := v.Screening.UndoTTL()
		if err != nil {
			return err
		}
		p.WhyNotUndo = v.whyNotApprove(state.ProposedListUndo, name)
		p.Undo.Expires = p.Undo.At.Add(ttl)
	}
	if p.UnreadDates, err = v.Screening.UnreadDates(v.ctx(), l); err != nil {
		return err
	}
	for _, c := range changes {
		what, e := c.What()
		p.Changes = append(p.Changes, ui.ListChange{What: what, Entry: e.ID, Name: e.Names[0].Text, Detail: c.Detail()})
	}
	if r := l.Repeat; r != nil {
		p.Repeat = &ui.Rescreening{Compared: int(r.Compared), Hits: int(r.Raised), Withdrawn: int(r.Withdrawn), Finished: timeFromNs(state.RescreenedNs(l))}
		if runs := state.PendingRuns(l); len(runs) > 0 {
			p.Repeat.Compared = int(runs[0].Compared)
		}
	}
	if w := p.Waiting; w != nil {
		f, err := v.Screening.Forecast(v.ctx(), v.who, name)
		if err != nil {
			return err
		}
		p.Forecast = &ui.Forecast{Alerts: f.Alerts, Compared: f.Compared, Cases: f.Cases, Complete: f.Complete}
		w.Seen = time.Time{} // a pending version has not been checked against later files
		p.More = w.Added + w.Changed + w.Removed - len(changes)
	}
	return v.render("Watchlist", p)
}

func listReadingView(r *list.Reading, now time.Time) *ui.ListReading {
	if r == nil {
		return nil
	}
	out := &ui.ListReading{Encoding: r.Encoding, Sheet: r.Sheet, IgnoredSheets: r.IgnoredSheets, DateOrder: r.DateOrder, Notes: r.Notes(now)}
	for _, c := range r.Columns {
		out.Columns = append(out.Columns, ui.ListColumn(c))
	}
	for _, e := range r.First {
		s := screening.Summarise(&e)
		out.Rows = append(out.Rows, [][]string{{e.ID}, {string(s.Kind)}, s.Names, s.Births, s.Nationalities, s.Documents, s.Programs})
	}
	return out
}

func (v *requestContext) importList() error {
	d, said, err := v.Receive(v.w, v.r, v.who, "list", "carried", "encoding")
	if err != nil {
		return err
	}
	defer d.Drop()
	if err := cmp.Or(d.MapColumns(said["columns"], said["columns"] == ""), d.SetEncoding(said["encoding"])); err != nil {
		return err
	}
	idem, err := v.stepKey(string(d.Sum()))
	if err != nil {
		return err
	}
	l, err := d.Import(v.ctx(), said["list"], nil, idem)
	step := ui.UploadStep{Action: "/console/lists", Kept: []ui.Pair{{Name: "list", Value: said["list"]}}, Submit: "Import and preview"}
	if needsEncoding(err) {
		return v.askForEncoding(step, d, err)
	}
	if mapped, _ := table.ParseColumns(said["columns"], list.OwnFields()); needsColumns(err, mapped) { // MapColumns has checked them
		step.Kept = append(step.Kept, ui.Pair{Name: "encoding", Value: said["encoding"]})
		return v.askForColumns(&ui.Columns{UploadStep: step}, list.OwnFields(), mapped, d.Carry, err)
	}
	if l.GetWaiting() == nil {
		return v.leadTo("/console/lists/"+l.GetName(), "confirmed", err)
	}
	return v.leadTo("/console/lists/"+l.Name, "imported", err)
}

func (v *requestContext) activateList() error {
	return v.switchListVersion(v.Screening.Activate, "activated")
}

func (v *requestContext) undoList() error {
	return v.switchListVersion(v.Screening.Undo, "undone")
}

func (v *requestContext) switchListVersion(do func(context.Context, access.Caller, string, string, *proposal.Idempotency) (*command.List, error),
	done string) error {
	if err := http.NewResponseController(v.w).SetWriteDeadline(time.Now().Add(screening.PreviewTimeout)); err != nil {
		return err
	}
	name := v.r.PathValue("list")
	_, err := do(v.ctx(), v.who, name, v.r.PostForm.Get("version"), v.idem)
	if errors.Is(err, screening.ErrUndoProposed) {
		return v.redirect("/console/lists/"+name, "done", "waits")
	}
	return v.leadTo("/console/lists/"+name, done, err)
}

func (v *requestContext) discardList() error {
	_, err := v.Screening.Discard(v.ctx(), v.who, v.r.PathValue("list"), v.typed("version"), v.idem)
	return v.leadTo("/console/lists", "discarded", err)
}

func (v *requestContext) removeList() error {
	_, err := v.Screening.Remove(v.ctx(), v.who, v.r.PathValue("list"))
	return v.leadTo("/console/lists", "removed", err)
}

// screenName screens a name that the user has typed.
func (v *requestContext) screenName() error {
	p, err := v.listsPage()
	if err != nil {
		return err
	}
	ask := p.Ask
	ask.Name, ask.Born = v.r.PostForm.Get("name"), strings.TrimSpace(v.r.PostForm.Get("born"))
	ask.Document, ask.Threshold = strings.TrimSpace(v.r.PostForm.Get("document")), strings.TrimSpace(v.r.PostForm.Get("threshold"))
	q := screening.NameRequest{Name: ask.Name, Birth: ask.Born}
	if born, ok := party.ParseTypedDate(ask.Born); ok {
		q.Birth = born.String()
	}
	if ask.Document != "" {
		q.Documents = []string{ask.Document}
	}
	if ask.Threshold != "" {
		threshold, _ := strconv.ParseFloat(strings.Replace(ask.Threshold, ",", ".", 1), 64) // ScreenName refuses the 0 of a bad number
		q.Threshold = &threshold
	}
	found, _, err := v.Screening.ScreenName(v.ctx(), v.who, q, v.idem)
	if err != nil {
		return err
	}
	ask.Found, ask.Missing = true, found.Missing
	for _, l := range found.Lists {
		ask.With = append(ask.With, l.List)
	}
	who := &screenedPerson{name: ask.Name, born: ask.Born, document: ask.Document}
	ask.Hits, ask.Candidates = hitViews(found, who), hitViews(&screening.Result{Hits: found.Candidates}, who)
	return v.render("Watchlists", p)
}

// screenedPerson holds the data of a person who was screened.
type screenedPerson struct{ name, born, nationality, document string }

// hitViews returns the hits of a screening, alerts first.
func hitViews(r *screening.Result, who *screenedPerson) (all []ui.Hit) {
	if r == nil {
		return nil
	}
	for _, alert := range []bool{true, false} {
		for i := range r.Hits {
			if r.Hits[i].Alert == alert {
				all = append(all, hitView(&r.Hits[i], who))
			}
		}
	}
	return all
}

func hitView(h *screening.Hit, who *screenedPerson) ui.Hit {
	out := ui.Hit{List: h.List, Entry: h.Entry, Score: fmt.Sprintf("%.2f", h.Score), Alert: h.Alert, Remarks: h.Remarks,
		Judged: judgementText(h), NewFacts: h.Beyond, Category: h.Category.Label()}
	var also []string
	for _, n := range h.Names {
		if n != h.Name {
			also = append(also, n)
		}
	}
	for _, side := range []ui.Comparison{
		{Name: "Name", This: who.name, Other: h.Name}, {Name: "Also", Other: strings.Join(also, "; ")},
		{Name: "Born", This: ui.Day(who.born), Other: ui.Day(strings.Join(h.Births, "; "))},
		{Name: "Nationality", This: who.nationality, Other: strings.Join(h.Nationalities, ", ")},
		{Name: "Documents", This: who.document, Other: strings.Join(h.Documents, "; ")},
		{Name: "Listed for", Other: strings.Join(h.Programs, "; ")},
		{Name: "Offices", Other: strings.Join(h.Offices, "; ")},
		{Name: "Sanctions", Other: strings.Join(h.Sanctions, "; ")},
	} {
		if cmp.Or(side.This, side.Other) != "" {
			out.Sides = append(out.Sides, side)
		}
	}
	for _, p := range h.Parts {
		part := match.Part(p)
		out.Parts = append(out.Parts, ui.MatchFactor{Text: screening.Explain(part), Says: screening.DescribeWeight(part), Against: part.Bits <= -1})
	}
	return out
}

func (v *requestContext) endMonitoring() error {
	_, err := v.Batch.End(v.ctx(), v.who, v.r.PathValue("subject"))
	return v.backToCustomer("unmonitored", err)
}
