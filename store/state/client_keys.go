package state

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"slices"
	"time"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

const (
	// MaxKeyOverlap is how long a replaced API key may keep working. It covers a bank's change freeze.
	MaxKeyOverlap = 90 * 24 * time.Hour
	// MaxOldKeys limits a client's replaced keys that still work. There is more than one only if a rotation is
	// repeated within its overlap, for example because the new key was lost.
	MaxOldKeys = 8
)

// WorkingOldKeys returns the replaced keys of a client that still work at time ns.
func WorkingOldKeys(c *command.Client, ns int64) []*command.OldKey {
	return slices.DeleteFunc(slices.Clone(c.GetOldKeys()), func(k *command.OldKey) bool { return c.RevokedNs != 0 || k.UntilNs <= ns })
}

// KeyWorks reports whether the API key with this SHA-256 authenticates a client at time ns.
func KeyWorks(c *command.Client, hash [32]byte, ns int64) bool {
	isIt := func(k *command.OldKey) bool { return bytes.Equal(k.Key, hash[:]) }
	return c.GetRevokedNs() == 0 && bytes.Equal(c.GetKey(), hash[:]) || slices.ContainsFunc(WorkingOldKeys(c, ns), isIt)
}

// KeyHashes returns the hashes by which the credential index finds a client. An old key stays in the index after
// its overlap, until the client's row changes next, so KeyWorks has the last word.
func KeyHashes(c *command.Client) (all []string) {
	if len(c.GetKey()) > 0 {
		all = append(all, string(c.Key))
	}
	for _, k := range c.GetOldKeys() {
		all = append(all, string(k.Key))
	}
	return all
}

// IndexKeys makes a client's API keys find it.
func (a *applier) IndexKeys(c *command.Client) {
	for _, hash := range KeyHashes(c) {
		a.Put(table.Credentials, table.Key(byKey, hash), table.Key(c.Tenant, c.Id))
	}
}

// UnindexKeys undoes IndexKeys. c may be nil.
func (a *applier) UnindexKeys(c *command.Client) {
	for _, hash := range KeyHashes(c) {
		a.Del(table.Credentials, table.Key(byKey, hash))
	}
}

// rotateClientKey gives a client a new key, if the command has one, and ends all its old keys within the overlap.
func (a *applier) rotateClientKey(p *command.RotateClientKey) error {
	c, err := db.Load[command.Client](a, table.Clients, table.Key(a.Tenant, p.Client))
	switch {
	case errors.Is(err, ErrNotFound), err == nil && c.RevokedNs != 0:
		return rule.Refuse(NoClient)
	case err != nil:
		return err
	case len(c.Key) != sha256.Size, !rule.IsHashOrEmpty(p.Key), p.OverlapNs < 0, p.OverlapNs > int64(MaxKeyOverlap):
		return rule.Refuse(Malformed)
	case len(p.Key) > 0 && a.Get(table.Credentials, table.Key(byKey, string(p.Key))) != nil:
		return rule.Refuse(Exists)
	}
	a.Answer.Id = c.Id
	if len(p.Key) == 0 && len(c.OldKeys) == 0 {
		a.Events = nil // no change, so no audit event
		return nil
	}
	a.UnindexKeys(c)
	now := a.ProposedAtNs
	if len(p.Key) > 0 {
		c.OldKeys = append(c.OldKeys, &command.OldKey{Key: c.Key, UntilNs: now + p.OverlapNs})
		c.Key, c.RotatedNs = p.Key, now
		a.dropOvertaken(ProposedVouching, c.Id)
		a.dropOvertaken(ProposedClientKey, c.Id)
		if by := a.actorAsIssuer(); by != nil && by.Id != c.Id { // whoever gets the key can act as the client
			c.RotatedBy = appendIssuer(c.RotatedBy, by)
		}
	}
	for _, k := range c.OldKeys {
		k.UntilNs = min(k.UntilNs, now+p.OverlapNs)
	}
	if c.OldKeys = WorkingOldKeys(c, now); len(c.OldKeys) > MaxOldKeys {
		return rule.Refuse(Malformed)
	}
	a.IndexKeys(c)
	return a.Store(table.Clients, table.Key(c.Tenant, c.Id), c)
}
