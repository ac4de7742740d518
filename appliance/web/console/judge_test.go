package console_test

import (
	"fmt"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/id"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// A customer turns out to be a PEP on two lists. Two officers accept that, in the console and without scripts.
func TestAcceptedPEP(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home := n.Tenant(t) // the same person must come back, and every specimen has another holder
	e := appliancetest.Evidence(t)
	branch, officer := home.Key(t, access.Operator), home.Key(t, access.Compliance)
	verify := func() *appliancetest.Response {
		return branch.Do(t, "POST", "/v1/verifications?wait=30s", appliancetest.VerificationFormOf(t, "customer 1", e.Document, e.Selfie)).Want(t, 200)
	}
	first := verify()
	session, subject := first.Text(t, "id"), first.Text(t, "subject")
	result := func() *appliancetest.Response {
		return officer.Do(t, "GET", "/v1/sessions/"+session+"/result", nil, "Purpose: review").Want(t, 200)
	}
	read := result()
	file := fmt.Sprintf("id,type,name,birth_date,category\np-1,person,%s %s,%s,pep\n", read.Text(t, "document.mrz.fields.given_names"),
		read.Text(t, "document.mrz.fields.surname"), read.Text(t, "document.mrz.fields.birth.iso"))
	for _, list := range []string{"peps", "more"} {
		form := appliancetest.Form(t, appliancetest.Part{Name: "list", Bytes: []byte(list)},
			appliancetest.Part{Name: "file", Kind: "text/csv", Bytes: []byte(file)})
		version := officer.Do(t, "POST", "/v1/lists", form).Want(t, 201).Text(t, "waiting.id")
		officer.Do(t, "POST", "/v1/lists/"+list+"/activate", appliancetest.JSON(map[string]string{"version": version})).Want(t, 200)
	}
	history := func() string {
		return string(officer.Do(t, "GET", "/v1/subjects/"+subject+"/screening", nil, "Purpose: compliance").Want(t, 200).Body)
	}
	testwait.For(t, "rescreening against both lists", func() bool { return strings.Count(history(), `"monitoring_alert"`) == 2 })
	has := func(page string, texts ...string) {
		t.Helper()
		for _, text := range texts {
			if !strings.Contains(page, text) {
				t.Fatalf("%q is missing from %s", text, page)
			}
		}
	}

	clara, otto := newUser(t, n, home, "Clara Meyer", access.Compliance), newUser(t, n, home, "Otto Meyer", access.Compliance)
	at := "/console/cases/" + id.WithKind(id.Case, session)
	has(clara.get(t, "/console/queue").want(t, 200).page, "PEP alert")
	clara.post(t, at+"/claim", nil).want(t, 303)
	page := clara.get(t, at).want(t, 200).page
	has(page, "Possible PEP match on list peps, found by ongoing monitoring on ", "Customer since ", "These 2 alerts mean one party")
	assert.NotContains(t, page, ">Approve<", "an approval beside an alert that is not judged")
	group := regexp.MustCompile(`name="rationale\.(\w+)"`).FindStringSubmatch(page)[1]
	judge := func(judgement, why, note string) url.Values {
		return url.Values{"judge": {judgement + " " + group}, "rationale." + group: {why}, "note": {note}}
	}
	has(clara.post(t, at+"/hits", judge("same", " ", "call her")).want(t, 400).page, "needs a rationale", "call her")
	confirmed := clara.get(t, at).form(t, "/hits", "judge", "same "+group).with("rationale."+group, "She is the <b>minister</b>", "note", "call her")
	has(clara.submit(t, confirmed).want(t, 200).page, "call her", `name="due_diligence"`, ">Approve<")

	// Clara cannot reverse it alone, and Otto confirms it.
	clara.post(t, at+"/hits", judge("other", "Or is she?", "")).want(t, 303)
	has(otto.get(t, "/console/approvals").want(t, 200).page, "Reverse a true match: <bdi>", "Requested by <bdi>Clara Meyer", at)
	otto.post(t, at+"/claim", nil).want(t, 303)
	has(otto.get(t, at).want(t, 200).page, "Clara Meyer</bdi> proposes to reverse")
	otto.post(t, at+"/hits", judge("same", "She is.", "")).want(t, 303)

	approval := func(diligence string) url.Values {
		return url.Values{"asked": {"match"}, "answer.match": {"match_accepted"}, "due_diligence": {diligence}}
	}
	has(otto.post(t, at+"/decide", approval("")).want(t, 409).page, "only with enhanced due diligence")
	otto.post(t, at+"/decide", approval("Salary verified")).want(t, 303)
	has(otto.get(t, at).want(t, 200).page, "A second person must decide")
	has(otto.get(t, "/console/approvals").want(t, 200).page, "Accept a true match", "Your request")
	clara.post(t, at+"/claim", nil).want(t, 303)
	has(clara.get(t, at).want(t, 200).page, "Second approval", "Salary verified")
	clara.post(t, at+"/decide", approval("")).want(t, 303)

	for _, path := range []string{at, "/console/customers/" + subject + "?purpose=compliance", "/console/sessions/" + session + "?purpose=compliance"} {
		has(clara.get(t, path).want(t, 200).page, "Known PEP", "She is the &lt;b&gt;minister", "Reversal proposed", "Salary verified",
			"Accepted by a second approver")
	}
	has(history(), `"known_pep":true`, `"rationale":"Or is she?"`, `"category":"pep"`)
	has(string(result().Body), `"accepted":true`)
	again := verify()
	assert.Equal(t, "approved", again.Text(t, "state"), "a later verification, as the branch sees it: state")
	assert.NotContains(t, string(again.Body), "screening.pep", "a later verification, as the branch sees it")
	if decided := branch.Do(t, "GET", "/v1/sessions/"+session, nil).Want(t, 200); strings.Contains(string(decided.Body), "match_accepted") {
		t.Errorf("the branch sees why it was approved: %s", decided.Body)
	}
	branch.Do(t, "GET", "/v1/subjects/"+subject+"/screening", nil, "Purpose: compliance").Refused(t, "forbidden")
	if log := home.Key(t, access.Auditor).Do(t, "GET", "/v1/audit/events?limit=200", nil).Want(t, 200); strings.Contains(string(log.Body), "minister") {
		t.Error("the audit log shows a rationale")
	}

	// The entry changes, and the next case says what it was.
	form := appliancetest.Form(t, appliancetest.Part{Name: "list", Bytes: []byte("peps")},
		appliancetest.Part{Name: "file", Kind: "text/csv", Bytes: []byte(strings.Replace(file, ",pep", ",sanctions", 1))})
	version := officer.Do(t, "POST", "/v1/lists", form).Want(t, 201).Text(t, "waiting.id")
	home.Key(t, access.Compliance).Do(t, "POST", "/v1/lists/peps/activate", appliancetest.JSON(map[string]string{"version": version})).Want(t, 200)
	testwait.For(t, "the new alert", func() bool { return strings.Count(history(), `"monitoring_alert"`) > 2 })
	has(clara.get(t, "/console/cases/"+id.WithKind(id.Case, verify().Text(t, "id"))).want(t, 200).page, "Earlier true match", "a true PEP match of entry p-1")
}
