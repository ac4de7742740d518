package state_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

func (w *world) suspend(tenant string, resume bool) *command.Command {
	return w.command(command.Type_SUSPEND_TENANT, "", &command.SuspendTenant{Tenant: tenant, Resume: resume})
}

func (w *world) requestAction(tenant, home, id, action string) *command.Command {
	r := &command.TenantRequest{Id: id, Action: action, Home: home}
	if action == state.ActionExport {
		r.Recipients = []string{"age1recipient"}
	}
	return w.command(command.Type_REQUEST_TENANT_ACTION, "", &command.RequestTenantAction{Tenant: tenant, Request: r})
}

func (w *world) settleRequest(tenant, id string, approve bool) *command.Command {
	return w.command(command.Type_SETTLE_TENANT_REQUEST, "", &command.SettleTenantRequest{Tenant: tenant, Request: id, Approve: approve})
}

func (w *world) tombstone(tenant string) (d *command.TenantDeletion) {
	w.view(func(v *state.View) {
		t, err := v.TenantRecord(tenant)
		must(w.t, err)
		d = t.Deletion
	})
	return d
}

// leftOf returns the rows that mention a tenant anywhere, except those that a deletion keeps. It does not rely on the
// classification of the tables.
func (w *world) leftOf(tenant string) (left []string) {
	w.view(func(v *state.View) {
		for _, table := range state.Tables() {
			if slices.Contains([]string{"tenants", "heads", "leaves", "hashes", "cosignatures", "replays"}, table) {
				continue
			}
			for k, row := range v.Rows(table) {
				// The generator proposes model steps in the name of ten_a, which only the platform's tenant can do.
				if strings.Contains(k, tenant) || strings.Contains(row, tenant) && k != "models" {
					left = append(left, table+" "+k)
				}
			}
		}
	})
	return left
}

// hosted returns a world in which ten_b holds two unrelated platform administrators, and ten_a is their customer.
func hosted(t *testing.T) *world {
	w := empty(t)
	w.ok(w.command(command.Type_FOUND, "", &command.Found{Cluster: "clu_a", Node: "nod_a", SetupCode: hash("code"), Version: command.Version}))
	w.ok(w.command(command.Type_SETUP, "", &command.Setup{SetupCode: hash("code"), Tenant: tenant("ten_b"), Admin: admin("ten_b", "cli_one")}))
	w.ok(by("cli_one", w.command(command.Type_CREATE_CLIENT, "ten_b", &command.CreateClient{Client: admin("ten_b", "cli_two")})))
	w.ok(w.command(command.Type_CREATE_TENANT, "", &command.CreateTenant{Tenant: tenant("ten_a"), Admin: client("ten_a", "cli_a")}))
	w.days(2)
	return w
}

func (w *world) requestDeletion() *command.Command {
	return by("cli_one", w.requestAction("ten_a", "ten_b", "req_1", state.ActionDelete))
}

func (w *world) approveRequest() *command.Command {
	return by("cli_two", w.settleRequest("ten_a", "req_1", true))
}

func (w *world) lastAction(log string) string {
	l := w.decoded(log, w.size(log)-1)
	return fmt.Sprint(l.Action, " ", l.Result)
}

func TestSuspendedTenantTakesNoNewWork(t *testing.T) {
	w := hosted(t)
	w.collected("ses_running")
	w.ok(w.submit("ses_running"))
	w.collected("ses_waiting")
	w.refusedWith(w.suspend("ten_b", false), state.PlatformTenant)
	w.refusedWith(w.suspend("ten_none", false), state.NoTenant)
	w.ok(w.suspend("ten_a", false))
	if own, system := w.lastAction("ten_a"), w.lastAction("system"); own != "tenant.suspend ok" || system != own {
		t.Errorf("the logs end with %q and %q", own, system)
	}
	w.refusedWith(w.create("ses_new", "sub_new", ""), state.TenantSuspended)
	w.refusedWith(w.evidence("ses_waiting", "selfie", 2), state.TenantSuspended)
	w.refusedWith(w.submit("ses_waiting"), state.TenantSuspended)
	w.ok(w.complete("ses_running", 1, state.Approved))
	w.ok(w.hold("ses_waiting", 0))
	w.ok(w.erase("sub_ses_running"))
	w.ok(w.suspend("ten_a", true))
	w.ok(w.submit("ses_waiting"))
	w.sound()
}

func TestTenantRequestNeedsTwoAdministrators(t *testing.T) {
	w := hosted(t)
	request := func(who string) *command.Command {
		return by(who, w.requestAction("ten_a", "ten_b", "req_1", state.ActionExport))
	}
	w.ok(request("cli_one"))
	w.refusedWith(request("cli_two"), state.ProposalPending)
	w.refusedWith(by("cli_one", w.settleRequest("ten_a", "req_1", true)), state.OwnChange)
	w.refusedWith(by("cli_two", w.settleRequest("ten_a", "req_other", true)), state.NoChange)
	w.ok(by("cli_one", w.command(command.Type_CREATE_CLIENT, "ten_b", &command.CreateClient{Client: admin("ten_b", "cli_puppet")})))
	w.refusedWith(by("cli_puppet", w.settleRequest("ten_a", "req_1", true)), state.ApproverRelated)

	w.days(4)
	w.refusedWith(w.approveRequest(), state.NoChange)
	w.ok(request("cli_one"))
	w.ok(by("cli_two", w.settleRequest("ten_a", "req_1", false)))
	w.refusedWith(w.approveRequest(), state.NoChange)
	w.ok(request("cli_puppet"))
	w.ok(w.command(command.Type_REVOKE_CLIENT, "ten_b", &command.RevokeClient{Client: "cli_puppet"}))
	w.refusedWith(w.approveRequest(), state.NoChange)

	w.ok(request("cli_one"))
	w.ok(w.approveRequest())
	w.view(func(v *state.View) {
		row, _ := v.Tenant("ten_a")
		open, err := v.TenantRequests(row, w.now)
		require.NoError(t, err)
		require.Len(t, open, 1, "open")
		assert.Equal(t, "cli_two", open[0].ApprovedBy.GetId(), "GetId")
		if open, _ = v.TenantRequests(row, w.now+int64(state.ExportApprovalTTL)); len(open) > 0 {
			t.Errorf("the approval does not expire: %v", open)
		}
	})
}

func TestHoldsAndRetentionBlockDeletion(t *testing.T) {
	w := hosted(t)
	w.collected("ses_1")
	w.refusedWith(w.requestDeletion(), state.NotSuspended)
	w.ok(w.suspend("ten_a", false))
	w.ok(w.requestDeletion())
	w.ok(w.hold("ses_1", 0))
	w.refusedWith(w.approveRequest(), state.OnHold)
	w.ok(w.lift("ses_1"))
	w.ok(w.suspend("ten_a", true))
	w.refusedWith(w.approveRequest(), state.NoChange) // resuming has dropped the request

	w.kept(&command.Periods{Pictures: 60, Templates: 60, Results: 60})
	w.ok(w.suspend("ten_a", false))
	w.refusedWith(w.requestDeletion(), state.UnderRetention)
	w.view(func(v *state.View) {
		var b state.DeletionBlockers
		next, err := v.CountDeletionBlockers(tenant("ten_a"), "", &b)
		assert.Empty(t, next, "next")
		require.NoError(t, err)
		assert.Equal(t, 1, b.People, "People")
		assert.GreaterOrEqual(t, b.RetainedNs, w.now+4*365*day, "RetainedNs")
	})
	w.ok(w.erase("sub_ses_1"))
	w.ok(w.requestDeletion())
	w.ok(w.approveRequest())
	if w.tombstone("ten_a") == nil {
		t.Error("the tenant is not deleted")
	}
}

// One entry checks only so many subjects. The person under retention comes after them.
func TestRetentionCheckGoesOnInTicks(t *testing.T) {
	w := hosted(t)
	w.s.DisableSync()
	for i := range 1030 {
		w.ok(w.create(fmt.Sprintf("ses_%04d", i), fmt.Sprintf("sub_%04d", i), ""))
		if i < 1029 {
			w.ok(w.erase(fmt.Sprintf("sub_%04d", i)))
		}
	}
	w.kept(&command.Periods{Pictures: 60, Templates: 60, Results: 60})
	w.ok(w.suspend("ten_a", false))
	for round, want := range []string{"tenant.delete refused", "tenant.delete refused", "tenant.delete ok"} {
		w.ok(w.requestDeletion())
		w.ok(w.approveRequest())
		if w.tombstone("ten_a") != nil {
			t.Fatal("the tenant was deleted before all subjects were checked")
		}
		if round == 1 { // nobody is under retention any more, but an export is requested during the check
			w.approveExport("req_export")
		}
		w.ok(w.tick(w.now + 1))
		if got := w.lastAction("ten_a"); got != want || (w.tombstone("ten_a") != nil) != (want == "tenant.delete ok") {
			t.Fatalf("got %s, want %s", got, want)
		}
		w.do(w.erase("sub_1029"))
		if round == 1 {
			w.ok(by("cli_one", w.settleRequest("ten_a", "req_export", false)))
		}
	}
}

func TestTombstoneKeepsNoSettings(t *testing.T) {
	w := hosted(t)
	w.ok(w.setTokenIssuer("cli_a", "api"))
	hsmKey := &command.HSMKey{Label: "bank", Secret: []byte("encrypted"), SubjectsNs: 1}
	w.ok(w.command(command.Type_SET_TENANT_KEY, "ten_a", &command.SetTenantKey{Key: []byte("two"), Before: []byte("wrapped"), HsmKey: hsmKey}))
	w.ok(w.suspend("ten_a", false))
	w.ok(w.requestDeletion())
	w.ok(w.approveRequest())
	w.view(func(v *state.View) {
		got, err := v.TenantRecord("ten_a")
		must(t, err)
		if !proto.Equal(got, &command.Tenant{Id: got.Id, Name: got.Name, CreatedNs: got.CreatedNs, SuspendedNs: got.SuspendedNs, Deletion: got.Deletion}) {
			t.Errorf("the tombstone is %v", got)
		}
	})
	issuer := &command.TokenIssuer{Issuer: "https://login.test", Audience: "api"}
	w.ok(w.command(command.Type_SET_TOKEN_ISSUER, "ten_b", &command.SetTokenIssuer{Issuer: issuer})) // it is free again
}

func TestDeletedTenantIsPurgedAndItsKeysDestroyed(t *testing.T) {
	w := hosted(t)
	w.s.SetBudget(16)
	for i := range 6 {
		w.collected(fmt.Sprint("ses_", i))
		w.ok(w.submit(fmt.Sprint("ses_", i)))
	}
	w.ok(w.complete("ses_0", 1, state.Approved))
	w.ok(w.erase("sub_ses_1"))
	w.ok(w.suspend("ten_a", false))
	w.ok(w.requestDeletion())
	w.ok(w.approveRequest())
	w.view(func(v *state.View) {
		_, err1 := v.Tenant("ten_a")
		_, err2 := v.ClientByKey([32]byte(hash("key of ten_acli_a")))
		jobs, _ := v.Jobs()
		logs, _ := v.Logs()
		if !errors.Is(err1, state.ErrNotFound) || !errors.Is(err2, state.ErrNotFound) || len(jobs) > 0 || !slices.Contains(logs, "ten_a") {
			t.Errorf("tenant %v, credential %v, jobs %v, logs %v", err1, err2, jobs, logs)
		}
	})
	w.refusedWith(w.complete("ses_2", 1, state.Approved), state.NoTenant)
	w.refusedWith(w.suspend("ten_a", true), state.NoTenant)
	w.refusedWith(w.command(command.Type_CREATE_TENANT, "", &command.CreateTenant{Tenant: tenant("ten_a"), Admin: client("ten_a", "cli_c")}), state.Exists)
	ticks, blobs := 0, 0
	for ; w.tombstone("ten_a").Purged == 0; ticks++ {
		blobs += len(w.ok(w.tick(w.now + 1)).Blobs)
		w.sound()
	}
	if ticks < 3 || blobs != 10 {
		t.Errorf("%d TICKs released %d blobs", ticks, blobs)
	}
	w.ok(w.command(command.Type_RENEW_SHARDS, "", &command.RenewShards{Renewal: &command.Renewal{Shards: []*command.Shards{{Tenant: "ten_a"}}}}))
	w.ok(w.endRenewal(uint64(len(w.log))))
	w.ok(w.wiped("nod_a", uint64(len(w.log))))
	w.ok(w.tick(w.now + 1))
	if left := w.leftOf("ten_a"); len(left) > 0 || w.tombstone("ten_a").FinalNs == 0 || w.lastAction("ten_a") != "tenant.delete.finalise ok" {
		t.Errorf("%v; left: %q; last event: %s", w.tombstone("ten_a"), left, w.lastAction("ten_a"))
	}
	w.sound()
}
