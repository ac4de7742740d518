package tenantkey

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/keys/hsm"
	"gatehouse/store/state"
)

// Set protects a tenant with the HSM key that has the given label, or moves its protection to that key. With create,
// the HSM generates the key unless it has it. Nothing changes unless every member can use the key.
func (m *Manager) Set(ctx context.Context, c access.Caller, tenant, label string, create bool) error {
	if !state.IsHSMLabel(label) {
		return problem.New(problem.BadValue, "the key's label must have 1 to %d printable ASCII characters", state.MaxHSMLabel).WithField("hsm_key")
	}
	row, err := m.readForChange(ctx, tenant)
	if err != nil {
		return err
	}
	if row.HsmKey.GetLabel() == label { // nothing changes, but success must mean that the key works; a new one would not
		secret, err := m.currentSecret(ctx, row)
		clear(secret)
		return err
	}
	if err := m.checkLabel(label); err != nil {
		return err
	}

	if row.HsmKey == nil {
		return m.protect(ctx, c, row, label, create)
	}
	// The move takes two like a removal, because withdrawing the current key would no longer lock the tenant.
	permit := &command.Permit{TenantKey: &command.TenantKeyPlan{Tenant: tenant, HsmKey: label}}
	return m.WithPermit(ctx, c, permit, func() error { return m.protect(ctx, c, row, label, create) })
}

func (m *Manager) protect(ctx context.Context, c access.Caller, row *command.Tenant, label string, create bool) error {
	tenant := row.Id
	p, secret, err := m.prepare(ctx, row)
	if err != nil {
		return err
	}
	defer clear(secret)
	if create {
		if err := m.HSM.GenerateKey(ctx, label); err != nil {
			return hsmProblem(err)
		}
	}
	p.HsmKey = &command.HSMKey{Label: label}
	if p.HsmKey.Secret, err = m.HSM.Encrypt(ctx, label, secret, secretAAD(tenant)); errors.Is(err, hsm.ErrKeyGone) {
		return problem.New(problem.BadValue, "the HSM has no usable AES key with the label %q", label).WithField("hsm_key").WithCause(err).
			WithAdvice("check the label, or let the HSM generate the key with --create")
	} else if err != nil {
		return hsmProblem(err)
	}
	if err := m.probeAll(ctx, probe{Tenant: tenant, Key: p.Key, Label: label, Secret: p.HsmKey.Secret}); err != nil {
		return err
	}
	change := "moved"
	if row.HsmKey == nil {
		change = "enabled"
	}
	return m.commit(ctx, c, tenant, p, map[string]string{"change": change, "label_sha256": labelSum(label)})
}

// labelSum stands for a label in the audit log, whose facts are no free text.
func labelSum(label string) string {
	sum := sha256.Sum256([]byte(label))
	return hex.EncodeToString(sum[:])
}

// Remove turns a tenant's protection off. It needs the current key, so that it cannot undo a withdrawal.
func (m *Manager) Remove(ctx context.Context, c access.Caller, tenant string) error {
	row, err := m.readForChange(ctx, tenant)
	for err == nil && row.HsmKey != nil {
		refusal, tried := m.release(ctx, c, row), row.Key
		if !errors.Is(refusal, problem.New(problem.ClusterState, "")) {
			return refusal
		}
		// A tenant's key is renewed in the background once it is protected, which may overtake the command.
		if row, err = m.readForChange(ctx, tenant); err == nil && bytes.Equal(row.Key, tried) {
			return refusal
		}
	}
	return err
}

func (m *Manager) release(ctx context.Context, c access.Caller, row *command.Tenant) error {
	tenant := row.Id
	secret, err := m.currentSecret(ctx, row)
	if err != nil {
		return err
	}
	defer clear(secret)
	p := &command.SetTenantKey{Before: row.Key}
	if p.Key, err = m.Keys.ReleaseTenant(tenant, row.Key, secret); err != nil {
		return err
	}

	permit := &command.Permit{TenantKey: &command.TenantKeyPlan{Tenant: tenant}}
	return m.WithPermit(ctx, c, permit, func() error { return m.commit(ctx, c, tenant, p, map[string]string{"change": "disabled"}) })
}

func (m *Manager) readForChange(ctx context.Context, tenant string) (row *command.Tenant, err error) {
	if err := m.Cluster.Read(ctx); err != nil {
		return nil, err
	}
	err = m.State.View(func(v *state.View) (err error) {
		if row, err = v.Tenant(tenant); errors.Is(err, state.ErrNotFound) {
			return proposal.Refusal(state.NoTenant)
		}
		return err
	})
	if err == nil && m.HSM != nil {
		m.HSM.Retry()
	}
	return row, err
}

// checkLabel refuses a key before the HSM is asked. The state makes the final check against other tenants' keys.
func (m *Manager) checkLabel(label string) error {
	if m.HSM == nil {
		return hsmProblem(errNoHSM)
	}
	if m.isSlotKey(label) {
		return problem.New(problem.BadValue, "%v", errSlotKey).WithField("hsm_key").WithAdvice("give the tenant a key of its own")
	}
	return m.State.View(func(v *state.View) error {
		owner, err := v.TenantOfHSMKey(label)
		if owner != "" {
			return proposal.Refusal(state.HSMKeyInUse)
		}
		return err
	})
}

var errSlotKey = errors.New("this key in the HSM belongs to a seal slot, so withdrawing it would affect all tenants")

func (m *Manager) isSlotKey(label string) bool {
	return keys.HSMKeyName{Label: label}.IsManaged() ||
		slices.ContainsFunc(m.Keys.Status().Slots, func(s keys.Slot) bool { return s.HSMKey.Label == label })
}

// prepare returns the command for a new HSM key, without that key, and the secret that it must encrypt.
func (m *Manager) prepare(ctx context.Context, row *command.Tenant) (p *command.SetTenantKey, secret []byte, err error) {
	p = &command.SetTenantKey{Key: row.Key, Before: row.Key}
	if row.HsmKey != nil {
		secret, err = m.currentSecret(ctx, row)
		return p, secret, err
	}
	p.Key, secret, p.Rotated, err = m.Keys.ProtectTenant(row.Id, row.Key)
	return p, secret, err
}

func (m *Manager) currentSecret(ctx context.Context, row *command.Tenant) ([]byte, error) {
	secret, err := m.decryptSecret(ctx, row.Id, row.HsmKey)
	if errors.Is(err, hsm.ErrKeyGone) {
		return nil, problem.New(problem.ClusterState, "the tenant's current key %q is missing, withdrawn or replaced in the HSM", row.HsmKey.Label).
			WithAdvice("restore the original key in the HSM and allow it to decrypt; a new key cannot open the tenant's data").WithCause(err)
	}
	if err != nil {
		return nil, hsmProblem(err)
	}
	return secret, nil
}

func hsmProblem(err error) error {
	if errors.Is(err, context.Canceled) {
		return err
	}
	return problem.New(problem.ClusterState, "%v", err).WithAdvice("nothing was changed; repeat the request when the HSM works").WithCause(err)
}

// commit proposes a change. Its event goes to the tenant's own log, because the tenant's auditors must see it.
func (m *Manager) commit(ctx context.Context, c access.Caller, tenant string, p *command.SetTenantKey, facts map[string]string) error {
	e := proposal.Event(c, audit.TenantKey, "tenant", tenant)
	e.Facts, c.Tenant = facts, tenant
	if _, err := m.Propose(ctx, c, command.Type_SET_TENANT_KEY, p, nil, e); err != nil {
		return fmt.Errorf("changing the key of tenant %s: %w", tenant, err)
	}
	return nil
}
