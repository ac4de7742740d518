package console

import (
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/opt"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/ops/auditlog"
	"gatehouse/store/audit"
	"gatehouse/ui"
)

// eventsPerPage matches the API's page size.
const eventsPerPage = 50

func (v *requestContext) showAudit() error {
	in := v.r.URL.Query()
	p := &ui.Audit{
		Session:   in.Get("session"),
		Subject:   in.Get("subject"),
		Object:    in.Get("object"),
		Actor:     strings.TrimSpace(in.Get("actor")),
		After:     in.Get("after"),
		Before:    in.Get("before"),
		Log:       in.Get("log"),
		MayExport: v.mayOpen("exportLog"),
	}
	p.MayRelease = v.who.HasRole(access.Compliance) && p.Log == ""
	p.Actions = []ui.Option{{Text: "Any"}}
	for _, a := range audit.Actions() {
		group, _, _ := strings.Cut(string(a), ".") // keeps related actions together, and lets the keyboard find them
		p.Actions = append(p.Actions, ui.Option{Value: string(a), Text: capitalise(group) + ": " + a.Description()})
	}
	p.Actions = selectOption(in.Get("action"), p.Actions...)
	if v.who.HasRole(access.PlatformAdmin) {
		p.Logs = selectOption(p.Log, ui.Option{Text: "Organisation"}, ui.Option{Value: "system", Text: "Cluster"})
	}
	if err := v.searchAudit(p, in); err != nil {
		return err
	}
	return v.render("Audit log", p)
}

// searchAudit fills p with the events that match the query.
func (v *requestContext) searchAudit(p *ui.Audit, in url.Values) error {
	log, err := v.selectLog(p.Log)
	if err != nil {
		return err
	}
	q := auditlog.Query{Session: p.Session, Subject: p.Subject, Actor: p.Actor, Action: in.Get("action"), Object: p.Object, Limit: eventsPerPage}
	for name, value := range map[string]string{"session": q.Session, "subject": q.Subject, "actor": q.Actor, "object": q.Object} {
		if len(value) > 256 { // as in the API
			return problem.New(problem.BadValue, "%s must have at most 256 characters", name).WithField(name)
		}
	}
	if q.Action != "" && !audit.Action(q.Action).Valid() {
		return problem.New(problem.BadValue, "unknown action %.40q", q.Action).WithField("action")
	}
	if q.After, q.Before, err = v.parseDays(p.After, p.Before); err != nil {
		return err
	}
	if below := in.Get("below"); below != "" {
		if q.Below, err = strconv.ParseInt(below, 10, 64); err != nil || q.Below < 1 {
			return problem.New(problem.BadValue, "invalid pagination link")
		}
	}
	actors, err := v.findActors(q.Actor)
	if err != nil {
		return err
	}
	if len(actors) > 1 {
		for _, a := range actors[:min(len(actors), eventsPerPage)] {
			in.Set("actor", a.ID)
			a.Link = "/console/audit?" + in.Encode()
			p.Namesakes = append(p.Namesakes, a)
		}
		return nil
	}
	if len(actors) == 1 {
		q.Actor = actors[0].ID
	}
	found, err := v.AuditLog.Search(v.ctx(), v.who, log, q, nil)
	if err != nil {
		return err
	}
	p.Total, p.Size, p.Root = found.Total, found.Size, found.Root.String()
	names := map[string]string{}
	for _, b := range found.Leaves {
		l, err := audit.DecodeLeaf(b)
		if err != nil {
			return err
		}
		e := eventView(l, p.Log)
		if _, known := names[l.Actor.ID]; !known {
			names[l.Actor.ID] = v.actorName(l.Actor.ID)
		}
		e.Name = names[l.Actor.ID]
		p.Events = append(p.Events, e)
	}
	if found.Next > 0 {
		in.Set("below", strconv.FormatInt(found.Next, 10))
		p.Next = "/console/audit?" + in.Encode()
	}
	return nil
}

// selectLog returns the name of the chosen audit log: the tenant's or the cluster's.
func (v *requestContext) selectLog(chosen string) (string, error) {
	if chosen != "" && chosen != "system" {
		return "", problem.New(problem.BadValue, "there is no such log").WithField("log")
	}
	return v.AuditLog.LogFor(v.who, chosen == "system")
}

func eventView(l *audit.Leaf, log string) ui.Event {
	e := ui.Event{Seq: l.Seq, At: timeFromNs(int64(l.TS)), Action: string(l.Action), Meaning: l.Action.Description(),
		Actor:  strings.TrimSpace(l.Actor.Type + " " + l.Actor.ID),
		Object: strings.TrimSpace(l.Object.Type + " " + l.Object.ID), Subject: l.SubjectRef, Result: string(l.Result),
		Reason: l.Reason, Request: l.Req.RequestID}
	e.Proof = fmt.Sprintf("/console/audit/proof/%d", l.Seq)
	if log != "" {
		e.Proof += "?log=" + url.QueryEscape(log)
	}
	for name, value := range l.Data {
		e.Data = append(e.Data, ui.Pair{Name: name, Value: fmt.Sprint(value)})
	}
	slices.SortFunc(e.Data, func(a, b ui.Pair) int { return strings.Compare(a.Name, b.Name) })
	return e
}

// downloadProof sends an event's inclusion proof in the format that 'gatehouse audit verify-proof' reads.
func (v *requestContext) downloadProof() error {
	seq, err := strconv.ParseInt(v.r.PathValue("seq"), 10, 64)
	if err != nil || seq < 0 || seq > audit.MaxSize {
		return problem.New(problem.NotFound, "the log has no such event")
	}
	log, err := v.selectLog(v.r.URL.Query().Get("log"))
	if err != nil {
		return err
	}
	_, proof, err := v.AuditLog.Proof(v.ctx(), v.who, log, seq)
	if err != nil {
		return err
	}
	return v.sendFile(fmt.Sprintf("event-%d.tlog-proof", seq), plainText, proof)
}

// downloadTrustPolicy responds with the keys that an auditor needs to verify an export.
func (v *requestContext) downloadTrustPolicy() error {
	policy, err := v.AuditLog.TrustPolicy(v.ctx(), v.who.Tenant)
	if err != nil {
		return err
	}
	return v.sendFile("trust-policy.txt", plainText, []byte(policy))
}

func (v *requestContext) downloadCheckpoint() error {
	log, err := v.selectLog(v.r.URL.Query().Get("log"))
	if err != nil {
		return err
	}
	note, err := v.AuditLog.Checkpoint(v.ctx(), log)
	if err != nil {
		return err
	}
	return v.sendFile("checkpoint.txt", plainText, note)
}

// exportAudit downloads a bundle, or the sample that an auditor has asked for.
func (v *requestContext) exportAudit() error {
	log, err := v.selectLog(v.typed("log"))
	if err != nil {
		return err
	}
	after, before, err := v.parseDays(v.typed("after"), v.typed("before"))
	if err != nil {
		return err
	}

	in := &api.AuditRange{After: opt.Of(after), Before: opt.Of(before), Nonce: opt.Of(v.typed("nonce")), Names: new(v.typed("names") != "")}
	for name, number := range map[string]**int64{"from": &in.From, "epoch": &in.Epoch} {
		if n, err := strconv.ParseInt(v.typed(name), 10, 64); err == nil {
			*number = &n
		} else if v.typed(name) != "" {
			return problem.New(problem.BadValue, "enter a whole number, without separators").WithField(name)
		}
	}
	for _, f := range v.form.Files {
		if text, isKnown := map[string]**string{"sample": &in.Sample, "recipient": &in.Recipient}[f.Field]; isKnown {
			*text = new(string(f.Data))
			v.who.Purpose = "audit"
		}
	}
	if in.Recipient != nil && in.Sample == nil { // a key alone would release the personal data of all customers
		return problem.New(problem.BadValue, "choose the auditor's request").WithField("sample")
	}
	return v.Export(v.ctx(), v.w, v.who, log, in, v.idem)
}
