package state_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

func (w *world) rotateKey(actor, client, key string, overlap int64) *command.Command {
	p := &command.RotateClientKey{Client: client, OverlapNs: overlap}
	if key != "" {
		p.Key = hash(key)
	}
	return by(actor, w.command(command.Type_ROTATE_CLIENT_KEY, "ten_a", p))
}

// wantKeys checks which keys work at time ns, and that the index is sound.
func wantKeys(t *testing.T, s *state.State, ns int64, want map[string]bool) {
	t.Helper()
	must(t, s.View(func(v *state.View) error {
		for key, works := range want {
			c, err := v.ClientByKey([32]byte(hash(key)))
			if got := err == nil && state.KeyWorks(c, [32]byte(hash(key)), ns); got != works {
				t.Errorf("%q works: %v", key, got)
			}
		}
		return nil
	}))
	findings, err := s.Check(t.Context(), nil, nil)
	must(t, err)
	assert.Empty(t, findings, "findings")
}

func TestKeyRotation(t *testing.T) {
	const first = "key of ten_acli_x"
	w := twoColleagues(t)
	back := len(w.log)
	w.ok(w.rotateKey("cli_admin", "cli_x", "lost", day))
	w.ok(w.rotateKey("cli_admin", "cli_x", "third", 3*day)) // it neither ends nor extends the first overlap
	wantKeys(t, w.s, w.now, map[string]bool{first: true, "lost": true, "third": true})
	wantKeys(t, w.s, w.now+2*day, map[string]bool{first: false, "lost": true, "third": true})
	w.refusedWith(w.rotateKey("cli_admin", "cli_y", "lost", 0), state.Exists)
	w.refusedWith(w.rotateKey("cli_admin", "cli_y", "other", 91*day), state.Malformed)
	w.ok(w.rotateKey("cli_admin", "cli_x", "", 0))
	wantKeys(t, w.s, w.now, map[string]bool{first: false, "lost": false, "third": true})

	restored := replayed(t, w.log[:back])
	inherit(t, restored, w.s)
	wantKeys(t, restored, w.now, map[string]bool{first: false, "lost": false, "third": true})

	w.ok(w.rotateKey("cli_admin", "cli_x", "fourth", day))
	w.ok(w.command(command.Type_REVOKE_CLIENT, "ten_a", &command.RevokeClient{Client: "cli_x"}))
	wantKeys(t, w.s, w.now, map[string]bool{"third": false, "fourth": false})
	w.refusedWith(w.rotateKey("cli_admin", "cli_x", "fifth", 0), state.NoClient)
}

// Nobody gets a second pair of eyes by rotating a colleague's key.
func TestRotatedKeyIsNoSecondPerson(t *testing.T) {
	w := twoColleagues(t)
	w.ok(w.command(command.Type_CHANGE_CONNECTOR_SECRET, "ten_a", &command.ChangeConnectorSecret{Name: "registry", Secret: []byte("sealed")}))
	w.ok(by("cli_x", w.changePolicy(state.Settings, &command.ChangePolicy{Policy: &command.Policy{Tenant: "ten_a", Sealed: []byte("x"), Sum: hash("x"),
		Connectors: []*command.Connector{{Name: "registry", Host: "registry.test", UrlSum: hash("a"), Fields: []string{"surname"}}}}})))
	w.ok(w.rotateKey("cli_x", "cli_y", "taken", day))
	w.ok(w.rotateKey("cli_y", "cli_y", "again", day))
	w.refusedWith(by("cli_y", w.settlePolicy(state.Settings, true)), state.ApproverRelated)
}
