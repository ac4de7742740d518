package state_test

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

func TestTrueMatchHoldsApprovedSessions(t *testing.T) {
	for _, c := range []struct {
		reasons      []string
		queue, state string
	}{{[]string{"screening.hit"}, "", state.Rejected}, {[]string{"screening.hit", "document.print"}, "ses_1", state.InReview}} {
		w := listedLater(t, 5)
		w.returning("ses_4", state.InReview, c.reasons...)
		w.ok(w.claim("ses_4", "anna"))
		w.ok(w.judgement("ses_4", "anna", true, "sanctions", "7", "8"))
		w.wantSessions("ses_4", state.InReview, state.InReview, state.InReview, state.InReview)
		w.ok(w.with(w.vote("ses_4", "anna", state.Rejected), &command.DecideCase{Session: "ses_4", Outcome: state.Rejected, Reason: "withdrawn"}, "ses_4", ""))
		w.wantSessions(c.queue, c.state, c.state, c.state, state.Rejected)
	}
}

func TestRevokedAcceptanceHoldsLaterSessions(t *testing.T) {
	w := foundedAt(t, 5)
	w.returning("ses_1", state.InReview, "screening.pep")
	w.ok(w.claim("ses_1", "anna"))
	w.ok(w.judgement("ses_1", "anna", true, "pep", "7"))
	w.ok(w.diligentVote("ses_1", "anna", "checked"))
	w.ok(w.claim("ses_1", "ben"))
	w.ok(w.diligentVote("ses_1", "ben", ""))
	w.returning("ses_2", state.Approved)
	w.ok(w.reopenCase("ses_1", "anna"))
	w.wantSessions("ses_1", state.InReview, state.InReview)
}

// A run that began before a list changed and changed back has not seen the customers verified in between.
func TestRunDoesNotSurviveUndo(t *testing.T) {
	w := listedLater(t, 5)
	started := w.repeat().StartedNs
	w.ok(w.imported("un", "lst_2", "lst_1", 100, "tuesday"))
	w.ok(w.activated("un", "lst_2"))
	w.ok(w.command(command.Type_UNDO_LIST, "ten_a", &command.UndoList{List: "un", Version: "lst_2", Before: "lst_1", Loss: &command.ListLoss{Of: 100}}))
	w.refusedWith(w.repeated(&command.RepeatScreening{Version: "lst_1", Finished: true, StartedNs: started}), state.ListChanged)
	w.ok(w.repeated(&command.RepeatScreening{Version: "lst_1", Finished: true, StartedNs: w.repeat().StartedNs}))
}

func TestWithdrawalDropsItsReason(t *testing.T) {
	w := listedLater(t, 5, "ses_1")
	media := func(session string) []*command.Raised {
		return []*command.Raised{{Session: session, Entry: "8", Sum: hash("a"), Sealed: []byte("hit"), Reason: "screening.adverse_media",
			Triage: &command.Triage{Priority: 2, Desk: state.QueueCompliance}}}
	}
	w.ok(w.repeated(&command.RepeatScreening{Version: "lst_1", Raised: raised("ses_2", "a")}))
	for _, id := range []string{"ses_1", "ses_2"} {
		w.ok(w.repeated(&command.RepeatScreening{Version: "lst_1", Raised: media(id)}))
	}
	for _, id := range []string{"ses_1", "ses_2"} {
		if got := w.caseOf("ses_1").Reasons; !slices.Contains(got, "screening.adverse_media") {
			t.Errorf("before the withdrawal for %s: %v", id, got)
		}
		w.ok(w.repeated(&command.RepeatScreening{Version: "lst_1", Withdrawn: media(id)}))
	}
	assert.Equal(t, []string{"screening.hit"}, w.caseOf("ses_1").Reasons, "caseOf.Reasons")
	w.wantSessions("ses_1", state.InReview, state.InReview)
}
