// Package tenantkey protects a tenant with a key of its own in the HSM. It lets platform administrators choose that
// key, and keeps the tenant's secret in this node's memory for as long as the HSM decrypts it.
package tenantkey

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/proposal"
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

// Cluster provides the read barrier that precedes reading the state for a caller.
type Cluster interface{ Read(context.Context) error }

// Peers sends requests to the other members.
type Peers interface {
	Others() []string
	Do(node string, r *http.Request) (*http.Response, error)
}

// Config holds the dependencies of a Keeper.
type Config struct {
	*proposal.Proposer
	Cluster Cluster
	State   *state.State
	Keys    *keys.Store
	HSM     *hsm.Client // nil if the node has none
	Peers   Peers
	Name    func(node string) string
	// Locked must wipe all of a tenant's plaintext from memory. Unlocked is called when the tenant can be used again.
	Locked, Unlocked func(tenant string)
	// Every is the interval at which each key is checked. Zero means a minute.
	Every time.Duration
	Log   *slog.Logger
}

// Keeper locks and unlocks the tenants of one node. It is safe for concurrent use.
type Keeper struct {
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

// New returns a Keeper. Protected tenants stay locked until Run has asked the HSM.
func New(c Config) *Keeper {
	c.Every = cmp.Or(c.Every, time.Minute)
	return &Keeper{Config: c, wake: make(chan chan struct{}, 1), checks: map[string]check{}}
}

// Run checks the tenants' keys until ctx is done.
func (k *Keeper) Run(ctx context.Context) {
	tick := time.NewTicker(k.Every / retriesPerCheck)
	defer tick.Stop()
	for done := make(chan struct{}); ; {
		k.checkDue(ctx)
		close(done)
		select {
		case <-ctx.Done():
			return
		case done = <-k.wake:
		case <-tick.C:
			done = make(chan struct{})
		}
	}
}

// AwaitUnlock gives Run a few seconds to unlock the tenants, so that a node with a working HSM does not become ready
// without them.
func (k *Keeper) AwaitUnlock(ctx context.Context) {
	if rows, _ := k.protectedTenants(); len(rows) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, startWait)
	defer cancel()
	done := make(chan struct{})
	select {
	case k.wake <- done:
	case <-ctx.Done():
	}
	select {
	case <-done:
	case <-ctx.Done():
	}
}

func (k *Keeper) tenants() (all []*command.Tenant, err error) {
	err = k.State.View(func(v *state.View) (err error) { all, err = v.Tenants(); return err })
	return all, err
}

func (k *Keeper) protectedTenants() ([]*command.Tenant, error) {
	all, err := k.tenants()
	return slices.DeleteFunc(all, func(t *command.Tenant) bool { return t.HsmKey == nil }), err
}

func (k *Keeper) lastChecks() map[string]check {
	k.mu.Lock()
	defer k.mu.Unlock()
	return maps.Clone(k.checks)
}

// checkDue checks the tenants that are locked, have another key, or were last checked an interval ago.
func (k *Keeper) checkDue(ctx context.Context) {
	rows, err := k.protectedTenants()
	if err != nil || k.Keys.Sealed() { // the state reports its own errors
		return
	}
	left := k.lastChecks()
	for _, row := range rows {
		last := left[row.Id]
		delete(left, row.Id)
		t, err := k.Keys.Tenant(row.Id, row.Key)
		if err != nil { // the node is being sealed, or waits for a key-ring
			continue
		}
		if t.Locked() || last.err != nil || !isSameKey(last.key, row.HsmKey) || time.Since(last.at) >= k.Every {
			k.checkTenant(ctx, row, t, last)
		}
	}
	for tenant, last := range left { // they were deleted, or their protection was turned off
		k.mu.Lock()
		delete(k.checks, tenant)
		k.mu.Unlock()
		if _, err := k.readTenant(tenant); errors.Is(err, state.ErrNotFound) {
			last.tenant.Lock()
		} else if last.locked {
			k.Unlocked(tenant)
		}
	}
}

func isSameKey(a, b *command.HSMKey) bool { return string(a.GetSecret()) == string(b.GetSecret()) }

func (k *Keeper) checkTenant(ctx context.Context, row *command.Tenant, t *keys.Tenant, last check) {
	wasLocked := last.locked || t.Locked()
	err := k.unlock(ctx, t, row.Id, row.HsmKey)
	gone := errors.Is(err, hsm.ErrKeyGone)
	if ctx.Err() != nil || errors.Is(err, keys.ErrSealed) || gone && k.hasMoved(row) {
		return
	}
	if gone {
		t.Lock()
	}
	now := check{tenant: t, key: row.HsmKey, at: time.Now(), err: err, locked: t.Locked(),
		withdrawn: gone || err != nil && last.withdrawn, recorded: last.recorded}
	if now.locked {
		k.Locked(row.Id) // each time, because a request that was under way may have filled a cache again
	}
	switch {
	case now.locked && !last.locked:
		k.Log.Warn("a tenant is locked", "tenant", row.Id, "error", err)
	case !now.locked && wasLocked:
		k.Unlocked(row.Id)
		k.Log.Info("a tenant is unlocked", "tenant", row.Id)
	}
	if now.withdrawn != now.recorded && k.recordLock(ctx, row, now.withdrawn) == nil { // otherwise the next check repeats it
		now.recorded = now.withdrawn
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	k.checks[row.Id] = now
}

// hasMoved reports whether a tenant has got another key since row was read. The earlier one may then be destroyed.
func (k *Keeper) hasMoved(row *command.Tenant) bool {
	now, err := k.readTenant(row.Id)
	return err == nil && !isSameKey(now.HsmKey, row.HsmKey)
}

func (k *Keeper) readTenant(tenant string) (row *command.Tenant, err error) {
	err = k.State.View(func(v *state.View) (err error) { row, err = v.Tenant(tenant); return err })
	return row, err
}

// unlock has the HSM decrypt a tenant's secret, and hands it to the key store.
func (k *Keeper) unlock(ctx context.Context, t *keys.Tenant, tenant string, key *command.HSMKey) error {
	secret, err := k.decryptSecret(ctx, tenant, key)
	if err != nil {
		return err
	}
	defer clear(secret)
	return t.Unlock(secret)
}

func (k *Keeper) decryptSecret(ctx context.Context, tenant string, key *command.HSMKey) ([]byte, error) {
	if k.HSM == nil {
		return nil, errNoHSM
	}
	return k.HSM.Decrypt(ctx, key.Label, key.Secret, secretAAD(tenant))
}

// secretAAD binds an encrypted secret to its tenant.
func secretAAD(tenant string) []byte { return []byte("gatehouse/tenant-secret/1/" + tenant) }

func (k *Keeper) recordLock(ctx context.Context, row *command.Tenant, locked bool) error {
	ctx, cancel := context.WithTimeout(ctx, eventTimeout)
	defer cancel()
	c, action := access.Caller{Tenant: row.Id}, audit.TenantUnlock
	if locked {
		action = audit.TenantLock
	}
	e := proposal.Event(c, action, "tenant", row.Id)
	e.Facts = map[string]string{"node": k.Node}
	return k.Record(ctx, c, e)
}

// Alarms returns the details of this node's alarms: the tenants that are locked, and those that are served although
// their key cannot be checked. An empty one is not raised.
func (k *Keeper) Alarms() (locked, unchecked string) {
	checks, lines := k.lastChecks(), map[bool][]string{}
	for _, tenant := range slices.Sorted(maps.Keys(checks)) {
		if c := checks[tenant]; c.err != nil {
			lines[c.locked] = append(lines[c.locked], fmt.Sprintf("tenant %s: %v", tenant, c.err))
		}
	}
	return strings.Join(lines[true], "; "), strings.Join(lines[false], "; ")
}
