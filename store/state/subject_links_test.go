package state_test

import (
	"testing"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

// returns approves a session whose customer is recognised as an earlier one.
func (w *world) returns(id, as string) {
	w.collected(id)
	w.ok(w.submit(id))
	c := w.complete(id, 1, state.Approved)
	p := decoded[command.Complete](w.t, c)
	p.SameAs = as
	w.ok(w.with(c, p, id, "sub_"+id))
}

func (w *world) unlink(subject string) *command.Command {
	return w.command(command.Type_UNLINK_SUBJECT, "ten_a", &command.UnlinkSubject{Subject: subject})
}

// A restore to a time when two people were linked by mistake repeats the erasure of one, and must leave the other alone.
func TestRestoreKeepsPeopleUnlinked(t *testing.T) {
	for erased, other := range map[string]string{"ses_1": "ses_2", "ses_2": "ses_1"} {
		t.Run(erased, func(t *testing.T) {
			w := foundedAt(t, command.Version)
			w.decidedAs("ses_1", state.Approved)
			w.returns("ses_2", "sub_ses_1")
			then := len(w.log)
			w.ok(w.unlink("sub_ses_2"))
			w.ok(w.hold("sub_"+other, 0))
			w.ok(w.erase("sub_" + erased))
			s := replayed(t, w.log[:then])
			inherit(t, s, w.s)
			w.s = s
			w.clean()
			if w.session(erased).State != state.Erased || w.session(other).State != state.Approved {
				t.Errorf("the erased person's session is %s, and the other's %s", w.session(erased).State, w.session(other).State)
			}
			refusedWith(t, w, w.erase("sub_"+other), state.OnHold, "ten_a")
		})
	}
}

// Only the link has kept the first subject, whose session is deleted already.
func TestUnlinkLeavesNothingOfALoadTest(t *testing.T) {
	w := tenantAt(t, command.Version, state.LoadTestTenant)
	w.decidedAs("ses_1", state.Approved)
	w.ok(w.tick(w.now + day/2))
	w.returns("ses_2", "sub_ses_1")
	w.ok(w.tick(w.now + day/2 + day/4))
	w.ok(w.unlink("sub_ses_2"))
	w.days(2)
	w.clean()
	w.view(func(v *state.View) {
		if left := v.Keys("subjects"); len(left) > 0 {
			t.Errorf("left: %q", left)
		}
	})
}
