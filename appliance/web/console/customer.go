package console

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/base/calendar"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/customers"
	"gatehouse/appliance/kyc/review/wording"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state"
	"gatehouse/ui"
)

// customerTitle has no name, because the browser's history keeps it.
const customerTitle = "Customer"

// showCustomer returns a handler that shows a customer with the form of a task open. The task's purpose applies unless another is chosen.
func showCustomer(task, purpose string) handler {
	return show(customerTitle, func(v rc) (*ui.Customer, error) {
		query := v.r.URL.Query()
		p := &ui.Customer{Task: cmp.Or(task, query.Get("task")), Purpose: cmp.Or(query.Get("purpose"), purpose)}
		if p.Purpose != "" {
			if err := v.requireRecentAuth(); err != nil {
				return nil, err
			}
		}
		return p, v.fillCustomer(p)
	})
}

// fillCustomer adds the customer's data to a page, or only the name if it has no purpose.
func (v *requestContext) fillCustomer(p *ui.Customer) error {
	p.ID, p.Purposes = v.r.PathValue("subject"), purposeOptions(p.Purpose)
	p.TakesTwo = v.takesTwo()
	if id.Check(id.Subject, p.ID) != nil {
		return problem.New(problem.NotFound, "the subject does not exist")
	}
	if p.Purpose == "" {
		labels, err := v.Subjects.Labels(v.ctx(), v.who, "customer", p.ID)
		p.Name, p.Reference = labels[p.ID].Name, labels[p.ID].Reference
		return err
	}
	if err := v.requirePurpose(p.Purpose); err != nil {
		return err
	}
	u, err := v.Subjects.Profile(v.ctx(), v.who, p.ID)
	if err != nil {
		return err
	}
	p.Name, p.Reference, p.Since, p.Erased = u.Label.Name, u.Reference, timeFromNs(u.CreatedNs), timeFromNs(u.ErasedNs)
	p.MayAudit = v.mayOpen("openAudit")
	if err := v.addSessions(p, u); err != nil {
		return err
	}
	if u.ErasedNs != 0 {
		return v.addCertificate(p)
	}
	return v.addProfile(p, u)
}

// addSessions adds the newest sessions, and what they say about the customer.
func (v *requestContext) addSessions(p *ui.Customer, u *customers.Profile) error {
	p.OlderSessions = max(0, len(u.AllSessions)-sessionsPerPage)
	metadata := map[string]string{}
	var appeal []ui.Reopening // against the newest rejection, if the profile is not that session's
	for _, one := range u.AllSessions[p.OlderSessions:] {
		s, err := v.Sessions.Get(v.ctx(), v.who, one)
		if err != nil {
			return err
		}
		row := v.sessionRows(s.Session)[0]
		row.Purpose = p.Purpose
		p.Sessions = slices.Insert(p.Sessions, 0, row)
		p.Timeline = append(p.Timeline, v.sessionTimeline(s, row)...)
		if err := v.addDismissals(p, s); err != nil {
			return err
		}
		maps.Copy(metadata, s.Metadata)
		if c := s.Consent; c != nil && (p.Consent == nil || s.State == state.Approved) { // a stranger may have given the others
			p.Consent = &ui.Consent{At: timeFromNs(c.GivenAtNs), Channel: capitalise(c.Channel), Text: c.TextVersion}
		}
		if s.State == state.Rejected && s.Id != u.Label.Source {
			appeal = v.reopenings(s)
		}
		if s.Id == u.Label.Source {
			p.Status, p.Reopenings = row.Status, v.reopenings(s)
			if s.State == state.Approved && hasEvidence(s.Session, state.SlotSelfie) {
				p.Picture = picturePath(s.Id, faceView, p.Purpose)
			} else if view := bestCrop(s.Session); state.IsImported(s.Session) && state.GivesFace(s.Session) && hasCrop(s.Session, view) {
				p.Picture = picturePath(s.Id, view, p.Purpose)
			}
		}
	}
	for _, one := range appeal {
		one.Task = "appeal"
		one.Title = "Hear an appeal against a rejection"
		p.Reopenings = append(p.Reopenings, one)
	}
	for _, key := range slices.Sorted(maps.Keys(metadata)) {
		p.Metadata = append(p.Metadata, ui.Pair{Name: key, Value: metadata[key]})
	}
	return nil
}

// standingMatches returns the findings that mark a customer as listed.
func standingMatches(u *customers.Profile, history []screening.Event) []string {
	all := wording.TrueMatches(customers.WithoutStrangers(history, u.Findings))
	if len(wording.TrueMatches(history)) == 0 && u.RejectedAsListed {
		return []string{"Rejected as listed"}
	}
	return all
}

// addProfile adds the identity, screening state and holds of a customer who is not erased.
func (v *requestContext) addProfile(p *ui.Customer, u *customers.Profile) (err error) {
	p.Source, p.SourceText, p.Identity, p.OpenCases = u.Label.Source, identitySource(u), identityFacts(u), v.openCases(u)
	p.MayErase, p.MayExport, p.MayHold = v.mayOpen("eraseCustomer"), v.mayOpen("exportCustomer"), v.mayOpen("setHold")
	p.MayUnmonitor = u.Monitoring != nil && u.Monitoring.MonitoringEndedNs == 0 && v.mayOpen("endMonitoring")
	hasFace := u.Document != nil || state.HasImportedFace(u.Monitoring) && u.Monitoring.Id == p.Source
	p.MayBlock, p.MayRelate = v.mayOpen("addBlocked") && hasFace, v.mayOpen("setRelationship")
	p.FailedAttempts, p.MayUnlock = int(u.Person.Reauthentications), v.mayOpen("unlockCustomer")
	if u.Periods != nil {
		p.Kept = capitalise(periodsText(u.Periods))
	}
	p.Relation, p.ScreenedLists = v.relationshipText(u), u.LastScreened.Lists
	p.Findings = v.findingViews(u)
	p.Held = u.Held
	why, err := v.Screening.NotScreened(v.who.Tenant)
	if err != nil {
		return err
	}
	p.NotScreened = toSentence(why)
	history, err := v.Reviews.HistoryOf(v.who, p.ID)
	if err != nil {
		return err
	}
	p.Screening, p.TrueMatches = v.historyView(history), standingMatches(u, history.Events)
	if err := v.addBlocklist(p); err != nil {
		return err
	}
	if p.Holds, err = v.customerHolds(u.Holds); err != nil {
		return err
	}
	if err := v.addRecord(p, u); err != nil {
		return err
	}
	p.Report = kycReportForm("/console/customers/"+p.ID, p.Purpose)
	holds, err := v.Reporting.Holds(v.ctx(), v.who, p.ID)
	finishTimeline(p, holds)
	return err
}

// addBlocklist adds the blocklist's entries that were made from the customer's sessions.
func (v *requestContext) addBlocklist(p *ui.Customer) error {
	entries, err := v.Reporting.Blocklist(v.ctx(), v.who, p.ID)
	for _, e := range entries {
		p.Blocked = append(p.Blocked, ui.TimelineEntry{Status: ui.Status{Text: "Added to the blocklist", Tone: "bad", Icon: "flag"}, At: e.AddedAt,
			By: e.AddedBy.String(), Note: e.Reason, Session: e.Session})
	}
	if len(entries) > 0 {
		p.Timeline, p.MayBlock = append(p.Timeline, p.Blocked...), false
	}
	return err
}

// relationshipText describes the relationship that the bank has reported, or returns "".
func (v *requestContext) relationshipText(u *customers.Profile) string {
	if u.Person.Relationship == "" {
		return ""
	}
	if ns := u.Person.RelationshipNs; u.Person.Relationship == state.RelationshipActive && ns == u.Monitoring.GetImported().GetActiveNs() {
		return "Existing customer, imported on " + v.dayText(ns)
	}
	return map[string]string{state.RelationshipActive: "Customer since ", state.RelationshipEnded: "Relationship ended on "}[u.Person.Relationship] +
		v.dayText(u.Person.RelationshipNs)
}

func identitySource(u *customers.Profile) string {
	switch {
	case u.Damaged:
		return "The identity is damaged and cannot be read"
	case u.Label.Source == "":
		return "No name has been read or entered"
	case u.Monitoring.GetAlertsOf() != "":
		return "Kept for findings that came up under another customer’s reference"
	case u.Entered:
		return "Entered or corrected by a reviewer"
	case u.Document == nil:
		return "From the bank's file, not verified here"
	case u.Document.IsPID():
		return "Signed by the issuer of the customer's wallet"
	}
	return "Read from the document"
}

func identityFacts(u *customers.Profile) (all []ui.Pair) {
	field := func(name string) string {
		if u.Document == nil {
			return ""
		}
		return u.Document.Values()[name]
	}
	kind, expiry := "", ui.Day(field("expiry"))
	if u.Document != nil && u.Document.Type != "unknown" {
		kind = wording.DocumentType(u.Document.Type)
	}
	if strings.HasPrefix(field("expiry"), "9999-") { // the document reader's value for "no expiry"
		expiry = "Never"
	}
	for _, f := range []ui.Pair{{Name: "Full name", Value: u.Label.Name}, {Name: "Date of birth", Value: ui.Day(u.Label.Birth)},
		{Name: "Nationality", Value: field("nationality")},
		{Name: "Sex", Value: cmp.Or(map[string]string{"F": "Female", "M": "Male"}[field("sex")], field("sex"))},
		{Name: "Document", Value: strings.TrimSpace(kind + " " + u.Label.Number)}, {Name: "Issued by", Value: field("issuer")},
		{Name: "Expiry date", Value: expiry}} {
		if f.Value != "" {
			all = append(all, f)
		}
	}
	return all
}

func capitalise(s string) string { return wording.Capitalise(s) }

func (v *requestContext) openCases(u *customers.Profile) (all []ui.OpenCase) {
	for _, c := range u.OpenCases {
		all = append(all, ui.OpenCase{
			ID:      id.WithKind(id.Case, c.Session),
			Alert:   slices.ContainsFunc(c.Reasons, state.IsHitReason),
			Opened:  timeFromNs(c.OpenedNs),
			MayOpen: v.mayOpen("openCase"),
		})
	}
	return all
}

// customerHolds describes the holds. Only those who may place one learn its reason and author.
func (v *requestContext) customerHolds(holds []*command.Hold) (all []ui.CustomerHold, err error) {
	for _, h := range holds {
		one := ui.CustomerHold{ID: h.Object, OnSession: id.Check(id.Session, h.Object) == nil, Since: timeFromNs(h.CreatedNs), Until: timeFromNs(h.UntilNs)}
		one.LastDay = v.lastDay(one.Until)
		if v.mayOpen("setHold") {
			one.By = v.Staff.Name(v.who.Tenant, h.By.GetId())
			held, err := v.Retention.GetHold(v.ctx(), v.who, h.Object)
			if err == nil {
				one.Reason = *held.Reason
			} else if !errors.Is(err, problem.New(problem.Damaged, "")) {
				return nil, err
			}
		}
		all = append(all, one)
	}
	return all, nil
}

// exportCustomer downloads the copy of their data that a person may ask for.
func (v *requestContext) exportCustomer() error {
	return v.ExportSubject(v.w, v.r, v.who, v.r.PathValue("subject"))
}

func (v *requestContext) setRelationship() error {
	at := calendar.Zone.Start
	if v.typed("state") == state.RelationshipEnded { // retention must not begin before the day is over
		at = func(timeZone calendar.Zone, date time.Time) time.Time { return timeZone.Latest(date, v.Now()) }
	}
	since, err := v.parseDay("since", v.r.PostForm.Get("since"), at)
	if err == nil && v.r.PostForm.Get("state") == state.RelationshipEnded && v.r.PostForm.Get("confirm") == "" {
		err = problem.New(problem.BadValue, "confirm that the retention periods may begin").WithField("confirm")
	}
	if err == nil {
		_, err = v.Retention.SetRelationship(v.ctx(), v.who, v.r.PathValue("subject"), v.r.PostForm.Get("state"), since)
	}
	return v.backToCustomer("relationship", err)
}
