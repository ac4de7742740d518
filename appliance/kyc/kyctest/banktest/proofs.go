package banktest

import (
	"context"
	"crypto/x509"
	"encoding/base64"
	"net/url"
	"strings"
	"time"

	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/kyc/capture"
	"gatehouse/appliance/kyc/connector"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/appliance/kyc/trust"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/engine"
	"gatehouse/engine/wallet"
	"gatehouse/engine/wallet/testwallet"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// RegistryURL is the one address that a connector may have. Nothing is sent to it.
const RegistryURL = "https://registry.bank.example/check"

// registry confirms everybody's data and face.
type registry struct{}

func (registry) Ask(_ context.Context, _ access.Caller, _ *command.Session, all []connector.Definition, _ connector.Person,
	_ connector.PictureSource) (answers []engine.Signal, err error) {
	for _, d := range all {
		for _, name := range []string{ruleset.ConnectorPrefix + d.Name, ruleset.RegistryData, ruleset.RegistryFace} {
			answers = append(answers, engine.Signal{Name: name, Status: engine.Passed, Model: d.Name})
		}
	}
	return answers, nil
}

// WalletSettings accepts wallets. A teller must upload the selfie, because a challenge cannot be simulated.
const WalletSettings = `wallet:
  attributes: [family_name, given_name, birthdate, picture, personal_administrative_number, nationalities, place_of_birth, address]
`

const captureBase = "https://bank.example/capture"

// TrustWalletIssuer has two officers add an issuer of a state to the trust store, together with an access certificate.
func (b *Bank) TrustWalletIssuer(country string) *testwallet.Issuer {
	b.t.Helper()
	issuer, err := testwallet.New("Provider of "+country, country)
	require.NoError(b.t, err, "creating the issuer")
	key, err := x509.MarshalPKCS8PrivateKey(issuer.Access.Key)
	require.NoError(b.t, err, "encoding the key")

	var status *trust.Status
	for _, change := range []trust.Change{
		{Wallet: trust.AsIssuer, Files: []trust.File{{Name: "issuer", Data: issuer.Anchor.Raw}}},
		{Wallet: trust.AsAccess, Files: []trust.File{{Name: "key", Data: key}, {Name: "access", Data: issuer.Access.Chain[0].Raw}}},
	} {
		status, err = b.Trust.Propose(b.t.Context(), b.Officer, change)
		require.NoError(b.t, err, "proposing the %s", change.Wallet)
	}
	_, err = b.Trust.Resolve(b.t.Context(), b.SecondOfficer, status.Pending.Version.Id, true, nil)
	require.NoError(b.t, err, "approving the trust store")
	return issuer
}

// Attributes returns what a PID says of p, without a portrait. Its personal identifier follows from p's number.
func (p Person) Attributes() map[string]any {
	return map[string]any{
		wallet.FamilyName:     p.Surname,
		wallet.GivenName:      p.GivenNames,
		wallet.Birthdate:      p.Birth,
		wallet.PersonalNumber: "PID" + p.Number,
	}
}

// WithPortrait adds p's portrait to attributes.
func (b *Bank) WithPortrait(attributes map[string]any, p Person) map[string]any {
	attributes[wallet.Picture] = "data:image/jpeg;base64," + base64.StdEncoding.EncodeToString(b.File(p.Passport()))
	return attributes
}

// Phone is a customer who has redeemed a capture link.
type Phone struct {
	capture.Caller
	Session *session.Session
	bank    *Bank
}

// OpenLink creates an attended identity session with consent, and redeems its link.
func (b *Bank) OpenLink(reference string) *Phone {
	b.t.Helper()
	b.Cluster.Advance(time.Second)
	b.Cluster.AddVoucher(b.Operator)
	consent := &command.Consent{TextVersion: "2026-03", Channel: "branch", GivenAtNs: b.Cluster.Now().UnixNano()}
	request := session.Request{Kind: state.KindIdentity, Reference: reference, Consent: consent, Attended: true}
	created, link, err := b.Capture.Create(b.t.Context(), b.Operator, request, 0, nil)
	require.NoError(b.t, err, "creating a session with a link")
	token, err := b.Capture.Redeem(b.t.Context(), capture.Visit{Ticket: link.Ticket})
	require.NoError(b.t, err, "redeeming the link")
	caller, err := b.Capture.Authenticate(b.t.Context(), token)
	require.NoError(b.t, err, "using the token")
	return &Phone{caller, created, b}
}

// Offer returns the page's offer of a wallet, or nil.
func (p *Phone) Offer() *capture.WalletOffer {
	p.bank.t.Helper()
	offer, err := p.bank.Capture.OfferWallet(p.bank.t.Context(), p.Caller, captureBase)
	require.NoError(p.bank.t, err, "asking for the wallet's link")
	return offer
}

// FetchRequest does what a wallet does with the page's link.
func (p *Phone) FetchRequest() (*capture.WalletCall, *testwallet.Request) {
	b := p.bank
	b.t.Helper()
	offer := p.Offer()
	require.NotNil(b.t, offer, "the page must offer a wallet")
	link, err := url.Parse(offer.Link)
	require.NoError(b.t, err, "parsing the link")
	number, secret, _ := strings.Cut(strings.TrimPrefix(link.Query().Get("request_uri"), captureBase+"/wallet/"), "/")
	call, err := b.Capture.AuthenticateWallet(b.t.Context(), number, secret, captureBase)
	require.NoError(b.t, err, "opening the request")
	signed, err := b.Capture.SignRequest(call)
	require.NoError(b.t, err, "signing the request")
	request, err := testwallet.ReadRequest(signed)
	require.NoError(b.t, err, "reading the request")
	return call, request
}

// Respond answers the page's request with a credential, and returns the code with which the browser must return.
func (p *Phone) Respond(c *testwallet.Credential) string {
	b := p.bank
	b.t.Helper()
	call, request := p.FetchRequest()
	form, err := request.Answer(c, b.Cluster.Now())
	require.NoError(b.t, err, "answering the request")
	code, err := b.Capture.Respond(b.t.Context(), call, form)
	require.NoError(b.t, err, "posting the response")
	return code
}

// Present is Respond, after which the browser returns.
func (p *Phone) Present(c *testwallet.Credential) *Phone {
	p.bank.t.Helper()
	require.NoError(p.bank.t, p.bank.Capture.ReturnFromWallet(p.bank.t.Context(), p.Caller, p.Respond(c)), "returning to the page")
	return p
}
