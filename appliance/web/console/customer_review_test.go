package console_test

import (
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/engine/enginetest"
	"gatehouse/store/testtier"
)

// A week in which a teller mistypes a reference, a reviewer joins two people, and compliance puts both right.
func TestMistakesAreCorrected(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home, e := n.Tenant(t), appliancetest.Evidence(t)
	teller, officer := newUser(t, n, home, "Otto", access.Operator), newUser(t, n, home, "Carla", access.Compliance)
	branch := home.Key(t, access.Operator)
	verify := func(reference string, seed uint64) (session, customer string) {
		form := appliancetest.VerificationFormOf(t, reference, appliancetest.PassportOf(t, "obama", seed), enginetest.Asset(t, "samples/obama2.jpg"))
		a := branch.Decided(t, branch.Do(t, "POST", "/v1/verifications?wait=30s", form))
		return a.Text(t, "id"), "/console/customers/" + a.Text(t, "subject")
	}
	_, customer := verify("=K-1 <b>", 101)
	own := find(t, officer.get(t, customer).want(t, 200).page, `<h1><bdi>(.+?)</bdi>`)

	result := teller.upload(t, "POST", newVerification, verificationForm(t, e.Document, e.Selfie)).want(t, 303).header.Get("Location")
	wrong := find(t, result, `(ses_\w+)`)
	branch.Do(t, "GET", "/v1/sessions/"+wrong+"?wait=30s", nil).Want(t, 200)
	correction := "/console/sessions/" + wrong + "/correct"
	teller.post(t, "/console/sessions/"+wrong+"/detach", url.Values{"step": {"propose"}}).want(t, 303)
	teller.get(t, result).want(t, 200).has(t, "Check the reference")
	for _, path := range []string{result, correction, "/console/sessions", "/console/sessions/" + wrong} {
		if page := teller.get(t, path).want(t, 200).page; strings.Contains(page, own) {
			t.Errorf("%s tells the teller whose the reference is", path)
		}
	}
	officer.get(t, customer+"/erase").want(t, 200).has(t, "This erases all of these identities", own, "Emeka")
	officer.get(t, customer+"/export").want(t, 200).has(t, "left out of the data copy", own, "Emeka")
	officer.get(t, "/console/approvals").want(t, 200).has(t, "Detach a verification", correction)
	officer.submit(t, officer.get(t, correction).form(t, "/detach", "step", "approve")).want(t, 200).has(t, "Detach this verification?")
	officer.post(t, "/console/sessions/"+wrong+"/detach", url.Values{"step": {"approve"}, "confirm": {"yes"}}).want(t, 303)
	teller.get(t, "/console/sessions/"+wrong).want(t, 200).has(t, "It was detached")
	if page := officer.get(t, customer+"?purpose=compliance").want(t, 200).has(t, "wrong reference detached").page; strings.Contains(page, "Emeka") {
		t.Error("the profile still has the stranger")
	}

	second := newUser(t, n, home, "Rita", access.Reviewer) // the link joins two identities
	twin, other := verify("K-2", 7)
	of := "/console/cases/cas_" + strings.TrimPrefix(twin, "ses_")
	officer.post(t, of+"/claim", nil).want(t, 303)
	link := find(t, officer.get(t, of).want(t, 200).has(t, "This is the same person as <bdi>"+own).page, `name="link" value="(\w+)"`)
	decision := url.Values{"outcome": {"same_on_file"}}
	officer.post(t, of+"/decide", decision).want(t, 400).has(t, "joins the applicant")
	decision.Set("link", link)
	officer.post(t, of+"/decide", decision).want(t, 303)
	second.get(t, "/console/approvals").want(t, 200).has(t, "Second approval")
	second.post(t, of+"/claim", nil).want(t, 303)
	second.post(t, of+"/decide", decision).want(t, 303)
	officer.get(t, "/console/customers").want(t, 200).has(t, "1 customer<")
	officer.get(t, customer+"?purpose=compliance").want(t, 200).has(t, other+"/unlink", "Identities in this record")
	officer.post(t, other+"/unlink", url.Values{"confirm": {"yes"}, "purpose": {"compliance"}}).want(t, 303)
	officer.get(t, "/console/customers").want(t, 200).has(t, "2 customers")
	officer.get(t, customer+"?purpose=compliance").want(t, 200).has(t, "Separated from another customer", "wrong reference detached")
}

func TestPeriodicReview(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home, e := n.Tenant(t), appliancetest.Evidence(t)
	officer, branch := newUser(t, n, home, "Carla", access.Compliance), home.Key(t, access.Operator)
	a := branch.Decided(t, branch.Do(t, "POST", "/v1/verifications?wait=30s", appliancetest.VerificationFormOf(t, "K-1", e.Document, e.Selfie)))
	customer, due := "/console/customers/"+a.Text(t, "subject"), "/console/customers?due=review"
	officer.get(t, due).want(t, 200).has(t, "Nothing is due")
	rating := url.Values{"rating": {"high"}, "reason": {"Cash <b>"}, "next_review": {"2001-01-01"}}
	officer.post(t, customer+"/rating", rating).want(t, 400).has(t, "cannot be in the past", "Cash &lt;b&gt;")
	rating.Set("next_review", n.Clock.Now().AddDate(0, 0, 2).Format("2006-01-02"))
	officer.post(t, customer+"/rating", rating).want(t, 303)
	officer.get(t, due).want(t, 200).has(t, customer+"/review", "High", `Work</span><span class="count">1<`)
	officer.post(t, "/console/customers", url.Values{"risk": {"high"}, "purpose": {"compliance"}, "separator": {"semicolon"}}).want(t, 200).has(t, ";K-1;Emeka")
	progress := officer.post(t, customer+"/link", url.Values{"expires_in": {"900"}}).want(t, 303).header.Get("Location")
	officer.get(t, progress).want(t, 200).has(t, "/capture")

	for range 2 {
		officer.upload(t, "POST", "/console/sessions/"+a.Text(t, "id")+"/attachments",
			uploadForm(t, map[string]string{"key": "k", "purpose": "review", "title": "Funds <b>", "file": "%PDF-1.7 funds"})).want(t, 303)
	}
	officer.post(t, customer+"/review", url.Values{"note": {"Income confirmed"}}).want(t, 303)
	officer.post(t, customer+"/consent", url.Values{"confirm": {"yes"}, "purpose": {"compliance"}}).want(t, 303)
	officer.get(t, due).want(t, 200).has(t, "Nothing is due")
	profile := officer.get(t, customer+"?purpose=compliance").want(t, 200).has(t, "Periodic review recorded", "Funds &lt;b&gt;", "<dt>Withdrawn", "Cancelled")
	assert.Len(t, regexp.MustCompile(`href="[^"]+/attachments/`).FindAllString(profile.page, -1), 1, "files after a form was sent twice")
	file := officer.get(t, find(t, profile.page, `href="([^"]+/attachments/[^"]+)"`)).want(t, 200).has(t, "%PDF-1.7 funds")
	assert.Equal(t, "application/octet-stream", file.header.Get("Content-Type"), "a browser may show the file: Content-Type")
	assert.Regexp(t, `^attachment`, file.header.Get("Content-Disposition"), "a browser may show the file")
}

// A leaver's case returns to the queue, and their name is deleted once no stored decision needs it.
func TestLeaver(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home := n.Tenant(t)
	leaver := newUser(t, n, home, "Rita", access.Reviewer)
	user := find(t, string(home.Admin.Do(t, "GET", "/v1/users", nil).Want(t, 200).Body), `(usr_\w+)`)
	admin, second := newUser(t, n, home, "Olga", access.TenantAdmin), newUser(t, n, home, "Paul", access.TenantAdmin)
	officer := home.Key(t, access.Compliance)
	verifyEvidence(t, home, "K-0")
	first, open := verifyEvidence(t, home, "K-1"), verifyEvidence(t, home, "K-2")
	decided, assigned := first.Text(t, "case"), "/v1/cases/"+open.Text(t, "case")
	leaver.post(t, "/console/cases/"+decided+"/claim", nil).want(t, 303)
	leaver.post(t, "/console/cases/"+decided+"/decide", url.Values{"outcome": {"withdrawn"}}).want(t, 303)
	leaver.post(t, "/console/cases/"+open.Text(t, "case")+"/assign", url.Values{"assignee": {user}}).want(t, 303)
	officer.Do(t, "POST", "/v1/cases/next", nil, "Purpose: review").Want(t, 404)

	step := func(name string) url.Values { return url.Values{"step": {name}, "confirm": {"yes"}} }
	deletion := "/console/staff/" + user + "/delete"
	admin.post(t, deletion, step("propose")).want(t, 409).has(t, "not disabled")
	admin.post(t, "/console/staff/"+user+"/disable", nil).want(t, 303)
	if got := officer.Do(t, "GET", assigned, nil, "Purpose: review").Want(t, 200).Text(t, "assigned_to"); got != "" {
		t.Errorf("the case is still assigned to %s", got)
	}
	officer.Do(t, "POST", "/v1/cases/next", nil, "Purpose: review").Want(t, 200)
	admin.post(t, deletion, step("propose")).want(t, 409).has(t, "decisions are still kept")
	home.NewKey(t, access.Compliance).Approve(t, officer.Do(t, "DELETE", "/v1/subjects/"+first.Text(t, "subject")+"?reason=retention", nil))
	admin.follow(t, deletion, step("propose")).has(t, "A second administrator must now approve")
	admin.post(t, deletion, step("approve")).want(t, 409)
	second.get(t, "/console/approvals").want(t, 200).has(t, "Delete a former user", "Rita")
	second.post(t, deletion, step("approve")).want(t, 303)
	users := home.Admin.Do(t, "GET", "/v1/users", nil).Want(t, 200).Body
	assert.NotContains(t, string(users), "Rita")
	assert.Contains(t, string(users), user)
	home.Admin.Do(t, "POST", "/v1/users/"+user+"/reset", nil).Want(t, 404)
}

// In a test tenant a proposal takes effect at once, so no page may say that it waits.
func TestProposalOfATestTenantIsReportedAsDone(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home := n.TestTenant(t, "specimens")
	p := newUser(t, n, home, "Olga", access.TenantAdmin, access.Compliance)
	propose := func() url.Values { return url.Values{"step": {"propose"}} }

	session := verifySpecimen(t, home, "K-1", "approved").Text(t, "id")
	p.follow(t, "/console/sessions/"+session+"/detach", propose()).has(t, "The verification was detached.")

	user, _ := home.Invite(t, "Rita", access.Reviewer)
	p.post(t, "/console/staff/"+user+"/disable", nil).want(t, 303)
	p.follow(t, "/console/staff/"+user+"/delete", propose()).has(t, "personal data was deleted").lacks(t, "Rita")
}
