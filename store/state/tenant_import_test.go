package state_test

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/mod/sumdb/note"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"gatehouse/store/audit/segment"
	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/state/eventlog"
	"gatehouse/store/state/restore"
	"gatehouse/store/state/transfer"
	"gatehouse/store/testtier"
)

// source has an approved customer, a case and a submitted session in ten_a, which also administers its cluster. Its
// entries are beyond those of any target.
func source(t testing.TB) *world {
	w := foundedAt(t, command.Version)
	w.ok(w.tick(w.now + 1))
	w.log = append(w.log, make([]state.Entry, 5000)...)
	for i, outcome := range []string{state.Approved, state.InReview, ""} {
		id := fmt.Sprint("ses_", i+1)
		w.collected(id)
		if w.ok(w.submit(id)); outcome != "" {
			w.ok(w.complete(id, 1, outcome))
		}
	}
	return w
}

// target has the cluster clu_b with the tenant ten_b.
func target(t testing.TB) *world {
	w := empty(t)
	w.s.DisableSync()
	w.ok(w.command(command.Type_FOUND, "", &command.Found{Cluster: "clu_b", Node: "nod_a", SetupCode: hash("code"), Version: command.Version}))
	w.ok(w.command(command.Type_SETUP, "", &command.Setup{SetupCode: hash("code"), Tenant: tenant("ten_b"), Admin: admin("ten_b", "cli_platform")}))
	w.ok(w.tick(w.now + 1))
	return w
}

// importRows begins or continues an import, and returns the first refusal.
func (w *world) importRows(g *transfer.Staging) (refusal string) {
	w.ok(w.beginImport("file"))
	_ = g.Commands(w.unfinished(), func(p *command.ImportRows) error {
		if refusal = w.do(w.command(command.Type_IMPORT_ROWS, "", p)).Refusal; refusal != "" {
			return errors.New(refusal)
		}
		return nil
	})
	return refusal
}

func (w *world) importTenant(x *exported) {
	w.t.Helper()
	g, err := x.stage(w.t, "clu_b")
	must(w.t, err)
	require.Empty(w.t, w.importRows(g), "refusal")
	w.ok(w.command(command.Type_FINISH_IMPORT, "", g.Finish(w.unfinished(), []byte("wrapped"))))
	w.wantConsistent()
}

func (w *world) wantConsistent() {
	w.t.Helper()
	findings, err := w.s.Check(context.Background(), nil, nil)
	require.NoError(w.t, err)
	require.Empty(w.t, findings, "findings")
}

// change edits the first row of a table.
func (x *exported) change(t testing.TB, table string, m proto.Message, edit func(*command.ImportedRow)) {
	row := x.rows[slices.IndexFunc(x.rows, func(r *command.ImportedRow) bool { return r.Table == table })]
	if m == nil {
		edit(row)
		return
	}
	must(t, proto.Unmarshal(row.Value, m))
	edit(row)
	var err error
	row.Value, err = proto.Marshal(m)
	must(t, err)
}

func TestImportIntoAYoungerCluster(t *testing.T) {
	from, w := source(t), target(t)
	w.importTenant(from.export())
	var newest uint64
	w.view(func(v *state.View) {
		row, err := v.Tenant("ten_a")
		must(t, err)
		c, err := v.ClientByKey(sha256.Sum256([]byte("key of ten_acli_admin")))
		if row.SuspendedNs == 0 || row.Name != "Imported" || row.Imported.Cluster != "clu_a" || err != nil || len(c.Roles) > 0 {
			t.Errorf("tenant %v, client %v, %v", row, c, err)
		}
		newest = v.NewestEnrolment("ten_a")
	})
	old, err := from.s.Log("ten_a").Head()
	must(t, err)
	if first := w.decoded("ten_a", 0); first.Action != "tenant.import" || first.Data["origin"] != old.Origin || first.Data["size"] != fmt.Sprint(old.Size) {
		t.Errorf("the first event is %+v", first)
	}
	revision := w.session("ses_3").Revision
	w.wantRefusal(w.completeAt("ses_3", 1, state.Approved, newest-1), state.SearchAgain)
	w.ok(w.complete("ses_3", 1, state.Approved))
	w.view(func(v *state.View) {
		if later, err := v.Enrolments("ten_a", newest, 10); err != nil || len(later) != 1 || later[0].Id != "ses_3" {
			t.Errorf("a gallery that has seen enrolment %d finds %v, %v", newest, later, err)
		}
	})
	if now := w.session("ses_3").Revision; now <= revision {
		t.Errorf("the revision went from %d to %d", revision, now)
	}
	w.wantConsistent()
	w.wantRefusal(w.beginImport("file"), state.Exists)
}

func TestUnfinishedImport(t *testing.T) {
	x, w := source(t).export(), target(t)
	g, err := x.stage(t, "clu_b")
	must(t, err)
	w.ok(w.beginImport("another file")) // it has no rows yet, so any file may take over
	stale := w.unfinished()
	require.Empty(t, w.importRows(g), "refusal")
	w.view(func(v *state.View) {
		_, noClient := v.ClientByKey(sha256.Sum256([]byte("key of ten_acli_admin")))
		_, noOwner := v.BlobOwner(slices.Collect(maps.Keys(v.Rows("blobs")))[0])
		jobs, err := v.Jobs()
		if all, _ := v.Tenants(); len(all) != 1 || len(jobs) > 0 || err != nil || noClient == nil || noOwner == nil {
			t.Errorf("it can be seen: %v, %v, %v, %v, %v", all, jobs, err, noClient, noOwner)
		}
	})
	w.wantRefusal(w.fail("ses_3", 1), state.NoTenant)
	w.wantRefusal(w.beginImport("another file"), state.OtherImport)
	w.wantRefusal(w.command(command.Type_FINISH_IMPORT, "", g.Finish(stale, []byte("wrapped"))), state.OtherImport)
	w.wantRefusal(w.command(command.Type_CREATE_TENANT, "", &command.CreateTenant{Tenant: tenant("ten_a"), Admin: client("ten_a", "cli_x")}), state.Exists)
	pack := func(name string) *command.ModelPack { return &command.ModelPack{Name: name, Model: name, Dimension: 8} }
	w.wantRefusal(w.command(command.Type_IMPORT_PACK, "", &command.ImportPack{Pack: pack("next"), Active: pack("first")}), state.ImportUnfinished)
	w.wantRefusal(w.command(command.Type_BEGIN_IMPORT, "", &command.BeginImport{Tenant: "ten_c", Name: "Bank", Cluster: "clu_a", File: hash("c")}),
		state.NameTaken)
	w.wantConsistent()
	if a := w.ok(w.abandonImport()); len(a.Blobs) == 0 || len(w.rowsOfA()) > 0 || w.unfinished() != nil {
		t.Errorf("blobs to delete: %v, left: %v", a.Blobs, w.rowsOfA())
	}
	w.wantRefusal(w.abandonImport(), state.NoImport)
	w.importTenant(x)
}

func TestImportWithoutNewRowsMakesProgress(t *testing.T) {
	w := target(t)
	w.ok(w.beginImport("file"))
	w.ok(w.tick(w.now + 6*day))
	w.ok(w.command(command.Type_IMPORT_ROWS, "", &command.ImportRows{Tenant: "ten_a", Attempt: w.unfinished().Attempt}))
	if w.ok(w.tick(w.now + 6*day)); w.unfinished() == nil {
		t.Fatal("it is abandoned six days after its last progress")
	}
	if w.ok(w.tick(w.now + 2*day)); w.unfinished() != nil {
		t.Error("it is kept eight days after its last progress")
	}
}

func TestImportChangesThePackOnlyWithoutFaces(t *testing.T) {
	begin := func(w *world) *command.Command {
		return w.command(command.Type_BEGIN_IMPORT, "", &command.BeginImport{Tenant: "ten_c", Name: "C", Cluster: "clu_a", File: hash("c"), Pack: secondPack()})
	}
	w := target(t)
	w.importTenant(source(t).export())
	w.wantRefusal(begin(w), state.PackConflict)
	w = target(t)
	if w.ok(begin(w)); state.SamePack(w.models().Active, secondPack()) {
		t.Error("the pack has changed before the file was checked")
	}
}

func (w *world) wantConflict(g *transfer.Staging, want transfer.ImportConflict) {
	w.t.Helper()
	w.view(func(v *state.View) {
		if got, err := g.FindConflict(v); err != nil || got == nil || *got != want {
			w.t.Errorf("conflict %+v, %v, want %+v", got, err, want)
		}
	})
}

func TestImportTakesNothingFromOtherTenants(t *testing.T) {
	x := source(t).export()
	g, err := x.stage(t, "clu_b")
	must(t, err)
	sameKey, sameID := client("ten_b", "cli_other"), client("ten_b", "cli_admin")
	sameKey.Key = hash("key of ten_acli_admin")
	for c, want := range map[*command.Client]transfer.ImportConflict{
		sameKey: {Kind: transfer.ConflictKey, Item: "cli_admin", Tenant: "ten_b", Holder: "cli_other"},
		sameID:  {Kind: transfer.ConflictPrincipal, Item: "cli_admin", Tenant: "ten_b"},
	} {
		w := target(t)
		w.ok(w.command(command.Type_CREATE_CLIENT, "ten_b", &command.CreateClient{Client: c}))
		if refusal := w.importRows(g); refusal != string(state.CredentialTaken) {
			t.Errorf("%s: refusal %q", c.Id, refusal)
		}
		w.wantConflict(g, want)
		w.wantConsistent()
	}

	w, own := target(t), &command.Tenant{}
	issuer := &command.TokenIssuer{Issuer: "https://login.bank.test", Audience: "kyc"}
	w.ok(w.command(command.Type_SET_TOKEN_ISSUER, "ten_b", &command.SetTokenIssuer{Issuer: issuer}))
	x.change(t, "tenants", own, func(*command.ImportedRow) { own.TokenIssuer = issuer })
	g, err = x.stage(t, "clu_b")
	must(t, err)
	w.importRows(g)
	w.wantRefusal(w.command(command.Type_FINISH_IMPORT, "", g.Finish(w.unfinished(), []byte("wrapped"))), state.CredentialTaken)
	w.wantConflict(g, transfer.ImportConflict{Kind: transfer.ConflictTokenIssuer, Item: issuer.Issuer, Tenant: "ten_b"})

	w = target(t)
	w.ok(w.beginImport("file"))
	encode := func(m proto.Message) []byte { b, _ := proto.Marshal(m); return b }
	provider := &command.Provider{Groups: []*command.Group{{Role: state.PlatformAdmin}}}
	for name, row := range map[string]*command.ImportedRow{
		"platform role":      {Table: "clients", Key: []byte("ten_a\x00cli_x"), Value: encode(admin("ten_a", "cli_x"))},
		"provider's role":    {Table: "providers", Key: []byte("ten_a"), Value: encode(provider)},
		"other tenant's key": {Table: "clients", Key: []byte("ten_b\x00cli_x"), Value: encode(client("ten_a", "cli_x"))},
		"other tenant's row": {Table: "clients", Key: []byte("ten_a\x00cli_x"), Value: encode(client("ten_b", "cli_x"))},
		"other's credential": {Table: "credentials", Key: append([]byte("key\x00"), hash("x")...), Value: []byte("ten_b\x00cli_platform")},
		"cluster's row":      {Table: "meta", Key: []byte("active_version"), Value: make([]byte, 8)},
		"member":             {Table: "members", Key: []byte("ten_a")},
		"tenant's own row":   {Table: "tenants", Key: []byte("ten_a"), Value: encode(tenant("ten_a"))},
		"this cluster's log": {Table: "heads", Key: []byte("ten_a"), Value: encode(&command.Head{Size: 1})},
		"unknown table":      {Table: "future", Key: []byte("ten_a")},
	} {
		t.Run(name, func(t *testing.T) {
			p := &command.ImportRows{Tenant: "ten_a", Attempt: w.unfinished().Attempt, Rows: []*command.ImportedRow{row}}
			if got := w.do(w.command(command.Type_IMPORT_ROWS, "", p)).Refusal; got != string(state.Malformed) {
				t.Errorf("refusal %q", got)
			}
		})
	}
}

func TestImportTakesNoIDOfAnotherTenant(t *testing.T) {
	w := target(t)
	hook := &command.Webhook{Id: "whk_1", Tenant: "ten_b", Url: "https://branch.test/hook", Secrets: []*command.Secret{{Sealed: []byte("sealed")}}}
	w.ok(w.command(command.Type_ADD_WEBHOOK, "ten_b", &command.AddWebhook{Webhook: hook}))
	w.ok(w.beginImport("file"))
	for table, id := range map[string]string{"webhooks": hook.Id, "users": "cli_platform"} {
		rows := []*command.ImportedRow{{Table: table, Key: []byte("ten_a\x00" + id)}}
		p := &command.ImportRows{Tenant: "ten_a", Attempt: w.unfinished().Attempt, Rows: rows}
		w.wantRefusal(w.command(command.Type_IMPORT_ROWS, "", p), state.CredentialTaken)
	}
}

func TestImportLeavesTheHSMKeyBehind(t *testing.T) {
	x, w, own := source(t).export(), target(t), &command.Tenant{}
	protection := &command.HSMKey{Label: "bank", Secret: []byte("encrypted"), SinceNs: start}
	x.change(t, "tenants", own, func(*command.ImportedRow) { own.HsmKey = protection })
	g, err := x.stage(t, "clu_b")
	must(t, err)
	w.importRows(g)
	p := g.Finish(w.unfinished(), []byte("wrapped"))
	p.Tenant.HsmKey = protection
	w.wantRefusal(w.command(command.Type_FINISH_IMPORT, "", p), state.Malformed)
	w.ok(w.command(command.Type_FINISH_IMPORT, "", g.Finish(w.unfinished(), []byte("wrapped"))))
}

func TestRestoreToBeforeTheEndOfAnImport(t *testing.T) {
	x := source(t).export()
	for _, during := range []bool{false, true} {
		w := target(t)
		g, err := x.stage(t, "clu_b")
		must(t, err)
		if during {
			w.importRows(g)
		}
		must(t, w.s.Commit())
		b, err := os.ReadFile(w.s.Path())
		backup := filepath.Join(t.TempDir(), "state.db")
		must(t, errors.Join(err, os.WriteFile(backup, b, 0o600)))
		w.importTenant(x)
		w.ok(w.command(command.Type_SUSPEND_TENANT, "", &command.SuspendTenant{Tenant: "ten_a", Resume: true}))
		then, err := state.Open(backup, false)
		must(t, err)
		t.Cleanup(func() { then.Close() })
		report := inherit(t, then, w.s)
		if !slices.ContainsFunc(report, func(n restore.Note) bool {
			return n.Tenant == "ten_a" && strings.Contains(n.Text, "imported later")
		}) {
			t.Errorf("no warning: %v", report)
		}
		must(t, then.View(func(v *state.View) error {
			emptied, err1 := v.Tenant("ten_a")
			other, err2 := v.Tenant("ten_b")
			if emptied.GetSuspendedNs() == 0 || !emptied.GetImported().GetEmptied() || other.GetSuspendedNs() != 0 {
				t.Errorf("only the first must be suspended: %v, %v", emptied, other)
			}
			return errors.Join(err1, err2)
		}))
		findings, err := then.Check(t.Context(), nil, nil)
		require.NoError(t, err)
		assert.Empty(t, findings, "findings")
	}
}

func TestStagingRefusesBadRows(t *testing.T) {
	from := source(t)
	s, own := &command.Session{}, &command.Tenant{}
	_, targetKey, err := note.GenerateKey(rand.Reader, "clu_b/ten_a/e1")
	must(t, err)
	_, sourceKey, err := note.GenerateKey(rand.Reader, "clu_a/ten_a/e1")
	must(t, err)
	for want, spoil := range map[string]func(x *exported){
		"cannot be decoded": func(x *exported) {
			x.change(t, "sessions", nil, func(r *command.ImportedRow) { r.Value = []byte{0xff} })
		},
		"field of a newer release": func(x *exported) {
			x.change(t, "sessions", nil, func(r *command.ImportedRow) {
				r.Value = append(protowire.AppendTag(r.Value, 999, protowire.VarintType), 1)
			})
		},
		"no cluster has reached":  func(x *exported) { x.change(t, "sessions", s, func(*command.ImportedRow) { s.Revision = 1 << 60 }) },
		"subject is missing":      func(x *exported) { x.change(t, "sessions", s, func(*command.ImportedRow) { s.Subject = "sub_none" }) },
		"no creation event":       func(x *exported) { x.leaves = nil },
		"cannot be read":          func(x *exported) { x.leaves[0][0] = []byte("{}") },
		"table \"future\"":        func(x *exported) { x.rows[1].Table = "future" },
		"key that is not its own": func(x *exported) { x.logs[0].Keys = []string{sourceKey, targetKey} },
		"lists a public key": func(x *exported) {
			earlier := &command.ImportedLog{Origin: x.logs[0].Origin, Keys: []string{sourceKey + "\n"}}
			x.change(t, "tenants", own, func(*command.ImportedRow) {
				own.Imported = &command.TenantOrigin{Logs: []*command.ImportedLog{earlier}}
			})
		},
		"too long": func(x *exported) {
			x.change(t, "tenants", own, func(*command.ImportedRow) { own.Name = strings.Repeat("n", command.MaxSize) })
		},
		"in this cluster before": func(x *exported) { x.logs[0].Origin = "clu_b/ten_a/e1" },
	} {
		x := from.export()
		spoil(x)
		_, err := x.stage(t, "clu_b")
		assert.ErrorIs(t, err, transfer.ErrNotImportable, want)
		assert.ErrorContains(t, err, want)
	}
}

func TestImportOfALongRowAndADeletedPicture(t *testing.T) {
	from, w := source(t), target(t)
	x, c := from.export(), &command.Case{}
	note := bytes.Repeat([]byte("n"), 2*command.MaxSize)
	x.change(t, "cases", c, func(*command.ImportedRow) { c.Comments = []*command.Step{{Note: note}} })
	had := from.session("ses_1").Evidence
	x.deleted = []string{had[0].Blob}
	w.importTenant(x)
	must(t, proto.Unmarshal([]byte(w.rowsOfA()["cases"]["ten_a\x00ses_2"]), c))
	if has := w.session("ses_1").Evidence; len(has) != len(had)-1 || !bytes.Equal(c.Comments[0].Note, note) {
		t.Errorf("%d of %d pictures, and a note of %d bytes", len(has), len(had), len(c.Comments[0].Note))
	}
}

// An imported log and the tenant's new one both have the first epoch, and must not share a segment's file.
func TestImportedSegmentsHaveTheirOwnFiles(t *testing.T) {
	w := target(t)
	for range 2 {
		own, err1 := w.s.SegmentPath("clu_b/ten_a/e1", 0)
		imported, err2 := w.s.SegmentPath("clu_a/ten_a/e1", 0)
		if must(t, errors.Join(err1, err2)); !strings.HasSuffix(own, "/ten_a/e1/00000000.seg") || !strings.HasSuffix(imported, "/ten_a/e1@clu_a/00000000.seg") {
			t.Errorf("%s and %s", own, imported)
		}
		w.reopen()
	}
}

func TestImportedLogIsSealed(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	from, w := source(t), target(t)
	for from.size("ten_a") < segment.Leaves {
		c := from.command(command.Type_RECORD, "ten_a", nil)
		c.Events = slices.Repeat(c.Events, command.MaxEvents)
		from.ok(c)
	}
	x := from.export()
	w.importTenant(x)
	log := eventlog.ImportedLogName(x.logs[0].Origin)
	for until := eventlog.MaxLeavesPerSeal; until <= segment.Leaves; until += eventlog.MaxLeavesPerSeal {
		w.ok(w.seal(log, until))
	}
	w.reopen()
	w.wantConsistent()
	leaf, err := w.s.Log(log).Leaf(7)
	require.NoError(t, err, "%s", leaf)
	assert.Equal(t, x.leaves[0][7], leaf, "leaf")
}

// Whatever a file puts into a row, it is refused, or the tenant is consistent and lives through ten years without a fault.
func FuzzImportedRow(f *testing.F) {
	x := source(f).export()
	x.rows = slices.DeleteFunc(x.rows, func(r *command.ImportedRow) bool { return r.Table == "leaves" || r.Table == "hashes" })
	for i := 0; i < len(x.rows); i += 8 {
		f.Add(uint(i), x.rows[i].Key, x.rows[i].Value)
	}
	f.Fuzz(func(t *testing.T, n uint, k, v []byte) {
		changed := *x
		changed.rows = slices.Clone(x.rows)
		n %= uint(len(x.rows))
		changed.rows[n] = &command.ImportedRow{Table: x.rows[n].Table, Key: k, Value: v}
		if _, err := changed.stage(t, "clu_b"); errors.Is(err, transfer.ErrNotImportable) {
			return
		}
		w := target(t)
		w.importTenant(&changed)
		for _, wait := range []int64{day, 3660 * day, day} {
			w.ok(w.tick(w.now + wait))
		}
	})
}
