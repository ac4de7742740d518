package capture_test

import (
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"

	"gatehouse/appliance/appliancetest"
	"gatehouse/store/testtier"
	"gatehouse/ui/browser/tabtest"
)

// reachAndReload waits for a state, reloads the page, and expects the same state.
func reachAndReload(b *tabtest.Tab, state string) {
	b.See("body[data-state=" + state + "]")
	b.Do(chromedp.Reload())
	b.See("body[data-state=" + state + "]")
}

// The customer begins on a computer without a camera, and finishes on a phone without script.
func TestEveryStateSurvivesAReload(t *testing.T) {
	testtier.Sequential(t)
	testtier.Full(t)
	t.Parallel()
	n := startBrowserNode(t)
	l := newLink(t, n)
	computer := tabtest.Open(t)
	computer.Preload(`navigator.mediaDevices.getUserMedia = () => Promise.reject(new DOMException("", "NotFoundError"))`)
	computer.Go(l.url)
	reachAndReload(computer, "start")
	computer.Click("a[lang=de]")
	computer.See("html[lang=de]")
	computer.Click("#start")
	reachAndReload(computer, "consent")
	computer.See("html[lang=de]")
	computer.Click("#agree")
	computer.Click("#continue")
	reachAndReload(computer, "document_front")
	computer.See("[data-camera=missing]")
	computer.Choose("#picture", "front.jpg", goodPicture(t))
	computer.Click("#use")
	reachAndReload(computer, "document_back")
	computer.Click("#back")
	reachAndReload(computer, "document_front")
	computer.Click("#keep")
	computer.Click("[data-state=document_back] #skip")
	reachAndReload(computer, "selfie")
	computer.Choose("#picture", "selfie.jpg", appliancetest.Outcome(t, "selfie.blurred"))
	computer.Click("#use")
	computer.See("#problem")
	reachAndReload(computer, "selfie")
	computer.See("#problem")
	computer.Shot("node-retake")
	computer.Click("#help")
	reachAndReload(computer, "help")
	computer.Click("#to-staff")
	reachAndReload(computer, "staff")
	computer.Click("#ask")
	reachAndReload(computer, "staff_asked")
	computer.Click("#resume")
	computer.Click("[data-state=selfie] #to-device")
	reachAndReload(computer, "device")
	computer.Click("#move")
	computer.Until(`document.querySelector("#qr")?.naturalWidth`)
	computer.Shot("node-qr")
	moved := tabtest.Ask[string](computer, `document.querySelector("#link").value`)

	phone := tabtest.Open(t)
	tabtest.Call(phone, emulation.SetScriptExecutionDisabled, emulation.SetScriptExecutionDisabledParams{Value: true})
	phone.Go(moved)
	phone.Click("#start")
	reachAndReload(phone, "selfie")
	reachAndReload(computer, "moved") // it finds out by itself
	computer.Go(moved)
	reachAndReload(computer, "used")

	phone.Shot("node-plain")
	phone.Choose("#picture", "notes.txt", []byte("text"))
	phone.Click("#send")
	phone.Until(`location.pathname.endsWith("/selfie") && !document.querySelector("#problem").hidden`)
	phone.Choose("#picture", "selfie.jpg", goodPicture(t))
	phone.Click("#send")
	reachAndReload(phone, "challenge")
	phone.Shot("node-plain-challenge")
	phone.Click("#skip")
	phone.See("[data-state=checking], [data-state=done]")
	if got := l.waitForState(t); got != "review" {
		t.Errorf("a session without the challenge is %s", got)
	}
	phone.Go(moved)
	reachAndReload(phone, "done")
}
