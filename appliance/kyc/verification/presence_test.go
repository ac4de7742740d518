package verification_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/appliance/kyc/standing"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

func attackOn(p banktest.Person) banktest.Picture { return p.Selfie().With(measurement.Replayed) }

func putAll(t *testing.T, b *banktest.Bank, s *session.Session, pictures ...banktest.Picture) {
	t.Helper()
	for _, p := range pictures {
		require.NoError(t, b.Put(s, p), "uploading the %s", p.Slot)
	}
}

func TestAttackAndDoubtGetTheSameAdvice(t *testing.T) {
	b := banktest.New(t)
	want := []session.Retake{{Slot: state.SlotSelfie, Code: ruleset.ReasonDoubtful, TriesLeft: 2}}
	for _, fault := range []string{ruleset.ReasonDoubtful, measurement.Replayed} {
		s := b.Create(state.KindIdentity, "")
		putAll(t, b, s, emeka.Passport(), emeka.Selfie().With(fault))
		assert.Equal(t, want, b.Get(b.Operator, s).Wanted, "advice for %s", fault)
	}
}

func TestReplacedDoubtLeavesNothing(t *testing.T) {
	b := banktest.New(t)
	s := b.Create(state.KindIdentity, "K-1")
	putAll(t, b, s, emeka.Passport(), emeka.Selfie().With(ruleset.ReasonDoubtful))

	s = b.Submit(s, emeka.Selfie())
	assert.Equal(t, state.Approved, s.State, "state")
	assert.Empty(t, records.SetAsideEvidence(s.Session), "pictures that are set aside")
}

func TestAttackOutlivesItsRetake(t *testing.T) {
	for name, next := range map[string][]banktest.Picture{
		"a good selfie":            {emeka.Selfie()},
		"a doubt and a good one":   {emeka.Selfie().With(ruleset.ReasonDoubtful), emeka.Selfie()},
		"a blurred last try":       {emeka.Selfie().With("selfie.blurred"), emeka.Selfie().With("selfie.blurred")},
		"a poor document as well":  {emeka.Passport().With("document.blurred"), emeka.Selfie()},
		"submitting it regardless": nil,
	} {
		t.Run(name, func(t *testing.T) {
			b := banktest.New(t)
			s := b.Create(state.KindIdentity, "K-1")
			putAll(t, b, s, emeka.Passport(), attackOn(emeka))

			s = b.Submit(s, next...)
			require.Equal(t, state.InReview, s.State, "state")
			assert.Contains(t, b.Verify("K-1", emeka.Passport(), emeka.Selfie()).Reasons, state.ReasonSharedFinding, "reasons of a new session")
		})
	}
}

func TestReviewerSeesAndEndsAReplacedAttack(t *testing.T) {
	b := banktest.New(t)
	s := b.Create(state.KindIdentity, "K-1")
	putAll(t, b, s, emeka.Passport(), attackOn(emeka))
	s = b.Submit(s, emeka.Selfie())
	require.Equal(t, []string{"liveness.attack"}, s.Reasons, "reasons")
	require.Len(t, b.Case(s).Replaced, 1, "replaced pictures")

	b.Approve(b.Reviewer, s, "same_person")
	assert.Equal(t, state.Approved, b.Reauthenticate("K-1", emeka.Selfie()).State, "re-authentication after the approval")
	assert.NotContains(t, b.DataCopy(s), s.Id+"/selfie-replaced-1.jpeg", "the data copy, because nobody knows whose face that was")
}

// A busy node does not check on arrival, and neither does one whose client takes no retakes.
func TestUnseenSelfieIsJudgedLater(t *testing.T) {
	for fault, want := range map[string]string{measurement.Replayed: state.InReview, "selfie.blurred": state.Approved} {
		b := banktest.New(t)
		s, err := b.Sessions.Create(t.Context(), b.Operator, session.Request{Kind: state.KindIdentity, Consent: b.Create(state.KindIdentity, "").Consent}, nil)
		require.NoError(t, err, "creating a session without retakes")
		assert.Equal(t, want, b.Submit(s, emeka.Passport(), emeka.Selfie().With(fault), emeka.Selfie()).State, "state after %s", fault)
	}
}

func TestAbandonedAttackIsDecided(t *testing.T) {
	for _, kind := range []string{state.KindIdentity, state.KindReauthentication} {
		b := banktest.New(t)
		b.Onboard("K-1", emeka)
		doubted, attacked := b.Create(kind, "K-1"), b.Create(kind, "K-1")
		putAll(t, b, doubted, emeka.Selfie().With(ruleset.ReasonDoubtful))
		putAll(t, b, attacked, attackOn(emeka))

		assert.Equal(t, state.InReview, b.Abandon(attacked).State, "%s: state after an attack", kind)
		assert.Equal(t, state.Expired, b.State(doubted), "%s: state after a doubt", kind)
		assert.Equal(t, state.Approved, b.Reauthenticate("K-1", emeka.Selfie()).State, "%s: the victim's re-authentication", kind)
	}
}

func TestVictimOfAReplacedAttackReauthenticates(t *testing.T) {
	for _, kind := range []string{state.KindIdentity, state.KindReauthentication} {
		for name, last := range map[string]banktest.Person{"a better replay": emeka, "the attacker's face": ingrid} {
			b := banktest.New(t)
			b.Onboard("K-1", emeka)
			s := b.Create(kind, "K-1")
			if kind == state.KindIdentity {
				putAll(t, b, s, emeka.Passport())
			}
			putAll(t, b, s, attackOn(emeka))
			s = b.Submit(s, last.Selfie())

			finding, err := state.Read(b.Cluster.Store.State, func(v *state.View) (*command.Finding, error) { return v.Finding(s.Session) })
			require.NoError(t, err, "reading the finding")
			assert.NotNil(t, finding, "%s, %s: finding", kind, name)
			assert.Equal(t, state.Approved, b.Reauthenticate("K-1", emeka.Selfie()).State, "%s, %s: the victim's re-authentication", kind, name)
			if kind == state.KindIdentity && name == "the attacker's face" {
				assert.Equal(t, state.InReview, b.Verify("K-2", ingrid.Passport(), ingrid.Selfie()).State, "state of the attacker's own application")
			}
		}
	}
}

func TestAdviceUsesAnAttempt(t *testing.T) {
	b := banktest.New(t)
	subject := b.Onboard("K-1", emeka).Subject
	advised := 0
	for range state.DefaultMaxReauthentications + 1 {
		s := b.Create(state.KindReauthentication, "K-1")
		putAll(t, b, s, emeka.Selfie().With(ruleset.ReasonDoubtful))
		advised += len(b.Get(b.Operator, s).Wanted)
	}
	assert.Equal(t, state.DefaultMaxReauthentications-1, advised, "selfies that got advice")

	used, err := state.Read(b.Cluster.Store.State, func(v *state.View) (uint32, error) { return v.Reauthentications(kyctest.Bank, subject) })
	require.NoError(t, err, "reading the attempts")
	assert.EqualValues(t, advised, used, "attempts used")
	assert.Equal(t, state.Approved, b.Reauthenticate("K-1", emeka.Selfie()).State, "state of the last attempt")
}

func TestNewSessionDoesNotForgetAnOpenAttack(t *testing.T) {
	b := banktest.New(t)
	putAll(t, b, b.Create(state.KindIdentity, "K-1"), emeka.Passport(), attackOn(emeka))

	next := b.Verify("K-1", emeka.Passport(), emeka.Selfie())
	assert.Equal(t, []string{standing.ReasonOpenAttack}, next.Reasons, "reasons of a new session")
}

func TestOpenAttackDoesNotStopItsVictim(t *testing.T) {
	b := banktest.New(t)
	require.Equal(t, state.Approved, b.Verify("K-1", emeka.Passport(), emeka.Selfie()).State, "the onboarding")
	s := b.Create(state.KindIdentity, "K-1")
	putAll(t, b, s, emeka.Passport(), attackOn(emeka))
	assert.Equal(t, state.Approved, b.Reauthenticate("K-1", emeka.Selfie()).State, "re-authentication while the session is open")

	require.Equal(t, state.InReview, b.Submit(s, emeka.Selfie()).State, "the attack, followed by a better replay")
	assert.Equal(t, state.Approved, b.Reauthenticate("K-1", emeka.Selfie()).State, "re-authentication while the finding is open")
}

func TestAttackDoesNotShieldTheFaceThatFollows(t *testing.T) {
	b := banktest.New(t)
	s := b.Create(state.KindIdentity, "K-1")
	putAll(t, b, s, emeka.Passport(), attackOn(emeka))
	s = b.Submit(s, emeka.Selfie())

	assert.True(t, state.ShowsPresenter(s.Session, nil), "whether the finding is attached to the face of the live selfie")
}

func TestFraudAfterAnAttackReachesTheCustomer(t *testing.T) {
	for name, c := range map[string]struct {
		reference, fault, reason string
		want                     string
	}{
		"under another reference":  {"K-2", "", "several_identities", state.InReview},
		"under their own":          {"K-1", "", state.ReasonForged, state.InReview},
		"with a doubtful selfie":   {"K-2", ruleset.ReasonDoubtful, state.ReasonForged, state.InReview},
		"rejected as a replay":     {"K-2", "", state.ReasonNotLive, state.Approved},
		"rejected as another face": {"K-2", "", state.ReasonOtherPerson, state.Approved},
		"with a second attack":     {"K-2", measurement.Replayed, state.ReasonForged, state.Approved},
	} {
		b := banktest.New(t)
		own := b.Onboard("K-1", emeka)
		s := b.Create(state.KindIdentity, c.reference)
		putAll(t, b, s, ingrid.WithFaceOf(emeka).Passport(), attackOn(emeka))
		s = b.Submit(s, emeka.Selfie().With(c.fault))
		require.Equal(t, state.InReview, s.State, "%s: state of the session with the attack", name)
		require.Equal(t, state.Approved, b.Reauthenticate("K-1", emeka.Selfie()).State, "%s: re-authentication before the rejection", name)

		b.Reject(b.Officer, s, c.reason)
		assert.Equal(t, c.want, b.State(own), "%s: state of the customer", name)
	}
}
