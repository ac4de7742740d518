package state_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	bolt "go.etcd.io/bbolt"

	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/testtier"
)

// These helpers build an actor's commands for a session's case.

func (w *world) about(typ command.Type, session, who string) *command.Command {
	c := w.command(typ, "ten_a", nil)
	c.Actor.Id = who
	return c
}

func (w *world) claim(session, who string, queueNames ...string) *command.Command {
	if queueNames == nil {
		queueNames = []string{state.QueueReview, state.QueueCompliance}
	}
	return w.with(w.about(command.Type_CLAIM_CASE, session, who), &command.ClaimCase{Session: session, Desks: queueNames}, session, "sub_"+session)
}

func (w *world) vote(session, who, outcome string) *command.Command {
	c := w.with(w.about(command.Type_DECIDE_CASE, session, who),
		&command.DecideCase{Session: session, Outcome: outcome, Reason: "why_" + outcome, Note: []byte("sealed note")}, session, "sub_"+session)
	c.Events[0].Commitments, c.Events[0].Openings = map[string][]byte{"outcome": hash(who)}, []byte("opening of "+who)
	return c
}

func (w *world) release(session, who string) *command.Command {
	return w.with(w.about(command.Type_RELEASE_CASE, session, who), &command.ReleaseCase{Session: session}, session, "sub_"+session)
}

func (w *world) escalate(session, who string) *command.Command {
	return w.with(w.about(command.Type_ESCALATE_CASE, session, who), &command.EscalateCase{Session: session, Note: []byte("sealed")}, session, "sub_"+session)
}

func (w *world) reopenCase(session, who string) *command.Command {
	return w.with(w.about(command.Type_REOPEN_CASE, session, who), &command.ReopenCase{Session: session}, session, "sub_"+session)
}

func (w *world) retakeCase(session, who string, slots ...string) *command.Command {
	p := &command.RetakeCase{Session: session, Retakes: map[string]string{}, TtlNs: int64(24 * time.Hour)}
	for _, slot := range slots {
		p.Retakes[slot] = "selfie.blurred"
	}
	return w.with(w.about(command.Type_RETAKE_CASE, session, who), p, session, "sub_"+session)
}

// caseStep returns a random case command by one of a few reviewers.
func (w *world) caseStep(r *rand.Rand, session string) *command.Command {
	who := fmt.Sprint("cli_r", r.IntN(3))
	w.view(func(v *state.View) {
		if c, err := v.Case("ten_a", session); err == nil && c.Holder != nil && r.IntN(5) > 0 {
			who = c.Holder.Id
		}
	})
	switch r.IntN(12) {
	case 0, 1:
		return w.claim(session, who)
	case 2:
		return w.claim(session, who, state.QueueReview)
	case 3:
		return w.claim("", who)
	case 4:
		return w.release(session, who)
	case 5:
		return w.escalate(session, who)
	case 6:
		return w.reopenCase(session, who)
	case 7, 8:
		return w.retakeCase(session, who, []string{"selfie", "document_front", "document_back"}[:1+r.IntN(3)]...)
	}
	return w.vote(session, who, []string{state.Approved, state.Rejected, state.InReview}[r.IntN(3)])
}

// inReview adds a session that needs review.
func (w *world) inReview(session string, t *command.Triage) {
	w.t.Helper()
	w.collected(session)
	w.ok(w.submit(session))
	w.ok(w.withTriage(w.complete(session, w.session(session).Attempt, state.InReview), t))
}

func (w *world) withTriage(c *command.Command, t *command.Triage) *command.Command {
	p := decoded[command.Complete](w.t, c)
	p.Triage = t
	return w.with(c, p, p.Session, "sub_"+p.Session)
}

func (w *world) caseOf(session string) (c *command.Case) {
	w.t.Helper()
	w.view(func(v *state.View) {
		var err error
		c, err = v.Case("ten_a", session)
		must(w.t, err)
	})
	return c
}

// queue lists a review queue, two per page.
func (w *world) queue(queueName string) (sessions string) {
	w.t.Helper()
	w.view(func(v *state.View) {
		for after := ""; ; {
			page, err := v.Cases("ten_a", queueName, after, 2)
			must(w.t, err)
			if len(page) == 0 {
				return
			}
			for _, c := range page {
				sessions += c.Session + " "
			}
			after = state.CasePosition(page[len(page)-1])
		}
	})
	return strings.TrimSpace(sessions)
}

func (w *world) counts(queueName, who string) (n state.QueueCounts) {
	w.t.Helper()
	w.view(func(v *state.View) {
		var err error
		n, err = v.CountCases("ten_a", queueName, who, w.now)
		must(w.t, err)
	})
	return n
}

// lastLeaves returns ten_a's last n leaves, newest last.
func (w *world) lastLeaves(n uint64) (all []string) {
	w.t.Helper()
	size := w.size("ten_a")
	for seq := size - n; seq < size; seq++ {
		all = append(all, string(w.leaf("ten_a", seq)))
	}
	return all
}

func triage(priority uint32, within time.Duration) *command.Triage {
	return &command.Triage{Priority: priority, WithinNs: int64(within)}
}

var two = &command.Triage{Priority: 1, WithinNs: int64(5 * time.Minute), Second: true}

// A session that goes to review has its case with the same entry; the most urgent is first.
func TestQueueOfCases(t *testing.T) {
	w := foundedAt(t, 4)
	w.inReview("ses_1", nil)
	leaf := w.lastLeaves(1)[0]
	assert.Contains(t, leaf, `"review.open"`)
	assert.Contains(t, leaf, `"cas_1"`)
	assert.Contains(t, leaf, `"session":"ses_1"`)
	w.inReview("ses_2", triage(3, 4*time.Hour))
	w.inReview("ses_3", triage(2, time.Hour))
	w.inReview("ses_4", triage(2, 30*time.Minute))
	w.inReview("ses_5", &command.Triage{Priority: 1, Desk: state.QueueCompliance})
	w.decidedAs("ses_6", state.Approved)
	if got := w.queue(state.QueueReview); got != "ses_4 ses_3 ses_2 ses_1" {
		t.Errorf("the queue is %s", got)
	}
	if got := w.queue(state.QueueCompliance); got != "ses_5" {
		t.Errorf("that of compliance is %s", got)
	}
	c := w.caseOf("ses_1")
	assert.EqualValues(t, 4, c.Triage.Priority, "Triage.Priority")
	assert.Equal(t, int64(24*time.Hour), c.DueNs-c.OpenedNs, "DueNs - OpenedNs")
	assert.Equal(t, "score", c.Reasons[0], "Reasons[0]")
	w.ok(w.claim("ses_3", "cli_1"))
	assert.Equal(t, state.QueueCounts{Open: 4, Claimed: 1, Mine: 1}, w.counts(state.QueueReview, "cli_1"), "counts")
	w.collected("ses_7")
	w.ok(w.submit("ses_7"))
	for _, bad := range []*command.Triage{{Priority: 5}, {WithinNs: -1}, {Desk: "other"}} {
		w.refusedWith(w.withTriage(w.complete("ses_7", 1, state.InReview), bad), state.Malformed)
	}
	w.clean()
}

// There are no cases before their version is active. Afterwards, every session in review gets one.
func TestOldReviewsGetCases(t *testing.T) {
	testtier.Sequential(t)
	w := founded(t)
	const many = 600
	for i := range many {
		w.decidedAs(fmt.Sprintf("ses_%04d", i), []string{state.InReview, state.Approved}[i%2])
	}
	w.ok(w.tick(w.now))
	if w.queue(state.QueueReview) != "" {
		t.Error("there are cases before the version is active")
	}
	w.ok(w.finalise(4))
	w.refusedWith(w.claim("ses_0000", "cli_1"), state.NoCase)
	w.decidedAs("ses_new", state.InReview)
	w.ok(w.tick(w.now))
	if n := w.counts(state.QueueReview, "").Open; n != 256+1 {
		t.Errorf("one entry has opened %d", n)
	}
	w.clean()
	w.ok(w.erase("sub_ses_0598"))
	for due := true; due; {
		w.ok(w.tick(w.now))
		w.clean()
		w.view(func(v *state.View) { due = v.HasDueWork(w.now) })
	}
	if n := w.counts(state.QueueReview, "").Open; n != many/2 {
		t.Errorf("%d are open", n)
	}
	w.ok(w.settle("ses_0000", state.Approved))
	w.clean()
}

func TestLease(t *testing.T) {
	w := foundedAt(t, 4)
	w.inReview("ses_1", nil)
	w.refusedWith(w.vote("ses_1", "cli_1", state.Approved), state.NotClaimed)
	w.ok(w.claim("ses_1", "cli_1"))
	w.refusedWith(w.claim("ses_1", "cli_2"), state.CaseClaimed)
	w.refusedWith(w.vote("ses_1", "cli_2", state.Rejected), state.CaseClaimed)
	w.refusedWith(w.release("ses_1", "cli_2"), state.CaseClaimed)
	w.now += int64(4 * time.Minute)
	w.ok(w.claim("ses_1", "cli_1")) // extends the lease
	w.now += int64(4 * time.Minute)
	w.refusedWith(w.claim("ses_1", "cli_2"), state.CaseClaimed)
	w.now += int64(2 * time.Minute)
	w.refusedWith(w.vote("ses_1", "cli_1", state.Approved), state.NotClaimed)
	w.ok(w.tick(w.now))
	behind := w.vote("ses_1", "cli_1", state.Approved) // of a node whose clock is behind
	behind.ProposedAtNs -= int64(3 * time.Minute)
	w.refusedWith(behind, state.NotClaimed)
	n := w.counts(state.QueueReview, "cli_1")
	assert.Zero(t, n.Claimed, "Claimed")
	assert.Zero(t, n.Mine, "Mine")
	w.clean()
	w.ok(w.claim("ses_1", "cli_2"))
	w.refusedWith(w.vote("ses_1", "cli_1", state.Approved), state.CaseClaimed)
	w.ok(w.release("ses_1", "cli_2"))
	w.refusedWith(w.vote("ses_1", "cli_2", state.Approved), state.NotClaimed)
	assert.Equal(t, state.InReview, w.session("ses_1").State, "State")
	w.clean()
}

// No two reviewers get the same case, and none gets a case that they may not take.
func TestNextCase(t *testing.T) {
	w := foundedAt(t, 4)
	w.refusedWith(w.claim("", "cli_1"), state.NoCaseFree)
	w.inReview("ses_1", nil)
	w.inReview("ses_2", triage(2, time.Hour))
	w.inReview("ses_3", &command.Triage{Priority: 1, Desk: state.QueueCompliance})
	for _, c := range []struct{ who, queues, want string }{
		{"cli_1", "review", "cas_2"}, {"cli_2", "review compliance", "cas_3"}, {"cli_3", "review compliance", "cas_1"},
	} {
		if a := w.ok(w.claim("", c.who, strings.Fields(c.queues)...)); a.Id != c.want {
			t.Errorf("%s gets %s, want %s", c.who, a.Id, c.want)
		}
	}
	for _, leaf := range w.lastLeaves(1) {
		assert.Contains(t, leaf, `"cas_1"`)
		assert.Contains(t, leaf, `"sub_ses_1"`)
		assert.Contains(t, leaf, `"cli_3"`)
	}
	w.refusedWith(w.claim("", "cli_4"), state.NoCaseFree)
	w.refusedWith(w.claim("ses_3", "cli_1", state.QueueReview), state.OtherQueue)
	w.now += int64(6 * time.Minute)
	assert.Equal(t, "cas_3", w.ok(w.claim("", "cli_4")).Id, "Id") // its lease has expired
	w.clean()
	for i := range state.MaxClaims {
		w.inReview(fmt.Sprint("ses_m", i), nil)
	}
	for range state.MaxClaims - 1 {
		w.ok(w.claim("", "cli_4"))
	}
	w.refusedWith(w.claim("", "cli_4"), state.TooManyClaims)
	w.ok(w.claim("ses_3", "cli_4")) // that it has
	w.clean()
}

func (w *world) opening(seq uint64) (text string) {
	w.view(func(v *state.View) {
		b, _ := v.Openings("ten_a", "sub_ses_1", "ten_a", int64(seq))
		text = string(b)
	})
	return text
}

// The first of two votes stays hidden until the second is cast.
func TestSecondPerson(t *testing.T) {
	w := foundedAt(t, 4)
	w.ok(w.addWebhook("whk_1"))
	w.inReview("ses_1", two)
	notices, revision := len(w.waiting("whk_1")), w.session("ses_1").Revision
	w.ok(w.claim("ses_1", "cli_1"))
	a := w.ok(w.vote("ses_1", "cli_1", state.Rejected))
	leaf := w.lastLeaves(1)[0]
	if strings.Contains(leaf, "rejected") || !strings.Contains(leaf, fmt.Sprintf("%x", hash("cli_1"))) || a.Seq != w.size("ten_a")-1 || w.opening(a.Seq) != "" {
		t.Errorf("%s, opened by %q", leaf, w.opening(a.Seq))
	}
	if s := w.session("ses_1"); s.State != state.InReview || s.Revision != revision || len(w.waiting("whk_1")) != notices {
		t.Errorf("somebody is told: %v, %q", s, w.waiting("whk_1"))
	}
	w.refusedWith(w.claim("ses_1", "cli_1"), state.SamePerson)
	w.refusedWith(w.claim("", "cli_1"), state.NoCaseFree)
	w.clean()
	w.ok(w.claim("", "cli_2"))
	w.ok(w.vote("ses_1", "cli_2", state.Rejected))
	s := w.session("ses_1")
	assert.Equal(t, state.Rejected, s.State, "State")
	assert.Equal(t, state.Rejected, s.Outcome, "Outcome")
	if got := w.opening(a.Seq); got != "opening of cli_1" {
		t.Errorf("the first vote is opened by %q", got)
	}
	both := w.lastLeaves(2)
	assert.Contains(t, both[0], `"outcome":"rejected"`)
	assert.Contains(t, both[1], `"review.confirm"`)
	assert.Contains(t, both[1], `"by":"cli_1"`)
	for _, s := range w.caseOf("ses_1").Steps {
		assert.False(t, s.Secret, "Secret")
		assert.Empty(t, s.Openings, "Openings")
	}
	w.refusedWith(w.vote("ses_1", "cli_2", state.Approved), state.CaseClosed)
	w.clean()
}

// If two reviewers disagree, the case goes to compliance, and a third person decides.
func TestTwoPeopleDisagree(t *testing.T) {
	w := foundedAt(t, 4)
	w.inReview("ses_1", two)
	w.ok(w.claim("ses_1", "cli_1", state.QueueReview))
	w.ok(w.vote("ses_1", "cli_1", state.Approved))
	w.ok(w.claim("ses_1", "cli_2", state.QueueReview))
	w.ok(w.vote("ses_1", "cli_2", state.Rejected))
	leaf := w.lastLeaves(1)[0]
	assert.Contains(t, leaf, `"review.object"`)
	assert.Contains(t, leaf, `"vote":"approved"`)
	w.refusedWith(w.claim("ses_1", "cli_3", state.QueueReview), state.OtherQueue)
	w.refusedWith(w.claim("ses_1", "cli_2"), state.SamePerson)
	w.refusedWith(w.claim("ses_1", "cli_1"), state.SamePerson)
	s := w.session("ses_1")
	assert.Equal(t, state.InReview, s.State, "State")
	assert.Equal(t, "ses_1", w.queue(state.QueueCompliance), "queue")
	assert.Empty(t, w.queue(state.QueueReview), "queue")
	w.clean()
	w.ok(w.claim("ses_1", "cli_3"))
	w.ok(w.vote("ses_1", "cli_3", state.Approved))
	s, votes := w.session("ses_1"), state.Votes(w.caseOf("ses_1"))
	assert.Equal(t, state.Approved, s.State, "State")
	assert.Len(t, votes, 3, "votes")
	w.expect("approved", "ses_1", "")
}

func TestEscalateAndReopen(t *testing.T) {
	w := foundedAt(t, 4)
	w.inReview("ses_1", triage(2, time.Hour))
	due := w.caseOf("ses_1").DueNs
	w.refusedWith(w.reopenCase("ses_1", "cli_1"), state.CaseClosed)
	w.refusedWith(w.escalate("ses_1", "cli_1"), state.NotClaimed)
	w.ok(w.claim("ses_1", "cli_1"))
	w.ok(w.escalate("ses_1", "cli_1"))
	w.refusedWith(w.vote("ses_1", "cli_1", state.Approved), state.NotClaimed)
	w.refusedWith(w.claim("ses_1", "cli_1", state.QueueReview), state.OtherQueue)
	c := w.caseOf("ses_1")
	assert.Equal(t, due, c.DueNs, "DueNs")
	assert.Equal(t, state.StepEscalate, c.Steps[0].Action, "Steps[0].Action")
	assert.Equal(t, "cli_1", c.Steps[0].By.Id, "Steps[0].By.Id")
	w.ok(w.claim("ses_1", "cli_2"))
	w.refusedWith(w.escalate("ses_1", "cli_2"), state.CaseClosed)
	w.ok(w.vote("ses_1", "cli_2", state.Approved))
	w.expect("approved", "ses_1", "")
	w.ok(w.reopenCase("ses_1", "cli_2"))
	w.expect("reopened", "", "ses_1")
	s, c := w.session("ses_1"), w.caseOf("ses_1")
	assert.Equal(t, state.InReview, s.State, "State")
	assert.Equal(t, state.QueueCompliance, c.Desk, "Desk")
	assert.Empty(t, state.Votes(c), "Votes")
	assert.Len(t, c.Steps, 3, "Steps")
	w.ok(w.claim("ses_1", "cli_2")) // whose earlier vote no longer applies
	w.ok(w.vote("ses_1", "cli_2", state.Rejected))
	w.expect("rejected", "", "ses_1")
	for range 60 { // it does not go on for ever
		if w.do(w.reopenCase("ses_1", "cli_2")).Refusal != "" {
			break
		}
		w.ok(w.claim("ses_1", "cli_2"))
		w.ok(w.vote("ses_1", "cli_2", state.Rejected))
	}
	w.refusedWith(w.reopenCase("ses_1", "cli_2"), state.TooManySteps)
}

// After a request for new pictures, earlier evidence and decisions are kept, and a reviewer decides.
func TestOtherPictures(t *testing.T) {
	w := foundedAt(t, 4)
	w.inReview("ses_1", two)
	was := w.session("ses_1")
	w.ok(w.claim("ses_1", "cli_1"))
	w.refusedWith(w.retakeCase("ses_1", "cli_1", "selfie", "document_back"), state.EvidenceMissing)
	w.refusedWith(w.retakeCase("ses_1", "cli_1"), state.Malformed)
	w.ok(w.retakeCase("ses_1", "cli_1", "selfie"))
	w.clean()
	w.refusedWith(w.claim("ses_1", "cli_2"), state.CaseClosed)
	s := w.session("ses_1")
	assert.Equal(t, state.Collecting, s.State, "State")
	assert.Equal(t, "selfie.blurred:selfie", s.Failure, "Failure")
	assert.Equal(t, w.caseOf("ses_1").Steps[0].AtNs+int64(24*time.Hour), s.ExpiresNs, "ExpiresNs")
	w.refusedWith(w.submit("ses_1"), state.EvidenceMissing)
	for n := range 3 { // the usual number of attempts
		w.ok(w.evidence("ses_1", "selfie", 10+n))
	}
	w.refusedWith(w.evidence("ses_1", "selfie", 20), state.TriesUsedUp)
	w.clean()
	w.ok(w.submit("ses_1"))
	attempt := w.session("ses_1").Attempt
	w.refusedWith(w.complete("ses_1", attempt, state.Approved), state.Malformed)
	w.ok(w.withTriage(w.complete("ses_1", attempt, state.InReview), triage(3, time.Hour)))
	w.clean()
	c := w.caseOf("ses_1")
	assert.Equal(t, state.CaseOpen, c.State, "State")
	assert.EqualValues(t, 1, c.Triage.Priority, "Triage.Priority")
	assert.True(t, c.Triage.Second, "Triage.Second")
	require.Len(t, c.Earlier, 1, "Earlier")
	assert.Equal(t, was.Evidence[1].Blob, c.Earlier[0].Blob, "Earlier[0].Blob")
	w.view(func(v *state.View) {
		all, err := v.PreviousResults("ten_a", "ses_1")
		require.NoError(t, err)
		require.Len(t, all, 1, "PreviousResults")
		assert.True(t, v.HasBlob(was.Evidence[1].Blob), "HasBlob")
	})
	w.expect("decided anew", "", "ses_1")
	a := w.ok(w.erase("sub_ses_1"))
	assert.Len(t, a.Blobs, 3, "Blobs")
	assert.Empty(t, w.queue(state.QueueReview), "queue")
	assert.Equal(t, state.QueueCounts{}, w.counts(state.QueueReview, ""), "counts")
	w.refusedWith(w.claim("ses_1", "cli_2"), state.SubjectErased)
	w.clean()
}

// If no usable pictures arrive, the case returns to the queue.
func TestNoOtherPictures(t *testing.T) {
	for name, c := range map[string]struct {
		do   func(w *world)
		open string
	}{
		"in time": {func(w *world) { w.ok(w.tick(w.now + int64(25*time.Hour))) }, "no_new_pictures"},
		"not submitted": {func(w *world) {
			w.ok(w.evidence("ses_1", "selfie", 2))
			w.ok(w.tick(w.now + int64(25*time.Hour)))
		}, "no_new_pictures"},
		"failed": {func(w *world) {
			w.ok(w.evidence("ses_1", "selfie", 2))
			w.ok(w.submit("ses_1"))
			w.ok(w.fail("ses_1", 2))
		}, "failed"},
		"killed its workers": {func(w *world) {
			w.ok(w.evidence("ses_1", "selfie", 2))
			w.ok(w.submit("ses_1"))
			for attempt := range uint32(3) {
				w.ok(w.retry("ses_1", 2+attempt))
			}
		}, "failed"},
	} {
		t.Run(name, func(t *testing.T) {
			w := foundedAt(t, 4)
			w.inReview("ses_1", nil)
			w.ok(w.claim("ses_1", "cli_1"))
			w.ok(w.retakeCase("ses_1", "cli_1", "selfie"))
			before := w.size("ten_a")
			c.do(w)
			w.clean()
			opened := false
			for _, leaf := range w.lastLeaves(w.size("ten_a") - before) {
				opened = opened || strings.Contains(leaf, `"review.open"`) && strings.Contains(leaf, c.open)
			}
			if s := w.session("ses_1"); s.State != state.InReview || w.queue(state.QueueReview) != "ses_1" || !opened {
				t.Errorf("%v, opened %v", s, opened)
			}
			w.ok(w.claim("ses_1", "cli_1"))
			w.ok(w.vote("ses_1", "cli_1", state.Approved))
			w.clean()
		})
	}
}

// An overdue case is audited once, whichever command notices it.
func TestOverdue(t *testing.T) {
	w := foundedAt(t, 4)
	w.inReview("ses_1", triage(1, 5*time.Minute))
	w.inReview("ses_2", triage(1, 5*time.Minute))
	overdue := func() (n int) {
		for _, leaf := range w.lastLeaves(w.size("ten_a")) {
			n += strings.Count(leaf, `"review.overdue"`)
		}
		return n
	}
	w.ok(w.tick(w.now + int64(4*time.Minute)))
	if overdue() != 0 {
		t.Error("too early")
	}
	w.now += int64(2 * time.Minute)
	w.ok(w.claim("ses_2", "cli_1"))
	w.ok(w.vote("ses_2", "cli_1", state.Approved))
	for range 3 {
		w.ok(w.tick(w.now))
	}
	if n := overdue(); n != 2 || w.counts(state.QueueReview, "") != (state.QueueCounts{Open: 1, Late: 1}) {
		t.Errorf("%d events, %+v", n, w.counts(state.QueueReview, ""))
	}
	w.clean()
	w.ok(w.claim("ses_1", "cli_1"))
	w.ok(w.escalate("ses_1", "cli_1"))
	if w.counts(state.QueueReview, "").Late != 0 || w.counts(state.QueueCompliance, "").Late != 1 {
		t.Error("it is late in another queue")
	}
	w.ok(w.claim("ses_1", "cli_1"))
	w.ok(w.vote("ses_1", "cli_1", state.Approved))
	if overdue() != 2 {
		t.Error("an event more")
	}
	w.clean()
}

func TestCheckKnowsCases(t *testing.T) {
	row := k("ten_a", "ses_1")
	edit := func(do func(*command.Case)) func(*testing.T, *bolt.Tx) {
		return func(t *testing.T, tx *bolt.Tx) { change(t, tx, "cases", row, do) }
	}
	for name, c := range map[string]struct {
		do   func(*testing.T, *bolt.Tx)
		what string
	}{
		"a case is gone":   {func(t *testing.T, tx *bolt.Tx) { remove(t, tx, "cases", row) }, "the session is in review and has no case"},
		"decided":          {edit(func(c *command.Case) { c.State = state.CaseDecided }), "does not match its session's state"},
		"another deadline": {edit(func(c *command.Case) { c.DueNs++ }), "the case is open but not queued"},
		"another holder":   {edit(func(c *command.Case) { c.Holder.Id = "cli_2" }), "holder has no matching claim"},
		"another person":   {edit(func(c *command.Case) { c.Subject = "sub_x" }), "belongs to another subject"},
		"counted wrongly": {func(t *testing.T, tx *bolt.Tx) {
			change(t, tx, "desks", k("ten_a", "review"), func(d *command.Desk) { d.Open = 7 })
		}, "the counters show 7 open and 0 late cases, but the queue has 2 and 0"},
	} {
		t.Run(name, func(t *testing.T) {
			w := foundedAt(t, 4)
			w.inReview("ses_1", nil)
			w.inReview("ses_2", nil)
			w.ok(w.claim("ses_1", "cli_1"))
			w.ok(w.tick(w.now))
			must(t, w.s.Close())
			alter(t, w.path, func(tx *bolt.Tx) { c.do(t, tx) })
			findings := checked(t, w, nil)
			assert.True(t, slices.ContainsFunc(findings, func(f state.Finding) bool { return strings.Contains(f.What, c.what) }),
				"want a match in findings: %v", findings)
		})
	}
}
