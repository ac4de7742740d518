package state

import (
	"gatehouse/store/command"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

func (c *checker) checkUsers(tenant string) error {
	return c.EachRow(table.Users, table.TenantPrefix(tenant), func(k, v []byte) error {
		u := &command.User{}
		if ok, err := c.Decode(table.Users, k, v, u); !ok {
			return err
		}
		if err := c.Expect(string(table.Key(u.Tenant, u.Id)) == string(k), "user", table.DescribeRow(table.Users, k),
			"the provider's key does not match its content"); err != nil {
			return err
		}
		for _, name := range [][]byte{u.Login, u.External} {
			found := len(name) == 0 || string(c.Get(table.UserNames, table.Key(tenant, string(name)))) == u.Id
			if err := c.Expect(found, "user", table.DescribeRow(table.Users, k), "the user is missing from the name index"); err != nil {
				return err
			}
		}
		return nil
	})
}

func (c *checker) checkUserNames(tenant string) error {
	return c.EachRow(table.UserNames, table.TenantPrefix(tenant), func(k, v []byte) error {
		u, name := rule.LoadOrNil[command.User](c, table.Users, tenant, string(v)), table.SplitKey(k, 2)[1]
		return c.Expect(u != nil && (string(u.Login) == name || string(u.External) == name), "user", table.DescribeRow(table.UserNames, k),
			"the name index entry matches no user")
	})
}

func (c *checker) checkLogins(tenant string) error {
	return c.EachRow(table.Logins, table.TenantPrefix(tenant), func(k, v []byte) error {
		l := &command.Login{}
		if ok, err := c.Decode(table.Logins, k, v, l); !ok {
			return err
		}
		u := rule.LoadOrNil[command.User](c, table.Users, table.SplitKey(k, 3)[:2]...)
		if err := c.Expect(u != nil && u.DisabledNs == 0, "user", table.DescribeRow(table.Logins, k), "the login's user is missing or disabled"); err != nil {
			return err
		}
		return c.Expect(c.Get(table.Deadlines, loginDeadlineKey(k, l)) != nil, "user", table.DescribeRow(table.Logins, k), "the login has no expiry deadline")
	})
}

// isValidUserDeadline reports whether a deadline belongs to an existing login or sign-in backoff.
func (c *checker) isValidUserDeadline(k []byte, parts []string) bool {
	row := table.Key(parts[1], parts[2])
	switch parts[0] {
	case deadlineLogin:
		l := rule.LoadOrNil[command.Login](c, table.Logins, string(row))
		return l != nil && string(loginDeadlineKey(row, l)) == string(k)
	case deadlineBackoff:
		until := c.Get(table.SigninBackoffs, row)
		return until != nil && string(backoffDeadlineKey(row, until)) == string(k)
	}
	return false
}

func (c *checker) checkSigninBackoffs(tenant string) error {
	return c.EachRow(table.SigninBackoffs, table.TenantPrefix(tenant), func(k, v []byte) error {
		return c.Expect(c.Get(table.Deadlines, backoffDeadlineKey(k, v)) != nil, "user",
			table.DescribeRow(table.SigninBackoffs, k), "the sign-in backoff has no expiry deadline")
	})
}

func (c *checker) checkProvider(tenant string) error {
	return c.EachRow(table.Providers, table.Key(tenant), func(k, v []byte) error {
		p := &command.Provider{}
		if ok, err := c.Decode(table.Providers, k, v, p); !ok {
			return err
		}
		return c.Expect(p.Tenant == string(k), "provider", table.DescribeRow(table.Providers, k), "the provider's key does not match its content")
	})
}
