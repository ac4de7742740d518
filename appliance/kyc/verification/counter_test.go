package verification_test

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/capture"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// sendLink returns a session, and its customer who has opened the link.
func (c *counter) sendLink() (*session.Session, capture.Caller) {
	s, link, err := c.Capture.Create(c.t.Context(), c.teller, session.Request{Kind: state.KindIdentity, Reference: "K-1"}, 0, nil)
	require.NoError(c.t, err, "creating the link")
	token, err := c.Capture.Redeem(c.t.Context(), capture.Visit{Ticket: link.Ticket})
	require.NoError(c.t, err, "opening the link")
	customer, err := c.Capture.Authenticate(c.t.Context(), token)
	require.NoError(c.t, err, "using the token")
	return s, customer
}

func (c *counter) consent(customer capture.Caller) {
	b, err := c.Capture.Branding(kyctest.Bank, "en")
	require.NoError(c.t, err)
	require.NoError(c.t, c.Capture.Consent(c.t.Context(), customer, "en", b.Consent.Version, capture.ChannelWeb), "consenting")
}

func (c *counter) handIn(s *session.Session, h session.Handover, pictures ...banktest.Picture) error {
	for _, p := range pictures {
		h.Files = append(h.Files, session.File{Slot: p.Slot, Data: c.File(p)})
	}
	err := c.Sessions.Complete(c.t.Context(), c.teller, s.Id, h, nil)
	if c.Cluster.Session(s.Id).State == state.Submitted {
		c.Work(s)
	}
	return err
}

func (c *counter) waitingFor(who access.Caller) (ids []string) {
	found, _, err := c.Sessions.Find(c.t.Context(), who, session.Query{Waiting: true, Limit: 10})
	require.NoError(c.t, err)
	for _, s := range found {
		ids = append(ids, s.Id)
	}
	return ids
}

func TestLinkIsFinishedAtTheCounterLikeANewVerification(t *testing.T) {
	c := newCounter(t, banktest.New(t))
	c.AgreeSettings("capture: {require_challenge: true}")
	s, customer := c.sendLink()
	c.consent(customer)
	require.NoError(t, c.Capture.AskStaff(t.Context(), customer))
	assert.Equal(t, []string{s.Id}, c.waitingFor(c.teller), "what waits for the teller")

	require.NoError(t, c.handIn(s, session.Handover{Attended: true}, emeka.Passport().With("document.blurred"), emeka.Selfie()))
	assert.Equal(t, state.Collecting, c.State(s), "state after the teller's blurred picture")
	assert.True(t, c.Cluster.Session(s.Id).Ticket.TakenOver, "whether the retake is the teller's")

	require.NoError(t, c.handIn(s, session.Handover{}, emeka.Passport()))
	assert.Equal(t, state.Approved, c.State(s), "state")
	assert.Equal(t, c.teller.Client, c.Get(c.Officer, s).Decision.Assurance.VouchedBy, "voucher")
	assert.Empty(t, c.waitingFor(c.teller), "what still waits")
}

func TestTellerCannotVouchForARemoteSelfie(t *testing.T) {
	for _, version := range []uint32{8, command.Version} {
		c := newCounter(t, banktest.On(t, kyctest.NewAt(t, version)))
		s, customer := c.sendLink()
		c.consent(customer)
		require.NoError(t, c.Capture.Put(t.Context(), customer, session.Upload{Slot: state.SlotSelfie, Body: bytes.NewReader(c.File(emeka.Selfie()))}))

		kyctest.WantProblem(t, c.handIn(s, session.Handover{Attended: true}, emeka.Passport()), problem.BadValue)
		assert.Nil(t, state.EvidenceIn(c.Cluster.Session(s.Id), state.SlotFront), "the document under version %d", version)
		assert.Empty(t, c.Events(audit.LivenessAttend), "attendances under version %d", version)

		require.NoError(t, c.handIn(s, session.Handover{Attended: true}, emeka.Passport(), emeka.Selfie()))
		assert.Len(t, c.Events(audit.LivenessAttend), 1, "attendances with the teller's selfie under version %d", version)
	}
}

func TestDeclinedLinkWaitsForItsOwnBranch(t *testing.T) {
	c := newCounter(t, banktest.New(t))
	s, customer := c.sendLink()
	require.NoError(t, c.Capture.Decline(t.Context(), customer))
	require.NoError(t, c.Capture.Decline(t.Context(), customer))
	assert.Len(t, c.Events(audit.ConsentDecline), 1, "events")
	assert.Equal(t, []string{s.Id}, c.waitingFor(c.teller), "what waits")

	elsewhere := banktest.Staff("north", access.Operator)
	elsewhere.SetBranch(access.Branch{Label: "North", Own: true}, true)
	assert.Empty(t, c.waitingFor(elsewhere), "what waits for another branch")

	c.consent(customer)
	assert.Empty(t, c.waitingFor(c.teller), "what waits after a change of mind")
}
