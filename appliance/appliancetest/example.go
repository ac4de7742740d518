package appliancetest

import (
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/engine/chip/testissuer"
	"gatehouse/store/audit/trust"
	"gatehouse/store/backup"
	"gatehouse/store/id"
	"gatehouse/store/state"
	"gatehouse/store/testwait"
)

// Example returns a valid request for a route, using the IDs in have.
func Example(t testing.TB, r access.Route, have map[string]string) (path string, body *Body, headers []string) {
	t.Helper()
	path = r.Path
	if r.Operation == "removeSlot" {
		path = strings.Replace(path, "{slot}", have["seal"], 1)
	}
	if r.Operation == "cancelSession" && have["abandoned"] != "" {
		path = strings.Replace(path, "{session}", have["abandoned"], 1)
	}
	if strings.HasPrefix(r.Path, "/v1/tenant-imports/") {
		return importExample(t, r, have["mode"] == "trial")
	}
	if strings.HasPrefix(r.Path, "/v1/lists/") {
		path = strings.Replace(path, "{entry}", "w-1", 1)
	}
	if r.Operation == "endMonitoring" && have["monitored"] != "" {
		path = strings.Replace(path, "{subject}", have["monitored"], 1)
	}
	for name, value := range have {
		path = strings.Replace(path, "{"+name+"}", value, 1)
	}
	p := Evidence(t)
	face := Part{Name: "face", Kind: "image/jpeg", Bytes: p.Stranger}
	switch r.Operation {
	case "setup":
		body = JSON(`{"code":"0000","organisation":"x","name":"x"}`)
	case "unsealNode":
		body = JSON(`{"file":true}`)
	case "addSlot":
		body = JSON(`{"kind":"shamir","threshold":2,"shares":3}`)
	case "createTenant":
		body = JSON(`{"organisation":"x","name":"x"}`)
	case "confirmTenantExport":
		body = JSON(map[string]string{"sha256": strings.Repeat("0", 64)})
	case "setTenantKey":
		body = JSON(`{"hsm_key":"x"}`)
	case "createClient":
		body = JSON(`{"name":"x","roles":["operator"]}`)
	case "inviteUser":
		body = JSON(`{"name":"Ada","roles":["reviewer"]}`)
	case "changeUser":
		body = JSON(`{"roles":["reviewer"]}`)
	case "setProvider":
		body = JSON(`{"issuer":"https://login.bank.test","client":"x","groups":[{"name":"x","role":"reviewer"}]}`)
	case "createSession":
		body = JSON(Request(""))
	case "putEvidence":
		body = &Body{Kind: "image/jpeg", Bytes: p.Document}
	case "addAttachment":
		body, headers = &Body{Kind: "application/pdf", Bytes: []byte("%PDF-1.7")}, []string{"File-Name: funds.pdf"}
	case "putChip":
		body = Form(t, ChipParts(Chip(t))...)
	case "verify":
		body, path = VerificationForm(t, p.Document, p.Selfie), path+"?wait=30s"
	case "compareFaces":
		body = Form(t, Part{Name: "a", Kind: "image/jpeg", Bytes: p.Selfie}, Part{Name: "b", Kind: "image/jpeg", Bytes: p.Stranger})
	case "searchFaces":
		body = Form(t, Part{Name: "face", Kind: "image/jpeg", Bytes: p.Selfie})
		headers = []string{"Purpose: review"}
	case "addBlocked":
		body = Form(t, face, Part{Name: "reason", Bytes: []byte("x")})
	case "addWebhook", "changeWebhook": // a node sends nothing to its own host, unless that is allowed
		body = JSON(`{"url":"https://localhost/hooks"}`)
	case "checkProvider": // the node refuses to connect to its own host, so nothing leaves it
		body = JSON(`{"issuer":"https://localhost/","client":"gatehouse","groups":[{"name":"kyc","role":"reviewer"}]}`)
	case "rotateClientKey":
		body = JSON(`{}`)
	case "enableBackup":
		secret, err := backup.NewSecret(rand.Reader)
		require.NoError(t, err)
		body = JSON(map[string]string{"target": t.TempDir(), "keys_target": t.TempDir(), "secret": secret.Text()})
	case "enableTier":
		body = JSON(map[string]any{"target": t.TempDir(), "after_days": 30})
	case "changeBackupSecret":
		secret, err := backup.NewSecret(rand.Reader)
		require.NoError(t, err)
		body = JSON(map[string]string{"secret": secret.Text()})
	case "changeRules", "tryRules":
		body = JSON(`{"document":"{format: 1, name: bank, version: 1, extends: default}"}`)
	case "changeSettings", "trySettings":
		body = JSON(`{"document":"format: 1"}`)
	case "approveRules", "approveSettings":
		body = JSON(`{"change":0,"approve":true}`)
	case "changeTrust":
		issuer, err := testissuer.New(testissuer.Options{Country: "DE", Seed: rand.Text()}) // a known CSCA would propose nothing
		require.NoError(t, err)
		body = Form(t, Part{Name: "file", Bytes: issuer.CSCA.Raw})
	case "approveTrust":
		body = JSON(`{"version":"lst_01J9ZQ3V7K8M2N4P6R8T0V2X4Z","approve":true}`)
	case "changeMember":
		body = JSON(`{"draining":false}`)
	case "undoRules", "undoSettings", "setQuota", "rebuildGallery", "searchAudit", "exportAudit", "inviteNode", "transferLeadership", "resendWebhook":
		body = JSON(`{}`)
	case "readDocument":
		body = Form(t, Part{Name: "document_front", Kind: "image/jpeg", Bytes: p.Document})
		headers = []string{"Purpose: support"}
	case "submitSession":
		path += "?wait=30s"
	case "decideCase":
		body = JSON(`{"outcome":"approved","reason":"same_person"}`)
	case "enterIdentity":
		body = JSON(`{"name":"Anna Eriksson","birth_date":"1974-08-12","document_number":"L898902C3"}`)
	case "noteCase":
		body = JSON(`{"note":"The branch will call back"}`)
	case "escalateCase", "reopenCase", "assignCase":
		body = JSON(`{}`)
	case "retakeCase":
		body = JSON(`{"pictures":[{"slot":"selfie"}]}`)
	case "setRetention", "approveRetention":
		body = JSON(`{"pictures":60,"templates":60,"results":60}`)
	case "setHold":
		body = JSON(`{"reason":"x"}`)
	case "importModels":
		body = Form(t, Part{Name: "name", Bytes: []byte("no-such-pack")})
	case "importList":
		body = ListForm(t, "watch", "w-1,organisation,Utopia Trading")
	case "activateList", "undoList", "discardList":
		body = JSON(map[string]string{"version": have["version"]})
	case "judgeHit":
		body = JSON(`{"list":"watch","entry":"w-1","judgement":"other","rationale":"another person"}`)
	case "changeCustomerImport":
		digest := fmt.Sprintf("%x", sha256.Sum256([]byte(rand.Text())))
		body = JSON(map[string]any{"step": "propose", "files": map[string]any{"rows": 1, "pictures": 0, "digest": digest, "file_sha256": digest}})
	case "importCustomer":
		body = Form(t, Part{Name: "row", Bytes: []byte(`{"reference":"c-1","names":["Utopia Trading"]}`)})
	case "screenFile":
		body = CustomersForm(t, "c-1,Utopia Trading")
	case "searchSubjects":
		body, headers = JSON(`{"text":"customer"}`), []string{"Purpose: support"}
	case "getCustomerStatus":
		body, headers = JSON(`{"subject_ref":"customer"}`), []string{"Purpose: support"}
	case "screenName":
		body = JSON(`{"name":"Utopia Trading"}`)
	case "eraseSubject", "removeBlocked":
		path += "?reason=subject_request"
	case "getConsistencyProof":
		path += "?from=1"
	case "cosignAudit":
		body = JSON(map[string]string{"witness": have["witness"], "checkpoint": have["checkpoint"]})
	case "retireAuditKey":
		path += "?early=true"
	default:
		body, headers = described(t, r)
	}
	return path, body, headers
}

// parsedDescription parses the API's description once, for described.
var parsedDescription = sync.OnceValues(func() (*openapi3.T, error) { return openapi3.NewLoader().LoadFromData([]byte(api.Description)) })

// described returns what the description requires of a request: the example of its JSON body, and a purpose.
func described(t testing.TB, r access.Route) (body *Body, headers []string) {
	t.Helper()
	doc, err := parsedDescription()
	require.NoError(t, err)
	op := doc.Paths.Value(r.Path).GetOperation(r.Method)
	if p := op.Parameters.GetByInAndName("header", "Purpose"); p != nil && p.Required {
		headers = []string{"Purpose: review"}
	}
	if request := op.RequestBody; request != nil && request.Value.Required {
		if media := request.Value.Content["application/json"]; media != nil && media.Example != nil {
			body = JSON(media.Example)
		}
	}
	return body, headers
}

// Prepare brings a case or an import into the state that a route needs.
func (c *Client) Prepare(t testing.TB, r access.Route, of string) {
	t.Helper()
	if r.Operation == "abandonTenantImport" {
		c.CutImport(t, UnfinishedImport, emptyExport(t, UnfinishedImport, c.node.config.AcceptSpecimens))
	}
	if r.Operation == "setScreeningElsewhere" { // so that its example, which takes it back, is a change
		c.Do(t, r.Method, r.Path, JSON(`{"enabled":true}`))
	}
	decision := map[string]string{"outcome": "rejected", "reason": "withdrawn"} // approving the entered identity would take two people
	for _, step := range map[string][]string{"decideCase": {"claim"}, "enterIdentity": {"reopen", "claim"},
		"escalateCase": {"claim"}, "reopenCase": {"claim", "decision"}, "retakeCase": {"claim"}}[r.Operation] {
		body := map[string]*Body{"decision": JSON(decision), "reopen": JSON(`{"note":"a tip"}`)}[step]
		c.Do(t, "POST", "/v1/cases/"+of+"/"+step, body).Want(t, 200)
	}
}

// UnreadCase verifies a test tenant's specimen without an MRZ until its tries are used up, and
// returns the id of the case, which has no name.
func (c *Client) UnreadCase(t testing.TB) string {
	t.Helper()
	unread := Outcome(t, "document.unread")
	a := c.Do(t, "POST", "/v1/verifications?wait=30s", VerificationFormOf(t, rand.Text(), unread, Outcome(t, "approved")))
	session := a.Text(t, "id")
	for range state.MaxTries("document_front") - 1 {
		c.Put(t, session, "document_front", unread).Want(t, 200)
		a = c.Do(t, "POST", "/v1/sessions/"+session+"/submit?wait=30s", nil)
	}
	if a.Text(t, "state") != state.InReview {
		t.Fatalf("the session is not in review: %s", a.Body)
	}
	return state.CaseID(session)
}

// ListForm returns the form for a custom screening list with these rows.
func ListForm(t testing.TB, name string, rows ...string) *Body {
	t.Helper()
	text := "id,type,name,birth_date\n" + strings.Join(rows, ",\n") + ",\n"
	return Form(t, Part{Name: "file", Kind: "text/csv", Bytes: []byte(text)}, Part{Name: "list", Bytes: []byte(name)})
}

// CustomersForm returns the form that puts customers under monitoring. Each row has a reference and a name.
func CustomersForm(t testing.TB, rows ...string) *Body {
	t.Helper()
	text := "reference,name\n" + strings.Join(rows, "\n") + "\n"
	return Form(t, Part{Name: "file", Kind: "text/csv", Bytes: []byte(text)}, Part{Name: "monitor", Bytes: []byte("true")})
}

// Monitored puts a new customer under monitoring, and returns the subject.
func (c *Client) Monitored(t testing.TB) string {
	t.Helper()
	a := c.Do(t, "POST", "/v1/screenings/file", CustomersForm(t, rand.Text()+",Otto Lindqvist")).Want(t, 200)
	return string(regexp.MustCompile(`sub_\w+`).Find(a.Body))
}

// AwaitRescreening waits until the customers were compared with the active version of a list. The node does that at
// its next tick, and would otherwise open, join or unclaim a matching customer's case at any later point of the test.
func (c *Client) AwaitRescreening(t testing.TB, list string) {
	t.Helper()
	testwait.For(t, "the rescreening against "+list, func() bool {
		return c.Do(t, "GET", "/v1/lists/"+list, nil).Want(t, 200).Text(t, "repeat.finished_at") != ""
	})
}

// PrepareList creates the list versions that a route needs, and returns the one to use.
func (c *Client) PrepareList(t testing.TB, r access.Route) (version string) {
	t.Helper()
	// The versions differ in a remark, which needs no four-eyes approval.
	text := "id,type,name,position\nw-2,vessel,Utopia Star,\nw-1,organisation,Utopia Trading,a"
	steps := map[string][]string{
		"activateList":    {"import"},
		"undoList":        {"import", "activate", "import", "activate"},
		"discardList":     {"import"},
		"removeList":      {"import"},
		"addListEntry":    {"import"},
		"changeListEntry": {"import"},
		"removeListEntry": {"import"},
	}
	for _, step := range steps[r.Operation] {
		if step == "import" {
			form := Form(t, Part{Name: "file", Kind: "text/csv", Bytes: []byte(text + "\n")}, Part{Name: "list", Bytes: []byte(strings.ToLower(r.Operation))})
			version = c.Do(t, "POST", "/v1/lists", form).Want(t, 201).Text(t, "waiting.id")
			text += "a"
		} else {
			c.Do(t, "POST", "/v1/lists/"+strings.ToLower(r.Operation)+"/activate", JSON(map[string]string{"version": version})).Want(t, 200)
		}
	}
	return version
}

// UnknownIDs returns IDs that refer to no object.
func UnknownIDs() map[string]string {
	now := time.Now()
	return map[string]string{
		"session":    id.New(id.Session, now, rand.Reader),
		"client":     id.New(id.Client, now, rand.Reader),
		"approval":   id.New(id.Proposal, now, rand.Reader),
		"user":       id.New(id.User, now, rand.Reader),
		"subject":    id.New(id.Subject, now, rand.Reader),
		"entry":      id.New(id.Block, now, rand.Reader),
		"webhook":    id.New(id.Webhook, now, rand.Reader),
		"case":       id.New(id.Case, now, rand.Reader),
		"slot":       "document_front",
		"seq":        "0",
		"seal":       "nothing",
		"held":       id.New(id.Subject, now, rand.Reader),
		"connector":  "registry",
		"export":     id.New(id.Request, now, rand.Reader),
		"standby":    id.New(id.Node, now, rand.Reader),
		"proposal":   id.New(id.Request, now, rand.Reader),
		"member":     id.New(id.Node, now, rand.Reader),
		"witness":    "nobody",
		"checkpoint": "none",
		"list":       "nothing",
		"attachment": "nothing",
		"version":    id.New(id.List, now, rand.Reader),
	}
}

// Witness returns a log witness, whose key a policy may pin.
func Witness(t testing.TB) *trust.Witness {
	t.Helper()
	skey, _, err := trust.NewWitness("witness.test/one", rand.Reader)
	require.NoError(t, err)
	w, err := trust.ParseWitness(skey)
	require.NoError(t, err)
	return w
}

// Cosigned returns the checkpoint of the log "tenant" or "system", cosigned by the witness.
func (c *Client) Cosigned(t testing.TB, w *trust.Witness, log string) string {
	t.Helper()
	b, err := w.Cosign(c.Do(t, "GET", "/v1/audit/checkpoint?log="+log, nil).Want(t, 200).Body, time.Now())
	require.NoError(t, err)
	return string(b)
}

// Routes returns access.Routes in an order in which they can all be called on the same objects.
func Routes() []access.Route {
	routes := access.Routes()
	index := func(operation string) int {
		return slices.IndexFunc(routes, func(r access.Route) bool { return r.Operation == operation })
	}
	for _, move := range []struct{ operation, after string }{
		{"disableBackup", "listBackupArchives"}, {"removeWebhook", "resendWebhook"}, {"approveRetention", "withdrawRetention"},
		{"getHold", "setHold"}, {"eraseSubject", "getErasureCertificate"}, {"enterIdentity", "decideCase"}, {"assignCase", "enterIdentity"},
		{"testConnector", "addConnectorSecret"}, {"dropConnectorSecret", "testConnector"},
		{"rotateKeys", "retireAuditKey"}, // it goes on in the background, and other changes of keys may be refused meanwhile
	} {
		i := index(move.operation)
		r := routes[i]
		routes = slices.Delete(routes, i, i+1)
		routes = slices.Insert(routes, index(move.after)+1, r)
	}
	return routes
}
