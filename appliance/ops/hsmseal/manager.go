// Package hsmseal runs a node's HSM slots: it unseals the node, replaces the HSM key after the root key, and counts
// the logins of the whole cluster. An unsealed node never depends on it.
package hsmseal

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/task"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/disk"
	"gatehouse/store/keys"
	"gatehouse/store/keys/hsm"
	"gatehouse/store/state"
	"gatehouse/store/state/hsmlogin"
)

// The intervals are multiples of the client's first backoff, one second by default.
const (
	stepEvery   = 2  // looks for work, which calls the HSM only if there is some
	verifyEvery = 60 // proves that the slots would open
)

var errNotConfigured = errors.New("the node has an HSM slot but no HSM: set hsm-library, hsm-token and hsm-pin-file, or remove the slot")

var errRequired = errors.New("the cluster requires an HSM, but this node has none: set hsm-library, hsm-token and hsm-pin-file, and restart it")

// Config holds the dependencies of a Manager.
type Config struct {
	Counter
	Keys     *keys.Store
	Settings hsm.Config
	Client   *hsm.Client // nil if the node has no HSM
	// Unseal unseals the node with its HSM slots, unless an operator has sealed it.
	Unseal func(context.Context) error
	// Enforce replaces the node's key files with an HSM slot.
	Enforce func(context.Context) error
	// Alarm is called with what is wrong, or with "".
	Alarm func(problem string)
	// Fatal is called with a disk.ErrSync, after which the process must exit.
	Fatal func(error)
	Log   *slog.Logger
}

// Manager does the background work for a node's HSM slots.
type Manager struct {
	Config
	verified   time.Time
	enforced   time.Time    // when Enforce last failed
	unenforced error        // with this error
	problem    atomic.Value // string
}

// New returns a Manager. Call Run to start it.
func New(c Config) *Manager { return &Manager{Config: c} }

func (m *Manager) unit() time.Duration { return cmp.Or(m.Settings.Backoff, time.Second) }

// Run calls Step until ctx ends.
func (m *Manager) Run(ctx context.Context) {
	for task.Sleep(ctx, stepEvery*m.unit()) == nil {
		m.Step(ctx)
	}
}

// Step does the work that is due and updates the alarm. It must not be called concurrently.
func (m *Manager) Step(ctx context.Context) {
	err, problem := m.step(ctx), ""
	switch {
	case errors.Is(err, disk.ErrSync):
		m.Fatal(err)
		return
	case ctx.Err() != nil:
		return
	case err != nil:
		problem, m.verified = err.Error(), time.Time{}
	}
	m.problem.Store(problem)
	m.Alarm(problem)
}

func (m *Manager) step(ctx context.Context) error {
	seal := m.Keys.Status()
	hasSlot := seal.Has(keys.HSM)
	required, err := state.Read(m.State, (*state.View).RequiresHSM)
	switch {
	case err != nil:
		return err
	case m.Client == nil && hasSlot:
		return errNotConfigured
	case m.Client == nil && required:
		return errRequired
	case required && !seal.Sealed && (!hasSlot || seal.Has(keys.File)):
		if err := m.enforce(ctx); err != nil {
			return err
		}
	case m.Client == nil, seal.Manual:
		return nil
	case seal.Sealed && hasSlot:
		if err := m.Unseal(ctx); err != nil {
			return err
		}
	}
	destroyed, err := m.Keys.RefreshHSMSlots(ctx, m.Client)
	for _, label := range destroyed {
		e := &command.Event{Action: string(audit.KeyDestroy), ObjectType: "hsm_key", ObjectId: label, Result: string(audit.OK),
			Facts: map[string]string{"node": m.Node}}
		if err := m.Record(ctx, access.Caller{}, e); err != nil {
			m.Log.Warn("an HSM key was destroyed, but the audit log does not say so", "key", label, "error", err)
		}
	}
	if err != nil || !hasSlot {
		return err
	}
	if time.Since(m.verified) >= verifyEvery*m.unit() {
		if err := m.Keys.VerifyHSMSlots(ctx, m.Client); err != nil {
			return err
		}
		m.verified = time.Now()
	}
	return cmp.Or(m.checkNextLogin(), m.checkOwnKeys(seal.Slots))
}

// enforce calls Enforce, but not again soon after a failure, because each attempt may write audit events.
func (m *Manager) enforce(ctx context.Context) error {
	if m.unenforced == nil || time.Since(m.enforced) >= verifyEvery*m.unit() {
		m.enforced, m.unenforced = time.Now(), m.Enforce(ctx)
	}
	return m.unenforced
}

// checkOwnKeys reports a slot that uses a tenant's key. The API refuses one, but a join or a restore makes its slot
// before it has the state.
func (m *Manager) checkOwnKeys(slots []keys.Slot) error {
	return m.State.View(func(v *state.View) error {
		for _, s := range slots {
			if s.HSMKey.Label == "" || s.HSMKey.IsManaged() {
				continue
			}
			tenant, err := v.TenantOfHSMKey(s.HSMKey.Label)
			if err != nil {
				return err
			}
			if tenant != "" {
				return fmt.Errorf("slot %s uses the key of tenant %s, whose withdrawal would keep this node sealed: "+
					"run 'gatehouse seal add hsm', then remove that slot", s.ID, tenant)
			}
		}
		return nil
	})
}

// checkNextLogin warns a node that is still logged in if it could not log in after a restart.
func (m *Manager) checkNextLogin() error {
	t, err := m.logins(m.Settings.Token)
	if err != nil {
		return err
	}
	written, err := m.Settings.PINWritten()
	if err != nil {
		return err
	}
	return blocked(t, written)
}

// Status describes a node's HSM. Nothing in it is secret.
type Status struct {
	Token        string // empty if the node has no HSM
	Problem      string
	FailedLogins int // rejected or unresolved, in the whole cluster
}

// Status returns the outcome of the last step. It does not call the HSM.
func (m *Manager) Status() Status {
	s := Status{Token: m.Settings.Token}
	s.Problem, _ = m.problem.Load().(string)
	if t, err := m.logins(s.Token); err == nil {
		s.FailedLogins = hsmlogin.FailedLogins(t)
	}
	return s
}
