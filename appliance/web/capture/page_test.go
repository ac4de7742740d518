package capture_test

import (
	"crypto/sha256"
	"encoding/hex"
	"net/http"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/testwait"
)

// hasProblem matches the page's alert unless it is hidden.
const hasProblem = `id="problem"[^>]*(autofocus)`

func (l *link) start(t testing.TB, browser *appliancetest.Device) *appliancetest.Response {
	t.Helper()
	wantPage(t, browser.Do(t, "GET", l.url, nil), 200, "start")
	return wantPage(t, browser.Do(t, "POST", l.url, formBody("lang=en")), 200, "consent")
}

func TestJourneyWithoutScript(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	l, browser := newLink(t, n), newBrowser(t, n)
	preview := newDevice(t, n)
	preview.Do(t, "HEAD", l.url, nil).Want(t, 200)
	wantPage(t, preview.Do(t, "GET", l.url, nil), 200, "start")
	wantPage(t, preview.Do(t, "POST", l.url, formBody("lang=en")), 401, "no_cookie")

	version := find(t, l.start(t, browser), `name="version" value="([^"]+)"`)
	post := func(path string, body *appliancetest.Body) *appliancetest.Response {
		return browser.Do(t, "POST", l.path()+path, body, "Sec-Fetch-Site: same-origin", "Origin: null")
	}
	find(t, wantPage(t, post("/evidence/selfie", fileBody(t, goodPicture(t))), 409, "consent"), hasProblem)
	find(t, wantPage(t, post("/consent", formBody("version="+version)), 400, "consent"), hasProblem)
	wantPage(t, post("/consent", formBody("agree=yes&version="+version)), 200, "document_front")
	find(t, wantPage(t, post("/evidence/document_front", fileBody(t, nil)), 400, "document_front"), hasProblem)
	find(t, wantPage(t, post("/evidence/document_front", fileBody(t, []byte(strings.Repeat("text ", 200_000)))), 422, "document_front"), hasProblem)
	wantPage(t, browser.Do(t, "GET", l.path()+"/evidence/document_front", nil), 200, "document_front") // a reload of that page
	wantPage(t, post("/evidence/document_front", fileBody(t, goodPicture(t))), 200, "document_back")
	wantPage(t, browser.Do(t, "GET", l.path()+"?step=selfie", nil), 200, "document_back")
	wantPage(t, post("/skip/document_back", nil), 200, "selfie")
	wantPage(t, browser.Do(t, "GET", l.path()+"?step=document_front", nil), 200, "document_front")
	wantPage(t, browser.Do(t, "GET", l.path()+"?show=help", nil), 200, "help")
	wantPage(t, browser.Do(t, "GET", l.path()+"?show=done", nil), 200, "selfie")
	wantPage(t, post("/staff", nil), 200, "staff_asked")
	wantPage(t, post("/resume", nil), 200, "selfie")
	find(t, wantPage(t, post("/evidence/selfie", fileBody(t, appliancetest.Outcome(t, "selfie.blurred"))), 200, "selfie"), hasProblem)
	wantPage(t, post("/evidence/selfie", fileBody(t, goodPicture(t))), 200, "challenge")
	post("/skip/challenge", nil).Want(t, 200)
	post("/submit", nil).Want(t, 200) // a second tab
	if got := l.waitForState(t); got != "review" {
		t.Errorf("a session without the challenge is %s", got)
	}
	wantPage(t, browser.Do(t, "GET", l.url, nil), 200, "done")

	metrics := string(n.Home.Key(t, access.Monitor).Do(t, "GET", "/metrics", nil).Want(t, 200).Body)
	for _, want := range []string{`route="POST /capture/start/{ticket}"`, `gatehouse_capture_refused_total{code="not_a_picture"}`} {
		if !strings.Contains(metrics, want) {
			t.Errorf("the metrics lack %s", want)
		}
	}
	token := browser.HTTP.Jar.Cookies(browser.Request(t, "GET", l.path(), nil).URL)[0].Value
	for _, secret := range []string{l.ticket(), token} {
		if proof := secret[len(secret)-24:]; strings.Contains(metrics+n.Log(), proof) {
			t.Errorf("the log or the metrics contain %s", secret)
		}
	}
}

func TestLinkWorksInOneBrowser(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	l, browser, other := newLink(t, n), newBrowser(t, n), newBrowser(t, n)
	wantPage(t, other.Do(t, "GET", l.url, nil), 200, "start")
	l.start(t, browser)
	wantPage(t, browser.Do(t, "POST", l.url, formBody("lang=en")), 200, "consent") // a double tap
	wantPage(t, other.Do(t, "POST", l.url, formBody("lang=en")), 409, "used")
	wantPage(t, other.Do(t, "GET", l.path(), nil), 401, "no_cookie")
	wantPage(t, other.Do(t, "GET", l.url+"x", nil), 404, "expired")

	second := newLinkFrom(t, n, l.branch)
	second.start(t, browser)
	wantPage(t, browser.Do(t, "GET", l.path(), nil), 200, "consent")

	moved := &link{url: find(t, wantPage(t, browser.Do(t, "POST", l.path()+"/move", nil), 200, "device"), `id="link" value="([^"]+)"`)}
	moved.start(t, other)
	wantPage(t, browser.Do(t, "GET", l.path(), nil), 410, "moved")
	wantPage(t, browser.Do(t, "GET", second.path(), nil), 200, "consent")
}

func TestLanguageSticks(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	l, browser := newLink(t, n), newBrowser(t, n)
	for _, c := range [][2]string{{"", "fr"}, {"?lang=ar", "ar"}, {"", "ar"}, {"?lang=%3Cb%3E", "ar"}} {
		if got := find(t, browser.Do(t, "GET", l.url+c[0], nil, "Accept-Language: fr-CH"), `<html lang="(\w+)"`); got != c[1] {
			t.Errorf("%q: the page is in %s, want %s", c[0], got, c[1])
		}
	}
}

func TestFormsOfOtherSitesAreRefused(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	l, browser := newLink(t, n), newBrowser(t, n)
	l.start(t, browser)
	for header, status := range map[string]int{
		"Sec-Fetch-Site: cross-site": 403, "Sec-Fetch-Site: same-site": 403, "Origin: https://other.example": 403,
		"Origin: null": 200, "Origin: " + browser.Origin: 200,
	} {
		if a := browser.Do(t, "POST", l.path()+"/extend", nil, header); a.Status != status {
			t.Errorf("%s: status %d, want %d", header, a.Status, status)
		}
	}
}

func TestHeadersAndAssets(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	l, browser := newLink(t, n), newBrowser(t, n)
	page := browser.Do(t, "GET", l.url, nil)
	for name, want := range map[string]string{"Content-Security-Policy": "require-trusted-types-for 'script'", "Referrer-Policy": "no-referrer",
		"Permissions-Policy": "camera=(self)", "Cache-Control": "no-store", "Set-Cookie": "HttpOnly; Secure; SameSite=Lax"} {
		assert.Contains(t, page.Header.Get(name), want, name)
	}
	app := l.uploadPictures(t)
	browser.HTTP.Jar.SetCookies(browser.Request(t, "GET", "/", nil).URL, []*http.Cookie{{Name: "__Secure-capture-token", Value: app.Token}})
	page = wantPage(t, browser.Do(t, "GET", l.path(), nil), 200, "challenge")
	total := len(page.Body)
	for _, pattern := range []string{`stylesheet" href="([^"]+)"`, `module" src="([^"]+)"`, `data-worker="([^"]+)"`} {
		url := find(t, page, pattern)
		plain := app.Do(t, "GET", url, nil, "Accept-Encoding: gzip;q=0").Want(t, 200)
		packed := app.Do(t, "GET", url, nil, "Accept-Encoding: br, gzip").Want(t, 200)
		assert.Equal(t, "gzip", packed.Header.Get("Content-Encoding"), "%s: Content-Encoding", url)
		assert.Less(t, len(packed.Body), len(plain.Body), "%s: length of packed.Body", url)
		assert.Contains(t, plain.Header.Get("Cache-Control"), "immutable", url)
		total += len(packed.Body)
	}
	model := find(t, page, `data-model="([^"]+)"`)
	count, err := strconv.Atoi(app.Do(t, "GET", model+"?part=0", nil).Header.Get("Gatehouse-Parts"))
	require.NoError(t, err, "the number of the model's parts")
	var joined []byte
	for part := range count {
		url := model + "?part=" + strconv.Itoa(part)
		joined = append(joined, app.Do(t, "GET", url, nil, "Accept-Encoding: gzip;q=0").Want(t, 200).Body...)
		total += len(app.Do(t, "GET", url, nil, "Accept-Encoding: gzip").Want(t, 200).Body)
	}
	sum := sha256.Sum256(joined)
	assert.Contains(t, model, hex.EncodeToString(sum[:6]), "the parts must make up the model that is named")
	assert.Less(t, total, 1_500_000, "bytes that the page loads")
	for _, part := range []string{"", "-1", strconv.Itoa(count)} {
		wantCode(t, app.Do(t, "GET", model+"?part="+part, nil), 404, "not_found")
	}
	wantCode(t, app.Do(t, "GET", "/capture/assets/detector-0.onnx", nil), 404, "not_found")
}

func TestSealedNodeOffersAnotherTry(t *testing.T) {
	t.Parallel()
	n := appliancetest.Start(t)
	l, browser := newLink(t, n), newBrowser(t, n)
	l.start(t, browser)
	n.Home.Admin.Do(t, "POST", "/v1/seal/close", nil).Want(t, 200)
	page := wantPage(t, browser.Do(t, "POST", l.path()+"/evidence/selfie", fileBody(t, goodPicture(t))), 503, "unavailable")
	browser.Do(t, "GET", find(t, page, `stylesheet" href="([^"]+)"`), nil).Want(t, 200)
	browser.Do(t, "GET", "/capture/ready", nil).Want(t, 503)

	n.Restart(t, nil)
	browser.Origin = newDevice(t, n).Origin
	testwait.Until(t, func() bool { return browser.Do(t, "GET", "/capture/ready", nil).Status == 200 }, n.Log)
	wantPage(t, browser.Do(t, "GET", find(t, page, `id="retry"[^>]* href="([^"]+)"`), nil), 200, "consent")
}

func TestBackInTwoTabs(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	l, browser := newLink(t, n), newBrowser(t, n)
	post := func(path string, body *appliancetest.Body) *appliancetest.Response {
		return browser.Do(t, "POST", l.path()+path, body)
	}
	wantKeep := func(want bool) {
		t.Helper()
		page := wantPage(t, browser.Do(t, "GET", l.path()+"?step=document_back", nil), 200, "document_back")
		find(t, page, `id="(skip)"`)
		find(t, page, `action="[^"]+/document_back(\?replace)"`)
		if got := strings.Contains(string(page.Body), `id="keep"`); got != want {
			t.Errorf("the session has a back: %v", got)
		}
	}
	post("/consent", formBody("agree=yes&version="+find(t, l.start(t, browser), `name="version" value="([^"]+)"`)))
	post("/evidence/document_front", fileBody(t, goodPicture(t)))
	post("/skip/document_back", nil)
	find(t, wantPage(t, post("/evidence/document_back", fileBody(t, goodPicture(t))), 409, "selfie"), hasProblem)
	wantKeep(false)
	wantPage(t, post("/evidence/document_back?replace", fileBody(t, goodPicture(t))), 200, "selfie")
	wantKeep(true)
	wantPage(t, post("/skip/document_back", nil), 200, "selfie")
	wantKeep(false)

	find(t, post("/evidence/selfie", fileBody(t, appliancetest.Outcome(t, "selfie.blurred"))), hasProblem)
	for _, way := range []string{"staff", "device"} {
		find(t, browser.Do(t, "GET", l.path()+"?show="+way, nil), `id="problem"[^>]*(hidden)`)
	}
}
