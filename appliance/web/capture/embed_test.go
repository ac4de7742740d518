package capture_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/appliancetest"
	"gatehouse/store/state"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
	"gatehouse/ui/browser"
	"gatehouse/ui/browser/tabtest"
)

// bankPage embeds a link, and lists the script's events.
const bankPage = `<!doctype html><link rel="icon" href="data:,"><body style="margin: 0"><h1>Open an account</h1><div id="check"></div>
<script src="%[1]s/capture/embed.js"></script><script>
const events = [], note = (kind) => (what = "") => events.push(kind + what);
Gatehouse.open({ url: "%[1]s/capture/start/%[2]s", container: check,
	onStep: note(""), onComplete: note("complete"), onExit: note("exit "), onError: note("error ") });
</script>`

// remoteControl lets the bank's page press the controls of a frame from another site. The proxy puts it before the page's script.
const remoteControl = `addEventListener("message", ({ data }) => data.selector && document.querySelector(data.selector)[data.method]());`

// embedding is a bank's page on one site, and a reverse proxy to a node on another.
type embedding struct {
	*tabtest.Tab
	*link
	bank, proxy           string
	isDown, blocksCookies atomic.Bool
	requests              sync.Map // by destination and URI
}

func newEmbedding(t *testing.T) *embedding {
	t.Helper()
	testtier.Sequential(t)
	testtier.Full(t)
	t.Parallel()
	n := appliancetest.NodeOf(t)
	e := &embedding{}
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "https", Host: n.Appliance().CaptureAddress()})
	proxy.Transport = n.Dial(t, nil).Transport
	proxy.ModifyResponse = e.tamper
	e.proxy = tabtest.Serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		e.requests.Store(r.Header.Get("Sec-Fetch-Dest")+" "+r.URL.RequestURI(), true)
		if e.isDown.Load() && r.URL.Path != "/capture/embed.js" {
			http.Error(w, "502 Bad Gateway", http.StatusBadGateway)
			return
		}
		r.Header.Set("Accept-Encoding", "identity")
		proxy.ServeHTTP(w, r)
	}))
	e.bank = strings.Replace(tabtest.Serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, bankPage, e.proxy, r.URL.Path[1:])
	})), "127.0.0.1", "localhost", 1)
	branch := branchWithSettings(t, n, `{return_urls: [https://bank.test/apply], embed_origins: ["`+e.bank+`"]}`)
	e.link = newLinkWithReturn(t, n, branch, state.KindIdentity)
	e.bank += "/" + e.ticket()
	e.Tab = tabtest.Open(t)
	return e
}

func (e *embedding) tamper(r *http.Response) error {
	prefix := remoteControl
	if e.blocksCookies.Load() {
		r.Header.Del("Set-Cookie")
		prefix += `Object.defineProperty(document, "cookie", { get: () => "", set() {} });`
	}
	if path := r.Request.URL.Path; strings.HasPrefix(path, "/capture/assets/capture-") && strings.HasSuffix(path, ".js") {
		r.Header.Del("Content-Length")
		r.Body = struct {
			io.Reader
			io.Closer
		}{io.MultiReader(strings.NewReader(prefix), r.Body), r.Body}
	}
	return nil
}

func (e *embedding) hear(event string) { e.Until(fmt.Sprintf(`events.at(-1) === %q`, event)) }

// press clicks a control in the frame, and waits for an event.
func (e *embedding) press(selector, event string) {
	e.Run(fmt.Sprintf(`frames[0].postMessage({ selector: %q, method: "click" }, "*")`, selector))
	e.hear(event)
}

func (e *embedding) waitForRequest(t *testing.T, prefix string) {
	t.Helper()
	testwait.For(t, "the request "+prefix, func() bool {
		for request := range e.requests.Range {
			if strings.HasPrefix(request.(string), prefix) {
				return true
			}
		}
		return false
	})
}

func TestEmbeddingReportsExitsAndErrors(t *testing.T) {
	e := newEmbedding(t)
	e.Resize(664, 390)
	e.isDown.Store(true)
	e.Go(e.bank)
	entries := tabtest.Ask[int](e.Tab, "history.length")
	e.hear("error unavailable")
	e.isDown.Store(false)
	e.hear("start")
	assert.Equal(t, 390, tabtest.Ask[int](e.Tab, `document.querySelector("iframe").offsetHeight`), "the frame's height in landscape")

	e.press("#start", "consent")
	e.press("#decline", "declined")
	e.press("#return", "exit declined")
	e.press("#continue", "consent")
	e.press("#agree", "consent")
	e.isDown.Store(true)
	e.press("#continue", "error unavailable")
	e.press("#unreachable a", "exit unavailable")
	e.Shot("embedded-unreachable")
	e.isDown.Store(false)
	e.press("#continue", "document_front")
	e.waitForRequest(t, "empty /capture/assets/mesh-")
	e.press("#leave", "leave")
	e.press("#return", "exit left")
	assert.Equal(t, entries, tabtest.Ask[int](e.Tab, "history.length"), "the frame must add nothing to the history")

	e.Do(chromedp.Reload())
	e.hear("document_front")
	e.branch.Do(t, "POST", "/v1/sessions/"+e.session+"/cancel", nil).Want(t, 200)
	e.press("#help", "error cancelled")
	e.press("#return", "exit cancelled")
}

func TestFrameWithoutCookiesFollowsANewTab(t *testing.T) {
	e := newEmbedding(t)
	e.blocksCookies.Store(true)
	e.Go(e.bank)
	e.hear("tab")
	e.Run(`document.querySelector("iframe").focus(); frames[0].postMessage({ selector: "#open", method: "focus" }, "*");
		await new Promise((answered) => { addEventListener("message", answered); frames[0].postMessage("gatehouse-ping", "*") })`)
	e.Do(browser.Press("Enter")) // only a real key or click may open a tab
	e.waitForRequest(t, "document /capture/start/"+e.ticket())

	tab := e.uploadPictures(t)
	e.Do(chromedp.Reload())
	e.hear("ready")
	e.passAndSubmit(t, tab)
	e.hear("complete")
	assert.NotContains(t, tabtest.Ask[string](e.Tab, "events.join()"), "error", "the events since the reload")
}

func TestBackButtonAlwaysChangesTheScreen(t *testing.T) {
	e := newEmbedding(t)
	e.Go(e.proxy + "/capture/ready") // stands for the bank's page
	e.Go(e.proxy + "/capture/start/" + e.ticket())
	e.Click("#start")
	e.Click("#help")
	e.See("[data-state=help]")
	e.Run("setTimeout(() => history.back())")
	e.Click("[data-state=consent] #to-device")
	e.Click("#move")
	e.See("#qr")
	phone := *e.link
	phone.url = tabtest.Ask[string](e.Tab, `new URL(document.querySelector("#link").value).pathname`)
	phone.consentInApp(t)
	e.See("[data-state=moved][data-follows=document_front]")
	e.Run("setTimeout(() => history.back())")
	e.Until(`location.pathname === "/capture/ready"`)
}
