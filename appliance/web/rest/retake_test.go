package rest_test

import (
	"bytes"
	"context"
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/engine"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
	"gatehouse/store/testtier"
)

// sessionAnswer is a session as the capturing client sees it.
type sessionAnswer struct {
	ID, State, Failure string
	Evidence           []struct{ ID, Slot, Refused string }
	Retakes            []retake
	Decision           *struct {
		Outcome  string
		Score    *float64
		Reasons  []struct{ Class, Customer string }
		Evidence []string
	}
}

type retake struct {
	Slot, Code, Text string
	TriesLeft        int `json:"tries_left"`
}

func decodeSession(t *testing.T, a *appliancetest.Response) (s sessionAnswer) {
	t.Helper()
	a.Want(t, 200).JSON(t, &s)
	return s
}

func decodePicture(t *testing.T, jpeg []byte) *picture.Picture {
	t.Helper()
	p, err := engine.Decode(context.Background(), jpeg)
	require.NoError(t, err)
	return p
}

func encodeJPEG(t *testing.T, p *picture.Picture) []byte {
	t.Helper()
	var b bytes.Buffer
	require.NoError(t, specimen.WriteJPEG(&b, p, 92))
	return b.Bytes()
}

// cropRows crops a picture from row y0 to row y1.
func cropRows(p *picture.Picture, y0, y1 int) *picture.Picture {
	out := picture.New(p.Width, y1-y0)
	copy(out.Pix, p.Pix[3*y0*p.Width:3*y1*p.Width])
	return out
}

// facelessSelfie returns a selfie from a camera that was held too low.
func facelessSelfie(t *testing.T) []byte {
	p := decodePicture(t, appliancetest.Evidence(t).Stranger)
	return encodeJPEG(t, cropRows(p, p.Height*4/5, p.Height))
}

// distantSelfie returns a selfie taken from far away.
func distantSelfie(t *testing.T) []byte {
	p := decodePicture(t, appliancetest.Evidence(t).Selfie)
	small := p.Resize(60, 60*p.Height/p.Width)
	out := picture.New(640, 480)
	for i := range out.Pix {
		out.Pix[i] = 120
	}
	for y := range small.Height {
		copy(out.Pix[3*((y+100)*out.Width+270):], small.Pix[3*y*small.Width:][:3*small.Width])
	}
	return encodeJPEG(t, out)
}

// A selfie without a face is refused when it arrives, and so is one from too far away; the
// third decides.
func TestSelfieIsRefusedOnArrival(t *testing.T) {
	t.Parallel()
	home, op := newOperator(t)
	id := op.Create(t)
	path := "/v1/sessions/" + id
	var e struct {
		Refused string
		Retake  *retake
	}
	op.Put(t, id, "selfie", facelessSelfie(t), "Accept-Language: de-CH, en;q=0.5").Want(t, 200).JSON(t, &e)
	require.Equal(t, "selfie.no_face", e.Refused, "without a face: Refused")
	require.NotNil(t, e.Retake, "without a face: Retake")
	require.Equal(t, e.Refused, e.Retake.Code, "without a face: Retake.Code")
	require.Equal(t, 2, e.Retake.TriesLeft, "without a face: Retake.TriesLeft")
	require.Contains(t, e.Retake.Text, "Gesicht", "without a face")
	s := decodeSession(t, op.Do(t, "GET", path+"?wait=30s", nil, "Accept-Language: fr"))
	assert.Equal(t, "collecting", s.State, "State")
	assert.Nil(t, s.Decision, "Decision")
	require.Len(t, s.Retakes, 1, "Retakes")
	assert.Equal(t, "selfie", s.Retakes[0].Slot, "Retakes[0].Slot")
	assert.Contains(t, s.Retakes[0].Text, "visage")
	op.Put(t, id, "document_front", appliancetest.Evidence(t).Document).Want(t, 200)
	a := op.Do(t, "POST", path+"/submit", nil).Refused(t, "evidence-missing")
	assert.Equal(t, "selfie", a.Text(t, "field"), "field: %s", a.Body)
	e.Refused, e.Retake = "", nil
	op.Put(t, id, "selfie", distantSelfie(t)).Want(t, 200).JSON(t, &e)
	assert.Equal(t, "selfie.too_small", e.Refused, "from far away: Refused")
	require.NotNil(t, e.Retake, "from far away: Retake")
	assert.Equal(t, 1, e.Retake.TriesLeft, "from far away: Retake.TriesLeft")
	op.Put(t, id, "selfie", appliancetest.Evidence(t).Selfie).Want(t, 200)
	s = decodeSession(t, op.Do(t, "POST", path+"/submit?wait=30s", nil))
	assert.Equal(t, "approved", s.State, "State")
	assert.Empty(t, s.Retakes, "Retakes")
	require.Len(t, s.Decision.Evidence, 2, "Decision.Evidence")
	assert.Contains(t, s.Decision.Evidence, s.Evidence[0].ID)
	op.Put(t, id, "selfie", distantSelfie(t)).Refused(t, "session-closed")
	n := appliancetest.Counts(home.Leaves(t))
	assert.Equal(t, 1, n["decision.make"], "Counts[decision.make]")
	assert.Equal(t, 1, n["template.enrol"], "Counts[template.enrol]")
}

// One call keeps the document although the selfie is refused.
func TestRetakeAfterOneCall(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	_, op := newOperator(t)
	p := appliancetest.Evidence(t)
	form := appliancetest.VerificationForm(t, p.Document, facelessSelfie(t))
	first := decodeSession(t, op.Do(t, "POST", "/v1/verifications?wait=30s", form, "Idempotency-Key: one"))
	require.Equal(t, "collecting", first.State, "first.State")
	require.Len(t, first.Evidence, 2, "first.Evidence")
	require.Len(t, first.Retakes, 1, "first.Retakes")
	require.Equal(t, "selfie", first.Retakes[0].Slot, "first.Retakes[0].Slot")
	if again := decodeSession(t, op.Do(t, "POST", "/v1/verifications?wait=30s", form, "Idempotency-Key: one")); fmt.Sprint(again) != fmt.Sprint(first) {
		t.Errorf("repeated: %+v, first %+v", again, first)
	}
	op.Put(t, first.ID, "selfie", p.Selfie).Want(t, 200)
	s := decodeSession(t, op.Do(t, "POST", "/v1/sessions/"+first.ID+"/submit?wait=30s", nil))
	assert.Equal(t, "approved", s.State, "State")
}
