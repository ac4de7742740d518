package trust

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"

	"golang.org/x/sync/semaphore"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/store/blob"
	"gatehouse/store/command"
	"gatehouse/store/keys"
)

const (
	// loadTimeout limits the wait for a version that must be fetched from another node.
	loadTimeout = 10 * time.Second
	// retryDelay is how long a failure is remembered, so that verifications do not each wait for it.
	retryDelay = 30 * time.Second
)

// loaded is the result of reading one version.
type loaded struct {
	lock     *semaphore.Weighted // guards the other fields
	set      *Set
	err      error
	failedAt time.Time
	probed   bool // only the alarms have met err
}

// Trust returns what the tenant trusts. If this node cannot load that, it trusts nothing: an earlier version
// might have a CSCA that was removed since.
func (s *Service) Trust(ctx context.Context, tenant string) measurement.Trust {
	t, err := s.tenant(tenant)
	if err != nil {
		return measurement.Trust{}
	}
	set, err := s.load(ctx, t, t.Trust)
	if err != nil {
		return measurement.Trust{}
	}
	return set.trust
}

// load returns a version of t, which is parsed only once. v may be nil.
func (s *Service) load(ctx context.Context, t *command.Tenant, v *command.TrustVersion) (*Set, error) {
	return s.loadOrProbe(ctx, t, v, false)
}

// loadOrProbe is load, but the failure of a probe delays only other probes. A probe may run before a starting node
// reaches the others, and that must not cost a verification its chip.
func (s *Service) loadOrProbe(ctx context.Context, t *command.Tenant, v *command.TrustVersion, probe bool) (*Set, error) {
	if v == nil {
		return &Set{}, nil
	}
	l := s.entry(t, v.Id)
	if err := l.lock.Acquire(ctx, 1); err != nil {
		return nil, err
	}
	defer l.lock.Release(1)
	if l.set != nil || l.err != nil && (probe || !l.probed) && s.store.Now().Sub(l.failedAt) < retryDelay {
		return l.set, l.err
	}
	set, err := s.read(ctx, t.Id, v)
	if err != nil && ctx.Err() != nil {
		return nil, ctx.Err()
	}
	if errors.Is(err, keys.ErrLocked) { // not remembered, or the first verifications after the lock would trust nothing
		return nil, err
	}
	if err != nil {
		s.store.Log.Error("a version of the trust store cannot be loaded, so nothing in it is trusted", "tenant", t.Id, "version", v.Id, "error", err)
	}
	l.set, l.err, l.failedAt, l.probed = set, err, s.store.Now(), probe
	return set, err
}

// entry returns the cache's entry for a version, and forgets the versions that t no longer has.
func (s *Service) entry(t *command.Tenant, version string) *loaded {
	s.mu.Lock()
	defer s.mu.Unlock()
	known := s.cache[t.Id]
	if known[version] == nil {
		active, waiting := t.Trust.GetId(), t.TrustWaiting.GetId()
		known = map[string]*loaded{active: known[active], waiting: known[waiting]}
		known[version], s.cache[t.Id] = &loaded{lock: semaphore.NewWeighted(1)}, known
	}
	return known[version]
}

// DropTenant forgets the decrypted trust store of a locked tenant.
func (s *Service) DropTenant(tenant string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.cache, tenant)
}

func blobHeader(tenant string, v *command.TrustVersion) blob.Header {
	return blob.Header{Tenant: tenant, Subject: v.Subject, Object: v.Id, KeyID: v.Subject, KeyVersion: 1, Class: "application/octet-stream"}
}

func (s *Service) read(ctx context.Context, tenant string, v *command.TrustVersion) (*Set, error) {
	ctx, cancel := context.WithTimeout(ctx, loadTimeout)
	defer cancel()
	key, err := s.store.SubjectKey(tenant, v.Subject)
	if err != nil {
		return nil, fmt.Errorf("opening its key: %w", err)
	}
	r, err := s.store.Copies.Open(ctx, key, blobHeader(tenant, v), v.Blob)
	if err != nil {
		return nil, err
	}
	b, err := io.ReadAll(r)
	if err = errors.Join(err, r.Close()); err != nil {
		return nil, err
	}
	var c content
	if err := json.Unmarshal(b, &c); err != nil {
		return nil, err
	}
	return parseSet(c)
}
