package state_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

func linkedSession(t *testing.T, version uint32) *world {
	w := retaking(t, version)
	w.ok(w.command(command.Type_ISSUE_LINK, "ten_a", &command.IssueLink{Session: "ses_1", Link: "link", UntilNs: w.now + int64(time.Hour)}))
	return w
}

func unacceptedSlots(s *command.Session) (slots []string) {
	for _, e := range s.Evidence {
		if state.IsSetAside(e) && e.Unaccepted != "" {
			slots = append(slots, state.SentAs(e))
		}
	}
	return slots
}

func TestUnacceptedCardIsSetAsideWhole(t *testing.T) {
	w := linkedSession(t, command.Version)
	w.ok(w.evidence("ses_1", state.SlotChip, 1))
	w.ok(w.refused(state.SlotBack, 1, state.ReasonExpired))
	assert.Equal(t, state.ReasonExpired, state.EvidenceIn(w.session("ses_1"), state.SlotFront).Refused, "refusal of the front")
	w.refusedWith(w.submit("ses_1"), state.EvidenceMissing)

	assert.Empty(t, w.ok(w.evidence("ses_1", state.SlotFront, 2)).Blobs, "deleted pictures")
	s := w.session("ses_1")
	assert.ElementsMatch(t, []string{state.SlotFront, state.SlotBack, state.SlotChip}, unacceptedSlots(s), "what is set aside")
	assert.Nil(t, state.EvidenceIn(s, state.SlotBack), "back of the next document")

	w.ok(w.evidence("ses_1", state.SlotFront, 3))
	w.ok(w.refused(state.SlotBack, 2, state.ReasonExpired))
	w.ok(w.submit("ses_1")) // the front has no try left
}

func TestLaterBackDoesNotJoinAnUnacceptedDocument(t *testing.T) {
	for version, want := range map[uint32][]string{6: nil, 7: {state.SlotFront}} {
		w := linkedSession(t, version)
		w.ok(w.refused(state.SlotFront, 2, state.ReasonNotTaken))
		w.ok(w.evidence("ses_1", state.SlotBack, 1))
		w.ok(w.evidence("ses_1", state.SlotFront, 3))
		assert.Equal(t, want, unacceptedSlots(w.session("ses_1")), "what is set aside at version %d", version)
		assert.Equal(t, version < 7, state.EvidenceIn(w.session("ses_1"), state.SlotBack) != nil, "whether the back stays at version %d", version)
	}
}

func TestReplacedSideIsKeptFromVersion7(t *testing.T) {
	for version, deleted := range map[uint32]int{6: 1, 7: 0} {
		w := linkedSession(t, version)
		assert.Len(t, w.ok(w.evidence("ses_1", state.SlotFront, 2)).Blobs, deleted, "deleted pictures at version %d", version)
	}
}
