package capture_test

import (
	"bytes"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/kyc/capture/liveness"
	"gatehouse/engine/document/mrz"
	"gatehouse/engine/enginetest"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
	"gatehouse/store/testtier"
)

func asJPEG(t *testing.T, p *picture.Picture) []byte {
	t.Helper()
	var b bytes.Buffer
	require.NoError(t, specimen.WriteJPEG(&b, p, 92))
	return b.Bytes()
}

// The capture protocol lets an app go on after a poor document, whatever the steps say.
func TestFixedSequenceAfterAPoorDocument(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := appliancetest.Start(t) // whose workers are free
	l := newLinkFrom(t, n, n.Home.Key(t, access.Operator))
	app, at, good := l.consentInApp(t), l.path(), appliancetest.Evidence(t)
	blank := asJPEG(t, specimen.AddNoise(picture.New(640, 480), 10))
	wantStep(t, app.Do(t, "PUT", at+"/evidence/document_front", jpegBody(blank)), "document_front")
	app.Do(t, "POST", at+"/skip/document_back", nil).Want(t, 200)
	app.Do(t, "PUT", at+"/evidence/selfie", jpegBody(good.Selfie)).Want(t, 200)
	a := app.Do(t, "POST", at+"/challenge", appliancetest.JSON(`{"no_flash": false}`)).Want(t, 200)
	for a.Text(t, "state") == liveness.Running {
		a = app.Do(t, "POST", at+"/challenge/steps", appliancetest.ChallengeStep(t, a, blank, liveness.MinFrames)).Want(t, 200)
	}
	app.Do(t, "POST", at+"/submit", nil).Want(t, 200)
	require.Equal(t, "collecting", l.waitForState(t), "state after the verification")
	a = app.Do(t, "GET", at, nil)
	wantStep(t, a, "document_front")
	assert.NotEmpty(t, a.Text(t, "retake"), "advice")

	app.Do(t, "PUT", at+"/evidence/document_front", jpegBody(good.Document)).Want(t, 200)
	app.Do(t, "POST", at+"/submit", nil).Want(t, 200)
	assert.Equal(t, "review", l.waitForState(t), "state without a passed challenge")
}

func TestForgeryOutlastsAnExpiredDocument(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := appliancetest.Start(t) // whose workers are free
	l := newLinkFrom(t, n, n.Home.Key(t, access.Operator, access.Reviewer))
	app, at, good := l.consentInApp(t), l.path(), appliancetest.Evidence(t)
	forged, err := specimen.Draw(specimen.Options{
		Format:   mrz.TD3,
		Seed:     7,
		Portrait: appliancetest.Portrait(t, "samples/obama.jpg"),
		Alter:    func(f *mrz.Fields) { f.Surname = "HALVORSEN" },
		Today:    time.Date(2014, 1, 1, 0, 0, 0, 0, time.UTC),
		Font:     enginetest.Asset(t, "OCRB.otf"),
	})
	require.NoError(t, err)
	a := app.Do(t, "PUT", at+"/evidence/document_front", jpegBody(asJPEG(t, forged.Image)))
	assert.Equal(t, "This document has expired. Please use a valid one.", a.Text(t, "retake"), "advice")
	wantStep(t, app.Do(t, "PUT", at+"/evidence/document_front", jpegBody(good.Document)), "selfie")
	app.Do(t, "PUT", at+"/evidence/selfie", jpegBody(good.Selfie)).Want(t, 200)
	app.Do(t, "POST", at+"/submit", nil).Want(t, 200)
	require.Equal(t, "review", l.waitForState(t), "state")

	a = l.branch.Do(t, "GET", "/v1/sessions/"+l.session, nil)
	assert.Regexp(t, "first sent another document.*Printed data matches the MRZ", string(a.Body), "the reviewer's reasons")
	assert.NotContains(t, string(a.Body), "aside_", "slots in the API")
	a = l.branch.Do(t, "GET", "/v1/cases/"+a.Text(t, "case"), nil, "Purpose: review").Want(t, 200)
	assert.Contains(t, a.Text(t, "earlier_pictures"), "slot:document_front", "the first document in the case")
}
