package state_test

import (
	"fmt"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

func (g *generator) recordMove() {
	s := g.pick(state.Approved, state.Monitored, state.InReview, state.Collecting)
	do := func(t command.Type, p proto.Message) { g.stepAbout(s, g.asStaff(g.command(t, "ten_a", p))) }
	switch attached := state.Attachments(s); {
	case g.oneIn(3):
		do(command.Type_NOTE_SUBJECT, &command.NoteSubject{Subject: s.Subject, Note: []byte("sealed"), WithdrawsConsent: g.oneIn(2)})
	case g.oneIn(3):
		do(command.Type_ANNOUNCE_DUE, &command.AnnounceDue{Subjects: []*command.Subject{{Id: s.Subject, Due: []byte("sealed")}, {Id: "sub_none"}}})
	case len(attached) > 0 && g.oneIn(2):
		do(command.Type_ATTACH, &command.Attach{Session: s.Id, Remove: attached[0].Id})
	case g.oneIn(2):
		part := func(id string) *command.Evidence {
			return &command.Evidence{Id: id, Blob: fmt.Sprintf("%x", hash(id)), Stored: 10}
		}
		first := part(g.name("evd"))
		first.Class, first.About = "video/mp4", []byte("sealed")
		do(command.Type_ATTACH, &command.Attach{Session: s.Id, Evidence: first, Parts: []*command.Evidence{part(g.name("evd")), part(g.name("evd"))}})
	default:
		id := g.name("evd")
		do(command.Type_ATTACH, &command.Attach{Session: s.Id, Evidence: &command.Evidence{Id: id, Blob: fmt.Sprintf("%x", hash(id)), Stored: 10,
			About: []byte("sealed")}})
	}
}

func (g *generator) detachMove() {
	s := g.pick(state.Approved, state.InReview, state.InReview, state.Rejected, state.Submitted)
	step := func(who string, p *command.DetachSession) bool {
		return g.stepAbout(s, by(who, g.command(command.Type_DETACH_SESSION, "ten_a", p)))
	}
	step("cli_r0", &command.DetachSession{Session: s.Id, Step: state.StepPropose})
	p := &command.DetachSession{Session: s.Id, Step: oneOf(g, state.StepApprove, state.StepApprove, state.StepApprove, state.StepWithdraw)}
	var raised []*command.Raised
	g.view(func(v *state.View) {
		p.Records, _ = v.SessionRecords(s)
		raised, _ = v.RaisedHits("ten_a", s.Id)
	})
	if id := g.name("ses"); (len(p.Records) > 0 || s.Marks != nil) && !g.oneIn(8) {
		p.Finding, p.Template = []byte("sealed"), g.templateOf(id)
		p.Successor = &command.MonitoredCustomer{Session: id, Identity: []byte("a"), Subject: &command.Subject{Id: "sub_" + id, Key: g.subjectKey("sub_" + id)}}
		for _, h := range raised {
			p.Successor.Raised = append(p.Successor.Raised, &command.Raised{List: h.List, Entry: h.Entry, Sum: h.Sum, Sealed: h.Sealed, Reason: "screening.hit",
				Triage: &command.Triage{Desk: state.QueueCompliance}})
		}
	}
	if step(oneOf(g, staff()...), p) && p.Successor != nil && p.Step == state.StepApprove {
		g.sessions = append(g.sessions, p.Successor.Session)
	}
}

func (g *generator) unlinkMove() {
	s := g.pick()
	for _, id := range g.sessions {
		g.view(func(v *state.View) {
			if one, err := v.Session("ten_a", id); err == nil {
				if u, _ := v.Subject("ten_a", one.Subject); u.GetPerson() != "" && one.State != state.Erased {
					s = one
				}
			}
		})
	}
	g.stepAbout(s, g.asStaff(g.command(command.Type_UNLINK_SUBJECT, "ten_a", &command.UnlinkSubject{Subject: s.Subject})))
}

func (g *generator) userDeletionMove() {
	id := g.name("usr")
	g.step(g.save(id, func(p *command.SaveUser) { p.User.Login, p.User.DisabledNs = hash(id), g.now }))
	var u *command.User
	g.view(func(v *state.View) { u, _ = v.User("ten_a", id) })
	for _, step := range []string{state.StepPropose, oneOf(g, state.StepApprove, state.StepApprove, state.StepWithdraw)} {
		g.step(g.asStaff(g.command(command.Type_DELETE_USER, "ten_a", &command.DeleteUser{User: id, Step: step, Revision: u.GetRevision()})))
	}
}
