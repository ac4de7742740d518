package console_test

import (
	"net/url"
	"strings"
	"testing"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
)

func TestSessionKinds(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home, good := n.TestTenant(t, "specimens"), appliancetest.Outcome(t, "approved")
	p, op := newUser(t, n, home, "Otto", access.Operator, access.Reviewer), home.Key(t, access.Operator)
	start := func(kind, key string, document, selfie []byte) *response {
		fields := map[string]string{"key": key, "reference": "anna", "consent": "given", "consent.text_version": "1", "consent.channel": "branch",
			"consent.when": "now", "document_front": string(document)}
		if selfie != nil {
			fields["selfie"] = string(selfie)
			delete(fields, "document_front")
		}
		return p.upload(t, "POST", newVerification+"?kind="+kind, uploadForm(t, fields))
	}
	settled := func(a *response) (progress string, session *appliancetest.Response) {
		progress = a.want(t, 303).header.Get("Location")
		return progress, op.Do(t, "GET", "/v1/sessions/"+find(t, progress, `(ses_\w+)`)+"?wait=30s", nil)
	}
	if page := p.get(t, newVerification+"?kind=reauthentication").want(t, 200).has(t, `name="selfie"`).page; strings.Contains(page, "document_front") {
		t.Error("a re-authentication asks for a document")
	}
	start("reauthentication", "a", nil, good).want(t, 409).has(t, `value="anna"`, "back office")
	progress, _ := settled(start("document", "b", good, nil))
	p.get(t, progress).want(t, 200).has(t, "Document check: approved", "Nothing shows who presented it")

	first := op.Do(t, "POST", "/v1/verifications?wait=30s", appliancetest.VerificationFormOf(t, "anna", good, good))
	_, doubtful := settled(start("reauthentication", "c", nil, appliancetest.Outcome(t, "review")))
	at := "/console/cases/" + doubtful.Text(t, "case")
	p.post(t, at+"/claim", url.Values{}).want(t, 303)
	p.get(t, at).want(t, 200).has(t, first.Text(t, "id")+"/pictures/face", doubtful.Text(t, "id")+"/pictures/face", "Re-authentication.")

	customer := "/console/customers/" + first.Text(t, "subject")
	p.get(t, customer+"?purpose=support").want(t, 200).has(t, "were not approved: 1")
	if to := p.post(t, customer+"/unlock", url.Values{}).want(t, 303).header.Get("Location"); strings.Contains(p.get(t, to).page, "were not approved") {
		t.Error("the attempts were not reset")
	}

	open := "/console/sessions/" + op.Create(t)
	p.get(t, open+"/progress").want(t, 200).has(t, "Cancel the session")
	p.get(t, p.post(t, open+"/cancel", url.Values{}).want(t, 303).header.Get("Location")).want(t, 200).has(t, "<h2>Cancelled</h2>")
}
