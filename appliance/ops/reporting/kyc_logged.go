package reporting

import (
	"context"
	"maps"
	"slices"
	"strings"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/kyc/review/wording"
	"gatehouse/appliance/ops/auditlog"
	"gatehouse/store/audit"
	"gatehouse/store/state"
)

// addLogged adds what the state overwrites or never has, and only the audit log keeps: when the rules decided, the
// requests for other pictures, each screening, and the assignments.
func (s *Service) addLogged(ctx context.Context, c access.Caller, x *Session) error {
	trails, err := s.AuditLog.Trails(ctx, c.Tenant, sessionQueries(x.ID, audit.DecisionMake, audit.SessionReturn, audit.ScreeningPerform)...)
	if err != nil {
		return err
	}
	for _, t := range trails {
		for _, e := range t.Events {
			switch {
			case e.Action == audit.SessionReturn:
				x.addRetake(e.Leaf, s.actor(c, e.Actor.ID))
			case e.Action == audit.DecisionMake && x.Decision != nil:
				x.Decision.At = timeFromNs(int64(e.TS))
			case e.Action == audit.ScreeningPerform:
				name, err := s.AuditLog.Disclose(c.Tenant, t, e, "name")
				if err != nil {
					return err
				}
				x.addScreened(e.Leaf, name)
			}
		}
	}
	x.completeNames()
	if x.Case == nil {
		return nil
	}
	assignments, err := s.Assignments(ctx, c, x.ID)
	x.Case.Steps = append(x.Case.Steps, assignments...)
	slices.SortStableFunc(x.Case.Steps, func(a, b Step) int { return a.At.Compare(b.At) })
	x.explainRetakeSteps()
	return err
}

func sessionQueries(session string, actions ...audit.Action) (all []auditlog.Query) {
	for _, action := range actions {
		all = append(all, auditlog.Query{Session: session, Action: string(action)})
	}
	return all
}

// Assignments returns who has assigned a session's case to whom, oldest first. The caller records the access.
func (s *Service) Assignments(ctx context.Context, c access.Caller, session string) (all []Step, err error) {
	trails, err := s.AuditLog.Trails(ctx, c.Tenant, sessionQueries(session, audit.ReviewAssign)...)
	for _, t := range trails {
		for _, e := range t.Events {
			step := Step{At: timeFromNs(int64(e.TS)), By: s.actor(c, e.Actor.ID), Action: stepAssign, Text: "withdrew the assignment"}
			if to, _ := e.Data["assignee"].(string); to != "" {
				step.Text = "assigned the case to " + s.actor(c, to).String()
			}
			if e.Result == audit.OK {
				all = append(all, step)
			}
		}
	}
	return all, err
}

func (x *Session) addRetake(l *audit.Leaf, by Actor) {
	r := Retake{At: timeFromNs(int64(l.TS)), Reason: l.Reason, Text: wording.RetakeReason(l.Reason)}
	r.Slot, _ = l.Data["slot"].(string)
	if l.Data["case"] != nil {
		r.By, r.Text = by, wording.ReviewerReason(l.Reason)
	}
	x.Retakes = append(x.Retakes, r)
}

// explainRetakeSteps adds to a reviewer's request for pictures the reasons, which its step lacks.
func (x *Session) explainRetakeSteps() {
	for _, r := range x.Retakes {
		var nearest *Step
		for i := range x.Case.Steps {
			step := &x.Case.Steps[i]
			if step.Action == state.StepRetake && step.By == r.By && (nearest == nil || step.At.Sub(r.At).Abs() < nearest.At.Sub(r.At).Abs()) {
				nearest = step
			}
		}
		if nearest != nil {
			nearest.Text += ". " + wording.Slot(r.Slot) + ": " + r.Text
		}
	}
}

// addScreened adds a screening. Its event has the first of the names, unless it records an alert of ongoing monitoring.
func (x *Session) addScreened(l *audit.Leaf, name string) {
	one := Screened{At: timeFromNs(int64(l.TS)), Cause: causeVerification, Names: []string{}, Lists: map[string]string{}}
	for key, value := range l.Data {
		if list, is := strings.CutPrefix(key, "list_"); is {
			one.Lists[list], _ = value.(string)
		}
	}
	if _, named := l.PII["name"]; !named {
		one.Cause = causeMonitoring
	} else if l.Data["case"] != nil {
		one.Cause = causeCorrection
	}
	if name != "" {
		one.Names = append(one.Names, name)
	}
	sameRun := func(o Screened) bool { return o.Cause == causeMonitoring && maps.Equal(o.Lists, one.Lists) } // each alert has an event
	if len(one.Lists) > 0 && (one.Cause != causeMonitoring || !slices.ContainsFunc(x.Screenings, sameRun)) {
		x.Screenings = append(x.Screenings, one)
	}
}

// completeNames adds to each screening the names that its event lacks, and to the session's result those of all screenings.
func (x *Session) completeNames() {
	if x.Screening == nil {
		return
	}
	read := slices.Clone(x.Screening.Names)
	if x.Monitored != nil {
		read = addNames(addNames(read, x.Monitored.Names...), x.Monitored.Others...)
	}
	for i := range x.Screenings {
		one := &x.Screenings[i]
		switch {
		case one.Cause == causeMonitoring:
			one.Names = addNames(one.Names, read...)
			for _, c := range x.Corrections {
				if !c.At.After(one.At) {
					one.Names = addNames(one.Names, c.Name)
				}
			}
		case one.Cause == causeVerification && len(read) > 0 && slices.Contains(one.Names, read[0]):
			one.Names = addNames(one.Names, read...)
		}
		x.Screening.Names = addNames(x.Screening.Names, one.Names...)
	}
}

func addNames(all []string, names ...string) []string {
	for _, name := range names {
		if !slices.Contains(all, name) {
			all = append(all, name)
		}
	}
	return all
}
