package standing_test

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/review"
	"gatehouse/appliance/kyc/standing"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/state"
)

// impostor has Emeka's data on a forged passport.
var impostor = emeka.WithFaceOf(rafael)

// passes reports whether a person re-authenticates under a reference.
func passes(b *banktest.Bank, reference string, p banktest.Person) bool {
	s, err := b.TryCreate(session.Request{Kind: state.KindReauthentication, Reference: reference})
	return err == nil && b.Submit(s, p.Selfie()).State == state.Approved
}

// displace lets both officers approve a session, each with an answer about the earlier holder.
func displace(t *testing.T, b *banktest.Bank, s *session.Session, first, second string) {
	t.Helper()
	v, err := b.Reviews.Verdict(t.Context(), b.Case(s))
	require.NoError(t, err)
	require.NotEmpty(t, v.EarlierHolders, "the earlier holders that the case asks about")

	d := review.Decision{Outcome: state.Approved, Reason: "confirmed", EarlierHolder: first}
	_, err = b.Reviews.Decide(t.Context(), b.Officer, b.Claim(b.Officer, s), d, nil)
	require.NoError(t, err, "the first vote")
	d.EarlierHolder = second
	_, err = b.Reviews.Decide(t.Context(), b.SecondOfficer, b.Claim(b.SecondOfficer, s), d, nil)
	require.NoError(t, err, "the second vote")

	require.Equal(t, state.Approved, b.State(s), "state after two approvals")
	require.NoError(t, b.CatchUp(t.Context()))
}

func TestReplacedFaceNeverReturns(t *testing.T) {
	for _, reason := range []string{state.ReasonNotValid, state.ReasonNotEstablished} {
		b := banktest.New(t)
		forged, genuine := b.Onboard("K-1", impostor), b.Onboard("K-1", emeka)
		approveByTwo(t, b, genuine, "confirmed")
		require.True(t, passes(b, "K-1", emeka), "the customer passes after the replacement")

		b.Reopen(forged)
		b.Approve(b.Officer, forged, "confirmed")
		assert.False(t, passes(b, "K-1", impostor), "the impostor passes after one officer has approved them again")
		b.Reopen(genuine)
		assert.False(t, passes(b, "K-1", impostor), "the impostor passes while the replacement is reopened")
		b.Reject(b.Officer, genuine, reason)
		assert.False(t, passes(b, "K-1", impostor), "the impostor passes after a revocation as %s", reason)
		assert.Equal(t, state.InReview, b.Onboard("K-1", impostor).State, "the impostor's verification after %s", reason)
	}
}

func TestEarlierHolderOfAReference(t *testing.T) {
	for _, c := range []struct {
		first, second, state string
		isFinding            bool
	}{
		{"", "", state.Approved, false},
		{state.EarlierSamePerson, state.EarlierSamePerson, state.Approved, false},
		{state.EarlierMistake, state.EarlierImpostor, state.Rejected, false},
		{state.EarlierImpostor, state.EarlierImpostor, state.Rejected, true},
	} {
		b := banktest.New(t)
		forged, genuine := b.Onboard("K-1", impostor), b.Onboard("K-1", emeka)
		displace(t, b, genuine, c.first, c.second)

		assert.Equal(t, c.state, b.State(forged), "the earlier approval after %v", c)
		assert.Equal(t, c.isFinding, slices.ContainsFunc(record(t, b, genuine).Standing.Findings, isConfirmed), "a confirmed finding after %v", c)
		assert.Equal(t, "low", record(t, b, genuine).Risk, "the customer's risk after %v", c)
		assert.True(t, passes(b, "K-1", emeka), "the customer passes after %v", c)
		assert.Equal(t, state.Approved, b.Onboard("K-1", emeka).State, "the customer's next verification after %v", c)
	}
}

func TestEarlierHolderOfADocument(t *testing.T) {
	for answer, want := range map[string]string{"": state.InReview, state.EarlierSamePerson: state.Approved, state.EarlierImpostor: state.Rejected} {
		b := banktest.New(t)
		forged, genuine := b.Onboard("K-1", impostor), b.Onboard("K-2", emeka)
		displace(t, b, genuine, answer, answer)

		assert.Equal(t, want, b.State(forged), "the earlier holder after the answer %q", answer)
		assert.Equal(t, want == state.Approved, passes(b, "K-1", impostor), "the earlier holder passes after %q", answer)
		assert.Equal(t, state.Approved, b.Onboard("K-2", emeka).State, "the holder's next verification after %q", answer)
		if want == state.InReview {
			approveByTwo(t, b, forged, "confirmed")
		}
	}
}

func TestCorrectionOutlastsTheSamePassport(t *testing.T) {
	b := banktest.New(t)
	s := b.Onboard("K-1", emeka)
	b.Reopen(s)
	b.EnterIdentity(b.Officer, s, "Emeka Middle Zoltowska", emeka.Birth)
	assert.Equal(t, "Emeka Zoltowska", record(t, b, s).Name, "the name before the approval")

	b.Approve(b.Officer, s, "confirmed")
	require.Equal(t, state.Approved, b.Onboard("K-1", emeka).State, "state with the same passport")
	assert.Equal(t, "Emeka Middle Zoltowska", record(t, b, s).Name, "the name after that")
}

func TestImportedNumberUnderAnotherReference(t *testing.T) {
	b := banktest.New(t)
	b.Import(emeka.Row("K-1", emeka.Selfie()), ingrid.Row("K-2"))

	forged := b.Onboard("K-3", impostor)
	assert.Equal(t, []string{standing.ReasonImportedDocument}, forged.Reasons, "reasons with another face")
	assert.Empty(t, record(t, b, forged).Standing.Findings, "findings")
	approveByTwo(t, b, forged, "confirmed")

	second := b.Onboard("K-4", ingrid)
	assert.Equal(t, []string{standing.ReasonImportedDocument}, second.Reasons, "reasons if the file has no face")
	approveByTwo(t, b, second, "confirmed")
	assert.Equal(t, state.Approved, b.Onboard("K-4", ingrid).State, "state of the next verification")
}

func TestPortraitIsSearchedOnTheBlocklist(t *testing.T) {
	b := banktest.New(t)
	b.Block(faces.Sample{Picture: b.File(rafael.Selfie())})

	s := b.Submit(b.Create(state.KindDocument, "K-1"), impostor.Passport())
	assert.Equal(t, []string{state.ReasonSharedFinding}, s.Reasons, "reasons of a blocked portrait")
	assert.Empty(t, record(t, b, s).Standing.Findings, "findings")
	approveByTwo(t, b, s, "confirmed")
	assert.Equal(t, state.Approved, b.Submit(b.Create(state.KindDocument, "K-2"), ingrid.Passport()).State, "state of another portrait")
}

func TestAnotherCustomersSelfieFileMarksNoBystander(t *testing.T) {
	b := banktest.New(t)
	file := b.Take(emeka.Selfie())
	b.Verify("K-1", emeka.Passport(), file)

	assert.Equal(t, state.Rejected, b.Verify("K-2", ingrid.Passport(), file).State, "state of the teller's slip")
	assert.True(t, passes(b, "K-1", emeka), "the bystander passes")
	next := b.Onboard("K-1", emeka)
	assert.Equal(t, []string{standing.ReasonContact}, next.Reasons, "reasons of the bystander's next verification")
	b.Approve(b.Reviewer, next, "confirmed")
	assert.Equal(t, "low", record(t, b, next).Risk, "the bystander's risk")
}

func TestSeparationEndsWhatRestedOnTheLink(t *testing.T) {
	b := banktest.New(t)
	twin := ingrid.WithFaceOf(emeka)
	first, joined := b.Onboard("K-1", emeka), b.Onboard("K-2", twin)
	approveByTwo(t, b, joined, state.ReasonSameOnFile)
	resting := b.Onboard("K-1", twin)
	require.Equal(t, state.Approved, resting.State, "state while the records are linked")

	require.NoError(t, b.Subjects.Unlink(t.Context(), b.Officer, joined.Subject, nil))
	assert.Equal(t, state.InReview, b.State(resting), "its state after the separation")
	assert.Equal(t, "Emeka Zoltowska", record(t, b, first).Name, "the name under the first reference")
	assert.Equal(t, state.Approved, b.State(joined), "the state of the applicant who was joined")
}

func isConfirmed(f *standing.Finding) bool { return f.Confirmed }

func TestRestoreRevivesNoReplacedFace(t *testing.T) {
	for answer, wantPass := range map[string]bool{state.EarlierImpostor: false, state.EarlierSamePerson: true} {
		b := banktest.New(t)
		first := b.Onboard("K-1", impostor)
		before := b.Cluster.Backup()
		displace(t, b, b.Onboard("K-1", emeka), answer, answer)

		b.Cluster.Restore(before)
		b.Restart()
		assert.Equal(t, wantPass, passes(b, "K-1", impostor), "whether the earlier holder passes as %s", answer)
		if !wantPass {
			approveByTwo(t, b, first, "confirmed")
			assert.True(t, passes(b, "K-1", impostor), "whether two people can accept the face again")
		}
	}
}

func TestStatusIsThatOfThePersonOnRecord(t *testing.T) {
	b := banktest.New(t)
	first := b.Onboard("K-1", impostor)
	second := b.Onboard("K-1", emeka)
	assert.Equal(t, state.StatusClear, record(t, b, first).Standing.Status, "status while another face is in review")

	displace(t, b, second, "", "")
	revoke(b, second, state.ReasonNotValid)
	assert.Equal(t, state.StatusEnded, record(t, b, first).Standing.Status, "status with only the approval of a retired face")
}

func TestRejectedStrangerLeavesTheCustomersStatus(t *testing.T) {
	b := banktest.New(t)
	own := b.Submit(b.Create(state.KindDocument, "K-1"), emeka.Passport())
	before := record(t, b, own).Standing.Status

	b.Reject(b.Officer, b.Onboard("K-1", impostor), state.ReasonForged)
	assert.Equal(t, before, record(t, b, own).Standing.Status, "the status of a customer with only a document check")
}

func TestCaseOfAnImportedCustomerSaysThatTheDocumentWasTaken(t *testing.T) {
	b := banktest.New(t)
	_, rows := b.Import(emeka.Row("K-1", emeka.Selfie()))
	approveByTwo(t, b, b.Onboard("K-2", impostor), "confirmed")

	p, err := b.Standing.Of(kyctest.Bank, *rows[0].Subject)
	require.NoError(t, err)
	verdict, err := b.Reviews.Verdict(t.Context(), b.Case(&session.Session{Session: p.Sessions[0]}))
	require.NoError(t, err)
	require.Len(t, verdict.Objections, 1, "objections")
	assert.Contains(t, verdict.Objections[0].Text, "a new verification", "the way to get the document back")
}
