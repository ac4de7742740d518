package state_test

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

// returning gives the customer "regular" one more session, with an outcome and reasons.
func (w *world) returning(session, outcome string, reasons ...string) {
	w.t.Helper()
	w.ok(w.create(session, "sub_"+session, "regular"))
	w.ok(w.evidence(session, "document_front", 1))
	w.ok(w.evidence(session, "selfie", 1))
	w.ok(w.submit(session))
	c := w.complete(session, w.session(session).Attempt, outcome)
	p := decoded[command.Complete](w.t, c)
	p.Reasons = reasons
	if slices.ContainsFunc(reasons, state.IsHitReason) {
		p.Triage = &command.Triage{Priority: 3, Desk: state.QueueCompliance}
	}
	w.ok(w.with(c, p, session, "sub_ses_1"))
}

// listedLater returns a world with three approved sessions of one customer, of which a new list hits some.
func listedLater(t *testing.T, version uint32, hit ...string) *world {
	w := foundedAt(t, version)
	for _, id := range []string{"ses_1", "ses_2", "ses_3"} {
		w.returning(id, state.Approved)
	}
	w.ok(w.imported("un", "lst_1", "", 100, "monday"))
	w.ok(w.activated("un", "lst_1"))
	for _, id := range hit {
		w.ok(w.repeated(&command.RepeatScreening{Version: "lst_1", Raised: raised(id, "a")}))
	}
	return w
}

// decideHit clears the hit of a case, and decides the case.
func (w *world) decideHit(session, outcome, reason string, followers ...string) {
	w.t.Helper()
	w.ok(w.claim(session, "cli_anna"))
	w.ok(w.command(command.Type_JUDGE_HIT, "ten_a", &command.JudgeHit{Subject: "sub_ses_1", List: "un", Entry: "7",
		Judgement: &command.Judgement{Sum: hash("a")}}))
	w.ok(w.with(w.vote(session, "cli_anna", outcome), &command.DecideCase{Session: session, Outcome: outcome, Reason: reason, Followers: followers,
		Screened: &command.Screened{Versions: []string{"lst_1"}}}, session, "sub_ses_1"))
}

// wantSessions checks the queue of compliance, and the states of ses_1, ses_2 and so on.
func (w *world) wantSessions(queue string, states ...string) {
	w.t.Helper()
	var got []string
	for i := range states {
		got = append(got, w.session("ses_"+string(rune('1'+i))).State)
	}
	if is := w.queue(state.QueueCompliance); is != queue || !slices.Equal(got, states) {
		w.t.Fatalf("the queue is %q and the sessions are %v, want %q and %v", is, got, queue, states)
	}
	w.sound()
}

func TestOneCaseClearsAllSessions(t *testing.T) {
	w := listedLater(t, 5, "ses_1", "ses_2", "ses_3")
	w.wantSessions("ses_1", state.InReview, state.InReview, state.InReview)
	if id := state.DecidingCaseID(w.caseOf("ses_3")); id != state.CaseID("ses_1") {
		t.Errorf("ses_3 is decided by %s", id)
	}
	w.refusedWith(w.claim("ses_2", "cli_anna"), state.CaseClosed)
	w.decideHit("ses_1", state.Approved, "not_listed", "ses_2", "ses_3")
	w.wantSessions("", state.Approved, state.Approved, state.Approved)
	if votes := state.Votes(w.caseOf("ses_2")); len(votes) != 1 || votes[0].By.GetId() != "cli_anna" {
		t.Errorf("votes: %v", votes)
	}
	for range 2 { // each TICK returns one face to the customers
		w.ok(w.command(command.Type_TICK, "", &command.Tick{}))
		w.sound()
	}
	w.view(func(v *state.View) {
		for _, id := range []string{"ses_1", "ses_2", "ses_3"} {
			if face, err := v.Template("ten_a", id); err != nil || face.UntilNs != 0 {
				t.Errorf("the face of %s is not a customer's: %v, %v", id, face, err)
			}
		}
	})
	w.ok(w.reopenCase("ses_1", "cli_anna"))
	w.wantSessions("ses_1", state.InReview, state.InReview, state.InReview)
}

func TestUncheckedFollowerIsNotApproved(t *testing.T) {
	w := listedLater(t, 5, "ses_1", "ses_2", "ses_3")
	w.decideHit("ses_1", state.Approved, "not_listed")
	w.wantSessions("ses_2", state.Approved, state.InReview, state.InReview)
	w.decideHit("ses_2", state.Rejected, "not_established")
	w.wantSessions("", state.Approved, state.Rejected, state.Rejected)
}

func TestListedPersonKeepsNoSession(t *testing.T) {
	w := listedLater(t, 5, "ses_1", "ses_2") // ses_3 has another name
	w.returning("ses_4", state.InReview, "match.doubtful")
	w.decideHit("ses_1", state.Rejected, state.ReasonListed)
	w.wantSessions("", state.Rejected, state.Rejected, state.Rejected, state.Rejected)
	if q := w.queue(state.QueueReview); q != "" {
		t.Errorf("still open: %s", q)
	}
	// Clearing the person does not settle the doubt about the face of ses_4.
	w.ok(w.reopenCase("ses_1", "cli_anna"))
	w.decideHit("ses_1", state.Approved, "not_listed", "ses_2", "ses_3", "ses_4")
	w.wantSessions("ses_4", state.Approved, state.Approved, state.Approved, state.InReview)
}

func TestCaseWithOwnDoubtsLeads(t *testing.T) {
	w := listedLater(t, 5, "ses_1", "ses_2")
	w.returning("ses_4", state.InReview, "document.print", "screening.pep")
	w.returning("ses_5", state.InReview, "screening.pep")
	w.wantSessions("ses_4", state.InReview, state.InReview, state.Approved, state.InReview, state.InReview)
	if c := w.caseOf("ses_4"); c.Triage.Priority != 1 || !slices.Contains(c.Reasons, "screening.hit") {
		t.Errorf("the leader lacks its followers' urgency: %v", c)
	}
	w.decideHit("ses_4", state.Rejected, "document_forged")
	w.wantSessions("ses_1", state.InReview, state.InReview, state.Approved, state.Rejected, state.InReview)
}

func TestFollowerPassesOnUrgentHit(t *testing.T) {
	w := listedLater(t, 5)
	for _, id := range []string{"ses_1", "ses_2"} {
		hits := raised(id, "a")
		hits[0].Reason, hits[0].Triage = "screening.pep", &command.Triage{Priority: 3, WithinNs: int64(4 * time.Hour), Desk: state.QueueCompliance}
		w.ok(w.repeated(&command.RepeatScreening{Version: "lst_1", Raised: hits}))
	}
	c := w.caseOf("ses_1")
	assert.EqualValues(t, 3, c.Triage.Priority, "Triage.Priority")
	assert.Equal(t, []string{"screening.pep"}, c.Reasons, "Reasons")
	w.ok(w.repeated(&command.RepeatScreening{Version: "lst_1", Raised: raised("ses_2", "b")}))
	c = w.caseOf("ses_1")
	assert.EqualValues(t, 1, c.Triage.Priority, "Triage.Priority")
	assert.Contains(t, c.Reasons, "screening.hit")
	w.wantSessions("ses_1", state.InReview, state.InReview)
}

func TestWithdrawalRestoresAllSessions(t *testing.T) {
	w := listedLater(t, 5, "ses_1", "ses_2", "ses_3")
	withdraw := func(id string) {
		w.ok(w.repeated(&command.RepeatScreening{Version: "lst_1", Withdrawn: raised(id, "a")}))
	}
	withdraw("ses_1")
	w.wantSessions("ses_2", state.Approved, state.InReview, state.InReview)
	withdraw("ses_3")
	withdraw("ses_2")
	w.wantSessions("", state.Approved, state.Approved, state.Approved)
}

func TestJoinedCasesAreErased(t *testing.T) {
	w := listedLater(t, 5, "ses_1", "ses_2", "ses_3")
	w.ok(w.erase("sub_ses_1"))
	w.wantSessions("", state.Erased, state.Erased, state.Erased)
}

func TestUpgradeJoinsDuplicateCases(t *testing.T) {
	w := listedLater(t, 4, "ses_1", "ses_2")
	w.wantSessions("ses_1 ses_2", state.InReview, state.InReview, state.Approved)
	w.ok(w.command(command.Type_FINALISE, "", &command.Finalise{Version: 5}))
	for range 3 {
		w.ok(w.command(command.Type_TICK, "", &command.Tick{}))
	}
	w.wantSessions("ses_1", state.InReview, state.InReview, state.Approved)
}

// A test tenant deletes single sessions, so no case there may wait for another.
func TestReopenedCasesOfATestTenantStayApart(t *testing.T) {
	w := empty(t)
	bank := tenant("ten_a")
	bank.Test = "load"
	w.ok(w.command(command.Type_FOUND, "", &command.Found{Cluster: "clu_a", Node: "nod_a", SetupCode: hash("code"), Version: 5}))
	w.ok(w.command(command.Type_SETUP, "", &command.Setup{SetupCode: hash("code"), Tenant: tenant("ten_b"), Admin: admin("ten_b", "cli_b")}))
	w.ok(w.command(command.Type_CREATE_TENANT, "", &command.CreateTenant{Tenant: bank, Admin: client("ten_a", "cli_admin")}))
	w.returning("ses_1", state.InReview, "screening.hit")
	w.returning("ses_2", state.Approved)
	w.ok(w.imported("un", "lst_1", "", 100, "monday"))
	w.ok(w.activated("un", "lst_1"))
	w.decideHit("ses_1", state.Rejected, state.ReasonListed)
	w.wantSessions("", state.Rejected, state.Rejected)
	w.ok(w.reopenCase("ses_1", "cli_anna"))
	if c := w.caseOf("ses_2"); c.State != state.CaseOpen || c.Follows != "" {
		t.Errorf("the case is %s and follows %q", c.State, c.Follows)
	}
}
