package console_test

import (
	"net/url"
	"testing"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/id"
	"gatehouse/store/testtier"
)

// A customer is rejected, blocked and erased. The branch learns no decider, the note does not outlive the erasure, and
// the pages say what is left.
func TestBlockedThenErased(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home, e := n.Tenant(t), appliancetest.Evidence(t)
	p, branch := newUser(t, n, home, "Carla", access.Compliance), newUser(t, n, home, "Otto", access.Operator)
	key := home.Key(t, access.Operator)
	first := key.Do(t, "POST", "/v1/verifications?wait=30s", appliancetest.VerificationForm(t, e.Document, e.Selfie)).Want(t, 200).Text(t, "subject")
	of := newDuplicateCase(t, home)
	at, session := "/console/cases/"+of, id.WithKind(id.Session, of)
	p.post(t, at+"/claim", nil).want(t, 303)
	p.post(t, at+"/decide", url.Values{"outcome": {"several_identities"}, "note": {"Tanaka"}, "blocklist": {"on"}}).want(t, 303)
	p.get(t, "/console/blocklist").want(t, 200).has(t, "The person has tried").lacks(t, "Tanaka")
	p.post(t, "/console/sessions/export", url.Values{"purpose": {"audit"}}).want(t, 200).has(t, ",rejected,review,", ",review,approved,")
	p.get(t, "/console/sessions/"+session).want(t, 200).has(t, "<bdi>Carla</bdi></b>: rejected")
	branch.get(t, "/console/sessions/"+session).want(t, 200).has(t, "Rejected: The identity could not be established").lacks(t, "Carla")
	branch.get(t, "/console/customers/"+first).want(t, 403).has(t, "Reviewer", "Compliance officer").lacks(t, "{subject}", "credential")

	upload := branch.upload(t, "POST", newVerification, verificationForm(t, e.Document, e.Selfie)).want(t, 303).header.Get("Location")
	again := find(t, upload, `(ses_\w+)`)
	key.Do(t, "GET", "/v1/sessions/"+again+"?wait=30s", nil).Want(t, 200)
	p.get(t, "/console/queue").want(t, 200).has(t, "<bdi>Started by staff</bdi>")

	erase := func(subject string) (before, after *response) {
		at := "/console/customers/" + subject + "/erase"
		before = p.get(t, at).want(t, 200)
		form := url.Values{"reason": {"error"}, "confirm": {subject}, "seen": {find(t, before.page, `name="seen" value="(.*?)"`)}}
		return before, p.get(t, p.post(t, at, form).want(t, 303).header.Get("Location")).want(t, 200)
	}
	const stays = "face stays on the blocklist"
	before, after := erase(key.Do(t, "GET", "/v1/sessions/"+session, nil).Want(t, 200).Text(t, "subject"))
	before.has(t, stays)
	after.has(t, stays)
	before, after = erase(first)
	before.lacks(t, stays)
	after.lacks(t, stays)
	p.get(t, "/console/sessions/"+session).want(t, 200).has(t, "The person was erased, and with them")

	at = "/console/cases/" + id.WithKind(id.Case, again)
	p.post(t, at+"/claim", nil).want(t, 303)
	p.get(t, at).want(t, 200).has(t, `On the blocklist: <a href="/console/blocklist">`, "The person has tried", "entry was made from has been erased")
}

func TestDuplicateOfAnErasedCustomer(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home, e := n.Tenant(t), appliancetest.Evidence(t)
	first := home.Key(t, access.Operator).Do(t, "POST", "/v1/verifications?wait=30s", appliancetest.VerificationForm(t, e.Document, e.Selfie)).Want(t, 200)
	p, at := newUser(t, n, home, "Carla", access.Compliance), "/console/cases/"+newDuplicateCase(t, home)
	home.Key(t, access.Compliance).Do(t, "DELETE", "/v1/subjects/"+first.Text(t, "subject")+"?reason=error", nil).Want(t, 200)
	p.post(t, at+"/claim", nil).want(t, 303)
	p.get(t, at).want(t, 200).has(t, "matched has since been erased")
}
