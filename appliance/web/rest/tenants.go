package rest

import (
	"context"
	"net/http"
	"slices"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/store/command"
)

func (s *Server) ListTenants(w http.ResponseWriter, r *http.Request) {
	s.handle(w, r, func(access.Caller) error {
		rows, err := s.Admin.TenantRecords(r.Context())
		if err != nil {
			return err
		}
		out, deleted := api.Tenants{Tenants: []api.Tenant{}}, []api.Tenant{}
		for _, t := range rows {
			if t.Deletion != nil {
				deleted = append(deleted, tenantResponse(t))
			} else {
				out.Tenants = append(out.Tenants, tenantResponse(t))
			}
		}
		if len(deleted) > 0 {
			out.Deleted = &deleted
		}
		return writeJSON(w, http.StatusOK, out)
	})
}

func tenantResponse(t *command.Tenant) api.Tenant {
	out := api.Tenant{Id: t.Id, Organisation: t.Name, CreatedAt: timeFromNs(t.CreatedNs), Test: ptrOrNil(api.TenantTest(t.Test))}
	if t.SuspendedNs != 0 {
		out.SuspendedAt = new(timeFromNs(t.SuspendedNs))
	}
	if t.Deletion != nil {
		out.DeletedAt = new(timeFromNs(t.Deletion.AtNs))
	}
	var open []api.TenantActionStatus
	for _, r := range t.Requests {
		one := api.TenantActionStatus{Id: r.Id, Action: api.TenantAction(r.Action), RequestedBy: r.By.GetId(), RequestedAt: timeFromNs(r.AtNs),
			ExpiresAt: timeFromNs(r.UntilNs), ApprovedBy: ptrOrNil(r.ApprovedBy.GetId())}
		if len(r.Recipients) > 0 {
			one.Recipients = &r.Recipients
		}
		open = append(open, one)
	}
	if len(open) > 0 {
		out.Requests = &open
	}
	return out
}

// handleTenant runs a handler that responds with a tenant.
func (s *Server) handleTenant(w http.ResponseWriter, r *http.Request, do func(access.Caller) (*command.Tenant, error)) {
	s.handle(w, r, func(c access.Caller) error {
		t, err := do(c)
		if err != nil {
			return err
		}
		return writeJSON(w, http.StatusOK, tenantResponse(t))
	})
}

func (s *Server) SuspendTenant(w http.ResponseWriter, r *http.Request, tenant string) {
	s.handleTenant(w, r, func(c access.Caller) (*command.Tenant, error) {
		if err := requireNoBody(r); err != nil {
			return nil, err
		}
		return s.Admin.SuspendTenant(r.Context(), c, tenant)
	})
}

func (s *Server) ResumeTenant(w http.ResponseWriter, r *http.Request, tenant string) {
	s.handleTenant(w, r, func(c access.Caller) (*command.Tenant, error) { return s.Admin.ResumeTenant(r.Context(), c, tenant) })
}

func (s *Server) RequestTenantAction(w http.ResponseWriter, r *http.Request, tenant string, params api.RequestTenantActionParams) {
	s.handleTenant(w, r, func(c access.Caller) (*command.Tenant, error) {
		var in api.TenantActionRequest
		idem, err := s.readIdempotent(r, c, &in, params.IdempotencyKey)
		if err != nil {
			return nil, err
		}
		var recipients []string
		if in.Recipients != nil {
			recipients = *in.Recipients
		}
		return s.Admin.RequestTenantAction(r.Context(), c, tenant, string(in.Action), recipients, idem)
	})
}

func (s *Server) ApproveTenantAction(w http.ResponseWriter, r *http.Request, tenant string, params api.ApproveTenantActionParams) {
	s.handleTenant(w, r, func(c access.Caller) (*command.Tenant, error) {
		var in api.TenantActionApproval
		idem, err := s.readIdempotent(r, c, &in, params.IdempotencyKey)
		if err != nil {
			return nil, err
		}
		return s.Admin.SettleTenantRequest(r.Context(), c, tenant, in.Request, in.Approve, idem)
	})
}

func (s *Server) GetTenantCertificate(w http.ResponseWriter, r *http.Request, tenant string) {
	s.handle(w, r, func(c access.Caller) error {
		k, err := s.Subjects.TenantCertificate(r.Context(), c, tenant)
		if err != nil {
			return err
		}
		return s.writeCertificate(w, k)
	})
}

// deletedTenantLog returns the name of a deleted tenant's audit log. Nobody of the tenant is left to read it, so the
// platform administrators may.
func (s *Server) deletedTenantLog(ctx context.Context, c access.Caller, tenant string) (string, error) {
	if !c.HasRole(access.PlatformAdmin) {
		return "", problem.New(problem.Forbidden, "the log of a deleted tenant requires the role platform_admin").WithField("deleted_tenant")
	}
	rows, err := s.Admin.TenantRecords(ctx)
	if err == nil && !slices.ContainsFunc(rows, func(t *command.Tenant) bool { return t.Id == tenant && t.Deletion != nil }) {
		err = problem.New(problem.NotFound, "there is no such deleted tenant").WithField("deleted_tenant")
	}
	return tenant, err
}

// exportedLog returns the name of the log that a request for an audit bundle selects.
func (s *Server) exportedLog(ctx context.Context, c access.Caller, in *api.AuditRange) (string, error) {
	switch {
	case in.DeletedTenant == nil:
		return s.selectLog(c, (*string)(in.Log))
	case in.Nonce != nil || in.Recipient != nil || in.Log != nil && *in.Log != "tenant":
		return "", problem.New(problem.BadValue, "the log of a deleted tenant is closed and has no personal data left: leave out nonce, recipient and log").
			WithField("deleted_tenant")
	}
	return s.deletedTenantLog(ctx, c, *in.DeletedTenant)
}
