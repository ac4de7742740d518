package state_test

import (
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// listWaitMove makes a session wait for a list, waives the lists, or has the waiting sessions decided anew.
func (g *generator) listWaitMove() {
	if !g.knows(9) {
		return
	}
	if g.oneIn(4) {
		g.step(g.asStaff(g.command(command.Type_WAIVE_LISTS, "ten_a", &command.WaiveLists{End: g.oneIn(3)})))
	}

	s := g.pick(state.Created, state.Collecting, state.Submitted)
	for tries := 0; tries < 4 && s.Tenant != "" && s.State != state.Submitted; tries++ {
		g.proceed(s)
		if s = g.find(s.Id); s == nil {
			return
		}
	}
	c := g.complete(s.Id, s.Attempt, state.InReview)
	p := decoded[command.Complete](g.t, c)
	p.Identity = []byte("sealed")
	p.Screened = g.screened()
	p.Reasons = []string{state.ReasonAwaitsList}
	p.Triage = &command.Triage{Desk: state.QueueLists}
	if g.oneIn(3) {
		p.Reasons = []string{state.ReasonStatusUnknown}
		p.Triage = nil
	}
	g.addStanding(s, p)
	g.usePacks(p.Template)
	g.stepAbout(s, g.with(c, p, s.Id, s.Subject))
	if g.oneIn(2) {
		return
	}

	resume := &command.ResumeSessions{Sessions: []string{g.pick(state.InReview).Id, s.Id}, Nodes: []string{"nod_a", "nod_a"}}
	g.step(g.command(command.Type_RESUME_SESSIONS, "ten_a", resume))
	if s = g.find(s.Id); s != nil && g.oneIn(2) {
		g.decideSessionAs(s, oneOf(g, state.Approved, state.Rejected))
	}
}
