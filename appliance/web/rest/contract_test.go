package rest_test

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/store/backup"
	"gatehouse/store/testtier"
)

func TestDescriptionIsValid(t *testing.T) {
	t.Parallel()
	require.NoError(t, appliancetest.Description(t).Validate(context.Background(), openapi3.EnableExamplesValidation()))
}

// The route table matches the OpenAPI description.
func TestTableIsTheDescription(t *testing.T) {
	t.Parallel()
	doc := appliancetest.Description(t)
	type operation struct {
		id   string
		open bool
	}
	want := map[string]operation{}
	for path, item := range doc.Paths.Map() {
		for method, o := range item.Operations() {
			want[method+" "+path] = operation{o.OperationID, o.Security != nil && len(*o.Security) == 0}
		}
	}
	for _, r := range access.Routes() {
		pattern := r.Method + " " + r.Path
		w, ok := want[pattern]
		require.True(t, ok, "want[pattern]: %s", pattern)
		assert.Equal(t, r.Operation, w.id, "id")
		assert.Equal(t, len(r.Roles) == 0, w.open, "open")
		if r.Method == "POST" || r.Method == "PUT" || r.Method == "DELETE" {
			if r.Audit == "" {
				t.Errorf("%s changes something, and leaves nothing in the log", pattern)
			}
		}
		delete(want, pattern)
	}
	for pattern := range want {
		t.Errorf("the table has no %s", pattern)
	}
	roles := doc.Components.Schemas["Role"].Value.Enum
	for _, r := range access.Roles() {
		if !slices.Contains(roles, any(string(r))) {
			t.Errorf("the description has no role %s", r)
		}
	}
	if len(roles) != len(access.Roles()) {
		t.Errorf("the description has %d roles, the table %d", len(roles), len(access.Roles()))
	}
}

func TestDescriptionIsServed(t *testing.T) {
	t.Parallel()
	_, home := newTenant(t)
	want, err := os.ReadFile("../../api/openapi.yaml")
	require.NoError(t, err)
	if a := home.Admin.Do(t, "GET", "/v1/openapi.yaml", nil).Want(t, 200); string(a.Body) != string(want) {
		t.Error("another description is served")
	}
	a := home.Admin.Do(t, "GET", "/v1/docs", nil).Want(t, 200)
	for _, r := range access.Routes() {
		if !strings.Contains(string(a.Body), r.Path) {
			t.Errorf("the page does not have %s", r.Path)
		}
	}
	if !strings.Contains(a.Header.Get("Content-Security-Policy"), "default-src 'none'") {
		t.Errorf("Content-Security-Policy: %q", a.Header.Get("Content-Security-Policy"))
	}
}

// example returns a copy of the description's example of a route's JSON body, or nil if it has none.
func example(doc *openapi3.T, r access.Route) map[string]any {
	if body := doc.Paths.Value(r.Path).GetOperation(r.Method).RequestBody; body != nil && body.Value.Content["application/json"] != nil {
		fields, _ := body.Value.Content["application/json"].Example.(map[string]any)
		return maps.Clone(fields)
	}
	return nil
}

// Every example of a request is sent. The test names only those that need earlier steps or are refused on this node.
// Any other must succeed, or else not find an object that the test has not made.
func TestExamples(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	doc := appliancetest.Description(t)
	n := appliancetest.Open(t, appliancetest.Port())
	if day := time.Date(2026, 11, 25, 0, 0, 0, 0, time.UTC); time.Now().Before(day) {
		n.Clock.Advance(time.Until(day)) // the day of the examples
	}
	sent := map[string]bool{}
	send := func(c *appliancetest.Client, id string, change map[string]string) *appliancetest.Response {
		t.Helper()
		for _, r := range access.Routes() {
			if path, body := r.Path, example(doc, r); r.Operation == id && body != nil {
				for name, value := range change {
					if in := "{" + name + "}"; strings.Contains(path, in) {
						path = strings.ReplaceAll(path, in, value)
					} else {
						body[name] = value
					}
				}
				sent[id] = true
				return c.Do(t, r.Method, path, appliancetest.JSON(body), "Purpose: review")
			}
		}
		t.Fatalf("%s has no example", id)
		return nil
	}
	send(n.Anonymous(), "setup", nil).Refused(t, "wrong-setup-code") // nobody has that code
	n.Clock.Advance(time.Minute)                                     // the delay after it
	admin := n.As(send(n.Anonymous(), "setup", map[string]string{"code": n.SetupCode()}).Want(t, 201).Text(t, "key"))
	tenant := send(admin, "createTenant", nil).Want(t, 201).Text(t, "tenant")
	made := send(admin, "createClient", nil).Want(t, 201)
	branch := n.As(made.Text(t, "key"))
	begun := map[string]string{"session": send(branch, "createSession", nil).Want(t, 201).Text(t, "id")}
	send(branch, "issueCaptureLink", begun).Want(t, 201)
	send(branch, "recordConsent", begun).Want(t, 200)
	admin.Do(t, "POST", "/v1/seal/hsm/reset", nil).Want(t, 200)
	send(admin, "confirmTenantExport", map[string]string{"tenant": tenant, "export": "req_none"}).Refused(t, "not-found")
	for _, id := range []string{"trySettings", "changeSettings", "undoSettings", "tryRules", "changeRules", "undoRules"} {
		send(admin, id, nil).Want(t, 200)
	}
	send(admin, "approveSettings", nil).Refused(t, "not-found") // nothing is pending
	send(admin, "approveRules", nil).Refused(t, "not-found")
	send(admin, "approveTrust", nil).Refused(t, "not-found")
	send(admin, "acknowledgeAlarm", nil).Refused(t, "cluster-state") // no alarm is raised
	for _, id := range []string{"shadowModels", "canaryModels", "promoteModels", "withdrawModels", "rollBackModels", "retireModels"} {
		send(admin, id, nil).Refused(t, "cluster-state") // no pack was imported
	}
	send(admin, "requestTenantAction", map[string]string{"tenant": tenant}).Refused(t, "tenant-in-use") // it is not suspended
	send(admin, "approveTenantAction", map[string]string{"tenant": tenant}).Refused(t, "not-found")
	send(admin, "setTenantKey", map[string]string{"tenant": tenant}).Refused(t, "cluster-state") // the node has no HSM
	send(admin, "addConnectorSecret", nil).Want(t, 201)
	send(admin, "testConnector", nil).Want(t, 200)
	here := map[string]string{"url": "https://localhost/"} // not on the node's allowlist
	here["webhook"] = send(admin, "addWebhook", here).Want(t, 201).Text(t, "id")
	send(admin, "changeWebhook", here).Want(t, 200)
	send(admin, "resendWebhook", map[string]string{"webhook": here["webhook"]}).Want(t, 200)
	staff := n.As(admin.Do(t, "POST", "/v1/clients", appliancetest.JSON(`{"name":"staff","roles":["operator","compliance"]}`)).Want(t, 201).Text(t, "key"))
	p := appliancetest.Evidence(t)
	for i, passport := range [][]byte{p.Document, appliancetest.PassportOf(t, "obama", 8)} { // the same face
		form := appliancetest.VerificationFormOf(t, []string{"one", "another"}[i], passport, p.Selfie)
		branch.Do(t, "POST", "/v1/verifications?wait=30s", form).Want(t, 200)
	}
	watch := staff.Do(t, "POST", "/v1/lists", appliancetest.ListForm(t, "watch", "w-1,organisation,Utopia Trading")).Want(t, 201)
	listed := map[string]string{"list": "watch", "version": watch.Text(t, "waiting.id")}
	send(staff, "activateList", listed).Want(t, 200)
	send(staff, "controlRescreening", nil).Refused(t, "busy") // none is due in a new cluster
	second := n.As(admin.Do(t, "POST", "/v1/clients", appliancetest.JSON(`{"name":"second","roles":["compliance"]}`)).Want(t, 201).Text(t, "key"))
	send(staff, "undoList", listed).Refused(t, "second-person") // records the proposal
	send(second, "undoList", listed).Want(t, 200)
	wrong := staff.Do(t, "POST", "/v1/lists", appliancetest.ListForm(t, "wrong", "w-1,organisation,Utopia Shipping")).Want(t, 201)
	send(staff, "discardList", map[string]string{"list": "wrong", "version": wrong.Text(t, "waiting.id")}).Want(t, 200)
	review := map[string]string{"case": staff.Do(t, "POST", "/v1/cases/next", nil).Want(t, 200).Text(t, "id")}
	for _, id := range []string{"assignCase", "noteCase", "enterIdentity", "escalateCase", "decideCase", "reopenCase", "retakeCase"} {
		if id != "reopenCase" {
			staff.Do(t, "POST", "/v1/cases/"+review["case"]+"/claim", nil).Want(t, 200)
		}
		if id == "escalateCase" {
			send(staff, "judgeHit", review).Refused(t, "not-found") // no list names the person
		}
		send(staff, id, review).Want(t, 200)
	}
	somebody := staff.Do(t, "GET", "/v1/sessions/"+staff.Create(t), nil).Want(t, 200).Text(t, "subject")
	send(second, "undoRetention", nil).Refused(t, "not-found") // no periods were set
	send(second, "setRetention", nil).Want(t, 200)
	send(staff, "approveRetention", nil).Want(t, 200)
	user := send(admin, "inviteUser", nil).Want(t, 201).Text(t, "id")
	clerk := admin.Do(t, "POST", "/v1/users", appliancetest.JSON(`{"name":"Ada","roles":["operator"]}`)).Want(t, 201).Text(t, "id")
	send(admin, "setUserBranch", map[string]string{"user": clerk}).Want(t, 200)
	limited := admin.Do(t, "POST", "/v1/clients", appliancetest.JSON(`{"name":"limited","roles":["operator"]}`)).Want(t, 201).Text(t, "client.id")
	send(admin, "setClientLimits", map[string]string{"client": limited}).Want(t, 200)
	send(admin, "resendAudit", nil).Refused(t, "bad-value") // the node has no sink
	rotated := admin.Do(t, "POST", "/v1/clients", appliancetest.JSON(`{"name":"rotated","roles":["monitor"]}`)).Want(t, 201).Text(t, "client.id")
	send(admin, "rotateClientKey", map[string]string{"client": rotated}).Want(t, 201)
	send(admin, "transferLeadership", nil).Refused(t, "cluster-state") // the cluster has one node
	self := admin.Do(t, "GET", "/v1/cluster", nil).Want(t, 200).Text(t, "leader")
	secret, err := backup.NewSecret(rand.Reader)
	require.NoError(t, err)
	send(admin, "enableBackup", map[string]string{"target": t.TempDir(), "keys_target": t.TempDir(), "secret": secret.Text()}).Want(t, 200)
	send(admin, "changeBackupSecret", map[string]string{"secret": secret.Text()}).Want(t, 200)
	send(admin, "enableTier", map[string]string{"target": t.TempDir()}).Want(t, 200)
	send(admin, "deleteUser", map[string]string{"user": clerk}).Want(t, 409)           // the account is not disabled
	send(staff, "reviewCustomer", map[string]string{"subject": somebody}).Want(t, 400) // the customer was never verified
	have := map[string]string{"tenant": tenant, "client": made.Text(t, "client.id"), "subject": somebody, "held": somebody, "user": user, "member": self}
	roles := slices.DeleteFunc(access.Roles(), func(r access.Role) bool { return r == access.TenantAdmin }) // acts would then take two
	others := n.As(admin.Do(t, "POST", "/v1/clients", appliancetest.JSON(map[string]any{"name": "all", "roles": roles})).Want(t, 201).Text(t, "key"))
	for _, r := range access.Routes() {
		if sent[r.Operation] || r.Operation == "unsealNode" || example(doc, r) == nil {
			continue
		}
		params, known := map[string]string{}, true
		for _, m := range regexp.MustCompile(`\{(\w+)\}`).FindAllStringSubmatch(r.Path, -1) {
			params[m[1]], known = cmp.Or(have[m[1]], appliancetest.UnknownIDs()[m[1]], "nothing"), known && have[m[1]] != ""
		}
		// The client checks that the description lists the status.
		sender := others
		if slices.Equal(r.Roles, []access.Role{access.TenantAdmin}) {
			sender = admin
		}
		a := send(sender, r.Operation, params)
		if a.Status >= 300 {
			require.False(t, known, "%s: known", r.Operation)
			assert.Equal(t, 404, a.Status, "%s: Status: %s", r.Operation, a.Body)
		}
	}
	admin.Do(t, "POST", "/v1/seal/close", nil).Want(t, 200)
	send(admin, "unsealNode", nil).Want(t, 200)

	for _, item := range doc.Paths.Map() {
		for _, o := range item.Operations() {
			for status, r := range o.Responses.Map() {
				for kind, media := range r.Value.Content {
					if s, ok := media.Example.(string); ok && status == "200" && kind == "text/plain" {
						if a := n.Anonymous().Do(t, "GET", "/livez", nil).Want(t, 200); string(a.Body) != s {
							t.Errorf("%s answers %q, the example is %q", o.OperationID, a.Body, s)
						}
					}
				}
			}
		}
	}
}

// The node returns the example problem from the description.
func TestExampleOfAProblem(t *testing.T) {
	t.Parallel()
	example, ok := appliancetest.Description(t).Components.Responses["Failure"].Value.Content["application/problem+json"].Example.(map[string]any)
	if !ok {
		t.Fatal("no example")
	}
	kind := problem.Kind(strings.TrimPrefix(example["type"].(string), "urn:gatehouse:problem:"))
	b, err := json.Marshal(example["status"])
	require.NoError(t, err)
	assert.Contains(t, problem.Kinds(), kind)
	assert.Equal(t, kind.Title(), example["title"], "example[title]")
	assert.Equal(t, "409", string(b), "Marshal")
	assert.Equal(t, 409, kind.Status(), "Status")
	assert.Equal(t, problem.New(kind, "").Advice(), example["next"], "example[next]")
}

// Generators omit a response whose media types they do not know, and their clients then parse a download as a
// problem. They all know application/octet-stream.
func TestDownloadsOfferOctetStream(t *testing.T) {
	t.Parallel()
	downloads := 0
	for path, item := range appliancetest.Description(t).Paths.Map() {
		for _, o := range item.Operations() {
			for _, r := range o.Responses.Map() {
				for kind, media := range r.Value.Content {
					if media.Schema == nil || media.Schema.Value.Format != "binary" {
						continue
					}
					downloads++
					if r.Value.Content["application/octet-stream"] == nil {
						t.Errorf("%s offers %s without application/octet-stream", path, kind)
					}
				}
			}
		}
	}
	if downloads == 0 {
		t.Error("the description has no download")
	}
}
