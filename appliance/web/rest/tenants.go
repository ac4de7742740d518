package rest

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"mime"
	"net/http"
	"slices"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/opt"
	"gatehouse/appliance/base/problem"
	"gatehouse/store/blob"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/tenantfile"
)

func (s *Server) listTenants(r *request) (*api.Tenants, error) {
	return s.Admin.Tenants(r.ctx)
}

func (s *Server) suspendTenant(r *request, tenant string) (*api.Tenant, error) {
	return s.Admin.SuspendTenant(r.ctx, r.who, tenant)
}

func (s *Server) resumeTenant(r *request, tenant string) (*api.Tenant, error) {
	return s.Admin.ResumeTenant(r.ctx, r.who, tenant)
}

func (s *Server) requestTenantAction(r *request, tenant string, in api.TenantActionRequest) (*api.Tenant, error) {
	if err := r.checkReplay(); err != nil {
		return nil, err
	}
	return s.Admin.RequestTenantAction(r.ctx, r.who, tenant, string(in.Action), opt.Value(in.Recipients), r.idem)
}

func (s *Server) approveTenantAction(r *request, tenant string, in api.TenantActionApproval) (*api.Tenant, error) {
	if err := r.checkReplay(); err != nil {
		return nil, err
	}
	return s.Admin.SettleTenantRequest(r.ctx, r.who, tenant, in.Request, in.Approve, r.idem)
}

func (s *Server) getTenantCertificate(r *request, tenant string) (*api.ErasureCertificate, error) {
	return s.certificateResult(s.Subjects.TenantCertificate(r.ctx, r.who, tenant))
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

func (s *Server) listTenantKeys(r *request) (*api.TenantKeys, error) {
	return s.tenantKeys(r, "")
}

func (s *Server) setTenantKey(r *request, tenant string, in api.TenantKeyRequest) (*api.TenantKeys, error) {
	if err := s.TenantKeys.Set(r.ctx, r.who, tenant, in.HsmKey, opt.Value(in.Create)); err != nil {
		return nil, err
	}
	return s.tenantKeys(r, tenant)
}

func (s *Server) removeTenantKey(r *request, tenant string) (*api.TenantKeys, error) {
	if err := s.TenantKeys.Remove(r.ctx, r.who, tenant); err != nil {
		return nil, err
	}
	return s.tenantKeys(r, tenant)
}

// tenantKeys returns the status of one tenant, or of all if tenant is empty.
func (s *Server) tenantKeys(r *request, tenant string) (*api.TenantKeys, error) {
	all, err := s.TenantKeys.Status(r.ctx)
	if err != nil {
		return nil, err
	}
	out := api.TenantKeys{Tenants: []api.TenantKey{}}
	for _, t := range all {
		if tenant != "" && t.Tenant != tenant {
			continue
		}
		one := api.TenantKey{Tenant: t.Tenant, Organisation: t.Name, HsmKey: t.Label, EnabledAt: t.Since,
			SubjectsProtectedAt: opt.Of(t.SubjectsSince), Complete: t.Complete}
		for _, n := range t.Nodes {
			one.Nodes = append(one.Nodes, api.TenantKeyNode{Node: n.Node, Name: n.Name, State: n.State, Problem: opt.Of(n.Problem)})
		}
		out.Tenants = append(out.Tenants, one)
	}
	return &out, nil
}

func (s *Server) listTenantExports(r *request, tenant string) (*api.TenantExports, error) {
	status, err := s.TenantExports.Status(r.ctx, tenant)
	if err != nil {
		return nil, err
	}
	all := []api.TenantExport{}
	for _, x := range status.Exports {
		one := api.TenantExport{Id: x.Id, Status: api.TenantExportStatusUnconfirmed, DataAt: new(timeFromNs(x.Last.GetTimeNs())), Failure: opt.Of(x.Failure)}
		if x.ReceivedNs != 0 {
			one.Status, one.ReceivedAt, one.Sha256 = api.TenantExportStatusReceived, new(timeFromNs(x.ReceivedNs)), new(hex.EncodeToString(x.Sha256))
		}
		all = append(all, one)
	}
	if open := status.Request; open != nil {
		i := slices.IndexFunc(all, func(x api.TenantExport) bool { return x.Id == open.Id })
		if i < 0 {
			i, all = len(all), append(all, api.TenantExport{Id: open.Id})
		}
		all[i].Status, all[i].ExpiresAt = api.TenantExportStatusRequested, new(timeFromNs(open.UntilNs))
		if open.ApprovedBy != nil {
			all[i].Status = api.TenantExportStatusApproved
		}
	}
	return &api.TenantExports{Exports: all}, nil
}

func (s *Server) downloadTenantExport(r *request, tenant, export string, params api.DownloadTenantExportParams) error {
	control := http.NewResponseController(r.w)
	if err := control.SetWriteDeadline(time.Time{}); err != nil { // copying a large tenant's records takes minutes
		return err
	}
	download, err := s.TenantExports.Start(r.ctx, r.who, tenant, export, opt.Value(params.SkipLost))
	if err != nil {
		return err
	}
	defer download.Close()
	r.w.Header().Set("Content-Type", "application/octet-stream")
	r.w.Header().Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": tenant + ".tar.age"}))
	r.w.WriteHeader(http.StatusOK)
	if err := download.Write(r.ctx, &steadyWriter{r.w, control}); err != nil {
		if errors.Is(err, blob.ErrSync) {
			s.Fatal(err)
		}
		s.Log.Warn("the export of a tenant was cut off", "tenant", tenant, "request", r.who.Request, "error", err)
		panic(http.ErrAbortHandler) // so that the client sees that the response is incomplete
	}
	return nil
}

func (s *Server) confirmTenantExport(r *request, tenant, export string, in api.TenantExportReceipt) (*api.TenantExports, error) {
	sum, err := hex.DecodeString(in.Sha256)
	if err != nil || len(sum) != sha256.Size {
		return nil, problem.New(problem.BadValue, "sha256 must have 64 hexadecimal digits").WithField("sha256")
	}
	if err := s.TenantExports.Confirm(r.ctx, r.who, tenant, export, sum); err != nil {
		return nil, err
	}
	return s.listTenantExports(r, tenant)
}

func (s *Server) listTenantErasures(r *request, tenant string, params api.ListTenantErasuresParams) (*api.TenantErasures, error) {
	if err := http.NewResponseController(r.w).SetWriteDeadline(time.Now().Add(exportTimeout)); err != nil {
		return nil, err
	}
	x, list, err := s.TenantExports.Erasures(r.ctx, r.who, tenant, opt.Value(params.Export), opt.Value(params.Expired))
	if err != nil {
		return nil, err
	}
	return &api.TenantErasures{Tenant: tenant, Export: x.Id, Since: timeFromNs(x.First.GetTimeNs()),
		Subjects: append([]string{}, list.Subjects...), ExpiredOmitted: list.Expired, LinkedMissing: list.Unnamed}, nil
}

func (s *Server) importTenant(r *request, tenant string, params api.ImportTenantParams) (*api.TenantImported, error) {
	if kind, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type")); kind != "application/x-tar" && kind != "application/octet-stream" {
		return nil, problem.New(problem.BadMediaType, "the body must be the decrypted export, as application/x-tar")
	}
	done, err := s.Imports.Import(r.ctx, r.who, tenant, opt.Value(params.Name), &unhurriedBody{r.Body, http.NewResponseController(r.w)})
	if err != nil {
		return nil, err
	}
	m := done.Manifest
	out := api.TenantImported{Tenant: done.Tenant.Id, Organisation: done.Tenant.Name, Cluster: m.Cluster, ExportedAt: m.Created.UTC(),
		Digest: hex.EncodeToString(done.Summary.Digest[:]), Sessions: m.Rows("sessions"),
		Files: m.Rows(tenantfile.BlobsTable) - done.Summary.DeletedBlobs, FilesDeleted: done.Summary.DeletedBlobs}
	for _, l := range m.Logs {
		out.Events += l.Size
	}
	return &out, nil
}

// unhurriedBody lifts the deadline of the response once the whole body has arrived, because checking and committing a
// large tenant takes as long as it takes.
type unhurriedBody struct {
	body    io.Reader
	control *http.ResponseController
}

func (b *unhurriedBody) Read(p []byte) (int, error) {
	n, err := b.body.Read(p)
	if err == io.EOF {
		if err := b.control.SetWriteDeadline(time.Time{}); err != nil {
			return n, err
		}
	}
	return n, err
}

func (s *Server) listTenantImports(r *request) (*api.TenantImports, error) {
	all, err := s.Imports.Imports(r.ctx)
	if err != nil {
		return nil, err
	}
	out := api.TenantImports{Imports: []api.TenantImport{}}
	for _, is := range all {
		out.Imports = append(out.Imports, api.TenantImport{Tenant: is.Tenant, Organisation: is.Name, Cluster: is.Cluster, Rows: int64(is.Rows),
			StartedBy: is.By.GetId(), StartedAt: time.Unix(0, is.BegunNs).UTC(), ProgressAt: time.Unix(0, is.ProgressNs).UTC(), Abandoned: is.Table != ""})
	}
	return &out, nil
}

func (s *Server) abandonTenantImport(r *request, tenant string) error {
	if err := id.Check(id.Tenant, tenant); err != nil {
		return problem.New(problem.NotFound, "the tenant has no unfinished import")
	}
	if err := s.Imports.Abandon(r.ctx, r.who, tenant); err != nil {
		return err
	}
	r.w.WriteHeader(http.StatusNoContent)
	return nil
}
