package rest_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/kyc/review"
	"gatehouse/store/audit/bundle"
	"gatehouse/store/testtier"
)

// caseAnswer is a case in an API response.
type caseAnswer struct {
	ID, Session, State string
	Desk               string `json:"desk"`
	Priority, People   int
	Voted, Overdue     bool
	Reasons            []string
	ClaimedBy          string `json:"claimed_by"`
	Steps              []caseStep
	Review             *reviewAnswer
	EarlierPictures    []struct{ ID, Slot string } `json:"earlier_pictures"`
	EarlierDecisions   []struct{ Outcome string }  `json:"earlier_decisions"`
}

type caseStep struct{ Action, By, Outcome, Reason, Note string }

type reviewAnswer struct {
	Outcome, Reason string
	DecidedBy       string `json:"decided_by"`
	Votes           []caseStep
}

func decodeCase(t *testing.T, a *appliancetest.Response) (c caseAnswer) {
	t.Helper()
	a.Want(t, 200).JSON(t, &c)
	return c
}

// createDuplicates creates sessions that need review: one face under several names.
func createDuplicates(t *testing.T, home *appliancetest.Tenant, n int) (sessions []string) {
	t.Helper()
	p := appliancetest.Evidence(t)
	for i := range n + 1 {
		a := home.Key(t, access.Operator).Do(t, "POST", "/v1/verifications?wait=30s", appliancetest.VerificationFormOf(t,
			fmt.Sprint("customer ", i), p.Document, p.Selfie)).Want(t, 200)
		if want := map[bool]string{true: "approved", false: "review"}[i == 0]; a.Text(t, "state") != want {
			t.Fatalf("%d: %s", i, a.Body)
		}
		if i > 0 {
			sessions = append(sessions, a.Text(t, "id"))
		}
	}
	return sessions
}

func postToCase(t *testing.T, c *appliancetest.Client, id, path string, in any, headers ...string) *appliancetest.Response {
	t.Helper()
	var body *appliancetest.Body
	if in != nil {
		body = appliancetest.JSON(in)
	}
	return c.Do(t, "POST", "/v1/cases/"+id+"/"+path, body, headers...)
}

var approve = map[string]string{"outcome": "approved", "reason": "other_on_file", "note": "They are twins: Ann & <b>Bea</b>"}

// A reviewer decides what the rules left open. Both decisions are kept, and a client of the first API version
// sees the effective one.
func TestPersonDecides(t *testing.T) {
	t.Parallel()
	home := appliancetest.NodeOf(t).TestTenant(t, "specimens")
	id := verifySpecimen(t, home, "K-1", "duplicate.face").Text(t, "id")
	staff, op := home.Key(t, access.Reviewer), home.Key(t, access.Operator)
	path := "/v1/sessions/" + id
	var page struct {
		Cases               []caseAnswer
		Free, Mine, Overdue int
	}
	staff.Do(t, "GET", "/v1/cases", nil).Want(t, 200).JSON(t, &page)
	if len(page.Cases) != 1 || page.Free != 1 || page.Mine != 0 || page.Cases[0].Priority != 2 ||
		!slices.Equal(page.Cases[0].Reasons, []string{"duplicate.face"}) {
		t.Fatalf("%+v", page)
	}
	c := page.Cases[0].ID
	if a := op.Do(t, "GET", path, nil).Want(t, 200); a.Text(t, "case") != c || a.Text(t, "review") != "" {
		t.Errorf("%s", a.Body)
	}
	postToCase(t, staff, c, "decision", approve).Refused(t, "case-not-claimed")
	if got := decodeCase(t, staff.Do(t, "POST", "/v1/cases/next", nil, "Idempotency-Key: next")); got.ID != c || got.ClaimedBy != staff.ID {
		t.Errorf("%+v", got)
	}
	if got := decodeCase(t, staff.Do(t, "POST", "/v1/cases/next", nil, "Idempotency-Key: next")); got.ID != c {
		t.Errorf("again: %+v", got)
	}
	staff.Do(t, "POST", "/v1/cases/next", nil).Refused(t, "no-case-waiting")
	staff.Do(t, "GET", "/v1/cases?mine=true", nil).Want(t, 200).JSON(t, &page)
	if len(page.Cases) != 1 || page.Free != 0 || page.Mine != 1 {
		t.Errorf("%+v", page)
	}
	other := home.NewKey(t, access.Reviewer)
	postToCase(t, other, c, "claim", nil).Refused(t, "case-claimed")
	postToCase(t, other, c, "decision", approve).Refused(t, "case-claimed")
	for _, bad := range []map[string]string{{"outcome": "approved"}, {"outcome": "approved", "reason": "blocklisted"},
		{"outcome": "review", "reason": "withdrawn"},
		{"outcome": "rejected", "reason": "because"}, {"outcome": "rejected", "reason": "withdrawn", "note": strings.Repeat("é", 1001)}} {
		postToCase(t, staff, c, "decision", bad).Refused(t, "bad-value")
	}
	done := decodeCase(t, postToCase(t, staff, c, "decision", approve, "Idempotency-Key: decided"))
	again := decodeCase(t, postToCase(t, staff, c, "decision", approve, "Idempotency-Key: decided"))
	if done.State != "decided" || done.Review == nil || done.Review.Outcome != "approved" || again.Review == nil || len(again.Steps) != 1 {
		t.Errorf("%+v, %+v", done, again)
	}
	if a := postToCase(t, staff, c, "decision", approve).Refused(t, "case-closed"); !strings.Contains(a.Text(t, "detail"), "already approved") {
		t.Errorf("%s", a.Body)
	}
	postToCase(t, staff, c, "claim", nil).Refused(t, "case-closed")

	var s struct {
		State    string
		Decision struct{ Outcome string }
		Review   *reviewAnswer
	}
	op.Do(t, "GET", path, nil).Want(t, 200).JSON(t, &s)
	if s.State != "approved" || s.Decision.Outcome != "review" || s.Review == nil || s.Review.Reason != "other_on_file" ||
		s.Review.DecidedBy != staff.ID || len(s.Review.Votes) != 1 {
		t.Errorf("%+v, %+v", s, s.Review)
	}
	old := *op
	old.Released, s.Review = true, nil
	old.Do(t, "GET", path, nil).Want(t, 200).JSON(t, &s)
	if s.State != "approved" || s.Decision.Outcome != "approved" || s.Review != nil {
		t.Errorf("as version 1: %+v", s)
	}
	if a := staff.Do(t, "GET", path+"/result", nil, purpose).Want(t, 200); a.Text(t, "review.outcome") != "approved" {
		t.Errorf("%s", a.Body)
	}
	if got := decodeCase(t, staff.Do(t, "GET", "/v1/cases/"+c, nil, purpose)); got.Steps[0].Note != approve["note"] {
		t.Errorf("%+v", got)
	}
	staff.Do(t, "GET", "/v1/cases/"+c, nil).Refused(t, "bad-value") // without a purpose
	counts := appliancetest.Counts(home.Leaves(t))
	// claimed, read, and two replayed responses
	if counts["review.open"] != 1 || counts["review.claim"] != 1 || counts["review.decide"] != 1 || counts["access.case"] != 4 {
		t.Errorf("%v", counts)
	}
	for _, l := range home.Leaves(t) {
		if l.Action == "review.decide" && (l.Result != "ok" || l.Reason != "other_on_file" || l.Data["outcome"] != "approved" ||
			l.PII["note"] == "" || l.Data["session"] != id || l.Data["duration_ms"] == nil) {
			t.Errorf("%+v", l)
		}
	}
	checkAuditProofs(t, home)
}

// A blocklist match needs two reviewers, and the first vote is hidden.
func TestTwoPeopleDecide(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	_, home := newTenant(t)
	p := appliancetest.Evidence(t)
	first, second := home.Key(t, access.Compliance), home.NewKey(t, access.Compliance, access.Auditor)
	blockFace(t, first, p.Selfie)
	s := home.Key(t, access.Operator).Do(t, "POST", "/v1/verifications?wait=30s", appliancetest.VerificationForm(t, p.Document, p.Selfie)).Want(t, 200)
	home.Key(t, access.Reviewer).Do(t, "POST", "/v1/cases/next", nil).Refused(t, "no-case-waiting")
	home.Key(t, access.Reviewer).Do(t, "GET", "/v1/cases?desk=compliance", nil).Refused(t, "forbidden")
	c := decodeCase(t, first.Do(t, "POST", "/v1/cases/next", nil))
	if c.Session != s.Text(t, "id") || c.Priority != 1 || c.People != 2 || c.Desk != "compliance" {
		t.Fatalf("%+v", c)
	}
	if a := first.Do(t, "GET", "/v1/cases?mine=true", nil).Want(t, 200); a.Text(t, "mine") != "1" || !strings.Contains(string(a.Body), c.ID) {
		t.Errorf("%s", a.Body)
	}
	postToCase(t, home.Key(t, access.Reviewer), c.ID, "claim", nil).Refused(t, "forbidden")
	postToCase(t, home.Key(t, access.Reviewer), c.ID, "decision", approve).Refused(t, "case-claimed")
	secret := map[string]string{"outcome": "rejected", "reason": "blocklisted", "note": "I know him"}
	if got := decodeCase(t, postToCase(t, first, c.ID, "decision", secret)); got.State != "open" || !got.Voted || len(got.Steps) != 0 || got.ClaimedBy != "" {
		t.Errorf("%+v", got)
	}
	postToCase(t, first, c.ID, "claim", nil).Refused(t, "second-person")
	for path, headers := range map[string][]string{"/v1/cases/" + c.ID: {purpose}, "/v1/cases?desk=compliance": nil, "/v1/sessions/" + c.Session: nil,
		"/v1/sessions/" + c.Session + "/result": {purpose}, "/v1/audit/events?from=-100&limit=200": nil} {
		a := second.Do(t, "GET", path, nil, headers...).Want(t, 200)
		if text := string(a.Body); strings.Contains(text, `"blocklisted"`) || strings.Contains(text, `"rejected"`) || strings.Contains(text, "I know him") {
			t.Errorf("%s shows the first vote: %s", path, text)
		}
	}
	if a := second.Do(t, "POST", "/v1/audit/search", appliancetest.JSON(map[string]string{"object": c.ID, "action": "review.decide"})).Want(t,
		200); a.Text(t, "total") != "1" ||
		strings.Contains(string(a.Body), "blocklisted") {
		t.Errorf("%s", a.Body)
	}
	opened := func() []string { // of the outcomes that the log commits to
		a := newAuditor(t, second)
		a.secret = newSecret(t)
		a.accepts(t, part{"recipient": a.secret.Recipient().String()}.export(t, second, "Purpose: audit"), bundle.Options{})
		return a.opened["outcome"]
	}
	if got := opened(); len(got) != 0 {
		t.Errorf("an auditor's bundle opens the first vote: %q", got)
	}
	decodeCase(t, postToCase(t, second, c.ID, "claim", nil))
	done := decodeCase(t, postToCase(t, second, c.ID, "decision", map[string]string{"outcome": "rejected", "reason": "other_person"}))
	if done.State != "decided" || done.Review == nil || len(done.Review.Votes) != 2 || done.Review.Votes[0].Reason != "blocklisted" ||
		done.Review.DecidedBy != second.ID {
		t.Errorf("%+v", done)
	}
	if got := opened(); !slices.Equal(got, []string{"rejected", "rejected"}) {
		t.Errorf("an auditor's bundle opens %q", got)
	}
	if a := second.Do(t, "GET", "/v1/sessions/"+c.Session, nil); a.Text(t, "state") != "rejected" {
		t.Errorf("%s", a.Body)
	}
	checkAuditProofs(t, home)
}

func TestQueueIsPaged(t *testing.T) {
	t.Parallel()
	home := appliancetest.NodeOf(t).TestTenant(t, "specimens")
	var sessions []string
	for range 3 {
		sessions = append(sessions, verifySpecimen(t, home, "", "review").Text(t, "id"))
	}
	var listed []string
	for cursor := ""; ; { // one on a page
		a := home.Key(t, access.Reviewer).Do(t, "GET", "/v1/cases?limit=1"+cursor, nil).Want(t, 200)
		var page struct{ Cases []caseAnswer }
		a.JSON(t, &page)
		for _, c := range page.Cases {
			listed = append(listed, c.Session)
		}
		if a.Text(t, "next") == "" {
			break
		}
		cursor = "&cursor=" + a.Text(t, "next")
	}
	if !slices.Equal(listed, sessions) {
		t.Errorf("the queue is %q, want %q", listed, sessions)
	}
	home.Key(t, access.Reviewer).Do(t, "GET", "/v1/cases?cursor=x", nil).Refused(t, "bad-value")
}

// Another selfie is asked for, and a person decides by both.
func TestAnotherPicture(t *testing.T) {
	t.Parallel()
	home := appliancetest.NodeOf(t).TestTenant(t, "specimens")
	id := verifySpecimen(t, home, "K-1", "duplicate.face").Text(t, "id")
	staff, op := home.Key(t, access.Reviewer), home.Key(t, access.Operator)
	c := decodeCase(t, staff.Do(t, "POST", "/v1/cases/next", nil))
	ask := func(in any) *appliancetest.Response { return postToCase(t, staff, c.ID, "retake", in) }
	picture := func(slot, reason string) map[string]any {
		p := map[string]string{"slot": slot}
		if reason != "" {
			p["reason"] = reason
		}
		return map[string]any{"pictures": []any{p}, "note": "The eyes are closed"}
	}
	for _, bad := range []any{picture("selfie", "document.blurred"), picture("selfie", "blurred"), picture("face", ""), map[string]any{"pictures": []any{}}} {
		ask(bad).Refused(t, "bad-value")
	}
	ask(picture("document_back", "")).Refused(t, "evidence-missing")
	if got := decodeCase(t, ask(picture("selfie", "selfie.blurred"))); got.State != "waiting" {
		t.Errorf("%+v", got)
	}
	postToCase(t, staff, c.ID, "claim", nil).Refused(t, "case-closed")
	s := decodeSession(t, op.Do(t, "GET", "/v1/sessions/"+id, nil, "Accept-Language: de"))
	if s.State != "collecting" || len(s.Retakes) != 1 || s.Retakes[0].TriesLeft != 3 || !strings.Contains(s.Retakes[0].Text, "unscharf") || s.Decision == nil {
		t.Fatalf("%+v", s)
	}
	first := s.Evidence[slices.IndexFunc(s.Evidence, func(e struct{ ID, Slot, Refused string }) bool { return e.Slot == "selfie" })].ID
	selfie := appliancetest.Outcome(t, "approved")
	op.Put(t, id, "selfie", selfie).Want(t, 200)
	if a := op.Do(t, "POST", "/v1/sessions/"+id+"/submit?wait=30s", nil).Want(t, 200); a.Text(t, "state") != "review" {
		t.Errorf("%s", a.Body)
	}
	got := decodeCase(t, staff.Do(t, "GET", "/v1/cases/"+c.ID, nil, purpose))
	if got.State != "open" || len(got.EarlierPictures) != 1 || got.EarlierPictures[0].ID != first || len(got.EarlierDecisions) != 1 ||
		got.Steps[0].Note != "The eyes are closed" {
		t.Errorf("%+v", got)
	}
	path := "/v1/sessions/" + id + "/evidence/selfie"
	if a := staff.Do(t, "GET", path+"?evidence="+first, nil, purpose).Want(t, 200); string(a.Body) != string(selfie) {
		t.Error("the earlier picture is another one")
	}
	staff.Do(t, "GET", path+"?evidence=selfie", nil, purpose).Refused(t, "bad-value")
	staff.Do(t, "GET", path+"?evidence="+strings.Replace(id, "ses_", "evd_", 1), nil, purpose).Refused(t, "not-found")
	postToCase(t, staff, c.ID, "claim", nil).Want(t, 200)
	postToCase(t, staff, c.ID, "escalate", map[string]string{"note": "Twins?"}).Want(t, 200)
	postToCase(t, staff, c.ID, "claim", nil).Refused(t, "forbidden")
	officer := home.Key(t, access.Compliance)
	postToCase(t, officer, c.ID, "claim", nil).Want(t, 200)
	postToCase(t, officer, c.ID, "decision", approve).Want(t, 200)
	postToCase(t, staff, c.ID, "reopen", map[string]string{}).Refused(t, "forbidden")
	if got := decodeCase(t, postToCase(t, officer, c.ID, "reopen", map[string]string{})); got.State != "open" || got.Review != nil {
		t.Errorf("%+v", got)
	}
	postToCase(t, officer, c.ID, "reopen", map[string]string{}).Refused(t, "case-closed")
	if s := decodeSession(t, op.Do(t, "GET", "/v1/sessions/"+id, nil)); s.State != "review" {
		t.Errorf("%+v", s)
	}
	subject := staff.Do(t, "GET", "/v1/sessions/"+id, nil).Text(t, "subject")
	officer.Do(t, "DELETE", "/v1/subjects/"+subject+"?reason=legal", nil).Want(t, 200)
	staff.Do(t, "GET", "/v1/cases/"+c.ID, nil, purpose).Refused(t, "subject-erased")
	postToCase(t, officer, c.ID, "claim", nil).Refused(t, "subject-erased")
}

// The OpenAPI description and the console list exactly the existing reasons.
func TestReasonsAreDescribed(t *testing.T) {
	t.Parallel()
	doc := appliancetest.Description(t)
	want := map[string][]any{}
	for _, r := range review.Reasons() {
		schema := "CaseReason"
		if r.Outcome == review.Retake {
			schema = "RetakeReason"
		}
		want[schema] = append(want[schema], r.Code)
		if r.Text == "" {
			t.Errorf("%s has no text", r.Code)
		}
	}
	for schema, codes := range want {
		if got := doc.Components.Schemas[schema].Value.Enum; !slices.Equal(got, codes) {
			t.Errorf("%s: %v, want %v", schema, got, codes)
		}
	}
}
