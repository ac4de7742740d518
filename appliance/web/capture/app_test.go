package capture_test

import (
	"bytes"
	"crypto/ecdh"
	"crypto/hpke"
	"encoding/base64"
	"encoding/json"
	"io"
	"os"
	"regexp"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/client/relay"
	"gatehouse/appliance/kyc/capture/liveness"
)

func readText(t *testing.T, name string) string {
	t.Helper()
	b, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

const manual = "../../../docs/reference/capture-protocol.md"

// placeholder matches the capitals in the manual's example. Methods are not searched for it.
var placeholder = regexp.MustCompile(`\b[A-Z][A-Z_]{2,}\b`)

// matchExample checks that got has all that the manual shows, and learns the values of new placeholders.
func matchExample(t *testing.T, values map[string]string, shown, got any) {
	t.Helper()
	switch shown := shown.(type) {
	case map[string]any:
		members, _ := got.(map[string]any)
		for name, value := range shown {
			matchExample(t, values, value, members[name])
		}
	case string:
		text, _ := got.(string)
		if placeholder.FindString(shown) == shown && values[shown] == "" {
			values[shown] = text
		}
		if want := fillIn(values, shown); text != want || text == "" {
			t.Fatalf("got %q, but the manual shows %s (%q)", text, shown, want)
		}
	default:
		if got != shown {
			t.Fatalf("got %v, but the manual shows %v", got, shown)
		}
	}
}

func fillIn(values map[string]string, text string) string {
	return placeholder.ReplaceAllStringFunc(text, func(name string) string { return values[name] })
}

func TestExampleOfTheManual(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	branch, app := n.TestTenant(t, "specimens").Key(t, access.Operator), newDevice(t, n)
	values := map[string]string{"API_KEY": branch.Key, "PICTURE": string(goodPicture(t))}
	for _, m := range regexp.MustCompile("(?s)```http\n(\\w+) (.*?)\n```\n```json\n(.*?)```").FindAllStringSubmatch(readText(t, manual), -1) {
		head, body, _ := strings.Cut(m[2], "\n\n")
		lines := strings.Split(fillIn(values, head), "\n")
		a := app.Do(t, m[1], lines[0], &appliancetest.Body{Bytes: []byte(fillIn(values, body))}, lines[1:]...)
		var shown, got any
		require.NoError(t, json.Unmarshal([]byte(m[3]), &shown), head)
		require.LessOrEqual(t, a.Status, 201, "%s: Status: %s", head, a.Body)
		a.JSON(t, &got)
		matchExample(t, values, shown, got)
		for a.Text(t, "state") == liveness.Running {
			a = app.Do(t, "POST", lines[0]+"/steps", appliancetest.ChallengeStep(t, a, goodPicture(t), liveness.MinFrames), lines[1]).Want(t, 200)
		}
	}
	l := &link{branch: branch, session: values["SESSION"]}
	if got := l.waitForState(t); got != "approved" {
		t.Errorf("the session is %s", got)
	}
	app.Token = values["TOKEN"]
	if a := app.Do(t, "GET", l.path(), nil); a.Text(t, "step") != "done" || bytes.Contains(a.Body, []byte("approved")) {
		t.Errorf("the app sees %s", a.Body)
	}
}

func seal(key []byte, session, slot string, body []byte) ([]byte, error) {
	public, err := hpke.DHKEM(ecdh.P256()).NewPublicKey(key)
	if err != nil {
		return nil, err
	}
	info := "gatehouse-capture-1 " + session + " " + slot
	return hpke.Seal(public, hpke.HKDFSHA256(), hpke.AES256GCM(), []byte(info), body)
}

func (l *link) encrypt(t *testing.T, slot string, plain *appliancetest.Body) *appliancetest.Body {
	t.Helper()
	key, err := base64.StdEncoding.DecodeString(l.key)
	if err != nil {
		t.Fatal(err)
	}
	body, err := seal(key, l.session, slot, plain.Bytes)
	if err != nil {
		t.Fatal(err)
	}
	return &appliancetest.Body{Kind: regexp.MustCompile(`^[^;]*`).ReplaceAllString(plain.Kind, "application/vnd.gatehouse.hpke"), Bytes: body}
}

func TestEncryptedUploads(t *testing.T) {
	t.Parallel()
	if code := regexp.MustCompile("(?s)```go\n(.*?)```").FindStringSubmatch(readText(t, manual)); !strings.Contains(readText(t, "app_test.go"), code[1]) {
		t.Error("seal is not the manual's")
	}
	n := appliancetest.NodeOf(t)
	l := newLink(t, n)
	app, front := l.consentInApp(t), l.path()+"/evidence/document_front"
	damaged := l.encrypt(t, "document_front", jpegBody(goodPicture(t)))
	damaged.Bytes[len(damaged.Bytes)/2] ^= 1
	for _, wrong := range []*appliancetest.Body{damaged, {Kind: damaged.Kind}, l.encrypt(t, "selfie", jpegBody(goodPicture(t))),
		newLinkFrom(t, n, l.branch).encrypt(t, "document_front", jpegBody(goodPicture(t)))} {
		wantCode(t, app.Do(t, "PUT", front, wrong), 400, "bad_request")
	}
	for _, slot := range []string{"document_front", "document_back", "selfie"} {
		app.Do(t, "PUT", l.path()+"/evidence/"+slot, l.encrypt(t, slot, jpegBody(goodPicture(t)))).Want(t, 200)
	}
	for a := app.Do(t, "POST", l.path()+"/challenge", nil).Want(t, 200); a.Text(t, "state") == liveness.Running; {
		a = app.Do(t, "POST", l.path()+"/challenge/steps", l.encrypt(t, "challenge", appliancetest.ChallengeStep(t, a, goodPicture(t), 6))).Want(t, 200)
	}
	app.Do(t, "POST", l.path()+"/submit", nil).Want(t, 200)
	if got := l.waitForState(t); got != "approved" {
		t.Errorf("the session is %s", got)
	}
}

func TestChipFromAnApp(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	l := newLinkFrom(t, n, n.Tenant(t).Key(t, access.Operator))
	app := l.consentInApp(t)
	files := appliancetest.Answered(t, appliancetest.Chip(t), app.Do(t, "GET", l.path(), nil).Text(t, "chip_nonce"))
	wantCode(t, app.Do(t, "PUT", l.path()+"/chip", appliancetest.Form(t, appliancetest.Part{Name: "chip", Bytes: []byte("text")})), 400, "bad_request")
	app.Do(t, "PUT", l.path()+"/chip", l.encrypt(t, "chip", appliancetest.Form(t, appliancetest.ChipParts(files)...))).Want(t, 200)
	if a := l.branch.Do(t, "GET", "/v1/sessions/"+l.session, nil); a.Text(t, "chip.id") == "" {
		t.Errorf("the session has no chip: %s", a.Body)
	}
}

func TestAppRelaysAChip(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	l := newLinkFrom(t, n, n.Tenant(t).Key(t, access.Operator))
	app := l.consentInApp(t)
	card := &appliancetest.Card{Files: appliancetest.Chip(t)}
	read := func(token string) error {
		require.NoError(t, card.Reset(t.Context()))
		conn, err := relay.Dial(t.Context(), n.GoClient(t, n.Appliance().CaptureAddress(), token), "capture", "session", l.session, "chip", "relay")
		if err != nil {
			return err
		}
		return relay.Serve(t.Context(), conn, card, relay.Options{})
	}
	assert.ErrorContains(t, read(l.branch.Key), "404", "with another credential")
	assert.ErrorContains(t, read(app.Token), "no picture with a readable MRZ", "before the picture")

	app.Do(t, "PUT", l.path()+"/evidence/document_front", jpegBody(appliancetest.Evidence(t).Document)).Want(t, 200)
	require.NoError(t, read(app.Token))
	assert.NotEmpty(t, l.branch.Do(t, "GET", "/v1/sessions/"+l.session, nil).Text(t, "chip.id"), "the session's chip")
}

func TestTokenIsForOneSession(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	l, app := newLink(t, n), newDevice(t, n)
	wantCode(t, app.Do(t, "POST", l.url, appliancetest.JSON(`{"device_secret":"short"}`)), 400, "bad_request")
	request := appliancetest.JSON(`{"device_secret":"0123456789abcdefghijkl"}`)
	token := app.Do(t, "POST", l.url, request).Want(t, 200).Text(t, "token")
	if again := app.Do(t, "POST", l.url, request).Want(t, 200).Text(t, "token"); again != token {
		t.Error("a repeated request got another token")
	}
	wantCode(t, app.Do(t, "POST", l.url, appliancetest.JSON(`{}`)), 409, "link_used")
	for _, wrong := range []string{l.ticket(), l.branch.Key} {
		wantCode(t, app.Do(t, "GET", l.path(), nil, "Authorization: Bearer "+wrong), 404, "link_invalid")
	}
	app.Token = token
	wantCode(t, app.Do(t, "GET", newLinkFrom(t, n, l.branch).path(), nil), 404, "link_invalid")
	app.Do(t, "GET", "/v1/sessions/"+l.session, nil).Want(t, 401)
	wantCode(t, app.Do(t, "POST", l.path()+"/challenge", nil), 409, "wrong_step")
	wantCode(t, app.Do(t, "POST", l.path()+"/submit", nil), 409, "wrong_step")
	wantCode(t, app.Do(t, "PUT", l.path()+"/evidence/liveness_frame_1", jpegBody(goodPicture(t))), 400, "bad_request")
}

func TestBadUploadsChangeNothing(t *testing.T) {
	t.Parallel()
	l := newLink(t, appliancetest.NodeOf(t))
	app, steps := l.uploadPictures(t), l.path()+"/challenge/steps"
	running := app.Do(t, "POST", l.path()+"/challenge", nil).Want(t, 200)
	good := appliancetest.ChallengeStep(t, running, goodPicture(t), 6)
	for _, c := range []struct {
		body   *appliancetest.Body
		status int
		code   string
	}{
		{appliancetest.ChallengeStep(t, running, goodPicture(t)[:2000], 1000), 413, "too_large"},
		{appliancetest.ChallengeStep(t, running, make([]byte, liveness.MaxFrameBytes+1), 6), 413, "too_large"},
		{appliancetest.ChallengeStep(t, running, []byte("not a picture"), 6), 422, "not_a_picture"},
		{appliancetest.ChallengeStep(t, running, goodPicture(t), 1), 400, "bad_request"},
		{&appliancetest.Body{Kind: good.Kind, Bytes: good.Bytes[:len(good.Bytes)-100]}, 400, "bad_request"},
		{fileBody(t, goodPicture(t)), 400, "bad_request"},
		{jpegBody(goodPicture(t)), 400, "bad_request"},
	} {
		wantCode(t, app.Do(t, "POST", steps, c.body), c.status, c.code)
	}
	cut := app.Request(t, "PUT", l.path()+"/evidence/selfie", jpegBody(appliancetest.Outcome(t, "selfie.blurred")))
	cut.Body, cut.GetBody = io.NopCloser(io.MultiReader(io.LimitReader(cut.Body, 4000), iotest.ErrReader(io.ErrClosedPipe))), nil
	if _, err := app.HTTP.Do(cut); err == nil {
		t.Error("half an upload was answered")
	}
	for range 2 { // the second is a retry
		if a := app.Do(t, "POST", steps, good).Want(t, 200); a.Number(t, "step.number") != 2 || a.Number(t, "tries_left") != 3 {
			t.Errorf("after the first step: %s", a.Body)
		}
	}
}
