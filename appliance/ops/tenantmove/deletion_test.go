package tenantmove_test

import (
	"crypto/sha256"
	"errors"
	"strings"
	"testing"
	"time"

	"gatehouse/appliance/account/admin"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state"
)

// tenantWithPerson creates a tenant with one person. Unlike kyctest.Bank, it has an id that the admin service accepts.
func (w *world) tenantWithPerson() string {
	tenant, key, wrapped := w.Store.NewID(id.Tenant), sha256.Sum256([]byte("key")), []byte("wrapped")
	w.Do(command.Type_CREATE_TENANT, "", &command.CreateTenant{
		Tenant: &command.Tenant{Id: tenant, Name: "leaving", Key: wrapped, CreatedNs: 1},
		Admin:  &command.Client{Id: "cli_leaving", Tenant: tenant, Name: "x", Roles: []string{string(access.Operator)}, Key: key[:], CreatedNs: 1}})
	w.Do(command.Type_CREATE_SESSION, tenant, &command.CreateSession{
		Session: &command.Session{Id: w.Store.NewID(id.Session), Tenant: tenant, Kind: "identity", CreatedNs: 1,
			ExpiresNs: w.Store.Now().Add(time.Hour).UnixNano(), TtlNs: int64(time.Hour)},
		Subject: &command.Subject{Id: w.Store.NewID(id.Subject), Tenant: tenant, Key: wrapped, CreatedNs: 1}})
	return tenant
}

func TestRefusedDeletionSaysWhatToDo(t *testing.T) {
	w, ctx := newWorld(t), t.Context()
	tenant := w.tenantWithPerson()
	tenants := admin.New(admin.Config{Backend: proposal.Backend{Proposer: w.Store.Proposer, Cluster: w.Store.Cluster, State: w.Store.State}})
	refused := func(detail, advice string) {
		t.Helper()
		_, err := tenants.RequestTenantAction(ctx, w.anna, tenant, state.ActionDelete, nil, nil)
		var p *problem.Problem
		if !errors.As(err, &p) {
			t.Fatalf("got %v, want a problem", err)
		}
		if p.Kind != problem.TenantInUse || !strings.Contains(p.Detail, detail) || !strings.Contains(p.Next, advice) {
			t.Errorf("got %v with the advice %q, want %q and %q", p, p.Next, detail, advice)
		}
	}
	_, err := tenants.SuspendTenant(ctx, w.anna, tenant)
	must(t, err)

	row, err := tenants.RequestTenantAction(ctx, w.anna, tenant, state.ActionExport, []string{w.recipient}, nil)
	must(t, err)
	export := (*row.Requests)[0].Id
	refused(export+" awaits approval", "'gatehouse tenant withdraw "+tenant+" "+export+"'")
	_, err = tenants.SettleTenantRequest(ctx, w.ben, tenant, export, true, nil)
	must(t, err)
	refused(export+" is approved but was not received", "'gatehouse tenant export "+tenant+" --out FILE'")
	_, err = tenants.SettleTenantRequest(ctx, w.ben, tenant, export, false, nil)
	must(t, err)

	w.Do(command.Type_SET_RETENTION, tenant, &command.SetRetention{Periods: &command.Periods{Pictures: 60, Templates: 60, Results: 60}})
	refused("people under retention: 1", "approve or withdraw")
}
