package state_test

import (
	"slices"
	"testing"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

func (w *world) setTokenIssuer(actor, audience string) *command.Command {
	p := &command.SetTokenIssuer{}
	if audience != "" {
		p.Issuer = &command.TokenIssuer{Issuer: "https://login.test", Audience: audience}
	}
	return by(actor, w.command(command.Type_SET_TOKEN_ISSUER, "ten_a", p))
}

func (w *world) enrolTokenClient(subject string, roles ...string) *command.Command {
	c := &command.Client{Id: "cli_" + subject, Tenant: "ten_a", Name: subject, TokenSubject: subject, Roles: roles, CreatedNs: w.now}
	return by(c.Id, w.command(command.Type_ENROL_TOKEN_CLIENT, "ten_a", &command.EnrolTokenClient{Client: c}))
}

func (g *generator) tokenMove() {
	subject := oneOf(g, "core", "teller")
	switch g.r.IntN(4) {
	case 0:
		g.step(g.asStaff(g.setTokenIssuer("cli_admin", oneOf(g, "api", "api", ""))))
	case 1:
		g.step(g.command(command.Type_REVOKE_CLIENT, "ten_a", &command.RevokeClient{Client: "cli_" + subject}))
	default:
		g.step(g.enrolTokenClient(subject, oneOf(g, "operator", "auditor", state.PlatformAdmin)))
	}
}

func TestTokenClientStaysRevoked(t *testing.T) {
	w := foundedAt(t, 5)
	w.ok(w.setTokenIssuer("cli_admin", "api"))
	back := len(w.log)
	w.refusedWith(w.enrolTokenClient("core", state.PlatformAdmin), state.Malformed)
	w.refusedWith(w.enrolTokenClient("admin", "operator"), state.NoClient) // a client with an API key has this id
	w.ok(w.enrolTokenClient("core", "operator"))
	w.ok(w.enrolTokenClient("core", "auditor", "operator"))
	w.ok(w.command(command.Type_REVOKE_CLIENT, "ten_a", &command.RevokeClient{Client: "cli_core"}))
	w.refusedWith(w.enrolTokenClient("core", "reviewer"), state.NoClient)
	w.ok(w.setTokenIssuer("cli_admin", ""))

	restored := replayed(t, w.log[:back])
	inherit(t, restored, w.s)
	must(t, restored.View(func(v *state.View) error {
		c, err := v.Client("ten_a", "cli_core")
		if must(t, err); c.RevokedNs == 0 || !slices.Equal(c.Roles, []string{"operator", "auditor"}) {
			t.Errorf("after a point-in-time restore the client is %v", c)
		}
		row, err := v.Tenant("ten_a")
		if row.GetTokenIssuer() != nil {
			t.Error("a point-in-time restore has brought back an issuer that was removed")
		}
		return err
	}))
}

// Whoever sets the issuer's keys can sign a token for any subject, so that subject is no second person.
func TestTokenClientIsTiedToWhoeverSetsTheIssuer(t *testing.T) {
	w := twoColleagues(t)
	w.ok(w.enrolTokenClient("core", "tenant_admin"))
	w.ok(w.write(state.Settings, "two people", true))
	w.ok(w.setTokenIssuer("cli_x", "api"))
	w.ok(by("cli_x", w.write(state.Settings, "laxer", false)))
	w.refusedWith(by("cli_core", w.settlePolicy(state.Settings, true)), state.ApproverRelated)
	w.ok(by("cli_y", w.settlePolicy(state.Settings, true)))
}
