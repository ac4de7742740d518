package tenantmove

import (
	"context"
	"errors"
	"time"

	"gatehouse/appliance/base/problem"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
	"gatehouse/store/state/transfer"
	"gatehouse/store/tenantfile"
)

// tenantCopy is a tenant as of one entry. The rows are spooled because a snapshot of the state must not stay open for as
// long as a client takes to download: the state reuses no page meanwhile, and cannot be closed or replaced.
type tenantCopy struct {
	request  *command.TenantRequest
	point    *command.ExportPoint
	manifest tenantfile.Manifest
	secrets  *keys.TenantSecrets
	logs     []transfer.ExportedLog
	rows     *spool[tenantfile.Row]
	blobs    *spool[blobOwner]
}

// blobOwner is a row of the table of blobs.
type blobOwner struct{ Name, Owner string }

func (c *tenantCopy) close() {
	c.rows.close()
	c.blobs.close()
	if c.secrets != nil {
		c.secrets.Clear()
	}
}

// copyTenant copies a tenant whose export is approved. The caller closes the copy.
func (e *Exporter) copyTenant(ctx context.Context, tenant, export string) (_ *tenantCopy, err error) {
	c := &tenantCopy{}
	defer func() {
		if err != nil {
			c.close()
		}
	}()
	if c.rows, err = newSpool[tenantfile.Row](e.Dir, e.HasSpace); err != nil {
		return nil, err
	}
	if c.blobs, err = newSpool[blobOwner](e.Dir, e.HasSpace); err != nil {
		return nil, err
	}
	snapshot, err := e.State.Snapshot()
	if err != nil {
		return nil, err
	}
	err = snapshot.Read(func(v *state.View) error { return e.readTenant(ctx, v, c, tenant, export) })
	if err := errors.Join(err, snapshot.Close()); err != nil {
		return nil, err
	}
	if err := errors.Join(c.rows.finish(), c.blobs.finish()); err != nil {
		return nil, err
	}
	return c, e.signLogs(c)
}

func (e *Exporter) readTenant(ctx context.Context, v *state.View, c *tenantCopy, tenant, export string) error {
	t, request, err := e.approvedRequest(v, tenant, export)
	if err != nil {
		return err
	}
	key, err := e.Keys.Tenant(t.Id, t.Key)
	if err != nil {
		return err
	}
	if c.secrets, err = key.Export(); err != nil {
		return err
	}
	c.request = request
	if err := e.describeSource(v, c, t); err != nil {
		return err
	}
	return transfer.ExportRows(v, t.Id, func(r transfer.ExportedRow) error {
		if err := ctx.Err(); err != nil {
			return err
		}
		return c.addRow(key, r)
	})
}

// describeSource fills in all of the manifest but its tables and signatures.
func (e *Exporter) describeSource(v *state.View, c *tenantCopy, t *command.Tenant) (err error) {
	found, err1 := v.BootstrapRecord()
	models, err2 := v.Models()
	head, err3 := v.Head(t.Id)
	if err := errors.Join(err1, err2, err3); err != nil {
		return err
	}
	c.point = &command.ExportPoint{Index: v.Index(), TimeNs: v.Time(), Epoch: v.Epoch(), LogSize: uint64(head.Size)}
	c.manifest = tenantfile.Manifest{
		ID:             c.request.Id,
		Created:        e.Now().UTC().Truncate(time.Second),
		Release:        e.Version,
		Cluster:        found.Cluster,
		Tenant:         t.Id,
		Name:           t.Name,
		Index:          v.Index(),
		TimeNs:         v.Time(),
		CommandVersion: v.Version(),
		Trial:          v.IsTrial(),
		Pack:           models.Active.GetName(),
		TemplateSpace:  models.Active.GetModel(),
		MigrationStage: models.Stage,
		Origin:         head.Origin,
	}
	c.logs, err = transfer.ExportedLogs(v, t.Id)
	return err
}

func (c *tenantCopy) addRow(key *keys.Tenant, r transfer.ExportedRow) (err error) {
	row := tenantfile.Row{Table: r.Table, Key: r.Key, Value: r.Value}
	if r.Subject != nil {
		if row.SubjectKey, err = exportSubjectKey(key, r.Subject); err != nil {
			return err
		}
		defer clear(row.SubjectKey)
	}
	tables := &c.manifest.Tables
	if len(*tables) == 0 || (*tables)[len(*tables)-1].Name != r.Table {
		*tables = append(*tables, tenantfile.Table{Name: r.Table})
	}
	(*tables)[len(*tables)-1].Rows++
	if r.Table == tenantfile.BlobsTable {
		if err := c.blobs.add(blobOwner{string(r.Key), string(r.Value[len(c.manifest.Tenant)+1:])}); err != nil {
			return err
		}
	}
	return c.rows.add(row)
}

func exportSubjectKey(key *keys.Tenant, row *command.Subject) (secret []byte, err error) {
	u, err := key.Subject(row.Id, row.Key)
	if err == nil {
		secret, err = u.Export()
	}
	for _, unreadable := range []error{keys.ErrErased, keys.ErrAltered, keys.ErrWrongKey, keys.ErrFormat, keys.ErrUnknownKey} {
		if errors.Is(err, unreadable) {
			return nil, problem.New(problem.Damaged, "the key of subject %s cannot be read", row.Id).WithCause(err).
				WithAdvice("try again, because the keys may just have been rotated; if it fails again, restore or erase the subject")
		}
	}
	return secret, err
}

// signLogs completes the manifest. It uses the state, so the snapshot must be closed.
func (e *Exporter) signLogs(c *tenantCopy) (err error) {
	for _, l := range c.logs {
		checkpoint, err := e.AuditLog.SignLog(l.Name, l.Origin, l.Size)
		if err != nil {
			return err
		}
		public, err := e.Keys.Verifiers(l.Origin)
		if err != nil {
			return err
		}
		c.manifest.Logs = append(c.manifest.Logs, tenantfile.Log{Name: l.Row, Origin: l.Origin, Size: l.Size, Checkpoint: string(checkpoint), Keys: public})
	}
	c.manifest.Keys, err = e.Keys.Verifiers(c.manifest.Origin)
	return err
}
