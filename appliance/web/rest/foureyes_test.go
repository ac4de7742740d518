package rest_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/api"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/testtier"
)

// The first administrator has made these credentials alone, so they are tied to their creator for a day.
func TestFourEyesRefusalsSayWhy(t *testing.T) {
	t.Parallel()
	_, home := newTenant(t)
	one := home.NewKey(t, access.Compliance)
	periods := appliancetest.JSON(`{"pictures":1,"templates":1,"results":60}`)
	one.Do(t, "PUT", "/v1/retention", appliancetest.JSON(`{"pictures":60,"templates":60,"results":60}`)).Want(t, 200)
	one.Do(t, "PUT", "/v1/retention", periods).Want(t, 200)
	for says, second := range map[string]*appliancetest.Client{
		"or the other way round":     home.Admin,
		"created after the proposal": home.NewKey(t, access.Compliance),
	} {
		listed := onlyApproval(t, second)
		require.False(t, listed.MayApprove, "may_approve, refused with %q", says)
		assert.Contains(t, *listed.WhyNot, says, "why_not")

		refusal := second.Do(t, "POST", "/v1/retention/approve", periods).Refused(t, "second-person")
		assert.Contains(t, string(refusal.Body), says, "the refusal")
	}
}

func TestListUndoWaitsForSecondPerson(t *testing.T) {
	t.Parallel()
	_, home := newTenant(t)
	one, other := home.NewKey(t, access.Compliance), home.NewKey(t, access.Compliance)
	version := importList(t, one, "w-1,organisation,Utopia Trading").versionBody()
	one.Do(t, "POST", "/v1/lists/watch/activate", version).Want(t, 200)
	for range 2 { // a replay gets the same response
		other.Do(t, "POST", "/v1/lists/watch/undo", version, "Idempotency-Key: undo-of-the-first-version").Refused(t, "second-person")
	}
	a := one.Do(t, "GET", "/v1/lists/watch", nil).Want(t, 200)
	assert.Equal(t, other.ID, a.Text(t, "undo.proposed_by"), "undo.proposed_by")
	assert.NotEmpty(t, a.Text(t, "active.id"), "active.id")

	one.Do(t, "PUT", "/v1/retention", appliancetest.JSON(`{"pictures":60,"templates":60,"results":60}`)).Want(t, 200)
	one.Do(t, "PUT", "/v1/retention", appliancetest.JSON(`{"pictures":1,"templates":1,"results":60}`)).Want(t, 200)
	var first, second api.PendingApprovals
	one.Do(t, "GET", "/v1/approvals?limit=1", nil).Want(t, 200).JSON(t, &first)
	require.NotNil(t, first.Next, "the cursor after the older proposal")
	undo := first.Approvals[0]
	assert.Equal(t, "POST /v1/lists/watch/undo", undo.Route)
	assert.Equal(t, &other.ID, undo.ProposedBy, "the undo's proposer")
	assert.Equal(t, new(undo.ProposedAt.Add(72*time.Hour)), undo.ExpiresAt, "the undo's deadline")
	assert.True(t, undo.MayApprove, "whether a colleague may approve")

	one.Do(t, "GET", "/v1/approvals?cursor="+*first.Next, nil).Want(t, 200).JSON(t, &second)
	require.Len(t, second.Approvals, 1, "the second page")
	assert.False(t, second.Approvals[0].MayApprove, "whether the proposer may approve")
	for _, cursor := range []string{"zz", "zzzz", (*first.Next)[:40]} {
		one.Do(t, "GET", "/v1/approvals?cursor="+cursor, nil).Refused(t, "bad-value")
	}

	a = one.Do(t, "POST", "/v1/lists/watch/undo", version).Want(t, 200)
	assert.Empty(t, a.Text(t, "undo"), "undo")
	assert.Empty(t, a.Text(t, "active"), "active")
	n := appliancetest.Counts(home.Leaves(t))
	assert.Equal(t, 3, n["config.propose"], "proposals in the log: one undo, and two sets of periods")
	assert.Equal(t, 1, n["list.rollback"], "Counts[list.rollback]")
}

func TestLoadTenantHasNoRetention(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	admin := appliancetest.NodeOf(t).TestTenant(t, "load").Admin
	a := admin.Do(t, "PUT", "/v1/retention", appliancetest.JSON(`{"pictures":1,"templates":1,"results":60}`)).Refused(t, "forbidden")
	assert.Contains(t, string(a.Body), "load-test tenant")
}
