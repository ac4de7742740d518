package rest

import (
	"net/http"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
)

func (s *Server) ListTenantKeys(w http.ResponseWriter, r *http.Request) {
	s.handle(w, r, func(access.Caller) error { return s.writeTenantKeys(w, r, "") })
}

func (s *Server) SetTenantKey(w http.ResponseWriter, r *http.Request, tenant string) {
	s.handle(w, r, func(c access.Caller) error {
		var in api.TenantKeyRequest
		if _, err := readJSON(r, &in); err != nil {
			return err
		}
		if err := s.TenantKeys.Set(r.Context(), c, tenant, in.HsmKey, in.Create != nil && *in.Create); err != nil {
			return err
		}
		return s.writeTenantKeys(w, r, tenant)
	})
}

func (s *Server) RemoveTenantKey(w http.ResponseWriter, r *http.Request, tenant string) {
	s.handle(w, r, func(c access.Caller) error {
		if err := s.TenantKeys.Remove(r.Context(), c, tenant); err != nil {
			return err
		}
		return s.writeTenantKeys(w, r, tenant)
	})
}

// writeTenantKeys responds with the status of one tenant, or of all if tenant is empty.
func (s *Server) writeTenantKeys(w http.ResponseWriter, r *http.Request, tenant string) error {
	all, err := s.TenantKeys.Status(r.Context())
	if err != nil {
		return err
	}
	out := api.TenantKeys{Tenants: []api.TenantKey{}}
	for _, t := range all {
		if tenant != "" && t.Tenant != tenant {
			continue
		}
		one := api.TenantKey{Tenant: t.Tenant, Organisation: t.Name, HsmKey: t.Label, EnabledAt: t.Since,
			SubjectsProtectedAt: ptrOrNil(t.SubjectsSince), Complete: t.Complete}
		for _, n := range t.Nodes {
			one.Nodes = append(one.Nodes, api.TenantKeyNode{Node: n.Node, Name: n.Name, State: n.State, Problem: ptrOrNil(n.Problem)})
		}
		out.Tenants = append(out.Tenants, one)
	}
	return writeJSON(w, http.StatusOK, out)
}
