package keys

import (
	"maps"
	"slices"
)

// HasTenant reports whether the key-ring holds a tenant's erasure keys. It returns ErrSealed if that cannot be known.
func (s *Store) HasTenant(tenant string) (bool, error) {
	r := s.ring.Load()
	if r == nil {
		return false, ErrSealed
	}
	return r.tenants[tenant] != nil, nil
}

// PrepareTenantDestruction prepares a change that destroys all erasure keys of the tenants, and with them the keys of
// all their subjects. The change also rotates the root key, so that older copies of the key-ring cannot be decrypted
// either. It returns nil if the key-ring holds none of them.
func (s *Store) PrepareTenantDestruction(tenants []string) (*RingChange, error) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.page == nil {
		return nil, ErrSealed
	}
	now := s.ring.Load()
	next := *now
	next.serial++
	next.tenants = maps.Clone(now.tenants)
	maps.DeleteFunc(next.tenants, func(id string, _ *erasureKeys) bool { return slices.Contains(tenants, id) })
	if len(next.tenants) == len(now.tenants) {
		return nil, nil
	}
	return s.rotateRoot(s.page, &next)
}

// forgetDestroyedTenants drops the cached keys of the tenants that r lacks. The caller holds s.mu.
func (s *Store) forgetDestroyedTenants(r *ring) {
	for id := range s.tenants.Range {
		if r.tenants[id.(string)] == nil {
			s.tenants.Delete(id)
		}
	}
}
