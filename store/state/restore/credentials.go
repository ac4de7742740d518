package restore

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// mergeClientKeys gives a restored client its newest keys, so that a key that was replaced since does not work again.
func (m *merger) mergeClientKeys(then, now *command.Client) error {
	sameKey := func(a, b *command.OldKey) bool { return bytes.Equal(a.Key, b.Key) && a.UntilNs == b.UntilNs }
	if now.RotatedNs == 0 || (bytes.Equal(then.Key, now.Key) && slices.EqualFunc(then.OldKeys, now.OldKeys, sameKey)) {
		return nil
	}
	m.report.add(clientKept, then.Tenant, then.Id, "The client's key was replaced, or its overlap ended, later. Its newest key works: check who has it.")
	a := m.newEdit(then.Tenant)
	a.UnindexKeys(then)
	then.Key = now.Key
	then.OldKeys = now.OldKeys
	then.RotatedNs = now.RotatedNs
	then.RotatedBy = now.RotatedBy
	a.IndexKeys(then)
	if err := a.Store(table.Clients, table.Key(then.Tenant, then.Id), then); err != nil {
		return err
	}
	return m.flush(a)
}

// mergeTokenClients keeps the token clients that appeared after the restored time. Without its row, a revoked
// one would be enrolled again by its next token.
func (m *merger) mergeTokenClients() error {
	return db.EachRow(m.newestRows, table.Clients, func(k []byte, c *command.Client) error {
		if c.TokenSubject == "" || m.rows.Get(table.Clients, k) != nil {
			return nil
		}
		if c.RevokedNs != 0 {
			m.report.add(clientRevoked, c.Tenant, c.Id, "The client stays revoked.")
		} else {
			m.report.add(clientKept, c.Tenant, c.Id, "The client first sent an access token later. Its tokens still work.")
		}
		a := m.newEdit(c.Tenant)
		a.Put(table.Clients, k, m.newestRows.Get(table.Clients, k))
		return m.flush(a)
	})
}

// reportTokenIssuers reports the issuers that were changed later. The newest applies, because an earlier one may
// have been replaced for having leaked its keys.
func (m *merger) reportTokenIssuers() error {
	return db.EachRow(m.newestRows, table.Tenants, func(k []byte, now *command.Tenant) error {
		then, err := db.LoadOptional[command.Tenant](m.rows, table.Tenants, k)
		trusted := func(t *command.Tenant) *command.Tenant {
			return &command.Tenant{TokenIssuer: t.TokenIssuer, TokenIssuerSetBy: t.TokenIssuerSetBy}
		}
		if then != nil && !proto.Equal(trusted(then), trusted(now)) {
			m.report.add(tenantKept, now.Id, "", "The issuer of access tokens was set or removed later. The newest settings apply.")
		}
		return err
	})
}

// mergeClients keeps the restored clients that have not been revoked since. It adds newer clients only for a
// tenant created later, or if the cluster would have no administrator.
func (m *merger) mergeClients() error {
	led := false
	err := m.eachRestoredRow(table.Clients, func(k, v []byte) error {
		c := &command.Client{}
		if err := proto.Unmarshal(v, c); err != nil {
			return db.CorruptRowError(table.Clients, k, err)
		}
		if c.RevokedNs != 0 {
			return nil
		}
		now, err := db.Load[command.Client](m.newestRows, table.Clients, k)
		if err == nil && now.RevokedNs == 0 {
			led = led || slices.Contains(c.Roles, state.PlatformAdmin)
			return errors.Join(m.mergeClientLimits(c, now), m.mergeClientKeys(c, now))
		}
		m.report.add(clientRevoked, c.Tenant, c.Id, "The client stays revoked.")
		a := m.newEdit(c.Tenant)
		a.UnindexKeys(c)
		a.Del(table.Credentials, table.Key(state.ByCertificate, string(c.Certificate)))
		c.RevokedNs = max(now.GetRevokedNs(), 1)
		if err := a.Store(table.Clients, k, c); err != nil {
			return err
		}
		return m.flush(a)
	})
	if err != nil {
		return err
	}
	var more []*command.Client
	m.newestRows.Scan(table.Clients, nil, nil, func(k, _ []byte) bool {
		var c *command.Client
		if c, err = db.Load[command.Client](m.newestRows, table.Clients, k); err != nil {
			return false
		}
		if m.rows.Get(table.Clients, k) == nil && c.RevokedNs == 0 &&
			(m.rows.Get(table.Tenants, table.Key(c.Tenant)) == nil || (!led && slices.Contains(c.Roles, state.PlatformAdmin))) {
			more = append(more, c)
		}
		return true
	})
	if err := errors.Join(err, m.mergeTenants()); err != nil {
		return err
	}
	return m.keepLaterClients(more)
}

// keepTenantAdmins adds the later administrators of each tenant that has no earlier one left.
func (m *merger) keepTenantAdmins() (err error) {
	var more []*command.Client
	m.newestRows.Scan(table.Clients, nil, nil, func(k, _ []byte) bool {
		var c *command.Client
		c, err = db.Load[command.Client](m.newestRows, table.Clients, k)
		if err != nil || m.rows.Get(table.Clients, k) != nil || c.RevokedNs != 0 || !slices.Contains(c.Roles, state.TenantAdmin) ||
			rule.IsTenantDeleted(m.rows, c.Tenant) {
			return err == nil
		}
		var led bool
		if led, err = m.newEdit(c.Tenant).HasTenantAdmin(); !led {
			more = append(more, c)
		}
		return err == nil
	})
	if err != nil {
		return err
	}
	return m.keepLaterClients(more)
}

func (m *merger) keepLaterClients(more []*command.Client) error {
	for _, c := range more {
		m.report.add(clientKept, c.Tenant, c.Id,
			"The client was created later and still works: its tenant is new, or no earlier administrator is left. Check who has its key.")
		a := m.newEdit(c.Tenant)
		if err := errors.Join(a.CreateClient(c.Tenant, c), m.flush(a)); err != nil {
			return err
		}
	}
	return nil
}

// mergeUsers keeps the restored users, with their newest secrets and the roles that they have in both states.
// All users are signed out.
func (m *merger) mergeUsers() error {
	if err := m.clearTable(table.UserNames); err != nil {
		return err
	}
	err := m.eachRestoredRow(table.Logins, func(k, v []byte) error {
		l := &command.Login{}
		if err := proto.Unmarshal(v, l); err != nil {
			return db.CorruptRowError(table.Logins, k, err)
		}
		a := m.newEdit("")
		m.report.add(signedOut, "", "", "All users are signed out of the console.")
		a.EndLogin(k, l)
		return m.flush(a)
	})
	if err != nil {
		return err
	}
	return m.eachRestoredRow(table.Users, func(k, v []byte) error {
		then := &command.User{}
		if err := proto.Unmarshal(v, then); err != nil {
			return db.CorruptRowError(table.Users, k, err)
		}
		u, err := db.Load[command.User](m.newestRows, table.Users, k)
		if err != nil {
			return db.CorruptRowError(table.Users, k, err)
		}
		u.Roles = slices.DeleteFunc(u.Roles, func(role string) bool { return !slices.Contains(then.Roles, role) })
		m.reportUser(then, u)
		a := m.newEdit(u.Tenant)
		if err := errors.Join(a.UpdateNameIndex(u.Id, nil, u.Login), a.UpdateNameIndex(u.Id, nil, u.External), a.Store(table.Users, k, u)); err != nil {
			return err
		}
		return m.flush(a)
	})
}

// mergeClientLimits gives a restored client the limits that were set later, so that a restore never widens its reach.
func (m *merger) mergeClientLimits(c, now *command.Client) error {
	then := proto.CloneOf(c)
	state.NarrowClient(c, now)
	if proto.Equal(c, then) {
		return nil
	}
	m.report.add(clientKept, c.Tenant, c.Id, "The client was limited later: it got a branch or another one, or lost the right to vouch. The limit stays.")
	a := m.newEdit(c.Tenant)
	return errors.Join(a.Store(table.Clients, table.Key(c.Tenant, c.Id), c), m.flush(a))
}

// mergeProviders keeps the identity providers whose issuer and client are unchanged.
func (m *merger) mergeProviders() error {
	return m.eachRestoredRow(table.Providers, func(k, v []byte) error {
		then := &command.Provider{}
		if err := proto.Unmarshal(v, then); err != nil {
			return db.CorruptRowError(table.Providers, k, err)
		}
		a := m.newEdit(then.Tenant)
		if now, err := db.Load[command.Provider](m.newestRows, table.Providers, k); err == nil && now.Issuer == then.Issuer && now.Client == then.Client {
			if !proto.Equal(then, now) {
				m.report.add(providerKept, then.Tenant,
					"", fmt.Sprintf("The identity provider %q keeps its newest secret, CA and mapping of groups to roles.", now.Issuer))
			}
			a.Put(table.Providers, k, m.newestRows.Get(table.Providers, k))
		} else {
			m.report.add(providerGone, then.Tenant, "",
				fmt.Sprintf("The identity provider %q was removed or replaced later, so the tenant has none. Set it again.", then.Issuer))
			a.Del(table.Providers, k)
		}
		return m.flush(a)
	})
}
