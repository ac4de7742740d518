package rest_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
)

// specimenTenant is a test tenant that changes its policy.
type specimenTenant struct {
	*appliancetest.Tenant
	admin, op, reviewer *appliancetest.Client
}

func newSpecimenTenant(t *testing.T) *specimenTenant {
	t.Helper()
	home := appliancetest.NodeOf(t).TestTenant(t, "specimens")
	return &specimenTenant{home, home.Key(t, access.TenantAdmin), home.Key(t, access.Operator), home.Key(t, access.Reviewer)}
}

// verify verifies the specimens, checks the resulting state, and returns the session.
func (r *specimenTenant) verify(t *testing.T, document, selfie, state string) *appliancetest.Response {
	t.Helper()
	id := r.op.Create(t)
	r.op.Put(t, id, "document_front", appliancetest.Outcome(t, document)).Want(t, 200)
	r.op.Put(t, id, "selfie", appliancetest.Outcome(t, selfie)).Want(t, 200)
	a := r.op.Do(t, "POST", "/v1/sessions/"+id+"/submit?wait=30s", nil).Want(t, 200)
	if a.Text(t, "state") != state {
		t.Errorf("%s and %s: %s, want %s", document, selfie, a.Body, state)
	}
	return r.reviewer.Do(t, "GET", "/v1/sessions/"+id, nil).Want(t, 200)
}

func document(text string) *appliancetest.Body {
	return appliancetest.JSON(map[string]string{"document": text})
}

// An administrator tries a new threshold on past sessions, activates it, and rolls it back.
func TestSettingsOfATenant(t *testing.T) {
	t.Parallel()
	r := newSpecimenTenant(t)
	doubtful := r.verify(t, "approved", "review", "review")
	r.verify(t, "approved", "approved", "approved")
	const stricter = "format: 1\nthresholds: {match_fmr: 0.0001, other_person_fmr: 0.0001}\n"
	a := r.admin.Do(t, "POST", "/v1/settings/trial", document(stricter)).Want(t, 200)
	var trial struct {
		Sessions    int
		Changes     []struct{ Path, Is string }
		Differences []struct {
			Session, Was, Is string
			Reasons          []string
		}
	}
	a.JSON(t, &trial)
	assert.Equal(t, 2, trial.Sessions, "trial.Sessions: %s", a.Body)
	require.Len(t, trial.Changes, 2, "trial.Changes")
	require.Len(t, trial.Differences, 1, "trial.Differences")
	assert.Equal(t, doubtful.Text(t,
		"id"), trial.Differences[0].Session, "trial.Differences[0].Session")
	assert.Equal(t, "rejected", trial.Differences[0].Is, "trial.Differences[0].Is")
	assert.Contains(t, trial.Differences[0].Reasons, "match.other_person")
	a = r.admin.Do(t, "POST", "/v1/settings", document(stricter)).Want(t, 200)
	assert.Equal(t, "1", a.Text(t, "current"), "current")
	assert.Equal(t, stricter, a.Text(t, "document"), "document")
	a = r.verify(t, "approved", "review", "rejected")
	assert.Equal(t, "settings/1", a.Text(t, "decision.settings"), "decision.settings: %s", a.Body)
	r.admin.Do(t, "POST", "/v1/settings/undo", appliancetest.JSON(`{}`)).Want(t, 200)
	a = r.verify(t, "approved", "review", "review")
	assert.Empty(t, a.Text(t, "decision.settings"), "decision.settings: %s", a.Body)
	r.admin.Do(t, "POST", "/v1/settings",
		document("format: 1\ndocuments: [{type: visa}]\nbranding: {texts: {en: {document.not_taken: 'Your visa, please.'}}}\n")).Want(t, 200)
	a = r.verify(t, "approved", "approved", "collecting")
	assert.Contains(t, string(a.Body), "Your visa, please.")
	counts := appliancetest.Counts(r.Leaves(t))
	assert.Equal(t, 2, counts["config.activate"], "counts[config.activate]")
	assert.Equal(t, 1, counts["config.rollback"], "counts[config.rollback]")
	assert.Equal(t, 1, counts["rules.test"], "counts[rules.test]")
}

// An invalid rule set is refused with all its errors, and the previous one stays active.
func TestRulesOfATenant(t *testing.T) {
	t.Parallel()
	r := newSpecimenTenant(t)
	bad := "format: 1\nname: bank\nversion: 1\nextends: default\nrules:\n- {id: x, when: 'failed(\"face.mach\")', outcome: reject, reason: x, text: x}\n"
	a := r.admin.Do(t, "POST", "/v1/rules", document(bad))
	a.Refused(t, "bad-document")
	var p struct {
		Mistakes []struct {
			Line int
			Text string
		}
	}
	a.JSON(t, &p)
	require.Len(t, p.Mistakes, 2, "Mistakes")
	assert.Equal(t, 6, p.Mistakes[0].Line, "Mistakes[0].Line")
	assert.Contains(t, string(a.Body), "face.match")
	good := strings.NewReplacer("face.mach", "face.match", "outcome: reject,", "outcome: rejected,").Replace(bad)
	r.admin.Do(t, "POST", "/v1/rules", document(good)).Want(t, 200)
	a = r.verify(t, "approved", "review", "rejected")
	assert.Regexp(t, `^bank/1 sha256:`, a.Text(t, "decision.rules"))
	r.admin.Do(t, "POST", "/v1/rules", document(strings.Replace(good, "rules:", "without: [selfie.liveness.failed]\nrules:", 1))).Refused(t, "bad-document")
	r.op.Do(t, "GET", "/v1/rules", nil).Refused(t, "forbidden")
	a = r.admin.Do(t, "GET", "/v1/rules?version=0", nil).Want(t, 200)
	assert.Contains(t, a.Text(t, "document"), `"name": "default"`)
	assert.Equal(t, "1", a.Text(t, "current"), "current")
	r.admin.Do(t, "GET", "/v1/rules?version=7", nil).Refused(t, "not-found")
}

func TestTwoPeopleChangeRules(t *testing.T) {
	t.Parallel()
	_, r := newTenant(t)
	r.Admin.Do(t, "POST", "/v1/settings", document("format: 1\nminimum_age: 21\n")).Want(t, 200)
	other := r.Colleague(t)
	r.Admin.Do(t, "POST", "/v1/settings/undo", appliancetest.JSON(`{}`)).Refused(t, "awaits-approval")
	a := r.Admin.Do(t, "GET", "/v1/settings", nil).Want(t, 200)
	assert.Equal(t, "1", a.Text(t, "current"), "current")
	assert.Equal(t, "0", a.Text(t, "waiting.version"), "waiting.version")
	approval := appliancetest.JSON(fmt.Sprintf(`{"change":%.0f,"approve":true}`, a.Number(t, "waiting.change")))
	r.Admin.Do(t, "POST", "/v1/settings/approval", approval).Refused(t, "second-person")
	a = other.Do(t, "POST", "/v1/settings/approval", approval).Want(t, 200)
	assert.Equal(t, "0", a.Text(t, "current"), "current: %s", a.Body)
	other.Do(t, "POST", "/v1/settings/approval", approval).Refused(t, "not-found")
	if n := appliancetest.Counts(r.Leaves(t))["config.approve"]; n != 1 {
		t.Errorf("%d approvals in the log", n)
	}
}

// Reviewers see the reasons and the counterfactual. A branch does not learn which suspicion was raised.
func TestBranchLearnsNoSuspicion(t *testing.T) {
	t.Parallel()
	r := newSpecimenTenant(t)
	full := r.verify(t, "approved", "rejected", "rejected")
	assert.Equal(t, "review", full.Text(t, "decision.nearest.outcome"), "decision.nearest.outcome")
	assert.Contains(t, string(full.Body), `"signal":"face.match"`)
	path := "/v1/sessions/" + full.Text(t, "id")
	told := r.op.Do(t, "GET", path, nil).Want(t, 200)
	result := r.op.Do(t, "GET", path+"/result", nil, purpose).Want(t, 200)
	for _, a := range []*appliancetest.Response{told, result} {
		for _, secret := range []string{"face.", "liveness", "nearest", "similarity", "match"} {
			if strings.Contains(string(a.Body), secret) {
				t.Errorf("the branch is told of %s: %s", secret, a.Body)
			}
		}
	}
	assert.Contains(t, string(told.Body), "Please ask at the branch.")
}

func TestQuotas(t *testing.T) {
	t.Parallel()
	r := newSpecimenTenant(t)
	n := appliancetest.NodeOf(t)
	path := "/v1/tenants/" + r.ID + "/quota"
	r.admin.Do(t, "PUT", path, appliancetest.JSON(`{}`)).Refused(t, "forbidden")
	n.Home.Admin.Do(t, "PUT", path, appliancetest.JSON(`{"verifications_per_minute":1}`)).Want(t, 200)
	id := r.op.Create(t)
	r.verify(t, "approved", "approved", "approved")
	for _, s := range []string{"document_front", "selfie"} {
		r.op.Put(t, id, s, appliancetest.Outcome(t, "approved")).Want(t, 200)
	}
	for _, path := range []string{"/v1/sessions/" + id + "/submit", "/v1/sessions"} {
		var body *appliancetest.Body
		if path == "/v1/sessions" {
			body = appliancetest.JSON(appliancetest.Request(""))
		}
		a := r.op.Do(t, "POST", path, body)
		a.Refused(t, "over-quota")
		assert.Equal(t, 429, a.Status, "Status: %v", a.Header)
		assert.NotEmpty(t, a.Header.Get("Retry-After"), "Retry-After")
	}
	a := r.admin.Do(t, "GET", "/v1/usage", nil).Want(t, 200)
	assert.Equal(t, "1", a.Text(t, "verifications_last_minute"), "verifications_last_minute")
	assert.GreaterOrEqual(t, a.Number(t, "bytes"), 100_000.0, "bytes")
	assert.Equal(t, "1", a.Text(t, "faces"), "faces")
	assert.Equal(t, "1", a.Text(t, "quota.verifications_per_minute"), "quota.verifications_per_minute")
	n.Home.Admin.Do(t, "PUT", path, appliancetest.JSON(`{"faces":1}`)).Want(t, 200)
	r.op.Do(t, "POST", "/v1/sessions", appliancetest.JSON(appliancetest.Request(""))).Refused(t, "over-quota")
	n.Home.Admin.Do(t, "PUT", path, appliancetest.JSON(`{"reserved_percent":81}`)).Refused(t, "cluster-state")
	a = n.Home.Admin.Do(t, "PUT", path, appliancetest.JSON(`{"reserved_percent":40}`)).Want(t, 200)
	status := n.Home.Admin.Do(t, "GET", "/v1/status", nil).Want(t, 200)
	assert.Equal(t, "40", a.Text(t, "quota.reserved_percent"), "quota.reserved_percent")
	assert.Equal(t, "40", status.Text(t, "jobs.reserved_percent"), "jobs.reserved_percent")
	n.Home.Admin.Do(t, "PUT", path, appliancetest.JSON(`{}`)).Want(t, 200)
	r.op.Do(t, "POST", "/v1/sessions/"+id+"/submit?wait=30s", nil).Want(t, 200)
}

// Settings define the webhooks, and undoing them restores those created through the API. A webhook added by
// settings gets its secret by rotation.
func TestSettingsOfWebhooks(t *testing.T) {
	t.Parallel()
	r := newSpecimenTenant(t)
	r.admin.Do(t, "POST", "/v1/webhooks", appliancetest.JSON(`{"url":"https://localhost/a"}`)).Want(t, 201)
	hooks := func() (id, all string) {
		t.Helper()
		var have struct {
			Webhooks []struct {
				ID, URL string
				Events  []string
				Off     bool
			}
		}
		r.admin.Do(t, "GET", "/v1/webhooks", nil).Want(t, 200).JSON(t, &have)
		for _, h := range have.Webhooks {
			id = h.ID
			all += fmt.Sprint(strings.TrimPrefix(h.URL, "https://localhost/"), h.Events, h.Off, " ")
		}
		return id, all
	}
	r.admin.Do(t, "POST", "/v1/settings", document("format: 1\nwebhooks:\n- {url: 'http://branch.test/', events: [session.done]}\n")).Refused(t, "bad-document")
	const settled = "format: 1\nwebhooks: [{url: 'https://localhost/b', events: [session.decided]}]\n"
	a := r.admin.Do(t, "POST", "/v1/settings", document(settled)).Want(t, 200)
	id, all := hooks()
	assert.Equal(t, "a[] true b[session.decided] false ", all, "hooks")
	assert.NotContains(t, string(a.Body), "whsec_")
	a = r.admin.Do(t, "POST", "/v1/webhooks/"+id+"/secrets", nil).Want(t, 201)
	assert.Regexp(t, `^whsec_`, a.Text(t, "secret"))
	r.admin.Do(t, "POST", "/v1/settings/undo", appliancetest.JSON(`{}`)).Want(t, 200)
	if _, all := hooks(); all != "a[] false b[session.decided] true " {
		t.Errorf("taken back: %s", all)
	}
	if n := appliancetest.Counts(r.Leaves(t))["webhook.change"]; n != 6 { // added, switched off, added, a secret, and both back
		t.Errorf("%d changes of webhooks are in the log", n)
	}
}

func TestSettingsDifferFromWebhooksThatWereChangedApart(t *testing.T) {
	t.Parallel()
	r := newSpecimenTenant(t)
	const settled = "format: 1\nwebhooks: [{url: 'https://localhost/b', events: [session.decided]}]\n"
	differences := func() string {
		return string(r.admin.Do(t, "POST", "/v1/settings/trial", document(settled)).Want(t, 200).Body)
	}
	r.admin.Do(t, "POST", "/v1/settings", document(settled)).Want(t, 200)
	assert.NotContains(t, differences(), "Webhook", "differences after the activation")

	var have struct{ Webhooks []struct{ ID string } }
	r.admin.Do(t, "GET", "/v1/webhooks", nil).Want(t, 200).JSON(t, &have)
	r.admin.Do(t, "PUT", "/v1/webhooks/"+have.Webhooks[0].ID, appliancetest.JSON(`{"url":"https://localhost/b","events":["session.erased"]}`)).Want(t, 200)
	assert.Contains(t, differences(), "gets other events", "differences after a change of the events")
	r.admin.Do(t, "POST", "/v1/webhooks", appliancetest.JSON(`{"url":"https://localhost/a?token=4711"}`)).Want(t, 201)
	assert.Contains(t, differences(), `"Webhook https://localhost/a"`, "differences after another webhook")

	r.admin.Do(t, "POST", "/v1/settings", document(settled)).Want(t, 200)
	assert.NotContains(t, differences(), "Webhook", "differences after the same file again")
}
