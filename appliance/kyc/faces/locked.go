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
func (m *Manager) DropTenant(id string) {
	m.mu.Lock()
	t := m.tenants[id]
	delete(m.tenants, id)
	m.locked[id] = true
	if t != nil && t.stop != nil {
		t.stop()
	}
	m.mu.Unlock()
	if t != nil {
		t.drop()
	}
}

func (m *Manager) isLocked(id string) bool {
	key, err := m.tenantKey(id)
	return err == nil && key.Locked()
}

// addTenant loads a tenant's galleries and puts them into use, or notes that the tenant is locked.
func (m *Manager) addTenant(ctx context.Context, id string) error {
	t, err := m.loadTenant(ctx, id)
	m.mu.Lock()
	switch {
	case ctx.Err() != nil: // the node was sealed meanwhile
		err = ctx.Err()
	case errors.Is(err, keys.ErrLocked), m.isLocked(id):
		m.locked[id], err = true, keys.ErrLocked
	case err == nil:
		m.tenants[id] = t
		delete(m.locked, id)
	}
	m.mu.Unlock()
	if err == nil {
		err = m.syncAll(t) // removes faces erased during the load now, not at the next search
	} else if t != nil {
		t.drop()
	}
	if errors.Is(err, keys.ErrLocked) {
		return nil
	}
	return err
}

// loadUnlocked loads the galleries of the tenants that are no longer locked. The other tenants are served meanwhile.
func (m *Manager) loadUnlocked(ctx context.Context) {
	ctx, done, ok := m.beginWork(ctx, &m.unlocking)
	if !ok {
		return
	}
	defer done()
	m.mu.Lock()
	ids := slices.Collect(maps.Keys(m.locked))
	m.mu.Unlock()
	for _, id := range slices.DeleteFunc(ids, m.isLocked) {
		if _, err := m.tenantKey(id); errors.Is(err, state.ErrNotFound) { // deleted meanwhile
			m.mu.Lock()
			delete(m.locked, id)
			m.mu.Unlock()
		} else if err := m.addTenant(ctx, id); err != nil && ctx.Err() == nil && !isDropped(err) {
			m.Log.Error("the galleries of an unlocked tenant could not be loaded; its verifications are on hold", "tenant", id, "error", err)
		}
	}
}

// wakeIfLocked makes Run look at the tenants that a load has left out, which may have been unlocked during it.
func (m *Manager) wakeIfLocked() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.locked) > 0 {
		m.Wake()
	}
}

// ForgetTenant wipes the galleries of a deleted tenant, and deletes their snapshots.
func (m *Manager) ForgetTenant(id string) error {
	m.DropTenant(id)
	m.mu.Lock()
	delete(m.locked, id) // it will never be unlocked
	m.mu.Unlock()
	return m.SyncRemoval(id) // without galleries, it deletes the snapshots
}
