package rest_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/testtier"
)

// A paginated search matches a full scan, while the log grows.
func TestAuditSearchIsAFilter(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	const queries = 120
	_, home, people := tenantWithEvents(t)
	op := home.Key(t, access.Operator)
	// A client may ask 200 times a second.
	readers := []*appliancetest.Client{home.NewKey(t, access.Auditor), home.NewKey(t, access.Compliance), home.NewKey(t, access.Auditor)}
	before := readLog(t, readers[0], "tenant")
	seed := rand.Uint64()
	r := rand.New(rand.NewPCG(seed, 1))
	t.Logf("seed %d", seed)
	type done struct {
		query
		first searchPage
		seqs  []int64
	}
	var all []done
	grown := 0
	for i := range queries {
		q := randomQuery(r, before, people)
		first, seqs := q.all(t, readers[i%len(readers)], func() {
			if grown++; grown%4 == 0 {
				op.Do(t, "POST", "/v1/sessions", appliancetest.JSON(appliancetest.Request("customer 1"))).Want(t, 201)
			}
		})
		all = append(all, done{q, first, seqs})
	}
	log := readLog(t, readers[0], "tenant")
	hits := 0
	for _, d := range all {
		var want []int64
		for _, e := range slices.Backward(log[:d.first.Size]) {
			if d.matches(&e, people) {
				want = append(want, e.Seq)
			}
		}
		assert.Equal(t, want, d.seqs, "%v in %d events: found %v, want %v", d.query, d.first.Size, d.seqs, want)
		if n := int64(len(want)); d.first.Total != n {
			t.Errorf("%v: a total of %d, want %d", d.query, d.first.Total, n)
		}
		if len(want) > 0 {
			hits++
		}
	}
	if hits < queries/4 {
		t.Errorf("only %d of %d queries found something", hits, queries)
	}
}

// Each term filters correctly. Each search is audited once, with its terms if it found anything, and never
// with a reference.
func TestAuditSearchIsLogged(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n, home, people := tenantWithEvents(t)
	c := home.Key(t, access.Auditor)
	log := readLog(t, c, "tenant")
	var decided event
	for _, e := range log {
		if e.Action == "decision.make" {
			decided = e
		}
	}
	person := people["customer 1"]
	require.Equal(t, person, decided.Subject, "decided.Subject")
	long := strings.Repeat("x", 256)
	middle := log[len(log)/2].At
	for i, s := range []struct {
		query
		by   string
		some bool
	}{
		{query{}, "all", true},
		{query{"session": decided.session()}, "session", true},
		{query{"subject": person}, "subject", true},
		{query{"actor": home.Key(t, access.Operator).ID}, "actor", true},
		{query{"action": "decision.make"}, "action", true},
		{query{"object": decided.Object.ID}, "object", true},
		{query{"reference": "customer 1"}, "subject,reference", true}, // whose it is
		{query{"reference": "customer 1", "subject": person, "action": "session.create"}, "subject,action,reference", true},
		{query{"after": middle}, "after", true},
		{query{"before": middle, "action": "session.create"}, "action,before", true},
		{query{"reference": "customer 99"}, "reference", false},
		{query{"reference": "customer 1", "subject": people["customer 2"]}, "subject,reference", false},
		{query{"session": long, "actor": long, "object": long}, "session,actor,object", false},
		{query{"action": "backup.create"}, "action", false},
		{query{"after": log[0].At.Add(-time.Hour), "before": log[0].At}, "after,before", false},
		{query{"after": time.Now().Add(time.Hour)}, "after", false},
		{query{"subject": "Mrs Miller, born 1970"}, "subject", false},
	} {
		request := fmt.Sprint("search-", i)
		var got searchPage
		c.Do(t, "POST", "/v1/audit/search", appliancetest.JSON(s.query), "X-Request-Id: "+request).Want(t, 200).JSON(t, &got)
		assert.Equal(t, s.some, len(got.Events) > 0, "%v: length of Events > 0: %+v", s.query, got)
		assert.NotEmpty(t, got.Origin, "%v: Origin", s.query)
		assert.NotEmpty(t, got.Root, "%v: Root", s.query)
		assert.GreaterOrEqual(t, got.Size, int64(len(log)), "%v: Size", s.query)
		if !slices.IsSortedFunc(got.Events, func(a, b event) int { return int(b.Seq - a.Seq) }) {
			t.Errorf("%v: %v is not the newest first", s.query, got.seqs())
		}
		var left []appliancetest.Leaf
		for _, l := range home.Leaves(t) {
			if l.Req.RequestID == request {
				left = append(left, l)
			}
		}
		require.Len(t, left, 1, "left: %v", s.query)
		require.Equal(t, "access.audit", left[0].Action, "left[0].Action: %v", s.query)
		require.Equal(t, home.ID, left[0].Object["id"], "left[0].Object[id]: %v", s.query)
		require.Equal(t, c.ID, left[0].Actor["id"], "left[0].Actor[id]: %v", s.query)
		require.Equal(t, "POST /v1/audit/search", left[0].Req.Route, "left[0].Req.Route: %v", s.query)
		facts := left[0].Data
		assert.Equal(t, s.by, facts["by"], "%v: facts[by]", s.query)
		assert.Equal(t, fmt.Sprint(got.Total), facts["matched"], "%v: facts[matched]", s.query)
		assert.Equal(t, fmt.Sprint(len(got.Events)), facts["shown"], "%v: facts[shown]", s.query)
		for name, value := range s.query {
			switch text, isText := value.(string); {
			case name == "after" || name == "before":
				at, err := time.Parse(time.RFC3339Nano, fmt.Sprint(facts[name]))
				require.NoError(t, err, "%v: %v", s.query, facts)
				assert.WithinDuration(t, value.(time.Time), at, 0, "%v: Parse", s.query)
			case name == "reference":
			case isText && s.some != (facts[name] == text):
				t.Errorf("%v: the log says %v", s.query, facts)
			}
		}
		b, err := json.Marshal(left[0])
		require.NoError(t, err)
		for _, never := range []string{"customer", "Miller", long} {
			assert.NotContains(t, string(b), never, "%v", s.query)
			assert.NotContains(t, n.Log(), never, "%v", s.query)
		}
	}
}

func TestAuditSearchRefuses(t *testing.T) {
	t.Parallel()
	_, home := newTenant(t)
	c := home.Key(t, access.Auditor)
	home.Key(t, access.Operator).Create(t)
	count := func() int { return appliancetest.Counts(home.Leaves(t))["access.audit"] }
	before := count()
	long := strings.Repeat("x", 257)
	bad := []query{{"action": "no.such"}, {"action": "decision"}, {"log": "other"}, {"log": home.ID}, {"log": ""},
		{"limit": 0}, {"limit": 201}, {"limit": -1}, {"limit": "1"},
		{"cursor": ""}, {"cursor": "!"}, {"cursor": "MA"}, {"cursor": "LTE"}, {"cursor": "eA"},
		{"cursor": "OTk5OTk5OTk5OTk5OTk5OTk5OTk5OTk5OTk"}, {"cursor": long},
		{"after": "yesterday"}, {"after": 1700000000}, {"after": "2026-11-25"}, {"after": "1969-12-31T23:59:59Z"},
		{"before": "2262-01-01T00:00:00Z"}, {"before": "0000-01-01T00:00:00Z"}}
	for _, name := range []string{"session", "subject", "reference", "actor", "object", "action"} {
		bad = append(bad, query{name: ""}, query{name: long}, query{name: nil}, query{name: []string{"x"}}, query{name: 1})
	}
	for _, q := range bad {
		a := q.send(t, c).Want(t, 400).Refused(t, "bad-value")
		for _, value := range q {
			if text, ok := value.(string); ok && len(text) > 200 && strings.Contains(string(a.Body), text) {
				t.Errorf("%.40v is said again: %.100s", q, a.Body)
			}
		}
	}
	for _, q := range []query{{"who": "x"}, {"Session": "x"}} {
		q.send(t, c).Refused(t, "unknown-member")
	}
	for _, text := range []string{"", "{", "{}{}", `{"limit":1,"limit":2}`} {
		c.Do(t, "POST", "/v1/audit/search", appliancetest.JSON(text)).Refused(t, "malformed")
	}
	c.Do(t, "POST", "/v1/audit/search", nil).Refused(t, "media-type")
	c.Do(t, "POST", "/v1/audit/search?limit=1", appliancetest.JSON(`{}`)).Refused(t, "unknown-member")
	if got := count() - before; got != 1 { // the reading of the log that counted
		t.Errorf("%d readings are in the log for what was refused", got-1)
	}
}

// A subject's events are found by reference until erasure, and by id afterwards too.
func TestAuditSearchAfterErasure(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	_, home, people := tenantWithEvents(t)
	c, person := home.Key(t, access.Auditor), people["customer 1"]
	_, before := query{"reference": "customer 1"}.all(t, c, func() {})
	_, same := query{"subject": person}.all(t, c, func() {})
	assert.GreaterOrEqual(t, len(before), 7, "length of before")
	assert.Equal(t, before, same, "same")
	home.Key(t, access.Compliance).Do(t, "DELETE", "/v1/subjects/"+person+"?reason=subject_request", nil).Want(t, 200)
	s := (query{"reference": "customer 1"}).find(t, c)
	assert.Empty(t, s.Events, "Events")
	assert.Zero(t, s.Total, "Total")
	assert.Empty(t, s.Next, "Next")
	_, after := query{"subject": person}.all(t, c, func() {})
	require.Greater(t, len(after), len(before), "length of after")
	assert.Equal(t, before, after[len(after)-len(before):], "after")
	s = (query{"subject": person, "action": "subject.erase.restrict"}).find(t, c)
	require.Len(t, s.Events, 1, "the erasure: Events")
	assert.Equal(t, after[0], s.Events[0].Seq, "the erasure: Events[0].Seq")
	checkAuditProofs(t, home)
}

// A search covers only the caller's log. The cluster's log is for its administrators.
func TestAuditSearchStaysWithin(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n, home, people := tenantWithEvents(t)
	other := n.Tenant(t)
	stranger := other.Key(t, access.Auditor)
	log := readLog(t, home.Key(t, access.Auditor), "tenant")
	e := log[len(log)/2]
	for _, q := range []query{{"session": e.session()}, {"subject": people["customer 1"]}, {"reference": "customer 1"},
		{"actor": home.Admin.ID}, {"object": e.Object.ID}, {"object": home.ID},
		{"actor": n.Home.Admin.ID, "action": "client.create"}} {
		s := q.find(t, stranger)
		assert.Empty(t, s.Events, "%v finds another tenant's: Events", q)
		assert.Zero(t, s.Total, "%v finds another tenant's: Total", q)
		assert.Contains(t, s.Origin, other.ID, "%v finds another tenant's", q)
	}
	for _, role := range access.Roles() {
		c := n.Home.NewKey(t, role)
		a := query{"log": "system"}.send(t, c)
		if role == access.PlatformAdmin {
			a.Want(t, 200)
			continue
		}
		a.Want(t, 403)
		if may := role == access.Auditor || role == access.Compliance; may == (query{}.send(t, c).Status != 200) {
			t.Errorf("the tenant's own log as %s", role)
		}
	}
	admin := n.Home.Admin
	want := 0
	system := readLog(t, admin, "system")
	for _, e := range system {
		if e.Action == "tenant.create" {
			want++
		}
	}
	first, seqs := query{"log": "system", "action": "tenant.create", "limit": 2}.all(t, admin, func() {})
	assert.Len(t, seqs, want, "seqs")
	assert.Equal(t, int64(want), first.Total, "first.Total")
	assert.Contains(t, first.Origin, "/system/")
	s := (query{"log": "system", "object": "ten_x"}).find(t, admin)
	assert.Empty(t, s.Events, "Events")
}
