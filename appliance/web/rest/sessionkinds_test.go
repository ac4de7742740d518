package rest_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/engine/enginetest"
	"gatehouse/store/testtier"
)

const version3 = "Gatehouse-Version: 3"

// wantFields checks the values of a response, given as paths and values in turn.
func wantFields(t *testing.T, a *appliancetest.Response, pairs ...string) *appliancetest.Response {
	t.Helper()
	for i := 0; i < len(pairs); i += 2 {
		if got := a.Text(t, pairs[i]); got != pairs[i+1] {
			t.Fatalf("%s is %q, want %q: %.2500s", pairs[i], got, pairs[i+1], a.Body)
		}
	}
	return a
}

func TestReauthentication(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	home, op := newOperator(t)
	staff, p := home.Key(t, access.Compliance), appliancetest.Evidence(t)
	again := func(selfie []byte) *appliancetest.Response {
		return op.VerifyKind(t, "reauthentication", "anna", selfie)
	}
	checked := wantFields(t, op.VerifyKind(t, "document", "anna", p.Document), "state", "approved", "decision.assurance.presence", "none")
	wantFields(t, staff.Do(t, "GET", "/v1/sessions/"+checked.Text(t, "id")+"/result", nil, purpose), "kind", "document")
	again(p.Selfie).Refused(t, "no-face-on-file")

	first := op.Do(t, "POST", "/v1/verifications?wait=30s", appliancetest.VerificationFormOf(t, "anna", p.Document, p.Selfie))
	wantFields(t, first, "state", "approved")
	other := enginetest.Asset(t, "samples/obama.jpg")
	ok := wantFields(t, again(other), "state", "approved", "face_session", first.Text(t, "id"), "decision.assurance.document", "none")
	wantFields(t, staff.Do(t, "GET", "/v1/sessions/"+ok.Text(t, "id")+"/result", nil, purpose).Want(t, 200), "kind", "reauthentication")
	wantFields(t, again(p.Stranger), "state", "rejected")
	wantFields(t, again(p.Selfie), "state", "review") // the stored picture itself

	subject := first.Text(t, "subject")
	staff.Do(t, "GET", "/v1/subjects/"+subject+"/export", nil, purpose).Want(t, 200)
	staff.Do(t, "GET", "/v1/subjects/"+subject+"/report", nil, purpose).Want(t, 200)
	staff.Do(t, "DELETE", "/v1/subjects/"+subject+"?reason=subject_request", nil).Want(t, 200)
	byID := strings.Replace(appliancetest.RequestOfKind("reauthentication", subject), "subject_ref", "subject", 1)
	op.Do(t, "POST", "/v1/sessions", appliancetest.JSON(byID)).Refused(t, "subject-erased")
}

func TestKindsInATestTenant(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	home := appliancetest.NodeOf(t).TestTenant(t, "specimens")
	op, staff, good := home.Key(t, access.Operator), home.Key(t, access.Compliance), appliancetest.Outcome(t, "approved")
	staff.Do(t, "POST", "/v1/settings", document("format: 1\nreauthentication: {max_attempts: 2}\n")).Want(t, 200)
	watch := staff.Do(t, "POST", "/v1/lists", appliancetest.ListForm(t, "watch", "w-1,organisation,Utopia Trading")).Want(t, 201)
	staff.Do(t, "POST", "/v1/lists/watch/activate", appliancetest.JSON(map[string]string{"version": watch.Text(t, "waiting.id")})).Want(t, 200)
	subject := op.Do(t, "POST", "/v1/verifications?wait=30s", appliancetest.VerificationFormOf(t, "anna", good, good)).Text(t, "subject")
	verify := func(kind, outcome string) *appliancetest.Response {
		return op.VerifyKind(t, kind, "anna", appliancetest.Outcome(t, outcome))
	}
	for _, kind := range []string{"document", "reauthentication"} {
		for _, outcome := range []string{"approved", "rejected", "review"} {
			wantFields(t, verify(kind, outcome), "state", outcome, "kind", kind)
		}
	}
	remote := strings.Replace(appliancetest.RequestOfKind("reauthentication", "anna"), `"branch"`, `"app"`, 1)
	op.Do(t, "POST", "/v1/sessions", appliancetest.JSON(remote)).Refused(t, "too-many-attempts")
	op.Do(t, "POST", "/v1/subjects/"+subject+"/unlock", nil).Want(t, 403)
	staff.Do(t, "POST", "/v1/subjects/"+subject+"/unlock", nil).Want(t, 200)

	doubtful := "/v1/cases/" + verify("reauthentication", "review").Text(t, "case") // it has no name to screen
	staff.Do(t, "POST", doubtful+"/claim", nil).Want(t, 200)
	staff.Do(t, "POST", doubtful+"/decision", appliancetest.JSON(`{"outcome":"approved","reason":"same_person"}`)).Want(t, 200)

	a := op.Do(t, "GET", "/v1/sessions?kind=document", nil).Want(t, 200)
	assert.Equal(t, 3, strings.Count(string(a.Body), `"kind"`), "count of `kind`: %s", a.Body)
	wantFields(t, staff.Do(t, "GET", "/v1/reports/statistics", nil), "current.totals.reauthentications", "4", "current.totals.document_checks_approved", "1")

	wantFields(t, verify("reauthentication", "duplicate.face"), "state", "approved")
	wantFields(t, verify("reauthentication", "screening.hit"), "state", "approved")
	wantFields(t, verify("reauthentication", "blocklist.face"), "state", "review")
	wantFields(t, verify("document", "duplicate.face"), "state", "approved")
	wantFields(t, verify("document", "blocklist.face"), "state", "approved")
	wantFields(t, op.VerifyKind(t, "document", "ben", appliancetest.Outcome(t, "screening.hit")), "state", "review")

	doubtful = "/v1/cases/" + verify("document", "review").Text(t, "case")
	staff.Do(t, "POST", doubtful+"/claim", nil).Want(t, 200)
	a = staff.Do(t, "POST", doubtful+"/retake", appliancetest.JSON(`{"pictures":[{"slot":"selfie"}]}`))
	assert.Contains(t, string(a.Body), "has no selfie")

	create := func(kind, reference string) *appliancetest.Response {
		return op.Do(t, "POST", "/v1/sessions", appliancetest.JSON(appliancetest.RequestOfKind(kind, reference)))
	}
	create("reauthentication", "").Refused(t, "bad-value")
	op.Put(t, create("reauthentication", "anna").Text(t, "id"), "document_front", good).Refused(t, "bad-value")
	op.Put(t, create("document", "").Text(t, "id"), "selfie", good).Refused(t, "bad-value")
}

func TestCancelSession(t *testing.T) {
	t.Parallel()
	home, op := newOperator(t)
	id := op.Create(t)
	path := "/v1/sessions/" + id
	wantFields(t, op.Do(t, "POST", path+"/cancel", nil, version3).Want(t, 200), "state", "cancelled")
	wantFields(t, op.Do(t, "POST", path+"/cancel", nil).Want(t, 200), "state", "expired")
	wantFields(t, op.Do(t, "GET", path+"?wait=30s", nil), "state", "expired")
	op.Put(t, id, "selfie", appliancetest.Evidence(t).Selfie).Refused(t, "session-expired")
	for _, c := range []struct {
		state, version string
		want           bool
	}{{"expired", "2", true}, {"expired", "3", false}, {"cancelled", "3", true}} {
		a := op.Do(t, "GET", "/v1/sessions?state="+c.state, nil, "Gatehouse-Version: "+c.version).Want(t, 200)
		got := strings.Contains(string(a.Body), `"state":"`+c.state+`"`)
		assert.Equal(t, c.want, got, "%+v: whether Body contains `state:`+c.state+``", c)
		assert.Equal(t, c.want, strings.Contains(string(a.Body), id), "%+v: whether Body contains id: %s", c, a.Body)
	}
	if n := appliancetest.Counts(home.Leaves(t))["session.cancel"]; n != 1 {
		t.Errorf("the log has %d cancellations", n)
	}
}
