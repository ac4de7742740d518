package appliance_test

import (
	"errors"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/ops/keyrotation"
	"gatehouse/store/audit"
	"gatehouse/store/audit/trust"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// Destroying keys, after an erasure or on request, loses no other data.
func TestKeysEnd(t *testing.T) {
	t.Parallel()
	n := appliancetest.Start(t, appliancetest.Config(func(c *appliance.Config) {
		c.Renewals = keyrotation.Schedule{Every: 20 * time.Millisecond, After: 1, Pause: 1, Drain: 1}
	}))
	t.Run("an erasure is certified", func(t *testing.T) { testErasureCertificate(t, n) })
	t.Run("all keys are replaced", func(t *testing.T) { testKeyRotation(t, n) })
}

// With the default schedule, the certificate of an erasure is complete within the day that the manual promises.
func TestCertificateIsCompleteAfterADay(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n := appliancetest.Start(t, appliancetest.Config(func(c *appliance.Config) {
		c.Renewals = keyrotation.Schedule{Every: 20 * time.Millisecond, Pause: 1} // these two do not go by the node's clock
	}))
	op, office := n.Home.Key(t, access.Operator), n.Home.Key(t, access.Compliance)
	gone := op.Do(t, "GET", "/v1/sessions/"+op.Create(t), nil).Want(t, 200).Text(t, "subject")
	office.Do(t, "DELETE", "/v1/subjects/"+gone+"?reason=subject_request", nil).Want(t, 200)
	certificate := func() *appliancetest.Response {
		return office.Do(t, "GET", "/v1/subjects/"+gone+"/certificate", nil).Want(t, 200)
	}
	require.Equal(t, "false", certificate().Text(t, "complete"), "at once")

	var passed time.Duration
	testwait.Until(t, func() bool {
		step := 20 * time.Minute   // a longer one would count as a jump of the clock
		if passed >= 6*time.Hour { // the node is at work, and must keep up
			step = time.Minute
		}
		passed += step
		require.Less(t, passed, 24*time.Hour, "the time until the certificate is complete")
		n.Clock.Advance(step)
		op.Create(t) // tells the state the time, and grows the log
		return certificate().Text(t, "complete") == "true"
	}, func() string { return string(certificate().Body) })
	assert.GreaterOrEqual(t, passed, 6*time.Hour, "erasures are collected first")
}

// testKeyRotation checks that sign-ins, known subjects and their data survive key rotation.
func testKeyRotation(t *testing.T, n *appliancetest.Node) {
	admin, op, office := n.Home.Admin, n.Home.Key(t, access.Operator), n.Home.Key(t, access.Compliance)
	reference := "customer 4711"
	session := func() *appliancetest.Response {
		return op.Do(t, "POST", "/v1/sessions", appliancetest.JSON(appliancetest.Request(reference))).Want(t, 201)
	}
	before := session().Text(t, "subject")
	invited := appliancetest.JSON(`{"name":"Ada Reviewer","roles":["reviewer"]}`)
	admin.Do(t, "POST", "/v1/users", invited).Want(t, 201)
	sealed := n.Appliance().Records()
	key := func() (*command.Tenant, *keys.Tenant) {
		var row *command.Tenant
		err := sealed.State.View(func(v *state.View) (err error) { row, err = v.Tenant(n.Home.ID); return err })
		require.NoError(t, err)
		one, err := sealed.Keys.Tenant(row.Id, row.Key)
		require.NoError(t, err)
		return row, one
	}
	first, _ := key()
	admin.Do(t, "POST", "/v1/keys/rotate", nil).Want(t, 200)
	var last *appliancetest.Response
	testwait.Until(t, func() bool {
		last = admin.Do(t, "GET", "/v1/keys", nil).Want(t, 200)
		row, one := key()
		earlier, err := one.OldKeyPrefixes()
		return err == nil && row.KeyNs != 0 && len(earlier) == 0 && !strings.Contains(regexp.MustCompile(`"old":[1-9]`).FindString(string(last.Body)), "old")
	}, func() string { return string(last.Body) })
	if _, err := sealed.Keys.Tenant(first.Id, first.Key); err == nil {
		t.Error("the tenant's first key opens")
	}
	a := admin.Do(t, "GET", "/v1/users", nil).Want(t, 200)
	assert.Contains(t, string(a.Body), "Ada Reviewer")
	if a := session(); a.Text(t, "subject") != before {
		t.Errorf("the bank's customer is somebody new: %s", a.Body)
	}
	a = office.Do(t, "GET", "/v1/subjects/"+before, nil, "Purpose: compliance").Want(t, 200)
	assert.Equal(t, reference, a.Text(t, "subject_ref"), "subject_ref: %s", a.Body)
}

// testErasureCertificate checks that the certificate states when the keys were destroyed and that nothing is left, and
// that it verifies against the log's policy.
func testErasureCertificate(t *testing.T, n *appliancetest.Node) {
	op, office := n.Home.Key(t, access.Operator), n.Home.Key(t, access.Compliance)
	subject := func() string {
		return op.Do(t, "GET", "/v1/sessions/"+op.Create(t), nil).Want(t, 200).Text(t, "subject")
	}
	gone, lives := subject(), subject()
	path := "/v1/subjects/" + gone + "/certificate"
	office.Do(t, "GET", path, nil).Refused(t, "not-found")
	op.Do(t, "GET", path, nil).Refused(t, "forbidden")
	office.Do(t, "GET", "/v1/subjects/sub_x/certificate", nil).Refused(t, "not-found")
	office.Do(t, "DELETE", "/v1/subjects/"+gone+"?reason=subject_request", nil).Want(t, 200)
	a := office.Do(t, "GET", path, nil).Want(t, 200)
	assert.Contains(t, a.Text(t, "note"), "\nsubject "+gone+"\n")

	var last *appliancetest.Response
	testwait.Until(t, func() bool {
		op.Create(t) // grows the log
		last = office.Do(t, "GET", path, nil).Want(t, 200)
		return last.Text(t, "complete") == "true"
	}, func() string { return string(last.Body) })
	text := last.Text(t, "note")
	policy, err := trust.ParsePolicy(n.Home.Key(t, access.Auditor).Do(t, "GET", "/v1/audit/trust", nil).Want(t, 200).Body)
	require.NoError(t, err)
	signed, _, _ := strings.Cut(text, "\n\n")
	k, err := audit.ParseCertificate(signed + "\n")
	require.NoError(t, err)
	_, _, err = policy.VerifyNote([]byte(text), k.Log, k.Size)
	require.NoError(t, err, "%s", text)
	assert.False(t, k.Keys.Before(k.Erased), "Keys.Before")
	require.Len(t, k.Nodes, 1, "Nodes")
	assert.False(t, k.Nodes[0].At.Before(k.Keys), "Nodes[0].At.Before")
	if _, _, err := policy.VerifyNote([]byte(strings.Replace(text, gone, lives, 1)), k.Log, k.Size); !errors.Is(err, trust.ErrSignature) {
		t.Errorf("of somebody else: %v", err)
	}
	a = office.Do(t, "GET", "/v1/subjects/"+lives, nil, "Purpose: compliance").Want(t, 200)
	assert.Equal(t, lives, a.Text(t, "id"), "id: %s", a.Body)
}
