package rest_test

import (
	"strings"
	"testing"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/engine/enginetest"
	"gatehouse/store/id"
)

// counter is a tenant of its own, with a branch system and two members of compliance.
type counter struct {
	*testing.T
	tenant            *appliancetest.Tenant
	branch, anna, ben *appliancetest.Client
}

func newCounter(t *testing.T, tenant *appliancetest.Tenant) *counter {
	return &counter{t, tenant, tenant.Key(t, access.Operator), tenant.NewKey(t, access.Compliance, access.Reviewer),
		tenant.NewKey(t, access.Compliance, access.Reviewer)}
}

// verify verifies the person of a sample with the passport of a seed, and returns the session as compliance sees it.
func (c *counter) verify(reference string, seed uint64, portrait, selfie string) *appliancetest.Response {
	c.Helper()
	form := appliancetest.VerificationFormOf(c, reference, appliancetest.PassportOf(c, portrait, seed), enginetest.Asset(c, "samples/"+selfie+".jpg"))
	branch := *c.branch
	branch.Released = true // so that a selfie that equals the portrait goes to review, not to a retake
	return c.session(branch.Do(c, "POST", "/v1/verifications?wait=30s", form).Want(c, 200))
}

func (c *counter) session(s *appliancetest.Response) *appliancetest.Response {
	c.Helper()
	return c.anna.Do(c, "GET", "/v1/sessions/"+s.Text(c, "id"), nil).Want(c, 200)
}

// wantSession fails the test unless a session is now in a state, and mentions the texts.
func (c *counter) wantSession(s *appliancetest.Response, state string, texts ...string) *appliancetest.Response {
	c.Helper()
	s = c.session(s)
	for _, text := range append(texts, `"state":"`+state+`"`) {
		if !strings.Contains(string(s.Body), text) {
			c.Fatalf("the session lacks %s: %s", text, s.Body)
		}
	}
	return s
}

// step claims a session's case and sends a request about it.
func (c *counter) step(who *appliancetest.Client, s *appliancetest.Response, what, body string) *appliancetest.Response {
	c.Helper()
	path := "/v1/cases/" + c.session(s).Text(c, "case")
	who.Do(c, "POST", path+"/claim", nil).Want(c, 200)
	return who.Do(c, "POST", path+"/"+what, appliancetest.JSON(body))
}

func (c *counter) approve(who *appliancetest.Client, s *appliancetest.Response, reason string) {
	c.Helper()
	c.step(who, s, "decision", `{"outcome":"approved","reason":"`+reason+`"}`).Want(c, 200)
}

func (c *counter) set(settings string) {
	c.Helper()
	c.tenant.Admin.Do(c, "POST", "/v1/settings", appliancetest.JSON(map[string]string{"document": "format: 1\n" + settings})).Want(c, 200)
}

// nameOn returns the holder of a session's passport.
func (c *counter) nameOn(s *appliancetest.Response) string {
	r := c.anna.Do(c, "GET", "/v1/sessions/"+s.Text(c, "id")+"/result", nil, "Purpose: review").Want(c, 200)
	return r.Text(c, "document.fields.given_names.value") + " " + r.Text(c, "document.fields.surname.value")
}

// list activates a list with one person as entry 1.
func (c *counter) list(name string) {
	c.Helper()
	file := appliancetest.Part{Name: "file", Kind: "text/csv", Bytes: []byte("id,type,name,category\n1,person," + name + ",sanctions\n")}
	l := c.anna.Do(c, "POST", "/v1/lists", appliancetest.Form(c, file, appliancetest.Part{Name: "list", Bytes: []byte("watch")}))
	c.anna.Do(c, "POST", "/v1/lists/watch/activate", appliancetest.JSON(map[string]string{"version": l.Text(c, "waiting.id")})).Want(c, 200)
	c.anna.AwaitRescreening(c, "watch")
}

// A stranger with the customer's data goes to review, and does not become the face on file until a person says so.
func TestAnotherFaceUnderTheSameReference(t *testing.T) {
	t.Parallel()
	c := newCounter(t, appliancetest.NodeOf(t).Home)
	c.approve(c.anna, c.verify("K-1", 7, "biden", "biden"), "confirmed") // the samples have only one picture of him
	stranger := c.wantSession(c.verify("K-1", 7, "obama", "obama2"), "review", "duty.same_face")
	reauthenticated := func() string {
		return c.branch.VerifyKind(t, "reauthentication", "K-1", enginetest.Asset(t, "samples/obama3.jpg")).Text(t, "state")
	}
	if state := reauthenticated(); state == "approved" {
		t.Error("the stranger passes re-authentication")
	}
	for _, version := range []string{"1", "2"} {
		branch := *c.branch
		branch.Released = version == "1"
		shown := branch.Do(t, "GET", "/v1/sessions/"+stranger.Text(t, "id"), nil).Want(t, 200)
		if strings.Contains(string(shown.Body), "same_face") {
			t.Errorf("version %s tells the branch: %s", version, shown.Body)
		}
	}
	report := func() *appliancetest.Response {
		return c.anna.Do(t, "GET", "/v1/reports/face-changes", nil).Want(t, 200)
	}
	if r := report(); r.Number(t, "compared") != 0 {
		t.Errorf("%s", r.Body)
	}

	c.approve(c.anna, stranger, "confirmed")
	if state := reauthenticated(); state != "approved" {
		t.Errorf("after the reviewer's approval: %s", state)
	}
	if r := report(); !strings.Contains(string(r.Body), `"session":"`+stranger.Text(t, "id")) {
		t.Errorf("%s", r.Body)
	}
	c.wantSession(c.verify("K-1", 7, "obama", "obama3"), "approved", "compared with the template on file")
}

// Compliance can take back an approval by the rules, although it has no case.
func TestApprovalByTheRulesIsReopened(t *testing.T) {
	t.Parallel()
	c := newCounter(t, appliancetest.NodeOf(t).Home)
	s := c.wantSession(c.verify("K-1", 7, "obama", "obama2"), "approved")
	reopen := "/v1/cases/" + id.WithKind(id.Case, s.Text(t, "id")) + "/reopen"
	c.tenant.Key(t, access.Reviewer).Do(t, "POST", reopen, appliancetest.JSON(`{}`)).Refused(t, "forbidden")
	c.anna.Do(t, "POST", reopen, appliancetest.JSON(`{"note":"a stranger"}`)).Want(t, 200)
	c.step(c.anna, c.wantSession(s, "review"), "decision", `{"outcome":"rejected","reason":"other_person"}`).Want(t, 200)
	c.branch.VerifyKind(t, "reauthentication", "K-1", enginetest.Asset(t, "samples/obama3.jpg")).Refused(t, "no-face-on-file")
}

// A true match takes back the approval of the same face under another name, and reaches a case that is already open.
func TestTrueMatchReachesTheSameFace(t *testing.T) {
	t.Parallel()
	c := newCounter(t, appliancetest.NodeOf(t).Home)
	customer := c.wantSession(c.verify("K-1", 7, "obama", "obama2"), "approved")
	listed := c.verify("K-2", 8, "obama", "obama3")
	waiting := c.verify("K-3", 9, "obama", "obama3")
	other := c.verify("K-4", 10, "biden", "biden")
	c.list(c.nameOn(listed))
	c.step(c.anna, listed, "hits", `{"list":"watch","entry":"1","judgement":"true_match"}`).Want(t, 200)
	for s, held := range map[*appliancetest.Response]bool{customer: true, waiting: true, other: false} {
		of := c.anna.Do(t, "GET", "/v1/cases/"+c.wantSession(s, "review").Text(t, "case"), nil, "Purpose: review").Want(t, 200)
		if held != (of.Text(t, "desk") == "compliance" && of.Text(t, "same_face_as") == listed.Text(t, "id")) {
			t.Errorf("held is not %v: %s", held, of.Body)
		}
	}
	later := c.anna.Do(t, "GET", "/v1/cases/"+c.verify("K-5", 11, "obama", "obama2").Text(t, "case"), nil, "Purpose: review").Want(t, 200)
	if later.Text(t, "desk") != "compliance" || later.Text(t, "same_face_as") != listed.Text(t, "id") {
		t.Errorf("a later applicant: %s", later.Body)
	}
	// The customer's approval is under review, and nobody else can take their place meanwhile.
	c.wantSession(c.verify("K-1", 7, "biden", "biden"), "review", "duty.same_face")
}

func TestExactHitNeedsTwoPeople(t *testing.T) {
	t.Parallel()
	c := newCounter(t, appliancetest.NodeOf(t).Home)
	c.set("screening: {second_person_for_exact_hits: true}")
	s := c.verify("K-1", 7, "obama", "obama2")
	c.list(c.nameOn(s))
	c.step(c.anna, s, "hits", `{"list":"watch","entry":"1","judgement":"false_positive"}`).Want(t, 200)
	c.approve(c.anna, s, "not_listed")
	c.wantSession(s, "review")
	c.approve(c.ben, s, "not_listed")
	c.wantSession(s, "approved")
	c.set("")
	if now := c.anna.Do(t, "GET", "/v1/settings", nil).Want(t, 200); !strings.Contains(now.Text(t, "document"), "exact_hits") {
		t.Errorf("one person has turned it off: %s", now.Body)
	}
}
