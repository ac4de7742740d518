package keys

// An import has two steps in a cluster: any node wraps the tenant's keys, and the leader adds the erasure keys.

// WrapTenant wraps the keys of an exported tenant with the active ring key. Store.Tenant accepts the result once the
// key-ring has the erasure keys of PrepareErasureKeys.
func (s *Store) WrapTenant(tenant string, x *TenantSecrets) ([]byte, error) {
	if err := checkName("tenant", tenant); err != nil {
		return nil, err
	}
	k, err := x.decode()
	if err != nil {
		return nil, err
	}
	defer k.clear()
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.page == nil {
		return nil, ErrSealed
	}
	kind, plaintext := k.encode()
	defer clear(plaintext)
	at, version := s.ring.Load().activeKey()
	return s.page.key(at).seal(kind, version, plaintext, s.cluster, tenant)
}

// PrepareErasureKeys prepares a change that gives a tenant fresh erasure keys, or returns nil if it has some that its
// wrapped key decrypts. It replaces any others, so the caller must know that nothing depends on them.
func (s *Store) PrepareErasureKeys(tenant string, wrapped []byte) (*RingChange, error) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.page == nil {
		return nil, ErrSealed
	}
	k, err := s.decryptTenantKeys(tenant, wrapped)
	if err != nil {
		return nil, err
	}
	defer k.clear()
	r := s.ring.Load()
	if e := r.tenants[tenant]; e != nil && k.wrapsErasureKeys(tenant, e) {
		return nil, nil
	}
	e, err := s.newErasureKeys(tenant, &k.all[0].key, k.all[0].version)
	if err != nil {
		return nil, err
	}
	return s.prepareChange(r.withTenant(tenant, e))
}
