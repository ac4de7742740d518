package console_test

import (
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/api"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/state"
	"gatehouse/store/testtier"
)

// follow returns the page to which a form leads.
func (p *person) follow(t *testing.T, path string, form url.Values) *response {
	t.Helper()
	return p.get(t, p.post(t, path, form).want(t, 303).header.Get("Location")).want(t, 200)
}

// Compliance takes a customer's second record for a forgery, and two officers undo that.
func TestConfirmedFindingIsDismissed(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := startBrowserNode(t)
	home, e := n.Tenant(t), appliancetest.Evidence(t)
	verify := func(reference string) (s api.Session) {
		selfie := slices.Concat(e.Selfie, []byte(reference)) // the same file would be a replay
		form := appliancetest.VerificationFormOf(t, reference, e.Document, selfie)
		home.Key(t, access.Operator).Do(t, "POST", "/v1/verifications?wait=30s", form).Want(t, 200).JSON(t, &s)
		return s
	}
	carla, dora := newUser(t, n, home, "Carla", access.Compliance), newUser(t, n, home, "Dora", access.Compliance)
	customer, second := verify("K-1"), verify("K-2")
	at, held := "/console/cases/"+state.CaseID(second.Id), "/console/cases/"+state.CaseID(customer.Id)
	carla.post(t, at+"/claim", nil).want(t, 303)
	carla.post(t, at+"/decide", url.Values{"outcome": {state.ReasonForged}}).want(t, 303)

	carla.post(t, held+"/claim", nil).want(t, 303)
	carla.post(t, held+"/decide", url.Values{"asked": {"finding"}, "answer.finding": {"confirmed"}}).want(t, 303)
	dora.get(t, held).want(t, 200).lacks(t, "Withdraw my vote")
	carla.get(t, held).want(t, 200).has(t, "Withdraw my vote")
	carla.follow(t, held+"/withdraw", nil).has(t, "has since withdrawn this vote", "Take this case")

	profile := "/console/customers/" + second.Subject
	dismissal := func(reason string) url.Values { return url.Values{"session": {second.Id}, "reason": {reason}} }
	carla.get(t, profile+"?purpose=compliance").want(t, 200).has(t, "Propose to dismiss it")
	carla.post(t, profile+"/dismiss", dismissal(" ")).want(t, 400).has(t, "needs a reason")
	carla.follow(t, profile+"/dismiss", dismissal("too hasty")).has(t, "Withdraw the proposal")
	dora.follow(t, profile+"/dismiss", url.Values{"session": {second.Id}, "withdraw": {"yes"}}).has(t, "The finding stands").lacks(t, "too hasty")

	carla.follow(t, profile+"/dismiss", dismissal("her <b>second</b> account"))
	dora.get(t, "/console/approvals").want(t, 200).has(t, "Dismiss a confirmed finding", profile)
	dora.get(t, profile+"?purpose=compliance").want(t, 200).has(t, "her &lt;b&gt;second", "Keep the finding")
	b := openTab(t, n, dora)
	b.goTo(profile + "?purpose=compliance")
	b.waitAndAudit("dismissal", `document.querySelector("#findings details[open]")`)
	dora.follow(t, profile+"/dismiss", dismissal("I agree")).has(t, "Finding dismissed as an error", "I agree").lacks(t, "Rejected for fraud")
	dora.get(t, held).want(t, 200).has(t, "Approved again, without a review: the finding that had opened it was dismissed")

	var c api.Case
	officer := home.Key(t, access.Compliance)
	officer.Do(t, "GET", "/v1/cases/"+state.CaseID(customer.Id), nil, "Purpose: review").Want(t, 200).JSON(t, &c)
	assert.Equal(t, new(true), c.FindingDismissed, "why the API says that the case is closed")
	require.NotNil(t, c.WithdrawnVotes, "the withdrawn votes")
	assert.NotNil(t, (*c.WithdrawnVotes)[0].WithdrawnAt, "when the vote was withdrawn")

	dora.get(t, profile+"/erase").want(t, 200).has(t, "Other records stay", "/console/customers/"+customer.Subject)
	erased := officer.Do(t, "DELETE", "/v1/subjects/"+second.Subject+"?reason=error", nil).Want(t, 200)
	assert.Contains(t, string(erased.Body), customer.Subject, "the erasure's answer")
	certificate := officer.Do(t, "GET", "/v1/subjects/"+second.Subject+"/certificate", nil).Want(t, 200)
	assert.NotContains(t, string(certificate.Body), customer.Subject, "the certificate")
}

func TestCorrectingAndRevokingAreSeparate(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home := n.TestTenant(t, "specimens")
	s, p := verifySpecimen(t, home, "K-1", "approved"), newUser(t, n, home, "Carla", access.Compliance)
	profile, at := "/console/customers/"+s.Text(t, "subject")+"?purpose=compliance", "/console/cases/"+state.CaseID(s.Text(t, "id"))

	p.get(t, profile).want(t, 200).has(t, "Correct the name or date of birth…", "Revoke the approval…")
	p.get(t, profile+"&task=reopen").want(t, 200).has(t, at+"/reopen").lacks(t, at+"/correction")
	p.get(t, profile+"&task=correction").want(t, 200).has(t, at+"/correction").lacks(t, at+"/reopen")

	p.follow(t, at+"/correction", url.Values{"note": {"misread"}, "then": {"take"}}).has(t, "Reserved for you", "<details open>", `value="corrected"`)
	p.follow(t, at+"/decide", url.Values{"asked": {"corrected"}, "answer.corrected": {"same_person"}}).has(t, "was approved")
}

func TestFalsePositiveIsAskedOnce(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home := n.TestTenant(t, "specimens")
	officer := home.Key(t, access.Compliance)
	version := officer.Do(t, "POST", "/v1/lists", appliancetest.ListForm(t, "watch", "w-1,person,Viktor Kolobanov")).Want(t, 201).Text(t, "waiting.id")
	officer.Do(t, "POST", "/v1/lists/watch/activate", appliancetest.JSON(object{"version": version})).Want(t, 200)
	p, at := newUser(t, n, home, "Carla", access.Compliance), "/console/cases/"+newCase(t, home)
	p.post(t, at+"/claim", nil).want(t, 303)
	p.post(t, at+"/identity", url.Values{"name": {"Viktor Kolobanov"}, "birth_date": {"1974-08-12"}, "document_number": {"X1"}}).want(t, 303)
	p.post(t, at+"/claim", nil).want(t, 303)

	group := find(t, p.get(t, at).want(t, 200).lacks(t, ">Approve<").page, `name="rationale\.(\w+)"`)
	page := p.follow(t, at+"/hits", url.Values{"judge": {"other " + group}, "rationale." + group: {"another birthday"}})
	page.has(t, "No alert is left", ">Approve<", `name="answer.implied" value="not_listed"`).lacks(t, "Is the customer clear")
}

func TestSeveralCasesAreAssignedTogether(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home := n.TestTenant(t, "specimens")
	cases := []string{newCase(t, home), newCase(t, home), newCase(t, home)}
	anna, ben := newUser(t, n, home, "Anna", access.Reviewer), newUser(t, n, home, "Ben", access.Reviewer)
	toBen := find(t, anna.get(t, "/console/queue").want(t, 200).page, `<option value="(usr_\w+)">Ben<`)
	const path = "/console/queue/assign"
	bens := func() int { return strings.Count(ben.get(t, "/console/queue?view=mine").want(t, 200).page, "data-row") }

	anna.post(t, path, url.Values{"to": {toBen}}).want(t, 400).has(t, "Select 1 to")
	anna.post(t, path, url.Values{"case": cases}).want(t, 400).has(t, "Choose to whom")
	next := anna.post(t, path, url.Values{"case": cases[:2], "to": {toBen}, "view": {"unassigned"}}).want(t, 303).header.Get("Location")
	assert.Contains(t, next, "view=unassigned", "the page after the assignment")
	assert.Equal(t, 2, bens(), "Ben's cases")
	anna.post(t, path, url.Values{"case": cases, "to": {"nobody"}}).want(t, 303)
	assert.Zero(t, bens(), "Ben's cases after the withdrawal")

	newUser(t, n, home, "Carla", access.Reviewer).post(t, "/console/cases/"+cases[0]+"/claim", nil).want(t, 303)
	refused := anna.post(t, path, url.Values{"case": cases, "to": {toBen}}).want(t, 409).has(t, "No case was assigned", cases[0][len(cases[0])-8:])
	assert.Len(t, regexp.MustCompile(`form="bulk"[^>]* checked`).FindAllString(refused.page, -1), 3, "the cases that stay selected")
	assert.Zero(t, bens(), "Ben's cases beside the refused one")
}

func TestTickingACaseOffersTheAssignment(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := startBrowserNode(t)
	home := n.TestTenant(t, "specimens")
	newCase(t, home)
	b := openTab(t, n, newUser(t, n, home, "Anna", access.Reviewer))
	const isOffered = `document.getElementById("bulk").checkVisibility()`

	b.goTo("/console/queue")
	assert.False(t, evaluate[bool](b, isOffered), "whether the form is shown without a selection")
	b.click("[form=bulk]")
	b.waitAndAudit("selection", isOffered)
}

func TestChosenFileIsPreviewed(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := startBrowserNode(t)
	b := openTab(t, n, newUser(t, n, n.Tenant(t), "Otto", access.Operator))
	isShown := func(part string) string {
		return `document.querySelector("[name=selfie] ~ .photo ` + part + `").checkVisibility()`
	}
	b.goTo(newVerification)

	b.chooseFile("selfie", appliancetest.Evidence(t).Selfie)
	b.waitAndAudit("preview", isShown("canvas"))
	b.click("[name=selfie] ~ .photo .remove")
	b.waitFor("!" + isShown("canvas"))

	b.chooseFile("selfie", []byte("%PDF-1.7"))
	b.waitFor(isShown(".unshown") + " && !" + isShown("canvas"))
}
