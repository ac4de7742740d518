package capture_test

import (
	"crypto/rand"
	"html"
	"net/url"
	"runtime"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/engine/wallet"
	"gatehouse/engine/wallet/testwallet"
)

const walletSettings = `format: 1
wallet:
  attributes: [family_name, given_name, birthdate, picture, personal_administrative_number, nationalities, place_of_birth, address]
  without_selfie: true
`

// agreeOnSettings has two people of a tenant activate settings.
func agreeOnSettings(t testing.TB, tenant *appliancetest.Tenant, text string) {
	t.Helper()
	tenant.Colleague(t).Approve(t, tenant.Admin.Do(t, "POST", "/v1/settings", appliancetest.JSON(map[string]string{"document": text})))
}

// atWallet takes a new customer to the page that offers the wallet, and returns the address of its request.
func atWallet(t testing.TB, n *appliancetest.Node, branch *appliancetest.Client) (l *link, browser *appliancetest.Device, request string) {
	t.Helper()
	l, browser = newLinkFrom(t, n, branch), newBrowser(t, n)
	version := find(t, l.start(t, browser), `name="version" value="([^"]+)"`)
	page := wantPage(t, browser.Do(t, "POST", l.path()+"/consent", formBody("agree=yes&version="+version)), 200, "wallet")
	opens, err := url.Parse(html.UnescapeString(find(t, page, `id="wallet"[^>]* href="([^"]+)"`)))
	require.NoError(t, err)
	return l, browser, opens.Query().Get("request_uri")
}

// answerWallet fetches a request, and returns the form with which the specimen's wallet answers it.
func answerWallet(t testing.TB, n *appliancetest.Node, address string) *appliancetest.Body {
	t.Helper()
	fetched := newDevice(t, n).Do(t, "GET", address, nil).Want(t, 200)
	assert.Equal(t, wallet.RequestMediaType, fetched.Header.Get("Content-Type"), "the request's type")
	request, err := testwallet.ReadRequest(string(fetched.Body))
	require.NoError(t, err)
	issuer, err := testwallet.Specimen()
	require.NoError(t, err)
	holder := testwallet.SpecimenHolder()
	holder[wallet.PersonalNumber] = rand.Text()
	credential, err := issuer.Issue(holder, nil, n.Clock.Now())
	require.NoError(t, err)
	form, err := request.Answer(credential, n.Clock.Now())
	require.NoError(t, err)
	return formBody(form.Encode())
}

func TestWalletCountsOnceAndInOneBrowser(t *testing.T) {
	t.Parallel()
	n := appliancetest.Start(t)
	branch, phone := n.Home.Key(t, access.Operator), newDevice(t, n)
	agreeOnSettings(t, n.Home, walletSettings)
	outcome := func(l *link) string {
		return branch.Do(t, "GET", "/v1/sessions/"+l.session, nil).Want(t, 200).Text(t, "capture.wallet")
	}

	l, browser, request := atWallet(t, n, branch)
	wantPage(t, browser.Do(t, "GET", l.path(), nil, "Sec-Fetch-Dest: iframe"), 200, "document_front")
	phone.Do(t, "POST", request, formBody("response="+strings.Repeat("A", wallet.MaxResponse))).Want(t, 413)
	response := answerWallet(t, n, request)
	back := phone.Do(t, "POST", request, response).Want(t, 200).Text(t, "redirect_uri")
	assert.Equal(t, "invalid_request", phone.Do(t, "POST", request, response).Want(t, 409).Text(t, "error"), "the same response again")
	wantPage(t, browser.Do(t, "GET", back, nil), 200, "ready")
	wantPage(t, browser.Do(t, "GET", back, nil), 200, "ready")
	browser.Do(t, "POST", l.path()+"/submit", nil).Want(t, 200)
	assert.Equal(t, "approved presented", l.waitForState(t)+" "+outcome(l), "an honest customer")
	kept := n.Home.Key(t, access.Compliance).Do(t, "GET", "/v1/sessions/"+l.session+"/wallet", nil, "Purpose: audit").Want(t, 200)
	assert.Contains(t, string(kept.Body), `"sd_jwt":"ey`, "the evidence")
	assert.Equal(t, 1, appliancetest.Counts(n.Home.Leaves(t))["access.evidence"], "readings in the log")

	l, browser, request = atWallet(t, n, branch)
	back = phone.Do(t, "POST", request, answerWallet(t, n, request)).Want(t, 200).Text(t, "redirect_uri")
	wantPage(t, newBrowser(t, n).Do(t, "GET", back, nil), 403, "other_browser")
	find(t, wantPage(t, browser.Do(t, "GET", back, nil), 200, "document_front"), hasProblem)
	assert.Equal(t, "other_browser", outcome(l), "a victim who was sent the link")
	wantPage(t, browser.Do(t, "GET", l.path()+"?step=wallet", nil), 200, "wallet")
	wantPage(t, browser.Do(t, "POST", l.path()+"/wallet/specimen", nil), 200, "ready")

	l, _, request = atWallet(t, n, branch)
	phone.Do(t, "POST", request, response).Want(t, 400)
	assert.Equal(t, "failed", outcome(l), "another session's response")

	l, browser, request = atWallet(t, n, branch)
	wantPage(t, browser.Do(t, "POST", l.path()+"/skip/wallet", nil), 200, "document_front")
	phone.Do(t, "GET", request, nil).Want(t, 409)
	assert.Equal(t, "declined", outcome(l), "a customer without a wallet")

	// Without the node's flag, nothing is left of the specimen: no issuer, and no access certificate.
	n.Change(func(c *appliance.Config) { c.Waivers.Specimens = false })
	n.Restart(t, func() {})
	browser.Origin = "https://" + n.Appliance().CaptureAddress()
	wantPage(t, browser.Do(t, "GET", l.path()+"?step=wallet", nil), 200, "document_front")
	browser.Do(t, "POST", l.path()+"/wallet/specimen", nil).Want(t, 409)
}

// BenchmarkWalletAgainstPictures reports the process's CPU time for a whole session, from its creation to the decision. That includes
// the client's side of TLS, and the wallet's signatures.
func BenchmarkWalletAgainstPictures(b *testing.B) {
	n := appliancetest.Start(b, appliancetest.Config(func(c *appliance.Config) { c.Engine.Runtime.Cache = nil }))
	branch, pictures := n.Home.Key(b, access.Operator), appliancetest.Evidence(b)
	agreeOnSettings(b, n.Home, walletSettings)
	spent := func() (ms float64) {
		for _, who := range []int{syscall.RUSAGE_SELF, syscall.RUSAGE_CHILDREN} { // the children decode pictures
			var u syscall.Rusage
			require.NoError(b, syscall.Getrusage(who, &u))
			ms += float64(u.Utime.Nano()+u.Stime.Nano()) / 1e6
		}
		return ms
	}
	cpu := func(work func()) float64 {
		runtime.GC() // of the other kind's garbage
		before := spent()
		work()
		return spent() - before
	}
	withWallet := func() {
		l, browser, request := atWallet(b, n, branch)
		back := newDevice(b, n).Do(b, "POST", request, answerWallet(b, n, request)).Want(b, 200).Text(b, "redirect_uri")
		browser.Do(b, "GET", back, nil).Want(b, 200)
		browser.Do(b, "POST", l.path()+"/submit", nil).Want(b, 200)
		l.waitForState(b)
	}
	withPictures := func() {
		branch.Decided(b, branch.Do(b, "POST", "/v1/verifications", appliancetest.VerificationForm(b, pictures.Document, pictures.Selfie)))
	}

	withWallet()
	withPictures()
	var ofWallets, ofPictures float64
	for b.Loop() {
		ofWallets += cpu(withWallet)
		ofPictures += cpu(withPictures)
	}
	b.ReportMetric(ofWallets/float64(b.N), "wallet-cpu-ms")
	b.ReportMetric(ofPictures/float64(b.N), "pictures-cpu-ms")
	b.ReportMetric(ofWallets/ofPictures, "ratio")
}
