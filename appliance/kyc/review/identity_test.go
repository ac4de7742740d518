package review_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/review"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/state"
)

// unreadCase returns a session that is in review because its MRZ could not be read.
func unreadCase(t *testing.T, b *banktest.Bank) *session.Session {
	t.Helper()
	unread := yuki.Passport().With("document.unread")
	s := b.Verify("K-1", unread, yuki.Selfie())
	for range state.MaxTries(state.SlotFront) - 1 {
		s = b.Submit(s, unread)
	}
	require.Equal(t, state.InReview, s.State, "state after the last try")
	return s
}

func TestCaseWithoutNameIsNotApprovedWhileAListIsActive(t *testing.T) {
	b := banktest.New(t)
	s := unreadCase(t, b)
	assert.NotContains(t, b.Case(s).Reasons, review.NotScreened, "reasons without a list")

	b.ActivateList(emekaEntry)
	assert.Contains(t, b.Case(s).Reasons, review.NotScreened, "reasons with a list")
	queue, err := b.Reviews.Queue(t.Context(), b.Reviewer, review.Query{Limit: 10})
	require.NoError(t, err)
	require.Len(t, queue.Cases, 1, "cases in the queue")
	assert.Contains(t, queue.Cases[0].Reasons, review.NotScreened, "reasons in the queue")
	kyctest.WantProblem(t, b.Vote(b.Reviewer, s, state.Approved, "confirmed"), problem.NotScreened)

	b.EnterIdentity(b.Reviewer, s, "Otto Specimen", "1950")
	assert.NotContains(t, b.Case(s).Reasons, review.NotScreened, "reasons with a name")
	b.Approve(b.Reviewer, s, "confirmed")
}

func TestBadIdentitiesAreRefused(t *testing.T) {
	b := banktest.New(t)
	id := b.Claim(b.Reviewer, unreadCase(t, b))
	good := records.Identity{Name: "Otto Specimen", Birth: "1974-08-12", Number: "X1"}
	wantRefused := func(field string, typed records.Identity) {
		t.Helper()
		_, err := b.Reviews.EnterIdentity(t.Context(), b.Reviewer, id, typed, nil)
		assert.Equal(t, field, kyctest.RequireProblem(t, err, problem.BadValue).Field, "bad field of %q", typed)
	}
	for _, name := range []string{"--", "a\u202eb", strings.Repeat("a", 201)} {
		wantRefused("name", records.Identity{Name: name, Birth: good.Birth, Number: good.Number})
	}
	for _, birth := range []string{"", "12.08.1974", "1074-08-12", "2974", "1974-02-30"} {
		wantRefused("birth_date", records.Identity{Name: good.Name, Birth: birth, Number: good.Number})
	}
	wantRefused("document_number", records.Identity{Name: good.Name, Birth: good.Birth, Number: " "})
	_, err := b.Reviews.EnterIdentity(t.Context(), b.Officer, id, good, nil)
	kyctest.WantProblem(t, err, problem.CaseClaimed)
}

// A typed name is exported, rescreened and erased like one that was read.
func TestEnteredIdentity(t *testing.T) {
	b := banktest.New(t)
	b.ActivateList(emekaEntry)
	s := unreadCase(t, b)
	typed := records.Identity{Name: "Xenia  Šimkutė ", Birth: "1974-08-12", Number: "KGA1Z1E78"}
	c := ok(t)(b.Reviews.EnterIdentity(t.Context(), b.Reviewer, b.Claim(b.Reviewer, s), typed, nil))
	assert.Equal(t, state.QueueReview, c.Desk, "queue without a hit")
	b.Approve(b.Reviewer, s, "confirmed")

	log := b.AuditLog()
	assert.Contains(t, log, "identity_entered", "audit log")
	assert.NotContains(t, log, "Xenia", "audit log")
	assert.NotContains(t, log, typed.Number, "audit log")
	assert.Contains(t, b.DataCopy(s)["person.json"], "Xenia Šimkutė", "data copy")

	b.ActivateList(emekaEntry, "w-2,person,Xenia Simkute,,")
	assert.Equal(t, state.QueueCompliance, b.Case(s).Desk, "queue after the rescreening")
	require.NoError(t, b.Erase(s))
	_, err := b.Reviews.Get(t.Context(), b.Officer, c.ID)
	kyctest.WantProblem(t, err, problem.SubjectErased)
}

// The hit of a typed name must be judged by compliance. Neither another name nor new pictures remove it.
func TestHitOfEnteredIdentityStays(t *testing.T) {
	b := banktest.New(t)
	b.ActivateList(emekaEntry)
	s := unreadCase(t, b)
	wantHeld := func(when string) {
		t.Helper()
		c := b.Case(s)
		assert.Equal(t, state.QueueCompliance, c.Desk, "queue %s", when)
		assert.EqualValues(t, 1, c.Triage.Priority, "priority %s", when)
		assert.Contains(t, c.Reasons, screening.HitReason, "reasons %s", when)
		kyctest.WantProblem(t, b.Vote(b.Officer, s, state.Approved, "confirmed"), problem.CaseClosed)
	}
	b.EnterIdentity(b.Reviewer, s, "Emeka Żółtowska", emeka.Birth)
	wantHeld("after the listed name")
	b.EnterIdentity(b.Officer, s, "Otto Specimen", "1950")
	wantHeld("after another name")
	ok(t)(b.Reviews.RequestRetake(t.Context(), b.Officer, s.Case, map[string]string{state.SlotFront: ""}, "", nil))
	b.Submit(s, yuki.Passport())
	wantHeld("after a new picture")

	b.Judge(b.Officer, s, "w-1", "false_positive")
	b.Approve(b.Officer, s, "confirmed")
	hits := screeningResult(t, b, s).Hits
	require.Len(t, hits, 1, "hits of the decided session")
	assert.Equal(t, screening.Other, hits[0].Judged, "judgement")

	b.ActivateList(emekaEntry, "w-2,person,Otto Specimen,,")
	assert.Equal(t, state.InReview, b.State(s), "state once a name from before the new picture is listed")
}

// A case that was approved without a name while no list was active needs one when it is reopened.
func TestReopenedCaseNeedsName(t *testing.T) {
	b := banktest.New(t)
	s := unreadCase(t, b)
	b.Approve(b.Officer, s, "confirmed")
	b.ActivateList(emekaEntry)
	b.Reopen(s)
	kyctest.WantProblem(t, b.Vote(b.Officer, s, state.Approved, "confirmed"), problem.NotScreened)
	b.Reject(b.Officer, s, "not_established")
}

func TestRectifiedNameIsScreened(t *testing.T) {
	b := banktest.New(t)
	s := b.OpenCase("K-1", yuki)
	b.Approve(b.Officer, s, "confirmed")
	b.ActivateList("w-1,person,Đorđe Ėglė,,")
	b.Reopen(s)
	b.EnterIdentity(b.Officer, s, "Đorđe Ėglė", "1974-08-12")
	kyctest.WantProblem(t, b.Vote(b.Officer, s, state.Approved, "same_person"), problem.CaseClosed)
}
