package rest_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/audit/bundle"
	"gatehouse/store/testtier"
)

// The audit log does not name the list entry of a person's hit. A disclosure does, until the
// person is erased.
func TestHitEntryIsErasedWithThePerson(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	_, home := newTenant(t)
	op, officer := home.Key(t, access.Operator), home.Key(t, access.Compliance)
	p := appliancetest.Evidence(t)
	verify := func() *appliancetest.Response {
		return op.Do(t, "POST", "/v1/verifications?wait=30s", appliancetest.VerificationFormOf(t, "customer 1", p.Document, p.Selfie)).Want(t, 200)
	}
	first := verify()
	path := "/v1/sessions/" + first.Text(t, "id")
	read := officer.Do(t, "GET", path+"/result", nil, purpose).Want(t, 200)
	field := func(name string) string { return read.Text(t, "document.mrz.fields."+name) }
	const entry = "entry-4711"
	l := importList(t, officer, entry+",person,"+field("given_names")+" "+field("surname")+","+field("birth.iso"))
	officer.Do(t, "POST", "/v1/lists/watch/activate", l.versionBody()).Want(t, 200)
	officer.AwaitRescreening(t, "watch")
	if got := op.Do(t, "GET", path, nil).Text(t, "state"); got != "review" {
		t.Fatalf("after the rescreening, the session is %s", got)
	}
	of := officer.Do(t, "GET", "/v1/sessions/"+verify().Text(t, "id"), nil).Text(t, "case")
	postToCase(t, officer, of, "claim", nil).Want(t, 200)
	postToCase(t, officer, of, "hits", map[string]string{"list": "watch", "entry": entry, "judgement": "other", "rationale": "another person"}).Want(t, 200)

	disclosed := func() []string {
		a := newAuditor(t, home.Key(t, access.Auditor))
		a.secret = newSecret(t)
		b := part{"recipient": a.secret.Recipient().String()}.export(t, officer, "Purpose: audit")
		a.accepts(t, b, bundle.Options{})
		for name, content := range bundleFiles(t, b) {
			if strings.Contains(content, entry) {
				t.Errorf("%s names the entry", name)
			}
		}
		return a.opened["entries"]
	}
	// rescreening, verification, judgement
	got := disclosed()
	assert.Equal(t, []string{entry, entry, entry}, got, "disclosed %q", got)
	officer.Do(t, "DELETE", "/v1/subjects/"+first.Text(t, "subject")+"?reason=subject_request", nil).Want(t, 200)
	if got := disclosed(); len(got) > 0 {
		t.Errorf("disclosed %q after the erasure", got)
	}
}
