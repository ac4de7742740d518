package rest

import (
	"encoding/hex"
	"io"
	"mime"
	"net/http"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/store/id"
	"gatehouse/store/tenantfile"
)

func (s *Server) ImportTenant(w http.ResponseWriter, r *http.Request, tenant api.TenantID, params api.ImportTenantParams) {
	s.handle(w, r, func(c access.Caller) error {
		if kind, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type")); kind != "application/x-tar" && kind != "application/octet-stream" {
			return problem.New(problem.BadMediaType, "the body must be the decrypted export, as application/x-tar")
		}
		done, err := s.Imports.Import(r.Context(), c, tenant, derefString(params.Name), &unhurriedBody{r.Body, http.NewResponseController(w)})
		if err != nil {
			return err
		}
		m := done.Manifest
		out := api.TenantImported{Tenant: done.Tenant.Id, Organisation: done.Tenant.Name, Cluster: m.Cluster, ExportedAt: m.Created.UTC(),
			Digest: hex.EncodeToString(done.Summary.Digest[:]), Sessions: m.Rows("sessions"),
			Files: m.Rows(tenantfile.BlobsTable) - done.Summary.DeletedBlobs, FilesDeleted: done.Summary.DeletedBlobs}
		for _, l := range m.Logs {
			out.Events += l.Size
		}
		return writeJSON(w, http.StatusCreated, out)
	})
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

func (s *Server) ListTenantImports(w http.ResponseWriter, r *http.Request) {
	s.handle(w, r, func(access.Caller) error {
		all, err := s.Imports.Imports(r.Context())
		if err != nil {
			return err
		}
		out := api.TenantImports{Imports: []api.TenantImport{}}
		for _, is := range all {
			out.Imports = append(out.Imports, api.TenantImport{Tenant: is.Tenant, Organisation: is.Name, Cluster: is.Cluster, Rows: int64(is.Rows),
				StartedBy: is.By.GetId(), StartedAt: time.Unix(0, is.BegunNs).UTC(), ProgressAt: time.Unix(0, is.ProgressNs).UTC(), Abandoned: is.Table != ""})
		}
		return writeJSON(w, http.StatusOK, out)
	})
}

func (s *Server) AbandonTenantImport(w http.ResponseWriter, r *http.Request, tenant api.TenantID) {
	s.handle(w, r, func(c access.Caller) error {
		if err := id.Check(id.Tenant, tenant); err != nil {
			return problem.New(problem.NotFound, "the tenant has no unfinished import")
		}
		if err := s.Imports.Abandon(r.Context(), c, tenant); err != nil {
			return err
		}
		w.WriteHeader(http.StatusNoContent)
		return nil
	})
}
