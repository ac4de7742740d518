package state_test

import (
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// monitoringMove enrols customers, some of whom are on file, or ends the monitoring of one.
func (g *generator) monitoringMove() {
	if g.oneIn(3) {
		g.step(g.command(command.Type_END_MONITORING, "ten_a", &command.EndMonitoring{Session: g.pick(state.Monitored, state.InReview).Id}))
		return
	}
	p := &command.MonitorCustomers{Screened: g.screened(), Triage: &command.Triage{Desk: state.QueueCompliance}, Reason: "screening.hit"}
	if p.Screened == nil {
		p.Screened = &command.Screened{}
	}
	var added []string
	for range oneOf(g, 1, 1, 3) {
		id := g.name("ses")
		m := &command.MonitoredCustomer{Session: id, Identity: []byte(oneOf(g, "a", "b")),
			Subject: &command.Subject{Id: "sub_" + id, Key: g.subjectKey("sub_" + id), Reference: hash(id), CreatedNs: g.now}}
		s := g.pick(state.Monitored, state.Unmonitored, state.Approved)
		if g.oneIn(2) {
			m.Subject = &command.Subject{Id: s.Subject}
		}
		if m.Subject.Id == s.Subject && state.IsMonitoring(s) {
			m.Session = s.Id
		} else {
			added = append(added, id)
		}
		if g.list("un").GetActive() != nil && g.oneIn(2) {
			m.Raised = []*command.Raised{{List: "un", Entry: oneOf(g, "7", "8"), Sum: hash("a"), Sealed: []byte("hit")}}
		}
		p.Customers = append(p.Customers, m)
	}
	if g.done(g.command(command.Type_MONITOR_CUSTOMERS, "ten_a", p)) {
		g.sessions = append(g.sessions, added...)
	}
}
