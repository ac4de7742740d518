package faces

// ForgetTenant wipes the galleries of a deleted tenant, and deletes their snapshots.
func (k *Manager) ForgetTenant(id string) error {
	k.DropTenant(id)
	k.mu.Lock()
	delete(k.locked, id) // it will never be unlocked
	k.mu.Unlock()
	return k.SyncRemoval(id) // without galleries, it deletes the snapshots
}
