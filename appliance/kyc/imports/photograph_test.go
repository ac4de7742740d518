package imports_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/kyc/customers"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/review"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/state"
)

// swap imports two customers with each other's photographs, and lets both return.
func (b bank) swap() (of string, returned []*session.Session) {
	of, _ = b.Import(emeka.Row("K-1", ingrid.Selfie()), ingrid.Row("K-2", emeka.Selfie()))
	for i, p := range []banktest.Person{emeka, ingrid} {
		s := b.Verify([]string{"K-1", "K-2"}[i], p.Passport(), p.Selfie())
		require.Equal(b.t, state.InReview, s.State, "a customer who returns to a wrong photograph")
		returned = append(returned, s)
	}
	return of, returned
}

func TestCorrectedPhotographEndsItsSuspicions(t *testing.T) {
	right := []banktest.Row{emeka.Row("K-1", emeka.Selfie()), ingrid.Row("K-2", ingrid.Selfie())}
	for name, correct := range map[string]func(bank, string){
		"a corrected file":   func(b bank, _ string) { b.Import(right...) },
		"in the other order": func(b bank, _ string) { b.Import(right[1], right[0]) },
		"an undo":            func(b bank, of string) { b.UndoImport(of) },
		"both":               func(b bank, of string) { b.UndoImport(of); b.Import(right...) },
	} {
		t.Run(name, func(t *testing.T) {
			b := newBank(t)
			of, returned := b.swap()
			correct(b, of)
			require.NoError(t, b.CatchUp(t.Context()), "following up")
			for _, s := range returned {
				r := b.record(s.Subject)
				assert.Empty(t, r.Standing.Findings, "the findings of %s", r.Name)
				assert.Equal(t, "low", r.Risk, "the risk of %s", r.Name)
				b.Approve(b.Reviewer, s, "confirmed")
				assert.Equal(t, customers.Verified, b.record(s.Subject).Status, "the status of %s after one approval", r.Name)
			}
		})
	}
}

func TestNewPhotographKeepsAnImpostorsSuspicion(t *testing.T) {
	b := newBank(t)
	b.importOne(emeka.Row("K-1", emeka.Selfie()))
	forger := emeka.WithFaceOf(rafael)
	s := b.Verify("K-1", forger.Passport(), forger.Selfie())
	got := b.importOne(emeka.Row("K-1", emeka.Selfie()))
	require.Contains(t, got.Notes, "the pictures replace those of an earlier import", "the notes of the second import")
	assert.Len(t, b.record(s.Subject).Standing.Findings, 1, "the findings after another photograph of the same person")
}

func TestTwoVotesCorrectAPhotograph(t *testing.T) {
	b := newBank(t)
	b.importOne(emeka.Row("K-1", ingrid.Selfie()))
	s := b.Verify("K-1", emeka.Passport(), emeka.Selfie())
	shown := b.Verify("K-2", ingrid.Passport(), ingrid.Selfie())
	require.NotEmpty(t, b.record(shown.Subject).Standing.Findings, "the findings of the person whom the photograph shows")
	verdict, err := b.Standing.AssessCase(t.Context(), kyctest.Bank, []string{s.Id}, "")
	require.NoError(t, err, "assessing the case")
	assert.True(t, verdict.Objections[0].OfPhotograph, "want the photograph as the first objection; got %q", verdict.Objections[0].Text)

	for _, by := range []access.Caller{b.Officer, b.SecondOfficer} {
		vote := review.Decision{Outcome: state.Approved, Reason: "confirmed", EarlierHolder: state.EarlierMistake}
		_, err := b.Reviews.Decide(t.Context(), by, b.Claim(by, s), vote, nil)
		require.NoError(t, err, "the vote of %s", by.Client)
	}
	require.NoError(t, b.CatchUp(t.Context()), "following up")
	assert.True(t, b.passes("K-1", emeka), "whether the customer re-authenticates")
	assert.Empty(t, b.record(shown.Subject).Standing.Findings, "the findings of the other person after the correction")
}

func TestCorrectionNamesWhatTheWrongFaceHasPassed(t *testing.T) {
	b := newBank(t)
	b.AllowImportedFaces()
	b.importOne(emeka.Row("K-1", rafael.Selfie()))
	s := b.Reauthenticate("K-1", rafael.Selfie())
	got := b.importOne(emeka.Row("K-1", emeka.Selfie()))
	require.NotNil(t, got.Problem, "the warning of the corrected row")
	assert.Contains(t, *got.Problem, s.Id, "the warning of the corrected row")
	assert.Nil(t, b.importOne(emeka.Row("K-1", emeka.Selfie())).Problem, "the warning for a newer photograph of the same person")
}
