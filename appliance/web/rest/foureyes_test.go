package rest_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
)

func approval(t *testing.T, proposed *appliancetest.Response) *appliancetest.Body {
	t.Helper()
	return appliancetest.JSON(fmt.Sprintf(`{"change":%.0f,"approve":true}`, proposed.Want(t, 200).Number(t, "waiting.change")))
}

func TestFourEyesRefusalsSayWhy(t *testing.T) {
	t.Parallel()
	_, home := tenant(t)
	one, sibling := home.NewKey(t, access.Compliance), home.NewKey(t, access.Compliance)
	one.Do(t, "POST", "/v1/settings", document("format: 1\nfour_eyes: {cooling_off_hours: 1}\n")).Refused(t, "bad-document")
	one.Do(t, "POST", "/v1/settings", document("format: 1\nfour_eyes: {cooling_off_hours: 48, refuse_same_creator: true}\n")).Want(t, 200)
	loosen := approval(t, one.Do(t, "POST", "/v1/settings/undo", appliancetest.JSON(`{}`)))
	periods := appliancetest.JSON(`{"pictures":1,"templates":1,"results":60}`)
	one.Do(t, "PUT", "/v1/retention", periods).Want(t, 200)
	for says, second := range map[string]*appliancetest.Client{
		"or the other way round": home.Admin, "refuse_same_creator": sibling, "created after the proposal": home.NewKey(t, access.Compliance),
	} {
		for path, body := range map[string]*appliancetest.Body{"/v1/settings/approval": loosen, "/v1/retention/approve": periods} {
			if a := second.Do(t, "POST", path, body).Refused(t, "second-person"); !strings.Contains(string(a.Body), says) {
				t.Errorf("%s: %s, want %q", path, a.Body, says)
			}
		}
	}
}

func TestListUndoWaitsForSecondPerson(t *testing.T) {
	t.Parallel()
	_, home := tenant(t)
	one, other := home.NewKey(t, access.Compliance), home.NewKey(t, access.Compliance)
	version := imported(t, one, "w-1,organisation,Utopia Trading").choice()
	one.Do(t, "POST", "/v1/lists/watch/activate", version).Want(t, 200)
	for range 2 { // a replay gets the same response
		other.Do(t, "POST", "/v1/lists/watch/undo", version, "Idempotency-Key: undo-of-the-first-version").Refused(t, "second-person")
	}
	if a := one.Do(t, "GET", "/v1/lists/watch", nil).Want(t, 200); a.Text(t, "undo.proposed_by") != other.ID || a.Text(t, "active.id") == "" {
		t.Errorf("%s", a.Body)
	}
	if a := one.Do(t, "POST", "/v1/lists/watch/undo", version).Want(t, 200); a.Text(t, "undo") != "" || a.Text(t, "active") != "" {
		t.Errorf("%s", a.Body)
	}
	if n := appliancetest.Counts(home.Leaves(t)); n["config.propose"] != 1 || n["list.rollback"] != 1 {
		t.Errorf("%v", n)
	}
}

// Each decision has the policy_version of the activation before it, however the rules were activated.
func TestActivationNamesPolicyVersion(t *testing.T) {
	t.Parallel()
	r := newSimulation(t)
	other := r.Key(t, access.Compliance)
	rules := func(version int) *appliancetest.Response {
		return r.admin.Do(t, "POST", "/v1/rules", document(fmt.Sprintf("format: 1\nname: bank\nversion: %d\nextends: default\n", version))).Want(t, 200)
	}
	undo := func() *appliancetest.Response {
		return r.admin.Do(t, "POST", "/v1/rules/undo", appliancetest.JSON(`{}`)).Want(t, 200)
	}
	approve := func(a *appliancetest.Response) {
		other.Do(t, "POST", "/v1/rules/approval", approval(t, a)).Want(t, 200)
	}
	for _, activate := range []func(){
		func() { rules(1) },
		func() { undo() },
		func() {
			r.admin.Do(t, "POST", "/v1/settings", document("format: 1\nchanges: {second_person: true}\n")).Want(t, 200)
			approve(rules(2))
		},
		func() { approve(undo()) },
	} {
		activate()
		r.comes(t, "approved", "approved", "approved")
	}
	var activated, decided []string
	var log struct {
		Events []struct {
			Action string
			Req    struct {
				PolicyVersion string `json:"policy_version"`
			}
		}
	}
	r.Key(t, access.Auditor).Do(t, "GET", "/v1/audit/events?limit=200", nil).Want(t, 200).JSON(t, &log)
	for _, l := range log.Events {
		switch l.Action {
		case "rules.activate", "rules.rollback":
			activated = append(activated, l.Req.PolicyVersion)
		case "decision.make":
			decided = append(decided, l.Req.PolicyVersion)
		}
	}
	if len(decided) != 4 || !slices.Equal(activated, decided) {
		t.Errorf("activated %q, decided by %q", activated, decided)
	}
}

func TestLoadTenantHasNoRetention(t *testing.T) {
	t.Parallel()
	admin := appliancetest.NodeOf(t).TestTenant(t, "load").Admin
	a := admin.Do(t, "PUT", "/v1/retention", appliancetest.JSON(`{"pictures":1,"templates":1,"results":60}`)).Refused(t, "forbidden")
	if !strings.Contains(string(a.Body), "load-test tenant") {
		t.Errorf("%s", a.Body)
	}
}
