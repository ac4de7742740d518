package console_test

import (
	"bytes"
	"net/url"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
	"gatehouse/store/testtier"
)

func TestOutcomeFollowsFromTheAnswers(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home := n.TestTenant(t, "specimens")
	p, at := newUser(t, n, home, "Rita", access.Reviewer), "/console/cases/"+newCase(t, home)
	p.post(t, at+"/claim", nil).want(t, 303)
	form := url.Values{"asked": {"person", "document"}, "answer.person": {"same_person"}}
	p.post(t, at+"/decide", form).want(t, 400).has(t, "Answer every question", `data-key="a" checked`)
	form.Set("answer.document", "document_forged")
	p.post(t, at+"/decide", form).want(t, 303)
	p.get(t, at).want(t, 200).has(t, "Rejected", "forged or altered")
}

// An ordinary case takes three clicks from the queue, and the customer's page leads to the revocation of that approval.
func TestApproveAndRevokeByClicks(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := startBrowserNode(t)
	home := n.TestTenant(t, "specimens")
	customer := "/console/customers/" + verifySpecimen(t, home, "K-1", "review").Text(t, "subject")
	b := openTab(t, n, newUser(t, n, home, "Carla", access.Compliance))
	click := func(selector string) {
		b.waitFor(`document.querySelector("` + selector + `")`)
		b.click(selector)
	}
	decide := func(answer, outcome, done string) {
		click(".answers [value=" + answer + "]")
		assert.Equal(t, outcome, evaluate[string](b, `document.querySelector(".conclusion").innerText.trim()`), "the outcome that is shown")
		b.screenshot("answered " + done)
		click(".decide .primary")
		b.waitFor(`document.getElementById("status").textContent.endsWith("was ` + done + `.")`)
	}
	b.goTo("/console/queue")
	click("#take")
	decide("same_person", "Approve", "approved")

	for _, task := range []string{"?purpose=review&task=consent", "/export", "/review"} {
		b.goTo(customer + task)
		require.Contains(t, b.text(), "Standing and findings", "the page of the task %s", task)
		b.screenshot("customer " + task[1:])
	}
	click(".menu summary")
	click(".menu [href$=reopen]")
	b.waitAndAudit("correction", `document.querySelector("#reopen")`)
	b.do(sendKeys("#reopen textarea", "Reported by the police"))
	click("#reopen button")
	decide("document_forged", "Reject", "rejected")
}

func TestFirstDocumentIsBesideTheSelfie(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := startBrowserNode(t)
	home, good := n.Tenant(t), appliancetest.Evidence(t)
	branch := home.Key(t, access.Operator)
	made := branch.Do(t, "POST", "/v1/sessions", appliancetest.JSON(`{"kind":"identity","capture":{}}`)).Want(t, 201)
	app := &appliancetest.Device{HTTP: n.Dial(t, nil), Origin: "https://" + n.Appliance().CaptureAddress()}
	session := "/capture/session/" + made.Text(t, "id")
	a := app.Do(t, "POST", made.Text(t, "capture_link.url"), appliancetest.JSON(`{}`)).Want(t, 200)
	app.Token = a.Text(t, "token")
	app.Do(t, "POST", session+"/consent", appliancetest.JSON(map[string]any{"agree": true, "version": a.Text(t, "state.consent.version")})).Want(t, 200)
	stranger := appliancetest.Portrait(t, "samples/biden.jpg")
	stranger = stranger.Extract(540, 700, picture.Crop(300, 40, 540, 700, 540, 700), picture.Replicate) // the head
	expired, err := specimen.Draw(specimen.Options{
		Format:   mrz.TD3,
		Seed:     101,
		Portrait: stranger,
		Today:    time.Date(2014, 1, 1, 0, 0, 0, 0, time.UTC),
		Font:     enginetest.Asset(t, "OCRB.otf"),
	})
	require.NoError(t, err)
	var first bytes.Buffer
	require.NoError(t, specimen.WriteJPEG(&first, expired.Image, 92))
	put := func(slot string, picture []byte) {
		app.Do(t, "PUT", session+"/evidence/"+slot, &appliancetest.Body{Kind: "image/jpeg", Bytes: picture}).Want(t, 200)
	}
	put("document_front", first.Bytes())
	put("document_front", good.Document)
	put("selfie", good.Selfie)
	app.Do(t, "POST", session+"/submit", nil).Want(t, 200)
	at := "/console/cases/" + branch.Decided(t, branch.Do(t, "GET", "/v1/sessions/"+made.Text(t, "id")+"?wait=30s", nil)).Text(t, "case")

	p := newUser(t, n, home, "Rita", access.Reviewer)
	p.post(t, at+"/claim", nil).want(t, 303)
	p.get(t, at).want(t, 200).has(t, "its portrait does not match the selfie")
	b := openTab(t, n, p)
	b.goTo(at)
	b.fitsOnScreen("first document", "#question-aside ~ .evidence:has(.pictures + * .selfie)")
}
