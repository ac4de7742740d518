package console_test

import (
	"crypto/sha256"
	"fmt"
	"net/url"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/api"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/state"
	"gatehouse/store/testtier"
)

// importPhotograph imports one customer, and returns their subject.
func importPhotograph(t *testing.T, first, second *appliancetest.Client, photograph []byte) string {
	row := fmt.Sprintf(`{"reference":"K-1","names":["Ingrid Halvorsen"],"births":["1988-03-27"],"risk":"medium",`+
		`"onboarded":"2019-05-06T00:00:00Z","pictures":{"selfie":"%x"}}`, sha256.Sum256(photograph))
	root := fmt.Sprintf("%x", sha256.Sum256([]byte("\x00"+row)))
	change := api.CustomerImportChange{Step: state.StepPropose, LegalBasis: new("legal_obligation"),
		Files: &api.CustomerImportFiles{Digest: root, FileSha256: root, Rows: 1, Pictures: 1}}
	of := first.Do(t, "POST", "/v1/customer-imports", appliancetest.JSON(change)).Want(t, 200).Text(t, "id")
	change.Step, change.Import = state.StepApprove, &of
	second.Do(t, "POST", "/v1/customer-imports", appliancetest.JSON(change)).Want(t, 200)
	form := appliancetest.Form(t, []appliancetest.Part{{Name: "row", Bytes: []byte(row)}, {Name: "import", Bytes: []byte(of)},
		{Name: "proof", Bytes: []byte("0")}, {Name: "selfie", Kind: "image/jpeg", Bytes: photograph}}...)
	return first.Do(t, "PUT", "/v1/customer-imports/rows", form).Want(t, 200).Text(t, "subject")
}

// An imported face comes again with another identity, which is rejected for that.
func TestImportedCustomerIsShown(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := startBrowserNode(t)
	home, e := n.Tenant(t), appliancetest.Evidence(t)
	officer := home.Key(t, access.Compliance)
	subject := importPhotograph(t, officer, home.NewKey(t, access.Compliance), e.Selfie)
	var u api.Subject
	officer.Do(t, "GET", "/v1/subjects/"+subject, nil, "Purpose: compliance").Want(t, 200).JSON(t, &u)
	record := u.Monitoring.Session
	carla := newUser(t, n, home, "Carla", access.Compliance)
	b := openTab(t, n, carla)
	look := func(name, path string, texts ...string) {
		carla.get(t, path).want(t, 200).has(t, texts...)
		b.goTo(path)
		b.waitFor(`[...document.querySelectorAll(".faces img, img.avatar, .evidence-strip img")].every((i) => i.naturalWidth > 0)`)
		b.screenshot(name)
	}
	face := record + "/pictures/face"
	look("imported profile", "/console/customers/"+subject+"?purpose=compliance", face, "Legal obligation", "6 May 2019", "Record a withdrawal")
	look("imported record", "/console/sessions/"+record+"?purpose=compliance", "cut from the photograph", "Add to blocklist", "/correct")
	carla.get(t, "/console/sessions/"+record+"/correct").want(t, 200).has(t, "Open a case")
	report := officer.Do(t, "GET", "/v1/subjects/"+subject+"/report?format=html", nil, "Purpose: compliance").Want(t, 200)
	assert.Regexp(t, "(?s)Photograph.*legal obligation", string(report.Body), "the KYC report")

	form := appliancetest.VerificationFormOf(t, "K-2", e.Document, appliancetest.Commented(e.Selfie, "K-2"))
	again := home.Key(t, access.Operator).Do(t, "POST", "/v1/verifications?wait=30s", form).Want(t, 200).Text(t, "id")
	for i, of := range []string{again, record} {
		at := "/console/cases/" + state.CaseID(of)
		carla.post(t, at+"/claim", nil).want(t, 303)
		look(fmt.Sprint("imported case ", i), at, face, again+"/pictures/face", "Photograph, imported on")
		decision := url.Values{"outcome": {"several_identities"}}
		if of == record {
			decision.Set("blocklist", "on")
		}
		carla.post(t, at+"/decide", decision).want(t, 303)
	}
	carla.get(t, "/console/blocklist").want(t, 200).has(t, "Ingrid Halvorsen")
}
