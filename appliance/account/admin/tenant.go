package admin

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/opt"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/base/task"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state"
	"gatehouse/store/tenantfile"
)

// TenantRecords lists all tenants, also the deleted ones. Each has only the requests that are still open.
func (s *Service) TenantRecords(ctx context.Context) (rows []*command.Tenant, err error) {
	if err := s.Cluster.Read(ctx); err != nil {
		return nil, err
	}
	err = s.State.View(func(v *state.View) (err error) {
		if rows, err = v.TenantRecords(); err != nil {
			return err
		}
		for _, t := range rows {
			if t.Requests, err = v.TenantRequests(t, s.Now().UnixNano()); err != nil {
				return err
			}
		}
		return nil
	})
	return rows, err
}

// Tenants is TenantRecords as the API shows it, with the deleted tenants apart.
func (s *Service) Tenants(ctx context.Context) (*api.Tenants, error) {
	rows, err := s.TenantRecords(ctx)
	out := &api.Tenants{Tenants: []api.Tenant{}}
	for _, t := range rows {
		if t.Deletion == nil {
			out.Tenants = append(out.Tenants, describeTenant(t))
		} else {
			out.Deleted = new(append(opt.Value(out.Deleted), describeTenant(t)))
		}
	}
	return out, err
}

func describeTenant(t *command.Tenant) api.Tenant {
	var open []api.TenantActionStatus
	for _, r := range t.Requests {
		open = append(open, api.TenantActionStatus{Id: r.Id, Action: api.TenantAction(r.Action), Recipients: opt.Slice(r.Recipients),
			RequestedBy: r.By.GetId(), RequestedAt: time.Unix(0, r.AtNs).UTC(), ExpiresAt: time.Unix(0, r.UntilNs).UTC(),
			ApprovedBy: opt.Of(r.ApprovedBy.GetId())})
	}
	return api.Tenant{Id: t.Id, Organisation: t.Name, CreatedAt: time.Unix(0, t.CreatedNs).UTC(), Test: opt.Of(api.TenantTest(t.Test)),
		SuspendedAt: opt.Time(t.SuspendedNs), DeletedAt: opt.Time(t.Deletion.GetAtNs()), Requests: opt.Slice(open)}
}

// tenantRecord is TenantRecords for one tenant.
func (s *Service) tenantRecord(tenant string) (t *command.Tenant, err error) {
	if id.Check(id.Tenant, tenant) != nil {
		return nil, proposal.Refusal(state.NoTenant)
	}
	err = s.State.View(func(v *state.View) (err error) {
		if t, err = v.TenantRecord(tenant); err != nil {
			return err
		}
		t.Requests, err = v.TenantRequests(t, s.Now().UnixNano())
		return err
	})
	if errors.Is(err, state.ErrNotFound) {
		return nil, proposal.Refusal(state.NoTenant)
	}
	return t, err
}

// changeTenant proposes a cluster-wide command about a tenant, and returns the tenant afterwards.
func (s *Service) changeTenant(ctx context.Context, c access.Caller, tenant string, t command.Type, payload proto.Message, action audit.Action,
	idem *proposal.Idempotency) (*api.Tenant, error) {
	if _, err := s.tenantRecord(tenant); err != nil {
		return nil, err
	}
	c.Tenant = ""
	a, err := s.Propose(ctx, c, t, payload, idem, proposal.Event(c, action, "tenant", tenant))
	switch state.Refusal(a.GetRefusal()) {
	case state.OnHold, state.UnderRetention:
		return nil, s.explainBlockers(ctx, tenant, err)
	case state.ExportOpen:
		return nil, s.explainOpenExport(tenant, err)
	case state.ProposalPending:
		return nil, problem.New(problem.Exists, "the same action was already requested for this tenant").
			WithAdvice("approve or withdraw that request; 'gatehouse tenant list' shows it")
	case state.NoChange:
		return nil, problem.New(problem.NotFound, "the tenant has no such request: it may have expired, or was withdrawn or replaced").
			WithAdvice("'gatehouse tenant list' shows the open requests")
	}
	if err != nil {
		return nil, err
	}
	row, err := s.tenantRecord(tenant)
	if err != nil {
		return nil, err
	}
	return new(describeTenant(row)), nil
}

// SuspendTenant stops a tenant from taking new work.
func (s *Service) SuspendTenant(ctx context.Context, c access.Caller, tenant string) (*api.Tenant, error) {
	return s.changeTenant(ctx, c, tenant, command.Type_SUSPEND_TENANT, &command.SuspendTenant{Tenant: tenant}, audit.TenantSuspend, nil)
}

// ResumeTenant ends a suspension, and drops a request to delete the tenant.
func (s *Service) ResumeTenant(ctx context.Context, c access.Caller, tenant string) (*api.Tenant, error) {
	if err := s.Cluster.Read(ctx); err != nil {
		return nil, err
	}
	// Only a restore sets the mark, before any node runs. So it can be checked here.
	if t, err := s.tenantRecord(tenant); err == nil && t.Deletion == nil && t.Imported.GetEmptied() {
		return nil, problem.New(problem.ClusterState,
			"a restore to a time before its import has left the tenant without data, rules and lists, so it would approve customers unscreened").
			WithAdvice("import its export into another cluster, and delete the tenant here")
	}
	return s.changeTenant(ctx, c, tenant, command.Type_SUSPEND_TENANT, &command.SuspendTenant{Tenant: tenant, Resume: true}, audit.TenantResume, nil)
}

// RequestTenantAction asks a second platform administrator to approve the deletion of a tenant, or its export to the
// given age recipients.
func (s *Service) RequestTenantAction(ctx context.Context, c access.Caller, tenant, action string, recipients []string,
	idem *proposal.Idempotency) (*api.Tenant, error) {
	if err := checkTenantAction(action, recipients); err != nil {
		return nil, err
	}
	r := &command.TenantRequest{Id: s.NewID(id.Request), Action: action, Recipients: recipients, Home: c.Tenant}
	return s.changeTenant(ctx, c, tenant, command.Type_REQUEST_TENANT_ACTION, &command.RequestTenantAction{Tenant: tenant, Request: r},
		audit.TenantRequest, idem)
}

func checkTenantAction(action string, recipients []string) error {
	switch {
	case action == state.ActionDelete && len(recipients) == 0:
		return nil
	case action == state.ActionDelete:
		return problem.New(problem.BadValue, "a deletion has no recipients").WithField("recipients")
	case action != state.ActionExport:
		return problem.New(problem.BadValue, "the action must be delete or export").WithField("action")
	case len(recipients) == 0 || len(recipients) > state.MaxRecipients:
		return problem.New(problem.BadValue, "an export needs 1 to %d recipients", state.MaxRecipients).WithField("recipients")
	}
	if err := tenantfile.CheckRecipients(recipients); err != nil {
		return problem.New(problem.BadValue, "%v", err).WithField("recipients")
	}
	return nil
}

// SettleTenantRequest approves or withdraws a request. The approval of a deletion deletes the tenant.
func (s *Service) SettleTenantRequest(ctx context.Context, c access.Caller, tenant, request string, approve bool,
	idem *proposal.Idempotency) (*api.Tenant, error) {
	if id.Check(id.Request, request) != nil {
		return nil, problem.New(problem.NotFound, "the tenant has no such request").WithField("request")
	}
	action := audit.TenantRequestWithdraw
	if approve {
		action = audit.TenantRequestApprove
	}
	return s.changeTenant(ctx, c, tenant, command.Type_SETTLE_TENANT_REQUEST,
		&command.SettleTenantRequest{Tenant: tenant, Request: request, Approve: approve}, action, idem)
}

// explainOpenExport adds to a refused deletion which export is in the way, and the commands that end it.
func (s *Service) explainOpenExport(tenant string, refusal error) error {
	t, err := s.tenantRecord(tenant)
	r := state.ExportRequest(t.GetRequests())
	if err != nil || r == nil {
		return refusal
	}
	status, first := "is approved but was not received", ""
	if r.ApprovedBy == nil {
		status, first = "awaits approval", "have it approved and "
	}
	advice := fmt.Sprintf("%sdownload it with 'gatehouse tenant export %s --out FILE', or withdraw it with 'gatehouse tenant withdraw %s %s'",
		first, tenant, tenant, r.Id)
	return problem.New(problem.TenantInUse, "the tenant cannot be deleted yet: its export %s %s", r.Id, status).WithAdvice(advice)
}

// explainBlockers adds to a refused deletion how many holds and retention periods are in the way, and until when. It
// counts in short views, because a tenant may have millions of customers.
func (s *Service) explainBlockers(ctx context.Context, tenant string, refusal error) error {
	t, err := s.tenantRecord(tenant)
	var b state.DeletionBlockers
	for after, more := "", true; more && err == nil; more = after != "" {
		err = errors.Join(ctx.Err(), s.State.View(func(v *state.View) (err error) { after, err = v.CountDeletionBlockers(t, after, &b); return err }))
		task.NoteProgress(ctx)
	}
	if err != nil || b.Holds+b.People == 0 {
		return refusal
	}
	var reasons []string
	kind, advice := problem.TenantInUse, "leave it suspended until retention has deleted its people"
	if b.Unapproved {
		advice = "its retention periods are only proposed: its staff must approve or withdraw them; 'gatehouse retention show' shows them the proposal"
	}
	if b.Holds > 0 {
		until := "the last until " + formatDate(b.HoldsUntilNs)
		if b.OpenEndedHold {
			until = "at least one without an end date"
		}
		reasons = append(reasons, fmt.Sprintf("legal holds: %d, %s", b.Holds, until))
		kind, advice = problem.OnHold, "the tenant's compliance staff must lift the holds, which they can do while it is suspended"
	}
	if ended := b.People - b.Customers; ended > 0 {
		reasons = append(reasons, fmt.Sprintf("people under retention: %d, the last until %s", ended, formatDate(b.RetainedNs)))
	}
	if b.Customers > 0 {
		reasons = append(reasons, fmt.Sprintf("customers whose relationship has not ended, so that their retention has not begun: %d", b.Customers))
	}
	return problem.New(kind, "the tenant cannot be deleted yet (%s)", strings.Join(reasons, "; ")).WithAdvice(advice)
}

func formatDate(ns int64) string { return time.Unix(0, ns).UTC().Format(time.DateOnly) }
