package standing_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/state"
)

// persist sends the same pictures until the retakes are used up.
func persist(b *banktest.Bank, reference string, pictures ...banktest.Picture) *session.Session {
	s := b.Submit(b.Create(state.KindIdentity, reference), pictures...)
	for s.State == state.Collecting {
		s = b.Submit(s, pictures...)
	}
	return s
}

func TestTrueMatchFollowsASelfieOfUnprovenLiveness(t *testing.T) {
	for _, fault := range []string{"liveness.doubtful", "liveness.not_assessed"} {
		b := banktest.New(t)
		b.ActivateList(banktest.Entry("s-1", emeka, "sanctions"))
		listed := persist(b, "K-1", emeka.Passport(), emeka.Selfie().With(fault))
		b.Judge(b.Officer, listed, "s-1", "true_match")
		b.Reject(b.Officer, listed, state.ReasonListed)
		assert.Contains(t, b.Onboard("K-2", ingrid.WithFaceOf(emeka)).Reasons, state.ReasonSameFace, "reasons under a new name, after %s", fault)
	}
}

func TestFraudFollowsASelfieOfUnprovenLiveness(t *testing.T) {
	for reason, passport := range map[string]banktest.Picture{
		state.ReasonForged:      emeka.Passport().With(measurement.OtherGhost),
		state.ReasonOtherPerson: rafael.Passport(),
	} {
		b := banktest.New(t)
		s := persist(b, "K-1", passport, emeka.Selfie().With("liveness.doubtful"))
		if s.State == state.InReview {
			b.Reject(b.Officer, s, reason)
		}
		assert.Contains(t, b.Onboard("K-2", ingrid.WithFaceOf(emeka)).Reasons, state.ReasonSharedFinding, "reasons under a new name, after %s", reason)
	}
}

func TestReplayOfUnprovenLivenessSparesTheVictim(t *testing.T) {
	for _, reason := range []string{state.ReasonNotLive, state.ReasonOtherPerson} {
		b := banktest.New(t)
		victim := b.Onboard("K-1", emeka)
		replay := persist(b, "K-2", ingrid.WithFaceOf(emeka).Passport().With(measurement.OtherGhost), emeka.Selfie().With("liveness.doubtful"))
		require.Equal(t, state.InReview, replay.State, "state of the replay")
		assert.Equal(t, state.Approved, b.Reauthenticate("K-1", emeka.Selfie()).State, "the victim's re-authentication while the case is open")
		b.Reject(b.Officer, replay, reason)
		assert.Equal(t, state.Approved, b.State(victim), "the victim's approval after %s", reason)
		assert.Equal(t, state.Approved, b.Reauthenticate("K-1", emeka.Selfie()).State, "the victim's re-authentication after %s", reason)
	}
}
