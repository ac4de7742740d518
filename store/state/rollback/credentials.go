package rollback

import (
	"cmp"
	"errors"
	"slices"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/state/table"
)

// After a rollback, a credential works only if it is valid in both histories. One that was created since the rollback
// is revoked too, because a revoked administrator may have created it.

// IsEmergencySince reports whether c is an emergency credential that was issued after the proof of a rollback. The
// lost history cannot have revoked it.
func IsEmergencySince(c *command.Client, r *command.Rollback) bool {
	return c.GetEmergencySecretNs() != 0 && c.CreatedNs >= r.FoundNs
}

// ClientAfterRollback returns a client as it will be once the cluster continues. lost is nil if the lost history
// does not have the client.
func ClientAfterRollback(own, lost *command.Client, r *command.Rollback) *command.Client {
	c := proto.CloneOf(own)
	switch {
	case own.RevokedNs != 0:
	case lost == nil && (IsEmergencySince(own, r) || own.TokenSubject != ""): // a token client's row grants nothing
	case lost == nil || lost.RevokedNs != 0 || own.RotatedNs > lost.RotatedNs:
		c.RevokedNs = cmp.Or(lost.GetRevokedNs(), r.FoundNs)
	default:
		c.Key, c.RotatedNs, c.RotatedBy = lost.Key, lost.RotatedNs, lost.RotatedBy
		c.OldKeys = slices.DeleteFunc(slices.Clone(lost.OldKeys), func(k *command.OldKey) bool {
			return !slices.Contains(state.KeyHashes(own), string(k.Key))
		})
		state.NarrowClient(c, lost)
	}
	return c
}

func (f *lossFinder) findClients() error {
	changed := eachPair(f.own, f.lost, table.Clients, func(own, lost *command.Client) error {
		c, action := ClientAfterRollback(own, lost, f.rollback), audit.ClientBranch
		switch {
		case proto.Equal(c, own):
			return nil
		case c.RevokedNs != 0:
			action = audit.ClientRevoke
		case c.RotatedNs != 0:
			action = audit.ClientRotate
		}
		f.add(c.Tenant, action, "client", c.Id, &command.Reapply{Client: c})
		return nil
	})
	// Without its row, a revoked token client would be enrolled again by its next token.
	return errors.Join(changed, eachPair(f.lost, f.own, table.Clients, func(lost, own *command.Client) error {
		if own == nil && lost.TokenSubject != "" && lost.RevokedNs != 0 {
			f.add(lost.Tenant, audit.ClientRevoke, "client", lost.Id, &command.Reapply{Client: lost})
		}
		return nil
	}))
}

// findUsers also signs everybody out, because the lost history may have ended any login.
func (f *lossFinder) findUsers() error {
	changed := eachPair(f.own, f.lost, table.Users, func(own, lost *command.User) error {
		signedIn := false
		f.own.Scan(table.Logins, append(table.Key(own.Tenant, own.Id), 0), nil, func(_, _ []byte) bool { signedIn = true; return false })
		u, action := f.userAfterRollback(own, lost), audit.AuthSignout
		switch {
		case u.DeletedNs != own.DeletedNs:
			action = audit.UserDelete
		case u.DisabledNs != own.DisabledNs:
			action = audit.UserDisable
		case !proto.Equal(u, own):
			action = audit.UserChange
		case !signedIn:
			return nil
		}
		f.add(u.Tenant, action, "user", u.Id, &command.Reapply{User: u})
		return nil
	})
	// Without their row, a disabled user would be created again by the identity provider.
	return errors.Join(changed, eachPair(f.lost, f.own, table.Users, func(lost, own *command.User) error {
		unknown := own == nil && len(lost.External) > 0 && f.own.Get(table.UserNames, table.Key(lost.Tenant, string(lost.External))) == nil
		if unknown && lost.DisabledNs != 0 && f.sharesKey(lost.Tenant) {
			lost.Login = nil // another user may have the name
			f.add(lost.Tenant, audit.UserDisable, "user", lost.Id, &command.Reapply{User: lost})
		}
		return nil
	}))
}

func (f *lossFinder) userAfterRollback(own, lost *command.User) *command.User {
	u := proto.CloneOf(own)
	switch {
	case own.DeletedNs != 0:
	case lost == nil:
		u.DisabledNs = cmp.Or(own.DisabledNs, f.rollback.FoundNs)
	case lost.DeletedNs != 0:
		return lost
	default:
		u.DisabledNs = cmp.Or(own.DisabledNs, lost.DisabledNs)
		u.SignedOutNs = max(own.SignedOutNs, lost.SignedOutNs)
		u.Roles = slices.DeleteFunc(u.Roles, func(role string) bool { return !slices.Contains(lost.Roles, role) })
		u.Secrets, u.Link, u.LinkUntilNs, u.Issuers = lost.Secrets, lost.Link, lost.LinkUntilNs, lost.Issuers
		if !f.sharesKey(u.Tenant) { // nobody can tell whether the password was changed, so the user needs a reset
			u.Secrets = nil
		}
		if lost.Branch != "" {
			u.Branch = lost.Branch
			u.OwnBranch = u.OwnBranch || lost.OwnBranch
		}
	}
	if state.LosesAuthority(own, u) {
		u.LapsedNs = f.own.Time()
	}
	return u
}

// findProviders removes an identity provider that was replaced, or whose newest secret the cluster cannot decrypt.
func (f *lossFinder) findProviders() error {
	return eachPair(f.own, f.lost, table.Providers, func(own, lost *command.Provider) error {
		if lost.GetIssuer() != own.Issuer || lost.Client != own.Client || !f.sharesKey(own.Tenant) {
			lost = nil
		}
		if !proto.Equal(own, lost) {
			f.add(own.Tenant, audit.TenantChange, "tenant", own.Tenant, &command.Reapply{Provider: &command.SetProvider{Provider: lost}})
		}
		return nil
	})
}

// sharesKey reports whether a tenant has the same key in both histories, so that sealed fields can be taken over.
func (f *lossFinder) sharesKey(tenant string) bool {
	own, err1 := f.own.Tenant(tenant)
	lost, err2 := f.lost.Tenant(tenant)
	return err1 == nil && err2 == nil && own.KeyNs == lost.KeyNs
}
