package state_test

import (
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// tenantKeyMove turns the protection of a tenant on or off, moves it, or declares it complete.
func (g *generator) tenantKeyMove() {
	id := oneOf(g, "ten_a", "ten_a", "ten_b")
	var t *command.Tenant
	g.view(func(v *state.View) { t, _ = v.Tenant(id) })
	p := &command.SetTenantKey{Key: []byte(g.name("wrapped")), Before: t.GetKey(), Rotated: g.oneIn(2)}
	if g.oneIn(8) {
		p.Before = []byte("replaced meanwhile")
	}
	if !g.oneIn(3) {
		p.HsmKey = &command.HSMKey{Label: oneOf(g, "first", "second", "third", " bad"), Secret: []byte("encrypted")}
	}
	g.step(g.command(command.Type_SET_TENANT_KEY, id, p))
	if g.oneIn(2) {
		g.view(func(v *state.View) { t, _ = v.Tenant(id) })
		g.step(g.command(command.Type_NOTE_PROTECTED, id, &command.NoteProtected{SinceNs: t.GetHsmKey().GetSinceNs()}))
	}
}

// subjectKey returns a key that ten_a accepts for a subject.
func (g *generator) subjectKey(subject string) []byte {
	var t *command.Tenant
	g.view(func(v *state.View) { t, _ = v.Tenant("ten_a") })
	if t.GetHsmKey() != nil {
		return protected(g.shardEpoch(subject))
	}
	return wrapped(g.shardEpoch(subject))
}
