package state

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"
	"time"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// Actions on a tenant that one platform administrator requests and another approves.
const (
	ActionDelete = "delete"
	ActionExport = "export"
)

const (
	// ExportApprovalTTL is how long an approved export may be started, or repeated after a broken download.
	ExportApprovalTTL = 24 * time.Hour
	// MaxRecipients limits the public keys to which one export is encrypted.
	MaxRecipients = 8
	// maxRecipient fits a post-quantum age recipient, which has about 2,000 characters.
	maxRecipient = 4096
)

func isValidTenantRequest(r *command.TenantRequest) bool {
	if !rule.IsValidName(r.GetId()) || !rule.IsValidName(r.Home) || len(r.Recipients) > MaxRecipients ||
		slices.ContainsFunc(r.Recipients, func(s string) bool { return s == "" || len(s) > maxRecipient }) {
		return false
	}
	return r.Action == ActionDelete && len(r.Recipients) == 0 || r.Action == ActionExport && len(r.Recipients) > 0
}

// requestTenantAction stores a request. A requester who repeats it replaces it, so that an administrator who was
// created since can approve it.
func (a *applier) requestTenantAction(p *command.RequestTenantAction) error {
	if !isValidTenantRequest(p.Request) {
		return rule.Refuse(Malformed)
	}
	t, err := a.loadLiveTenant(p.Tenant)
	if err != nil {
		return err
	}
	now, action := a.MonotonicTime(), p.Request.Action
	others, err := tenantRequests(a, t, now)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(others, func(o *command.TenantRequest) bool {
		return o.Action == action && (o.By.GetId() != a.Actor.GetId() || isDeletionApproved(o))
	}) {
		return rule.Refuse(ProposalPending)
	}
	if action == ActionDelete {
		if _, err := a.checkDeletable(t, ""); err != nil {
			return err
		}
	}

	kind := tenantRequestKind(action)
	open := a.newProposal(kind, p.Request.Home, t.Id)
	open.AtNs = a.ProposedAtNs
	open.Request = &command.TenantRequest{Id: p.Request.Id, Action: action, Recipients: p.Request.Recipients, UntilNs: now + int64(kind.Spec().TTL)}
	if t.Requests, err = openTenantRequests(a, t, now); err != nil {
		return err
	}
	a.dropTenantRequest(t, action)
	if err := a.propose(t, open); err != nil {
		return err
	}

	r := tenantRequestOf(open)
	a.Answer.Id = r.Id
	describeTenantRequest(a.Events[0], r)
	if err := a.logTenantEvent(t.Id, audit.TenantRequest); err != nil {
		return err
	}
	if err := a.Store(table.Tenants, table.Key(t.Id), t); err != nil || !isFree(a, r.Home) {
		return err
	}
	return a.settleTenantRequest(&command.SettleTenantRequest{Tenant: t.Id, Request: r.Id, Approve: true})
}

// settleTenantRequest approves or withdraws a request. Four eyes are required whatever any tenant's settings say.
func (a *applier) settleTenantRequest(p *command.SettleTenantRequest) error {
	t, r, err := a.loadTenantRequest(p.Tenant, p.Request)
	if err != nil {
		return err
	}
	a.Answer.Id = t.Id
	describeTenantRequest(a.Events[0], r)
	rule.AddFact(a.Events[0], "requested_by", r.By.GetId())
	switch {
	case !p.Approve:
		a.dropTenantRequest(t, r.Action)
		if err := a.logTenantEvent(t.Id, audit.TenantRequestWithdraw); err != nil {
			return err
		}
		return a.Store(table.Tenants, table.Key(t.Id), t)
	case r.ApprovedBy != nil:
		a.Events = nil // no change, so no audit event
		return nil
	}
	if err := a.requireFourEyesIn(tenantRequestKind(r.Action), r.Home, &command.Proposal{By: r.By, AtNs: r.AtNs}); err != nil {
		return err
	}
	if t, r, err = a.loadTenantRequest(p.Tenant, p.Request); err != nil { // the check may have changed the home tenant's row
		return err
	}
	if !slices.Contains(t.Requests, r) { // once it is approved, the tenant's row has it until it is carried out
		a.dropTenantRequest(t, r.Action)
		t.Requests = append(t.Requests, r)
	}
	r.ApprovedBy = a.Actor
	r.ApprovedNs = a.ProposedAtNs
	r.UntilNs = a.MonotonicTime() + int64(ExportApprovalTTL)
	if err := a.logTenantEvent(t.Id, audit.TenantRequestApprove); err != nil {
		return err
	}
	if r.Action == ActionDelete {
		return a.carryOutDeletion(t, r)
	}
	return a.Store(table.Tenants, table.Key(t.Id), t)
}

// loadTenantRequest returns a tenant and its open request with this id, or refuses the command.
func (a *applier) loadTenantRequest(tenant, id string) (*command.Tenant, *command.TenantRequest, error) {
	t, err := a.loadLiveTenant(tenant)
	if err != nil {
		return nil, nil, err
	}
	if t.Requests, err = openTenantRequests(a, t, a.MonotonicTime()); err != nil {
		return nil, nil, err
	}
	all, err := tenantRequests(a, t, a.MonotonicTime())
	i := slices.IndexFunc(all, func(r *command.TenantRequest) bool { return r.Id == id })
	if i < 0 {
		return nil, nil, cmp.Or(err, rule.Refuse(NoChange))
	}
	return t, all[i], nil
}

func tenantRequestKind(action string) ProposalKind {
	if action == ActionDelete {
		return ProposedTenantDeletion
	}
	return ProposedTenantExport
}

// tenantRequests is openTenantRequests with those that are only proposed.
func tenantRequests(r db.Scanner, t *command.Tenant, ns int64) ([]*command.TenantRequest, error) {
	all := &command.Tenant{Requests: slices.Clone(t.Requests)}
	if err := showProposals(r, all, "", t.Id, ProposedTenantExport, ProposedTenantDeletion); err != nil {
		return nil, err
	}
	return openTenantRequests(r, all, ns)
}

// openTenantRequests returns the requests that have not expired at time ns, and whose requester and approver are still
// platform administrators. That is checked on every read, so a request needs no deadline. An approved deletion stays.
func openTenantRequests(r db.Reader, t *command.Tenant, ns int64) (open []*command.TenantRequest, err error) {
	for _, one := range t.Requests {
		over := one.UntilNs <= ns
		for _, by := range []*command.Actor{one.By, one.ApprovedBy} {
			if by != nil && !over {
				if over, err = hasAdministratorLeft(r, one.Home, by); err != nil {
					return nil, err
				}
			}
		}
		if !over {
			if over, err = hasProposerLeft(r, one.Home, &command.Proposal{By: one.By, AtNs: one.AtNs}); err != nil {
				return nil, err
			}
		}
		if !over || isDeletionApproved(one) {
			open = append(open, one)
		}
	}
	return open, nil
}

// isDeletionApproved reports whether r is a deletion that waits only for the check of the retention periods.
func isDeletionApproved(r *command.TenantRequest) bool {
	return r.Action == ActionDelete && r.ApprovedBy != nil
}

// ExportRequest returns the request for an export among a tenant's open requests, or nil. A receipt ends that request.
func ExportRequest(open []*command.TenantRequest) *command.TenantRequest {
	if i := slices.IndexFunc(open, func(r *command.TenantRequest) bool { return r.Action == ActionExport }); i >= 0 {
		return open[i]
	}
	return nil
}

// dropTenantRequest drops the request for an action, whether it is approved or not.
func (a *applier) dropTenantRequest(t *command.Tenant, action string) {
	a.endProposal(t, tenantRequestKind(action), t.Id)
	t.Requests = slices.DeleteFunc(t.Requests, func(r *command.TenantRequest) bool { return r.Action == action })
}

// describeTenantRequest adds a request to an event. A recipient can be too long for a fact, so they are hashed.
func describeTenantRequest(e *command.Event, r *command.TenantRequest) {
	rule.AddFact(e, "request", r.Id)
	rule.AddFact(e, "action", r.Action)
	if len(r.Recipients) > 0 {
		sum := sha256.Sum256([]byte(strings.Join(r.Recipients, "\n") + "\n"))
		rule.AddFact(e, "recipients_sha256", hex.EncodeToString(sum[:]))
	}
}

// TenantRequests returns a tenant's requests that are open at time ns: those that await approval, and approved ones
// (ApprovedBy) that are not carried out yet. There is at most one for each action.
func (v *View) TenantRequests(t *command.Tenant, ns int64) ([]*command.TenantRequest, error) {
	return tenantRequests(v, t, max(ns, v.Time()))
}
