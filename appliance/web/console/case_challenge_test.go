package console_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/kyc/capture/liveness"
	"gatehouse/store/testtier"
)

// failChallenge redeems a test tenant's capture link as an app does, and fails a number of tries.
func failChallenge(t *testing.T, n *appliancetest.Node, link, session string, tries int, putPictures func()) {
	t.Helper()
	at, err := url.Parse(link)
	require.NoError(t, err)
	var app struct{ Token string }
	client := n.Dial(t, nil)
	post := func(path string, body *appliancetest.Body, response any) {
		t.Helper()
		r, _ := http.NewRequestWithContext(t.Context(), "POST", "https://"+n.Address()+path, bytes.NewReader(body.Bytes))
		r.Header = http.Header{"Accept": {"application/json"}, "Content-Type": {body.Kind}}
		if app.Token != "" {
			r.Header.Set("Authorization", "Bearer "+app.Token)
		}
		a, err := client.Do(r)
		require.NoError(t, err)
		defer a.Body.Close()
		require.NoError(t, json.NewDecoder(a.Body).Decode(response), path)
		require.Equal(t, http.StatusOK, a.StatusCode, "%s: StatusCode: %s", path, a.Status)
	}
	post(at.Path, appliancetest.JSON(`{}`), &app)
	putPictures()
	var st liveness.Status
	path, frame := "/capture/session/"+session+"/challenge", appliancetest.Outcome(t, "liveness.doubtful")
	for range tries {
		for post(path, appliancetest.JSON(`{"no_flash":true}`), &st); st.State == liveness.Running; {
			entry := liveness.ManifestFrame{SHA256: fmt.Sprintf("%x", sha256.Sum256(frame))}
			manifest, _ := json.Marshal(liveness.Manifest{Nonce: st.Nonce, Step: st.Step.Number, Previous: st.Previous,
				Frames: slices.Repeat([]liveness.ManifestFrame{entry}, liveness.MinFrames)})
			parts := slices.Repeat([]appliancetest.Part{{Name: "frame", Kind: "image/jpeg", Bytes: frame}}, liveness.MinFrames)
			post(path+"/steps", appliancetest.Form(t, slices.Insert(parts, 0, appliancetest.Part{Name: "manifest", Bytes: manifest})...), &st)
		}
	}
}

func TestConsoleShowsPresence(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home, good := n.TestTenant(t, "specimens"), appliancetest.Outcome(t, "approved")
	branch, p := home.Key(t, access.Operator), newUser(t, n, home, "Rita Meyer", access.Operator, access.Reviewer, access.TenantAdmin)
	p.get(t, "/console/settings").want(t, 200).has(t, "Challenge even with a voucher")

	p.get(t, newVerification).want(t, 200).has(t, "The customer is with me")
	at := p.upload(t, "POST", newVerification, verificationForm(t, good, good, "attended", "yes")).want(t, 303).header.Get("Location")
	a := branch.Do(t, "GET", "/v1/sessions/"+find(t, at, `(ses_\w+)`)+"?wait=30s", nil)
	assert.Equal(t, "attended", a.Text(t, "decision.assurance.presence"), "decision.assurance.presence: %s", a.Body)

	// The customer fails a try, and staff finish the session.
	made := branch.Do(t, "POST", "/v1/sessions", appliancetest.JSON(strings.Replace(appliancetest.Request("2"), "{", `{"capture":{},`, 1))).Want(t, 201)
	id := made.Text(t, "id")
	failChallenge(t, n, made.Text(t, "capture_link.url"), id, 1, func() {
		branch.Put(t, id, "document_front", good).Want(t, 200)
		branch.Put(t, id, "document_back", good).Want(t, 200)
		branch.Put(t, id, "selfie", good).Want(t, 200)
	})
	at = "/console/sessions/" + id + "/progress"
	form := p.get(t, at+"?upload=1").want(t, 200).has(t, "The customer is with me").form(t, "/progress")
	p.submit(t, form.with("attended", "yes")).want(t, 400).has(t, "only vouch for a selfie that you upload")
	p.submit(t, form.with("selfie", string(good))).want(t, 400).has(t, "only vouch for a selfie that you upload") // it is the branch system's
	p.submit(t, form.with("attended", "")).want(t, 303)
	at = "/console/cases/" + branch.Do(t, "GET", "/v1/sessions/"+id+"?wait=30s", nil).Text(t, "case")
	p.post(t, at+"/claim", nil).want(t, 303)
	p.get(t, at).want(t, 200).has(t, "A movement was not the one asked for.", "Steps: ", "declined flashing colours", "facing the camera",
		"Tries: 1 judged", "Try 1, step 4", "Capture link from", "used a capture link, and did not pass the video challenge",
		"presence from staff", "/pictures/liveness_frame_5")
}

// The clerk sees that the tries are used up, and the reviewer sees the last one first.
func TestChallengeInBrowser(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := startBrowserNode(t)
	home, good := n.TestTenant(t, "specimens"), appliancetest.Outcome(t, "approved")
	branch, p := home.Key(t, access.Operator), newUser(t, n, home, "Rita Meyer", access.Operator, access.Reviewer)
	b := openTab(t, n, p)
	made := branch.Do(t, "POST", "/v1/sessions", appliancetest.JSON(strings.Replace(appliancetest.Request("2"), "{", `{"capture":{},`, 1))).Want(t, 201)
	id := made.Text(t, "id")
	progress := "/console/sessions/" + id + "/progress"
	b.goTo(progress)
	b.waitAndAudit("capture-copy", `document.querySelector("#link + button")`)
	failChallenge(t, n, made.Text(t, "capture_link.url"), id, 3, func() {
		branch.Put(t, id, "document_front", good).Want(t, 200)
		branch.Put(t, id, "document_back", good).Want(t, 200)
		branch.Put(t, id, "selfie", good).Want(t, 200)
	})
	p.get(t, progress).want(t, 200).has(t, `<b>Challenge</b></div><span class="hint">Finished<`)
	at := "/console/cases/" + branch.Do(t, "POST", "/v1/sessions/"+id+"/submit?wait=30s", nil).Text(t, "case")
	p.post(t, at+"/claim", nil).want(t, 303)
	p.get(t, at).want(t, 200).has(t, "Tries: 3 judged", "Earlier tries (2)", "Try 3, start")
	b.goTo(at)
	b.waitAndAudit("case-challenge", `document.querySelector(".pictures")`)
}

func TestRetakeAndSkippedChallenge(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home, good := n.TestTenant(t, "specimens"), appliancetest.Outcome(t, "approved")
	branch, p := home.Key(t, access.Operator), newUser(t, n, home, "Rita Meyer", access.Reviewer)
	unvouched := strings.Replace(appliancetest.Request("2"), `"branch"`, `"web"`, 1)
	made := branch.Do(t, "POST", "/v1/sessions", appliancetest.JSON(strings.Replace(unvouched, "{", `{"capture":{},`, 1))).Want(t, 201)
	id := made.Text(t, "id")
	redeemLink(t, n, made.Text(t, "capture_link.url"))
	branch.Put(t, id, "document_front", good).Want(t, 200)
	branch.Put(t, id, "selfie", appliancetest.Outcome(t, "selfie.blurred")).Want(t, 200)
	branch.Do(t, "POST", "/v1/sessions/"+id+"/submit?wait=30s", nil)
	p.get(t, "/console/sessions/"+id+"/progress").want(t, 200).has(t, "Retake requested")
	branch.Put(t, id, "selfie", good).Want(t, 200)
	at := "/console/cases/" + branch.Do(t, "POST", "/v1/sessions/"+id+"/submit?wait=30s", nil).Text(t, "case")
	p.get(t, at).want(t, 200).has(t, "used a capture link, but the video challenge was skipped", "Nobody vouches for the selfie")
}
