package state_test

import (
	"fmt"
	"testing"
	"time"

	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/state/roster"
)

// inviteInference returns an invitation for an inference node. replaces may be "".
func (w *world) inviteInference(id, replaces string) *command.Command {
	c := w.command(command.Type_INVITE, "", nil)
	return payload(w, c, &command.Invite{Invitation: &command.Invitation{Id: id, Secret: hash("secret of " + id),
		ExpiresNs: c.ProposedAtNs + int64(time.Hour), Replaces: replaces, NoVote: true}})
}

// The invitation decides whether a member votes, and each kind of member has its own limit.
func TestInferenceMembers(t *testing.T) {
	w := foundedAt(t, command.Version)
	join := func(invitation, node string, claims bool) {
		t.Helper()
		m := member(node)
		m.Commands, m.NoVote = command.Version, claims
		w.ok(w.join(invitation, m))
	}
	join("", "nod_0", true)
	for i := range roster.MaxInferenceNodes {
		w.ok(w.inviteInference("inv", ""))
		join("inv", fmt.Sprint("nod_i", i), false)
	}
	w.refusedWith(w.inviteInference("inv", ""), roster.TooManyMembers)
	w.refusedWith(w.removeMember("nod_0"), roster.LastMember)
	for i := 1; i < roster.MaxMembers; i++ {
		w.ok(w.invite("inv", time.Hour, ""))
		join("inv", fmt.Sprint("nod_", i), true)
	}
	w.refusedWith(w.invite("inv", time.Hour, ""), roster.TooManyMembers)
	w.refusedWith(w.inviteInference("inv", "nod_0"), state.Malformed)
	w.refusedWith(w.invite("inv", time.Hour, "nod_i0"), state.Malformed)
	w.ok(w.inviteInference("inv", "nod_i0"))
	must(t, w.s.View(func(v *state.View) error {
		all, err := v.Members()
		for _, m := range all {
			if m.NoVote != (m.Id[4] == 'i') {
				t.Errorf("%s: no_vote is %v", m.Id, m.NoVote)
			}
		}
		return err
	}))
}
