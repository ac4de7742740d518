package capture_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"slices"
	"testing"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/kyc/capture/liveness"
	"gatehouse/store/state"
	"gatehouse/store/testtier"
)

// newOfKind returns a link of the same branch for another kind of session.
func (l *link) newOfKind(t *testing.T, kind string) *link {
	t.Helper()
	a := l.branch.Do(t, "POST", "/v1/sessions", appliancetest.JSON(`{"kind":"`+kind+`","subject_ref":"anna","capture":{}}`)).Want(t, 201)
	return &link{node: l.node, branch: l.branch, session: a.Text(t, "id"), url: a.Text(t, "capture_link.url")}
}

func wantStep(t *testing.T, a *appliancetest.Response, step string) {
	t.Helper()
	if a.Want(t, 200).Text(t, "step") != step {
		t.Fatalf("want the step %s: %s", step, a.Body)
	}
}

// passAndSubmit answers the challenge with specimens. All frames have the time 0, so that no step must be waited for.
func (l *link) passAndSubmit(t *testing.T, app *appliancetest.Device) {
	t.Helper()
	frame := goodPicture(t)
	sum := sha256.Sum256(frame)
	frames := slices.Repeat([]liveness.ManifestFrame{{SHA256: hex.EncodeToString(sum[:])}}, liveness.MinFrames)
	a := app.Do(t, "POST", l.path()+"/challenge", nil).Want(t, 200)
	for step := 1; a.Text(t, "state") == liveness.Running; step++ {
		manifest, err := json.Marshal(liveness.Manifest{Nonce: a.Text(t, "nonce"), Step: step, Previous: a.Text(t, "previous"), Frames: frames})
		if err != nil {
			t.Fatal(err)
		}
		parts := append([]appliancetest.Part{{Name: "manifest", Kind: "application/json", Bytes: manifest}},
			slices.Repeat([]appliancetest.Part{{Name: "frame", Kind: "image/jpeg", Bytes: frame}}, len(frames))...)
		a = app.Do(t, "POST", l.path()+"/challenge/steps", appliancetest.Form(t, parts...)).Want(t, 200)
	}
	app.Do(t, "POST", l.path()+"/submit", nil).Want(t, 200)
}

func TestDocumentOnly(t *testing.T) {
	t.Parallel()
	l := newLink(t, appliancetest.NodeOf(t)).newOfKind(t, state.KindDocument)
	app := l.consentInApp(t)
	wantCode(t, app.Do(t, "PUT", l.path()+"/evidence/selfie", jpegBody(goodPicture(t))), 400, "bad_request")
	wantStep(t, app.Do(t, "PUT", l.path()+"/evidence/document_front", jpegBody(goodPicture(t))), "document_back")
	wantStep(t, app.Do(t, "POST", l.path()+"/skip/document_back", nil), "submit")
	wantCode(t, app.Do(t, "POST", l.path()+"/challenge", nil), 409, "wrong_step")
	app.Do(t, "POST", l.path()+"/submit", nil).Want(t, 200)
	if got := l.waitForState(t); got != "approved" {
		t.Errorf("the session is %s", got)
	}
}

func TestReauthentication(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	first := newLink(t, appliancetest.NodeOf(t))
	enrolled := first.newOfKind(t, state.KindIdentity)
	enrolled.passAndSubmit(t, enrolled.uploadPictures(t))
	if got := enrolled.waitForState(t); got != "approved" {
		t.Fatalf("the first session is %s", got)
	}
	for _, c := range []struct{ selfie, want string }{{"approved", "approved"}, {"selfie.document", "review"}} {
		l := first.newOfKind(t, state.KindReauthentication)
		app := l.consentInApp(t)
		wantCode(t, app.Do(t, "PUT", l.path()+"/evidence/document_front", jpegBody(goodPicture(t))), 400, "bad_request")
		wantStep(t, app.Do(t, "PUT", l.path()+"/evidence/selfie", jpegBody(appliancetest.Outcome(t, c.selfie))), "challenge")
		l.passAndSubmit(t, app)
		if got := l.waitForState(t); got != c.want {
			t.Errorf("with the selfie %s, the session is %s", c.selfie, got)
		}
		wantStep(t, app.Do(t, "GET", l.path(), nil), "done")
	}

	// Links that were issued while attempts were left lead to staff once there are none.
	links := make([]*link, state.DefaultMaxReauthentications)
	for i := range links {
		links[i] = first.newOfKind(t, state.KindReauthentication)
	}
	var last *appliancetest.Response
	for _, l := range links {
		app := l.consentInApp(t)
		a := app.Do(t, "PUT", l.path()+"/evidence/selfie", jpegBody(appliancetest.Outcome(t, "selfie.document")))
		if bytes.Contains(a.Body, []byte("chip_nonce")) {
			t.Errorf("a re-authentication has no chip: %s", a.Body)
		}
		last = app.Do(t, "POST", l.path()+"/submit", nil)
	}
	wantStep(t, last, "staff")
}

func TestTooManyRequestsEndWithStaff(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	l, browser := newLink(t, n), newBrowser(t, n)
	l.start(t, browser)
	for range state.MaxTicketRequests {
		browser.Do(t, "POST", l.path()+"/staff", nil).Want(t, 200)
		browser.Do(t, "POST", l.path()+"/resume", nil).Want(t, 200)
	}
	find(t, wantPage(t, browser.Do(t, "POST", l.path()+"/move", nil), 409, "staff"), `id="(ask)"`)
	browser.Do(t, "POST", l.path()+"/staff", nil).Want(t, 200)
	if a := wantPage(t, browser.Do(t, "POST", l.path()+"/resume", nil), 409, "staff_asked"); bytes.Contains(a.Body, []byte(`id="resume"`)) {
		t.Error("the page offers what is refused")
	}
}
