package state_test

import (
	"fmt"
	"math"
	"slices"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

// monitoringMove enrols customers, some of whom are on file, or ends the monitoring of one.
func (g *generator) monitoringMove() {
	if g.oneIn(3) {
		g.step(g.command(command.Type_END_MONITORING, "ten_a", &command.EndMonitoring{Session: g.pick(state.Monitored, state.InReview).Id}))
		return
	}
	if p, added := g.someCustomers(oneOf(g, 1, 1, 3)); g.done(g.command(command.Type_MONITOR_CUSTOMERS, "ten_a", p)) {
		g.sessions = append(g.sessions, added...)
	}
}

// someCustomers returns n rows of a file, and the records that they would add.
func (g *generator) someCustomers(n int) (p *command.MonitorCustomers, added []string) {
	p = &command.MonitorCustomers{Screened: g.screened(), Triage: &command.Triage{Desk: state.QueueCompliance}, Reason: "screening.hit"}
	if p.Screened == nil {
		p.Screened = &command.Screened{}
	}
	for range n {
		id := g.name("ses")
		m := &command.MonitoredCustomer{Session: id, Identity: []byte(oneOf(g, "a", "b")),
			Subject: &command.Subject{Id: "sub_" + id, Key: g.subjectKey("sub_" + id), Reference: hash(id), CreatedNs: g.now}}
		s := g.pick(state.Monitored, state.Unmonitored, state.Approved)
		if g.oneIn(2) {
			m.Subject = &command.Subject{Id: s.Subject}
		}
		if g.oneIn(4) {
			m.OtherReference = hash(oneOf(g, "other "+id, "other "+id, s.Id))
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
	return p, added
}

// customerImportMove begins an import of customers, sends one of its rows, or undoes it.
func (g *generator) customerImportMove() {
	var all []*command.CustomerImport
	g.view(func(v *state.View) { all, _ = v.CustomerImports("ten_a") })
	id := g.name("imp")
	of := &command.CustomerImport{Id: id, Digest: hash(id), FileSha256: hash(id), Rows: 9, Pictures: oneOf[uint64](g, 0, 9, 9, 9), LegalBasis: "contract"}
	g.view(func(v *state.View) {
		if v.Version() >= 8 {
			of.Fraud = oneOf[uint64](g, 0, 9, 9, 9)
		}
	})
	step := func(who, name string) {
		c := g.command(command.Type_CHANGE_CUSTOMER_IMPORT, "ten_a", &command.ChangeCustomerImport{Step: name, Of: of})
		c.Events[0].ObjectType, c.Events[0].ObjectId = "import", of.Id
		g.step(by(who, c))
	}
	switch {
	case len(all) > 0 && g.oneIn(6):
		of = oneOf(g, all...)
		step("cli_r0", state.StepProposeUndo)
		step(oneOf(g, staff()...), oneOf(g, state.StepApproveUndo, state.StepApproveUndo, state.StepWithdraw))
		step("cli_r0", state.StepContinueUndo)
		step("cli_r0", state.StepContinueUndo)
	case len(all) > 0 && state.AcceptsRows(all[len(all)-1], g.now) && !g.oneIn(4):
		of = all[len(all)-1]
	default:
		step("cli_r0", state.StepPropose)
		step(oneOf(g, staff()...), oneOf(g, state.StepApprove, state.StepApprove, state.StepApprove, state.StepWithdraw))
	}
	g.importCustomer(of.Id)
}

func (g *generator) importCustomer(of string) {
	monitor, added := g.someCustomers(1)
	p := &command.ImportCustomer{Monitor: monitor, Entry: &command.ImportEntry{Import: of, Sealed: []byte("facts"), Pictures: !g.oneIn(4)},
		Searched: math.MaxUint64, SearchedApplicants: math.MaxUint64}
	if id := g.name("evd"); p.Entry.Pictures && !g.oneIn(6) {
		p.Evidence = []*command.Evidence{{Id: id, Slot: oneOf(g, state.ImportSlots()...), Blob: fmt.Sprintf("%x", hash(id)), Stored: 10}}
		p.Template, p.Documents = g.templateOf(monitor.Customers[0].Session), g.someMarks().Documents
	}
	if g.oneIn(5) {
		p.Hold = &command.FollowUp{Reason: state.ReasonSharedFinding, Triage: &command.Triage{Priority: 2, WithinNs: 1e12}}
	}
	if g.oneIn(2) {
		g.giveStatus(p)
		if id := monitor.Customers[0].Session; !slices.Contains(g.sessions, id) {
			added = []string{id}
		} else {
			added = nil
		}
	}
	if g.done(g.command(command.Type_IMPORT_CUSTOMER, "ten_a", p)) {
		g.sessions = append(g.sessions, added...)
	}
}

// giveStatus makes a row that of somebody who is no customer.
func (g *generator) giveStatus(p *command.ImportCustomer) {
	m := p.Monitor.Customers[0]
	isSupported := false
	var application *command.Session
	g.view(func(v *state.View) {
		isSupported = v.Version() >= 8
		application, _ = v.Application("ten_a", m.Subject.GetId())
	})
	if !isSupported {
		return
	}

	p.Entry.Status = oneOf(g, state.ImportedFormer, state.ImportedApplicant, state.ImportedRejected, state.ImportedFraud, state.ImportedFraud)
	p.Entry.EndedNs = oneOf(g, 0, g.now-day, max(1, g.now-400*day))
	if p.Entry.Status == state.ImportedFormer {
		return
	}
	if application != nil {
		m.Session = application.Id
	} else if len(m.Subject.Key) == 0 {
		m.Session = g.name("ses")
	}
	if p.Entry.Status != state.ImportedFraud || p.Template == nil {
		p.Template = nil
	} else {
		p.Template, p.Marks = g.templateOf(m.Session), &command.Marks{Live: true, OtherFace: g.oneIn(2)}
	}
	if p.Entry.Status == state.ImportedFraud {
		p.Finding, p.Entry.Perpetrator = []byte("reasons"), g.oneIn(2)
	}
}
