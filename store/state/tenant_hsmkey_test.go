package state_test

import (
	"testing"

	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// protected is like wrapped, for a key that needs its tenant's secret.
func protected(epoch uint32) []byte {
	b := append(wrapped(epoch), make([]byte, 32)...)
	b[2] = 21
	return b
}

func TestTenantKeyRules(t *testing.T) {
	w := foundedAt(t, 5)
	set := func(tenant, label, before, key string) *command.Command {
		return w.command(command.Type_SET_TENANT_KEY, tenant, &command.SetTenantKey{Key: []byte(key), Before: []byte(before),
			HsmKey: &command.HSMKey{Label: label, Secret: []byte("encrypted"), SubjectsNs: 1}})
	}
	read := func() (key *command.HSMKey, shards [256]uint32) {
		must(t, w.s.View(func(v *state.View) error {
			row, err := v.Tenant("ten_a")
			must(t, err)
			key = row.HsmKey
			_, err = v.UnprotectedShards("ten_a", "", &shards)
			return err
		}))
		return key, shards
	}
	w.ok(w.person("sub_old", 1))
	w.refusedWith(set("ten_a", "line\nbreak", "wrapped", "two"), state.Malformed)
	w.refusedWith(set("ten_a", keys.ManagedKeyPrefix+"1", "wrapped", "two"), state.Malformed)
	w.refusedWith(set("ten_a", "first", "stale", "two"), state.TenantKeyChanged)
	w.ok(set("ten_a", "first", "wrapped", "two"))
	w.refusedWith(set("ten_b", "first", "wrapped", "two"), state.HSMKeyInUse)

	w.refusedWith(w.person("sub_late", 1), state.KeyEnded)
	c := w.person("sub_new", 1)
	p := decoded[command.CreateSession](t, c)
	p.Subject.Key = protected(1)
	w.ok(w.with(c, p, p.Session.Id, p.Subject.Id))
	var want [256]uint32
	want[keys.Shard("sub_old")] = 1
	first, shards := read()
	if first.SubjectsNs != 0 || shards != want {
		t.Errorf("got %v and the unprotected shards %v, want only that of sub_old", first, shards)
	}

	w.refusedWith(w.command(command.Type_NOTE_PROTECTED, "ten_a", &command.NoteProtected{SinceNs: first.SinceNs - 1}), state.TenantKeyChanged)
	w.ok(w.command(command.Type_NOTE_PROTECTED, "ten_a", &command.NoteProtected{SinceNs: first.SinceNs}))
	w.ok(set("ten_a", "second", "two", "two"))
	if moved, _ := read(); moved.Label != "second" || moved.SinceNs != first.SinceNs || moved.SubjectsNs < first.SinceNs {
		t.Errorf("a move has lost the progress: %v", moved)
	}
	w.ok(set("ten_b", "first", "wrapped", "two"))
}

func TestLockedTenantDoesNotHoldUpAPromotion(t *testing.T) {
	w := foundedAt(t, command.Version)
	w.collected("ses_1")
	w.ok(w.submit("ses_1"))
	w.ok(w.complete("ses_1", 1, state.Approved))
	w.ok(w.importPack(secondPack()))
	promote := func(by, locked string) *command.Command {
		return w.modelStep(by, &command.ChangeModels{Step: state.StepPromote, LockedTenants: []string{locked}})
	}
	w.refusedWith(promote("cli_a", "ten_b"), state.Recomputing)
	w.ok(promote("cli_a", "ten_a"))
	w.ok(promote("cli_b", "ten_a"))

	retire := func() *command.Command { return w.modelStep("cli_a", &command.ChangeModels{Step: state.StepRetire}) }
	w.refusedWith(retire(), state.FacesNeedPack)
	w.ok(w.recompute(w.recomputation(func(string) bool { return true })))
	w.ok(retire())
}
