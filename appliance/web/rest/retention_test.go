package rest_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/api"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/opt"
	"gatehouse/store/state"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

func TestRetentionTakesTwo(t *testing.T) {
	t.Parallel()
	_, home := newTenant(t)
	one, other := home.Key(t, access.Compliance), home.Key(t, access.TenantAdmin)
	put := func(c *appliancetest.Client, body string) *appliancetest.Response {
		return c.Do(t, "PUT", "/v1/retention", appliancetest.JSON(body))
	}
	if a := other.Do(t, "GET", "/v1/retention", nil).Want(t, 200); a.Text(t, "periods") != "" {
		t.Errorf("before anybody has asked: %s", a.Body)
	}
	for _, bad := range []string{
		`{"pictures":0,"templates":60,"results":60}`, `{"pictures":60,"templates":60,"results":12000}`, `{"pictures":60,"templates":60,"results":59}`,
		`{"pictures":-1,"templates":60,"results":60}`, `{"pictures":4294967356,"templates":60,"results":60}`, `{"pictures":61,"templates":60,"results":60}`,
	} {
		put(one, bad).Refused(t, "bad-value")
	}
	const five, two = `{"pictures":60,"templates":60,"results":60}`, `{"pictures":24,"templates":24,"results":60}`
	approve := func(c *appliancetest.Client, body string) *appliancetest.Response {
		return c.Do(t, "POST", "/v1/retention/approve", appliancetest.JSON(body))
	}
	approve(other, five).Refused(t, "no-proposal")
	a := put(one, `{"pictures":72,"templates":72,"results":72}`).Want(t, 200)
	assert.Equal(t, "72", a.Text(t, "periods.pictures"), "the first periods")
	a = put(one, five).Want(t, 200)
	assert.Equal(t, "72", a.Text(t, "periods.pictures"), "the periods while shorter ones wait")
	assert.Equal(t, one.ID, a.Text(t, "proposal.proposed_by"), "proposal.proposed_by")
	put(other, two).Refused(t, "proposal-pending")
	approve(one, five).Refused(t, "second-person")
	approve(other, two).Refused(t, "no-proposal")
	a = approve(other, five).Want(t, 200)
	assert.Equal(t, other.ID, a.Text(t, "proposal.approved_by"), "proposal.approved_by")
	assert.NotEmpty(t, a.Text(t, "proposal.effective_at"), "proposal.effective_at")
	approve(other, five).Refused(t, "proposal-pending")
	a = one.Do(t, "POST", "/v1/retention/withdraw", nil).Want(t, 200)
	assert.Empty(t, a.Text(t, "proposal"), "proposal: %s", a.Body)
	one.Do(t, "POST", "/v1/retention/withdraw", nil).Refused(t, "no-proposal")
}

func TestRetentionHasVersions(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home := n.Tenant(t)
	one, other := home.Key(t, access.Compliance), home.Key(t, access.TenantAdmin, access.Auditor)
	undo := func(body string, headers ...string) *appliancetest.Response {
		return one.Do(t, "POST", "/v1/retention/undo", appliancetest.JSON(body), headers...)
	}
	pictures := func(months int) *appliancetest.Body {
		return appliancetest.JSON(fmt.Sprintf(`{"pictures":%d,"templates":60,"results":60}`, months))
	}
	approve := func(months int) (r api.Retention) {
		other.Do(t, "POST", "/v1/retention/approve", pictures(months)).Want(t, 200)
		n.Clock.Advance(state.ShorteningDelay + time.Minute)
		testwait.For(t, "the periods to take effect", func() bool {
			other.Do(t, "POST", "/v1/audit/exports", appliancetest.JSON(`{}`)).Want(t, 200) // advances the state's clock
			r = api.Retention{}
			other.Do(t, "GET", "/v1/retention", nil).Want(t, 200).JSON(t, &r)
			return r.Proposal == nil
		})
		return r
	}
	undo(`{}`).Refused(t, "not-found")
	one.Do(t, "PUT", "/v1/retention", pictures(24)).Want(t, 200)
	approve(24)
	one.Do(t, "PUT", "/v1/retention", pictures(36)).Want(t, 200)
	undo(`{"version":0}`).Refused(t, "bad-value")
	undo(`{"version":3}`).Refused(t, "not-found")
	for range 2 {
		a := undo(`{}`, "Idempotency-Key: once").Want(t, 200)
		assert.Equal(t, "36", a.Text(t, "periods.pictures"), "an undo that shortens a period: periods.pictures")
		assert.Equal(t, "24", a.Text(t, "proposal.periods.pictures"), "an undo that shortens a period: proposal.periods.pictures")
	}
	one.Do(t, "POST", "/v1/retention/approve", pictures(24)).Refused(t, "second-person")
	all := opt.Value(approve(24).Versions)
	require.Len(t, all, 3, "approve.Versions")
	v := all[0]
	assert.EqualValues(t, 3, v.Version, "the active version: Version")
	assert.Equal(t, 24, v.Periods.Pictures, "the active version: Periods.Pictures")
	assert.EqualValues(t, 1, opt.Value(v.Restores), "the active version: Restores")
	assert.Equal(t, one.ID, opt.Value(v.ProposedBy), "the active version: ProposedBy")
	assert.Equal(t, other.ID, opt.Value(v.ApprovedBy), "the active version: ApprovedBy")
	assert.NotNil(t, v.Since, "the active version: Since")
	a := undo(`{"version":2}`).Want(t, 200)
	assert.Equal(t, "36", a.Text(t, "periods.pictures"), "an undo that lengthens a period: periods.pictures")
	assert.Empty(t, a.Text(t, "proposal"), "an undo that lengthens a period: proposal")
	var logged []string
	for _, l := range home.Leaves(t) {
		if version := l.Data["restored_version"]; version != nil {
			logged = append(logged, fmt.Sprint(l.Action, " ", version))
		}
	}
	want := []string{"config.propose 1", "config.rollback 1", "config.propose 2", "config.rollback 2"}
	assert.Equal(t, want, logged, "the log has %q, want %q", logged, want)
}

func TestHoldsAndRelationships(t *testing.T) {
	t.Parallel()
	_, home := newTenant(t)
	op, staff := home.Key(t, access.Operator), home.Key(t, access.Compliance)
	session := op.Filled(t)
	subject := op.Do(t, "GET", "/v1/sessions/"+session, nil).Text(t, "subject")
	hold := func(id, body string) *appliancetest.Response {
		return staff.Do(t, "PUT", "/v1/holds/"+id, appliancetest.JSON(body))
	}
	for _, bad := range []string{`{"reason":""}`, `{"reason":" "}`, `{"reason":"x","until":"2020-01-01T00:00:00Z"}`} {
		hold(subject, bad).Refused(t, "bad-value")
	}
	hold("ses_x", `{"reason":"x"}`).Refused(t, "not-found")
	a := hold(session, `{"reason":"4 Js 17/26","until":"2200-01-01T00:00:00Z"}`).Want(t, 200)
	assert.Equal(t, session, a.Text(t, "held"), "held")
	assert.Equal(t, subject, a.Text(t, "subject"), "subject")
	assert.Empty(t, a.Text(t, "reason"), "reason")
	a = staff.Do(t, "GET", "/v1/holds/"+session, nil, "Purpose: legal").Want(t, 200)
	assert.Equal(t, "4 Js 17/26", a.Text(t, "reason"), "reason: %s", a.Body)
	a = staff.Do(t, "GET", "/v1/holds", nil).Want(t, 200)
	assert.Contains(t, string(a.Body), session)
	staff.Do(t, "DELETE", "/v1/subjects/"+subject+"?reason=legal", nil).Refused(t, "on-hold")
	staff.Do(t, "DELETE", "/v1/holds/"+session, nil).Want(t, 200)
	staff.Do(t, "DELETE", "/v1/holds/"+session, nil).Refused(t, "not-found")

	relation := func(c *appliancetest.Client, body string) *appliancetest.Response {
		return c.Do(t, "PUT", "/v1/subjects/"+subject+"/relationship", appliancetest.JSON(body))
	}
	relation(op, `{"state":"perhaps"}`).Refused(t, "bad-value")
	relation(op, `{"state":"ended","since":"2020-01-01T00:00:00Z"}`).Refused(t, "forbidden")
	relation(staff, `{"state":"ended","since":"2200-01-01T00:00:00Z"}`).Refused(t, "bad-value")
	relation(staff, `{"state":"ended","since":"2020-01-01T00:00:00Z"}`).Want(t, 200)
	preview := "/v1/retention/preview?until=" + time.Now().AddDate(6, 0, 0).UTC().Format(time.RFC3339)
	a = staff.Do(t, "GET", preview, nil).Want(t, 200)
	assert.Contains(t, string(a.Body), subject)
	assert.Contains(t, string(a.Body), `"pictures":2,`)
	relation(op, `{"state":"active"}`).Want(t, 200)
	if a := staff.Do(t, "GET", preview, nil).Want(t, 200); a.Text(t, "subjects") != "[]" {
		t.Errorf("a customer: %s", a.Body)
	}
	for _, bad := range []string{"pictures=60", "pictures=0&templates=60&results=60", "until=soon", "until=1900-01-01T00:00:00Z", "cursor=%21"} {
		staff.Do(t, "GET", "/v1/retention/preview?"+bad, nil).Refused(t, "bad-value")
	}
	staff.Do(t, "DELETE", "/v1/subjects/"+subject+"?reason=legal", nil).Want(t, 200)
	hold(subject, `{"reason":"x"}`).Refused(t, "subject-erased")
	relation(op, `{"state":"active"}`).Refused(t, "subject-erased")
}

// A subject with more sessions than one log entry can erase is still fully erased before the response.
func TestEraseManySessions(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	home, op := newOperator(t)
	var all []string
	for range 300 {
		all = append(all, op.Do(t, "POST", "/v1/sessions", appliancetest.JSON(appliancetest.Request("a probe"))).Want(t, 201).Text(t, "id"))
	}
	op.Put(t, all[299], "selfie", appliancetest.Evidence(t).Selfie).Want(t, 200)
	subject := op.Do(t, "GET", "/v1/sessions/"+all[0], nil).Text(t, "subject")
	a := home.Key(t, access.Compliance).Do(t, "DELETE", "/v1/subjects/"+subject+"?reason=error", nil).Want(t, 200)
	assert.Equal(t, "1", a.Text(t, "evidence_removed"), "evidence_removed: %s", a.Body)
	for _, id := range []string{all[0], all[299]} {
		a := op.Do(t, "GET", "/v1/sessions/"+id, nil).Want(t, 200)
		assert.Equal(t, "erased", a.Text(t, "state"), "state: %s", a.Body)
	}
}
