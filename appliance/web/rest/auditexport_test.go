package rest_test

import (
	"archive/tar"
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/audit"
	"gatehouse/store/audit/bundle"
	"gatehouse/store/audit/trust"
	"gatehouse/store/testtier"
)

// part is an export request for a range of a log.
type part map[string]any

func (p part) send(t *testing.T, c *appliancetest.Client, headers ...string) *appliancetest.Response {
	t.Helper()
	return c.Do(t, "POST", "/v1/audit/exports", appliancetest.JSON(p), headers...)
}

func (p part) export(t *testing.T, c *appliancetest.Client, headers ...string) []byte {
	t.Helper()
	a := p.send(t, c, headers...).Want(t, 200)
	if a.Header.Get("Content-Length") != fmt.Sprint(len(a.Body)) {
		t.Errorf("%d bytes, Content-Length %s", len(a.Body), a.Header.Get("Content-Length"))
	}
	return a.Body
}

// auditor holds an auditor's trusted keys and verification history.
type auditor struct {
	policy *trust.Policy
	memory *trust.AuditorState
	secret *bundle.Secret
	opened map[string][]string // values by field
}

// newAuditor returns an auditor that trusts the keys that the node reports.
func newAuditor(t *testing.T, c *appliancetest.Client) *auditor {
	t.Helper()
	p, err := trust.ParsePolicy(c.Do(t, "GET", "/v1/audit/trust", nil).Want(t, 200).Body)
	require.NoError(t, err)
	return &auditor{policy: p, memory: new(trust.AuditorState)}
}

func (a *auditor) judge(t *testing.T, b []byte, o bundle.Options) *bundle.Verdict {
	t.Helper()
	o.Policy, o.State, o.Secret = a.policy, a.memory, a.secret
	if o.Now.IsZero() {
		o.Now = time.Now()
	}
	a.opened = map[string][]string{}
	o.Opened = func(_ int64, one audit.Opening) { a.opened[one.Field] = append(a.opened[one.Field], one.Value) }
	v, err := bundle.Verify(t.Context(), bytes.NewReader(b), o)
	require.NoError(t, err)
	return v
}

// accepts verifies a bundle and records it.
func (a *auditor) accepts(t *testing.T, b []byte, o bundle.Options) *bundle.Verdict {
	t.Helper()
	v := a.judge(t, b, o)
	require.True(t, v.Good, "Good: %+v", v.Finding)
	require.NoError(t, v.UpdateState(a.memory, time.Now()))
	return v
}

func (a *auditor) refuses(t *testing.T, b []byte, code int, o bundle.Options) {
	t.Helper()
	v := a.judge(t, b, o)
	assert.False(t, v.Good, "code %d, want %d: Good: %+v", v.Code, code, v.Finding)
	assert.Equal(t, code, v.Code, "code %d, want %d: Code", v.Code, code)
}

// bundleFiles returns a bundle's files by name.
func bundleFiles(t *testing.T, b []byte) map[string]string {
	t.Helper()
	all := map[string]string{}
	for r := tar.NewReader(bytes.NewReader(b)); ; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			return all
		}
		require.NoError(t, err)
		content, err := io.ReadAll(r)
		require.NoError(t, err)
		all[h.Name] = string(content)
	}
}

// bundleLeaves returns a bundle's leaves, one per line.
func bundleLeaves(t *testing.T, b []byte) (all string) {
	t.Helper()
	for name, content := range bundleFiles(t, b) {
		if strings.HasPrefix(name, "entries/") { // the logs of these tests have one segment
			all += content
		}
	}
	return all
}

// Successive exports contain every event once, in order, and each is consistent with the previous one.
func TestExport(t *testing.T) {
	t.Parallel()
	n, home, _ := tenantWithEvents(t)
	c := home.Key(t, access.Auditor)
	a := newAuditor(t, c)
	whole := part{}.export(t, c)
	v := a.accepts(t, whole, bundle.Options{})
	assert.Zero(t, v.From, "From")
	assert.GreaterOrEqual(t, v.To, int64(100), "To")
	assert.Equal(t, v.To, v.Leaves, "Leaves")
	assert.Equal(t, home.ID, v.Tenant, "Tenant")
	require.NotNil(t, v.End, "End")
	assert.NotNil(t, v.SystemEnd, "SystemEnd")
	cp, _ := fetchCheckpoint(t, c, "tenant")
	assert.Equal(t, cp.Origin, v.Origin, "Origin")
	assert.LessOrEqual(t, v.To, cp.Size, "To")
	home.Key(t, access.Operator).Create(t)
	n.Restart(t, nil)
	second := part{"from": v.To}.export(t, c, "X-Request-Id: second")
	a.refuses(t, whole, bundle.CodeStart, bundle.Options{})
	w := a.accepts(t, second, bundle.Options{})
	assert.Equal(t, v.To, w.From, "From")
	assert.Equal(t, w.To-w.From, w.Leaves, "Leaves")
	both := bundleLeaves(t, whole) + bundleLeaves(t, second)
	lines := strings.Split(strings.TrimSuffix(both, "\n"), "\n")
	for seq, line := range lines {
		l, err := audit.DecodeLeaf([]byte(line))
		require.NoError(t, err, "event %d", seq)
		require.Equal(t, int64(seq), l.Seq, "event %d: Seq", seq)
	}
	assert.Equal(t, w.To, int64(len(lines)), "the parts are not the whole: length of lines")
	assert.Equal(t, both, bundleLeaves(t, part{"to": w.To}.export(t, c)), "the parts are not the whole: bundleLeaves")
	newAuditor(t, c).refuses(t, second, bundle.CodeStart, bundle.Options{}) // this auditor has not seen the start
	newAuditor(t, c).accepts(t, second, bundle.Options{FirstUse: true})
	other := n.Tenant(t)
	newAuditor(t, other.Key(t, access.Auditor)).refuses(t, whole, bundle.CodeUnknownKey, bundle.Options{})
	left := 0
	for _, l := range home.Leaves(t) {
		if l.Req.RequestID == "second" {
			left++
			assert.Equal(t, "audit.export", l.Action, "Action")
			assert.Equal(t, home.ID, l.Object["id"], "Object[id]")
			assert.Equal(t, c.ID, l.Actor["id"], "Actor[id]")
			assert.Equal(t, fmt.Sprint(w.From), l.Data["from"], "Data[from]")
			assert.Equal(t, fmt.Sprint(w.To), l.Data["to"], "Data[to]")
			assert.Equal(t, "false", l.Data["disclosures"], "Data[disclosures]")
		}
	}
	if left != 1 {
		t.Errorf("the export is %d times in the log", left)
	}
}

func TestExportOfTheSystemLog(t *testing.T) {
	t.Parallel()
	n, home := newTenant(t)
	admin := n.Home.Admin
	a := newAuditor(t, admin)
	v := a.accepts(t, part{"log": "system"}.export(t, admin), bundle.Options{})
	assert.Equal(t, audit.System, v.Tenant, "Tenant")
	assert.Equal(t, v.To, v.Leaves, "Leaves")
	assert.Nil(t, v.SystemEnd, "SystemEnd")
	nonce := rand.Text()
	w := a.accepts(t, part{"log": "system", "from": v.To, "nonce": nonce}.export(t, admin), bundle.Options{Nonce: nonce})
	assert.Equal(t, v.To, w.From, "From")
	assert.NotZero(t, w.Leaves, "Leaves")
	part{"log": "system"}.send(t, home.Key(t, access.Auditor, access.Compliance)).Want(t, 403).Refused(t, "forbidden")
}

// A range by time has the events whose time lies in it.
func TestExportByTime(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	_, home, _ := tenantWithEvents(t)
	c := home.Key(t, access.Auditor)
	log := readLog(t, c, "tenant")
	before := func(at time.Time) (n int64) {
		for n < int64(len(log)) && log[n].At.Before(at) {
			n++
		}
		return n
	}
	for _, r := range []struct{ after, before time.Time }{
		{log[3].At, log[len(log)-5].At}, {log[10].At.Add(1), log[20].At.Add(1)}, {log[0].At.Add(-time.Hour), log[7].At},
		{time.Time{}, log[30].At}, {log[30].At, log[30].At.Add(1)},
	} {
		p := part{"before": r.before}
		want := [2]int64{0, before(r.before)}
		if !r.after.IsZero() {
			p["after"], want[0] = r.after, before(r.after)
		}
		v := newAuditor(t, c).accepts(t, p.export(t, c), bundle.Options{FirstUse: true})
		assert.Equal(t, want[0], v.From, "%v: From", p)
		assert.Equal(t, want[1], v.To, "%v: To", p)
	}
	v := newAuditor(t, c).accepts(t, part{"after": log[30].At}.export(t, c), bundle.Options{FirstUse: true})
	assert.Equal(t, before(log[30].At), v.From, "until now: From")
	assert.GreaterOrEqual(t, v.To, int64(len(log)), "until now: To")
}

func TestExportRefuses(t *testing.T) {
	t.Parallel()
	_, home := newTenant(t)
	c := home.Key(t, access.Auditor)
	home.Key(t, access.Operator).Create(t)
	log := readLog(t, c, "tenant")
	size := int64(len(log))
	for _, p := range []part{
		{"from": -1}, {"to": -1}, {"from": audit.MaxSize + 1}, {"from": 3, "to": 2}, {"to": size + 1000}, {"from": size + 1000}, {"from": "1"}, {"from": 1.5},
		{"from": 1, "after": log[0].At}, {"to": 2, "before": log[1].At}, {"after": "x"}, {"before": "2262-01-01T00:00:00Z"}, {"log": "other"}, {"from": nil},
		{"nonce": ""}, {"nonce": "short"}, {"nonce": strings.Repeat("x", 129)}, {"nonce": "with a space"}, {"nonce": "ünicode-8"},
		{"nonce": "at@example.org"}, {"nonce": "nonce-1\n2"},
		{"nonce": "not-there", "to": 2}, {"nonce": "not-there", "before": log[1].At},
		{"recipient": ""}, {"recipient": "x"}, {"recipient": "gatehouse-hpke-public-1:AAAA"}, {"recipient": strings.Repeat("x", 5000)},
	} {
		p.send(t, c).Want(t, 400).Refused(t, "bad-value")
	}
	for _, p := range []part{{"to": 0}, {"before": log[0].At}, {"before": "1999-01-01T00:00:00Z"}} {
		p.send(t, c).Want(t, 404).Refused(t, "not-found")
	}
	part{"size": 1}.send(t, c).Refused(t, "unknown-member")
	c.Do(t, "POST", "/v1/audit/exports", nil).Refused(t, "media-type")
	counts := appliancetest.Counts(home.Leaves(t))
	assert.Zero(t, counts["audit.export"], "%v is in the log for what was refused: counts[audit.export]", counts)
	assert.Zero(t, counts["audit.challenge"], "%v is in the log for what was refused: counts[audit.challenge]", counts)
}

// A nonce is logged once, and a bundle without it is stale.
func TestExportAnswersANonce(t *testing.T) {
	t.Parallel()
	n, home := newTenant(t)
	c := home.Key(t, access.Auditor)
	home.Key(t, access.Operator).Create(t)
	nonce := "A9.z_+/=:-" + rand.Text()
	earlier := part{}.export(t, c)
	b := part{"nonce": nonce}.export(t, c)
	v := newAuditor(t, c).accepts(t, b, bundle.Options{Nonce: nonce})
	assert.Equal(t, nonce, v.Nonce, "Nonce")
	newAuditor(t, c).refuses(t, b, bundle.CodeStale, bundle.Options{Nonce: nonce + "x"})
	newAuditor(t, c).refuses(t, earlier, bundle.CodeStale, bundle.Options{Nonce: nonce})
	again := part{"nonce": nonce}.export(t, c)
	newAuditor(t, c).accepts(t, again, bundle.Options{Nonce: nonce})
	seq := int64(-1)
	for _, l := range home.Leaves(t) {
		if l.Action == "audit.challenge" && l.Data["nonce"] == nonce {
			if seq >= 0 {
				t.Error("the nonce is twice in the log")
			}
			seq = l.Seq
		}
	}
	newAuditor(t, c).accepts(t, part{"nonce": nonce, "from": seq, "to": seq + 1}.export(t, c), bundle.Options{Nonce: nonce, FirstUse: true})
	for _, p := range []part{{"nonce": nonce, "to": seq}, {"nonce": nonce, "from": seq + 1}} {
		p.send(t, c).Want(t, 400).Refused(t, "bad-value")
	}
	// Another tenant's nonce is not this one's.
	other := n.Tenant(t)
	newAuditor(t, other.Key(t, access.Auditor)).accepts(t, part{"nonce": nonce}.export(t, other.Key(t, access.Auditor)), bundle.Options{Nonce: nonce})
}

// Exports of the same range are byte-identical, except for the time in the signature.
func TestExportIsDeterministic(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n, home, _ := tenantWithEvents(t)
	c := home.Key(t, access.Auditor)
	first := part{}.export(t, c)
	to := newAuditor(t, c).accepts(t, first, bundle.Options{}).To
	for _, p := range []part{{"to": to}, {"from": 5, "to": to - 5}} {
		first := bundleFiles(t, p.export(t, c))
		for range 3 {
			home.Key(t, access.Operator).Create(t)
			part{}.export(t, c) // a later anchor
		}
		n.Restart(t, nil)
		again := bundleFiles(t, p.export(t, c))
		assert.Len(t, first, len(again), "first")
		assert.GreaterOrEqual(t, len(first), 6, "length of first")
		for name, content := range first {
			if name != "bundle.sig" && again[name] != content {
				t.Errorf("%v: %s differs", p, name)
			}
		}
	}
}

// Concurrent exports are limited, and each that succeeds is valid.
func TestExportsAtOnce(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	_, home, _ := tenantWithEvents(t)
	c := home.Key(t, access.Auditor)
	const many = 12
	answers := make([]*appliancetest.Response, many)
	var wait sync.WaitGroup
	for i := range many {
		r := c.Request(t, "POST", "/v1/audit/exports", appliancetest.JSON(`{}`))
		wait.Go(func() {
			var err error
			if answers[i], err = c.Send(r); err != nil {
				t.Error(err)
				answers[i] = &appliancetest.Response{}
			}
		})
	}
	wait.Wait()
	made := 0
	for _, a := range answers {
		if a.Status == 200 {
			made++
			newAuditor(t, c).accepts(t, a.Body, bundle.Options{})
			continue
		}
		a.Want(t, 409).Refused(t, "busy")
	}
	got := appliancetest.Counts(home.Leaves(t))["audit.export"]
	assert.NotZero(t, made, "made")
	assert.Equal(t, made, got, "Counts[audit.export]")
	part{}.export(t, c) // the slots are free again
}
