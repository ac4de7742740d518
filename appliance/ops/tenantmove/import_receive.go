package tenantmove

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state/transfer"
	"gatehouse/store/tenantfile"
)

const templatesTable = "templates"

const (
	// blobWriters is the number of blobs stored at a time. Each waits for two disks to sync.
	blobWriters = 8
	// maxBufferedBlob is the size up to which a blob is stored in the background. Nearly all pictures are smaller.
	maxBufferedBlob = 4 << 20
	// progressEvery is how often an upload of blobs is recorded as progress.
	progressEvery = time.Hour
)

// receive reads the whole file: the blobs into the cluster's store, where nothing names them yet, and all else into the
// scratch state.
func (u *upload) receive(ctx context.Context) error {
	tenant, err := u.installKeys(ctx)
	if err != nil {
		return err
	}
	writers, writing := errgroup.WithContext(ctx)
	writers.SetLimit(blobWriters)
	for err == nil && writing.Err() == nil {
		var item tenantfile.Item
		switch item, err = u.file.Next(); item := item.(type) {
		case tenantfile.Row:
			err = u.addRow(tenant, item)
		case *tenantfile.Blob:
			err = u.addBlob(writing, writers, item)
		case tenantfile.DeletedBlob:
			err = scratchError(u.staging.DropBlob(item.Name))
		case tenantfile.Leaf:
			err = scratchError(u.staging.AddLeaf(item.Log, item.Bytes))
		}
	}
	if err == io.EOF {
		return writers.Wait()
	}
	return cmp.Or(writers.Wait(), err, ctx.Err())
}

// installKeys gives the tenant fresh erasure keys, unless an earlier attempt has, and returns its handle.
func (u *upload) installKeys(ctx context.Context) (*keys.Tenant, error) {
	wrapped, err := u.Keys.WrapTenant(u.request.Tenant, u.file.Secrets)
	if err != nil {
		return nil, err
	}
	if err := u.Distributor.ImportTenant(ctx, u.request.Tenant, wrapped); err != nil {
		return nil, err
	}
	return u.Keys.Tenant(u.request.Tenant, wrapped)
}

func (u *upload) addRow(tenant *keys.Tenant, row tenantfile.Row) error {
	defer clear(row.SubjectKey)
	if row.Table == templatesTable && u.file.Manifest.TemplateSpace == "" {
		if err := u.checkTemplate(row.Value); err != nil {
			return err
		}
	}
	return scratchError(u.staging.AddRow(row.Table, row.Key, row.Value, func(subject string) ([]byte, error) {
		if len(row.SubjectKey) == 0 || subject == "" || len(subject) > maxName {
			return nil, fmt.Errorf("%w: subject %.64q has no key or a malformed id", transfer.ErrNotImportable, subject)
		}
		_, wrapped, err := tenant.ImportSubject(subject, row.SubjectKey)
		return wrapped, err
	}))
}

// checkTemplate checks the model of a template from a cluster whose state names no pack.
func (u *upload) checkTemplate(row []byte) error {
	t := &command.Template{}
	if proto.Unmarshal(row, t) != nil {
		return nil // the staging refuses it
	}
	own, err := u.TemplateSpace()
	if err == nil && t.Model != own && t.Second.GetModel() != own {
		return otherSpaceError(t.Model, own)
	}
	return err
}

// reportProgress keeps the import from being abandoned while its blobs arrive, with an IMPORT_ROWS that adds nothing.
func (u *upload) reportProgress(ctx context.Context, is *command.TenantImport) {
	if u.Now().Sub(time.Unix(0, max(is.ProgressNs, u.reportedNs))) < progressEvery {
		return
	}
	u.reportedNs = u.Now().UnixNano()
	p := &command.ImportRows{Tenant: is.Tenant, Attempt: is.Attempt, From: is.Rows, Digest: is.Digest}
	if err := u.propose(ctx, u.caller, command.Type_IMPORT_ROWS, p); err != nil { // there are days left to try again
		u.Log.Warn("the progress of an import could not be recorded", "tenant", is.Tenant, "error", err)
	}
}

func (u *upload) addBlob(ctx context.Context, writers *errgroup.Group, b *tenantfile.Blob) error {
	is, err := u.loadAttempt(u.attempt.Attempt) // so that an abandoned upload does not go on for hours
	if err != nil {
		return err
	}
	u.reportProgress(ctx, is)
	if b.Size > maxBufferedBlob {
		return u.Blobs.Import(ctx, b.Name, b, b.Size)
	}
	content := bytes.NewBuffer(make([]byte, 0, b.Size+bytes.MinRead))
	if _, err := content.ReadFrom(b); err != nil {
		return err
	}
	writers.Go(func() error { return u.Blobs.Import(ctx, b.Name, content, b.Size) })
	return nil
}
