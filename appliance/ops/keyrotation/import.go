package keyrotation

import (
	"context"
	"errors"

	"gatehouse/appliance/base/problem"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// ImportTenant creates the erasure keys of a tenant whose import has begun, unless an earlier attempt has. wrapped comes
// from keys.Store.WrapTenant, so the tenant's key never travels between nodes in plaintext.
func (d *Distributor) ImportTenant(ctx context.Context, tenant string, wrapped []byte) error {
	_, err := d.requestChange(ctx, changeRequest{Import: tenant, Wrapped: wrapped})
	return err
}

// prepareImport replaces what an abandoned import has left in the key-ring. It changes nothing once the import has rows,
// and so never touches the keys of a tenant that exists.
func (d *Distributor) prepareImport(tenant string, wrapped []byte) (*keys.RingChange, error) {
	is, err := state.Read(d.State, func(v *state.View) (*command.TenantImport, error) { return v.Import(tenant) })
	if errors.Is(err, state.ErrNotFound) {
		return nil, problem.New(problem.NotFound, "the tenant has no unfinished import")
	}
	if err != nil {
		return nil, err
	}
	next, err := d.Keys.PrepareErasureKeys(tenant, wrapped)
	if next != nil && is.Rows > 0 {
		return nil, problem.New(problem.Exists, "the rows of the unfinished import were added with other keys").
			WithAdvice("use 'gatehouse tenant import-abandon', and import the file again")
	}
	return next, err
}
