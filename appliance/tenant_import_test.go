package appliance_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance"
	"gatehouse/appliance/api"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/offline"
	"gatehouse/appliance/ops/keyrotation"
	"gatehouse/cluster"
	"gatehouse/store/audit/bundle"
	"gatehouse/store/audit/trust"
	"gatehouse/store/command"
	"gatehouse/store/tenantfile"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// movingTenant is a tenant that has used every feature, and what its API has shown before its export.
type movingTenant struct {
	id        string
	staff     *appliancetest.Client // has all roles of a tenant
	admin     *appliancetest.Client // the first administrator
	sender    *appliancetest.Client // has sent the sessions, and is no administrator
	ids       map[string]string     // ids, by the names that they have in paths
	responses map[string]string     // responses by path
	bundle    []byte
	relayed   []byte // a bundle of the first cluster's log that the second has made
	cluster   string
}

// fillTenant creates a tenant that first makes a number of audited reads, and then uses every feature.
func fillTenant(t *testing.T, n *appliancetest.Node, reads int) *movingTenant {
	home, p := n.Tenant(t), appliancetest.Evidence(t)
	m := &movingTenant{id: home.ID, ids: map[string]string{"slot": "selfie", "list": "watch"}}
	c := home.NewKey(t, access.Roles()[2:]...)
	m.admin = home.Admin
	m.sender = c
	for range reads {
		c.Do(t, "GET", "/v1/audit/events?limit=1", nil).Want(t, 200)
	}
	m.ids["webhook"] = home.Admin.Do(t, "POST", "/v1/webhooks", appliancetest.JSON(`{"url":"https://localhost/"}`)).Want(t, 201).Text(t, "id")
	version := c.Do(t, "POST", "/v1/lists", appliancetest.ListForm(t, "watch", "w-1,organisation,Utopia Trading")).Want(t, 201).Text(t, "waiting.id")
	c.Do(t, "POST", "/v1/lists/watch/activate", appliancetest.JSON(map[string]string{"version": version})).Want(t, 200)
	c.AwaitRescreening(t, "watch")
	first := c.Do(t, "POST", "/v1/verifications?wait=30s", appliancetest.VerificationFormOf(t, "customer 4711", p.Document, p.Selfie)).Want(t, 200)
	second := c.Do(t, "POST", "/v1/verifications?wait=30s", appliancetest.VerificationFormOf(t, "another name", p.Document, p.Selfie)).Want(t, 200)
	m.ids["session"], m.ids["subject"] = first.Text(t, "id"), first.Text(t, "subject")
	m.ids["case"], m.ids["held"] = second.Text(t, "case"), second.Text(t, "subject")
	m.ids["entry"] = c.Do(t, "POST", "/v1/blocklist", appliancetest.Form(t, appliancetest.Part{Name: "face", Kind: "image/jpeg", Bytes: p.Stranger},
		appliancetest.Part{Name: "reason", Bytes: []byte("forgery")})).Want(t, 201).Text(t, "id")
	for _, r := range appliancetest.Routes() {
		if slices.Contains([]string{"inviteUser", "setProvider", "changeRules", "changeTrust", "setTariff", "setHold", "noteCase", "setRetention",
			"addConnectorSecret"}, r.Operation) {
			path, body, headers := appliancetest.Example(t, r, m.ids)
			by := c
			if slices.Contains(r.Roles, access.TenantAdmin) {
				by = home.Admin
			}
			a := by.Do(t, r.Method, path, body, headers...)
			require.Less(t, a.Status, 300, "%s: Status: %s", r.Operation, a.Body)
		}
	}
	m.ids["filled"] = c.FilledOf(t, "customer 3")
	m.ids["erased"] = c.Do(t, "GET", "/v1/sessions/"+c.Create(t), nil).Want(t, 200).Text(t, "subject")
	c.Do(t, "DELETE", "/v1/subjects/"+m.ids["erased"]+"?reason=subject_request", nil).Want(t, 200)
	m.staff = home.NewKey(t, access.Roles()[1:]...) // last, because acts take two once there is a second administrator
	c = m.staff
	m.responses = m.readAll(t, c)
	m.bundle = c.Do(t, "POST", "/v1/audit/exports", appliancetest.JSON(`{}`)).Want(t, 200).Body
	m.cluster, _, _ = strings.Cut(string(c.Do(t, "GET", "/v1/audit/key", nil).Want(t, 200).Body), "/")
	return m
}

// readAll returns everything that the API shows of the tenant and that does not depend on the node or the time.
func (m *movingTenant) readAll(t *testing.T, c *appliancetest.Client) map[string]string {
	all, logHead := map[string]string{}, regexp.MustCompile(`"audit":\{"origin":"[^"]*","size":\d+\}`)
	for _, path := range strings.Fields(`clients users provider connectors rules settings tariff retention trust holds holds/{held} sessions
		sessions/{session} sessions/{session}/result sessions/{session}/evidence/{slot} sessions/{filled} subjects/{subject} subjects/{erased}
		subjects/{subject}/screening blocklist blocklist/{entry} cases cases/{case} lists lists/{list}/entries/w-1`) {
		at := "/v1/" + path
		for name, id := range m.ids {
			at = strings.Replace(at, "{"+name+"}", id, 1)
		}
		all[path] = logHead.ReplaceAllString(string(c.Do(t, "GET", at, nil, "Purpose: review").Want(t, 200).Body), "")
	}
	return all
}

// exportTenant has two administrators export a tenant, and returns the decrypted file.
func exportTenant(t *testing.T, n *appliancetest.Node, tenant string) *appliancetest.Body {
	identity, recipient, err := tenantfile.GenerateIdentity(false)
	require.NoError(t, err)
	one, other, at := n.Home.NewKey(t, access.PlatformAdmin), n.Home.NewKey(t, access.PlatformAdmin), "/v1/tenants/"+tenant
	one.Do(t, "POST", at+"/requests", appliancetest.JSON(map[string]any{"action": "export", "recipients": []string{recipient}})).Want(t, 200)
	var all api.TenantExports
	one.Do(t, "GET", at+"/exports", nil).Want(t, 200).JSON(t, &all)
	id := all.Exports[len(all.Exports)-1].Id
	other.Do(t, "POST", at+"/approval", appliancetest.JSON(map[string]any{"request": id, "approve": true})).Want(t, 200)
	plain, err := tenantfile.Decrypt(bytes.NewReader(one.Do(t, "GET", at+"/exports/"+id, nil).Want(t, 200).Body), bytes.NewReader(identity))
	require.NoError(t, err)
	b, err := io.ReadAll(plain)
	require.NoError(t, err)
	return &appliancetest.Body{Kind: "application/octet-stream", Bytes: b}
}

// loseImportResponses makes a node lose the answer to the first command of each type that carries an import on, as it does when
// the leader changes.
func loseImportResponses(lost *atomic.Int32) appliancetest.Option {
	return appliancetest.Opened(func(n *appliance.Node) {
		n.WrapCluster(func(raft proposal.Cluster) proposal.Cluster {
			return proposeFunc(func(ctx context.Context, c *command.Command) (*command.Answer, error) {
				a, err := raft.Propose(ctx, c)
				if c.Type == command.Type_IMPORT_ROWS && lost.CompareAndSwap(0, 1) || c.Type == command.Type_FINISH_IMPORT && lost.CompareAndSwap(1, 2) {
					return nil, fmt.Errorf("%w: leadership was lost", cluster.ErrUnavailable)
				}
				return a, err
			})
		})
	})
}

// A tenant moves to a younger cluster of two nodes, loses nothing, works there, and moves on to a third.
func TestTenantMoves(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	source := appliancetest.Start(t)
	m := fillTenant(t, source, 300) // the target will have fewer entries
	file, at := exportTenant(t, source, m.id), "/v1/tenant-imports/"+m.id
	source.Home.Admin.Do(t, "PUT", at, file).Refused(t, "exists")

	var lost atomic.Int32
	target := appliancetest.FoundCluster(t, loseImportResponses(&lost), appliancetest.Config(frequentBackups), appliancetest.Config(func(c *appliance.Config) {
		c.Renewals = keyrotation.Schedule{Every: 50 * time.Millisecond, After: 1, Pause: 1, Drain: 1}
	}))
	first, follower := target.Nodes[0], target.Join(t, "b")
	backup := &backedUpNode{Node: first, internals: first.Appliance(), source: enableBackup(t, first, t.TempDir(), t.TempDir())}
	admin, staff := follower.Home.Admin, first.At(m.staff)

	damaged := &appliancetest.Body{Kind: file.Kind, Bytes: bytes.Replace(file.Bytes, []byte(`"session.create"`), []byte(`"session.submit"`), 1)}
	admin.Do(t, "PUT", at, damaged).Refused(t, "not-an-export")
	admin.Do(t, "PUT", "/v1/tenant-imports/ten_short", appliancetest.EmptyExport(t, "ten_short")).Refused(t, "not-an-export")
	assertImportCount(t, admin, 0)
	admin.CutImport(t, m.id, file)
	assertImportCount(t, admin, 1)
	staff.Do(t, "GET", "/v1/sessions", nil).Want(t, 401)
	rotateAllKeys(t, first)
	var tenants api.Tenants
	admin.Do(t, "GET", "/v1/tenants", nil).Want(t, 200).JSON(t, &tenants)
	admin.Do(t, "PUT", at+"?name="+strings.ReplaceAll(tenants.Tenants[0].Organisation, " ", "+"), file).Refused(t, "exists")
	a := admin.Do(t, "PUT", at+"?name=Moved", file).Want(t, 201)
	assert.Equal(t, m.cluster, a.Text(t, "cluster"), "cluster")
	assert.Equal(t, 4.0, a.Number(t, "sessions"), "sessions")
	assert.EqualValues(t, 2, lost.Load(), "lost")
	assertImportCount(t, admin, 0)
	admin.Do(t, "PUT", at+"?name=Again", file).Refused(t, "exists")
	if left := listFiles(t, filepath.Join(follower.Data, "import")); len(left) > 0 {
		t.Errorf("left: %v", left)
	}
	staff.Do(t, "POST", "/v1/sessions", appliancetest.JSON(appliancetest.Request(""))).Refused(t, "tenant-suspended")
	admin.Do(t, "DELETE", "/v1/tenants/"+m.id+"/suspension", nil).Want(t, 200)

	m.assertUnchanged(t, staff)
	m.assertAuditTrail(t, staff)
	rotateAllKeys(t, first)
	m.assertUnchanged(t, staff)
	m.continueWork(t, staff, first.At(m.sender))

	backup.waitForBackup(t)
	data := filepath.Join(t.TempDir(), "restored")
	restore := offline.RestoreOptions{Source: backup.source, Data: data, Copy: true}
	_, err := offline.Restore(t.Context(), restore, time.Now())
	require.NoError(t, err)
	c, err := offline.Check(t.Context(), data, func(string, int, int) {})
	require.NoError(t, err)
	assert.Empty(t, c.Findings, "Findings")

	m.relayed = staff.Do(t, "POST", "/v1/audit/exports", appliancetest.JSON(map[string]any{"cluster": m.cluster})).Want(t, 200).Body
	third := appliancetest.Start(t)
	third.Home.Admin.Do(t, "PUT", at, exportTenant(t, first, m.id)).Want(t, 201)
	m.assertAuditTrail(t, third.At(m.staff))
}

func assertImportCount(t *testing.T, admin *appliancetest.Client, want int) {
	t.Helper()
	var all api.TenantImports
	if admin.Do(t, "GET", "/v1/tenant-imports", nil).Want(t, 200).JSON(t, &all); len(all.Imports) != want {
		t.Fatalf("%+v, want %d", all, want)
	}
}

// rotateAllKeys replaces every key of a cluster.
func rotateAllKeys(t *testing.T, n *appliancetest.Node) {
	n.Home.Admin.Do(t, "POST", "/v1/keys/rotate", nil).Want(t, 200)
	var last *appliancetest.Response
	testwait.Until(t, func() bool {
		last = n.Home.Admin.Do(t, "GET", "/v1/keys", nil).Want(t, 200)
		return bytes.Count(last.Body, []byte(`"old":`)) == bytes.Count(last.Body, []byte(`"old":0`))
	}, func() string { return string(last.Body) })
}

func (m *movingTenant) assertUnchanged(t *testing.T, c *appliancetest.Client) {
	t.Helper()
	for path, body := range m.readAll(t, c) {
		if body != m.responses[path] {
			t.Errorf("%s was\n%.3000s\nand is\n%.3000s", path, m.responses[path], body)
		}
	}
}

// assertAuditTrail checks that the first cluster's log can be searched and exported, and that a bundle made there verifies
// with this cluster's policy.
func (m *movingTenant) assertAuditTrail(t *testing.T, c *appliancetest.Client) {
	t.Helper()
	query := map[string]string{"cluster": m.cluster, "session": m.ids["session"], "action": "decision.make"}
	a := c.Do(t, "POST", "/v1/audit/search", appliancetest.JSON(query)).Want(t, 200)
	assert.Equal(t, 1.0, a.Number(t, "total"), "total: %s", a.Body)
	c.Do(t, "GET", "/v1/audit/events?cluster=clu_none", nil).Refused(t, "bad-value")
	if first := c.Leaves(t, "tenant")[0]; first.Action != "tenant.import" {
		t.Errorf("the log begins with %+v", first)
	}
	policy, err := trust.ParsePolicy(c.Do(t, "GET", "/v1/audit/trust", nil).Want(t, 200).Body)
	require.NoError(t, err)
	export := func(v any) []byte {
		return c.Do(t, "POST", "/v1/audit/exports", appliancetest.JSON(v)).Want(t, 200).Body
	}
	for name, b := range map[string][]byte{"old": m.bundle, "imported": export(map[string]any{"cluster": m.cluster}),
		"part": export(map[string]any{"cluster": m.cluster, "from": 3, "to": 9}), "new": export(`{}`), "relayed": m.relayed} {
		if b == nil {
			continue
		}
		v, err := bundle.Verify(t.Context(), bytes.NewReader(b), bundle.Options{Policy: policy, Now: time.Now(), FirstUse: true})
		if err != nil || !v.Good {
			text, _ := json.Marshal(v)
			t.Errorf("the %s bundle: %s, %v", name, text, err)
		}
	}
}

// continueWork does the tenant's work in its new cluster.
func (m *movingTenant) continueWork(t *testing.T, c, colleague *appliancetest.Client) {
	c.Do(t, "POST", "/v1/sessions/"+m.ids["filled"]+"/submit?wait=30s", nil).Want(t, 200)
	state, rules := waitForOutcome(t, c, m.ids["filled"])
	assert.Equal(t, "review", state, "a known face under a new name: state")
	assert.Contains(t, rules, "face.unique.failed", "a known face under a new name")
	again := c.Do(t, "POST", "/v1/sessions", appliancetest.JSON(appliancetest.Request("customer 4711"))).Want(t, 201)
	if again.Text(t, "subject") != m.ids["subject"] {
		t.Errorf("the customer is somebody new: %s", again.Body)
	}
	report := c.Do(t, "GET", "/v1/sessions/"+m.ids["session"]+"/report?format=json", nil, "Purpose: review").Want(t, 200)
	if !bytes.Contains(report.Body, []byte(m.cluster+"/"+m.id)) {
		t.Errorf("the report lacks the events before the import: %.2000s", report.Body)
	}
	c.Do(t, "POST", "/v1/cases/"+m.ids["case"]+"/claim", nil).Want(t, 200)
	c.Do(t, "POST", "/v1/cases/"+m.ids["case"]+"/decision", appliancetest.JSON(`{"outcome":"approved","reason":"same_person"}`)).Want(t, 200)
	c.Do(t, "DELETE", "/v1/subjects/"+m.ids["held"]+"?reason=subject_request", nil).Refused(t, "on-hold")
	colleague.Approve(t, c.Do(t, "DELETE", "/v1/holds/"+m.ids["held"], nil))
	colleague.Approve(t, c.Do(t, "DELETE", "/v1/subjects/"+m.ids["subject"]+"?reason=subject_request", nil))
	c.Do(t, "GET", "/v1/sessions/"+m.ids["session"]+"/evidence/selfie", nil, "Purpose: review").Refused(t, "subject-erased")
	for _, subject := range []string{m.ids["subject"], m.ids["erased"]} {
		var last *appliancetest.Response
		testwait.Until(t, func() bool {
			c.Do(t, "POST", "/v1/audit/exports", appliancetest.JSON(`{"to":1}`)).Want(t, 200) // proposes a TICK
			last = c.Do(t, "GET", "/v1/subjects/"+subject+"/certificate", nil).Want(t, 200)
			return last.Text(t, "keys_destroyed_at") != ""
		}, func() string { return string(last.Body) })
	}
}

func TestTenantThatARestoreHasEmptiedStaysSuspended(t *testing.T) {
	testtier.Sequential(t)
	t.Parallel()
	n, tenant := startWithBackup(t, appliancetest.Port()), appliancetest.UnfinishedImport
	n.Home.Admin.Do(t, "POST", "/v1/backup/run", nil).Want(t, 200)
	n.waitForBackup(t)
	before := time.Now()
	n.Home.Admin.Do(t, "PUT", "/v1/tenant-imports/"+tenant, appliancetest.EmptyExport(t, tenant)).Want(t, 201)
	n.waitForBackup(t)
	n.Restart(t, func() {
		err := errors.Join(os.RemoveAll(n.Data), os.Remove(n.Data+".seal"))
		if err == nil {
			_, err = offline.Restore(t.Context(), offline.RestoreOptions{Source: n.source, Data: n.Data, Until: before, ClusterIsGone: true}, time.Now())
		}
		require.NoError(t, err)
	})
	a := n.Home.Admin.Do(t, "DELETE", "/v1/tenants/"+tenant+"/suspension", nil).Want(t, 409)
	assert.Contains(t, string(a.Body), "unscreened")
}

func TestBlocklistPictureGoesWhereItsEntryGoes(t *testing.T) {
	testtier.Sequential(t)
	t.Parallel()
	source, picture := startWithBackup(t), appliancetest.Evidence(t).Stranger
	home := source.Tenant(t)
	office := home.NewKey(t, access.Compliance)
	entry := office.Do(t, "POST", "/v1/blocklist", appliancetest.Form(t, appliancetest.Part{Name: "face", Kind: "image/jpeg", Bytes: picture},
		appliancetest.Part{Name: "reason", Bytes: []byte("forgery")})).Want(t, 201).Text(t, "id")
	source.waitForBackup(t)
	export, target := exportTenant(t, source.Node, home.ID), appliancetest.Start(t)
	target.Home.Admin.Do(t, "PUT", "/v1/tenant-imports/"+home.ID, export).Want(t, 201)
	for _, dir := range []string{filepath.Join(source.Data, "blobs"), filepath.Join(source.source.Target, "pictures"), filepath.Join(target.Data, "blobs")} {
		all := listFiles(t, dir)
		if len(all) != 1 {
			t.Fatalf("%s has %v", dir, all)
		}
		b, err := os.ReadFile(all[0])
		require.NoError(t, err, "%s is not the encrypted picture", all[0])
		require.GreaterOrEqual(t, len(b), len(picture), "%s is not the encrypted picture: length of ReadFile", all[0])
		assert.NotContains(t, string(b), string(picture[1000:1064]), "%s is not the encrypted picture", all[0])
	}
	office.Do(t, "DELETE", "/v1/blocklist/"+entry+"?reason=error", nil).Want(t, 200)
	if left := listFiles(t, filepath.Join(source.Data, "blobs")); len(left) > 0 {
		t.Errorf("left: %v", left)
	}
}
