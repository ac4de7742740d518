package rest_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/testtier"
)

// Every idempotent request about a person gets 410 if it is repeated after their erasure.
func TestReplayAfterErasure(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	_, home := newTenant(t)
	c, teller := home.Key(t, access.Reviewer, access.Compliance), home.Key(t, access.Operator, access.Reviewer)
	p := appliancetest.Evidence(t)
	createDuplicates(t, home, 0) // the same face is on file, so the sessions below go to review
	replays := map[string]func() *appliancetest.Response{}
	do := func(path string, body *appliancetest.Body) *appliancetest.Response {
		t.Helper()
		by := c
		if strings.HasPrefix(path, "/v1/sessions") || strings.HasPrefix(path, "/v1/verifications") {
			by = teller
		}
		replays[path] = func() *appliancetest.Response {
			a, err := by.Send(by.Request(t, "POST", path, body, "Idempotency-Key: "+path, purpose))
			require.NoError(t, err)
			return a
		}
		a := replays[path]()
		require.Less(t, a.Status, 300, "%s: Status: %s", path, a.Body)
		return a
	}
	made := do("/v1/sessions", appliancetest.JSON(strings.Replace(appliancetest.Request("anna"), "{", `{"metadata":{"name":"Anna Example"},`, 1)))
	id := made.Text(t, "id")
	teller.Put(t, id, "document_front", p.Document).Want(t, 200)
	teller.Put(t, id, "selfie", p.Selfie).Want(t, 200)
	of := "/v1/cases/" + c.Decided(t, do("/v1/sessions/"+id+"/submit?wait=30s", nil)).Text(t, "case")
	do("/v1/faces/search", faceForm(t, nil, "session", id))
	do("/v1/cases/next", nil)
	do(of+"/release", nil)
	do(of+"/claim", nil)
	do(of+"/decision", appliancetest.JSON(`{"outcome":"rejected","reason":"withdrawn"}`))
	do(of+"/reopen", appliancetest.JSON(`{"note":"a mistake"}`))
	postToCase(t, c, strings.TrimPrefix(of, "/v1/cases/"), "claim", nil).Want(t, 200)
	do(of+"/escalate", appliancetest.JSON(`{"note":"unsure"}`))
	postToCase(t, c, strings.TrimPrefix(of, "/v1/cases/"), "claim", nil).Want(t, 200)
	do(of+"/retake", appliancetest.JSON(`{"pictures":[{"slot":"selfie","reason":"selfie.blurred"}]}`))
	do("/v1/verifications?wait=30s", appliancetest.VerificationFormOf(t, "anna", p.Document, p.Selfie))

	c.Do(t, "DELETE", "/v1/subjects/"+made.Text(t, "subject")+"?reason=subject_request", nil).Want(t, 200)
	before := countSessions(t, c)
	for path, replay := range replays {
		a := replay()
		assert.Equal(t, 410, a.Status, "%s: Status: %s", path, a.Body)
		assert.NotContains(t, string(a.Body), "Anna", path)
	}
	if after := countSessions(t, c); after != before {
		t.Errorf("%d sessions after the replays, %d before", after, before)
	}
}
