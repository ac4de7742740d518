// Package tenantkey protects a tenant with a key of its own in the HSM. It lets platform administrators choose that
// key, and keeps the tenant's secret in this node's memory for as long as the HSM decrypts it.
package tenantkey

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/proposal"
	"gatehouse/cluster/peer"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/keys/hsm"
	"gatehouse/store/state"
)

const (
	// retriesPerCheck is how much more often a locked tenant is tried, because its work is waiting.
	retriesPerCheck = 12
	// startWait is how long the other tenants' galleries wait for the HSM at a start. A login takes about a second.
	startWait = 5 * time.Second
	// eventTimeout limits the time to record a lock in the audit log, which needs a quorum.
	eventTimeout = 5 * time.Second
)

var errNoHSM = errors.New("this node has no HSM: start it with --hsm-library, --hsm-token and --hsm-pin-file")

// Config holds the dependencies of a Manager.
type Config struct {
	proposal.Backend
	HSM   *hsm.Client // nil if the node has none
	Peers peer.Members
	Name  func(node string) string
	// Locked must wipe all of a tenant's plaintext from memory. Unlocked is called when the tenant can be used again.
	Locked, Unlocked func(tenant string)
	// Every is the interval at which each key is checked. Zero means a minute.
	Every time.Duration
}

// Manager locks and unlocks the tenants of one node. It is safe for concurrent use.
type Manager struct {
	Config
	wake chan chan struct{} // asks for a pass, whose end closes the channel

	mu     sync.Mutex
	checks map[string]check // of the protected tenants; only Run writes it
}

// check is the outcome of the last attempt to decrypt a tenant's secret.
type check struct {
	tenant    *keys.Tenant
	key       *command.HSMKey
	at        time.Time
	err       error
	locked    bool
	withdrawn bool // the token has refused the key, and has not accepted it since
	recorded  bool // the audit log's last event of this node is a lock
}

// New returns a Manager. Protected tenants stay locked until Run has asked the HSM.
func New(c Config) *Manager {
	c.Every = cmp.Or(c.Every, time.Minute)
	return &Manager{Config: c, wake: make(chan chan struct{}, 1), checks: map[string]check{}}
}

// Run checks the tenants' keys until ctx is done.
func (m *Manager) Run(ctx context.Context) {
	tick := time.NewTicker(m.Every / retriesPerCheck)
	defer tick.Stop()
	for done := make(chan struct{}); ; {
		m.checkDue(ctx)
		close(done)
		select {
		case <-ctx.Done():
			return
		case done = <-m.wake:
		case <-tick.C:
			done = make(chan struct{})
		}
	}
}

// AwaitUnlock gives Run a few seconds to unlock the tenants, so that a node with a working HSM does not become ready
// without them.
func (m *Manager) AwaitUnlock(ctx context.Context) {
	if rows, _ := m.protectedTenants(); len(rows) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, startWait)
	defer cancel()
	done := make(chan struct{})
	select {
	case m.wake <- done:
	case <-ctx.Done():
	}
	select {
	case <-done:
	case <-ctx.Done():
	}
}

func (m *Manager) tenants() ([]*command.Tenant, error) {
	return state.Read(m.State, (*state.View).Tenants)
}

func (m *Manager) protectedTenants() ([]*command.Tenant, error) {
	all, err := m.tenants()
	return slices.DeleteFunc(all, func(t *command.Tenant) bool { return t.HsmKey == nil }), err
}

func (m *Manager) lastChecks() map[string]check {
	m.mu.Lock()
	defer m.mu.Unlock()
	return maps.Clone(m.checks)
}

// checkDue checks the tenants that are locked, have another key, or were last checked an interval ago.
func (m *Manager) checkDue(ctx context.Context) {
	rows, err := m.protectedTenants()
	if err != nil || m.Keys.Sealed() { // the state reports its own errors
		return
	}
	left := m.lastChecks()
	for _, row := range rows {
		last := left[row.Id]
		delete(left, row.Id)
		t, err := m.Keys.Tenant(row.Id, row.Key)
		if err != nil { // the node is being sealed, or waits for a key-ring
			continue
		}
		if t.Locked() || last.err != nil || !isSameKey(last.key, row.HsmKey) || time.Since(last.at) >= m.Every {
			m.checkTenant(ctx, row, t, last)
		}
	}
	for tenant, last := range left { // they were deleted, or their protection was turned off
		m.mu.Lock()
		delete(m.checks, tenant)
		m.mu.Unlock()
		if _, err := m.readTenant(tenant); errors.Is(err, state.ErrNotFound) {
			last.tenant.Lock()
		} else if last.locked {
			m.Unlocked(tenant)
		}
	}
}

func isSameKey(a, b *command.HSMKey) bool { return string(a.GetSecret()) == string(b.GetSecret()) }

func (m *Manager) checkTenant(ctx context.Context, row *command.Tenant, t *keys.Tenant, last check) {
	wasLocked := last.locked || t.Locked()
	err := m.unlock(ctx, t, row.Id, row.HsmKey)
	gone := errors.Is(err, hsm.ErrKeyGone)
	if ctx.Err() != nil || errors.Is(err, keys.ErrSealed) || gone && m.hasMoved(row) {
		return
	}
	if gone {
		t.Lock()
	}
	now := check{tenant: t, key: row.HsmKey, at: time.Now(), err: err, locked: t.Locked(),
		withdrawn: gone || err != nil && last.withdrawn, recorded: last.recorded}
	if now.locked {
		m.Locked(row.Id) // each time, because a request that was under way may have filled a cache again
	}
	switch {
	case now.locked && !last.locked:
		m.Log.Warn("a tenant is locked", "tenant", row.Id, "error", err)
	case !now.locked && wasLocked:
		m.Unlocked(row.Id)
		m.Log.Info("a tenant is unlocked", "tenant", row.Id)
	}
	if now.withdrawn != now.recorded && m.recordLock(ctx, row, now.withdrawn) == nil { // otherwise the next check repeats it
		now.recorded = now.withdrawn
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.checks[row.Id] = now
}

// hasMoved reports whether a tenant has got another key since row was read. The earlier one may then be destroyed.
func (m *Manager) hasMoved(row *command.Tenant) bool {
	now, err := m.readTenant(row.Id)
	return err == nil && !isSameKey(now.HsmKey, row.HsmKey)
}

func (m *Manager) readTenant(tenant string) (*command.Tenant, error) {
	return state.Read(m.State, func(v *state.View) (*command.Tenant, error) { return v.Tenant(tenant) })
}

// unlock has the HSM decrypt a tenant's secret, and hands it to the key store.
func (m *Manager) unlock(ctx context.Context, t *keys.Tenant, tenant string, key *command.HSMKey) error {
	secret, err := m.decryptSecret(ctx, tenant, key)
	if err != nil {
		return err
	}
	defer clear(secret)
	return t.Unlock(secret)
}

func (m *Manager) decryptSecret(ctx context.Context, tenant string, key *command.HSMKey) ([]byte, error) {
	if m.HSM == nil {
		return nil, errNoHSM
	}
	return m.HSM.Decrypt(ctx, key.Label, key.Secret, secretAAD(tenant))
}

// Try proves that a token can decrypt a tenant's secret, for a server that does not serve the tenant yet. token may be nil.
func Try(ctx context.Context, token *hsm.Client, tenant, label string, secret []byte) error {
	plain, err := (&Manager{Config: Config{HSM: token}}).decryptSecret(ctx, tenant, &command.HSMKey{Label: label, Secret: secret})
	if clear(plain); err != nil {
		return fmt.Errorf("tenant %s would be locked here, because its key %q cannot be used: %w", tenant, label, err)
	}
	return nil
}

// secretAAD binds an encrypted secret to its tenant.
func secretAAD(tenant string) []byte { return []byte("gatehouse/tenant-secret/1/" + tenant) }

func (m *Manager) recordLock(ctx context.Context, row *command.Tenant, locked bool) error {
	ctx, cancel := context.WithTimeout(ctx, eventTimeout)
	defer cancel()
	c, action := access.Caller{Tenant: row.Id}, audit.TenantUnlock
	if locked {
		action = audit.TenantLock
	}
	e := proposal.Event(c, action, "tenant", row.Id)
	e.Facts = map[string]string{"node": m.Node}
	return m.Record(ctx, c, e)
}

// Alarms returns the details of this node's alarms: the tenants that are locked, and those that are served although
// their key cannot be checked. An empty one is not raised.
func (m *Manager) Alarms() (locked, unchecked string) {
	checks, lines := m.lastChecks(), map[bool][]string{}
	for _, tenant := range slices.Sorted(maps.Keys(checks)) {
		if c := checks[tenant]; c.err != nil {
			lines[c.locked] = append(lines[c.locked], fmt.Sprintf("tenant %s: %v", tenant, c.err))
		}
	}
	return strings.Join(lines[true], "; "), strings.Join(lines[false], "; ")
}
