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
	"gatehouse/appliance/kyc/records"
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
	trust := set.trust
	trust.Wallets.FindStatusList = func(country, uri string) (string, error) {
		return s.findStatusList(context.WithoutCancel(ctx), tenant, country, uri) // a trial of another model pack asks later
	}
	return trust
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
		kept := map[string]*loaded{}
		for _, v := range []*command.TrustVersion{t.Trust, t.TrustWaiting, t.StatusLists} {
			kept[v.GetId()] = known[v.GetId()]
		}
		kept[version], s.cache[t.Id] = &loaded{lock: semaphore.NewWeighted(1)}, kept
	}
	return s.cache[t.Id][version]
}

// DropTenant forgets the decrypted trust store of a locked tenant.
func (s *Service) DropTenant(tenant string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.cache, tenant)
	delete(s.waiting, tenant)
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
	if c.SealedKey != nil {
		if c.accessKey, err = key.Open(accessKeyPlace(v.Id), c.SealedKey); err != nil {
			return nil, fmt.Errorf("opening the key of the access certificate: %w", err)
		}
	}
	if len(c.Items) > 0 && c.Items[0].Kind == StatusList && c.Format == format { // which has no certificates to parse
		return &Set{content: c}, nil
	}
	return parseSet(c)
}

func accessKeyPlace(version string) keys.FieldLocation {
	return records.Place("trust", "access_key", version)
}

// encode returns a version as it is stored under a key.
func (s *Set) encode(key *keys.Subject, version string) (_ []byte, err error) {
	c := s.content
	if s.trust.Wallets.Access != nil {
		if c.SealedKey, err = key.Seal(accessKeyPlace(version), c.accessKey); err != nil {
			return nil, err
		}
	}
	return json.Marshal(c)
}
