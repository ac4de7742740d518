package standing_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/customers"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// abuse is a bank at which rafael was confirmed as an impostor under emeka's reference.
type abuse struct {
	*banktest.Bank
	victim, attempt *session.Session
	kept            *session.Session // of the impostor's record
}

func newAbuse(t *testing.T) *abuse {
	a := &abuse{Bank: banktest.New(t)}
	a.victim = a.Onboard("K-1", emeka)
	a.confirm(t)
	return a
}

func (a *abuse) confirm(t *testing.T) {
	t.Helper()
	a.attempt = a.Onboard("K-1", emeka.WithFaceOf(rafael))
	a.Reject(a.Officer, a.attempt, state.ReasonOtherPerson)
	a.findRecord(t)
}

func (a *abuse) findRecord(t *testing.T) {
	t.Helper()
	victim, err := a.Subjects.Subject(t.Context(), a.Officer, a.victim.Subject)
	require.NoError(t, err)
	require.Len(t, victim.Findings, 1, "findings under the victim's reference")
	require.NotNil(t, victim.Findings[0].KeptIn, "the impostor's record")

	own, err := a.Subjects.Subject(t.Context(), a.Officer, *victim.Findings[0].KeptIn)
	require.NoError(t, err)
	a.kept = &session.Session{Session: own.Monitoring}
}

// returns lets the impostor apply under a new reference with another passport, and counts the findings that hold him.
func (a *abuse) returns(t *testing.T) (findings int) {
	t.Helper()
	s := a.Onboard("K-2", ingrid.WithFaceOf(rafael))
	if s.State == state.Approved {
		return 0
	}

	verdict, err := a.Reviews.Verdict(t.Context(), a.Case(s))
	require.NoError(t, err)
	for _, o := range verdict.Objections {
		if o.Finding != nil && o.Finding.Confirmed {
			findings++
		}
	}
	return findings
}

// keepFiveYears sets the retention periods.
func (a *abuse) keepFiveYears(t *testing.T) *customers.Retention {
	t.Helper()
	periods := &command.Periods{Pictures: 60, Templates: 60, Results: 60}
	retention := customers.NewRetention(a.Cluster.Store)
	_, err := retention.Propose(t.Context(), a.Officer, periods)
	require.NoError(t, err)
	_, err = retention.Approve(t.Context(), a.SecondOfficer, periods, nil)
	require.NoError(t, err)
	return retention
}

func (a *abuse) passYears(t *testing.T, years int) {
	t.Helper()
	a.Cluster.Advance(time.Duration(years) * 366 * 24 * time.Hour)
	for range 80 { // retention waits for a steady clock
		a.Cluster.Advance(12 * time.Hour)
		_, err := a.Cluster.Tick(t.Context())
		require.NoError(t, err)
	}
}

func TestImpostorIsHeldOnce(t *testing.T) {
	assert.Equal(t, 1, newAbuse(t).returns(t), "findings that hold the impostor")
}

func TestImpostorOutlastsTheVictim(t *testing.T) {
	for name, arrange := range map[string]func(*testing.T) *abuse{
		"after the victim": newAbuse,
		"before the victim": func(t *testing.T) *abuse {
			a := &abuse{Bank: banktest.New(t)}
			revoke(a.Bank, a.Onboard("K-1", emeka.WithFaceOf(rafael)), state.ReasonForged)
			a.victim = a.Onboard("K-1", emeka)
			approveByTwo(t, a.Bank, a.victim, "confirmed")
			a.findRecord(t)
			return a
		},
		"with his own passport, while the victim has no face": func(t *testing.T) *abuse {
			a := &abuse{Bank: banktest.New(t)}
			a.Import(emeka.Row("K-1"))
			a.victim = a.Onboard("K-1", rafael) // it has the victim's subject
			a.Reject(a.Officer, a.victim, state.ReasonOtherPerson)
			a.findRecord(t)
			return a
		},
		"in a re-authentication": func(t *testing.T) *abuse {
			a := &abuse{Bank: banktest.New(t)}
			a.victim = a.Onboard("K-1", emeka)
			attempt := a.Reauthenticate("K-1", rafael.Selfie())
			revoke(a.Bank, attempt, state.ReasonOtherPerson)
			a.Reject(a.SecondOfficer, attempt, state.ReasonOtherPerson)
			a.findRecord(t)
			return a
		},
	} {
		t.Run(name, func(t *testing.T) {
			a := arrange(t)
			erased, _, err := a.Subjects.Erase(t.Context(), a.Officer, a.victim.Subject, "subject_request")
			require.NoError(t, err)
			assert.False(t, erased.LostFinding, "whether the erasure warns of a lost finding")

			for file, text := range a.DataCopy(a.kept) {
				assert.NotContains(t, text, emeka.Surname, "%s of the impostor's record", file)
				assert.NotContains(t, text, "K-1", "%s of the impostor's record", file)
			}
			assert.NotNil(t, state.EvidenceIn(a.Cluster.Session(a.kept.Id), state.SlotSelfie), "the impostor's selfie")
			assert.Equal(t, 1, a.returns(t), "findings that hold the impostor")
			assert.Equal(t, state.Approved, a.Onboard("K-1", emeka).State, "state of the victim as a new customer")
		})
	}
}

func TestOwnFraudIsErasedWithThePerson(t *testing.T) {
	older := rafael
	older.Birth = emeka.Birth

	for name, commit := range map[string]func(*banktest.Bank) *session.Session{
		"a revoked approval": func(b *banktest.Bank) *session.Session {
			own := b.Onboard("K-1", rafael)
			revoke(b, own, state.ReasonForged)
			return own
		},
		"another date of birth than the file's": func(b *banktest.Bank) *session.Session {
			b.Import(rafael.Row("K-1"))
			own := b.Onboard("K-1", older)
			b.Reject(b.Officer, own, state.ReasonForged)
			return own
		},
	} {
		a := &abuse{Bank: banktest.New(t)}
		require.NoError(t, a.Erase(commit(a.Bank)))
		assert.Zero(t, a.returns(t), "findings after the erasure of %s", name)
	}
}

func TestImpostorsRecordEndsWithTheFinding(t *testing.T) {
	for name, end := range map[string]func(*testing.T, *abuse){
		"dismissal": func(t *testing.T, a *abuse) {
			kyctest.WantProblem(t, tryDismiss(t, a.Bank, a.Officer, a.kept.Id), problem.NotFound)
			dismissByTwo(t, a.Bank, a.attempt.Id)
		},
		"appeal": func(t *testing.T, a *abuse) {
			revoke(a.Bank, a.attempt, state.ReasonNotValid)
			a.Reject(a.SecondOfficer, a.attempt, state.ReasonNotValid)
		},
		"the impostor's erasure": func(t *testing.T, a *abuse) { require.NoError(t, a.Erase(a.kept)) },
		"the impostor's retention": func(t *testing.T, a *abuse) {
			_, err := a.keepFiveYears(t).SetRelationship(t.Context(), a.Officer, a.victim.Subject, state.RelationshipActive, time.Time{})
			require.NoError(t, err)
			a.passYears(t, 5)
		},
	} {
		t.Run(name, func(t *testing.T) {
			a := newAbuse(t)
			end(t, a)
			assert.Equal(t, state.Erased, a.Cluster.Session(a.kept.Id).State, "state of the impostor's record")
			assert.Equal(t, state.Approved, a.State(a.victim), "state of the victim")
			assert.Zero(t, a.returns(t), "findings that hold the face")
		})
	}
}

func TestImpostorsFindingIsDismissedAfterTheVictimsErasure(t *testing.T) {
	a := newAbuse(t)
	require.NoError(t, a.Erase(a.victim))
	dismissByTwo(t, a.Bank, a.kept.Id)
	assert.Zero(t, a.returns(t), "findings that hold the face")
}

func TestVictimsHoldCoversTheImpostor(t *testing.T) {
	a := newAbuse(t)
	retention := a.keepFiveYears(t)
	_, err := retention.PlaceHold(t.Context(), a.Officer, a.victim.Subject, "court order", time.Time{})
	require.NoError(t, err)

	kyctest.WantProblem(t, a.Erase(a.kept), problem.OnHold)
	a.passYears(t, 6)
	assert.Len(t, a.Cluster.Session(a.kept.Id).Evidence, 1, "the impostor's pictures under the hold")

	_, err = retention.LiftHold(t.Context(), a.Officer, a.victim.Subject)
	require.NoError(t, err)
	a.passYears(t, 0)
	assert.Equal(t, state.Erased, a.Cluster.Session(a.kept.Id).State, "state of the impostor's record after the hold")
}

func TestRestoreKeepsTheImpostor(t *testing.T) {
	restore := func(t *testing.T, a *abuse, to kyctest.Backup) {
		a.Cluster.Restore(to)
		a.Restart()
		require.NoError(t, a.CatchUp(t.Context()))
		assert.Equal(t, 1, a.returns(t), "findings that hold the impostor")
	}

	t.Run("whose victim was erased later", func(t *testing.T) {
		a := &abuse{Bank: banktest.New(t)}
		a.victim = a.Onboard("K-1", emeka)
		before := a.Cluster.Backup()
		a.confirm(t)
		require.NoError(t, a.Erase(a.victim))
		restore(t, a, before)
	})
	t.Run("whose finding was dismissed later", func(t *testing.T) {
		a := newAbuse(t)
		before := a.Cluster.Backup()
		dismissByTwo(t, a.Bank, a.attempt.Id)
		restore(t, a, before)
		a.findRecord(t)
	})
}

func TestLookAlikeIsForgottenWithEitherPerson(t *testing.T) {
	b := banktest.New(t)
	first := b.Onboard("K-1", emeka)
	twin := b.Onboard("K-2", rafael.WithFaceOf(emeka))
	b.Approve(b.Officer, twin, state.ReasonOtherOnFile)
	lookAlikes := func() []string {
		p, err := b.Standing.Of(twin.Tenant, twin.Subject)
		require.NoError(t, err)
		return p.Record.Entry(twin.Id).GetLookAlikes()
	}

	require.Equal(t, []string{first.Subject}, lookAlikes(), "look-alikes of the twin")
	require.NoError(t, b.Erase(first))
	assert.Empty(t, lookAlikes(), "look-alikes after the other's erasure")
}

func TestHoldKeepsTheRecordOfADismissedFinding(t *testing.T) {
	a := newAbuse(t)
	_, err := customers.NewRetention(a.Cluster.Store).PlaceHold(t.Context(), a.Officer, a.attempt.Id, "court order", time.Time{})
	require.NoError(t, err)

	dismissByTwo(t, a.Bank, a.attempt.Id)
	kyctest.WantProblem(t, a.Erase(a.kept), problem.OnHold)
	assert.Zero(t, a.returns(t), "findings that hold the face")
}

func TestVictimAndImpostorAreNotEachOthersRecords(t *testing.T) {
	a := newAbuse(t)
	for _, s := range []*session.Session{a.victim, a.kept} {
		others, _ := a.Subjects.OtherRecords(t.Context(), a.Officer, s.Subject)
		assert.Empty(t, others, "records to erase together with %s", s.Id)
	}
}

func TestWhoeverTakesOverARetakeGetsARecord(t *testing.T) {
	b := banktest.New(t)
	b.ActivateList(banktest.Entry("p-1", emeka, "pep"))
	a := &abuse{Bank: b, victim: b.Onboard("K-1", emeka)}
	retakeSelfie(t, b, a.victim, rafael)
	b.Judge(b.Officer, a.victim, "p-1", "false_positive")
	b.Reject(b.Officer, a.victim, state.ReasonOtherPerson)

	assert.Equal(t, 1, a.returns(t), "findings that hold the second face under another reference")
}

func TestRetakeWithTheHoldersSelfieGivesThemNoRecord(t *testing.T) {
	b := banktest.New(t)
	s := b.Verify("K-1", emeka.Passport(), rafael.Selfie())
	if s.State == state.Rejected {
		b.Reopen(s)
	}
	retakeSelfie(t, b, s, emeka)
	b.Reject(b.Officer, s, state.ReasonOtherPerson)

	got, err := b.Subjects.Subject(t.Context(), b.Officer, s.Subject)
	require.NoError(t, err)
	require.Len(t, got.Findings, 1, "findings")
	assert.Nil(t, got.Findings[0].KeptIn, "a record with the face of the passport's holder, which may be a replay")
}

func retakeSelfie(t *testing.T, b *banktest.Bank, s *session.Session, p banktest.Person) {
	t.Helper()
	_, err := b.Reviews.RequestRetake(t.Context(), b.Officer, b.Claim(b.Officer, s), map[string]string{state.SlotSelfie: ""}, "", nil)
	require.NoError(t, err, "asking for a selfie")
	b.Submit(s, p.Selfie())
}
