package capture_test

import (
	"testing"

	"gatehouse/store/testtier"
	"gatehouse/ui/browser"
)

// reload loads the page again with another scene and an empty log.
func (c *customer) reload(scene string) {
	c.t.Helper()
	c.setScene(scene)
	evaluate[any](c.tab, `void (window.isOld = true, setTimeout(() => { delete sessionStorage.log; location.reload() }))`)
	c.waitFor(`!window.isOld`)
}

// Every trouble with the camera is named and has a way out. The scenes show no document, so that the shutter stays open.
func TestCameraTrouble(t *testing.T) {
	testtier.Sequential(t)
	testtier.Full(t)
	c := newCustomer(t, device{browser.Chromium, true}, "size: 0")
	c.waitFor(showsScript("camera", "live"))
	if r := c.takeLog().Requests[0]; r.FacingMode != "environment" || r.Width.Ideal < 1920 {
		t.Errorf("for a document the page asks for %+v", r)
	}
	for _, trouble := range []struct{ scene, state string }{
		{`error: "NotAllowedError"`, "denied"}, {`error: "NotFoundError"`, "missing"}, {`error: "NotReadableError"`, "busy"},
		{`error: "OverconstrainedError", errorOnly: "large"`, "live"}, {`error: "NotReadableError", errorOnly: "rear"`, "live"},
	} {
		c.reload("size: 0, " + trouble.scene)
		c.waitFor(showsScript("camera", trouble.state))
		if requests := c.takeLog().Requests; (trouble.state == "denied") != (len(requests) == 1) {
			t.Errorf("%s: the page asked %d times", trouble.scene, len(requests))
		}
		if trouble.state != "live" {
			c.waitFor(`["#choose", "#to-device", "#to-staff"].every((way) => document.querySelector(way).checkVisibility())`)
			c.setScene("size: 0")
			c.click("#restart")
			c.waitFor(showsScript("camera", "live"))
		}
	}

	for _, fault := range []string{"black", "frozen", "unplugged"} {
		c.setScene(`size: 0, fault: "` + fault + `"`)
		c.waitFor(showsScript("camera", fault))
		c.setScene("size: 0")
		evaluate[any](c.tab, `navigator.mediaDevices.dispatchEvent(new Event("devicechange"))`)
		c.waitFor(showsScript("camera", "live")) // without a click
	}

	hide := func(isHidden string) {
		evaluate[any](c.tab, `Object.defineProperty(document, "hidden", {value: `+isHidden+`, configurable: true})
			.dispatchEvent(new Event("visibilitychange"))`)
	}
	hide("true")
	c.waitFor(showsScript("camera", "paused") + " && openCameras().length === 0")
	hide("false")
	c.waitFor(showsScript("camera", "live") + ` && String(openCameras()) === "environment"`)
	c.click("#other-camera")
	c.waitFor(showsScript("camera", "live") + ` && String(openCameras()) === "user"`)
	c.takeLog()
}

// Each flaw of a picture gets its advice, and the shutter fires only without one.
func TestGuidance(t *testing.T) {
	testtier.Sequential(t)
	testtier.Full(t)
	c := newCustomer(t, device{browser.Chromium, true}, "size: 0")
	advises := func(scenes ...[2]string) {
		t.Helper()
		for _, s := range scenes {
			c.setScene(s[0])
			c.waitFor(showsScript("advice", s[1]) + " || " + showsScript("phase", "preview"))
			if evaluate[bool](c.tab, "!!"+showsScript("phase", "preview")) {
				t.Fatalf("the shutter fired at {%s} instead of advising %s", s[0], s[1])
			}
			c.screenshot(s[1])
		}
		c.setScene("")
		c.waitFor(showsScript("phase", "preview") + " || " + showsScript("advice", "manual") + " && " + clickScript("#shutter") + " && false")
		c.setScene("size: 0") // for the next page
		c.click("#use")
	}
	advises([][2]string{
		{"size: 0", "no_document"}, {"size: 0.5", "document_closer"}, {"size: 1.4", "document_back"}, {`filter: "brightness(0.25)"`, "dark"},
		{`filter: "brightness(2)"`, "bright"}, {"hasGlare: true", "glare"}, {`filter: "blur(5px)"`, "blurred"},
		{`filter: "blur(5px)", isShaking: true`, "steady"},
	}...)
	c.proceedTo("selfie")
	c.click("#choose")
	c.waitFor(`document.querySelector("#shutter")`)
	advises([][2]string{
		{"size: 0", "no_face"}, {"size: 0.45", "face_closer"}, {"size: 2.3", "face_back"}, {"shift: 0.22", "face_centre"},
		{"hasCompanion: true", "several_faces"}, {`filter: "brightness(0.15)"`, "dark"},
	}...)
	c.waitFor(`document.body.dataset.state === "challenge"`)
	c.waitFor(showsScript("camera", "live") + ` && String(openCameras()) === "user"`)

	const limit = 1_500_000
	if size := evaluate[int](c.tab, `Promise.all([location.href, ...[...document.querySelectorAll("link[rel=stylesheet], script, #camera")]
		.flatMap((e) => e.href ?? e.src ?? [e.dataset.worker, e.dataset.model])].map(async (url) => (await (await fetch(url)).blob()).size))
		.then((sizes) => sizes.reduce((a, b) => a + b))`); size > limit {
		t.Errorf("the page with the detector has %d bytes", size)
	}

	// Without the detector, the customer is sent to the manual shutter.
	c.setScene("hasNoWorkers: true")
	c.goTo(evaluate[string](c.tab, `location.origin + location.pathname`) + "?step=selfie")
	c.waitFor(showsScript("advice", "manual"))
	c.click("#shutter")
	c.click("#use")
	c.waitFor(`document.body.dataset.state === "challenge"`)
	c.takeLog()
}
