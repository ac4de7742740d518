package appliance_test

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// simulation is a test tenant and its client.
type simulation struct {
	*appliancetest.Node
	tenant *appliancetest.Tenant
	app    *appliancetest.Client
}

func newSimulation(t *testing.T) *simulation {
	t.Helper()
	n := appliancetest.Start(t, appliancetest.Config(allowLocalWebhooks))
	home := n.TestTenant(t, "specimens")
	return &simulation{n, home, home.Key(t, access.TenantAdmin, access.Operator, access.Reviewer, access.Compliance)}
}

// fillWithSpecimens creates a session of a test tenant that will be approved without running a model.
func fillWithSpecimens(t *testing.T, op *appliancetest.Client) string {
	t.Helper()
	id := op.Create(t)
	for _, slot := range []string{"document_front", "selfie"} {
		op.Put(t, id, slot, appliancetest.Outcome(t, "approved")).Want(t, 200)
	}
	return id
}

// submit creates and submits a session with specimens.
func (r *simulation) submit(t *testing.T, document, selfie string) (id string) {
	t.Helper()
	id = r.app.Create(t)
	r.app.Put(t, id, "document_front", appliancetest.Outcome(t, document)).Want(t, 200)
	r.app.Put(t, id, "selfie", appliancetest.Outcome(t, selfie)).Want(t, 200)
	a, want := r.app.Do(t, "POST", "/v1/sessions/"+id+"/submit", nil), 200 // a simulation may end before the response is written
	if state := a.Text(t, "state"); state == "submitted" || state == "processing" {
		want = 202
	}
	a.Want(t, want)
	return id
}

// waitForState waits until a session reaches a state.
func (r *simulation) waitForState(t *testing.T, id, state string) *appliancetest.Response {
	t.Helper()
	var a *appliancetest.Response
	testwait.Until(t, func() bool {
		a = r.app.Do(t, "GET", "/v1/sessions/"+id, nil).Want(t, 200)
		return a.Text(t, "state") == state
	}, func() string { return id + " is " + state + ", not " + a.Text(t, "state") })
	return a
}

// A developer can simulate every customer outcome without a real customer.
func TestATestTenant(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	r := newSimulation(t)
	t.Run("retakes", r.testRetakes)
	t.Run("other slots", r.testRetakeSlots)
	t.Run("the last try", r.testLastTry)
	t.Run("a rejection", r.testRejection)
	t.Run("a slow one", r.testSlowOutcome)
	t.Run("a person's decision", r.testReviewerDecision)
	t.Run("matches", r.testMatches)
	t.Run("other pictures", r.testOtherPictures)
	t.Run("single capabilities", r.testSingleCapabilities)
	t.Run("a real tenant", r.testRealTenant)
	t.Run("what is left", r.testAuditLogAndMetrics)
}

func (r *simulation) testRetakes(t *testing.T) {
	id := r.app.Create(t)
	r.app.Put(t, id, "document_front", appliancetest.Outcome(t, "document.hidden")).Want(t, 200)
	a := r.app.Put(t, id, "selfie", appliancetest.Outcome(t, "selfie.no_face"), "Accept-Language: de").Want(t, 200)
	assert.Equal(t, "selfie.no_face", a.Text(t, "retake.code"), "on arrival: retake.code")
	assert.Contains(t, a.Text(t, "retake.text"), "Gesicht", "on arrival")
	submit := "/v1/sessions/" + id + "/submit?wait=30s"
	r.app.Do(t, "POST", submit, nil).Refused(t, "evidence-missing")
	approved := appliancetest.Outcome(t, "approved")
	r.app.Put(t, id, "selfie", approved).Want(t, 200)
	a = r.app.Do(t, "POST", submit, nil).Want(t, 200)
	assert.Equal(t, "collecting", a.Text(t, "state"), "submitted: state")
	assert.Contains(t, string(a.Body), `"code":"document.hidden"`, "submitted")
	r.app.Put(t, id, "document_front", approved).Want(t, 200)
	a = r.app.Do(t, "POST", submit, nil).Want(t, 200)
	assert.Equal(t, "approved", a.Text(t, "state"), "submitted again: state")
	assert.Equal(t, "true", a.Text(t, "test"), "submitted again: test")
	a = r.app.Do(t, "GET", "/v1/sessions/"+id+"/result", nil, "Purpose: review").Want(t, 200)
	assert.Equal(t, "UTO", a.Text(t, "document.mrz.fields.issuer"), "document.mrz.fields.issuer")
	assert.Equal(t, "true", a.Text(t, "document.trusted"), "document.trusted")
	assert.Equal(t, "true", a.Text(t, "test"), "test")
}

// testRetakeSlots checks that a retake is requested for the side or frame that has the defect.
func (r *simulation) testRetakeSlots(t *testing.T) {
	for slot, fault := range map[string]string{"document_back": "document.check_digits", "liveness_frame_2": "picture_damaged"} {
		id := r.app.Create(t)
		for _, other := range []string{"document_front", "selfie", "liveness_frame_1"} {
			r.app.Put(t, id, other, appliancetest.Outcome(t, "approved")).Want(t, 200)
		}
		r.app.Put(t, id, slot, appliancetest.Outcome(t, fault)).Want(t, 200)
		a := r.app.Do(t, "POST", "/v1/sessions/"+id+"/submit?wait=30s", nil).Want(t, 200)
		var s struct{ Retakes []struct{ Slot, Code string } }
		a.JSON(t, &s)
		require.Len(t, s.Retakes, 1, "%s: Retakes: %s", slot, a.Body)
		assert.Equal(t, slot, s.Retakes[0].Slot, "Retakes[0].Slot")
		assert.Equal(t, fault, s.Retakes[0].Code, "%s: Retakes[0].Code", slot)
		r.app.Put(t, id, slot, appliancetest.Outcome(t, "approved")).Want(t, 200)
		a = r.app.Do(t, "POST", "/v1/sessions/"+id+"/submit?wait=30s", nil).Want(t, 200)
		assert.Equal(t, "approved", a.Text(t, "state"), "%s: state: %s", slot, a.Body)
	}
}

// testLastTry checks that a session with no attempts left goes to review, as usual.
func (r *simulation) testLastTry(t *testing.T) {
	id := r.app.Create(t)
	r.app.Put(t, id, "document_front", appliancetest.Outcome(t, "approved")).Want(t, 200)
	for _, fault := range []string{"selfie.blurred", "selfie.light", "selfie.too_small"} {
		r.app.Put(t, id, "selfie", appliancetest.Outcome(t, fault)).Want(t, 200)
	}
	a := r.app.Do(t, "POST", "/v1/sessions/"+id+"/submit?wait=30s", nil).Want(t, 200)
	assert.Equal(t, "review", a.Text(t, "state"), "state")
	assert.Contains(t, string(a.Body), "too small")
	r.assertCustomerText(t, id, "We need a little longer to look at your pictures.")
}

// assertCustomerText checks the complete customer-facing text of a session's current decision.
func (r *simulation) assertCustomerText(t *testing.T, id string, want ...string) {
	t.Helper()
	var s struct {
		Decision struct{ Reasons []struct{ Customer string } }
	}
	r.app.Do(t, "GET", "/v1/sessions/"+id, nil).Want(t, 200).JSON(t, &s)
	var told []string
	for _, one := range s.Decision.Reasons {
		if one.Customer != "" {
			told = append(told, one.Customer)
		}
	}
	assert.Equal(t, want, told, "the customer is told %q, want %q", told, want)
}

// testRejection checks that a rejected customer is not asked to wait or to retake a picture.
func (r *simulation) testRejection(t *testing.T) {
	id := r.submit(t, "approved", "rejected")
	r.waitForState(t, id, "rejected")
	r.assertCustomerText(t, id, "We cannot go on with your request. Please ask at the branch.")
}

func (r *simulation) testSlowOutcome(t *testing.T) {
	r.Clock.Stop(t) // the delay is 35 seconds
	id := r.submit(t, "slow", "approved")
	r.Clock.Advance(34 * time.Second)
	a := r.app.Do(t, "GET", "/v1/sessions/"+id, nil).Want(t, 200)
	assert.Contains(t, []string{"submitted", "processing"}, a.Text(t, "state"), "state: %s", a.Body)
	r.Clock.Advance(time.Minute)
	r.waitForState(t, id, "approved")
}

// testReviewerDecision checks that the client is notified of a reviewer's later decision.
func (r *simulation) testReviewerDecision(t *testing.T) {
	var mu sync.Mutex
	var heard []string
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, in *http.Request) {
		b, _ := io.ReadAll(in.Body)
		var m struct {
			Data struct {
				Session, State string
				Test           bool
			}
		}
		if assert.NoError(t, json.Unmarshal(b, &m), "%s", b) {
			assert.True(t, m.Data.Test, "Data.Test: %s", b)
		}
		mu.Lock()
		defer mu.Unlock()
		heard = append(heard, m.Data.Session+" "+m.Data.State)
	}))
	t.Cleanup(receiver.Close)
	hook := r.app.Do(t, "POST", "/v1/webhooks", appliancetest.JSON(map[string]string{"url": receiver.URL})).Want(t, 201).Text(t, "id")
	for state, told := range map[string][]string{"approved": nil, "rejected": {"We cannot go on with your request. Please ask at the branch."}} {
		id := r.submit(t, "approved", "review."+state)
		r.waitForState(t, id, "review")
		a := r.app.Do(t, "GET", "/v1/cases", nil).Want(t, 200)
		assert.Contains(t, string(a.Body), `"test":true`)
		r.Clock.Advance(time.Minute)
		r.waitForState(t, id, state)
		r.assertCustomerText(t, id, told...)
		testwait.Until(t, func() bool {
			mu.Lock()
			defer mu.Unlock()
			return slices.Contains(heard, id+" review") && slices.Contains(heard, id+" "+state)
		}, func() string { return "the webhook hears of both" })
	}
	r.app.Do(t, "DELETE", "/v1/webhooks/"+hook, nil).Want(t, 200)
}

// testMatches checks that an alert, a duplicate and a blocklist match need no preparation, and can be decided.
func (r *simulation) testMatches(t *testing.T) {
	reviewers := []*appliancetest.Client{r.tenant.Key(t, access.Compliance), r.tenant.Key(t, access.Reviewer, access.Compliance)}
	for _, reason := range []string{"screening.hit", "duplicate.face", "blocklist.face"} {
		id := r.submit(t, "approved", reason)
		path := "/v1/cases/" + r.waitForState(t, id, "review").Text(t, "case")
		a := r.app.Do(t, "GET", path, nil, "Purpose: review").Want(t, 200)
		assert.Contains(t, string(a.Body), `"`+reason+`"`, reason)
		for i, reviewer := range reviewers {
			if r.app.Do(t, "GET", "/v1/sessions/"+id, nil).Want(t, 200).Text(t, "state") != "review" {
				break
			}
			reviewer.Do(t, "POST", path+"/claim", nil).Want(t, 200)
			if i == 0 && reason == "screening.hit" {
				judgement := map[string]string{"list": "specimen", "entry": id, "judgement": "false_positive", "rationale": "another date of birth"}
				reviewer.Do(t, "POST", path+"/hits", appliancetest.JSON(judgement)).Want(t, 200)
			}
			reviewer.Do(t, "POST", path+"/decision", appliancetest.JSON(map[string]string{"outcome": "approved", "reason": "confirmed"})).Want(t, 200)
		}
		r.waitForState(t, id, "approved")
	}
}

// testOtherPictures checks that a picture that encodes no outcome is refused with advice, and not stored.
func (r *simulation) testOtherPictures(t *testing.T) {
	id, p := r.app.Create(t), appliancetest.Evidence(t)
	a := r.app.Put(t, id, "selfie", p.Selfie).Want(t, 422).Refused(t, "not-a-specimen")
	assert.Equal(t, "selfie", a.Text(t, "field"), "field")
	assert.Contains(t, a.Text(t, "next"), "gatehouse specimen test")
	a = r.app.Put(t, id, "document_front", appliancetest.Outcome(t, "selfie.blurred")).Refused(t,
		"not-a-specimen")
	assert.Contains(t, a.Text(t, "detail"), "the selfie")
	a = r.app.Do(t, "GET", "/v1/sessions/"+id, nil).Want(t, 200)
	assert.Contains(t, string(a.Body), `"evidence":[]`)
	// A corrupt upload fails as in any other tenant.
	whole := appliancetest.Outcome(t, "approved")
	a = r.app.Put(t, id, "selfie", whole[:len(whole)/2]).Want(t, 200)
	assert.Equal(t, "picture_cut_off", a.Text(t, "retake.code"), "retake.code: %s", a.Body)
}

func (r *simulation) testSingleCapabilities(t *testing.T) {
	part := func(name, outcome string) appliancetest.Part {
		return appliancetest.Part{Name: name, Kind: "image/jpeg", Bytes: appliancetest.Outcome(t, outcome)}
	}
	for _, c := range []struct{ a, b, match string }{{"approved", "approved", "true"}, {"approved", "rejected", "false"}, {"review", "approved", "false"}} {
		a := r.app.Do(t, "POST", "/v1/faces/compare", appliancetest.Form(t, part("a", c.a), part("b", c.b))).Want(t, 200)
		assert.Equal(t, c.match, a.Text(t, "match"), "%+v: match", c)
		assert.Equal(t, "true", a.Text(t, "test"), "%+v: test", c)
	}
	a := r.app.Do(t, "POST", "/v1/faces/compare", appliancetest.Form(t, part("a", "approved"), part("b", "selfie.no_face"))).Refused(t,
		"not-a-picture")
	assert.Equal(t, "b", a.Text(t, "field"), "field: %s", a.Body)
	a = r.app.Do(t, "POST", "/v1/documents/read", appliancetest.Form(t, part("document_front", "approved")),
		"Purpose: support").Want(t, 200)
	assert.Equal(t, "passport", a.Text(t, "document.type"), "document.type: %s", a.Body)
	a = r.app.Do(t, "POST", "/v1/faces/search", appliancetest.Form(t, part("face", "approved")), "Purpose: review").Want(t,
		200)
	assert.Equal(t, "unknown", a.Text(t, "subjects.outcome"), "subjects.outcome")
	assert.NotEqual(t, "0", a.Text(t, "subjects.compared"), "subjects.compared")
	p := appliancetest.Evidence(t)
	r.app.Do(t, "POST", "/v1/faces/search", appliancetest.Form(t, appliancetest.Part{Name: "face", Kind: "image/jpeg", Bytes: p.Selfie}),
		"Purpose: review").Refused(t, "not-a-specimen")
}

// testRealTenant checks that real customers and specimens never meet.
func (r *simulation) testRealTenant(t *testing.T) {
	branch := r.Home.Key(t, access.Operator)
	mine, theirs := r.app.Create(t), branch.Create(t)
	r.app.Do(t, "GET", "/v1/sessions/"+theirs, nil).Want(t, 404)
	branch.Do(t, "GET", "/v1/sessions/"+mine, nil).Want(t, 404)
	r.app.Put(t, theirs, "selfie", appliancetest.Outcome(t, "approved")).Want(t, 404)
	approved := appliancetest.Outcome(t, "approved")
	a := branch.Do(t, "POST", "/v1/verifications?wait=30s", appliancetest.VerificationForm(t, approved, approved)).Want(t, 200)
	assert.Equal(t, "collecting", a.Text(t, "state"), "state")
	assert.Contains(t, string(a.Body), `"code":"picture_specimen"`)
	assert.Empty(t, a.Text(t, "test"), "test")
}

// testAuditLogAndMetrics checks that every audit event is marked as a test, and that the node's statistics exclude them.
func (r *simulation) testAuditLogAndMetrics(t *testing.T) {
	leaves := r.tenant.Leaves(t)
	for _, l := range leaves {
		assert.Equal(t, true, l.Data["test"], "Data[test]: %+v", l)
	}
	counts := appliancetest.Counts(leaves)
	for _, action := range []string{"document.process", "decision.make", "template.enrol", "review.decide", "session.return"} {
		if counts[action] == 0 {
			t.Errorf("no %s in %v", action, counts)
		}
	}
	a := r.Home.Admin.Do(t, "GET", "/metrics", nil).Want(t, 200)
	assert.NotContains(t, string(a.Body), r.tenant.ID, "the metrics know of a test")
	assert.Contains(t, string(a.Body), "gatehouse_jobs_done 0\n", "the metrics know of a test")
}

// A load test verifies as any other tenant does, and after a day there is nothing left.
func TestALoadTestTenant(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	n := appliancetest.Start(t)
	home := n.TestTenant(t, "load")
	op, p := home.Key(t, access.Operator, access.Compliance), appliancetest.Evidence(t)
	a := op.Do(t, "POST", "/v1/verifications?wait=30s", appliancetest.VerificationFormOf(t, "customer 7", p.Document, p.Selfie)).Want(t, 200)
	require.Equal(t, "approved", a.Text(t, "state"), "state")
	require.Equal(t, "true", a.Text(t, "test"), "test")
	require.Equal(t, "interactive", a.Text(t, "priority"), "priority")
	response := n.Home.Admin.Do(t, "GET", "/metrics", nil).Want(t, 200)
	assert.NotContains(t, string(response.Body), home.ID, "the metrics know of a test")
	assert.Contains(t, string(response.Body), "gatehouse_jobs_done 0\n", "the metrics know of a test")
	pictures := func() (count int) {
		require.NoError(t, filepath.WalkDir(filepath.Join(n.Data, "blobs"), func(_ string, d os.DirEntry, err error) error {
			if err == nil && d.Type().IsRegular() {
				count++
			}
			return err
		}))
		return count
	}
	if pictures() != 2 {
		t.Errorf("%d files of two pictures", pictures())
	}
	n.Clock.Advance(24 * time.Hour)
	home.Key(t, access.Auditor).Do(t, "POST", "/v1/audit/exports", appliancetest.JSON(`{}`)).Want(t, 200) // advances the state's clock
	op.Do(t, "GET", "/v1/sessions/"+a.Text(t, "id"), nil).Want(t, 404)
	op.Do(t, "GET", "/v1/subjects/"+a.Text(t, "subject"), nil, "Purpose: review").Want(t, 404)
	if pictures() != 0 {
		t.Errorf("%d files are left", pictures())
	}
}

// A tenant that discards selfies keeps the document and the template.
func TestDiscardedSelfie(t *testing.T) {
	testtier.Sequential(t)
	t.Parallel()
	r := newSimulation(t)
	r.app.Do(t, "POST", "/v1/settings", appliancetest.JSON(map[string]string{"document": "format: 1\ndiscard: {selfie: true}\n"})).Want(t, 200)
	id := r.submit(t, "approved", "approved")
	r.waitForState(t, id, "approved")
	require.NoError(t, r.Appliance().AdvanceClock(t.Context()))
	evidence := "/v1/sessions/" + id + "/evidence/"
	subject := "/v1/subjects/" + r.app.Do(t, "GET", "/v1/sessions/"+id, nil).Text(t, "subject")
	for _, path := range []string{evidence + "selfie", subject + "/report?format=html"} {
		a := r.app.Do(t, "GET", path, nil, "Purpose: review")
		assert.Contains(t, string(a.Body), "discarded after the decision", path)
	}
	r.app.Do(t, "GET", evidence+"selfie", nil, "Purpose: review").Want(t, 404)
	r.app.Do(t, "GET", evidence+"document_front", nil, "Purpose: review").Want(t, 200)
	block := appliancetest.Form(t, appliancetest.Part{Name: "session", Bytes: []byte(id)}, appliancetest.Part{Name: "reason", Bytes: []byte("fraud")})
	r.app.Do(t, "POST", "/v1/blocklist", block).Want(t, 201)
}
