package capture_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
	"gatehouse/engine/specimen/head"
	"gatehouse/store/testtier"
	"gatehouse/ui/browser"
)

func TestOnlyTheFirstSelfieStartsTheChallenge(t *testing.T) {
	t.Parallel()
	n := appliancetest.Start(t) // whose workers are free to check the selfie on arrival
	branch := n.Home.Key(t, access.Operator)
	w := &walker{link: newLinkFrom(t, n, branch), t: t, browser: newBrowser(t, n)}
	w.openLink()
	w.do("start")
	w.do("continue")
	w.load("POST", w.path()+"/evidence/document_front", fileBody(t, appliancetest.Evidence(t).Document))
	if w.screen() == "document_back" {
		w.do("skip")
	}
	offersChallenge := func(query string) bool {
		page := wantPage(t, w.browser.Do(t, "GET", w.path()+query, nil), 200, "selfie")
		find(t, page, `aria-label="(Step 3 of 3)"`)
		return strings.Contains(string(page.Body), `id="begin"`)
	}
	assert.True(t, offersChallenge(""), "the first try must offer the challenge")
	assert.False(t, offersChallenge("?step=selfie"), "the selfie's own step must not offer the challenge")

	faceless := asJPEG(t, specimen.AddNoise(picture.New(640, 480), 10))
	w.browser.Do(t, "POST", w.path()+"/evidence/selfie", fileBody(t, faceless)).Want(t, 200)
	wantCode(t, w.browser.Do(t, "POST", w.path()+"/challenge", appliancetest.JSON(`{}`)), 409, "wrong_step")
	assert.False(t, offersChallenge(""), "the page must not spend a second try by itself")
}

// fitOval makes the face as high as the oval that the page shows.
func (c *customer) fitOval(scene string) {
	c.t.Helper()
	const height = 640
	light := head.Light{Room: [3]float64{0.4, 0.4, 0.4}, Gain: [3]float64{2, 2, 2}}
	rest := newHead(c.t).Render(head.Pose{Distance: 400}, light, head.Camera{Width: 480, Height: height})
	faces, err := enginetest.Cached(c.t).Faces.Detect(c.t.Context(), rest)
	require.NoError(c.t, err, "find the simulated customer's face")
	require.NotEmpty(c.t, faces, "the simulated customer's faces")

	c.waitFor(showsScript("camera", "live"))
	oval := evaluate[float64](c.tab, `((video, oval) => oval.getBoundingClientRect().height
		/ Math.max(video.clientHeight, video.clientWidth * video.videoHeight / video.videoWidth))
		(document.querySelector("video"), document.querySelector(".guide"))`)
	c.setScene(fmt.Sprintf("size: %.3f, %s", oval*height/faces[0].Box.H, scene))
}

// The node refuses the selfie that the page has taken. The customer hears why before any movement, and takes the next one on a
// screen that the message has made smaller.
func TestRefusedSelfieLeadsToItsOwnStep(t *testing.T) {
	testtier.Sequential(t)
	testtier.Full(t)
	c := newCustomer(t, device{browser.Chromium, true}, "")
	c.must(func(ctx context.Context) error { return c.Resize(ctx, 390, 664) })
	c.proceedTo("selfie")
	c.reload(`resolution: 1.5, filter: "blur(9px)"`)
	c.waitFor(showsScript("phase", "intro"))
	c.screenshot("intro")
	c.click("#begin")
	c.waitFor(showsScript("advice", "good"))
	c.screenshot("running")
	c.waitFor(`document.querySelector("#shutter") && !document.querySelector("#problem").hidden`)
	c.setScene("size: 0")
	l := c.takeLog()
	assert.Equal(t, []selfieLog{{720, 960}}, l.Selfies, "the selfies that the page sent by itself")
	assert.Empty(t, l.Steps, "the steps of the challenge")

	for _, screen := range [][2]int{{664, 340}, {390, 664}} {
		c.must(func(ctx context.Context) error { return c.Resize(ctx, screen[0], screen[1]) })
		c.reload("size: 0")
		c.fitOval("hasBystander: true")
		c.waitFor(showsScript("advice", "good") + " || " + showsScript("phase", "preview"))
		c.screenshot(fmt.Sprint("retake-", screen[0]))
		c.waitFor(showsScript("phase", "preview"))
	}
	c.reload("")
	c.click("#use")
	c.waitFor(`document.body.dataset.state === "challenge"`)
	c.takeLog()
}
