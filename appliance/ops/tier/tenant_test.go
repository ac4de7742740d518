package tier_test

import (
	"bytes"
	"crypto/sha256"
	"os"
	"path/filepath"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/kyctest"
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

// approve has two new platform administrators of OtherBank agree on an action on Bank, and returns the request's id.
func (w *world) approve(action string, recipients ...string) string {
	w.t.Helper()
	for _, name := range []string{"cli_one", "cli_two"} {
		key := sha256.Sum256([]byte(name))
		w.Do(command.Type_CREATE_CLIENT, kyctest.OtherBank, &command.CreateClient{
			Client: &command.Client{Id: name, Tenant: kyctest.OtherBank, Name: "x", Roles: []string{state.PlatformAdmin}, Key: key[:], CreatedNs: 1}})
	}
	w.Advance(2 * day)
	as := func(name string, typ command.Type, payload proto.Message) {
		c := kyctest.Caller("", name)
		_, err := w.Store.Propose(w.t.Context(), c, typ, payload, nil, proposal.Event(c, audit.TenantRequest, "tenant", kyctest.Bank))
		w.must(err)
	}
	r := &command.TenantRequest{Id: w.Store.NewID(id.Request), Action: action, Recipients: recipients, Home: kyctest.OtherBank}
	as("one", command.Type_REQUEST_TENANT_ACTION, &command.RequestTenantAction{Tenant: kyctest.Bank, Request: r})
	as("two", command.Type_SETTLE_TENANT_REQUEST, &command.SettleTenantRequest{Tenant: kyctest.Bank, Request: r.Id, Approve: true})
	return r.Id
}

func TestTenantDeletionEmptiesTheTier(t *testing.T) {
	w, dir, _ := tieredWorld(t)
	w.Do(command.Type_REVOKE_CLIENT, kyctest.Bank, &command.RevokeClient{Client: "cli_" + kyctest.Bank}) // a platform administrator
	w.Do(command.Type_SUSPEND_TENANT, "", &command.SuspendTenant{Tenant: kyctest.Bank})
	w.approve(state.ActionDelete)
	w.wantFiles(dir, 2)
	w.Do(command.Type_TICK, "", &command.Tick{})
	if got := w.status().Total(); got.Pictures != 0 || got.Deletions != 2 {
		t.Fatalf("after the purge: %+v", got)
	}
	w.pass(time.Minute)
	w.wantFiles(dir, 0)
	w.wantProblem("")
	if got := w.status().Total(); got.Deletions != 0 {
		t.Errorf("left: %+v", got)
	}
}

func TestTenantExportReadsTheTier(t *testing.T) {
	w, dir, session := tieredWorld(t)
	s := w.Store
	logs, err := auditlog.Open(auditlog.Config{Backend: s.Backend, Dir: t.TempDir()})
	w.must(err)
	exports := tenantmove.NewExporter(tenantmove.ExporterConfig{Backend: s.Backend, AuditLog: logs,
		Blobs: s.Copies.(*replica.Replica), Dir: t.TempDir(), HasSpace: func(uint64) bool { return true }, Version: "test"})
	identity, recipient, err := tenantfile.GenerateIdentity(false)
	w.must(err)
	request := w.approve(state.ActionExport, recipient)
	var file bytes.Buffer
	download := func() error {
		d, err := exports.Start(t.Context(), kyctest.Caller(kyctest.OtherBank, "one"), kyctest.Bank, request, true)
		w.must(err)
		defer d.Close()
		file.Reset()
		return d.Write(t.Context(), &file)
	}

	w.unmount(w.backup)
	mount := w.unmount(dir)
	kyctest.WantProblem(t, download(), problem.Unavailable) // although lost pictures may be skipped
	mount()
	w.must(download())
	w.wantOnNode(session, false)

	plain, err := tenantfile.Decrypt(&file, bytes.NewReader(identity))
	w.must(err)
	r, err := tenantfile.NewReader(plain)
	w.must(err)
	out := filepath.Join(t.TempDir(), "bank")
	_, err = unpack.Unpack(r, out, "")
	w.must(err)
	for _, e := range session.Evidence {
		if got, err := os.ReadFile(filepath.Join(out, "subjects", session.Subject, session.Id, e.Slot+".jpeg")); !bytes.Equal(got, w.pictures[e.Blob]) {
			t.Errorf("%s is %q: %v", e.Slot, got, err)
		}
	}
}
