package customers_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/opt"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/customers"
	"gatehouse/appliance/kyc/customers/directory"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/state"
)

func placeHold(t *testing.T, b *banktest.Bank, s *session.Session) {
	t.Helper()
	_, err := b.Retention.PlaceHold(t.Context(), b.Officer, s.Subject, "court", time.Time{})
	require.NoError(t, err, "placing a hold")
}

func liftHold(t *testing.T, b *banktest.Bank, s *session.Session) {
	t.Helper()
	_, err := b.Retention.LiftHold(t.Context(), b.Officer, s.Subject)
	require.NoError(t, err, "lifting a hold")
}

func TestMistypedReferenceIsWithheld(t *testing.T) {
	b := banktest.New(t)
	own, stranger := b.Onboard("K-1", emeka), b.Onboard("K-1", rafael)
	assert.Equal(t, state.InReview, stranger.State, "state of the stranger")
	assert.False(t, b.Get(b.Operator, own).CheckReference, "advice to check the customer's reference")
	assert.True(t, b.Get(b.Operator, stranger).CheckReference, "advice to check the stranger's reference")
	all := identities(t, b, own)
	require.Len(t, all, 2, "identities")
	assert.Equal(t, []string{stranger.Id}, all[1].Withheld, "withheld sessions")
	for file, content := range b.DataCopy(own) {
		assert.NotContains(t, file+content, stranger.Id, "%s of the data copy", file)
		assert.NotContains(t, strings.ToUpper(content), rafael.Surname, "%s of the data copy", file)
	}
}

func TestDetachmentNeedsComplianceAndNoHold(t *testing.T) {
	b := banktest.New(t)
	own, stranger := b.Onboard("K-1", emeka), b.Onboard("K-1", rafael)
	detach := func(by access.Caller, step string) error {
		_, err := b.Subjects.Detach(t.Context(), by, stranger.Id, step, nil)
		return err
	}
	kyctest.WantProblem(t, detach(b.Officer, state.StepApprove), problem.NotFound)
	placeHold(t, b, own)
	require.NoError(t, detach(b.Operator, state.StepPropose), "a refusal would tell the operator of the hold")
	kyctest.WantProblem(t, detach(b.Operator, state.StepApprove), problem.Forbidden)
	kyctest.WantProblem(t, detach(b.Officer, state.StepApprove), problem.OnHold)
	liftHold(t, b, own)
	require.NoError(t, detach(b.Officer, state.StepApprove), "approving without a hold")

	_, _, err := b.Sessions.Evidence(t.Context(), b.Officer, stranger.Id, state.SlotSelfie)
	kyctest.WantProblem(t, err, problem.SubjectErased)
	_, err = b.Subjects.Certificate(t.Context(), b.Officer, own.Subject)
	assert.Error(t, err, "no certificate may claim that the customer was erased")
}

// A stranger under the customer's reference turns out to be listed, which leaves the customer's approval alone.
func TestDetachmentTakesTheTrueMatchAlong(t *testing.T) {
	b := banktest.New(t)
	own := b.Onboard("K-1", emeka)
	name := record(t, b, own).Name
	stranger := b.Onboard("K-1", rafael)
	b.ActivateList(banktest.Entry("w-1", rafael, ""))
	b.Judge(b.Officer, stranger, "w-1", "true_match")
	b.Reject(b.Officer, stranger, "listed")
	trueMatches := customers.Query{Traits: directory.Traits{TrueMatch: true}}
	assert.Empty(t, list(t, b, trueMatches), "true matches before the detachment")
	assert.Equal(t, state.Approved, b.Reauthenticate("K-1", emeka.Selfie()).State, "the customer's re-authentication")

	_, err := b.Subjects.Detach(t.Context(), b.Operator, stranger.Id, state.StepPropose, nil)
	require.NoError(t, err)
	kept, err := b.Subjects.Detach(t.Context(), b.Officer, stranger.Id, state.StepApprove, nil)
	require.NoError(t, err)
	successor := b.Cluster.Session(kept).Subject
	assert.Equal(t, []string{successor}, list(t, b, trueMatches), "true matches after the detachment")
	found, err := b.Subjects.Search(t.Context(), b.Officer, rafael.Name())
	require.NoError(t, err)
	assert.Equal(t, []string{successor}, found.Subjects, "subjects with the stranger's name")
	history := func(subject string) string {
		h, err := b.Reviews.History(t.Context(), b.Officer, subject)
		require.NoError(t, err)
		return fmt.Sprint(h.Events)
	}
	assert.Contains(t, history(successor), "because true_match", "the successor's screening history")
	assert.NotContains(t, history(own.Subject), "because true_match", "the customer's screening history")

	r := record(t, b, own)
	assert.Equal(t, "verified", r.Status, "the customer's status")
	assert.Equal(t, "low", r.Risk, "the customer's risk")
	assert.Equal(t, name, r.Name, "the customer's name")
	assert.Len(t, identities(t, b, own), 1, "the customer's identities")
	assert.Equal(t, state.InReview, b.Cluster.Session(kept).State, "state of the successor")
}

// Erasing a customer also erases the session that was approved as theirs, and no other.
func TestSameOnFileIsLinked(t *testing.T) {
	b := banktest.New(t)
	first, same, twin := b.Onboard("K-1", emeka), b.Onboard("K-2", emeka), b.Onboard("K-3", emeka)
	b.Approve(b.Officer, same, "same_on_file")
	b.Approve(b.Officer, twin, "other_on_file")
	require.NoError(t, b.Erase(first))
	_, err := b.Sessions.Result(t.Context(), b.Officer, same.Id)
	kyctest.WantProblem(t, err, problem.SubjectErased)
	_, err = b.Sessions.Result(t.Context(), b.Officer, twin.Id)
	assert.NoError(t, err, "reading the twin's result")
}

// With another name and date of birth, a link may be wrong.
func TestLinkedIdentitiesStayApart(t *testing.T) {
	b := banktest.New(t)
	first := b.Onboard("K-1", emeka)
	again := b.Reauthenticate("K-1", emeka.Selfie())
	second := b.Onboard("K-2", rafael.WithFaceOf(emeka))
	b.Approve(b.Officer, second, "same_on_file")
	b.Approve(b.Reviewer, second, "same_on_file")
	assert.Equal(t, []string{first.Subject}, list(t, b, customers.Query{}), "customers")
	for withheld, s := range map[string]*session.Session{"1": first, "2": second} {
		var sessions [][]string
		for _, identity := range identities(t, b, s) {
			sessions = append(sessions, identity.Sessions)
		}
		assert.ElementsMatch(t, [][]string{{first.Id, again.Id}, {second.Id}}, sessions, "sessions by identity")
		person := b.DataCopy(s)["person.json"]
		assert.Contains(t, person, s.Id, "data copy")
		assert.Contains(t, person, `"withheld_sessions": `+withheld, "data copy")
	}
}

func TestLinkIsUndone(t *testing.T) {
	b := banktest.New(t)
	first, second := b.Onboard("K-1", emeka), b.Onboard("K-2", rafael.WithFaceOf(emeka))
	b.Approve(b.Officer, second, "same_on_file")
	b.Approve(b.Reviewer, second, "same_on_file")
	b.Reopen(second)
	b.Approve(b.Officer, second, "other_on_file")
	assert.Equal(t, []string{second.Subject, first.Subject}, list(t, b, customers.Query{}), "customers after the second decision")

	b.Reopen(second)
	b.Approve(b.Officer, second, "same_on_file")
	b.Approve(b.Reviewer, second, "same_on_file")
	placeHold(t, b, first)
	kyctest.WantProblem(t, b.Subjects.Unlink(t.Context(), b.Officer, first.Subject, nil), problem.BadValue)
	require.NoError(t, b.Subjects.Unlink(t.Context(), b.Officer, second.Subject, nil))
	kyctest.WantProblem(t, b.Erase(second), problem.OnHold)

	liftHold(t, b, first)
	require.NoError(t, b.Erase(first))
	hold, err := b.Retention.GetHold(t.Context(), b.Officer, second.Subject)
	require.NoError(t, err, "reading the copy of the hold")
	assert.Contains(t, opt.Value(hold.Reason), "linked record", "reason of the copy of the hold")
	assert.Equal(t, []string{second.Subject}, list(t, b, customers.Query{}), "customers after the erasure")
}
