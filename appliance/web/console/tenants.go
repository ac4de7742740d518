package console

import (
	"slices"
	"strings"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/review/approval"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/ui"
)

const tenantsPath = "/console/tenants"

// tenantRoutes returns the routes of the page Tenants.
func tenantRoutes() []route {
	change := func(operation, path string, leaves audit.Action, do func(v rc, tenant string) (done string, err error)) route {
		return post(operation, tenantsPath+path, like(operation), leaves, 0, requireStepUp(func(v rc) error { return v.back(do(v, v.typed("tenant"))) }))
	}
	return []route{
		get("openTenants", tenantsPath, like("listTenants"), "", 0, show("Tenants", rc.tenantsPage)),
		get("downloadTenantCertificate", tenantsPath+"/certificate", like("getTenantCertificate"), "", 0, rc.downloadTenantCertificate),
		change("suspendTenant", "/suspend", audit.TenantSuspend, rc.suspendTenant),
		change("resumeTenant", "/resume", audit.TenantResume, rc.resumeTenant),
		change("requestTenantAction", "/delete", audit.TenantRequest, rc.requestTenantDeletion),
		change("approveTenantAction", "/approval", audit.TenantRequestApprove, rc.settleTenantRequest),
	}
}

func (v *requestContext) tenantsPage() (*ui.Tenants, error) {
	rows, err := v.Admin.TenantRecords(v.ctx())
	if err != nil {
		return nil, err
	}
	p := &ui.Tenants{}
	for _, t := range rows {
		one := ui.Tenant{ID: t.Id, Name: t.Name, Test: t.Test != "", Own: t.Id == v.who.Tenant, Created: timeFromNs(t.CreatedNs)}
		switch {
		case t.Deletion != nil:
			one.Deleted, one.Final = timeFromNs(t.Deletion.AtNs), t.Deletion.FinalNs != 0
		case t.SuspendedNs != 0:
			one.Suspended = timeFromNs(t.SuspendedNs)
		}
		for _, r := range t.Requests {
			request := ui.TenantRequest{ID: r.Id, Tenant: t.Id, Name: t.Name, Delete: r.Action == state.ActionDelete, Recipients: r.Recipients,
				By: v.actorLabel(r.By.GetId()), Own: r.By.GetId() == v.who.Client, At: timeFromNs(r.AtNs), Expires: timeFromNs(r.UntilNs)}
			kind := map[bool]state.ProposalKind{true: state.ProposedTenantDeletion, false: state.ProposedTenantExport}[request.Delete]
			request.WhyNot = v.whyNotApprove(kind, t.Id)
			if r.ApprovedBy != nil {
				request.Approver = v.actorLabel(r.ApprovedBy.Id)
			}
			one.DeletionRequested = one.DeletionRequested || request.Delete
			p.Requests = append(p.Requests, request)
		}
		p.Tenants = append(p.Tenants, one)
	}
	return p, nil
}

func (v *requestContext) suspendTenant(tenant string) (string, error) {
	_, err := v.Admin.SuspendTenant(v.ctx(), v.who, tenant)
	return "tenant-suspended", err
}

func (v *requestContext) resumeTenant(tenant string) (string, error) {
	_, err := v.Admin.ResumeTenant(v.ctx(), v.who, tenant)
	return "tenant-resumed", err
}

func (v *requestContext) requestTenantDeletion(tenant string) (string, error) {
	_, err := v.Admin.RequestTenantAction(v.ctx(), v.who, tenant, state.ActionDelete, nil, nil)
	return "waits", err
}

func (v *requestContext) settleTenantRequest(tenant string) (string, error) {
	request, approve := v.r.PostForm.Get("request"), v.r.PostForm.Get("approve") == "yes"
	rows, err := v.Admin.TenantRecords(v.ctx())
	if err != nil {
		return "", err
	}
	isDeletion := func(r *command.TenantRequest) bool { return r.Id == request && r.Action == state.ActionDelete }
	deletes := approve && slices.ContainsFunc(rows, func(t *command.Tenant) bool { return slices.ContainsFunc(t.Requests, isDeletion) })
	if deletes && strings.TrimSpace(v.r.PostForm.Get("typed")) != tenant {
		return "", problem.New(problem.BadValue, "the id that you typed is not the tenant's, so nothing was deleted").WithField("typed").
			WithAdvice("type the tenant's id to confirm the deletion")
	}
	t, err := v.Admin.SettleTenantRequest(v.ctx(), v.who, tenant, request, approve, nil)
	switch {
	case !approve:
		return "dropped", err
	case err == nil && t.DeletedAt != nil:
		return "tenant-deleted", err
	}
	return "tenant-approved", err
}

func (v *requestContext) downloadTenantCertificate() error {
	return v.sendCertificate(v.Subjects.TenantCertificate(v.ctx(), v.who, v.r.URL.Query().Get("tenant")))
}

// describeTenantRequest describes a request on the page Approvals. It is approved on the page Tenants, which shows an
// export's recipients and asks for the id of a tenant to delete.
func describeTenantRequest(a *ui.Approval, r *approval.Request) {
	tenant := r.Row.(*command.Tenant)
	a.Link = tenantsPath
	a.Title, a.Icon = "Delete the tenant "+tenant.Name, "erase"
	a.Text = "All its data and keys would be destroyed. Only its audit log would stay."
	if r.Kind == state.ProposedTenantExport {
		a.Title, a.Icon = "Export the tenant "+tenant.Name, "download"
		a.Text = "Whoever holds a recipient's private key could read all its data."
	}

	a.Reject = &ui.Action{
		Path:   tenantsPath + "/approval",
		Fields: []ui.Pair{{Name: "tenant", Value: tenant.Id}, {Name: "request", Value: tenant.Requests[0].Id}, {Name: "approve", Value: "no"}},
	}
}
