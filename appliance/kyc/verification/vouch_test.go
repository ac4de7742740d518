package verification_test

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

const notVouched = "presence.not_vouched"

// counter is a bank with two keys that may vouch, and an app that may not.
type counter struct {
	*banktest.Bank
	t                      *testing.T
	teller, colleague, app access.Caller
}

func newCounter(t *testing.T, b *banktest.Bank) *counter {
	c := &counter{
		Bank:      b,
		t:         t,
		teller:    b.Operator,
		colleague: banktest.Staff("colleague", access.Operator),
		app:       banktest.Staff("app", access.Operator),
	}
	b.Cluster.AddVoucher(c.teller)
	b.Cluster.AddVoucher(c.colleague)
	return c
}

func (c *counter) create(by access.Caller, kind, channel string, attended bool) *session.Session {
	consent := &command.Consent{TextVersion: "1", Channel: channel, GivenAtNs: c.Cluster.Now().UnixNano()}
	s, err := c.Sessions.Create(c.t.Context(), by, session.Request{Kind: kind, Reference: "K-1", Consent: consent, Attended: attended}, nil)
	require.NoError(c.t, err, "creating the session")
	return s
}

func (c *counter) put(by access.Caller, s *session.Session, p banktest.Picture) {
	_, err := c.Sessions.Put(c.t.Context(), by, session.Upload{Session: s.Id, Slot: p.Slot, Body: bytes.NewReader(c.File(p))})
	require.NoError(c.t, err, "uploading the %s", p.Slot)
}

// verify lets each of the uploaders send a selfie in turn, and submits the session with the passport.
func (c *counter) verify(s *session.Session, uploaders ...access.Caller) *session.Session {
	for _, by := range uploaders {
		c.put(by, s, emeka.Selfie())
	}
	return c.Submit(s, emeka.Passport())
}

func TestSelfieNeedsItsUploaderToVouch(t *testing.T) {
	const identity = state.KindIdentity
	for name, test := range map[string]struct {
		play    func(*counter) *session.Session
		voucher string
	}{
		"the channel branch": {
			play: func(c *counter) *session.Session {
				return c.verify(c.create(c.teller, identity, "branch", false), c.teller)
			},
			voucher: "cli_operator",
		},
		"attended on paper": {
			play: func(c *counter) *session.Session {
				return c.verify(c.create(c.teller, identity, "paper", true), c.teller)
			},
			voucher: "cli_operator",
		},
		"a colleague who takes over and claims too": {
			play: func(c *counter) *session.Session {
				s := c.create(c.teller, identity, "branch", true)
				require.NoError(c.t, c.Sessions.Attend(c.t.Context(), c.colleague, s.Id), "claiming")
				return c.verify(s, c.teller, c.colleague)
			},
			voucher: "cli_colleague",
		},
		"no claim": {
			play: func(c *counter) *session.Session {
				return c.verify(c.create(c.teller, identity, "web", false), c.teller)
			},
		},
		"no right": {
			play: func(c *counter) *session.Session { return c.verify(c.create(c.app, identity, "branch", true), c.app) },
		},
		"the claim of a key without the right": {
			play: func(c *counter) *session.Session {
				return c.verify(c.create(c.app, identity, "branch", true), c.teller)
			},
		},
		"replaced by the app": {
			play: func(c *counter) *session.Session {
				return c.verify(c.create(c.teller, identity, "branch", true), c.teller, c.app)
			},
		},
		"a colleague who does not claim": {
			play: func(c *counter) *session.Session {
				return c.verify(c.create(c.teller, identity, "branch", true), c.colleague)
			},
		},
		"the right is taken away before the submission": {
			play: func(c *counter) *session.Session {
				s := c.create(c.teller, identity, "branch", true)
				c.put(c.teller, s, emeka.Selfie())
				c.Cluster.Do(command.Type_SET_BRANCH, kyctest.Bank, &command.SetBranch{Client: c.teller.Client, MayVouch: new(false)})
				return c.verify(s)
			},
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCounter(t, banktest.New(t))
			s := test.play(c)
			assert.Equal(t, test.voucher, s.Decision.Assurance.VouchedBy, "voucher")
			assert.Equal(t, test.voucher != "", s.State == state.Approved, "whether it is approved, with the reasons %v", s.Reasons)
			if test.voucher == "" {
				assert.Equal(t, []string{notVouched}, c.Get(c.app, s).Reasons, "reasons that an operator gets")
				assert.Equal(t, ruleset.PresencePhoto, s.Decision.Assurance.Presence, "presence")
				return
			}
			assert.Equal(t, test.voucher, c.Events(audit.DecisionMake)[0].Data["vouched_by"], "voucher in the audit log")
		})
	}
}

func TestReauthenticationNeedsAVoucherUnderAnyRules(t *testing.T) {
	c := newCounter(t, banktest.New(t))
	c.SetRules(1, "")
	c.AgreeSettings("minimum_presence: {app: photo}")
	c.Onboard("K-1", emeka)
	assert.Equal(t, state.Approved, c.Reauthenticate("K-1", emeka.Selfie()).State, "state at the counter")

	s := c.create(c.app, state.KindReauthentication, "app", true)
	c.put(c.app, s, emeka.Selfie())
	assert.Equal(t, []string{notVouched}, c.Submit(s).Reasons, "reasons of the app's photograph")
}

func TestNobodyVouchesForTheCustomersOwnSelfie(t *testing.T) {
	b := newWalletBank(t, banktest.WalletSettings+"minimum_presence: {capture_link: photo}")
	phone := b.OpenLink("K-1").Present(b.issue(b.WithPortrait(emeka.Attributes(), emeka), nil))
	upload := session.Upload{Slot: state.SlotSelfie, Body: bytes.NewReader(b.File(emeka.Selfie()))}
	require.NoError(t, b.Capture.Put(t.Context(), phone.Caller, upload), "sending the selfie")
	assert.Equal(t, []string{"presence.insufficient"}, b.Submit(phone.Session).Reasons, "reasons")
}

func TestSettingsCanRequireTheChallengeFromAVoucher(t *testing.T) {
	b := banktest.New(t)
	b.AgreeSettings("minimum_presence: {branch: challenge}")
	assert.Equal(t, []string{"presence.insufficient"}, b.Onboard("K-1", emeka).Reasons, "reasons")
}

func TestVouchingBeginsWithVersion9(t *testing.T) {
	c := newCounter(t, banktest.On(t, kyctest.NewAt(t, 8)))
	s := c.verify(c.create(c.app, state.KindIdentity, "web", false), c.app)
	assert.Equal(t, state.Approved, s.State, "state under version 8")
	assert.Equal(t, s.Decision.Score, c.Get(c.app, s).Decision.Score, "the score that an operator gets")

	c.Cluster.Finalise()
	s = c.create(c.app, state.KindReauthentication, "web", false)
	c.put(c.app, s, emeka.Selfie())
	assert.Equal(t, []string{notVouched}, c.Submit(s).Reasons, "reasons under version 9")
}
