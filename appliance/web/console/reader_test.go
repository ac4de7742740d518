package console_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance"
	"gatehouse/appliance/api/chiprelay"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/client"
	"gatehouse/appliance/client/relay"
	"gatehouse/engine/chip/simulated"
	"gatehouse/engine/chip/testissuer"
	"gatehouse/store/testtier"
)

// pairReader pairs a program that calls the node n, and returns its credential.
func (p *person) pairReader(t *testing.T, n *appliancetest.Node) string {
	t.Helper()
	shown := p.submit(t, p.get(t, "/console/account").form(t, "/account/reader")).want(t, 200)
	paired, err := n.GoClient(t, n.Address(), find(t, shown.page, `id="pairing-code">([^<]+)`)).PairReader(t.Context())
	require.NoError(t, err)
	return paired.Credential
}

// askForChip sends a new verification's form as the page offers it, and returns the address of the next page.
func (p *person) askForChip(t *testing.T, reference string) string {
	t.Helper()
	e := appliancetest.Evidence(t)
	form := p.get(t, newVerification).form(t, newVerification, "form.show", "").
		with("reference", reference, "consent", "given", "attended", "yes", "document_front", string(e.Document), "selfie", string(e.Selfie))
	return p.submit(t, form).want(t, 303).header.Get("Location")
}

// relayOnce does what gatehouse-reader does for one request.
func relayOnce(t *testing.T, n *appliancetest.Node, credential string, card relay.Card) error {
	t.Helper()
	program := n.GoClient(t, n.Address(), credential)
	request, err := program.AwaitReaderRequest(t.Context(), false)
	require.NoError(t, err)
	require.True(t, request.Read, "the teller has asked")
	require.NoError(t, card.Reset(t.Context()))
	conn, err := relay.Dial(t.Context(), program, "reader", "relay")
	require.NoError(t, err)
	return relay.Serve(t.Context(), conn, card, relay.Options{CAN: request.CAN})
}

// interruptedAt returns a passport that calls do in the middle of each reading.
func interruptedAt(t *testing.T, do func() error) *appliancetest.Card {
	t.Helper()
	const amongTheFiles = 30
	files := appliancetest.ChipLike(t, testissuer.Document{PACE: true, ChipAuthentication: true})
	return &appliancetest.Card{Files: files, Before: func(n int, _ []byte) error {
		if n != amongTheFiles {
			return nil
		}
		return do()
	}}
}

func statusOf(err error) int {
	if p, ok := errors.AsType[*client.Problem](err); ok {
		return p.Status
	}
	return 0
}

// decided returns the session of a progress page as staff see it, once it is decided.
func decided(t *testing.T, home *appliancetest.Tenant, at string) *appliancetest.Response {
	t.Helper()
	return home.Key(t, access.Compliance).Do(t, "GET", "/v1/sessions/"+find(t, at, `(ses_\w+)`)+"?wait=30s", nil).Want(t, 200)
}

func TestChipAtTheCounter(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home := n.Tenant(t)
	p := newUser(t, n, home, "Otto", access.Operator)
	p.get(t, newVerification).want(t, 200).lacks(t, "read_chip")
	credential := p.pairReader(t, n)
	_, err := relay.Dial(t.Context(), n.GoClient(t, n.Address(), credential), "reader", "relay")
	assert.Equal(t, 404, statusOf(err), "a reading that the teller has not asked for")

	at := p.askForChip(t, "K-1")
	waiting := p.get(t, at).want(t, 200).has(t, "Put it on the reader", "program does not answer")
	_, reload, _ := strings.Cut(waiting.header.Get("Refresh"), "url=")
	lifted := interruptedAt(t, func() error {
		p.get(t, reload).want(t, 200).has(t, "Reading the chip", "<progress")
		return errors.New("lifted")
	})
	require.True(t, relay.MayRepeat(relayOnce(t, n, credential, lifted)), "after the document was lifted")
	p.get(t, at).has(t, "Put it on the reader", "The reading broke off").lacks(t, "program does not answer")

	lifted.Before = nil
	require.NoError(t, relayOnce(t, n, credential, lifted))
	session := decided(t, home, at)
	assert.Equal(t, "chip", session.Text(t, "decision.assurance.document"), "what the decision rests on")
	p.get(t, reload).want(t, 200).has(t, "identity is verified")

	// Each credential opens only its own routes.
	n.As(credential).Do(t, "GET", "/v1/sessions/"+session.Text(t, "id"), nil).Want(t, 401)
	newVisitor(t, n).get(t, at, "Authorization: Bearer "+credential).want(t, 303)
	p.get(t, "/reader/request").want(t, 401)
	_, err = n.GoClient(t, n.Address(), home.Key(t, access.Operator).Key).AwaitReaderRequest(t.Context(), false)
	assert.Equal(t, 401, statusOf(err), "an operator's API key at the reader's route")

	p.post(t, "/console/account/reader/unpair", nil).want(t, 303)
	_, err = n.GoClient(t, n.Address(), credential).AwaitReaderRequest(t.Context(), false)
	assert.Equal(t, 401, statusOf(err), "the credential after the unpairing")
	counts := map[string]int{}
	for _, l := range home.Leaves(t) {
		counts[l.Req.Route+" "+l.Action]++
	}
	for _, event := range []string{"POST /reader/pairing user.change", "GET /reader/relay session.submit", "POST /console/account/reader/unpair user.change"} {
		assert.Equal(t, 1, counts[event], "the audit event %s", event)
	}
}

func TestTellerTypesTheNumberOrGoesOn(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home := n.Tenant(t)
	p := newUser(t, n, home, "Otto", access.Operator)
	credential := p.pairReader(t, n)
	card := interruptedAt(t, func() error { return nil })
	card.Options = simulated.Options{CAN: "123456"}

	at := p.askForChip(t, "K-1")
	asked := p.get(t, at+"?number=1").want(t, 200)
	assert.Empty(t, asked.header.Get("Refresh"), "the reload of a page with a field")
	p.submit(t, asked.form(t, "/chip").with("can", "12345x")).want(t, 400).has(t, `id="error-can"`, `value="12345x"`)
	p.submit(t, asked.form(t, "/chip").with("can", "654321")).want(t, 303)
	require.Error(t, relayOnce(t, n, credential, card), "with a wrong number")
	p.submit(t, p.get(t, at).has(t, "The chip does not open").form(t, "/chip").with("can", "123 456")).want(t, 303)
	require.NoError(t, relayOnce(t, n, credential, card), "with the right number")
	assert.Equal(t, "chip", decided(t, home, at).Text(t, "decision.assurance.document"), "what the decision rests on")

	// The next customer's chip does not come in time, and the teller gives up during the next try.
	home = n.Tenant(t)
	p = newUser(t, n, home, "Olga", access.Operator)
	credential = p.pairReader(t, n)
	at = p.askForChip(t, "K-2")
	n.Clock.Advance(3 * time.Minute)
	p.submit(t, p.get(t, at).has(t, "No chip has answered in time").form(t, "/chip")).want(t, 303)
	err := relayOnce(t, n, credential, interruptedAt(t, func() error {
		p.submit(t, p.get(t, at).form(t, "/without-chip")).want(t, 303)
		return nil
	}))
	assert.ErrorContains(t, err, "no longer asks", "the reading that was under way")
	session := decided(t, home, at)
	assert.Equal(t, "approved", session.Text(t, "state"), "the state without the chip")
	assert.NotEqual(t, "chip", session.Text(t, "decision.assurance.document"), "what the decision rests on")

	at = p.askForChip(t, "K-3")
	p.submit(t, p.get(t, at).form(t, "/cancel")).want(t, 303)
	_, err = relay.Dial(t.Context(), n.GoClient(t, n.Address(), credential), "reader", "relay")
	assert.Equal(t, 404, statusOf(err), "a reading after the session was cancelled")
}

// The browser and the program reach different nodes, and the program's stops in the middle of the reading.
func TestChipIsReadAcrossNodes(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	c := appliancetest.StartCluster(t)
	browsers, others := c.Leader(t), c.Followers(t)
	home := browsers.Tenant(t)
	p := newUser(t, browsers, home, "Otto", access.Operator)
	credential := p.pairReader(t, others[0])
	at := p.askForChip(t, "K-1")

	card := interruptedAt(t, func() error {
		p.get(t, at).has(t, "Reading the chip")
		c.Stop(t, others[0])
		return nil
	})
	err := relayOnce(t, others[0], credential, card)
	require.True(t, relay.MayRepeat(err), "the reading on a node that stops: %v", err)
	card.Before = nil
	require.NoError(t, relayOnce(t, others[1], credential, card))
	p.waitForText(t, at, "identity is verified")
	assert.Equal(t, "chip", decided(t, home, at).Text(t, "decision.assurance.document"), "what the decision rests on")
}

// A firewall may keep tellers' computers from the API's port.
func TestReaderCallsTheConsolesPort(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := appliancetest.Start(t, appliancetest.Config(func(c *appliance.Config) { c.Console = "127.0.0.1:0" }))
	wantStatus(t, n, n.Appliance().ConsoleAddress(), "/reader/request", 401)
	wantStatus(t, n, n.Address(), "/reader/request", 404)
}

// The page follows the reading by itself.
func TestChipReadingInBrowser(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := startBrowserNode(t)
	p := newUser(t, n, n.Tenant(t), "Otto", access.Operator)
	b := openTab(t, n, p)
	b.goTo("/console/account")
	b.click(`[action$="/reader"] button`)
	b.waitAndAudit("pairing code", `document.getElementById("pairing-code")`)
	credential := p.pairReader(t, n)
	b.goTo("/console/account")
	b.waitAndAudit("paired reader", `document.querySelector("[action$='/unpair']")`)
	b.goTo(newVerification)
	b.waitAndAudit("verification with a reader", `document.getElementById("field-read_chip").checked`)

	at := p.askForChip(t, "K-1")
	b.goTo(at)
	evaluate[*string](b, "void stop()") // a page that waits for its reload answers no script
	b.waitAndAudit("put it on the reader", `document.getElementById("chip-reading")`)
	err := relayOnce(t, n, credential, &appliancetest.Card{Files: appliancetest.ChipLike(t, testissuer.Document{
		MRZ: []string{"P<UTOERIKSSON<<ANNA<MARIA<<<<<<<<<<<<<<<<<<<", "L898902C36UTO7408122F1204159ZE184226B<<<<<10"},
	})})
	failure, _ := errors.AsType[*chiprelay.Failure](err)
	require.NotNil(t, failure, "another person's passport: %v", err)
	b.goTo(at)
	b.waitAndAudit("chip not read", `document.getElementById("field-can")`)

	b.click("#read-again button")
	require.NoError(t, relayOnce(t, n, credential, interruptedAt(t, func() error { return nil })))
	b.waitFor(`document.getElementById("result")`)
}
