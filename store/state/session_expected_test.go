package state_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"gatehouse/store/state"
)

// A session waits for a back that was never sent, until it comes or the document is replaced.
func TestMissingBack(t *testing.T) {
	back := map[string]string{"document_back": "document.back_missing"}
	for _, slot := range []string{"document_back", "document_front"} {
		w := retaking(t, 5)
		w.ok(w.submit("ses_1"))
		w.ok(w.again(1, back))
		w.ok(w.evidence("ses_1", "selfie", 2))
		s := w.session("ses_1")
		require.Equal(t, state.Collecting, s.State, "State")
		require.Equal(t, "document.back_missing", s.BackMissing, "BackMissing")
		require.NotEmpty(t, s.Failure, "Failure")
		w.refusedWith(w.submit("ses_1"), state.EvidenceMissing)
		w.ok(w.evidence("ses_1", slot, 2))
		if s := w.session("ses_1"); s.BackMissing != "" || s.Failure != "" {
			t.Errorf("after %s: %v", slot, s)
		}
		w.ok(w.submit("ses_1"))
		w.clean()
	}

	w := retaking(t, 5)
	w.ok(w.submit("ses_1"))
	w.ok(w.again(1, map[string]string{"document_back": "document.front_missing", "document_front": "document.hidden"}))
	w.ok(w.evidence("ses_1", "document_front", 2)) // as asked: the other side is still missing
	w.refusedWith(w.submit("ses_1"), state.EvidenceMissing)

	w = retaking(t, 4)
	w.ok(w.submit("ses_1"))
	w.refusedWith(w.again(1, back), state.EvidenceMissing)
}
