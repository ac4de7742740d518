package tenantmove

import (
	"context"
	"errors"
	"os"
	"path/filepath"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/proposal"
	"gatehouse/cluster"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/disk"
	"gatehouse/store/state"
	"gatehouse/store/state/transfer"
	"gatehouse/store/tenantfile"
)

// maxStalls is how often an upload goes on after the cluster did not answer, without a row added in between. Each try
// waits for a leader, so this outlasts several elections.
const maxStalls = 5

// upload is one attempt to import a file.
type upload struct {
	*Importer
	caller  access.Caller
	file    *tenantfile.Reader
	request *command.BeginImport
	attempt *command.TenantImport // as the last BEGIN_IMPORT left it
	staging *transfer.Staging

	reportedNs int64 // when reportProgress last tried
}

func (u *upload) run(ctx context.Context) (_ *command.Tenant, err error) {
	if err := disk.MkdirAll(u.Dir); err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp(u.Dir, "")
	if err != nil {
		return nil, err
	}
	defer u.removeScratch(dir)
	if err := u.openStaging(filepath.Join(dir, "state.db")); err != nil {
		return nil, err
	}
	if err = u.begin(ctx); errors.Is(err, errStillUpgrading) && u.Tick(ctx) == nil {
		err = u.begin(ctx)
	}
	if err != nil {
		return nil, err
	}
	if err := u.receive(ctx); err != nil {
		return nil, err
	}
	if err := u.staging.Check(ctx); err != nil {
		return nil, scratchError(err)
	}
	t, err := u.commit(ctx)
	if errors.Is(err, errConflict) {
		return nil, u.nameConflict(ctx, err)
	}
	return t, err
}

func (u *upload) openStaging(path string) error {
	c := transfer.StagingConfig{Tenant: u.request.Tenant, Node: u.Node}
	for _, l := range u.file.Manifest.Logs {
		c.Logs, c.LogNames = append(c.Logs, &command.ImportedLog{Origin: l.Origin, Checkpoint: l.Checkpoint, Keys: l.Keys}), append(c.LogNames, l.Name)
	}
	err := u.State.View(func(v *state.View) error {
		found, err := v.BootstrapRecord()
		c.Cluster = found.GetCluster()
		return err
	})
	if err != nil {
		return err
	}
	u.staging, err = transfer.NewStaging(path, c)
	return scratchError(err)
}

func (u *upload) removeScratch(dir string) {
	var err error
	if u.staging != nil {
		err = u.staging.Close()
	}
	if err = errors.Join(err, os.RemoveAll(dir)); err != nil {
		u.Log.Warn("the scratch state of an import could not be closed and removed", "error", err)
	}
}

// begin starts the import or takes it over, and learns how many rows it has.
func (u *upload) begin(ctx context.Context) error {
	e := proposal.Event(u.caller, audit.TenantImportBegin, "tenant", u.request.Tenant)
	e.Facts = map[string]string{"cluster": u.request.Cluster, "export": u.file.Manifest.ID}
	a, err := u.Propose(ctx, u.caller, command.Type_BEGIN_IMPORT, u.request, nil, e)
	if err := refusalError(state.Refusal(a.GetRefusal()), err); err != nil {
		return err
	}
	if err := u.Cluster.Read(ctx); err != nil {
		return err
	}
	is, err := u.loadAttempt(a.Index)
	if err == nil {
		u.attempt = is
	}
	return err
}

// loadAttempt returns the import, unless it was abandoned or another upload has taken it over.
func (u *upload) loadAttempt(attempt uint64) (is *command.TenantImport, err error) {
	is, err = state.Read(u.State, func(v *state.View) (*command.TenantImport, error) { return v.Import(u.request.Tenant) })
	switch {
	case errors.Is(err, state.ErrNotFound) || is.GetTable() != "":
		return nil, refusalError(state.NoImport, nil)
	case err == nil && is.Attempt != attempt:
		return nil, refusalError(state.OtherImport, nil)
	}
	return is, err
}

// commit proposes the checked rows and then the tenant. If the outcome of a command is unknown, as when the leader
// changes, it takes the import over again, which voids that command unless it has been applied.
func (u *upload) commit(ctx context.Context) (*command.Tenant, error) {
	err := u.sendRows(ctx)
	for stalls := 0; errors.Is(err, cluster.ErrUnavailable) && stalls < maxStalls; stalls++ {
		before := u.attempt.Rows
		if err = u.begin(ctx); err == nil {
			err = u.sendRows(ctx)
		} else if t, unknown := u.importedTenant(ctx); unknown == nil { // it was the last command
			return t, nil
		}
		if u.attempt.Rows > before {
			stalls = 0
		}
	}
	if err != nil {
		return nil, err
	}
	return u.importedTenant(ctx)
}

func (u *upload) sendRows(ctx context.Context) error {
	err := u.staging.Commands(u.attempt, func(p *command.ImportRows) error { return u.propose(ctx, u.caller, command.Type_IMPORT_ROWS, p) })
	if err != nil {
		return err
	}
	wrapped, err := u.Keys.WrapTenant(u.request.Tenant, u.file.Secrets) // anew, because the ring's key may have been rotated since the start
	if err != nil {
		return err
	}
	// A slower upload of another file may have replaced the erasure keys before the first row. They stay once there are
	// rows, so this fails unless the subjects' keys can be unwrapped.
	if err := u.Distributor.ImportTenant(ctx, u.request.Tenant, wrapped); err != nil {
		return err
	}
	e := proposal.Event(u.caller, audit.TenantImport, "tenant", u.request.Tenant)
	e.Facts, e.ObjectSha256 = map[string]string{"export": u.file.Manifest.ID}, u.file.Summary.Digest[:]
	return u.propose(ctx, u.caller, command.Type_FINISH_IMPORT, u.staging.Finish(u.attempt, wrapped), e)
}

func (u *upload) importedTenant(ctx context.Context) (t *command.Tenant, err error) {
	if err := u.Cluster.Read(ctx); err != nil {
		return nil, err
	}
	return state.Read(u.State, func(v *state.View) (*command.Tenant, error) { return v.Tenant(u.request.Tenant) })
}
