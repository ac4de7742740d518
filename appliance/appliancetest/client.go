package appliancetest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"mime/multipart"
	"net/http"
	"net/textproto"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
)

// Client calls the node with one credential.
type Client struct {
	Key  string       // empty: no credential
	ID   string       // the API client's ID
	HTTP *http.Client // if nil, the node's pinned client
	// NoVersion leaves out the header that names the API version.
	NoVersion bool

	node *Node
}

// Tenant is a tenant and its administrator.
type Tenant struct {
	ID    string
	Admin *Client

	keys      map[string]*Client
	colleague *Client // the second administrator, once there is one
	isFree    bool    // its proposals take effect at once
}

// Response is an HTTP response whose body has been read.
type Response struct {
	Status int
	Header http.Header
	Body   []byte

	repeat func(testing.TB) *Response // nil unless the request is idempotent
}

// JSON decodes the body.
func (a *Response) JSON(t testing.TB, into any) {
	t.Helper()
	require.NoError(t, json.Unmarshal(a.Body, into), "%d %.300s", a.Status, a.Body)
}

// Text returns the body's field at a dotted path, or "" if it is absent.
func (a *Response) Text(t testing.TB, path string) string {
	t.Helper()
	var v any
	a.JSON(t, &v)
	for name := range strings.SplitSeq(path, ".") {
		m, _ := v.(map[string]any)
		v = m[name]
	}
	if v == nil {
		return ""
	}
	return fmt.Sprint(v)
}

// Number is like Text, for a numeric field.
func (a *Response) Number(t testing.TB, path string) float64 {
	t.Helper()
	n, err := strconv.ParseFloat(a.Text(t, path), 64)
	require.NoError(t, err, "%s: %.300s", path, a.Body)
	return n
}

// Problem returns the last part of the problem type, or "" if the response is not a problem.
func (a *Response) Problem(t testing.TB) string {
	t.Helper()
	if a.Header.Get("Content-Type") != "application/problem+json" {
		return ""
	}
	return strings.TrimPrefix(a.Text(t, "type"), "urn:gatehouse:problem:")
}

// Want fails the test unless the response has the given status. On a busy machine, a cluster may not answer in time. Unless that is
// wanted, Want repeats an idempotent request as often as the real client does. A test that forbids any interruption checks Status.
func (a *Response) Want(t testing.TB, status int) *Response {
	t.Helper()
	for range 3 {
		if a.Status == status || a.repeat == nil || a.Problem(t) != "unavailable" {
			break
		}
		t.Logf("repeating a request: %s", a.Body)
		*a = *a.repeat(t) // It needs no pause, because the node waits for the others.
	}
	if a.Status != status {
		t.Fatalf("%d, want %d: %.500s", a.Status, status, a.Body)
	}
	return a
}

// Refused fails the test unless the response is a problem of the given kind.
func (a *Response) Refused(t testing.TB, kind string) *Response {
	t.Helper()
	if got := a.Problem(t); got != kind {
		t.Errorf("problem %q, want %q: %d %.500s", got, kind, a.Status, a.Body)
	}
	return a
}

// Body is a request body with its media type.
type Body struct {
	Kind  string
	Bytes []byte
}

// JSON returns a body that encodes v. A string is used as it is.
func JSON(v any) *Body {
	if s, ok := v.(string); ok {
		return &Body{"application/json", []byte(s)}
	}
	b, err := json.Marshal(v)
	if err != nil {
		return &Body{"application/json", []byte(err.Error())} // the node refuses it
	}
	return &Body{"application/json", b}
}

// Part is one part of a multipart form.
type Part struct {
	Name, Kind string
	Bytes      []byte
}

// Form returns a multipart body.
func Form(t testing.TB, parts ...Part) *Body {
	t.Helper()
	var b bytes.Buffer
	w := multipart.NewWriter(&b)
	require.NoError(t, w.SetBoundary("the-boundary-of-the-test")) // the same bytes each time
	for _, p := range parts {
		h := textproto.MIMEHeader{"Content-Disposition": {fmt.Sprintf("form-data; name=%q; filename=x", p.Name)}}
		if p.Kind != "" {
			h.Set("Content-Type", p.Kind)
		}
		out, err := w.CreatePart(h)
		if err == nil {
			_, err = out.Write(p.Bytes)
		}
		require.NoError(t, err)
	}
	require.NoError(t, w.Close())
	return &Body{w.FormDataContentType(), b.Bytes()}
}

// longestWait is the longest wait that a node allows. A busy machine may need several.
const longestWait = "wait=30s"

// Do sends a request and validates the response against the OpenAPI description. Headers have the form "Name:
// value". If the request asks for the longest wait, Do waits until the session is decided.
func (c *Client) Do(t testing.TB, method, path string, body *Body, headers ...string) *Response {
	t.Helper()
	r := c.Request(t, method, path, body, headers...)
	a, err := c.Send(r)
	require.NoError(t, err)
	c.node.contract.check(t, r, a)
	if method == http.MethodGet || method == http.MethodPut || r.Header.Get("Idempotency-Key") != "" {
		a.repeat = func(t testing.TB) *Response { return c.Do(t, method, path, body, headers...) }
	}
	if strings.HasSuffix(path, longestWait) {
		return c.Decided(t, a)
	}
	return a
}

// DoWithRetry repeats a test setup request if the nodes were too busy to commit it in time.
func (c *Client) DoWithRetry(t testing.TB, method, path string, body *Body, headers ...string) *Response {
	t.Helper()
	a := c.Do(t, method, path, body, headers...)
	for range 20 { // each takes seconds
		if a.Status != http.StatusServiceUnavailable {
			break
		}
		a = c.Do(t, method, path, body, headers...)
	}
	return a
}

// Decided waits for the session in a response, if it is still in progress.
func (c *Client) Decided(t testing.TB, a *Response) *Response {
	t.Helper()
	if a.Status != http.StatusOK && a.Status != http.StatusAccepted {
		return a
	}
	if state := a.Text(t, "state"); state != "submitted" && state != "processing" {
		return a
	}
	return c.Do(t, "GET", "/v1/sessions/"+a.Text(t, "id")+"?"+longestWait, nil)
}

// UseUpRetakes sends a selfie again for as long as the session in a response asks for another, which leaves it to a reviewer.
func (c *Client) UseUpRetakes(t testing.TB, a *Response, selfie []byte) *Response {
	t.Helper()
	session := a.Text(t, "id")
	for try := 1; a.Text(t, "state") == "collecting"; try++ {
		c.Put(t, session, "selfie", Commented(selfie, fmt.Sprint("try ", try))).Want(t, 200)
		if answer := c.Do(t, "POST", "/v1/sessions/"+session+"/submit?"+longestWait, nil); answer.Status == http.StatusOK {
			a = answer
		}
	}
	return a
}

// Request builds the request that Do sends.
func (c *Client) Request(t testing.TB, method, path string, body *Body, headers ...string) *http.Request {
	t.Helper()
	var content io.Reader
	if body != nil {
		content = bytes.NewReader(body.Bytes)
	}
	r, err := http.NewRequestWithContext(t.Context(), method, "https://"+c.node.Address()+path, content)
	require.NoError(t, err)
	if body != nil {
		r.Header.Set("Content-Type", body.Kind)
	}
	if c.Key != "" {
		r.Header.Set("Authorization", "Bearer "+c.Key)
	}
	if !c.NoVersion {
		r.Header.Set("Gatehouse-Version", "2")
	}
	for _, h := range headers {
		name, value, _ := strings.Cut(h, ": ")
		r.Header.Add(name, value)
	}
	return r
}

// Send sends a request and reads the response.
func (c *Client) Send(r *http.Request) (*Response, error) {
	client := c.HTTP
	if client == nil {
		client = c.node.http
	}
	res, err := client.Do(r)
	if err != nil {
		return nil, err
	}
	defer res.Body.Close()
	b, err := io.ReadAll(res.Body)
	return &Response{Status: res.StatusCode, Header: res.Header, Body: b}, err
}

// As returns a client of the node that uses the given key.
func (n *Node) As(key string) *Client { return &Client{Key: key, node: n} }

// Anonymous returns a client without a credential.
func (n *Node) Anonymous() *Client { return n.As("") }

func (n *Node) setUp(t testing.TB) *Tenant {
	t.Helper()
	a := n.Anonymous().Do(t, "POST", "/v1/setup", JSON(map[string]string{"code": n.SetupCode(), "organisation": "First Bank", "name": "head office"})).Want(t,
		201)
	return n.enrolled(t, a)
}

func (n *Node) enrolled(t testing.TB, a *Response) *Tenant {
	t.Helper()
	return &Tenant{
		ID:     a.Text(t, "tenant"),
		Admin:  &Client{Key: a.Text(t, "key"), ID: a.Text(t, "client.id"), node: n},
		keys:   map[string]*Client{},
		isFree: n.config.AcceptSpecimens,
	}
}

// Tenant creates another tenant.
func (n *Node) Tenant(t testing.TB) *Tenant {
	t.Helper()
	return n.tenant(t, map[string]string{"organisation": t.Name(), "name": "administrator"})
}

// TestTenant creates a test tenant of the given kind: specimens or load.
func (n *Node) TestTenant(t testing.TB, kind string) *Tenant {
	t.Helper()
	made := n.tenant(t, map[string]string{"organisation": t.Name(), "name": "administrator", "test": kind})
	made.isFree = true
	return made
}

func (n *Node) tenant(t testing.TB, request map[string]string) *Tenant {
	t.Helper()
	return n.enrolled(t, n.Home.Admin.DoWithRetry(t, "POST", "/v1/tenants", JSON(request)).Want(t, 201))
}

// Key returns a client of the tenant with these roles and an API key. The same roles return the same client.
func (n *Tenant) Key(t testing.TB, roles ...access.Role) *Client {
	t.Helper()
	id := fmt.Sprint(slices.Sorted(slices.Values(roles)))
	if n.keys[id] == nil {
		n.keys[id] = n.NewKey(t, roles...)
	}
	return n.keys[id]
}

// NewKey creates a client with these roles. An operator may vouch, unless the cluster is not finalised.
func (n *Tenant) NewKey(t testing.TB, roles ...access.Role) *Client {
	t.Helper()
	request := map[string]any{"name": "test", "roles": roles, "may_vouch": slices.Contains(roles, access.Operator)}
	a := n.Admin.DoWithRetry(t, "POST", "/v1/clients", JSON(request))
	if a.Status == http.StatusBadRequest && a.Text(t, "field") == "may_vouch" {
		delete(request, "may_vouch")
		a = n.Admin.DoWithRetry(t, "POST", "/v1/clients", JSON(request))
	}
	if a.Problem(t) == "awaits-approval" {
		n.Approve(t, a)
		return n.clientWithKey(t, a.Text(t, "secret"))
	}

	a.Want(t, 201)
	made := &Client{Key: a.Text(t, "key"), ID: a.Text(t, "client.id"), node: n.Admin.node}
	if n.colleague == nil && slices.Contains(roles, access.TenantAdmin) {
		n.colleague = made
	}
	return made
}

// clientWithKey returns the tenant's newest client, whose key is given.
func (n *Tenant) clientWithKey(t testing.TB, key string) *Client {
	t.Helper()
	var all []api.Client
	for query := ""; ; {
		var page api.Clients
		n.Admin.Do(t, "GET", "/v1/clients?limit=200"+query, nil).Want(t, 200).JSON(t, &page)
		all = append(all, page.Clients...)
		if page.Next == nil {
			return &Client{Key: key, ID: all[len(all)-1].Id, node: n.Admin.node}
		}
		query = "&cursor=" + *page.Next
	}
}

// Invite invites a user, and returns their id and the path of their link.
func (n *Tenant) Invite(t testing.TB, name string, roles ...access.Role) (user, link string) {
	t.Helper()
	if slices.Contains(roles, access.TenantAdmin) && !n.isFree { // later proposals need an approver with a key
		n.Colleague(t)
	}

	a := n.Admin.Do(t, "POST", "/v1/users", JSON(map[string]any{"name": name, "roles": roles}))
	if a.Problem(t) != "awaits-approval" {
		return a.Want(t, 201).Text(t, "id"), a.Text(t, "link")
	}
	n.Approve(t, a)
	var all api.Users
	n.Admin.Do(t, "GET", "/v1/users?limit=200", nil).Want(t, 200).JSON(t, &all)
	return all.Users[len(all.Users)-1].Id, a.Text(t, "secret")
}

// Colleague returns the tenant's second administrator, and creates one if there is none. From then on, acts take two people.
func (n *Tenant) Colleague(t testing.TB) *Client {
	t.Helper()
	if n.colleague == nil {
		n.NewKey(t, access.TenantAdmin)
	}
	return n.colleague
}

// Approve lets the second administrator approve the proposal that a response names.
func (n *Tenant) Approve(t testing.TB, a *Response) {
	t.Helper()
	n.Colleague(t).Approve(t, a)
}

// Approve approves the proposal that a response names.
func (c *Client) Approve(t testing.TB, a *Response) {
	t.Helper()
	a.Want(t, http.StatusConflict)
	c.Do(t, "PUT", "/v1/approvals/"+a.Text(t, "proposal"), nil).Want(t, 200)
}

// Leaf holds the fields of an audit log leaf that tests inspect.
type Leaf struct {
	Seq     int64             `json:"seq"`
	Action  string            `json:"action"`
	Result  string            `json:"result"`
	Reason  string            `json:"reason"`
	Subject string            `json:"subject_ref"`
	Actor   map[string]string `json:"actor"`
	Object  map[string]string `json:"object"`
	Req     struct {
		RequestID string `json:"request_id"`
		Route     string `json:"route"`
	} `json:"req"`
	Data map[string]any    `json:"data"`
	PII  map[string]string `json:"pii"`
}

// Leaves reads a tenant's whole log through the API; reading adds to it.
func (n *Tenant) Leaves(t testing.TB) []Leaf {
	t.Helper()
	return n.Key(t, access.Auditor).Leaves(t, "tenant")
}

// Leaves reads the log "tenant" or "system".
func (c *Client) Leaves(t testing.TB, log string) []Leaf {
	t.Helper()
	var all []Leaf
	for from := int64(0); ; {
		var page struct {
			Events []Leaf
			Next   *int64
		}
		c.Do(t, "GET", fmt.Sprintf("/v1/audit/events?log=%s&from=%d&limit=200", log, from), nil).Want(t, 200).JSON(t, &page)
		all = append(all, page.Events...)
		if page.Next == nil {
			return all
		}
		from = *page.Next
	}
}

// Counts returns how often each action occurs in leaves.
func Counts(leaves []Leaf) map[string]int {
	n := map[string]int{}
	for _, l := range leaves {
		n[l.Action]++
	}
	return n
}

// Without returns the counts in b minus those in a, by action.
func Without(a, b map[string]int) map[string]int {
	d := maps.Clone(b)
	for k, n := range a {
		if d[k] -= n; d[k] == 0 {
			delete(d, k)
		}
	}
	return d
}
