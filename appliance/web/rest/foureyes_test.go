package rest_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/api"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/testtier"
)

func approvalBody(t *testing.T, proposed *appliancetest.Response) *appliancetest.Body {
	t.Helper()
	return appliancetest.JSON(fmt.Sprintf(`{"change":%.0f,"approve":true}`, proposed.Want(t, 200).Number(t, "waiting.change")))
}

func TestFourEyesRefusalsSayWhy(t *testing.T) {
	t.Parallel()
	_, home := newTenant(t)
	one, sibling := home.NewKey(t, access.Compliance), home.NewKey(t, access.Compliance)
	one.Do(t, "POST", "/v1/settings", document("format: 1\nfour_eyes: {cooling_off_hours: 1}\n")).Refused(t, "bad-document")
	one.Do(t, "POST", "/v1/settings", document("format: 1\nfour_eyes: {cooling_off_hours: 48, refuse_same_creator: true}\n")).Want(t, 200)
	loosen := approvalBody(t, one.Do(t, "POST", "/v1/settings/undo", appliancetest.JSON(`{}`)))
	periods := appliancetest.JSON(`{"pictures":1,"templates":1,"results":60}`)
	one.Do(t, "PUT", "/v1/retention", periods).Want(t, 200)
	for says, second := range map[string]*appliancetest.Client{
		"or the other way round": home.Admin, "refuse_same_creator": sibling, "created after the proposal": home.NewKey(t, access.Compliance),
	} {
		var waiting api.PendingApprovals
		second.Do(t, "GET", "/v1/approvals", nil).Want(t, 200).JSON(t, &waiting)
		require.Len(t, waiting.Approvals, 2, "proposals")
		for _, listed := range waiting.Approvals {
			require.False(t, listed.MayApprove, "may_approve of %s, refused with %q", listed.Kind, says)
			assert.Contains(t, *listed.WhyNot, "you cannot be the second person", "why_not of %s", listed.Kind)
		}

		for path, body := range map[string]*appliancetest.Body{"/v1/settings/approval": loosen, "/v1/retention/approve": periods} {
			if a := second.Do(t, "POST", path, body).Refused(t, "second-person"); !strings.Contains(string(a.Body), says) {
				t.Errorf("%s: %s, want %q", path, a.Body, says)
			}
		}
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
	assert.Equal(t, 2, n["config.propose"], "proposals in the log: one undo, and the periods")
	assert.Equal(t, 1, n["list.rollback"], "Counts[list.rollback]")
}

func TestLoadTenantHasNoRetention(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	admin := appliancetest.NodeOf(t).TestTenant(t, "load").Admin
	a := admin.Do(t, "PUT", "/v1/retention", appliancetest.JSON(`{"pictures":1,"templates":1,"results":60}`)).Refused(t, "forbidden")
	assert.Contains(t, string(a.Body), "load-test tenant")
}
