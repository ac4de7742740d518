package console_test

import (
	"net/url"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/api"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/state"
	"gatehouse/store/testtier"
)

// A passport is rejected as forged, and the same pictures come again under another reference.
func TestForgerReturns(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := startBrowserNode(t)
	home, e := n.Tenant(t), appliancetest.Evidence(t)
	officer := home.Key(t, access.Compliance)
	verify := func(reference string) (s api.Session) {
		form := appliancetest.VerificationFormOf(t, reference, e.Document, e.Selfie)
		home.Key(t, access.Operator).Do(t, "POST", "/v1/verifications?wait=30s", form).Want(t, 200).JSON(t, &s)
		return s
	}
	forged := verify("K-1")
	carla, at := newUser(t, n, home, "Carla", access.Compliance), "/console/cases/"+state.CaseID(forged.Id)
	carla.post(t, at+"/reopen", url.Values{"note": {"an appeal"}}).want(t, 303)
	carla.post(t, at+"/claim", nil).want(t, 303)
	carla.post(t, at+"/decide", url.Values{"outcome": {state.ReasonForged}}).want(t, 303)
	again := verify("K-2")

	var c api.Case
	officer.Do(t, "GET", "/v1/cases/"+state.CaseID(again.Id), nil, "Purpose: review").Want(t, 200).JSON(t, &c)
	require.NotNil(t, c.Objections, "objections")
	assert.Equal(t, &[]string{"face", "document"}, (*c.Objections)[0].SharedBy, "how the finding is shared")
	assert.Equal(t, 2, c.People, "people who must approve")

	b := openTab(t, n, carla)
	look := func(name, path string, texts ...string) {
		carla.get(t, path).want(t, 200).has(t, texts...)
		b.goTo(path)
		b.waitAndAudit(name, `[...document.querySelectorAll(".faces img")].every((i) => i.naturalWidth > 0)`)
	}
	const why = "The document is forged or altered"
	profile := "/console/customers/" + forged.Subject
	look("profile with a finding", profile+"?purpose=compliance", "Rejected for fraud: "+why)
	look("erasure with a finding", profile+"/erase", why, "/console/blocklist/new?from="+forged.Id)
	look("contradictions", "/console/reports/face-changes", "No approval contradicts")
	report := officer.Do(t, "GET", "/v1/subjects/"+forged.Subject+"/report?format=html", nil, "Purpose: compliance").Want(t, 200)
	assert.Contains(t, string(report.Body), "Rejected for fraud", "the KYC report")

	n.Clock.Advance(12 * totpPeriod) // the case alone lets her see the other face
	at = "/console/cases/" + c.Id
	carla.post(t, at+"/claim", nil).want(t, 303)
	look("case with a finding", at, "this face and document was rejected for fraud", why, forged.Id+"/pictures/face", "two people from compliance")
	next := carla.post(t, at+"/decide", url.Values{"outcome": {"confirmed"}}).want(t, 303).header.Get("Location")
	carla.get(t, next).want(t, 200).has(t, "is still open", "Shares a finding")
	dora := newUser(t, n, home, "Dora", access.Compliance)
	dora.get(t, "/console/approvals").want(t, 200).has(t, "in spite of a finding")
	dora.post(t, at+"/claim", nil).want(t, 303)
	dora.get(t, at).want(t, 200).has(t, "<bdi>Carla</bdi> has approved")

	erased := officer.Do(t, "DELETE", "/v1/subjects/"+forged.Subject+"?reason=legal", nil).Want(t, 200)
	assert.Contains(t, erased.Text(t, "warning"), "blocklist", "the erasure's warning")
}
