package standing_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/state"
)

const listedID = "entry-4711"

// storedEntries returns the rows of a session's person that name a list entry, as text.
func storedEntries(t *testing.T, b *banktest.Bank, s *session.Session) (text string) {
	t.Helper()
	require.NoError(t, b.Cluster.Store.State.View(func(v *state.View) error {
		history, err := v.ScreeningHistory(kyctest.Bank, s.Subject)
		require.NoError(t, err, "reading the history")
		raised, err := v.RaisedHits(kyctest.Bank, s.Id)
		require.NoError(t, err, "reading the raised hits")
		judged, err := v.Judgements(kyctest.Bank, s.Subject)
		require.NotEmpty(t, history, "history")
		text = fmt.Sprint(history, raised)
		for _, j := range judged {
			text += j.Entry
		}
		return err
	}))
	return text
}

func TestRowsHaveNoEntryID(t *testing.T) {
	b := banktest.New(t)
	s := b.Onboard("K-1", emeka)
	b.ActivateList(banktest.Entry(listedID, emeka, "sanctions"))
	b.Judge(b.Officer, s, listedID, screening.Same)
	assert.NotContains(t, storedEntries(t, b, s), listedID, "rows")

	history, err := b.Screening.History(kyctest.Bank, s.Subject)
	require.NoError(t, err, "reading the history")
	for _, e := range history {
		assert.Equal(t, listedID, e.Entry, "entry of the event %s", e.Kind)
	}

	person, err := b.Standing.Of(kyctest.Bank, s.Subject)
	require.NoError(t, err, "reading the standing")
	findings, err := b.Subjects.FindingsOf(person)
	require.NoError(t, err, "describing the findings")
	require.Len(t, findings, 1, "findings")
	assert.Contains(t, findings[0].Text, listedID, "text of the finding")
}

func TestEntryIDsOfVersion8StillCount(t *testing.T) {
	b := banktest.On(t, kyctest.NewAt(t, 8))
	b.ActivateList(banktest.Entry(listedID, emeka, "pep"))
	earlier := b.Verify("K-1", emeka.Passport(), emeka.Selfie())
	require.Contains(t, storedEntries(t, b, earlier), listedID, "rows of version 8")
	b.Cluster.Finalise()

	b.Judge(b.Officer, earlier, listedID, screening.Same)
	held, _, err := b.Screening.Clearance(t.Context(), kyctest.Bank, earlier.Subject, "")
	require.NoError(t, err, "reading the clearance")
	assert.Empty(t, held.OpenIn, "the session with an open alert, after the judgement")

	namesake := emeka.WithFaceOf(ingrid)
	namesake.Number = "N7654321"
	later := b.Verify("K-2", namesake.Passport(), namesake.Selfie())
	b.Judge(b.Officer, later, listedID, screening.Other)
	assert.NotContains(t, storedEntries(t, b, later), listedID, "rows of version 9")

	b.Approve(b.Officer, later, "same_person")
	require.Equal(t, state.InReview, b.State(later), "state after one approval, although another customer is a true match of the entry")
	b.Approve(b.SecondOfficer, later, "same_person")
	assert.Equal(t, state.Approved, b.State(later), "state after two")
	assert.Equal(t, state.Approved, b.Reauthenticate("K-2", namesake.Selfie()).State, "re-authentication")
}
