package rest_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/api"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
)

func onlyApproval(t *testing.T, c *appliancetest.Client) api.PendingApproval {
	t.Helper()
	var waiting api.PendingApprovals
	c.Do(t, "GET", "/v1/approvals", nil).Want(t, 200).JSON(t, &waiting)
	require.Len(t, waiting.Approvals, 1, "proposals")
	return waiting.Approvals[0]
}

func TestANewKeyWorksOnlyAfterItsApproval(t *testing.T) {
	t.Parallel()
	n, home := newTenant(t)
	officer, colleague := home.NewKey(t, access.Compliance), home.Colleague(t)
	create := func() (*appliancetest.Client, string) {
		a := home.Admin.Do(t, "POST", "/v1/clients", appliancetest.JSON(`{"name":"left hand","roles":["compliance"]}`)).Refused(t, "awaits-approval")
		return n.As(a.Text(t, "secret")), "/v1/approvals/" + a.Text(t, "proposal")
	}

	rejected, path := create()
	colleague.Do(t, "DELETE", path, nil).Want(t, 200)
	colleague.Do(t, "PUT", path, nil).Refused(t, "not-found")

	key, path := create()
	key.Do(t, "GET", "/v1/holds", nil).Refused(t, "unauthorized")
	assert.Equal(t, &[]string{"client: left hand", "roles: compliance"}, onlyApproval(t, colleague).Confirm, "what the approver sees")
	home.Admin.Do(t, "PUT", path, nil).Refused(t, "second-person")
	officer.Do(t, "PUT", path, nil).Refused(t, "not-found")
	n.Home.Admin.Do(t, "PUT", path, nil).Refused(t, "not-found")

	colleague.Do(t, "PUT", path, nil).Want(t, 200)
	key.Do(t, "GET", "/v1/holds", nil).Want(t, 200)
	rejected.Do(t, "GET", "/v1/holds", nil).Refused(t, "unauthorized")
}

func TestOneCallSettlesEveryKind(t *testing.T) {
	t.Parallel()
	_, home := newTenant(t)
	one := home.NewKey(t, access.Compliance)
	other := home.NewKey(t, access.Compliance)
	operator := home.Key(t, access.Operator)
	one.Do(t, "PUT", "/v1/retention", appliancetest.JSON(`{"pictures":60,"templates":60,"results":60}`)).Want(t, 200)
	one.Do(t, "POST", "/v1/lists/watch/activate", importList(t, one, "w-1,organisation,Utopia Trading", "w-2,organisation,Utopia Air").versionBody())
	session := operator.Create(t)
	subject := one.Do(t, "GET", "/v1/sessions/"+session, nil).Want(t, 200).Text(t, "subject")
	one.Do(t, "PUT", "/v1/holds/"+subject, appliancetest.JSON(`{"reason":"a court's order"}`)).Want(t, 200)
	home.Colleague(t)

	for _, act := range []struct {
		kind    string
		propose func()
		isDone  func() bool
	}{{
		"settings",
		func() {
			first := one.Do(t, "POST", "/v1/settings", document("format: 1\nminimum_age: 21\n")).Refused(t, "awaits-approval")
			again := one.Do(t, "POST", "/v1/settings", document("format: 1\nminimum_age: 21\n")).Refused(t, "awaits-approval")
			assert.Equal(t, first.Text(t, "proposal"), again.Text(t, "proposal"), "the proposal of the same file")
		},
		func() bool { return one.Do(t, "GET", "/v1/settings", nil).Number(t, "current") > 0 },
	}, {
		"retention",
		func() {
			one.Do(t, "PUT", "/v1/retention", appliancetest.JSON(`{"pictures":1,"templates":1,"results":60}`))
		},
		func() bool { return one.Do(t, "GET", "/v1/retention", nil).Text(t, "proposal.approved_by") != "" },
	}, {
		"list_version",
		func() {
			shorter := importList(t, one, "w-1,organisation,Utopia Trading").versionBody()
			refusal := one.Do(t, "POST", "/v1/lists/watch/activate", shorter).Refused(t, "second-person")
			assert.Equal(t, onlyApproval(t, one).Id, refusal.Text(t, "proposal"), "the proposal in the refusal")
		},
		func() bool { return one.Do(t, "GET", "/v1/lists/watch", nil).Number(t, "active.entries") == 1 },
	}, {
		"list_undo",
		func() {
			if longer := importList(t, one, "w-1,organisation,Utopia Trading", "w-3,organisation,Utopia Sea"); longer.Waiting != nil {
				one.Do(t, "POST", "/v1/lists/watch/activate", longer.versionBody()).Want(t, 200)
			}
			active := one.Do(t, "GET", "/v1/lists/watch", nil).Text(t, "active.id")
			one.Do(t, "POST", "/v1/lists/watch/undo", appliancetest.JSON(map[string]string{"version": active})).Refused(t, "second-person")
		},
		func() bool { return one.Do(t, "GET", "/v1/lists/watch", nil).Number(t, "active.entries") == 1 },
	}, {
		"hold_end",
		func() { one.Do(t, "DELETE", "/v1/holds/"+subject, nil).Refused(t, "awaits-approval") },
		func() bool { return one.Do(t, "GET", "/v1/holds", nil).Text(t, "holds") == "[]" },
	}, {
		"erasure",
		func() {
			one.Do(t, "DELETE", "/v1/subjects/"+subject+"?reason=subject_request", nil).Refused(t, "awaits-approval")
		},
		func() bool { return one.Do(t, "GET", "/v1/sessions/"+session, nil).Text(t, "state") == "erased" },
	}} {
		for _, method := range []string{"DELETE", "PUT"} {
			act.propose()
			listed := onlyApproval(t, other)
			require.Equal(t, act.kind, listed.Kind, "the kind")
			require.False(t, act.isDone(), "whether one person has done %s", act.kind)
			other.Do(t, method, "/v1/approvals/"+listed.Id, nil).Want(t, 200)
			require.Equal(t, method == "PUT", act.isDone(), "whether %s is done after %s", act.kind, method)
		}
	}
}
