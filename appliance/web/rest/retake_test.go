package rest_test

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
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
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func encodeJPEG(t *testing.T, p *picture.Picture) []byte {
	t.Helper()
	var b bytes.Buffer
	if err := specimen.WriteJPEG(&b, p, 92); err != nil {
		t.Fatal(err)
	}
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
	if e.Refused != "selfie.no_face" || e.Retake == nil || e.Retake.Code != e.Refused || e.Retake.TriesLeft != 2 ||
		!strings.Contains(e.Retake.Text, "Gesicht") {
		t.Fatalf("without a face: %+v, %+v", e, e.Retake)
	}
	s := decodeSession(t, op.Do(t, "GET", path+"?wait=30s", nil, "Accept-Language: fr"))
	if s.State != "collecting" || s.Decision != nil || len(s.Retakes) != 1 || s.Retakes[0].Slot != "selfie" || !strings.Contains(s.Retakes[0].Text, "visage") {
		t.Errorf("%+v", s)
	}
	op.Put(t, id, "document_front", appliancetest.Evidence(t).Document).Want(t, 200)
	if a := op.Do(t, "POST", path+"/submit", nil).Refused(t, "evidence-missing"); a.Text(t, "field") != "selfie" {
		t.Errorf("%s", a.Body)
	}
	e.Refused, e.Retake = "", nil
	op.Put(t, id, "selfie", distantSelfie(t)).Want(t, 200).JSON(t, &e)
	if e.Refused != "selfie.too_small" || e.Retake == nil || e.Retake.TriesLeft != 1 {
		t.Errorf("from far away: %+v, %+v", e, e.Retake)
	}
	op.Put(t, id, "selfie", appliancetest.Evidence(t).Selfie).Want(t, 200)
	s = decodeSession(t, op.Do(t, "POST", path+"/submit?wait=30s", nil))
	if s.State != "approved" || len(s.Retakes) != 0 || len(s.Decision.Evidence) != 2 || !slices.Contains(s.Decision.Evidence, s.Evidence[0].ID) {
		t.Errorf("%+v, %+v", s, s.Decision)
	}
	op.Put(t, id, "selfie", distantSelfie(t)).Refused(t, "session-closed")
	if n := appliancetest.Counts(home.Leaves(t)); n["decision.make"] != 1 || n["template.enrol"] != 1 {
		t.Errorf("%v", n)
	}
}

// One call keeps the document although the selfie is refused.
func TestRetakeAfterOneCall(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	_, op := newOperator(t)
	p := appliancetest.Evidence(t)
	form := appliancetest.VerificationForm(t, p.Document, facelessSelfie(t))
	first := decodeSession(t, op.Do(t, "POST", "/v1/verifications?wait=30s", form, "Idempotency-Key: one"))
	if first.State != "collecting" || len(first.Evidence) != 2 || len(first.Retakes) != 1 || first.Retakes[0].Slot != "selfie" {
		t.Fatalf("%+v", first)
	}
	if again := decodeSession(t, op.Do(t, "POST", "/v1/verifications?wait=30s", form, "Idempotency-Key: one")); fmt.Sprint(again) != fmt.Sprint(first) {
		t.Errorf("repeated: %+v, first %+v", again, first)
	}
	op.Put(t, first.ID, "selfie", p.Selfie).Want(t, 200)
	if s := decodeSession(t, op.Do(t, "POST", "/v1/sessions/"+first.ID+"/submit?wait=30s", nil)); s.State != "approved" {
		t.Errorf("%+v", s)
	}
}

// firstVersion returns a client of API version 1.
func firstVersion(c *appliancetest.Client) *appliancetest.Client {
	old := *c
	old.Released = true
	return &old
}

// For a client of the first release, sessions end in review, and no selfie is refused on upload.
func TestReleasedSession(t *testing.T) {
	t.Parallel()
	_, op := newOperator(t)
	old := firstVersion(op)
	id := old.Create(t)
	old.Put(t, id, "document_front", appliancetest.Evidence(t).Document).Want(t, 200)
	if a := old.Put(t, id, "selfie", facelessSelfie(t)).Want(t, 200); a.Text(t, "refused") != "" {
		t.Errorf("%s", a.Body)
	}
	path := "/v1/sessions/" + id
	states := streamStatesBy(t, appliancetest.Released(t), old, path, func() { old.Do(t, "POST", path+"/submit", nil).Want(t, 202) })
	if states[len(states)-1] != "review" {
		t.Errorf("told %v", states)
	}
	a := old.Do(t, "GET", path, nil).Want(t, 200)
	if a.Text(t, "state") != "review" || strings.Contains(string(a.Body), "customer") || strings.Contains(string(a.Body), "retake") {
		t.Errorf("%s", a.Body)
	}
	old.Put(t, id, "selfie", appliancetest.Evidence(t).Selfie).Refused(t, "session-closed")
}

// On every route, the response fits the API version that the client knows.
func TestReleasedAnswers(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := appliancetest.Start(t, appliancetest.Port())
	all := n.Home.NewKey(t, access.Roles()...)
	session := all.Filled(t)
	all.Do(t, "POST", "/v1/sessions/"+session+"/submit?wait=30s", nil).Want(t, 200)
	have := appliancetest.UnknownIDs()
	have["session"] = session
	have["subject"] = all.Do(t, "GET", "/v1/sessions/"+session, nil).Text(t, "subject")
	have["entry"] = blockFace(t, all, appliancetest.Evidence(t).Stranger)
	w := appliancetest.Witness(t)
	have["witness"], have["checkpoint"] = w.Vkey(), all.Cosigned(t, w, "tenant")
	have["client"] = n.Home.NewKey(t, access.Operator).ID
	old, last := firstVersion(all), []string{"removeBlocked", "eraseSubject", "sealNode", "unsealNode", "getSealStatus"}
	routes := slices.DeleteFunc(appliancetest.Routes(), appliancetest.ChangesModels)
	slices.SortStableFunc(routes, func(a, b access.Route) int { return slices.Index(last, a.Operation) - slices.Index(last, b.Operation) })
	good := 0
	for _, r := range routes {
		path, body, headers := appliancetest.Example(t, r, have)
		if r.Operation == "streamSession" {
			continue // TestReleasedSession
		}
		if a := old.Do(t, r.Method, path, body, headers...); a.Status < 300 { // Do compares
			good++
		}
	}
	if good < 115 { // the others need more than this node has, such as a case, a second tenant or an HSM
		t.Errorf("%d of %d routes gave more than a problem", good, len(routes))
	}
}

func TestUnknownVersion(t *testing.T) {
	t.Parallel()
	_, op := newOperator(t)
	for _, v := range []string{"4", "0", "", "2.0", "two"} {
		r := op.Request(t, "GET", "/v1/sessions", nil)
		r.Header.Set("Gatehouse-Version", v)
		a, err := op.Send(r)
		if err != nil {
			t.Fatal(err)
		}
		if a.Refused(t, "bad-value"); a.Text(t, "field") != "Gatehouse-Version" || !strings.Contains(a.Text(t, "detail"), "knows 1 to 3") {
			t.Errorf("%q: %s", v, a.Body)
		}
	}
}
