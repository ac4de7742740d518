package rest_test

import (
	"io/fs"
	"path/filepath"
	"strings"
	"testing"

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
		if err != nil {
			t.Fatal(err)
		}
		// The response headers have arrived, but the body is not yet read.
		found := 0
		for _, l := range home.Leaves(t) {
			if l.Action == action && l.Reason == "review" && l.Actor["id"] == staff.ID && l.Req.RequestID == "look-"+action && l.Subject == subject {
				found++
			}
		}
		res.Body.Close()
		if found != 1 || res.StatusCode != 200 {
			t.Errorf("%s: %d times in the log, %s", action, found, res.Status)
		}
	}
	if a := staff.Do(t, "GET", "/v1/subjects/"+subject, nil, purpose).Want(t, 200); a.Text(t, "subject_ref") != "customer 2" ||
		!strings.Contains(string(a.Body), id) {
		t.Errorf("%s", a.Body)
	}
	a := staff.Do(t, "GET", "/v1/sessions/"+id+"/result", nil, purpose).Want(t, 200)
	if a.Text(t, "document.mrz.fields.issuer") != "UTO" || a.Text(t, "face") == "" {
		t.Errorf("%s", a.Body)
	}
	surname := a.Text(t, "document.mrz.fields.surname")
	if surname == "" {
		t.Fatalf("no surname: %s", a.Body)
	}
	log := home.Key(t, access.Auditor).Do(t, "GET", "/v1/audit/events?limit=200", nil).Want(t, 200)
	for _, private := range []string{surname, "customer 2", a.Text(t, "document.mrz.fields.number")} {
		if strings.Contains(string(log.Body), private) || strings.Contains(appliancetest.NodeOf(t).Log(), private) {
			t.Errorf("a log shows %q", private)
		}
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
	if err != nil {
		t.Fatal(err)
	}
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
	if a.Text(t, "evidence_removed") != "2" || a.Text(t, "erased_at") == "" || a.Text(t, "pending") == "" {
		t.Errorf("%s", a.Body)
	}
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
	if a := staff.Do(t, "GET", "/v1/sessions/"+id, nil).Want(t, 200); a.Text(t, "state") != "erased" || a.Text(t, "decision") != "" ||
		a.Text(t, "evidence") != "[]" {
		t.Errorf("%s", a.Body)
	}
	if a := staff.Do(t, "GET", "/v1/subjects/"+subject, nil, purpose).Want(t, 200); a.Text(t, "erased_at") == "" || a.Text(t, "subject_ref") != "" {
		t.Errorf("%s", a.Body)
	}
	states := streamStates(t, op, "/v1/sessions/"+id, func() {})
	if len(states) != 1 || states[0] != "erased" {
		t.Errorf("events %v", states)
	}
	checkAuditProofs(t, home)
}
