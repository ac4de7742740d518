package state_test

import (
	"encoding/binary"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// wrapped is a subject's key as store/keys writes it, with an erasure key of an epoch
// around it (store/FORMAT.md).
func wrapped(epoch uint32) []byte {
	b := append([]byte{1, 1, 6}, "key id.."...)
	return append(binary.BigEndian.AppendUint32(b, epoch), make([]byte, 60)...)
}

// person creates a subject with one session and a key of the given epoch.
func (w *world) person(id string, epoch uint32) *command.Command {
	return w.with(w.command(command.Type_CREATE_SESSION, "ten_a", nil), &command.CreateSession{
		Subject: &command.Subject{Id: id, Tenant: "ten_a", Key: wrapped(epoch), CreatedNs: w.now},
		Session: &command.Session{Id: "ses_of_" + id, Tenant: "ten_a", Subject: id, Kind: "onboarding",
			Consent: &command.Consent{TextVersion: "1"}, CreatedNs: w.now, ExpiresNs: w.now + int64(ttl), TtlNs: int64(ttl)},
	}, "ses_of_"+id, id)
}

// renew rotates the keys of these subjects' shards.
func (w *world) renew(epoch uint32, people ...string) *command.Command {
	s := &command.Shards{Tenant: "ten_a"}
	for _, id := range people {
		s.Shards, s.Epochs = append(s.Shards, keys.Shard(id)), append(s.Epochs, epoch)
	}
	return w.command(command.Type_RENEW_SHARDS, "", &command.RenewShards{Renewal: &command.Renewal{Shards: []*command.Shards{s}}})
}

func (w *world) rewrap(renewal uint64, epoch uint32, people ...string) *command.Command {
	p := &command.RewrapSubjects{Renewal: renewal, Tenant: "ten_a"}
	for _, id := range people {
		p.Subjects = append(p.Subjects, &command.Rewrapped{Id: id, Key: wrapped(epoch)})
	}
	return w.command(command.Type_REWRAP_SUBJECTS, "", p)
}

func (w *world) endRenewal(renewal uint64) *command.Command {
	return w.command(command.Type_END_RENEWAL, "", &command.EndRenewal{Renewal: renewal})
}

func (w *world) wiped(node string, until uint64) *command.Command {
	return w.command(command.Type_NOTE_WIPED, "", &command.NoteWiped{Node: node, Until: until})
}

func (w *world) subject(id string) (u *command.Subject) {
	w.t.Helper()
	w.view(func(v *state.View) {
		var err error
		u, err = v.Subject("ten_a", id)
		must(w.t, err)
	})
	return u
}

// owed returns the shard and epoch of erased subjects that can still be decrypted.
func (w *world) owed() (all string, since int64) {
	w.t.Helper()
	w.view(func(v *state.View) {
		rows, at, err := v.ShardsToRotate()
		must(w.t, err)
		since = at
		for _, s := range rows {
			for i, shard := range s.Shards {
				all += fmt.Sprintf("%s %d:%d ", s.Tenant, shard, s.Epochs[i])
			}
		}
	})
	return all, since
}

// outdated returns the subjects that wait for a rewrapped key.
func (w *world) outdated() string {
	w.t.Helper()
	var ids []string
	for last, more := "", true; more; more = last != "" {
		w.view(func(v *state.View) {
			all, next, err := v.OutdatedKeys("ten_a", last)
			must(w.t, err)
			for _, u := range all {
				ids = append(ids, u.Subject)
			}
			last = next
		})
	}
	return strings.Join(ids, " ")
}

// endedWith returns the key rotation that made an erased subject unrecoverable.
func (w *world) endedWith(id string) (r *command.Renewal) {
	w.t.Helper()
	index := w.subject(id).ErasedIndex
	w.view(func(v *state.View) {
		var err error
		if r, err = v.RotationForErasure(index); err != nil && !errors.Is(err, state.ErrNotFound) {
			w.t.Fatal(err)
		}
	})
	return r
}

func (w *world) final(id string) bool {
	w.t.Helper()
	for _, l := range w.lastLeaves(min(5, w.size("ten_a"))) {
		if strings.Contains(l, "subject.erase.finalise") && strings.Contains(l, id) {
			return true
		}
	}
	return false
}

// neighbours are three people of one shard, by their ids.
func neighbours() (all [3]string) {
	of := map[byte][]string{}
	for i := 0; ; i++ {
		id := fmt.Sprintf("sub_%d", i)
		shard := keys.Shard(id)
		if of[shard] = append(of[shard], id); len(of[shard]) == len(all) {
			return [3]string(of[shard])
		}
	}
}

// An erasure is complete when the remaining keys are rewrapped, the old key is destroyed, and every member
// has wiped its disk.
func TestRenewal(t *testing.T) {
	w := foundedAt(t, 4)
	for i, id := range []string{"nod_a", "nod_b"} {
		m := member(id)
		m.Commands = 4
		w.joined(i == 0, m)
	}
	all := neighbours()
	gone, lives, late := all[0], all[1], all[2]
	w.ok(w.person(gone, 1))
	w.ok(w.person(lives, 1))
	w.ok(w.tick(w.now + int64(time.Minute)))
	if all, _ := w.owed(); all != "" {
		t.Errorf("nobody was erased: %s", all)
	}
	w.ok(w.erase(gone))
	at := w.now
	if all, since := w.owed(); all != fmt.Sprintf("ten_a %d:1 ", keys.Shard(gone)) || since != at {
		t.Errorf("%s since %d", all, since)
	}
	assert.Nil(t, w.endedWith(gone), "endedWith")

	renewal := w.ok(w.renew(2, gone)).Index
	w.refusedWith(w.renew(3, gone), state.OtherRenewal)
	w.refusedWith(w.person(late, 1), state.KeyEnded)
	w.ok(w.person(late, 2))
	if got := w.outdated(); got != lives {
		t.Errorf("%q wait for a new key", got)
	}
	r := w.endedWith(gone)
	assert.Equal(t, renewal, r.GetId(), "GetId")
	assert.Zero(t, r.EndedNs, "EndedNs")
	w.refusedWith(w.rewrap(renewal+1, 2, lives), state.OtherRenewal)
	w.ok(w.rewrap(renewal, 3, lives)) // an epoch that does not exist
	w.ok(w.rewrap(renewal, 2, lives, gone, "sub_nobody"))
	w.ok(w.rewrap(renewal, 1, lives)) // from a deposed leader, too late
	assert.Empty(t, w.subject(gone).Key, "subject.Key")
	assert.EqualValues(t, 2, keys.EpochOf(w.subject(lives).Key), "EpochOf")
	assert.Empty(t, w.outdated(), "outdated")
	// A subject erased meanwhile has a key that survives, so this rotation does not cover it.
	w.ok(w.erase(lives))
	w.refusedWith(w.endRenewal(renewal+1), state.OtherRenewal)
	w.ok(w.endRenewal(renewal))
	w.refusedWith(w.endRenewal(renewal), state.OtherRenewal)
	r = w.endedWith(gone)
	assert.Equal(t, renewal, r.GetId(), "GetId")
	assert.NotZero(t, r.EndedNs, "EndedNs")
	assert.Empty(t, r.Shards, "Shards")
	assert.Nil(t, w.endedWith(lives), "endedWith")
	got, _ := w.owed()
	assert.Equal(t, fmt.Sprintf("ten_a %d:2 ", keys.Shard(gone)), got, "owed")

	unwiped := func(node string) (until uint64) {
		w.view(func(v *state.View) {
			r, _ := v.RotationAwaitingWipe(node)
			until = r.GetUntil()
		})
		return until
	}
	w.ok(w.wiped("nod_a", r.Until))
	w.refusedWith(w.wiped("", r.Until), state.Malformed)
	if unwiped("nod_a") != 0 || unwiped("nod_b") != r.Until {
		t.Errorf("left: %d and %d", unwiped("nod_a"), unwiped("nod_b"))
	}
	w.ok(w.tick(w.now + int64(time.Minute)))
	if w.final(gone) {
		t.Error("it is final, and a member was away")
	}
	w.clean()
	w.reopen()
	w.ok(w.wiped("nod_b", r.Until))
	w.ok(w.tick(w.now + int64(time.Minute)))
	assert.True(t, w.final(gone), "final")
	assert.False(t, w.final(lives), "final")
	assert.Zero(t, unwiped("nod_b"), "unwiped")
	assert.Equal(t, w.now, w.endedWith(gone).FinalNs, "endedWith.FinalNs")
	w.clean()

	// The next rotation does not wait for a removed member.
	renewal = w.ok(w.renew(3, gone)).Index
	w.ok(w.rewrap(renewal, 3, late))
	w.ok(w.endRenewal(renewal))
	w.ok(w.wiped("nod_a", w.endedWith(lives).Until))
	w.ok(w.removeMember("nod_b"))
	w.ok(w.tick(w.now + int64(time.Minute)))
	assert.True(t, w.final(lives), "final")
	got, _ = w.owed()
	assert.Empty(t, got, "owed")
	w.clean()
}

// A person who is erased during a rotation, before their key is rewrapped, needs a further rotation. That one must go
// beyond the shard's epoch and not only beyond the person's, or it is refused for ever, and blocks all later ones.
func TestErasureOvertakesRewrapping(t *testing.T) {
	w := foundedAt(t, 4)
	w.ok(w.person("sub_1", 1))
	renewal := w.ok(w.renew(2, "sub_1")).Index
	w.ok(w.erase("sub_1"))
	w.ok(w.endRenewal(renewal))
	w.refusedWith(w.renew(2, "sub_1"), state.Malformed)
	if all, _ := w.owed(); all != fmt.Sprintf("ten_a %d:2 ", keys.Shard("sub_1")) {
		t.Errorf("the epochs to retire are %s", all)
	}
	w.ok(w.endRenewal(w.ok(w.renew(3, "sub_1")).Index))
	if all, _ := w.owed(); all != "" || w.endedWith("sub_1").GetEndedNs() == 0 {
		t.Errorf("%q is still owed: %v", all, w.endedWith("sub_1"))
	}
}

// A key rotation without an erasure leaves nothing to wipe.
func TestRenewalOfNobody(t *testing.T) {
	w := foundedAt(t, 4)
	w.ok(w.person("sub_1", 1))
	renewal := w.ok(w.renew(2, "sub_1")).Index
	w.ok(w.rewrap(renewal, 2, "sub_1"))
	w.ok(w.endRenewal(renewal))
	w.view(func(v *state.View) {
		r, err := v.RotationAwaitingWipe("nod_a")
		assert.ErrorIs(t, err, state.ErrNotFound, "%v", r)
	})
	w.clean()
}

// Erasures by a release without key rotation are backfilled once all members support it. A single node is in
// no table.
func TestErasedByAnEarlierRelease(t *testing.T) {
	w := foundedAt(t, 3)
	for _, id := range []string{"sub_1", "sub_2"} {
		w.ok(w.person(id, 1))
	}
	w.ok(w.erase("sub_1"))
	w.ok(w.tick(w.now + 1))
	w.refusedWith(w.renew(2, "sub_1"), state.VersionUnsupported)
	w.ok(w.finalise(4))
	if all, _ := w.owed(); all != "" || w.subject("sub_1").ErasedIndex != 0 {
		t.Errorf("at once: %s", all)
	}
	w.ok(w.tick(w.now + 1))
	if all, since := w.owed(); all != fmt.Sprintf("ten_a %d:1 ", keys.Shard("sub_1")) || since != w.subject("sub_1").ErasedNs {
		t.Errorf("%s since %d", all, since)
	}
	w.clean()
	renewal := w.ok(w.renew(2, "sub_1")).Index
	w.ok(w.endRenewal(renewal))
	w.ok(w.wiped("nod_a", w.endedWith("sub_1").Until))
	w.ok(w.tick(w.now + 1))
	assert.True(t, w.final("sub_1"), "final")
	w.clean()
}

func TestRenewalIsRefused(t *testing.T) {
	w := foundedAt(t, 4)
	renewal := func(all ...*command.Shards) *command.Command {
		return w.command(command.Type_RENEW_SHARDS, "", &command.RenewShards{Renewal: &command.Renewal{Shards: all}})
	}
	many := &command.Shards{Tenant: "ten_a", Shards: make([]byte, state.MaxShards+1), Epochs: make([]uint32, state.MaxShards+1)}
	for what, c := range map[string]*command.Command{
		"no shards":     renewal(),
		"no tenant":     renewal(&command.Shards{Tenant: "ten_x", Shards: []byte{1}, Epochs: []uint32{2}}),
		"no epoch":      renewal(&command.Shards{Tenant: "ten_a", Shards: []byte{1}}),
		"an old epoch":  renewal(&command.Shards{Tenant: "ten_a", Shards: []byte{1}, Epochs: []uint32{1}}),
		"a shard twice": renewal(&command.Shards{Tenant: "ten_a", Shards: []byte{1, 1}, Epochs: []uint32{2, 2}}),
		"too many":      renewal(many),
		"nothing":       w.command(command.Type_RENEW_SHARDS, "", nil),
	} {
		a := w.do(c)
		assert.Equal(t, string(state.Malformed), a.Refusal, "%s: Refusal", what)
	}
	w.clean()
}
