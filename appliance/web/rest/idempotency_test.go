package rest_test

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// withoutHead returns a session without the log head, which keeps changing.
func withoutHead(t *testing.T, b []byte) string {
	t.Helper()
	var m map[string]any
	require.NoError(t, json.Unmarshal(b, &m))
	delete(m, "audit")
	out, err := json.Marshal(m)
	require.NoError(t, err)
	return string(out)
}

// For every POST with an idempotency key, the same request gets the same response, also after a restart, and
// a different request is refused. Keys are scoped to the credential.
func TestSameKeySameAnswer(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n, home := newTenant(t)
	op := home.Key(t, access.Operator)
	p := appliancetest.Evidence(t)
	id := op.Filled(t)
	jpeg := func(name string, b []byte) appliancetest.Part {
		return appliancetest.Part{Name: name, Kind: "image/jpeg", Bytes: b}
	}
	type call struct {
		c     *appliancetest.Client
		path  string
		body  *appliancetest.Body
		other *appliancetest.Body // another request; nil: another path
		adds  string              // the action that is audited only once; "" if each response is audited
	}
	calls := map[string]call{
		"createSession": {op, "/v1/sessions", appliancetest.JSON(appliancetest.Request("")),
			appliancetest.JSON(appliancetest.Request("other")), "session.create"},
		"createClient": {home.Admin, "/v1/clients", appliancetest.JSON(`{"name":"x","roles":["operator"]}`),
			appliancetest.JSON(`{"name":"y","roles":["operator"]}`), "client.create"},
		"inviteUser": {home.Admin, "/v1/users", appliancetest.JSON(`{"name":"Ada","roles":["reviewer"]}`),
			appliancetest.JSON(`{"name":"Ada","roles":["auditor"]}`), "user.create"},
		"addWebhook": {home.Admin, "/v1/webhooks", appliancetest.JSON(`{"url":"https://localhost/"}`),
			appliancetest.JSON(`{"url":"https://localhost/x"}`), "webhook.change"},
		"createTenant": {n.Home.Admin, "/v1/tenants", appliancetest.JSON(`{"organisation":"x","name":"x"}`),
			appliancetest.JSON(`{"organisation":"y","name":"x"}`), "tenant.create"},
		"submitSession": {op, "/v1/sessions/" + id + "/submit?wait=30s", nil, nil, "session.submit"},
		"verify": {op, "/v1/verifications?wait=30s", appliancetest.VerificationForm(t, p.Document, p.Selfie),
			appliancetest.VerificationForm(t, p.Document, p.Stranger), "session.submit"},
		"compareFaces": {op, "/v1/faces/compare", appliancetest.Form(t, jpeg("a", p.Selfie), jpeg("b", p.Stranger)),
			appliancetest.Form(t, jpeg("a", p.Stranger), jpeg("b", p.Selfie)), ""},
		"readDocument": {op, "/v1/documents/read", appliancetest.Form(t, jpeg("document_front", p.Document)),
			appliancetest.Form(t, jpeg("document_front", p.Selfie)), ""},
	}
	want := 0
	for _, r := range appliancetest.Routes() {
		if _, ok := calls[r.Operation]; ok {
			want++
		}
	}
	if want != len(calls) {
		t.Fatalf("%d of %d operations are known", want, len(calls))
	}
	log := func(c call) map[string]int {
		if c.c == n.Home.Admin {
			// The node adds events of its own to this log at any time, such as anchors and alarms.
			return appliancetest.Counts(slices.DeleteFunc(n.Home.Admin.Leaves(t, "system"), func(l appliancetest.Leaf) bool { return l.Req.RequestID == "" }))
		}
		return appliancetest.Counts(home.Leaves(t))
	}
	first := map[string]string{}
	do := func(name string, c call, body *appliancetest.Body, headers ...string) *appliancetest.Response {
		t.Helper()
		return c.c.Do(t, "POST", c.path, body, append(headers, "Idempotency-Key: key of "+name, "Purpose: support")...)
	}
	compare := func(when, name string, a *appliancetest.Response) {
		t.Helper()
		got := string(a.Body)
		if name == "submitSession" || name == "verify" {
			got = withoutHead(t, a.Body)
		}
		require.Less(t, a.Status, 300, "%s, %s: Status: %s", name, when, a.Body)
		if first[name] == "" {
			first[name] = got
		}
		if got != first[name] {
			t.Errorf("%s, %s: %s, first %s", name, when, got, first[name])
		}
	}
	for name, c := range calls {
		compare("first", name, do(name, c, c.body))
		before := log(c)
		compare("again", name, do(name, c, c.body))
		added := appliancetest.Without(before, log(c))
		delete(added, "access.audit")
		if c.adds != "" {
			assert.Empty(t, added, name)
		}
		if c.adds == "" {
			assert.Len(t, added, 1, name)
		}
		if c.other != nil {
			do(name, c, c.other).Want(t, 422).Refused(t, "idempotency-key-reused")
		}
	}
	// A key is bound to its request, across routes.
	op.Do(t, "POST", "/v1/sessions/"+id+"/submit", nil, "Idempotency-Key: key of createSession").Refused(t, "idempotency-key-reused")
	n.Restart(t, nil)
	for name, c := range calls {
		compare("after a restart", name, do(name, c, c.body))
	}
	// Another credential's key is another key.
	second := home.NewKey(t, access.Operator)
	if a := second.Do(t, "POST", "/v1/sessions", calls["createSession"].body, "Idempotency-Key: key of createSession").Want(t,
		201); string(a.Body) == first["createSession"] {
		t.Error("two credentials share a key")
	}
	// After a day a key is forgotten, with the first tick of the log's time.
	n.Clock.Advance(25 * time.Hour)
	n.Restart(t, nil)
	testwait.For(t, "the key to expire", func() bool {
		return string(do("createSession", calls["createSession"], calls["createSession"].body).Body) != first["createSession"]
	})
}

func TestBadKeys(t *testing.T) {
	t.Parallel()
	_, op := newOperator(t)
	for _, key := range []string{"", strings.Repeat("k", 256)} {
		op.Do(t, "POST", "/v1/sessions", appliancetest.JSON(appliancetest.Request("")), "Idempotency-Key: "+key).Refused(t, "bad-value")
	}
	op.Do(t, "POST", "/v1/sessions", appliancetest.JSON(appliancetest.Request("")), "Idempotency-Key: a", "Idempotency-Key: b").Refused(t, "bad-value")
	if n := countSessions(t, op); n != 0 {
		t.Errorf("%d sessions were made", n)
	}
}

// postConcurrently sends a request from many goroutines.
func postConcurrently(t *testing.T, many int, c *appliancetest.Client, path string, body *appliancetest.Body, headers ...string) []*appliancetest.Response {
	t.Helper()
	all := make([]*appliancetest.Response, many)
	var wait sync.WaitGroup
	for i := range many {
		r := c.Request(t, "POST", path, body, headers...)
		wait.Go(func() {
			a, err := c.Send(r)
			if err != nil {
				t.Error(err)
				a = &appliancetest.Response{}
			}
			all[i] = a
		})
	}
	wait.Wait()
	return all
}

func TestTheSameAtOnce(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	_, home := newTenant(t)
	op := home.Key(t, access.Operator)
	p := appliancetest.Evidence(t)
	filled := op.Filled(t)
	made := map[string]int{"session.create": 1, "client.create": 1, "session.submit": 1}
	for _, c := range []struct {
		c    *appliancetest.Client
		path string
		body *appliancetest.Body
		adds string
		many int
	}{
		{op, "/v1/sessions", appliancetest.JSON(appliancetest.Request("")), "session.create", 64},
		{home.Admin, "/v1/clients", appliancetest.JSON(`{"name":"x","roles":["operator"]}`), "client.create", 64},
		{op, "/v1/sessions/" + filled + "/submit?wait=30s", nil, "session.submit", 64},
		{op, "/v1/verifications?wait=30s", appliancetest.VerificationForm(t, p.Document, p.Selfie), "session.submit", 8},
	} {
		before := appliancetest.Counts(home.Leaves(t))
		all := postConcurrently(t, c.many, c.c, c.path, c.body, "Idempotency-Key: at once "+c.path)
		text := func(a *appliancetest.Response) string {
			if c.adds != "session.submit" || a.Status >= 300 {
				return string(a.Body)
			}
			return withoutHead(t, a.Body)
		}
		for _, a := range all {
			require.Less(t, a.Status, 300, "%s: Status: %s", c.path, a.Body)
			require.Equal(t, text(all[0]), text(a), "%s: text", c.path)
		}
		added := appliancetest.Without(before, appliancetest.Counts(home.Leaves(t)))
		assert.Equal(t, made[c.adds], added[c.adds], "%s: added[c.adds]", c.path)
		assert.LessOrEqual(t, added["decision.make"], 1, "%s: added[decision.make]", c.path)
		assert.LessOrEqual(t, added["session.evidence.add"], 2, "%s: added[session.evidence.add]", c.path)
	}
}

// An interrupted verification is resumed.
func TestVerificationCutOff(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	home, op := newOperator(t)
	p := appliancetest.Evidence(t)
	form := appliancetest.VerificationForm(t, p.Document, p.Selfie)
	half := bytes.Index(form.Bytes, []byte(`name="selfie"`)) + 1000
	before := countSessions(t, op)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	body, feed := io.Pipe()
	r := op.Request(t, "POST", "/v1/verifications?wait=30s", form, "Idempotency-Key: cut off").WithContext(ctx)
	r.Body, r.ContentLength = body, int64(len(form.Bytes))
	ended := make(chan error, 1)
	go func() { _, err := op.Send(r); ended <- err }()
	_, err := feed.Write(form.Bytes[:half])
	require.NoError(t, err)
	testwait.For(t, "the first picture to be stored", func() bool {
		return strings.Contains(string(op.Do(t, "GET", "/v1/sessions", nil).Want(t, 200).Body), `"document_front"`)
	})
	cancel()
	require.ErrorIs(t, <-ended, context.Canceled)
	a := op.Do(t, "POST", "/v1/verifications?wait=30s", form, "Idempotency-Key: cut off").Want(t, 200)
	assert.Equal(t, "approved", a.Text(t, "state"), "state")
	assert.Equal(t, "1", a.Text(t, "attempt"), "attempt")
	if n := countSessions(t, op); n != before+1 {
		t.Errorf("%d sessions", n-before)
	}
	again := op.Do(t, "POST", "/v1/verifications?wait=30s", form, "Idempotency-Key: cut off").Want(t, 200)
	if withoutHead(t, again.Body) != withoutHead(t, a.Body) {
		t.Errorf("%s, then %s", a.Body, again.Body)
	}
	for _, other := range []*appliancetest.Body{appliancetest.VerificationForm(t, p.Document, p.Stranger),
		appliancetest.VerificationForm(t, p.Selfie, p.Selfie)} {
		op.Do(t, "POST", "/v1/verifications?wait=30s", other, "Idempotency-Key: cut off").Want(t, 422).Refused(t, "idempotency-key-reused")
	}
	counts := appliancetest.Counts(home.Leaves(t))
	want := map[string]int{"session.create": 1, "consent.record": 1, "session.evidence.add": 2, "session.submit": 1,
		"document.process": 1, "face.process": 1, "liveness.process": 1, "decision.make": 1}
	for action, n := range want {
		if counts[action] != n {
			t.Errorf("%s %d times, want %d: %v", action, counts[action], n, counts)
		}
	}
}

// countSessions counts those of the caller's tenant.
func countSessions(t *testing.T, c *appliancetest.Client) int {
	t.Helper()
	var page struct {
		Sessions []any
		Next     string
	}
	c.Do(t, "GET", "/v1/sessions?limit=200", nil).Want(t, 200).JSON(t, &page)
	return len(page.Sessions)
}
