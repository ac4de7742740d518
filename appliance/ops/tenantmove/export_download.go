package tenantmove

import (
	"context"
	"errors"
	"io"
	"strings"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/cluster/replica"
	"gatehouse/store/audit"
	"gatehouse/store/blob"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
	"gatehouse/store/tenantfile"
)

// recheckEvery is the number of rows, blobs and events after which a download checks that it may go on.
const recheckEvery = 256

// Download is an export that is ready to be written, once.
type Download struct {
	*tenantCopy
	service  *Exporter
	caller   access.Caller
	skipLost bool
	file     *tenantfile.Writer
	items    int
}

// Start copies the records of a tenant whose export is approved, and records the download in the audit logs. With
// skipLost, a blob of which no copy is left counts as deleted instead of failing the export. The caller must call Close.
func (e *Exporter) Start(ctx context.Context, c access.Caller, tenant, export string, skipLost bool) (_ *Download, err error) {
	if err := e.Cluster.Read(ctx); err != nil {
		return nil, err
	}
	if !e.running.TryLock() {
		return nil, problem.New(problem.Busy, "this node is already writing the export of a tenant").WithAdvice("wait for it, or use another node")
	}
	d := &Download{service: e, caller: c, skipLost: skipLost}
	defer func() {
		if err != nil {
			d.Close()
		}
	}()
	if d.tenantCopy, err = e.copyTenant(ctx, tenant, export); err != nil {
		return nil, err
	}
	return d, e.record(ctx, c, audit.TenantExport, &command.RecordExport{Tenant: tenant, Export: export, Start: d.point})
}

// Close releases the copy.
func (d *Download) Close() {
	if d.tenantCopy != nil {
		d.close()
	}
	d.service.running.Unlock()
}

// Write writes the encrypted export. If it fails, the file lacks its end, so that no reader takes it for whole. The client
// then sees only a broken connection, so the reason is recorded for Status.
func (d *Download) Write(ctx context.Context, w io.Writer) error {
	out := &clientWriter{w: w}
	err := d.write(ctx, out)
	if err == nil {
		return nil
	}
	step := &command.RecordExport{Tenant: d.manifest.Tenant, Export: d.manifest.ID, Failure: describeFailure(err, out.failed || ctx.Err() != nil)}
	return errors.Join(err, d.service.record(context.WithoutCancel(ctx), d.caller, audit.TenantExport, step))
}

func (d *Download) write(ctx context.Context, w io.Writer) error {
	encrypted, err := tenantfile.Encrypt(w, d.request.Recipients)
	if err != nil {
		return err
	}
	if d.file, err = tenantfile.NewWriter(encrypted, d.manifest, d.secrets); err != nil {
		return err
	}
	err = d.rows.each(func(r tenantfile.Row) error {
		defer clear(r.SubjectKey)
		return d.afterItem(ctx, d.file.Row(r))
	})
	if err != nil {
		return err
	}
	d.rows.close()
	if err := d.blobs.each(func(b blobOwner) error { return d.afterItem(ctx, d.writeBlob(ctx, b)) }); err != nil {
		return err
	}
	for _, l := range d.logs {
		if err := d.service.AuditLog.Scan(ctx, l.Name, 0, l.Size, func(_ int64, leaf []byte) error { return d.afterItem(ctx, d.file.Leaf(leaf)) }); err != nil {
			return err
		}
	}
	if err := errors.Join(d.service.Cluster.Read(ctx), d.checkStillAllowed()); err != nil {
		return err
	}
	if _, err := d.file.Finish(func(text string) ([]byte, error) { return d.service.AuditLog.SignText(d.manifest.Origin, text) }); err != nil {
		return err
	}
	return encrypted.Close()
}

// afterItem returns the error of writing an item, or else the reason to stop, if there is one.
func (d *Download) afterItem(ctx context.Context, err error) error {
	if d.items++; err != nil || d.items%recheckEvery != 0 {
		return err
	}
	return errors.Join(ctx.Err(), d.checkStillAllowed())
}

// checkStillAllowed stops a download if the approval was withdrawn, the tenant deleted or its key taken away. An approval
// that merely expires does not, or a large tenant could never leave.
func (d *Download) checkStillAllowed() error {
	s := d.service
	var t *command.Tenant
	err := s.State.View(func(v *state.View) (err error) {
		if t, err = v.Tenant(d.manifest.Tenant); err != nil || max(s.Now().UnixNano(), v.Time()) >= d.request.UntilNs {
			return tenantError(err)
		}
		_, _, err = s.approvedRequest(v, t.Id, d.request.Id)
		return err
	})
	if err != nil {
		return err
	}
	key, err := s.Keys.Tenant(t.Id, t.Key)
	if err != nil {
		return err
	}
	secrets, err := key.Export()
	if err == nil {
		secrets.Clear()
	}
	return err
}

func (d *Download) writeBlob(ctx context.Context, b blobOwner) error {
	s := d.service
	gone, err := d.isDeleted(b.Name)
	if err != nil {
		return err
	}
	if gone {
		return d.file.DeletedBlob(b.Name)
	}
	stored, size, failed := s.Blobs.OpenRaw(ctx, b.Name)
	if failed == nil {
		defer stored.Close()
		return d.file.Blob(b.Name, size, stored)
	}
	if errors.Is(failed, blob.ErrSync) {
		return failed
	}
	if err := s.Cluster.Read(ctx); err != nil { // another node may have applied a deletion first
		return err
	}
	lost := errors.Is(failed, replica.ErrNoCopy)
	switch gone, err := d.isDeleted(b.Name); {
	case err != nil:
		return err
	case gone:
	case lost && d.skipLost:
		s.Log.Warn("an export leaves out a blob of which no copy is left", "tenant", d.manifest.Tenant, "owner", b.Owner, "blob", b.Name)
	case lost:
		return problem.New(problem.Damaged, "no intact copy is left of a file of %s", b.Owner).WithCause(failed).
			WithAdvice("restore it from a backup, or export without it (--skip-lost)")
	default:
		return problem.New(problem.Unavailable, "a file of %s is not on this node and cannot be fetched now", b.Owner).WithCause(failed).
			WithAdvice("check the other nodes and the storage tier, and download again")
	}
	return d.file.DeletedBlob(b.Name)
}

func (d *Download) isDeleted(name string) (gone bool, err error) {
	return state.Read(d.service.State, func(v *state.View) (bool, error) { return !v.HasBlob(name), nil })
}

// describeFailure returns a sentence for the administrator. The node's log has the error itself.
func describeFailure(err error, disconnected bool) string {
	var p *problem.Problem
	switch {
	case errors.As(err, &p):
		text := p.Detail + "; " + p.Advice()
		return strings.ToValidUTF8(text[:min(len(text), state.MaxExportFailure)], "")
	case disconnected:
		return "the connection ended or stalled, or the node stopped; download it again"
	case errors.Is(err, keys.ErrLocked):
		return "the tenant was locked, because the HSM does not decrypt its key; make the key available and download again"
	case errors.Is(err, keys.ErrSealed):
		return "the node was sealed; unseal it and download again"
	}
	return "the node could not finish the export; its log has the reason"
}

// clientWriter remembers whether an error came from the client's side.
type clientWriter struct {
	w      io.Writer
	failed bool
}

func (c *clientWriter) Write(p []byte) (int, error) {
	n, err := c.w.Write(p)
	c.failed = c.failed || err != nil
	return n, err
}
