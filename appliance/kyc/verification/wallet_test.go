package verification_test

import (
	"encoding/base64"
	"fmt"
	"net/url"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/capture"
	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/appliance/kyc/trust"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/engine/wallet"
	"gatehouse/engine/wallet/testwallet"
	"gatehouse/store/state"
)

const (
	walletAlone = "wallet: {without_selfie: true, attributes: [family_name, given_name, birthdate, personal_administrative_number, nationalities, address]}\n"
	statusURI   = "https://issuer.example/status/1"
)

// walletBank is a bank that accepts the wallets of one issuer.
type walletBank struct {
	*banktest.Bank
	t      *testing.T
	issuer *testwallet.Issuer
}

func newWalletBank(t *testing.T, settings string) *walletBank {
	b := &walletBank{Bank: banktest.New(t), t: t}
	b.issuer = b.TrustWalletIssuer("NL")
	b.AgreeSettings(settings)
	return b
}

func (b *walletBank) issue(attributes, visible map[string]any) *testwallet.Credential {
	c, err := b.issuer.Issue(attributes, visible, b.Cluster.Now())
	require.NoError(b.t, err, "issuing")
	return c
}

// listed returns a long-lived credential with an entry in the status list.
func (b *walletBank) listed(p banktest.Person, index int) *testwallet.Credential {
	return b.issue(p.Attributes(), map[string]any{
		"exp":    b.Cluster.Now().AddDate(1, 0, 0).Unix(),
		"status": map[string]any{"status_list": map[string]any{"uri": statusURI, "idx": index}},
	})
}

func (b *walletBank) present(reference string, c *testwallet.Credential, selfie ...banktest.Picture) *session.Session {
	return b.Submit(b.OpenLink(reference).Present(c).Session, selfie...)
}

func (b *walletBank) push(by *testwallet.Issuer, issued time.Time, entries byte) error {
	list, err := by.StatusList(statusURI, issued, []byte{entries})
	require.NoError(b.t, err, "signing the list")
	_, err = b.Trust.PushStatusLists(b.t.Context(), b.Officer, []trust.File{{Name: "list.jwt", Data: []byte(list + "\r\n")}})
	return err
}

func TestWalletAloneMakesACustomer(t *testing.T) {
	b := newWalletBank(t, walletAlone)
	attributes := banktest.Emeka.Attributes()
	attributes[wallet.Nationalities] = []string{"NL", "NG"}
	attributes[wallet.Address] = map[string]any{"formatted": "Kade 1, Delft"}
	attributes[wallet.PlaceOfBirth] = map[string]any{"locality": "Enugu"}
	s := b.present("K-1", b.issue(attributes, nil))
	require.Equal(t, state.Approved, s.State, "state, with the reasons %v", s.Reasons)
	want := &ruleset.Statement{Identity: "issuer_signature", Validity: "issuer_status", Binding: []string{"wallet_key"}}
	assert.Equal(t, want, s.Decision.Assurance.Statement, "what the proof states")

	record, err := b.Subjects.Record(t.Context(), b.Officer, s.Subject)
	require.NoError(t, err, "reading the record")
	assert.Equal(t, "verified", record.Status, "status")
	assert.Equal(t, []string{"NLD", "NGA"}, record.Signed.Nationalities, "nationalities")
	assert.Equal(t, "Kade 1, Delft", record.Signed.Address, "address")
	assert.Empty(t, record.Signed.BirthPlace, "an attribute that the tenant does not list")
	assert.Contains(t, b.DataCopy(s), s.Id+"/wallet.json", "files of the data copy")
	assert.NotContains(t, b.AuditLog(), "Delft", "the audit log")

	assert.Equal(t, state.Approved, b.present("K-1", b.issue(attributes, nil)).State, "the same wallet again")
	assert.Equal(t, []string{"document.on_file"}, b.present("K-2", b.issue(attributes, nil)).Reasons, "the same wallet under another reference")
	attributes[wallet.PersonalNumber] = "of a namesake"
	assert.Equal(t, []string{"wallet.not_on_file"}, b.present("K-1", b.issue(attributes, nil)).Reasons, "a namesake under the customer's reference")
}

func TestWalletWaivesNoRequiredSelfie(t *testing.T) {
	for _, requirement := range []string{"minimum_presence: {branch: attended}", "capture: {require_challenge: true}",
		"returning_customers: {require_face_on_file: true}"} {
		b := newWalletBank(t, walletAlone+requirement)
		phone := b.OpenLink("K-1").Present(b.issue(banktest.Emeka.Attributes(), nil))
		assert.ErrorContains(t, b.TrySubmit(phone.Session), "no selfie", "submitting with %s", requirement)
		assert.ErrorContains(t, b.Put(phone.Session, banktest.Ingrid.Passport()), "wallet", "adding a document")
	}
}

func TestOnlyASignedPortraitPutsAFaceOnFile(t *testing.T) {
	b := newWalletBank(t, banktest.WalletSettings)
	emeka, ingrid := banktest.Emeka, banktest.Ingrid
	s := b.present("K-1", b.issue(b.WithPortrait(emeka.Attributes(), emeka), nil), emeka.Selfie())
	require.Equal(t, state.Approved, s.State, "with a portrait: %v", s.Reasons)
	assert.Equal(t, []string{"wallet_key", "face"}, s.Decision.Assurance.Statement.Binding, "binding")
	assert.Equal(t, state.Approved, b.Reauthenticate("K-1", emeka.Selfie()).State, "re-authentication")

	s = b.present("K-2", b.issue(ingrid.Attributes(), nil), ingrid.Selfie())
	require.Equal(t, state.Approved, s.State, "without a portrait: %v", s.Reasons)
	_, err := b.TryCreate(session.Request{Kind: state.KindReauthentication, Reference: "K-2"})
	assert.ErrorContains(t, err, "face", "re-authentication without a face on file")
	assert.Contains(t, b.present("K-3", b.issue(banktest.Yuki.Attributes(), nil), ingrid.Selfie()).Reasons, "duplicate.face", "that face with another wallet")

	thief := b.present("K-1", b.issue(emeka.Attributes(), nil), banktest.Rafael.Selfie())
	require.Contains(t, thief.Reasons, "subject.other_face", "a thief who withholds the portrait")
	b.Approve(b.Officer, thief, "same_person")
	b.Approve(b.SecondOfficer, thief, "same_person")
	assert.Equal(t, state.Approved, b.Reauthenticate("K-1", emeka.Selfie()).State, "the customer, after two people have approved the thief")
	assert.NotEqual(t, state.Approved, b.Reauthenticate("K-1", banktest.Rafael.Selfie()).State, "the thief")
}

func TestNoPictureIsIgnored(t *testing.T) {
	b := newWalletBank(t, banktest.WalletSettings)
	with := func(p banktest.Person, picture string) *testwallet.Credential {
		attributes := p.Attributes()
		attributes[wallet.Picture] = picture
		return b.issue(attributes, nil)
	}
	emeka := banktest.Emeka
	ingrid := banktest.Ingrid
	yuki := banktest.Yuki
	bare := base64.RawURLEncoding.EncodeToString(b.File(emeka.Passport()))
	assert.Contains(t, b.present("K-1", with(emeka, bare), banktest.Rafael.Selfie()).Reasons, "match.other_person", "a stranger beside a bare portrait")
	assert.Equal(t, []string{"wallet.portrait_unusable"}, b.present("K-2", with(ingrid, "no: picture"), ingrid.Selfie()).Reasons, "an unreadable one")
	assert.Equal(t, state.Approved, b.present("K-3", with(yuki, ""), yuki.Selfie()).State, "an empty one")
}

func TestMissingAttributesAreInTheDecision(t *testing.T) {
	b := newWalletBank(t, walletAlone)
	attributes := banktest.Emeka.Attributes()
	attributes[wallet.Nationalities] = []any{"NL", map[string]string{"...": "withheld"}}
	s := b.present("K-1", b.issue(attributes, nil))
	assert.Contains(t, fmt.Sprint(b.Get(b.Officer, s).Decision.Signals), "unreadable: nationalities, address", "the signals")
	record, err := b.Subjects.Record(t.Context(), b.Officer, s.Subject)
	require.NoError(t, err, "reading the record")
	assert.Equal(t, []string{"NLD", ruleset.UnknownNationality}, record.Signed.Nationalities, "nationalities")
}

func TestUnprovenSelfieMustBeMatchedLater(t *testing.T) {
	b := newWalletBank(t, banktest.WalletSettings)
	emeka, rafael := banktest.Emeka, banktest.Rafael
	require.Equal(t, state.Approved, b.present("K-1", b.issue(emeka.Attributes(), nil), rafael.Selfie()).State, "the first holder of the phone")
	assert.Equal(t, state.Approved, b.present("K-1", b.issue(emeka.Attributes(), nil), rafael.Selfie()).State, "that face again")
	assert.Contains(t, b.present("K-1", b.issue(emeka.Attributes(), nil), banktest.Yuki.Selfie()).Reasons, "wallet.other_face", "another face")
	assert.Contains(t, b.Verify("K-1", emeka.Passport(), emeka.Selfie()).Reasons, "wallet.other_face", "a passport with another face")

	ingrid := banktest.Ingrid
	require.Equal(t, state.Approved, b.present("K-2", b.issue(ingrid.Attributes(), nil), ingrid.Selfie()).State, "an honest customer")
	assert.Equal(t, state.Approved, b.Verify("K-2", ingrid.Passport(), ingrid.Selfie()).State, "her passport")
}

func TestStatusListsOfWallets(t *testing.T) {
	b := newWalletBank(t, walletAlone)
	waiting := b.present("K-0", b.listed(banktest.Yuki, 1))
	assert.Equal(t, []string{"wallet.status_unknown"}, waiting.Reasons, "without a list")

	began := b.Cluster.Now()
	require.NoError(t, b.push(b.issuer, began, 0b10), "the first list")
	assert.NoError(t, b.push(b.issuer, began.Add(time.Second), 0b110), "a newer list")
	assert.ErrorContains(t, b.push(b.issuer, began, 0), "not newer", "an older list")
	stranger, err := testwallet.New("stranger", "NL")
	require.NoError(t, err)
	assert.ErrorContains(t, b.push(stranger, began.Add(time.Minute), 0), "trust store", "a stranger's list")
	assert.NoError(t, b.push(b.TrustWalletIssuer("MT"), began.Add(time.Minute), 0), "another state's list with the same address")

	assert.ErrorContains(t, b.Vote(b.Officer, waiting, state.Approved, "confirmed"), "has come meanwhile", "approving what the list then revokes")

	revoked := b.present("K-9", b.listed(banktest.Emeka, 2))
	assert.Equal(t, []string{"wallet.revoked"}, revoked.Reasons, "a revoked credential")
	assert.ErrorContains(t, b.Vote(b.Officer, revoked, state.Approved, "confirmed"), "cannot be approved", "approving it")
	b.Reject(b.Officer, revoked, state.ReasonForged)
	assert.Equal(t, state.Approved, b.present("K-1", b.listed(banktest.Emeka, 0)).State, "the person whom it names")
	assert.Equal(t, []string{"wallet.status_unknown"}, b.present("K-3", b.listed(banktest.Rafael, 8)).Reasons, "an index beyond the list")

	b.Cluster.Advance(25 * time.Hour)
	assert.Equal(t, []string{"wallet.status_unknown"}, b.present("K-2", b.listed(banktest.Ingrid, 0)).Reasons, "with a stale list")
	alarms, err := b.Trust.Alarms(t.Context())
	require.NoError(t, err)
	assert.Contains(t, alarms.Stale, "status-nl", "the alarm")
}

func TestNameOfAConfirmedFindingHoldsAWallet(t *testing.T) {
	b := newWalletBank(t, banktest.WalletSettings)
	emeka := banktest.Emeka
	fraud := b.OpenCase("K-1", emeka.WithFaceOf(banktest.Rafael))
	b.Reject(b.Officer, fraud, state.ReasonForged)

	held := b.present("K-2", b.issue(emeka.Attributes(), nil), emeka.Selfie())
	assert.Equal(t, []string{state.ReasonSharedFinding}, held.Reasons, "without a portrait")
	b.Approve(b.Officer, held, "same_person")
	b.Approve(b.SecondOfficer, held, "same_person")
	assert.Equal(t, state.Approved, b.present("K-2", b.issue(emeka.Attributes(), nil), emeka.Selfie()).State, "once people have weighed it")

	namesake := emeka.WithFaceOf(banktest.Ingrid)
	namesake.Number = "OTHER1234"
	assert.Equal(t, state.Approved, b.present("K-3", b.issue(b.WithPortrait(namesake.Attributes(), namesake), nil), namesake.Selfie()).State, "with a portrait")
}

func TestCustomerGoesOnWithPictures(t *testing.T) {
	b := newWalletBank(t, banktest.WalletSettings)
	emeka, ctx := banktest.Emeka, t.Context()
	for want, try := range map[string]func(*banktest.Phone){
		"declined": func(p *banktest.Phone) { require.NoError(t, b.Capture.DeclineWallet(ctx, p.Caller)) },
		"failed": func(p *banktest.Phone) {
			call, _ := p.FetchRequest()
			_, err := b.Capture.Respond(ctx, call, url.Values{"response": {"a.b.c.d.e"}})
			require.ErrorContains(t, err, "cannot be read")
		},
		"expired": func(p *banktest.Phone) { p.Present(b.issue(emeka.Attributes(), map[string]any{"exp": 1})) },
		"other_type": func(p *banktest.Phone) {
			p.Present(b.issue(emeka.Attributes(), map[string]any{"vct": "urn:library:card"}))
		},
		"incomplete": func(p *banktest.Phone) { p.Present(b.issue(map[string]any{wallet.FamilyName: "X"}, nil)) },
		"unknown_issuer": func(p *banktest.Phone) {
			foreign, err := testwallet.New("foreign", "FR")
			require.NoError(t, err)
			c, err := foreign.Issue(emeka.Attributes(), nil, b.Cluster.Now())
			require.NoError(t, err)
			p.Present(c)
		},
		"abandoned": func(p *banktest.Phone) { p.Respond(b.issue(banktest.Ingrid.Attributes(), nil)) },
		"other_browser": func(p *banktest.Phone) {
			code := p.Respond(b.issue(banktest.Ingrid.Attributes(), nil))
			require.ErrorAs(t, b.Capture.RefuseOtherBrowser(ctx, p.Session.Id, code, "", ""), new(*capture.Denial))
			require.NoError(t, b.Capture.ReturnFromWallet(ctx, p.Caller, code), "the same code in the right browser")
		},
	} {
		phone := b.OpenLink("K-1")
		try(phone)
		require.NoError(t, b.Put(phone.Session, emeka.Passport()), "the passport after %s", want)
		assert.Nil(t, phone.Offer(), "the offer of a wallet after a document")
		s := b.Submit(phone.Session, emeka.Selfie())
		assert.Equal(t, state.Approved, s.State, "state after %s", want)
		assert.Equal(t, want, s.Wallet.GetOutcome(), "why pictures were used")
		assert.Len(t, b.Cluster.Session(s.Id).Evidence, 2, "evidence after %s", want)
	}
}

func TestAbandonedForgeryGetsACase(t *testing.T) {
	b := newWalletBank(t, banktest.WalletSettings)
	forged := b.issue(banktest.Emeka.Attributes(), nil)
	forged.Disclosures = append(forged.Disclosures, forged.Disclosures[0])
	assert.Contains(t, b.Abandon(b.OpenLink("K-1").Present(forged).Session).Reasons, "wallet.forged", "reasons")
	honest := b.OpenLink("K-2").Present(b.issue(banktest.Emeka.Attributes(), nil))
	assert.Equal(t, state.Expired, b.Abandon(honest.Session).State, "an honest customer who has left")
}

func TestWalletsNeedFourEyes(t *testing.T) {
	b := banktest.New(t)
	b.TrustWalletIssuer("NL")
	require.NotNil(t, b.SetSettings(walletAlone).Standing.Waiting, "the change that awaits a second person")
	assert.Nil(t, b.OpenLink("K-1").Offer(), "the offer before that")

	specimen, err := testwallet.Specimen()
	require.NoError(t, err)
	change := trust.Change{Wallet: trust.AsIssuer, Files: []trust.File{{Name: "specimen", Data: specimen.Anchor.Raw}}}
	_, err = b.Trust.Propose(t.Context(), b.Officer, change)
	assert.ErrorContains(t, err, "everybody has the key", "importing the specimen issuer")

}
