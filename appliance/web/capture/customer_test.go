package capture_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"gatehouse/appliance"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/web/capture/journey"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/specimen/head"
	"gatehouse/ui/browser"
)

type device struct {
	browser browser.Name
	isPhone bool
}

func (d device) String() string {
	if d.isPhone {
		return string(d.browser) + " phone"
	}
	return string(d.browser) + " desktop"
}

// customer has opened a capture link in a browser with the fake camera, and consented.
type customer struct {
	*tab
	branch  *appliancetest.Client
	session string
}

func newHead(t *testing.T) *head.Head {
	t.Helper()
	h, err := head.New(t.Context(), enginetest.Cached(t).Faces, appliancetest.Portrait(t, "samples/obama.jpg"), 1)
	if err != nil {
		t.Fatal(err)
	}
	return h
}

// cameraScripts keeps the results of cameraScript, which renders 33 pictures. Tests with a camera are not parallel.
var cameraScripts = map[bool]string{}

// cameraScript returns the script of the fake camera.
func cameraScript(t *testing.T, isPhone bool) string {
	t.Helper()
	if cameraScripts[isPhone] == "" {
		script, err := journey.Camera{Head: newHead(t), Document: appliancetest.Evidence(t).Document, IsPhone: isPhone}.Script()
		require.NoError(t, err, "render the camera's pictures")
		cameraScripts[isPhone] = script
	}
	return cameraScripts[isPhone]
}

// newCustomer starts a node of its own, in which the customer is nobody's duplicate. The node runs the models for
// every picture. scene is as for setScene.
func newCustomer(t *testing.T, d device, scene string) *customer {
	t.Helper()
	n := startBrowserNode(t, appliancetest.Config(func(c *appliance.Config) { c.Engine.Runtime.Cache = nil }))
	t.Cleanup(func() {
		if lines := strings.Split(n.Log(), "\n"); t.Failed() {
			t.Log("the end of the node's log:\n" + strings.Join(lines[max(0, len(lines)-20):], "\n"))
		}
	})
	script := cameraScript(t, d.isPhone)
	c := &customer{tab: openTab(t, d.browser), branch: n.Home.Key(t, access.Operator)}
	width, height := 1280, 900
	if d.isPhone {
		width, height = 390, 780
	}
	c.must(func(ctx context.Context) error { return c.Resize(ctx, width, height) })
	c.must(func(ctx context.Context) error { return c.Preload(ctx, script) })
	created := c.branch.Do(t, "POST", "/v1/sessions", appliancetest.JSON(`{"kind":"identity","capture":{}}`)).Want(t, 201)
	c.session = created.Text(t, "id")
	c.goTo(created.Text(t, "capture_link.url"))
	c.setScene(scene)
	c.click("#start")
	c.click("#agree")
	c.click("#continue")
	c.waitFor(`document.body.dataset.state === "document_front"`)
	return c
}

// setScene changes what the camera shows. scene holds the fields of camera.ts's Scene, in JavaScript.
func (c *customer) setScene(scene string) {
	c.t.Helper()
	evaluate[any](c.tab, "void (sessionStorage.scene = JSON.stringify({"+scene+"}))")
}

// clickScript returns an expression that clicks an element if it is visible and enabled, and yields whether it did. The
// click comes later, because a browser does not answer from a page that it has left.
func clickScript(selector string) string {
	return fmt.Sprintf(`((e) => !!e?.checkVisibility() && !e.disabled && !!setTimeout(() => e.click()))(document.querySelector(%q))`, selector)
}

func (c *customer) click(selector string) {
	c.t.Helper()
	c.waitFor(clickScript(selector))
}

// showsScript returns an expression that is true while the page has an attribute such as data-advice with this value.
func showsScript(attribute, value string) string {
	return fmt.Sprintf(`document.querySelector("[data-%s=%s]")`, attribute, value)
}

// cameraLog is camera.ts's Log.
type cameraLog struct {
	Requests []struct {
		FacingMode string
		Width      struct{ Ideal int }
	}
	Steps   []int
	Selfies []selfieLog
	Colours []struct {
		RGB [3]float64
		MS  float64
	}
	Errors []string
}

type selfieLog struct{ Width, Height int }

// takeLog returns the fake camera's log and empties it. Errors in the page fail the test.
func (c *customer) takeLog() cameraLog {
	c.t.Helper()
	l := evaluate[cameraLog](c.tab, `((text) => (delete sessionStorage.log, JSON.parse(text ?? "{}")))(sessionStorage.log)`)
	for _, e := range l.Errors {
		c.t.Error("the browser says: " + e)
	}
	return l
}

// proceedTo does what the page asks until it shows the given state. It uses the manual shutter only if the page suggests
// that, as it does when the machine is too busy for the detector. It returns the states that it saw, and whether it
// used that shutter.
func (c *customer) proceedTo(goal string) (states []string, usedButton bool) {
	c.t.Helper()
	const mostPages = 30 // with every retake and every try
	for range mostPages {
		// The page may be left at any time, so its state goes through sessionStorage. isLeaving is set on the document, because
		// "window" can already mean the next page. Like a customer, this needs the page's script but not its load event.
		c.poll(`performance.getEntriesByType("navigation")[0].domContentLoadedEventEnd > 0 && (sessionStorage.seen !== String(performance.timeOrigin)
			? (sessionStorage.seen = performance.timeOrigin, sessionStorage.state = document.body.dataset.state)
			: (!document.isLeaving || !unreachable.hidden)
			&& (` + showsScript("advice", "manual") + ` && ` + clickScript("#shutter") + ` && (sessionStorage.usedButton = true)
			|| ` + clickScript("#use") + ` || ` + clickScript("[data-phase=intro] ~ * #begin") + `
			|| (document.isLeaving = ` + clickScript("[data-state=document_back] #skip") + ` || ` + clickScript("#submit") + `
			|| ` + clickScript("#retry") + `)) && false)`)
		state := c.readStorage("state")
		if state == "unavailable" && isStrict() {
			c.t.Fatalf("the page is unavailable after %v", states)
		}
		if states = append(states, state); state == goal {
			evaluate[any](c.tab, `delete sessionStorage.seen`)
			return states, c.readStorage("usedButton") != ""
		}
	}
	c.t.Fatalf("the page never shows %s, but %v", goal, states)
	return nil, false
}
