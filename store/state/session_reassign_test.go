package state_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

// A reassigned job cannot be completed by its previous node, and reassignment is not counted as a crash.
func TestReassignMakesTheAttemptStale(t *testing.T) {
	w := clustered(t)
	w.collected("ses_1")
	w.ok(w.submit("ses_1"))
	attempt := uint32(1)
	for _, node := range []string{"nod_b", "nod_a", "nod_b", "nod_a", "nod_b"} { // more often than the crash limit
		a := w.ok(w.reassign("ses_1", attempt, node))
		attempt++
		s := w.session("ses_1")
		require.Equal(t, state.Submitted, s.State, "State")
		require.Equal(t, attempt, s.Attempt, "Attempt")
		require.Equal(t, node, s.Node, "Node")
		require.Zero(t, s.Deaths, "Deaths")
		require.Equal(t, a.Index, s.Revision, "Revision")
		require.Equal(t, "ses_1", a.Id, "Id")
		require.Equal(t, "ten_a", a.Log, "Log")
	}
	for _, c := range []*command.Command{w.complete("ses_1", attempt-1, state.Approved), w.retry("ses_1", attempt-1), w.back("ses_1", attempt-1, "selfie"),
		w.fail("ses_1", attempt-1), w.reassign("ses_1", attempt-1, "nod_a")} {
		if a := w.do(c); a.Refusal != string(state.StaleAttempt) {
			t.Errorf("%v of an old attempt: %v", c.Type, a)
		}
	}
	w.view(func(v *state.View) {
		jobs, err := v.Jobs()
		require.NoError(t, err)
		require.Len(t, jobs, 1, "jobs")
		assert.Equal(t, "nod_b", jobs[0].Node, "jobs[0].Node")
	})
	w.ok(w.retry("ses_1", attempt)) // crashes are still counted
	assert.EqualValues(t, 1, w.session("ses_1").Deaths, "Deaths")
	w.ok(w.complete("ses_1", attempt+1, state.Approved))
	if a := w.do(w.reassign("ses_1", attempt+1, "nod_a")); a.Refusal != string(state.StaleAttempt) {
		t.Errorf("a job that is done: %v", a)
	}
	w.clean()
}
