package rest_test

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/engine"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
)

// taken is a session as the capturing client sees it.
type taken struct {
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

func takenOf(t *testing.T, a *appliancetest.Response) (s taken) {
	t.Helper()
	a.Want(t, 200).JSON(t, &s)
	return s
}

func photo(t *testing.T, jpeg []byte) *picture.Picture {
	t.Helper()
	p, err := engine.Decode(context.Background(), jpeg)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func jpegOf(t *testing.T, p *picture.Picture) []byte {
	t.Helper()
	var b bytes.Buffer
	if err := specimen.WriteJPEG(&b, p, 92); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

// rows crops a picture from row y0 to row y1.
func rows(p *picture.Picture, y0, y1 int) *picture.Picture {
	out := picture.New(p.Width, y1-y0)
	copy(out.Pix, p.Pix[3*y0*p.Width:3*y1*p.Width])
	return out
}

// faceless returns a selfie from a camera that was held too low.
func faceless(t *testing.T) []byte {
	p := photo(t, appliancetest.Evidence(t).Stranger)
	return jpegOf(t, rows(p, p.Height*4/5, p.Height))
}

// distant returns a selfie taken from far away.
func distant(t *testing.T) []byte {
	p := photo(t, appliancetest.Evidence(t).Selfie)
	small := p.Resize(60, 60*p.Height/p.Width)
	out := picture.New(640, 480)
	for i := range out.Pix {
		out.Pix[i] = 120
	}
	for y := range small.Height {
		copy(out.Pix[3*((y+100)*out.Width+270):], small.Pix[3*y*small.Width:][:3*small.Width])
	}
	return jpegOf(t, out)
}

// unfocused returns a picture that is too blurred to read.
func unfocused(t *testing.T, jpeg []byte) []byte {
	p := photo(t, jpeg)
	return jpegOf(t, p.Resize(p.Width/9, p.Height/9).Resize(p.Width, p.Height))
}

// A selfie without a face is refused when it arrives, and so is one from too far away; the
// third decides.
func TestSelfieIsRefusedOnArrival(t *testing.T) {
	t.Parallel()
	home, op := operator(t)
	id := op.Create(t)
	path := "/v1/sessions/" + id
	var e struct {
		Refused string
		Retake  *retake
	}
	op.Put(t, id, "selfie", faceless(t), "Accept-Language: de-CH, en;q=0.5").Want(t, 200).JSON(t, &e)
	if e.Refused != "selfie.no_face" || e.Retake == nil || e.Retake.Code != e.Refused || e.Retake.TriesLeft != 2 ||
		!strings.Contains(e.Retake.Text, "Gesicht") {
		t.Fatalf("without a face: %+v, %+v", e, e.Retake)
	}
	s := takenOf(t, op.Do(t, "GET", path+"?wait=30s", nil, "Accept-Language: fr"))
	if s.State != "collecting" || s.Decision != nil || len(s.Retakes) != 1 || s.Retakes[0].Slot != "selfie" || !strings.Contains(s.Retakes[0].Text, "visage") {
		t.Errorf("%+v", s)
	}
	op.Put(t, id, "document_front", appliancetest.Evidence(t).Document).Want(t, 200)
	if a := op.Do(t, "POST", path+"/submit", nil).Refused(t, "evidence-missing"); a.Text(t, "field") != "selfie" {
		t.Errorf("%s", a.Body)
	}
	e.Refused, e.Retake = "", nil
	op.Put(t, id, "selfie", distant(t)).Want(t, 200).JSON(t, &e)
	if e.Refused != "selfie.too_small" || e.Retake == nil || e.Retake.TriesLeft != 1 {
		t.Errorf("from far away: %+v, %+v", e, e.Retake)
	}
	op.Put(t, id, "selfie", appliancetest.Evidence(t).Selfie).Want(t, 200)
	s = takenOf(t, op.Do(t, "POST", path+"/submit?wait=30s", nil))
	if s.State != "approved" || len(s.Retakes) != 0 || len(s.Decision.Evidence) != 2 || !slices.Contains(s.Decision.Evidence, s.Evidence[0].ID) {
		t.Errorf("%+v, %+v", s, s.Decision)
	}
	op.Put(t, id, "selfie", distant(t)).Refused(t, "session-closed")
	if n := appliancetest.Counts(home.Leaves(t)); n["decision.make"] != 1 || n["template.enrol"] != 1 {
		t.Errorf("%v", n)
	}
}

// A blurred document is not a mismatch: it is retaken, and the selfie is kept.
func TestDocumentIsTakenAgain(t *testing.T) {
	t.Parallel()
	home, op := operator(t)
	p := appliancetest.Evidence(t)
	id := op.Create(t)
	path := "/v1/sessions/" + id
	op.Put(t, id, "document_front", unfocused(t, p.Document)).Want(t, 200)
	op.Put(t, id, "selfie", p.Selfie).Want(t, 200)
	s := takenOf(t, op.Do(t, "POST", path+"/submit?wait=30s", nil))
	if s.State != "collecting" || s.Decision != nil || len(s.Retakes) != 1 || s.Retakes[0].Slot != "document_front" ||
		s.Retakes[0].Code != "document.blurred" || s.Retakes[0].TriesLeft != 2 {
		t.Fatalf("%+v", s)
	}
	if n := appliancetest.Counts(home.Leaves(t)); n["session.return"] != 1 || n["decision.make"]+n["template.enrol"] != 0 {
		t.Errorf("%v", n)
	}
	if a := op.Do(t, "POST", path+"/submit", nil).Refused(t, "evidence-missing"); a.Text(t, "field") != "document_front" {
		t.Errorf("%s", a.Body)
	}
	op.Put(t, id, "document_front", p.Document).Want(t, 200)
	if s := takenOf(t, op.Do(t, "POST", path+"/submit?wait=30s", nil)); s.State != "approved" || s.Failure != "" {
		t.Errorf("%+v", s)
	}
}

// When the attempts are used up, the session goes to review.
func TestTriesUsedUpAreReviewed(t *testing.T) {
	t.Parallel()
	_, op := operator(t)
	id := op.Create(t)
	op.Put(t, id, "document_front", appliancetest.Evidence(t).Document).Want(t, 200)
	for _, selfie := range [][]byte{faceless(t), distant(t), unfocused(t, faceless(t))} {
		op.Put(t, id, "selfie", selfie).Want(t, 200)
	}
	if a := op.Put(t, id, "selfie", appliancetest.Evidence(t).Selfie).Refused(t, "tries-used-up"); a.Text(t, "detail") != "Three selfies were sent" ||
		a.Text(t, "next") != "begin a new session" {
		t.Errorf("%s", a.Body)
	}
	s := takenOf(t, op.Do(t, "POST", "/v1/sessions/"+id+"/submit?wait=30s", nil))
	if s.State != "review" || len(s.Retakes) != 0 || len(s.Decision.Reasons) == 0 || s.Decision.Reasons[0].Class != "retake" {
		t.Errorf("%+v, %+v", s, s.Decision)
	}
}

// One call keeps the document although the selfie is refused.
func TestRetakeAfterOneCall(t *testing.T) {
	t.Parallel()
	_, op := operator(t)
	p := appliancetest.Evidence(t)
	form := appliancetest.VerificationForm(t, p.Document, faceless(t))
	first := takenOf(t, op.Do(t, "POST", "/v1/verifications?wait=30s", form, "Idempotency-Key: one"))
	if first.State != "collecting" || len(first.Evidence) != 2 || len(first.Retakes) != 1 || first.Retakes[0].Slot != "selfie" {
		t.Fatalf("%+v", first)
	}
	if again := takenOf(t, op.Do(t, "POST", "/v1/verifications?wait=30s", form, "Idempotency-Key: one")); fmt.Sprint(again) != fmt.Sprint(first) {
		t.Errorf("repeated: %+v, first %+v", again, first)
	}
	op.Put(t, first.ID, "selfie", p.Selfie).Want(t, 200)
	if s := takenOf(t, op.Do(t, "POST", "/v1/sessions/"+first.ID+"/submit?wait=30s", nil)); s.State != "approved" {
		t.Errorf("%+v", s)
	}
}

// Two concurrent retakes use two attempts, and the later one applies.
func TestRetakesAtOnce(t *testing.T) {
	t.Parallel()
	_, op := operator(t)
	p := appliancetest.Evidence(t)
	id := op.Create(t)
	op.Put(t, id, "selfie", faceless(t)).Want(t, 200)
	var both sync.WaitGroup
	answers := make([]*appliancetest.Response, 2)
	for i, selfie := range [][]byte{p.Selfie, p.Stranger} {
		r := op.Request(t, "PUT", "/v1/sessions/"+id+"/evidence/selfie", &appliancetest.Body{Kind: "image/jpeg", Bytes: selfie})
		both.Go(func() { answers[i], _ = op.Send(r) })
	}
	both.Wait()
	for _, a := range answers {
		if a == nil || a.Status != 200 && a.Problem(t) != "session-closed" { // replaced meanwhile
			t.Errorf("%+v", a)
		}
	}
	if s := takenOf(t, op.Do(t, "GET", "/v1/sessions/"+id, nil)); len(s.Evidence) != 1 || len(s.Retakes) != 0 {
		t.Errorf("%+v", s)
	}
	op.Put(t, id, "selfie", p.Selfie[:len(p.Selfie)-1]).Refused(t, "tries-used-up")
}

// released returns a client of API version 1.
func released(c *appliancetest.Client) *appliancetest.Client {
	old := *c
	old.Released = true
	return &old
}

// For a client of the first release, sessions end in review, and no selfie is refused on upload.
func TestReleasedSession(t *testing.T) {
	t.Parallel()
	_, op := operator(t)
	old := released(op)
	id := old.Create(t)
	old.Put(t, id, "document_front", appliancetest.Evidence(t).Document).Want(t, 200)
	if a := old.Put(t, id, "selfie", faceless(t)).Want(t, 200); a.Text(t, "refused") != "" {
		t.Errorf("%s", a.Body)
	}
	path := "/v1/sessions/" + id
	states := eventsBy(t, appliancetest.Released(t), old, path, func() { old.Do(t, "POST", path+"/submit", nil).Want(t, 202) })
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
	t.Parallel()
	n := appliancetest.Start(t, appliancetest.Port())
	all := n.Home.NewKey(t, access.Roles()...)
	session := all.Filled(t)
	all.Do(t, "POST", "/v1/sessions/"+session+"/submit?wait=30s", nil).Want(t, 200)
	have := appliancetest.UnknownIDs()
	have["session"] = session
	have["subject"] = all.Do(t, "GET", "/v1/sessions/"+session, nil).Text(t, "subject")
	have["entry"] = block(t, all, appliancetest.Evidence(t).Stranger)
	w := appliancetest.Witness(t)
	have["witness"], have["checkpoint"] = w.Vkey(), all.Cosigned(t, w, "tenant")
	have["client"] = n.Home.NewKey(t, access.Operator).ID
	old, last := released(all), []string{"removeBlocked", "eraseSubject", "sealNode", "unsealNode", "getSealStatus"}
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
	_, op := operator(t)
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

// A poor picture does not let a customer avoid escalation to compliance.
func TestNoRetakeBeforeCompliance(t *testing.T) {
	t.Parallel()
	home, op := operator(t)
	p := appliancetest.Evidence(t)
	home.Key(t, access.Compliance).Do(t, "POST", "/v1/blocklist", appliancetest.Form(t, appliancetest.Part{Name: "reason", Bytes: []byte("tried stolen cards")},
		appliancetest.Part{Name: "face", Kind: "image/jpeg", Bytes: p.Selfie})).Want(t, 201)
	id := op.Create(t)
	op.Put(t, id, "document_front", unfocused(t, p.Document)).Want(t, 200)
	op.Put(t, id, "selfie", p.Selfie).Want(t, 200)
	if s := takenOf(t, op.Do(t, "POST", "/v1/sessions/"+id+"/submit?wait=30s", nil)); s.State != "review" {
		t.Errorf("%+v", s)
	}
}
