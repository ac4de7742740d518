package faces

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"gatehouse/store/keys"
	"gatehouse/store/state"
)

// ErrTenantLoading means that only this tenant's galleries are being loaded, after it was unlocked.
var ErrTenantLoading = fmt.Errorf("the tenant was locked, and %w", ErrLoading)

// DropTenant wipes the galleries of a locked tenant. Run loads them again once it is unlocked.
func (k *Manager) DropTenant(id string) {
	k.mu.Lock()
	t := k.tenants[id]
	delete(k.tenants, id)
	k.locked[id] = true
	if t != nil && t.stop != nil {
		t.stop()
	}
	k.mu.Unlock()
	if t != nil {
		t.drop()
	}
}

func (k *Manager) isLocked(id string) bool {
	key, err := k.tenantKey(id)
	return err == nil && key.Locked()
}

// addTenant loads a tenant's galleries and puts them into use, or notes that the tenant is locked.
func (k *Manager) addTenant(ctx context.Context, id string) error {
	t, err := k.loadTenant(ctx, id)
	k.mu.Lock()
	switch {
	case ctx.Err() != nil: // the node was sealed meanwhile
		err = ctx.Err()
	case errors.Is(err, keys.ErrLocked), k.isLocked(id):
		k.locked[id], err = true, keys.ErrLocked
	case err == nil:
		k.tenants[id] = t
		delete(k.locked, id)
	}
	k.mu.Unlock()
	if err == nil {
		err = k.syncAll(t) // removes faces erased during the load now, not at the next search
	} else if t != nil {
		t.drop()
	}
	if errors.Is(err, keys.ErrLocked) {
		return nil
	}
	return err
}

// loadUnlocked loads the galleries of the tenants that are no longer locked. The other tenants are served meanwhile.
func (k *Manager) loadUnlocked(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	k.mu.Lock()
	if !k.ready {
		k.mu.Unlock()
		return
	}
	ids := slices.Collect(maps.Keys(k.locked))
	k.unlocking = cancel
	k.loads.Add(1)
	k.mu.Unlock()
	defer k.loads.Done()
	for _, id := range slices.DeleteFunc(ids, k.isLocked) {
		if _, err := k.tenantKey(id); errors.Is(err, state.ErrNotFound) { // deleted meanwhile
			k.mu.Lock()
			delete(k.locked, id)
			k.mu.Unlock()
		} else if err := k.addTenant(ctx, id); err != nil && ctx.Err() == nil && !isDropped(err) {
			k.Log.Error("the galleries of an unlocked tenant could not be loaded; its verifications are on hold", "tenant", id, "error", err)
		}
	}
}

// wakeIfLocked makes Run look at the tenants that a load has left out, which may have been unlocked during it.
func (k *Manager) wakeIfLocked() {
	k.mu.Lock()
	defer k.mu.Unlock()
	if len(k.locked) > 0 {
		k.Wake()
	}
}
