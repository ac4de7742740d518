package rest_test

import (
	"net/http"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/testtier"
)

// formWithBack is a verification with the back of the document.
func formWithBack(t *testing.T, front, back, selfie []byte) *appliancetest.Body {
	t.Helper()
	jpeg := func(name string, b []byte) appliancetest.Part {
		return appliancetest.Part{Name: name, Kind: "image/jpeg", Bytes: b}
	}
	return appliancetest.Form(t, appliancetest.Part{Name: "session", Kind: "application/json", Bytes: []byte(appliancetest.Request(""))},
		jpeg("document_front", front), jpeg("document_back", back), jpeg("selfie", selfie))
}

// A repeated verification matches only with exactly the same pictures.
func TestVerificationAgainWithOtherPictures(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	_, op := newOperator(t)
	p := appliancetest.Evidence(t)
	before := countSessions(t, op)
	whole, less := formWithBack(t, p.Document, p.Document, p.Selfie), appliancetest.VerificationForm(t, p.Document, p.Selfie)
	first := op.Do(t, "POST", "/v1/verifications?wait=30s", whole, "Idempotency-Key: whole").Want(t, 200)
	for what, other := range map[string]*appliancetest.Body{
		"without the back": less, "another selfie": formWithBack(t, p.Document, p.Document, p.Stranger),
		"another front": formWithBack(t, p.Selfie, p.Document, p.Selfie), "another back": formWithBack(t, p.Document, p.Selfie, p.Selfie),
	} {
		a := op.Do(t, "POST", "/v1/verifications?wait=30s", other, "Idempotency-Key: whole")
		assert.Equal(t, 422, a.Status, "%s: Status: %s", what, a.Body)
		assert.Equal(t, "idempotency-key-reused", a.Problem(t), "%s: Problem", what)
	}
	again := op.Do(t, "POST", "/v1/verifications?wait=30s", whole, "Idempotency-Key: whole").Want(t, 200)
	if withoutHead(t, again.Body) != withoutHead(t, first.Body) {
		t.Errorf("%s, first %s", again.Body, first.Body)
	}
	op.Do(t, "POST", "/v1/verifications?wait=30s", less, "Idempotency-Key: less").Want(t, 200)
	op.Do(t, "POST", "/v1/verifications?wait=30s", whole, "Idempotency-Key: less").Want(t, 422).Refused(t, "idempotency-key-reused")
	if got := countSessions(t, op) - before; got != 2 {
		t.Errorf("%d sessions, want 2", got)
	}
}

// Of two concurrent verifications with one key and different selfies, one succeeds and the other is refused.
// Their pictures are not mixed.
func TestOneKeyTwoSelfiesAtOnce(t *testing.T) {
	t.Parallel()
	home, op := newOperator(t)
	p := appliancetest.Evidence(t)
	before := countSessions(t, op)
	selfies := [][]byte{p.Selfie, p.Stranger}
	var wait sync.WaitGroup
	answers := make([]*appliancetest.Response, len(selfies))
	for i, selfie := range selfies {
		r := op.Request(t, "POST", "/v1/verifications?wait=30s", appliancetest.VerificationForm(t, p.Document, selfie), "Idempotency-Key: two selfies")
		wait.Go(func() {
			var err error
			if answers[i], err = op.Send(r); err != nil {
				t.Error(err)
				answers[i] = &appliancetest.Response{}
			}
		})
	}
	wait.Wait()
	made := 0
	for i, a := range answers {
		switch a.Status {
		case http.StatusOK:
			made++
			kept := home.Key(t, access.Reviewer).Do(t, "GET", "/v1/sessions/"+a.Text(t, "id")+"/evidence/selfie", nil, purpose).Want(t, 200)
			if string(kept.Body) != string(selfies[i]) {
				t.Error("the decision is on another selfie than the caller's")
			}
		default:
			a.Want(t, 422).Refused(t, "idempotency-key-reused")
		}
	}
	got := countSessions(t, op) - before
	assert.Equal(t, 1, made, "made")
	assert.Equal(t, 1, got, "result")
}
