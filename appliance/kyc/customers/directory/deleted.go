package directory

// ForgetTenant overwrites the index of a deleted tenant, and stops following it.
func (d *Directory) ForgetTenant(tenant string) {
	d.mu.Lock()
	t := d.tenants[tenant]
	delete(d.tenants, tenant)
	d.mu.Unlock()
	if t != nil {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.restart()
	}
}
