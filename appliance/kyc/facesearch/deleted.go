package facesearch

// ForgetTenant wipes the galleries of a deleted tenant, and deletes their snapshots.
func (k *Manager) ForgetTenant(id string) error {
	k.mu.Lock()
	t := k.tenants[id]
	delete(k.tenants, id)
	if t != nil && t.stop != nil {
		t.stop()
	}
	k.mu.Unlock()
	if t != nil {
		t.drop()
	}
	return k.SyncRemoval(id) // without galleries, it deletes the snapshots
}
