package standing_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// married is Emeka with a passport in a name that resembles none of hers.
var married = banktest.Person{Face: emeka.Face, GivenNames: "BRUNHILDE", Surname: "OKONKWO", Birth: emeka.Birth, Number: "M4418870Q"}

// rename has one person accept the married name under K-1.
func rename(b *banktest.Bank) *session.Session {
	s := b.Onboard("K-1", married)
	b.Approve(b.Officer, s, "confirmed")
	return s
}

// typeMarriedName has one person type and accept the married name in an approved session.
func typeMarriedName(b *banktest.Bank, s *session.Session) {
	b.Reopen(s)
	b.EnterIdentity(b.Officer, s, married.Name(), married.Birth)
	b.Approve(b.Officer, s, "confirmed")
}

// detachCorrection corrects the name in a new session, lets Emeka return with her passport, and detaches that session.
func detachCorrection(t *testing.T, b *banktest.Bank) {
	t.Helper()
	corrected := b.Onboard("K-1", emeka)
	typeMarriedName(b, corrected)
	b.Onboard("K-1", emeka)

	_, err := b.Subjects.Detach(t.Context(), b.Officer, corrected.Id, state.StepPropose, nil)
	require.NoError(t, err)
	_, err = b.Subjects.Detach(t.Context(), b.SecondOfficer, corrected.Id, state.StepApprove, nil)
	require.NoError(t, err)
	require.Equal(t, "Emeka Zoltowska", record(t, b, corrected).Name, "the name on the record")
}

func endMonitoring(t *testing.T, b *banktest.Bank, subject string) {
	t.Helper()
	_, err := b.Batch.End(t.Context(), b.Officer, subject)
	require.NoError(t, err, "ending the monitoring")
}

// alertedEntries lists three people, and returns the entries on which the person of a subject then has an alert.
func alertedEntries(t *testing.T, b *banktest.Bank, subject string) (entries []string) {
	t.Helper()
	b.ActivateList(banktest.Entry("emeka", emeka, "sanctions"), banktest.Entry("married", married, "sanctions"), banktest.Entry("rafael", rafael, "sanctions"))
	alerts, err := state.Read(b.Cluster.Store.State, func(v *state.View) (state.Alerts, error) { return v.Alerts(kyctest.Bank, subject) })
	require.NoError(t, err)
	for _, a := range alerts.Standing {
		id, err := b.Screening.EntryID(kyctest.Bank, subject, a.Entry)
		require.NoError(t, err)
		entries = append(entries, id)
	}
	return entries
}

func TestRecordDecidesWhoIsRescreened(t *testing.T) {
	for name, c := range map[string]struct {
		play func(t *testing.T, b *banktest.Bank, first *session.Session) // after Emeka's approval under K-1
		want []string
	}{
		"earlier name": {func(_ *testing.T, b *banktest.Bank, _ *session.Session) {
			rename(b)
		}, []string{"emeka", "married"}},

		"corrected name": {func(_ *testing.T, b *banktest.Bank, first *session.Session) {
			typeMarriedName(b, first)
		}, []string{"emeka", "married"}},

		"detached correction": {func(t *testing.T, b *banktest.Bank, _ *session.Session) {
			detachCorrection(t, b)
		}, []string{"emeka"}},

		"name that one person has revoked": {func(_ *testing.T, b *banktest.Bank, _ *session.Session) {
			revoke(b, rename(b), state.ReasonNotEstablished)
		}, []string{"emeka", "married"}},

		"stranger's attempt": {func(t *testing.T, b *banktest.Bank, first *session.Session) {
			b.Reject(b.Officer, b.Onboard("K-1", rafael), "withdrawn")
			setActive(t, b, first)
		}, []string{"emeka"}},

		"stranger's attempt while the customer's passport is not valid": {func(t *testing.T, b *banktest.Bank, first *session.Session) {
			b.Reject(b.Officer, b.Onboard("K-1", rafael), "withdrawn")
			revoke(b, first, state.ReasonNotValid)
			setActive(t, b, first)
		}, []string{"emeka"}},

		"holder who was replaced without an answer": {func(t *testing.T, b *banktest.Bank, _ *session.Session) {
			displace(t, b, b.Onboard("K-1", rafael), "", "")
		}, []string{"emeka", "rafael"}},

		"holder whom two people call a mistake": {func(t *testing.T, b *banktest.Bank, _ *session.Session) {
			displace(t, b, b.Onboard("K-1", rafael), state.EarlierMistake, state.EarlierMistake)
		}, []string{"rafael"}},

		"such a holder after the customer's passport has expired": {func(t *testing.T, b *banktest.Bank, _ *session.Session) {
			customer := b.Onboard("K-1", rafael)
			displace(t, b, customer, state.EarlierMistake, state.EarlierMistake)
			revoke(b, customer, state.ReasonNotValid)
		}, []string{"rafael"}},

		"such a holder under a linked reference": {func(t *testing.T, b *banktest.Bank, _ *session.Session) {
			approveByTwo(t, b, b.Onboard("K-2", ingrid.WithFaceOf(emeka)), state.ReasonSameOnFile)
			displace(t, b, b.Onboard("K-2", rafael), state.EarlierMistake, state.EarlierMistake)
		}, []string{"rafael"}},

		"revoked name under a linked reference": {func(t *testing.T, b *banktest.Bank, _ *session.Session) {
			joined := b.Onboard("K-2", married)
			b.Approve(b.Officer, joined, state.ReasonSameOnFile)
			revoke(b, joined, state.ReasonNotEstablished)
		}, []string{"emeka", "married"}},

		"file whose monitoring has ended": {func(t *testing.T, b *banktest.Bank, first *session.Session) {
			b.Import(married.Row("K-1"))
			endMonitoring(t, b, first.Subject)
		}, []string{"emeka", "married"}},
	} {
		t.Run(name, func(t *testing.T) {
			b := banktest.New(t)
			first := b.Onboard("K-1", emeka)
			c.play(t, b, first)
			assert.ElementsMatch(t, c.want, alertedEntries(t, b, first.Subject), "entries with an alert")
		})
	}
}

func TestRenamedRowIsRescreenedUntilItsMonitoringEnds(t *testing.T) {
	for hasEnded, want := range map[bool][]string{false: {"emeka", "married"}, true: nil} {
		b := banktest.New(t)
		b.Import(emeka.Row("K-1"))
		_, rows := b.Import(married.Row("K-1"))
		if hasEnded {
			endMonitoring(t, b, *rows[0].Subject)
		}
		assert.ElementsMatch(t, want, alertedEntries(t, b, *rows[0].Subject), "entries with an alert if the end is %t", hasEnded)
	}
}

func setActive(t *testing.T, b *banktest.Bank, s *session.Session) {
	t.Helper()
	p := &command.SetRelationship{Subject: s.Subject, Relationship: state.RelationshipActive, SinceNs: b.Cluster.Now().UnixNano()}
	b.Cluster.Do(command.Type_SET_RELATIONSHIP, kyctest.Bank, p)
}

func TestNameOnAnImportedScanIsScreened(t *testing.T) {
	b := banktest.New(t)
	_, rows := b.Import(emeka.Row("K-1", married.Passport()))
	assert.ElementsMatch(t, []string{"emeka", "married"}, alertedEntries(t, b, *rows[0].Subject), "entries with an alert")
}
