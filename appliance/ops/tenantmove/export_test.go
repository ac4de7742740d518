package tenantmove_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/offline/unpack"
	"gatehouse/appliance/ops/auditlog"
	"gatehouse/appliance/ops/tenantmove"
	"gatehouse/cluster/replica"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state"
	"gatehouse/store/tenantfile"
)

// world is a cluster in which two administrators of OtherBank can export Bank.
type world struct {
	*kyctest.Cluster
	*tenantmove.Exporter
	t         *testing.T
	anna, ben access.Caller
	identity  []byte
	recipient string
	full      bool // the disk has no space
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newWorld(t *testing.T) *world { return newWorldOn(t, kyctest.New(t)) }

func newWorldOn(t *testing.T, cluster *kyctest.Cluster) *world {
	w := &world{Cluster: cluster, t: t, anna: kyctest.Caller(kyctest.OtherBank, "anna"), ben: kyctest.Caller(kyctest.OtherBank, "ben")}
	s := w.Store
	for _, c := range []access.Caller{w.anna, w.ben} {
		key := sha256.Sum256([]byte(c.Client))
		w.Do(command.Type_CREATE_CLIENT, c.Tenant, &command.CreateClient{
			Client: &command.Client{Id: c.Client, Tenant: c.Tenant, Name: "x", Roles: []string{state.PlatformAdmin}, Key: key[:], CreatedNs: 1}})
	}
	w.Advance(48 * time.Hour)
	logs, err := auditlog.Open(auditlog.Config{Backend: s.Backend, Dir: t.TempDir()})
	must(t, err)
	w.Exporter = tenantmove.NewExporter(tenantmove.ExporterConfig{Backend: s.Backend, AuditLog: logs,
		Blobs: s.Copies.(*replica.Replica), Dir: t.TempDir(), HasSpace: func(uint64) bool { return !w.full }, Version: "test"})
	w.identity, w.recipient, err = tenantfile.GenerateIdentity(false)
	must(t, err)
	return w
}

// as proposes a cluster-wide command in the name of an administrator.
func (w *world) as(c access.Caller, typ command.Type, payload proto.Message) {
	w.t.Helper()
	c.Tenant = ""
	_, err := w.Store.Propose(w.t.Context(), c, typ, payload, nil, proposal.Event(c, audit.TenantRequest, "tenant", kyctest.Bank))
	must(w.t, err)
}

func (w *world) request(action string, recipients ...string) string {
	r := &command.TenantRequest{Id: w.Store.NewID(id.Request), Action: action, Recipients: recipients, Home: kyctest.OtherBank}
	w.as(w.anna, command.Type_REQUEST_TENANT_ACTION, &command.RequestTenantAction{Tenant: kyctest.Bank, Request: r})
	return r.Id
}

func (w *world) settle(request string, approve bool) {
	w.as(w.ben, command.Type_SETTLE_TENANT_REQUEST, &command.SettleTenantRequest{Tenant: kyctest.Bank, Request: request, Approve: approve})
}

func (w *world) approved() string {
	export := w.request(state.ActionExport, w.recipient)
	w.settle(export, true)
	return export
}

// person adds a session with a selfie, and returns it with the selfie's blob.
func (w *world) person(selfie string) (*command.Session, string) {
	session := w.Store.NewID(id.Session)
	key := w.CreateSession(w.Store.NewID(id.Subject), session)
	row := w.Session(session)
	e := &command.Evidence{Id: w.Store.NewID(id.Evidence), Slot: state.SlotSelfie, Class: "image/jpeg"}
	ref, err := w.Store.Blobs.Put(w.t.Context(), key, records.BlobHeader(row, e), strings.NewReader(selfie), 1<<20)
	must(w.t, err)
	e.Blob, e.Stored, e.Size = ref.Name, ref.Stored, ref.Size
	w.Do(command.Type_ADD_EVIDENCE, kyctest.Bank, &command.AddEvidence{Session: session, Evidence: e})
	return row, e.Blob
}

func (w *world) erase(subject, reason string) {
	c := kyctest.Caller(kyctest.Bank, "compliance")
	e := proposal.Event(c, audit.SubjectEraseRestrict, "subject", subject)
	e.Subject, e.Reason = subject, reason
	a, err := w.Store.Propose(w.t.Context(), c, command.Type_ERASE_SUBJECT, &command.EraseSubject{Subject: subject, Reason: reason}, nil, e)
	must(w.t, err)
	_, err = w.Store.RemoveBlobs(a.Blobs)
	must(w.t, err)
}

// download writes an export to out. It calls meanwhile after the copy was made.
func (w *world) download(export string, skipLost bool, out io.Writer, meanwhile func()) error {
	d, err := w.Start(context.Background(), w.anna, kyctest.Bank, export, skipLost)
	if err != nil {
		return err
	}
	defer d.Close()
	if meanwhile != nil {
		meanwhile()
	}
	return d.Write(context.Background(), out)
}

func (w *world) open(file []byte) (*tenantfile.Reader, error) {
	plain, err := tenantfile.Decrypt(bytes.NewReader(file), bytes.NewReader(w.identity))
	if err != nil {
		return nil, err
	}
	return tenantfile.NewReader(plain)
}

func (w *world) verify(file []byte) (*tenantfile.Reader, error) {
	r, err := w.open(file)
	if err != nil {
		return nil, err
	}
	return r, r.Verify()
}

func (w *world) lastFailure() string {
	status, err := w.Status(w.t.Context(), kyctest.Bank)
	must(w.t, err)
	return status.Exports[len(status.Exports)-1].Failure
}

func TestExportOfARunningTenant(t *testing.T) {
	w := newWorld(t)
	stays, _ := w.person("the selfie that stays")
	leaves, _ := w.person("the selfie that is erased meanwhile")
	w.Do(command.Type_START_EPOCH, "", &command.StartEpoch{Epoch: 2, Reason: "restore"})
	decided := w.NewDecidedSession(state.Approved, nil)
	w.erase(decided.Subject, "legal")
	var file bytes.Buffer
	var late *command.Session
	must(t, w.download(w.approved(), false, &file, func() {
		w.erase(leaves.Subject, "subject_request")
		late, _ = w.person("a later selfie")
		_, err := w.Start(t.Context(), w.ben, kyctest.Bank, "req_other", false)
		kyctest.WantProblem(t, err, problem.Busy)
	}))

	r, err := w.open(file.Bytes())
	must(t, err)
	dir := filepath.Join(t.TempDir(), "bank")
	got, err := unpack.Unpack(r, dir, "")
	must(t, err)
	want := unpack.Result{Subjects: 3, Sessions: 3, Files: 1, Events: got.Events}
	if *got != want || len(r.Manifest.Logs) != 2 || r.Summary.DeletedBlobs != 1 {
		t.Errorf("unpacked %+v from %d logs, with %+v", got, len(r.Manifest.Logs), r.Summary)
	}
	if b, err := os.ReadFile(filepath.Join(dir, "subjects", stays.Subject, stays.Id, "selfie.jpeg")); string(b) != "the selfie that stays" {
		t.Errorf("the selfie is %q: %v", b, err)
	}
	if b, err := os.ReadFile(filepath.Join(dir, "deleted.jsonl")); !bytes.Contains(b, []byte(leaves.Id)) {
		t.Errorf("the deleted files are %q: %v", b, err)
	}
	if _, err := os.Stat(filepath.Join(dir, "subjects", late.Subject)); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a person who came after the copy is in the export: %v", err)
	}
	var tenant struct{ ID string }
	b, err := os.ReadFile(filepath.Join(dir, "tenant.json"))
	require.NoError(t, errors.Join(err, json.Unmarshal(b, &tenant)), "%s", b)
	assert.Equal(t, kyctest.Bank, tenant.ID, "%s: tenant.ID", b)
	assert.NotContains(t, string(b), `"key":`, "%s", b)
	if left, err := os.ReadDir(w.ExporterConfig.Dir); err != nil || len(left) > 0 {
		t.Errorf("the node has kept %v: %v", left, err)
	}
}

func TestUnpackLeavesNothingOfABadExport(t *testing.T) {
	w := newWorld(t)
	one, _ := w.person(strings.Repeat("x", 200_000))
	w.person("another")
	var file bytes.Buffer
	must(t, w.download(w.approved(), false, &file, nil))
	parent := t.TempDir()
	try := func(file []byte, subject string) (*unpack.Result, error) {
		r, err := w.open(file)
		must(t, err)
		return unpack.Unpack(r, filepath.Join(parent, "bank"), subject)
	}
	if _, err := try(file.Bytes()[:file.Len()-1], ""); !errors.Is(err, tenantfile.ErrIncomplete) {
		t.Errorf("a cut file: %v", err)
	}
	if _, err := try(file.Bytes(), "sub_none"); !errors.Is(err, unpack.ErrNoSubject) {
		t.Errorf("an unknown subject: %v", err)
	}
	if left, err := os.ReadDir(parent); err != nil || len(left) > 0 {
		t.Errorf("left behind: %v, %v", left, err)
	}
	if got, err := try(file.Bytes(), one.Subject); err != nil || *got != (unpack.Result{Subjects: 1, Sessions: 1, Files: 1}) {
		t.Errorf("one subject: %+v, %v", got, err)
	}
}

// cutWriter takes room bytes, as a connection that then breaks.
type cutWriter struct {
	bytes.Buffer
	room int
}

func (c *cutWriter) Write(p []byte) (int, error) {
	if c.Len()+len(p) > c.room {
		return 0, io.ErrClosedPipe
	}
	return c.Buffer.Write(p)
}

func TestApprovalLastsUntilTheReceipt(t *testing.T) {
	w := newWorld(t)
	w.person(strings.Repeat("x", 200_000))
	kyctest.WantProblem(t, w.download("req_none", false, io.Discard, nil), problem.NotFound)
	export := w.request(state.ActionExport, w.recipient)
	kyctest.WantProblem(t, w.download(export, false, io.Discard, nil), problem.SecondPerson)
	w.settle(export, true)
	sum := make([]byte, sha256.Size)
	kyctest.WantProblem(t, w.Confirm(t.Context(), w.anna, kyctest.Bank, export, sum), problem.NotFound)
	w.full = true
	kyctest.WantProblem(t, w.download(export, false, io.Discard, nil), problem.DiskFull)
	w.full = false

	cut := &cutWriter{room: 150_000}
	if err := w.download(export, false, cut, nil); !errors.Is(err, io.ErrClosedPipe) || !strings.Contains(w.lastFailure(), "connection") {
		t.Errorf("%v; on record: %q", err, w.lastFailure())
	}
	if _, err := w.verify(cut.Bytes()); !errors.Is(err, tenantfile.ErrIncomplete) {
		t.Errorf("the part that arrived: %v", err)
	}
	var file bytes.Buffer
	must(t, w.download(export, false, &file, func() { w.Advance(state.ExportApprovalTTL) })) // a running download outlasts the approval
	_, err := w.verify(file.Bytes())
	must(t, err)
	kyctest.WantProblem(t, w.download(export, false, io.Discard, nil), problem.NotFound)

	export = w.approved()
	must(t, w.download(export, false, io.Discard, nil))
	must(t, w.Confirm(t.Context(), w.anna, kyctest.Bank, export, sum))
	kyctest.WantProblem(t, w.download(export, false, io.Discard, nil), problem.NotFound)
}

func TestDownloadStopsWhenItIsNoLongerAllowed(t *testing.T) {
	for want, end := range map[string]func(w *world, export string){
		"withdrawn": func(w *world, export string) { w.settle(export, false) },
		"sealed":    func(w *world, _ string) { w.Store.Keys.Seal() },
	} {
		w := newWorld(t)
		w.person(strings.Repeat("x", 200_000))
		export := w.approved()
		var file bytes.Buffer
		if err := w.download(export, false, &file, func() { end(w, export) }); err == nil || !strings.Contains(w.lastFailure(), want) {
			t.Errorf("%s: %v; on record: %q", want, err, w.lastFailure())
		}
		if _, err := w.verify(file.Bytes()); !errors.Is(err, tenantfile.ErrIncomplete) {
			t.Errorf("%s: the file: %v", want, err)
		}
	}
}

func TestLostPictureIsLeftOutOnlyOnRequest(t *testing.T) {
	w := newWorld(t)
	row, name := w.person("lost")
	must(t, w.Store.Blobs.Remove(name))
	export := w.approved()
	kyctest.WantProblem(t, w.download(export, false, io.Discard, nil), problem.Damaged)
	if failure := w.lastFailure(); !strings.Contains(failure, row.Id) || !strings.Contains(failure, "--skip-lost") {
		t.Errorf("on record: %q", failure)
	}
	var file bytes.Buffer
	must(t, w.download(export, true, &file, nil))
	if r, err := w.verify(file.Bytes()); err != nil || r.Summary.DeletedBlobs != 1 || w.lastFailure() != "" {
		t.Errorf("%v; on record: %q", err, w.lastFailure())
	}
}

func TestErasuresSinceAnExport(t *testing.T) {
	w := newWorld(t)
	var people []string
	for range 5 {
		row, _ := w.person("selfie")
		people = append(people, row.Subject)
	}
	_, _, err := w.Erasures(t.Context(), w.anna, kyctest.Bank, "", false)
	kyctest.WantProblem(t, err, problem.NotFound)
	w.erase(people[0], "subject_request")
	must(t, w.download(w.approved(), false, io.Discard, func() { w.erase(people[1], "subject_request") }))
	w.Do(command.Type_START_EPOCH, "", &command.StartEpoch{Epoch: 2, Reason: "restore"})
	second := w.approved()
	must(t, w.download(second, false, io.Discard, nil))
	w.erase(people[2], "legal")
	w.erase(people[3], "retention")
	check := func(export string, expired bool, omitted int, want ...string) {
		t.Helper()
		_, got, err := w.Erasures(t.Context(), w.anna, kyctest.Bank, export, expired)
		must(t, err)
		if slices.Sort(want); !slices.Equal(got.Subjects, want) || got.Expired != omitted {
			t.Errorf("since %q: %+v, not %v", export, got, want)
		}
	}
	check("", false, 1, people[1], people[2])
	check(second, true, 0, people[2], people[3])
	_, _, err = w.Erasures(t.Context(), w.anna, kyctest.Bank, "req_none", false)
	kyctest.WantProblem(t, err, problem.NotFound)

	w.Do(command.Type_REVOKE_CLIENT, kyctest.Bank, &command.RevokeClient{Client: "cli_" + kyctest.Bank}) // a platform administrator
	w.as(w.anna, command.Type_SUSPEND_TENANT, &command.SuspendTenant{Tenant: kyctest.Bank})
	w.settle(second, false) // it was not received, so it would block the deletion
	w.settle(w.request(state.ActionDelete), true)
	w.Do(command.Type_TICK, "", nil)
	check("", false, 1, people[1], people[2])
	kyctest.WantProblem(t, w.download(second, false, io.Discard, nil), problem.NotFound)
}
