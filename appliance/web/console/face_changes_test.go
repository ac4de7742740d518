package console_test

import (
	"net/url"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/engine/enginetest"
	"gatehouse/store/id"
	"gatehouse/store/testtier"
)

// A stranger comes with a customer's data. The case shows both people, and an approval puts the customer into the report.
func TestAnotherFaceInTheConsole(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home := n.Tenant(t)
	p, branch := newUser(t, n, home, "Carla", access.Compliance), *home.Key(t, access.Operator)
	second := newUser(t, n, home, "Dora", access.Compliance)
	verify := func(portrait, selfie string) string {
		file := enginetest.Asset(t, "samples/"+selfie+".jpg")
		form := appliancetest.VerificationFormOf(t, "K-1", appliancetest.PassportOf(t, portrait, 7), file)
		answer := branch.Do(t, "POST", "/v1/verifications?wait=30s", form).Want(t, 200)
		return branch.UseUpRetakes(t, answer, file).Text(t, "id") // the stranger's selfie equals his portrait
	}
	customer, stranger := verify("obama", "obama2"), verify("biden", "biden")
	const report = "/console/reports/face-changes"
	p.get(t, report).want(t, 200).has(t, "No customer’s face has changed")

	at := "/console/cases/" + id.WithKind(id.Case, stranger)
	p.post(t, at+"/claim", nil).want(t, 303)
	p.get(t, at).want(t, 200).has(t, "does not match the face on file", customer+"/pictures/face", stranger+"/pictures/face")
	shown := home.Key(t, access.Compliance).Do(t, "GET", "/v1/cases/"+id.WithKind(id.Case, stranger), nil, "Purpose: review").Want(t, 200)
	assert.Contains(t, string(shown.Body), `"earlier_holders":["`+customer+`"]`, "the case in the API")

	answers := url.Values{"asked": {"customer"}, "answer.customer": {"confirmed"}}
	p.post(t, at+"/decide", answers).want(t, 400).has(t, "What was the earlier holder?", "takes the place of an earlier holder")
	answers.Set("earlier_holder", "same_person")
	p.post(t, at+"/decide", answers).want(t, 303)
	second.post(t, at+"/claim", nil).want(t, 303)
	second.get(t, at).want(t, 200).has(t, "the earlier holder was the same person")
	second.post(t, at+"/decide", url.Values{"outcome": {"confirmed"}}).want(t, 303)
	p.get(t, report).want(t, 200).has(t, "/console/sessions/"+customer, "/console/sessions/"+stranger, "By a reviewer")

	p.get(t, "/console/sessions/"+customer).want(t, 200).has(t, "Revoke the approval")
	at = "/console/cases/" + id.WithKind(id.Case, customer)
	p.post(t, at+"/reopen", url.Values{"note": {"a tip"}}).want(t, 303)
	p.get(t, at).want(t, 200).has(t, "Opened by compliance")
}

// A rejection as listed shows on the customer's pages although no alert was judged.
func TestRejectedAsListed(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home := n.TestTenant(t, "specimens")
	p, of := newUser(t, n, home, "Carla", access.Compliance), newCase(t, home)
	p.post(t, "/console/cases/"+of+"/claim", nil).want(t, 303)
	p.post(t, "/console/cases/"+of+"/decide", url.Values{"outcome": {"listed"}}).want(t, 303)
	session := home.Key(t, access.Operator).Do(t, "GET", "/v1/sessions/"+id.WithKind(id.Session, of), nil).Want(t, 200)
	customer := "/console/customers/" + session.Text(t, "subject")
	p.get(t, customer+"?purpose=compliance").want(t, 200).has(t, "Rejected as listed")
	p.get(t, customer+"/erase").want(t, 200).has(t, "Erasing deletes this finding")
}
