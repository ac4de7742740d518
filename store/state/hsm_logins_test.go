package state_test

import (
	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/state/hsmlogin"
)

func (g *generator) hsmLoginMove() {
	token, node := oneOf(g, "token-a", "token-a", "token-b", ""), oneOf(g, "nod_a", "nod_b", "nod_c")
	g.step(g.command(command.Type_RESERVE_LOGIN, "", &command.ReserveLogin{Token: token, Node: node, CountLow: g.oneIn(3), PinWrittenNs: g.r.Int64()}))
	if !g.oneIn(4) {
		g.step(g.command(command.Type_SETTLE_LOGIN, "", &command.SettleLogin{Token: token, Node: node, Accepted: g.oneIn(3), Rejected: g.oneIn(2)}))
	}
	if g.oneIn(3) {
		g.step(g.command(command.Type_RESET_LOGINS, "", &command.ResetLogins{}))
	}
	g.view(func(v *state.View) {
		if t, err := v.HSMLogins(token); err != nil || len(t.Pending) > hsmlogin.MaxFailedLogins {
			g.t.Fatalf("logins %v: %v", t, err)
		}
	})
}
