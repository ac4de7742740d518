package appliance_test

import (
	"crypto/rand"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/testtier"
)

// A connector decides through the rules, and cannot be removed into a pass.
func TestAConnector(t *testing.T) {
	testtier.Sequential(t)
	t.Parallel()
	r := newSimulation(t)
	branch := r.tenant.NewKey(t, access.Operator)
	var answer, asked atomic.Value
	service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		body, _ := io.ReadAll(q.Body)
		asked.Store(string(body))
		if answer.Load() == "down" {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		fmt.Fprint(w, answer.Load())
	}))
	t.Cleanup(service.Close)
	document := func(text string) *appliancetest.Body { return appliancetest.JSON(map[string]string{"document": text}) }
	verify := func(says, state string) (forStaff, forBranch string) {
		t.Helper()
		answer.Store(says)
		p := appliancetest.Outcome(t, "approved")
		id := branch.Do(t, "POST", "/v1/verifications?wait=30s", appliancetest.VerificationFormOf(t, rand.Text(), p, p)).Text(t, "id")
		return string(r.waitForState(t, id, state).Body), string(branch.Do(t, "GET", "/v1/sessions/"+id, nil).Want(t, 200).Body)
	}
	want := func(text string, has bool, parts ...string) {
		t.Helper()
		for _, part := range parts {
			if strings.Contains(text, part) != has {
				t.Errorf("%s is there: %v, in %s", part, !has, text)
			}
		}
	}
	settings := "format: 1\nconnectors: [{name: registry, url: '" + service.URL + "/?token=x', send: [surname, birth_date], timeout_seconds: 30}]"
	rules := `{format: 1, name: bank, version: "1", extends: default, rules: [
		{id: gone, when: 'failed("connector.registry")', outcome: rejected, reason: registry.gone, text: gone}]}`
	want(string(r.app.Do(t, "POST", "/v1/rules", document(rules)).Body), true, "the active settings do not have it")
	want(string(r.app.Do(t, "POST", "/v1/settings", document(settings)).Body), true, "has no secret")
	r.app.Do(t, "POST", "/v1/connectors/secrets", appliancetest.JSON(`{"name":"registry"}`)).Want(t, 201)
	answer.Store("down")
	want(string(r.app.Do(t, "POST", "/v1/connectors/test", appliancetest.JSON(map[string]string{"name": "registry", "document": settings})).Body),
		true, "the service answered 503")
	answer.Store(`{"result":"fail"}`)
	tried := r.app.Do(t, "POST", "/v1/connectors/test", appliancetest.JSON(map[string]string{"name": "registry", "document": settings})).Want(t, 200)
	want(string(tried.Body), true, `"status":"failed"`, "ERIKSSON")

	verify(`{"result":"fail"}`, "approved") // it does not count yet
	r.app.Do(t, "POST", "/v1/settings", document(settings)).Want(t, 200)
	staff, shown := verify(`{"result":"pass","score":612.125,"text":"known since 2009"}`, "approved")
	want(staff, true, "connector.registry", "612.125", "known since 2009")
	want(shown, false, "612.125", "known since 2009")
	want(asked.Load().(string), true, `"test":true`, "surname", "birth_date")
	want(asked.Load().(string), false, "given_names", "document_number")
	staff, shown = verify(`{"result":"fail"}`, "review")
	want(staff, true, "the connector registry gave a negative answer")
	want(shown, false, "connector")
	staff, _ = verify(`{"result":"unknown"}`, "review")
	want(staff, true, "there is no answer from the connector registry")

	trial := r.app.Do(t, "POST", "/v1/rules/trial", document(rules)).Want(t, 200)
	want(string(trial.Body), true, "registry.gone")
	r.app.Do(t, "POST", "/v1/rules", document(rules)).Want(t, 200)
	verify(`{"result":"fail"}`, "rejected")
	want(string(r.app.Do(t, "POST", "/v1/settings", document("format: 1")).Body), true, "the active rules use the connector registry")
	undo := func(kind string) *appliancetest.Response {
		return r.app.Do(t, "POST", "/v1/"+kind+"/undo", appliancetest.JSON(`{}`))
	}
	want(string(undo("settings").Body), true, "the active rules use the connector registry")
	dropped := string(r.app.Do(t, "DELETE", "/v1/connectors/registry/secrets", nil).Body)
	want(dropped, true, "add another secret first")
	want(dropped, false, "wait until")
	undo("rules").Want(t, 200)
	undo("settings").Want(t, 200)

	leaves := r.tenant.Leaves(t)
	n := appliancetest.Counts(leaves)
	assert.Equal(t, 3, n["connector.change"], "audit events: Counts[connector.change]")
	assert.Equal(t, 4, n["connector.query"], "audit events: Counts[connector.query]")
	assert.Equal(t, 2, n["connector.test"], "audit events: Counts[connector.test]")
	want(fmt.Sprint(leaves), false, "token=x", "known since 2009", "612.125", "whsec_")
}

// A change replaces the settings only when it is approved, so the rules of that time must do without a connector that it removes.
func TestAConnectorThatCameIntoUseIsNotRemoved(t *testing.T) {
	t.Parallel()
	bank := appliancetest.NodeOf(t).Tenant(t)
	change := func(kind, text string) *appliancetest.Response {
		return bank.Admin.Do(t, "POST", "/v1/"+kind, appliancetest.JSON(map[string]string{"document": text}))
	}
	colleague := bank.Colleague(t)
	bank.Admin.Do(t, "POST", "/v1/connectors/secrets", appliancetest.JSON(`{"name":"registry"}`)).Want(t, 201)
	colleague.Approve(t, change("settings", "format: 1\nconnectors: [{name: registry, url: 'https://registry.bank.example', send: [surname]}]"))

	removal := change("settings", "format: 1")
	colleague.Approve(t, change("rules", `{format: 1, name: bank, version: "1", extends: default, rules: [
		{id: gone, when: 'failed("connector.registry")', outcome: rejected, reason: registry.gone, text: gone}]}`))
	late := colleague.Do(t, "PUT", "/v1/approvals/"+removal.Text(t, "proposal"), nil)
	assert.Contains(t, string(late.Body), "the active rules use the connector registry", "the late approval")
}
