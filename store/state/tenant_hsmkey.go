package state

import (
	"bytes"
	"strings"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// The state stores what the HSM has encrypted, and never learns whether a tenant is locked: that differs between nodes.

const (
	// MaxHSMLabel limits the label of a tenant's key. Most HSMs allow at least this length.
	MaxHSMLabel = 64
	// maxHSMSecret is ample for a key with any HSM's IV and tag.
	maxHSMSecret = 512
)

// IsHSMLabel reports whether text can name a tenant's key in an HSM: printable ASCII without spaces at its ends.
func IsHSMLabel(text string) bool {
	return text != "" && len(text) <= MaxHSMLabel && strings.TrimSpace(text) == text &&
		!strings.ContainsFunc(text, func(r rune) bool { return r < ' ' || r > '~' })
}

// isValidHSMKey excludes the labels of the seal's managed keys, because each new root key destroys one of those.
func isValidHSMKey(k *command.HSMKey) bool {
	return IsHSMLabel(k.Label) && !strings.HasPrefix(k.Label, keys.ManagedKeyPrefix) && len(k.Secret) > 0 && len(k.Secret) <= maxHSMSecret
}

// setTenantKey turns a tenant's protection on or off, or moves it to another key in the HSM.
func (a *applier) setTenantKey(p *command.SetTenantKey) error {
	t, err := a.LoadTenant()
	switch {
	case err != nil:
		return err
	case len(p.Key) == 0, p.HsmKey != nil && !isValidHSMKey(p.HsmKey):
		return rule.Refuse(Malformed)
	case !bytes.Equal(t.Key, p.Before):
		return rule.Refuse(TenantKeyChanged)
	}
	var next *command.HSMKey
	if p.HsmKey != nil {
		owner, err := tenantOfHSMKey(a, p.HsmKey.Label)
		if err != nil {
			return err
		}
		if owner != "" && owner != t.Id {
			return rule.Refuse(HSMKeyInUse)
		}
		next = &command.HSMKey{Label: p.HsmKey.Label, Secret: p.HsmKey.Secret, SinceNs: a.ProposedAtNs}
		if t.HsmKey != nil {
			next.SinceNs, next.SubjectsNs = t.HsmKey.SinceNs, t.HsmKey.SubjectsNs
		}
	}
	if p.Rotated {
		t.KeyNs = a.ProposedAtNs
	}
	t.Key = p.Key
	t.HsmKey = next
	a.Answer.Id = t.Id
	return a.Store(table.Tenants, table.Key(t.Id), t)
}

// noteProtected records that no subject's key of a tenant can be used without its key in the HSM.
func (a *applier) noteProtected(p *command.NoteProtected) error {
	t, err := a.LoadTenant()
	if err != nil {
		return err
	}
	if t.HsmKey == nil || t.HsmKey.SinceNs != p.SinceNs || t.HsmKey.SubjectsNs != 0 {
		return rule.Refuse(TenantKeyChanged)
	}
	t.HsmKey.SubjectsNs, a.Answer.Id = max(a.ProposedAtNs, p.SinceNs), t.Id
	return a.Store(table.Tenants, table.Key(t.Id), t)
}

// lacksProtection reports whether a new subject's key was made before its tenant's protection was turned on. Such a key
// is refused, so that one scan of the subjects finds all that are unprotected.
func (a *applier) lacksProtection(u *command.Subject) bool {
	if keys.IsProtected(u.Key) {
		return false
	}
	t, err := db.Load[command.Tenant](a, table.Tenants, table.Key(a.Tenant))
	return err == nil && t.HsmKey != nil
}

// TenantOfHSMKey returns the tenant that a key in the HSM protects, or "".
func (v *View) TenantOfHSMKey(label string) (string, error) { return tenantOfHSMKey(v, label) }

func tenantOfHSMKey(r db.Scanner, label string) (tenant string, err error) {
	r.Scan(table.Tenants, nil, nil, func(k, row []byte) bool {
		t := &command.Tenant{}
		if e := proto.Unmarshal(row, t); e != nil {
			err = db.CorruptRowError(table.Tenants, k, e)
		} else if t.HsmKey != nil && t.HsmKey.Label == label {
			tenant = t.Id
		}
		return err == nil && tenant == ""
	})
	return tenant, err
}

// UnprotectedShards scans a bounded number of a tenant's subjects after the given id, and sets the epoch of each shard
// that has an unprotected key. It ignores keys of earlier epochs, which outside a renewal are unusable. last is the
// cursor for the next call, or empty at the end.
func (v *View) UnprotectedShards(tenant, after string, found *[256]uint32) (last string, err error) {
	rows, err := v.Subjects(tenant, after, MaxRewrapped)
	if err != nil || len(rows) == 0 {
		return "", err
	}
	epochs := shardEpochs(v, tenant)
	for _, u := range rows {
		if shard, epoch := keys.Shard(u.Id), keys.EpochOf(u.Key); !keys.IsProtected(u.Key) && epoch >= epochs[shard] {
			found[shard] = max(found[shard], epoch)
		}
	}
	return rows[len(rows)-1].Id, nil
}

func (c *checker) checkHSMKey(t *command.Tenant) error {
	if t.HsmKey == nil {
		return nil
	}
	owner, err := tenantOfHSMKey(c, t.HsmKey.Label)
	return c.Expect(isValidHSMKey(t.HsmKey) && t.HsmKey.SinceNs > 0 && (err != nil || owner == t.Id),
		"tenant", table.DescribeRow(table.Tenants, table.Key(t.Id)),
		"the tenant's key in the HSM is incomplete, or is another tenant's")
}
