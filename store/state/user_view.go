package state

import (
	"bytes"
	"encoding/binary"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/table"
)

func (v *View) User(tenant, id string) (*command.User, error) {
	return db.Load[command.User](v, table.Users, table.Key(tenant, id))
}

// UserByName finds a user by the blind index of the login name, or of the identity provider's name for the
// user.
func (v *View) UserByName(tenant string, index []byte) (*command.User, error) {
	id := v.Get(table.UserNames, table.Key(tenant, string(index)))
	if id == nil {
		return nil, ErrNotFound
	}
	return v.User(tenant, string(id))
}

func (v *View) Users(tenant, after string, limit int) ([]*command.User, error) {
	return loadPage[command.User](v, table.Users, tenant, after, limit)
}

// Login returns a user's login by the SHA-256 of its cookie.
func (v *View) Login(tenant, user string, secret [32]byte) (*command.Login, error) {
	return db.Load[command.Login](v, table.Logins, table.Key(tenant, user, string(secret[:])))
}

// Logins returns all logins of a user.
func (v *View) Logins(tenant, user string) (all []*command.Login, err error) {
	v.Scan(table.Logins, append(table.Key(tenant, user), 0), nil, func(k, _ []byte) bool {
		var l *command.Login
		if l, err = db.Load[command.Login](v, table.Logins, k); err == nil {
			all = append(all, l)
		}
		return err == nil
	})
	return all, err
}

// ProviderLogins returns a command for each of a tenant's logins that began in a session at its identity provider.
func (v *View) ProviderLogins(tenant string, session []byte) (all []*command.EndLogins, err error) {
	v.Scan(table.Logins, table.TenantPrefix(tenant), nil, func(k, _ []byte) bool {
		var l *command.Login
		if l, err = db.Load[command.Login](v, table.Logins, k); err == nil && bytes.Equal(l.ProviderSession, session) {
			parts := table.SplitKey(k, 3)
			all = append(all, &command.EndLogins{User: parts[1], Secret: []byte(parts[2])})
		}
		return err == nil
	})
	return all, err
}

// BackoffUntil returns when the next password may be tried for a name, given by its blind index.
func (v *View) BackoffUntil(tenant string, name []byte) int64 {
	if b := v.Get(table.SigninBackoffs, table.Key(tenant, string(name))); len(b) == 8 {
		return int64(binary.BigEndian.Uint64(b))
	}
	return 0
}

// Provider returns the identity provider for a tenant's staff.
func (v *View) Provider(tenant string) (*command.Provider, error) {
	return db.Load[command.Provider](v, table.Providers, table.Key(tenant))
}
