package state_test

import (
	"gatehouse/store/command"
	"gatehouse/store/state"
)

func (g *generator) someMarks() *command.Marks {
	m := &command.Marks{Documents: [][]byte{hash(oneOf(g, "passport 1", "passport 2"))}, Live: !g.oneIn(4), OtherFace: g.oneIn(4)}
	m.Unproven = !m.Live && !m.OtherFace
	return m
}

func (g *generator) templateOf(session string) *command.Template {
	t := decoded[command.Complete](g.t, g.complete(session, 1, state.Rejected)).Template
	g.usePacks(t)
	return t
}

// addStanding gives most decisions what a proposer of version 7 adds. The others are left to be filed.
func (g *generator) addStanding(s *command.Session, p *command.Complete) {
	if g.oneIn(4) {
		return
	}
	if p.Marks = g.someMarks(); g.oneIn(2) {
		p.Suspicion = &command.Finding{Face: g.oneIn(2), Sealed: []byte("sealed")}
	}
	if p.Outcome != state.Approved {
		g.view(func(v *state.View) { p.Basis = v.Basis("ten_a", []string{s.Subject}, p.Marks.Documents) })
	} else {
		p.Change = g.someChange(s)
	}
}

func (g *generator) followUpMove() {
	s := g.pick(state.Approved, state.Monitored, state.InReview, state.Rejected)
	p := &command.FollowUp{Reason: oneOf(g, state.ReasonSharedFinding, state.ReasonSameFace, "screening.hit"),
		Triage: &command.Triage{Priority: 2, WithinNs: day}}
	g.view(func(v *state.View) {
		if due := v.FollowUps("ten_a", "", 1); len(due) > 0 {
			p.Finished, p.Revision = due[0].Subject, due[0].Revision
		}
		p.Sessions = v.SubjectSessionIDs("ten_a", s.Subject, g.r.IntN(6))
	})
	if g.oneIn(2) {
		p.Sessions, p.Template = nil, g.templateOf(s.Id)
	}
	g.step(g.command(command.Type_FOLLOW_UP, "ten_a", p))
}

func (g *generator) filingMove() {
	s := g.pick(state.Approved, state.InReview, state.Rejected)
	f := &command.Filing{Session: s.Id, Revision: s.Revision, Marks: g.someMarks(), Past: &command.Past{Approved: s.State == state.Approved}}
	if s.State == state.Rejected {
		f.Finding = &command.Finding{State: oneOf(g, state.FindingOpen, state.FindingConfirmed), SinceNs: g.now, Face: true}
	}
	g.step(g.command(command.Type_FILE_SESSIONS, "ten_a", &command.FileSessions{Filings: []*command.Filing{f}, After: s.Id, Finished: g.oneIn(3)}))
}

// impostorMove gives a record to the first rejected session whose finding is confirmed, or asks for one in vain.
func (g *generator) impostorMove() {
	s, id := g.pick(state.Rejected), g.name("ses")
	p := &command.FollowUp{}
	g.view(func(v *state.View) {
		for _, other := range g.sessions {
			one, err := v.Session("ten_a", other)
			if err != nil {
				continue
			}
			if f, _ := v.Finding(one); state.MarksImpostor(one, f) && f.KeptIn == "" && one.AlertsOf == "" {
				s = one
				break
			}
		}
		p.Basis = v.Basis("ten_a", []string{s.Subject}, nil)
	})

	subject := &command.Subject{Id: "sub_" + id, Key: g.subjectKey("sub_" + id)}
	record := &command.MonitoredCustomer{Session: id, Identity: []byte("a"), Subject: subject}
	p.Impostor = &command.Impostor{Session: s.Id, Record: record, Finding: []byte("sealed"), Template: g.templateOf(id)}
	g.step(g.command(command.Type_FOLLOW_UP, "ten_a", p))
	g.view(func(v *state.View) {
		if _, err := v.Session("ten_a", id); err == nil {
			g.sessions = append(g.sessions, id)
		}
	})
}
