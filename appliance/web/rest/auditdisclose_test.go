package rest_test

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/audit/bundle"
	"gatehouse/store/testtier"
)

func newSecret(t *testing.T) *bundle.Secret {
	t.Helper()
	s, err := bundle.NewSecret(rand.Reader)
	require.NoError(t, err)
	return s
}

// Only the recipient can decrypt disclosed document data, and nothing is disclosed after an erasure. The
// bundles still verify.
func TestDisclosures(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n, home, people := tenantWithEvents(t)
	staff, c := home.Key(t, access.Compliance), home.Key(t, access.Auditor)
	blockFace(t, staff, appliancetest.Evidence(t).Stranger)
	decided := query{"reference": "customer 1", "action": "decision.make"}.find(t, c)
	result := staff.Do(t, "GET", "/v1/sessions/"+decided.Events[0].session()+"/result", nil, purpose).Want(t, 200)
	said := map[string]string{}
	for _, field := range []string{"surname", "given_names", "number", "issuer", "nationality", "sex"} {
		if said[field] = result.Text(t, "document.mrz.fields."+field); said[field] == "" {
			t.Fatalf("no %s: %s", field, result.Body)
		}
	}
	a := newAuditor(t, c)
	a.secret = newSecret(t)
	key := a.secret.Recipient().String()
	b := part{"recipient": key}.export(t, staff, "Purpose: audit", "X-Request-Id: disclosed")
	v := a.accepts(t, b, bundle.Options{})
	for field, value := range said {
		got := a.opened[field]
		assert.Equal(t, []string{value}, got, "%s is %q, the document has %q", field, got, value)
	}
	assert.Equal(t, []string{why}, a.opened["reason"], "opened[reason]")
	assert.GreaterOrEqual(t, v.Disclosed, len(said)+1, "Disclosed")
	assert.Zero(t, v.Erasures, "Erasures")
	for name, content := range bundleFiles(t, b) {
		for _, private := range []string{said["surname"], said["number"], why, "customer 1"} {
			if strings.Contains(content, private) {
				t.Errorf("%s shows %q", name, private)
			}
		}
	}
	if v := newAuditor(t, c).accepts(t, b, bundle.Options{}); v.Disclosed != 0 {
		t.Errorf("without the secret: %+v", v)
	}
	other := newAuditor(t, c)
	other.secret = newSecret(t)
	other.refuses(t, b, bundle.CodeDisclosure, bundle.Options{})
	if len(other.opened) > 0 {
		t.Errorf("another secret opens %v", other.opened)
	}
	sum := sha256.Sum256([]byte(key))
	found := 0
	for _, l := range home.Leaves(t) {
		if l.Req.RequestID == "disclosed" {
			found++
			assert.Equal(t, "audit.export", l.Action, "Action")
			assert.Equal(t, "audit", l.Reason, "Reason")
			assert.Equal(t, "true", l.Data["disclosures"], "Data[disclosures]")
			assert.Equal(t, hex.EncodeToString(sum[:]), l.Data["recipient"], "Data[recipient]")
		}
	}
	assert.Equal(t, 1, found, "the disclosure is %d times in the log: found", found)
	assert.NotContains(t, n.Log(), said["surname"], "the disclosure is %d times in the log", found)

	staff.Do(t, "DELETE", "/v1/subjects/"+people["customer 1"]+"?reason=subject_request", nil).Want(t, 200)
	since := part{"from": v.To, "recipient": key}.export(t, staff, "Purpose: audit")
	v = a.accepts(t, since, bundle.Options{})
	assert.EqualValues(t, 1, v.Erasures, "after the erasure: Erasures: %v", a.opened)
	assert.Zero(t, v.Disclosed, "after the erasure: Disclosed")
	again := newAuditor(t, c)
	again.secret = a.secret
	w := again.accepts(t, part{"recipient": key}.export(t, staff, "Purpose: audit"), bundle.Options{})
	assert.EqualValues(t, 1, w.Erasures, "after the erasure %v is opened: Erasures", again.opened)
	require.Len(t, again.opened, 1, "after the erasure %v is opened: again.opened", again.opened)
	assert.Equal(t, []string{why}, again.opened["reason"], "after the erasure %v is opened: again.opened[reason]", again.opened)
	again = newAuditor(t, c)
	again.secret = a.secret
	again.accepts(t, b, bundle.Options{})
	assert.Equal(t, []string{said["surname"]}, again.opened["surname"], "the bundle from before opens %v", again.opened)
}

func TestDisclosuresAreRefused(t *testing.T) {
	t.Parallel()
	_, home := newTenant(t)
	home.Key(t, access.Operator).Create(t)
	p := part{"recipient": newSecret(t).Recipient().String()}
	staff := home.Key(t, access.Compliance)
	p.send(t, staff).Want(t, 400).Refused(t, "bad-value")
	for _, bad := range []string{"", "curiosity", "Audit"} {
		p.send(t, staff, "Purpose: "+bad).Want(t, 400).Refused(t, "bad-value")
	}
	for _, role := range []access.Role{access.Auditor, access.Reviewer} {
		if a := p.send(t, home.NewKey(t, role, access.Auditor), "Purpose: audit"); a.Problem(t) != "forbidden" {
			t.Errorf("as %s: %d", role, a.Status)
		}
	}
	if _, there := bundleFiles(t, part{}.export(t, staff, "Purpose: audit"))["disclosures.jsonl"]; there {
		t.Error("disclosed to nobody")
	}
	got := appliancetest.Counts(home.Leaves(t))
	assert.Equal(t, 1, got["audit.export"], "Counts[audit.export]")
	assert.Equal(t, 2, got["authz.deny"], "Counts[authz.deny]")
}
