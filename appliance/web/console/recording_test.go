package console_test

import (
	"os"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/api"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/state"
	"gatehouse/store/testtier"
)

// The branch and a reviewer each add a recording, and the reviewer plays one from its middle. It is ffmpeg's test pattern.
func TestRecordingIsPlayedInTheCase(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := startBrowserNode(t)
	home, e := n.Tenant(t), appliancetest.Evidence(t)
	file, err := os.ReadFile("testdata/recording.webm")
	require.NoError(t, err)
	branch, officer := home.Key(t, access.Operator), home.Key(t, access.Compliance)
	var s api.Session
	for _, reference := range []string{"K-1", "K-2"} { // the second is a duplicate
		form := appliancetest.VerificationFormOf(t, reference, e.Document, slices.Concat(e.Selfie, []byte(reference)))
		branch.Decided(t, branch.Do(t, "POST", "/v1/verifications", form)).JSON(t, &s)
	}
	path := "/v1/sessions/" + s.Id + "/attachments"
	added := branch.Do(t, "POST", path, &appliancetest.Body{Kind: "application/octet-stream", Bytes: file}, "File-Name: call.webm").Want(t, 201)
	part := officer.Do(t, "GET", path+"/"+added.Text(t, "id"), nil, "Purpose: audit", "Range: bytes=100-199").Want(t, 206)
	assert.Equal(t, file[100:200], part.Body, "a range")
	officer.Do(t, "GET", path+"/"+added.Text(t, "id"), nil, "Purpose: audit", "Range: bytes=999999-").Want(t, 416)

	rita := newUser(t, n, home, "Rita", access.Reviewer)
	at := "/console/cases/" + state.CaseID(s.Id)
	rita.get(t, at).want(t, 200).lacks(t, "<video")
	rita.post(t, at+"/claim", nil).want(t, 303)
	b := openTab(t, n, rita)
	b.goTo(at)
	run := func(script string) { b.waitFor(`(() => { ` + script + `; return true })()`) }
	b.click("#attachments .card-action summary")
	b.chooseFile("file", file)
	run(`document.querySelector("#attachments [name=title]").value = "Second call"`)
	b.submitAndWait("#attachments .card-action button", `document.querySelectorAll("video").length === 2`)
	accesses := func() int {
		var found struct{ Total int }
		officer.Do(t, "POST", "/v1/audit/search", appliancetest.JSON(map[string]string{"action": "access.evidence", "object": added.Text(t, "id")})).
			Want(t, 200).JSON(t, &found)
		return found.Total
	}
	assert.Equal(t, 1, accesses(), "accesses before anybody has pressed play")

	run(`window.video = document.querySelector("video"); video.muted = true; video.play()`)
	b.waitFor(`video.currentTime > 0 && video.videoWidth === 160`)
	run(`video.pause(); video.currentTime = 15`)
	b.waitFor(`!video.seeking && video.currentTime === 15`)
	b.waitAndAudit("recording", "true")
	run(`video.load(); video.play()`)
	b.waitFor(`video.currentTime > 0 && video.currentTime < 15`)
	assert.Equal(t, 2, accesses(), "accesses after playing, seeking and loading it again")
}
