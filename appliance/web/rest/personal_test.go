package rest_test

import (
	"io/fs"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
)

// Personal data is returned only with a purpose, and only after the read is audited.
func TestReadingIsLoggedFirst(t *testing.T) {
	t.Parallel()
	home, op := newOperator(t)
	p := appliancetest.Evidence(t)
	form := appliancetest.Form(t, appliancetest.Part{Name: "session", Kind: "application/json", Bytes: []byte(appliancetest.Request("customer 2"))},
		appliancetest.Part{Name: "document_front", Kind: "image/jpeg", Bytes: p.Document},
		appliancetest.Part{Name: "selfie", Kind: "image/jpeg", Bytes: p.Selfie})
	s := op.Do(t, "POST", "/v1/verifications?wait=30s", form).Want(t, 200)
	id, subject := s.Text(t, "id"), s.Text(t, "subject")
	staff := home.Key(t, access.Compliance)
	for path, action := range map[string]string{
		"/v1/sessions/" + id + "/evidence/selfie": "access.evidence",
		"/v1/sessions/" + id + "/result":          "access.result",
		"/v1/subjects/" + subject:                 "access.subject",
	} {
		for _, bad := range []string{"X: y", "Purpose: ", "Purpose: curiosity", "Purpose: Review"} {
			staff.Do(t, "GET", path, nil, bad).Refused(t, "bad-value")
		}
		staff.Do(t, "GET", path, nil, purpose, purpose).Refused(t, "bad-value")
		before := appliancetest.Counts(home.Leaves(t))[action]
		if before != 0 {
			t.Errorf("%s is in the log for what was refused", action)
		}
		r := staff.Request(t, "GET", path, nil, purpose, "X-Request-Id: look-"+action)
		res, err := appliancetest.NodeOf(t).Dial(t, nil).Do(r)
		require.NoError(t, err)
		// The response headers have arrived, but the body is not yet read.
		found := 0
		for _, l := range home.Leaves(t) {
			if l.Action == action && l.Reason == "review" && l.Actor["id"] == staff.ID && l.Req.RequestID == "look-"+action && l.Subject == subject {
				found++
			}
		}
		res.Body.Close()
		assert.Equal(t, 1, found, "%s: found", action)
		assert.Equal(t, 200, res.StatusCode, "%s: res.StatusCode: %s", action, res.Status)
	}
	a := staff.Do(t, "GET", "/v1/subjects/"+subject, nil, purpose).Want(t, 200)
	assert.Equal(t, "customer 2", a.Text(t, "subject_ref"), "subject_ref")
	assert.Contains(t, string(a.Body), id)
	a = staff.Do(t, "GET", "/v1/sessions/"+id+"/result", nil, purpose).Want(t, 200)
	assert.Equal(t, "UTO", a.Text(t, "document.mrz.fields.issuer"), "document.mrz.fields.issuer")
	assert.NotEmpty(t, a.Text(t, "face"), "face")
	surname := a.Text(t, "document.mrz.fields.surname")
	if surname == "" {
		t.Fatalf("no surname: %s", a.Body)
	}
	log := home.Key(t, access.Auditor).Do(t, "GET", "/v1/audit/events?limit=200", nil).Want(t, 200)
	for _, private := range []string{surname, "customer 2", a.Text(t, "document.mrz.fields.number")} {
		assert.NotContains(t, string(log.Body), private, "a log shows %q", private)
		assert.NotContains(t, appliancetest.NodeOf(t).Log(), private, "a log shows %q", private)
	}
	for _, l := range home.Leaves(t) {
		if l.Action == "document.process" && l.PII["surname"] == "" {
			t.Errorf("no commitment to the surname: %+v", l)
		}
	}
}

func countBlobs(t *testing.T) int {
	t.Helper()
	n := 0
	err := filepath.WalkDir(filepath.Join(appliancetest.NodeOf(t).Data, "blobs"), func(_ string, d fs.DirEntry, err error) error {
		if err == nil && d.Type().IsRegular() {
			n++
		}
		return err
	})
	require.NoError(t, err)
	return n
}

func TestErase(t *testing.T) {
	t.Parallel()
	home, op := newOperator(t)
	p := appliancetest.Evidence(t)
	before := countBlobs(t)
	s := op.Do(t, "POST", "/v1/verifications?wait=30s", appliancetest.VerificationForm(t, p.Document, p.Selfie), "Idempotency-Key: erased").Want(t, 200)
	id, subject := s.Text(t, "id"), s.Text(t, "subject")
	if n := countBlobs(t); n != before+2 {
		t.Errorf("%d blobs, %d before", n, before)
	}
	staff := home.Key(t, access.Compliance)
	for _, bad := range []string{"", "?reason=", "?reason=because", "?reason=legal&reason=error", "?reason=legal&now=1"} {
		staff.Do(t, "DELETE", "/v1/subjects/"+subject+bad, nil).Refused(t,
			map[bool]string{true: "unknown-member", false: "bad-value"}[strings.Contains(bad, "now")])
	}
	a := staff.Do(t, "DELETE", "/v1/subjects/"+subject+"?reason=subject_request", nil).Want(t, 200)
	assert.Equal(t, "2", a.Text(t, "evidence_removed"), "evidence_removed")
	assert.NotEmpty(t, a.Text(t, "erased_at"), "erased_at")
	assert.NotEmpty(t, a.Text(t, "pending"), "pending")
	if n := countBlobs(t); n != before {
		t.Errorf("%d blobs are left of %d", n-before, 2)
	}
	for _, path := range []string{"/v1/sessions/" + id + "/result", "/v1/sessions/" + id + "/evidence/selfie",
		"/v1/sessions/" + id + "/evidence/document_back"} {
		staff.Do(t, "GET", path, nil, purpose).Want(t, 410).Refused(t, "subject-erased")
	}
	op.Put(t, id, "selfie", p.Selfie).Want(t, 410)
	op.Do(t, "POST", "/v1/sessions/"+id+"/submit", nil).Want(t, 410)
	op.Do(t, "POST", "/v1/verifications?wait=30s", appliancetest.VerificationForm(t, p.Document, p.Selfie), "Idempotency-Key: erased").Want(t, 410)
	staff.Do(t, "DELETE", "/v1/subjects/"+subject+"?reason=subject_request", nil).Want(t, 410)
	a = staff.Do(t, "GET", "/v1/sessions/"+id, nil).Want(t, 200)
	assert.Equal(t, "erased", a.Text(t, "state"), "state")
	assert.Empty(t, a.Text(t, "decision"), "decision")
	assert.Equal(t, "[]", a.Text(t, "evidence"), "evidence")
	a = staff.Do(t, "GET", "/v1/subjects/"+subject, nil, purpose).Want(t, 200)
	assert.NotEmpty(t, a.Text(t, "erased_at"), "erased_at")
	assert.Empty(t, a.Text(t, "subject_ref"), "subject_ref")
	states := streamStates(t, op, "/v1/sessions/"+id, func() {})
	require.Len(t, states, 1, "events %v: states", states)
	assert.Equal(t, "erased", states[0], "events %v: states[0]", states)
	checkAuditProofs(t, home)
}
