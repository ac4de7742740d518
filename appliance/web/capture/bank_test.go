package capture_test

import (
	"bufio"
	"bytes"
	"cmp"
	"fmt"
	"image"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/netip"
	"net/url"
	"os/exec"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/stretchr/testify/assert"

	"gatehouse/appliance"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/egress"
	"gatehouse/appliance/kyc/capture/liveness"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
	"gatehouse/store/testtier"
)

// branchWithSettings returns the branch of a test tenant with these capture settings.
func branchWithSettings(t *testing.T, n *appliancetest.Node, capture string) *appliancetest.Client {
	t.Helper()
	branch := n.TestTenant(t, "specimens").Key(t, access.Operator, access.TenantAdmin)
	branch.Do(t, "POST", "/v1/settings", appliancetest.JSON(map[string]string{"document": "format: 1\ncapture: " + capture})).Want(t, 200)
	return branch
}

func TestDesktopFollowsThePhoneAndReturns(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	branch := branchWithSettings(t, n, "{return_urls: [https://bank.test/apply]}")
	create := func(capture string) *appliancetest.Response {
		return branch.Do(t, "POST", "/v1/sessions", appliancetest.JSON(`{"kind":"identity","capture":`+capture+`}`))
	}
	for _, wrong := range []string{"https://bank.test/applying", "https://bank.test.example/apply", "https://bank.test/apply/%2e%2e/out",
		"https://bank.test@other.example/apply", "javascript:alert(1)"} {
		create(`{"return_url":"`+wrong+`"}`).Refused(t, "bad-value")
	}
	create(`{"language":"pt"}`).Refused(t, "bad-value")
	const back = "https://bank.test/apply/7?step=2"
	a := create(`{"return_url":"`+back+`","language":"de"}`).Want(t, 201)
	l, desktop := &link{node: n, branch: branch, session: a.Text(t, "id"), url: a.Text(t, "capture_link.url")}, newBrowser(t, n)
	desktop.Do(t, "GET", newLinkFrom(t, n, branch).url+"?lang=es", nil) // an earlier customer's choice
	find(t, desktop.Do(t, "GET", l.url, nil, "Accept-Language: fr"), `<html lang="(de)"`)
	l.start(t, desktop)
	l.url = find(t, desktop.Do(t, "POST", l.path()+"/move", nil), `id="link" value="([^"]+)"`)
	find(t, newBrowser(t, n).Do(t, "GET", l.url, nil), `<html lang="(en)"`) // as chosen on the desktop
	phone := l.uploadPictures(t)
	find(t, wantPage(t, desktop.Do(t, "GET", l.path(), nil), 410, "moved"), `data-follows="(ready)"`)
	l.passAndSubmit(t, phone)
	l.waitForState(t)
	if got := find(t, wantPage(t, desktop.Do(t, "GET", l.path(), nil), 410, "done"), `id="return"[^>]* href="([^"]+)"`); got != back {
		t.Errorf("the desktop returns to %s", got)
	}

	// Somebody whose link the bank has replaced follows nobody.
	l, stranger := newLinkFrom(t, n, branch), newBrowser(t, n)
	l.start(t, stranger)
	l.url = branch.Do(t, "POST", "/v1/sessions/"+l.session+"/capture-link", appliancetest.JSON(`{"return_url":"`+back+`"}`)).Want(t, 201).Text(t, "url")
	l.consentInApp(t)
	find(t, wantPage(t, stranger.Do(t, "GET", l.path(), nil), 410, "moved"), `data-follows="()"`)
}

func TestOnlyListedSitesCanEmbedThePage(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	browser := newBrowser(t, n)
	embedding := branchWithSettings(t, n, "{embed_origins: [https://www.bank.test]}")
	for l, want := range map[*link][2]string{
		newLink(t, n):                {"frame-ancestors 'none';", "SameSite=Lax"},
		newLinkFrom(t, n, embedding): {"frame-ancestors https://www.bank.test;", "SameSite=None; Partitioned"},
	} {
		h := browser.Do(t, "GET", l.url, nil, "Sec-Fetch-Dest: iframe").Want(t, 200).Header
		if !strings.Contains(h.Get("Content-Security-Policy"), want[0]) || !strings.Contains(h.Get("Set-Cookie"), want[1]) {
			t.Errorf("want %q, got %v", want, h)
		}
	}
	if h := browser.Do(t, "GET", "/capture/embed.js", nil).Want(t, 200).Header; h.Get("Cross-Origin-Resource-Policy") != "cross-origin" {
		t.Errorf("other sites cannot load the script: %v", h)
	}
}

func TestSettingsOfThePage(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	l, browser := newLinkFrom(t, n, branchWithSettings(t, n, `{require_camera: true, require_challenge: true, texts: {en: {start.button: Begin},
  pt: {language.name: Português, start.title: Confirme a sua identidade, reason.retake: Tire outra foto.}}}`)), newBrowser(t, n)
	page := string(browser.Do(t, "GET", l.url, nil, "Accept-Language: pt-BR").Body)
	for _, want := range []string{`<html lang="pt"`, "Confirme a sua identidade", ">Português<", ">Begin<"} {
		if !strings.Contains(page, want) || strings.Contains(page, "<bdi>Identity check") {
			t.Errorf("the page lacks %s, or the organisation's name", want)
		}
	}
	for _, wrong := range []string{"{texts: {it: {start.title: Ciao}}}", "{texts: {en: {start.tilte: Hello}}}", "{texts: {en: {page.step: Step}}}",
		`{embed_origins: ["https://*.bank.test"]}`, "{embed_origins: [https://bank.test/]}", "{return_urls: [http://bank.test]}"} {
		l.branch.Do(t, "POST", "/v1/settings", appliancetest.JSON(map[string]string{"document": "format: 1\ncapture: " + wrong})).Refused(t, "bad-document")
	}
	app := l.uploadPictures(t)
	browser.HTTP.Jar.SetCookies(browser.Request(t, "GET", "/", nil).URL, []*http.Cookie{{Name: "__Secure-capture-token", Value: app.Token}})
	for query, absent := range map[string]string{"": `id="skip"`, "?step=selfie": `type="file"`} {
		if strings.Contains(string(browser.Do(t, "GET", l.path()+query, nil).Want(t, 200).Body), absent) {
			t.Errorf("the page has %s", absent)
		}
	}
	wantCode(t, app.Do(t, "POST", l.path()+"/submit", nil), 409, "wrong_step")
	blurred := app.Do(t, "PUT", l.path()+"/evidence/selfie?lang=pt", jpegBody(appliancetest.Outcome(t, "selfie.blurred")))
	if got := blurred.Text(t, "retake"); got != "Tire outra foto." {
		t.Errorf("the advice is %q", got)
	}
	app.Do(t, "PUT", l.path()+"/evidence/selfie", jpegBody(goodPicture(t))).Want(t, 200)
	l.passAndSubmit(t, app)
}

func TestDocumentIsCheckedOnArrival(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := appliancetest.Start(t) // whose workers are free
	l := newLinkFrom(t, n, n.Home.Key(t, access.Operator))
	app, passport := l.consentInApp(t), appliancetest.Evidence(t).Document
	scan, err := picture.Decode(t.Context(), passport, picture.DefaultLimits())
	if err != nil {
		t.Fatal(err)
	}
	var blank, onTable bytes.Buffer
	if err := cmp.Or(specimen.WriteJPEG(&blank, specimen.AddNoise(picture.New(800, 600), 10), 80),
		specimen.WriteJPEG(&onTable, scan.Extract(scan.Width+400, scan.Height+600, picture.Affine(1, 0, -200, 0, 1, -300), picture.Black), 80)); err != nil {
		t.Fatal(err)
	}
	a := app.Do(t, "PUT", l.path()+"/evidence/document_front", jpegBody(blank.Bytes()))
	if wantStep(t, a, "document_front"); a.Text(t, "retake") == "" {
		t.Errorf("a blank picture gets no advice: %s", a.Body)
	}
	app.Do(t, "POST", l.path()+"/preview", jpegBody([]byte("text"))).Want(t, 204)
	page, _, err := image.DecodeConfig(bytes.NewReader(app.Do(t, "POST", l.path()+"/preview", jpegBody(onTable.Bytes())).Want(t, 200).Body))
	if ratio := float64(page.Width) / float64(page.Height); err != nil || ratio < 1.35 || ratio > 1.45 {
		t.Errorf("the preview is %+v, %v", page, err)
	}
	wantStep(t, app.Do(t, "PUT", l.path()+"/evidence/document_front", jpegBody(passport)), "selfie")
	wantStep(t, app.Do(t, "POST", l.path()+"/skip/document_back", nil), "selfie") // as an app for an earlier release does
	wantStep(t, app.Do(t, "PUT", l.path()+"/evidence/selfie", jpegBody(appliancetest.Evidence(t).Selfie)), "challenge")
	app.Do(t, "POST", l.path()+"/submit", nil).Want(t, 200)
	if got := l.waitForState(t); got != "review" {
		t.Errorf("a session without the challenge is %s", got)
	}
}

func TestResponsesFitTheDescription(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	l, app := newLink(t, n), newDevice(t, n)
	description, err := openapi3.NewLoader().LoadFromData(app.Do(t, "GET", "/capture/openapi.yaml", nil).Want(t, 200).Body)
	if err == nil {
		err = description.Validate(t.Context())
	}
	if err != nil {
		t.Fatal(err)
	}
	call := func(method, route string, body *appliancetest.Body) *appliancetest.Response {
		t.Helper()
		path := strings.NewReplacer("{ticket}", l.ticket(), "{session}", l.session, "{slot}", app.Do(t, "GET", l.path(), nil,
			"Accept: application/json").Text(t, "step")).Replace(route)
		a := app.Do(t, method, path, body, "Accept: application/json").Want(t, 200)
		var got any
		a.JSON(t, &got)
		schema := description.Paths.Find(route).GetOperation(method).Responses.Status(200).Value.Content["application/json"].Schema.Value
		assert.NoError(t, schema.VisitJSON(got), "%s %s", method, route)
		return a
	}
	const at = "/capture/session/{session}"
	call("GET", "/capture/start/{ticket}", nil)
	app.Token = call("POST", "/capture/start/{ticket}", appliancetest.JSON(`{}`)).Text(t, "token")
	call("POST", at+"/consent", appliancetest.JSON(map[string]any{"agree": true, "version": call("GET", at, nil).Text(t, "consent.version")}))
	call("PUT", at+"/evidence/{slot}", jpegBody(goodPicture(t)))
	for _, route := range []string{"/skip/document_back", "/staff", "/resume", "/move"} {
		call("POST", at+route, nil)
	}
	call("PUT", at+"/evidence/{slot}", jpegBody(goodPicture(t)))
	for a := call("POST", at+"/challenge", nil); a.Text(t, "state") == liveness.Running; {
		a = call("POST", at+"/challenge/steps", appliancetest.ChallengeStep(t, a, goodPicture(t), liveness.MinFrames))
	}
	call("GET", at+"/challenge", nil)
	call("POST", at+"/submit", nil)
}

func TestExampleSite(t *testing.T) {
	testtier.Sequential(t)
	testtier.Full(t)
	t.Parallel()
	n := appliancetest.Start(t, appliancetest.Config(func(c *appliance.Config) {
		c.WebhookNetworks = egress.Networks{netip.MustParsePrefix("127.0.0.1/32")}
	}))
	branch := branchWithSettings(t, n, "{embed_origins: [http://localhost:8000]}")
	// The site needs the webhook's secret before it has a port, so the webhook goes through a proxy.
	var site atomic.Pointer[url.URL]
	proxy := httptest.NewServer(&httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(site.Load()) }})
	t.Cleanup(proxy.Close)
	hook := branch.Do(t, "POST", "/v1/webhooks", appliancetest.JSON(map[string]string{"url": proxy.URL + "/hook"})).Want(t, 201)
	ca := n.Appliance().CertificateFile()
	bank := exec.CommandContext(t.Context(), "python3", "../../../docs/integrate/examples/bank.py.txt", "0")
	bank.Env = []string{"GATEHOUSE=" + newDevice(t, n).Origin, "API_KEY=" + branch.Key, "CA=" + ca, "WEBHOOK_SECRET=" + hook.Text(t, "secret")}
	out, err := bank.StdoutPipe()
	if err == nil {
		err = bank.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = bank.Wait() }) // it is killed
	var port int
	if _, err := fmt.Fscanf(out, "listening on port %d\n", &port); err != nil {
		t.Fatal(err)
	}
	site.Store(&url.URL{Scheme: "http", Host: fmt.Sprint("127.0.0.1:", port)})
	visitor := newBrowser(t, n)
	visitor.HTTP.Transport = proxy.Client().Transport
	l := &link{node: n, branch: branch}
	visit := func(method, path string) string {
		l.url = find(t, visitor.Do(t, method, proxy.URL+path, nil), `data-link="([^"]+)"`)
		l.session = "ses_" + l.ticket()[:26]
		return l.url
	}
	first := visit("GET", "/")
	assert.Equal(t, first, visit("GET", "/"), "the link after a reload")
	session := l.session
	assert.NotEqual(t, first, visit("POST", "/renew"), "the renewed link")
	assert.Equal(t, session, l.session, "the session of the renewed link")
	branch.Do(t, "POST", "/v1/sessions/"+session+"/cancel", nil).Want(t, 200)
	visit("POST", "/renew")
	l.passAndSubmit(t, l.uploadPictures(t))
	line, err := bufio.NewReader(out).ReadString('\n') // a surname may have several words
	if surname, ok := strings.CutPrefix(line, l.session+" approved "); err != nil || !ok || surname == "None\n" {
		t.Errorf("the site has got %q, %v", line, err)
	}
}
