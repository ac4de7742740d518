// Package tenantmove moves a tenant between clusters: one exports it to an encrypted file, and the other imports that.
package tenantmove

import (
	"context"
	"errors"
	"io"
	"slices"
	"sync"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/ops/auditlog"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// ExporterConfig holds the dependencies of a Service.
type ExporterConfig struct {
	proposal.Backend
	AuditLog *auditlog.Service
	// Blobs returns the stored bytes of a blob and their number, wherever the cluster keeps them.
	Blobs interface {
		OpenRaw(ctx context.Context, name string) (io.ReadCloser, int64, error)
	}
	// Dir takes the temporary copy of a tenant's rows, while HasSpace allows it.
	Dir      string
	HasSpace func(bytes uint64) bool
	Version  string
}

// Exporter writes the export of a tenant once two platform administrators have approved it, and lists the people who
// were erased since an export. It is safe for concurrent use.
//
// It must never let a key leave the process or reach the disk without encryption, and never send a byte before the
// download is in the audit log.
type Exporter struct {
	ExporterConfig
	running sync.Mutex // held during a download, which takes disk space and most of a core
}

// NewExporter returns an Exporter.
func NewExporter(c ExporterConfig) *Exporter { return &Exporter{ExporterConfig: c} }

// ExportStatus describes the exports of a tenant.
type ExportStatus struct {
	Request *command.TenantRequest  // the open one, approved or not; nil if there is none
	Exports []*command.TenantExport // of which a download has started, the oldest first
}

// Status returns the exports of a tenant, which may have been deleted.
func (e *Exporter) Status(ctx context.Context, tenant string) (status ExportStatus, err error) {
	if err := e.Cluster.Read(ctx); err != nil {
		return status, err
	}
	err = e.State.View(func(v *state.View) error {
		t, err := v.TenantRecord(tenant)
		if err != nil {
			return tenantError(err)
		}
		status.Exports = t.Exports
		status.Request, err = e.openRequest(v, t)
		return err
	})
	return status, err
}

// openRequest returns the request to export a tenant, or nil.
func (e *Exporter) openRequest(v *state.View, t *command.Tenant) (*command.TenantRequest, error) {
	all, err := v.TenantRequests(t, e.Now().UnixNano())
	return state.ExportRequest(all), err
}

// approvedRequest returns a tenant and the approved request with this id.
func (e *Exporter) approvedRequest(v *state.View, tenant, export string) (*command.Tenant, *command.TenantRequest, error) {
	t, err := v.Tenant(tenant)
	if err != nil {
		return nil, nil, tenantError(err)
	}
	r, err := e.openRequest(v, t)
	switch {
	case err != nil:
		return nil, nil, err
	case r.GetId() != export || r == nil:
		return nil, nil, problem.New(problem.NotFound, "the export is not approved: it was never requested, was withdrawn or received, or has expired").
			WithAdvice("request it with 'gatehouse tenant export TENANT --to KEY'")
	case r.ApprovedBy == nil:
		return nil, nil, problem.New(problem.SecondPerson, "the export is not approved yet").WithAdvice("ask another platform administrator to approve it")
	}
	return t, r, nil
}

// Confirm records that a download has arrived whole, which ends the approval. The node cannot know that itself: the last
// megabytes may be lost after it has sent them.
func (e *Exporter) Confirm(ctx context.Context, c access.Caller, tenant, export string, sha256 []byte) error {
	status, err := e.Status(ctx, tenant)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(status.Exports, func(x *command.TenantExport) bool { return x.Id == export }) || export == state.MergedExports {
		return problem.New(problem.NotFound, "no download of this export has started").WithAdvice("download it first")
	}
	return e.record(ctx, c, audit.TenantExportReceive, &command.RecordExport{Tenant: tenant, Export: export, Received: sha256})
}

func (e *Exporter) record(ctx context.Context, c access.Caller, action audit.Action, step *command.RecordExport) error {
	c.Tenant = ""
	_, err := e.Propose(ctx, c, command.Type_RECORD_EXPORT, step, nil, proposal.Event(c, action, "tenant", step.Tenant))
	return err
}

// Erasures lists the people who were erased since an export's first download, or since the first export if export is
// empty. It leaves out those erased by retention unless expired is set: their periods may still run where the tenant has
// gone on working.
func (e *Exporter) Erasures(ctx context.Context, c access.Caller, tenant, export string, expired bool) (*command.TenantExport, *auditlog.Erasures, error) {
	status, err := e.Status(ctx, tenant)
	if err != nil {
		return nil, nil, err
	}
	i := slices.IndexFunc(status.Exports, func(x *command.TenantExport) bool { return x.Id == export || export == "" })
	switch {
	case len(status.Exports) == 0:
		return nil, nil, problem.New(problem.NotFound, "this cluster has never exported the tenant").WithAdvice("ask the cluster that wrote the export")
	case i < 0:
		return nil, nil, problem.New(problem.NotFound, "the tenant has no such export on record").WithField("export").
			WithAdvice("leave it out, to list the erasures since the first export")
	}
	list, err := e.AuditLog.ErasuresSince(ctx, c, tenant, status.Exports[i].First, expired)
	return status.Exports[i], list, err
}

func tenantError(err error) error {
	if errors.Is(err, state.ErrNotFound) {
		return proposal.Refusal(state.NoTenant)
	}
	return err
}
