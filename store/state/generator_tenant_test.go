package state_test

import (
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// suspensionMove suspends ten_a for a few moves, and requests actions on it, of which only an export is approved.
func (g *generator) suspensionMove() {
	g.step(g.suspend(oneOf(g, "ten_a", "ten_a", "ten_a", "ten_b"), false))
	id, action := g.name("req"), oneOf(g, state.ActionDelete, state.ActionExport)
	g.step(by("cli_platform", g.requestAction("ten_a", "ten_b", id, action)))
	for range g.r.IntN(3) {
		oneOf(g, g.sessionStep, g.caseMove, g.holdMove, g.erasure, g.timeMove, g.restoreMove)()
	}
	g.step(by(oneOf(g, "cli_platform", "cli_second"), g.settleRequest("ten_a", id, action == state.ActionExport && g.oneIn(2))))
	g.step(g.suspend("ten_a", true))
}

// deleteTenant ends a run by deleting ten_a with whatever its history has left, while the cluster's other work goes on.
func (g *generator) deleteTenant() {
	g.advance(state.ProposalTTL.Nanoseconds())
	g.step(g.suspend("ten_a", false))
	var holds []*command.Hold
	g.view(func(v *state.View) { holds, _ = v.Holds("ten_a", "", 1000) })
	for _, h := range holds {
		g.pushThrough(func() *command.Command { return g.lift(h.Object) })
	}
	if g.step(by("cli_platform", g.requestAction("ten_a", "ten_b", "req_last", state.ActionDelete))).Refusal == string(state.UnderRetention) {
		g.windDown()
		g.step(by("cli_platform", g.requestAction("ten_a", "ten_b", "req_last", state.ActionDelete)))
	}
	g.sessions = nil
	if a := g.step(by("cli_second", g.settleRequest("ten_a", "req_last", true))); a.Refusal != "" {
		g.violated("the tenant cannot be deleted: %s", a.Refusal)
	}
	for range 3 {
		g.step(g.tick(g.now + oneOf[int64](g, 1, day)))
		oneOf(g, g.renewKeys, g.modelMove, g.restoreMove, g.newEpoch)()
	}
	g.advance(0)
	for range 4 {
		g.renewKeys()
	}
	g.advance(0)
	if left := g.leftOf("ten_a"); len(left) > 0 || g.tombstone("ten_a").FinalNs == 0 {
		g.violated("the deletion is not final: %v; left: %q", g.tombstone("ten_a"), left)
	}
}
