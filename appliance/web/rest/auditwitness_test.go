package rest_test

import (
	"crypto/rand"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/mod/sumdb/note"
	"golang.org/x/mod/sumdb/tlog"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/audit/bundle"
	"gatehouse/store/audit/trust"
	"gatehouse/store/testtier"
)

func cosign(t *testing.T, c *appliancetest.Client, w *trust.Witness, checkpoint string) *appliancetest.Response {
	t.Helper()
	return c.Do(t, "POST", "/v1/audit/cosignatures", appliancetest.JSON(map[string]string{"witness": w.Vkey(), "checkpoint": checkpoint}))
}

// cosignedBy cosigns a checkpoint with a witness.
func cosignedBy(t *testing.T, w *trust.Witness, checkpoint string) string {
	t.Helper()
	b, err := w.Cosign([]byte(checkpoint), time.Now())
	require.NoError(t, err)
	return string(b)
}

// newWitnessAuditor returns an auditor whose policy requires a witness.
func newWitnessAuditor(t *testing.T, c *appliancetest.Client, w *trust.Witness) *auditor {
	t.Helper()
	text := strings.Replace(string(c.Do(t, "GET", "/v1/audit/trust", nil).Want(t, 200).Body), "quorum none", "witness one "+w.Vkey()+"\nquorum one", 1)
	p, err := trust.ParsePolicy([]byte(text))
	require.NoError(t, err, "%s", text)
	return &auditor{policy: p, memory: new(trust.AuditorState)}
}

// A witness's cosignature appears in later exports of the same bundle, and counts towards a policy's quorum.
func TestCosignedBundle(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	n, home, _ := tenantWithEvents(t)
	c, w := home.Key(t, access.Auditor), appliancetest.Witness(t)
	b := part{}.export(t, c)
	v := newAuditor(t, c).accepts(t, b, bundle.Options{})
	same := part{"to": v.To}
	newWitnessAuditor(t, c, w).refuses(t, b, bundle.CodeQuorum, bundle.Options{})
	ends := bundleFiles(t, b)
	end, system := cosignedBy(t, w, ends["checkpoint-end"]), cosignedBy(t, w, ends["system/checkpoint-end"])
	a := cosign(t, c, w, end).Want(t, 201)
	assert.Equal(t, v.Origin, a.Text(t, "origin"), "origin")
	assert.Contains(t, string(a.Body), fmt.Sprintf(`"size":%d`, v.To))
	assert.Equal(t, w.Vkey(), a.Text(t, "witness"), "witness")
	assert.NotEmpty(t, a.Text(t, "signed_at"), "signed_at")
	cosign(t, c, w, end).Want(t, 409).Refused(t, "exists")
	cosign(t, c, w, cosignedBy(t, w, ends["checkpoint-end"])).Want(t, 409) // at another time
	newWitnessAuditor(t, c, w).refuses(t, same.export(t, c), bundle.CodeQuorum, bundle.Options{})
	cosign(t, c, w, system).Want(t, 403).Refused(t, "forbidden")
	cosign(t, n.Home.Admin, w, system).Want(t, 201)
	second := appliancetest.Witness(t) // a bundle includes all cosignatures
	cosign(t, c, second, cosignedBy(t, second, ends["checkpoint-end"])).Want(t, 201)
	n.Restart(t, nil)
	again := same.export(t, c)
	strict := newWitnessAuditor(t, c, w)
	u := strict.accepts(t, again, bundle.Options{})
	require.Len(t, u.End.Cosigned, 1, "End.Cosigned")
	assert.Equal(t, "one", u.End.Cosigned[0].Name, "End.Cosigned[0].Name")
	assert.Len(t, u.SystemEnd.Cosigned, 1, "SystemEnd.Cosigned")
	line := cosignatureLine(t, w, end)
	m := bundleFiles(t, again)
	assert.Contains(t, m["checkpoint-end"], line)
	assert.Equal(t, 3, strings.Count(m["checkpoint-end"], "\n— "), "count of \\n— ")
	assert.True(t, strings.HasPrefix(m["checkpoint-end"], ends["checkpoint-end"]), "start of bundleFiles[checkpoint-end]: %s", m["checkpoint-end"])
	// The next one begins there, under the same signatures.
	m = bundleFiles(t, part{"from": v.To}.export(t, c))
	assert.Contains(t, m["checkpoint-start"], line)
	assert.NotContains(t, m["checkpoint-end"], line)
	kept := 0
	for _, l := range home.Leaves(t) {
		if l.Action == "audit.cosign" {
			kept++
			assert.Equal(t, home.ID, l.Object["id"], "Object[id]")
			assert.Equal(t, fmt.Sprint(v.To), l.Data["size"], "Data[size]")
			assert.Equal(t, v.Origin, l.Data["origin"], "Data[origin]")
			assert.Equal(t, v.Root.String(), l.Data["root"], "Data[root]")
			if l.Data["witness"] == w.Vkey() {
				assert.Equal(t, line, l.Data["cosignature"], "Data[cosignature]: %+v", l)
			}
		}
	}
	if kept != 2 {
		t.Errorf("%d cosignatures are in the log", kept)
	}
}

func cosignatureLine(t *testing.T, w *trust.Witness, checkpoint string) string {
	t.Helper()
	line, err := trust.FindSignatureLine(w.Vkey(), []byte(checkpoint))
	require.NoError(t, err)
	return line
}

// forgedCheckpoint returns a checkpoint signed by an unknown key.
func forgedCheckpoint(t *testing.T, origin string, size int64, root tlog.Hash) string {
	t.Helper()
	skey, _, err := note.GenerateKey(rand.Reader, origin)
	require.NoError(t, err)
	signer, err := note.NewSigner(skey)
	require.NoError(t, err)
	b, err := note.Sign(&note.Note{Text: fmt.Sprintf("%s\n%d\n%s\n", origin, size, root)}, signer)
	require.NoError(t, err)
	return string(b)
}

func TestCosignRefuses(t *testing.T) {
	t.Parallel()
	n, home := newTenant(t)
	op, c, w := home.Key(t, access.Operator), home.Key(t, access.Auditor), appliancetest.Witness(t)
	op.Create(t)
	cp, _ := fetchCheckpoint(t, c, "tenant")
	good := c.Cosigned(t, w, "tenant")
	other := appliancetest.Witness(t)
	theirs := n.Tenant(t)
	theirs.Key(t, access.Operator).Create(t)
	foreign := theirs.Key(t, access.Auditor).Cosigned(t, w, "tenant")
	another := cp.Root
	another[0] ^= 1
	key := strings.TrimSpace(string(c.Do(t, "GET", "/v1/audit/key", nil).Want(t, 200).Body))
	for name, q := range map[string]map[string]string{
		"another's key":     {"witness": other.Vkey(), "checkpoint": good},
		"the log's own key": {"witness": key, "checkpoint": good},
		"no key":            {"witness": "x", "checkpoint": good},
		"no cosignature":    {"witness": w.Vkey(), "checkpoint": string(c.Do(t, "GET", "/v1/audit/checkpoint", nil).Want(t, 200).Body)},
		"a broken cosignature": {"witness": w.Vkey(),
			"checkpoint": strings.Replace(good, cosignatureLine(t, w, good),
				cosignatureLine(t, w, cosignedBy(t, w, forgedCheckpoint(t, cp.Origin, cp.Size, another))), 1)},
		"not a checkpoint":    {"witness": w.Vkey(), "checkpoint": "x"},
		"another tenant's":    {"witness": w.Vkey(), "checkpoint": foreign},
		"another root":        {"witness": w.Vkey(), "checkpoint": cosignedBy(t, w, forgedCheckpoint(t, cp.Origin, cp.Size, another))},
		"larger than the log": {"witness": w.Vkey(), "checkpoint": cosignedBy(t, w, forgedCheckpoint(t, cp.Origin, cp.Size+1000, cp.Root))},
		"another epoch": {"witness": w.Vkey(),
			"checkpoint": cosignedBy(t, w, forgedCheckpoint(t, strings.TrimSuffix(cp.Origin, "1")+"2", cp.Size, cp.Root))},
		"another cluster": {"witness": w.Vkey(), "checkpoint": cosignedBy(t, w, forgedCheckpoint(t, "clu_x/"+home.ID+"/e1", cp.Size, cp.Root))},
		"an empty log":    {"witness": w.Vkey(), "checkpoint": forgedCheckpoint(t, cp.Origin, 0, tlog.Hash{})},
		"empty":           {"witness": "", "checkpoint": ""},
	} {
		a := c.Do(t, "POST", "/v1/audit/cosignatures", appliancetest.JSON(q))
		assert.Equal(t, 400, a.Status, "%s: Status: %s", name, a.Body)
		assert.Equal(t, "bad-value", a.Problem(t), "%s: Problem", name)
	}
	counts := appliancetest.Counts(home.Leaves(t))
	assert.Zero(t, counts["audit.cosign"], "counts[audit.cosign]")
	// A checkpoint of what the log was is good; the log's signature is not needed,
	// as the node has the log.
	op.Create(t)
	cosign(t, c, w, cosignedBy(t, w, forgedCheckpoint(t, cp.Origin, cp.Size, cp.Root))).Want(t, 201)
	cosign(t, theirs.Key(t, access.Auditor), w, foreign).Want(t, 201)
}

// While two keys overlap, pinning either one verifies. Afterwards only the new one does.
func TestRotation(t *testing.T) {
	t.Parallel()
	n := appliancetest.Start(t)
	admin, home := n.Home.Admin, n.Home
	c := home.Key(t, access.Auditor)
	home.Key(t, access.Operator).Create(t)
	keys := func(a *appliancetest.Response) (states string, created []time.Time) {
		t.Helper()
		var got struct {
			Keys []struct {
				Key, State string
				Created    time.Time `json:"created_at"`
			}
		}
		a.Want(t, 200).JSON(t, &got)
		for _, k := range got.Keys {
			states, created = states+k.State+" ", append(created, k.Created)
			_, err := note.NewVerifier(k.Key)
			assert.NoError(t, err, k.Key)
		}
		return states, created
	}
	signatures := func() int {
		return strings.Count(string(c.Do(t, "GET", "/v1/audit/checkpoint", nil).Want(t, 200).Body), "\n— ")
	}
	policy := func() string { return string(c.Do(t, "GET", "/v1/audit/trust", nil).Want(t, 200).Body) }
	pinned := func() int { return strings.Count(policy(), "log ") }
	ended := func() int { return strings.Count(policy(), "valid ") }
	rotate := func() *appliancetest.Response { return admin.Do(t, "POST", "/v1/audit/keys/rotate", nil) }
	retire := func(how string) *appliancetest.Response {
		return admin.Do(t, "POST", "/v1/audit/keys/retire"+how, nil)
	}
	retire("").Want(t, 404).Refused(t, "not-found")
	retire("?early=true").Want(t, 404)
	oldest := newAuditor(t, c)
	v := oldest.accepts(t, part{}.export(t, c), bundle.Options{})
	assert.Equal(t, 1, signatures(), "one key: signatures")
	assert.Equal(t, 2, pinned(), "one key: pinned")
	assert.Zero(t, ended(), "one key: ended")

	before, _ := fetchCheckpoint(t, c, "tenant")
	states, created := keys(rotate())
	assert.Equal(t, "active overlap ", states, "states")
	assert.False(t, created[0].Before(created[1]), "created[0].Before: %v", created)
	rotate().Want(t, 409).Refused(t, "busy")
	check := func() {
		t.Helper()
		assert.Equal(t, 2, signatures(), "two keys: signatures")
		assert.Equal(t, 4, pinned(), "two keys: pinned")
		assert.Zero(t, ended(), "two keys: ended")
		checkLogExtends(t, c, "tenant", before)
	}
	check()
	n.Restart(t, nil)
	check()
	both := newAuditor(t, c)
	b := part{"from": v.To}.export(t, c)
	v = oldest.accepts(t, b, bundle.Options{}) // pinning the old key still works
	both.accepts(t, b, bundle.Options{FirstUse: true})

	retire("").Want(t, 409).Refused(t, "busy")
	retire("?early=false").Want(t, 409)
	n.Clock.Advance(30*24*time.Hour - time.Minute)
	retire("").Want(t, 409)
	n.Clock.Advance(2 * time.Minute)
	states, _ = keys(retire(""))
	assert.Equal(t, "active ", states, "states")
	retire("").Want(t, 404)
	n.Restart(t, nil)
	assert.Equal(t, 1, signatures(), "one key again, the other until it ended: signatures")
	assert.Equal(t, 4, pinned(), "one key again, the other until it ended: pinned")
	assert.Equal(t, 2, ended(), "one key again, the other until it ended: ended")
	b = part{"from": v.To}.export(t, c)
	later := bundle.Options{Now: time.Now().Add(31 * 24 * time.Hour)}
	oldest.refuses(t, b, bundle.CodeUnknownKey, later)
	both.accepts(t, b, later)
	newAuditor(t, c).accepts(t, part{}.export(t, c), later) // signed anew from the beginning
	keys(rotate())
	states, _ = keys(retire("?early=true"))
	assert.Equal(t, "active ", states, "states")
	both.refuses(t, part{"to": 1}.export(t, c), bundle.CodeUnknownKey, bundle.Options{FirstUse: true})

	story := ""
	for _, l := range admin.Leaves(t, "system") {
		switch l.Action {
		case "log.key.rotate":
			story += fmt.Sprint(l.Data["phase"], " ")
			assert.Equal(t, admin.ID, l.Actor["id"], "Actor[id]")
			assert.Equal(t, "POST /v1/audit/keys/rotate", l.Req.Route, "Req.Route")
			assert.NotEqual(t, "", l.Data["key"], "Data[key]")
			if l.Data["phase"] == "done" {
				assert.NotEqual(t, l.Data["key"], l.Data["earlier_key"], "Data[earlier_key]")
				assert.NotEqual(t, "", l.Data["earlier_key"], "Data[earlier_key]")
			}
		case "key.destroy":
			story += fmt.Sprint("destroyed early=", l.Data["early"], " ")
		}
	}
	if story != "begin done destroyed early=false begin done destroyed early=true " {
		t.Errorf("the log says: %s", story)
	}
}
