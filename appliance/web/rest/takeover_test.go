package rest_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/api"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/engine/enginetest"
	"gatehouse/store/testtier"
)

// branchOffice is a tenant of its own, with a branch system and a member of compliance.
type branchOffice struct {
	*testing.T
	tenant          *appliancetest.Tenant
	branch, officer *appliancetest.Client
}

func newBranchOffice(t *testing.T, tenant *appliancetest.Tenant) *branchOffice {
	return &branchOffice{t, tenant, tenant.Key(t, access.Operator), tenant.NewKey(t, access.Compliance, access.Reviewer)}
}

// verify verifies the person of a sample with the passport of a seed, and returns the session as compliance sees it.
func (c *branchOffice) verify(reference string, seed uint64, portrait, selfie string) *appliancetest.Response {
	c.Helper()
	file := appliancetest.Commented(enginetest.Asset(c, "samples/"+selfie+".jpg"), reference)
	form := appliancetest.VerificationFormOf(c, reference, appliancetest.PassportOf(c, portrait, seed), file)
	answer := c.branch.Do(c, "POST", "/v1/verifications?wait=30s", form).Want(c, 200)
	return c.session(c.branch.UseUpRetakes(c, answer, file)) // a selfie may equal its portrait
}

func (c *branchOffice) session(s *appliancetest.Response) *appliancetest.Response {
	c.Helper()
	return c.officer.Do(c, "GET", "/v1/sessions/"+s.Text(c, "id"), nil).Want(c, 200)
}

// wantSession fails the test unless a session is now in a state, and mentions the texts.
func (c *branchOffice) wantSession(s *appliancetest.Response, state string, texts ...string) *appliancetest.Response {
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
func (c *branchOffice) step(who *appliancetest.Client, s *appliancetest.Response, what, body string) *appliancetest.Response {
	c.Helper()
	path := "/v1/cases/" + c.session(s).Text(c, "case")
	who.Do(c, "POST", path+"/claim", nil).Want(c, 200)
	return who.Do(c, "POST", path+"/"+what, appliancetest.JSON(body))
}

func (c *branchOffice) approve(who *appliancetest.Client, s *appliancetest.Response, reason string) {
	c.Helper()
	c.step(who, s, "decision", `{"outcome":"approved","reason":"`+reason+`"}`).Want(c, 200)
}

func (c *branchOffice) setSettings(settings string) {
	c.Helper()
	c.tenant.Admin.Do(c, "POST", "/v1/settings", appliancetest.JSON(map[string]string{"document": "format: 1\n" + settings})).Want(c, 200)
}

// nameOn returns the holder of a session's passport.
func (c *branchOffice) nameOn(s *appliancetest.Response) string {
	r := c.officer.Do(c, "GET", "/v1/sessions/"+s.Text(c, "id")+"/result", nil, "Purpose: review").Want(c, 200)
	return r.Text(c, "document.fields.given_names.value") + " " + r.Text(c, "document.fields.surname.value")
}

// activateList activates a list with one person as entry 1.
func (c *branchOffice) activateList(name string) {
	c.Helper()
	file := appliancetest.Part{Name: "file", Kind: "text/csv", Bytes: []byte("id,type,name,category\n1,person," + name + ",sanctions\n")}
	l := c.officer.Do(c, "POST", "/v1/lists", appliancetest.Form(c, file, appliancetest.Part{Name: "list", Bytes: []byte("watch")}))
	c.officer.Do(c, "POST", "/v1/lists/watch/activate", appliancetest.JSON(map[string]string{"version": l.Text(c, "waiting.id")})).Want(c, 200)
	c.officer.AwaitRescreening(c, "watch")
}

func TestFaceChangesAreReported(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	c := newBranchOffice(t, appliancetest.NodeOf(t).Home)
	c.approve(c.officer, c.verify("K-1", 7, "biden", "biden"), "confirmed") // the samples have only one picture of him
	stranger := c.wantSession(c.verify("K-1", 7, "obama", "obama2"), "review", "duty.same_face")
	second := c.tenant.NewKey(t, access.Reviewer)
	c.approve(c.officer, stranger, "confirmed")
	c.approve(second, stranger, "confirmed")
	var report api.FaceChanges
	c.officer.Do(t, "GET", "/v1/reports/face-changes", nil).Want(t, 200).JSON(t, &report)
	require.Len(t, report.Customers, 1, "customers with another face")
	assert.Equal(t, stranger.Text(t, "id"), report.Customers[0].Session, "session that changed the face")
}

func TestCaseNamesTheSameFace(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	c := newBranchOffice(t, appliancetest.NodeOf(t).Home)
	customer := c.verify("K-1", 7, "obama", "obama2")
	listed := c.verify("K-2", 101, "obama", "obama2")
	c.activateList(c.nameOn(listed))
	c.step(c.officer, listed, "hits", `{"list":"watch","entry":"1","judgement":"true_match","rationale":"the same person"}`).Want(t, 200)
	held := c.officer.Do(t, "GET", casePath(customer.Text(t, "id")), nil, purpose).Want(t, 200)
	wantFields(t, held, "desk", "compliance", "same_face_as", listed.Text(t, "id"))
}
