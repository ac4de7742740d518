package state

import (
	"slices"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

func (c *checker) checkLists(tenant string) error {
	return c.EachRow(table.Lists, table.TenantPrefix(tenant), func(k, v []byte) error {
		l := &command.List{}
		if ok, err := c.Decode(table.Lists, k, v, l); !ok {
			return err
		}
		for _, one := range ListVersions(l) {
			u := rule.LoadOrNil[command.Subject](c, table.Subjects, tenant, one.Subject)
			if err := c.Expect(u != nil && u.ErasedNs == 0 && u.List == l.Name, "list", table.DescribeRow(table.Lists, k),
				"the subject of list version %s is missing or belongs to another list", one.Id); err != nil {
				return err
			}
		}
		for _, e := range []struct {
			ok   bool
			what string
		}{
			{string(table.Key(l.Tenant, l.Name)) == string(k), "the list's key does not match its content"},
			{len(ListVersions(l)) > 0, "the list has no version"},
			{l.Undo == nil || l.Active != nil, "an undo is proposed, but no version is active"},
		} {
			if err := c.Expect(e.ok, "list", table.DescribeRow(table.Lists, k), "%s", e.what); err != nil {
				return err
			}
		}
		for _, f := range ListFiles(l) {
			if err := c.Expect(string(c.Get(table.Blobs, table.Key(f.Blob))) == string(k), "list", table.DescribeRow(table.Lists, k),
				"the file %s is unknown or belongs to another owner", f.Blob); err != nil {
				return err
			}
			if c.blob == nil {
				continue
			}
			if err := c.blob(f.Blob); err != nil {
				if err := c.AddFinding("list", table.DescribeRow(table.Lists, k), "cannot verify list file %s: %v", f.Name, err); err != nil {
					return err
				}
			}
		}
		return nil
	})
}

// ListVersions returns the pending, active and previous versions of a list, if they exist.
func ListVersions(l *command.List) []*command.ListVersion {
	all := []*command.ListVersion{l.GetWaiting(), l.GetActive(), l.GetBefore()}
	return slices.DeleteFunc(all, func(v *command.ListVersion) bool { return v == nil })
}

// ListFiles returns the files of all versions of a list.
func ListFiles(l *command.List) (all []*command.ListFile) {
	for _, v := range ListVersions(l) {
		all = append(all, v.Files...)
	}
	return all
}

func (c *checker) checkJudgements(tenant string) error {
	return c.EachRow(table.Judgements, table.TenantPrefix(tenant), func(k, v []byte) error {
		j := &command.Judgement{}
		if ok, err := c.Decode(table.Judgements, k, v, j); !ok {
			return err
		}
		u := rule.LoadOrNil[command.Subject](c, table.Subjects, tenant, table.SplitKey(k, 3)[1])
		return c.Expect(u != nil && u.ErasedNs == 0 && IsPerson(u) && len(j.Sum) > 0, "subject", table.DescribeRow(table.Judgements, k),
			"the judgement has no valid subject or entry hash")
	})
}

func (c *checker) checkIdentities(tenant string) error {
	return c.EachRow(table.Identities, table.TenantPrefix(tenant), func(k, v []byte) error {
		if ok, err := c.Decode(table.Identities, k, v, &command.Identity{}); !ok {
			return err
		}
		return c.Expect(c.isLiveSession(k), "session", table.DescribeRow(table.Identities, k), "the identity's session is missing or erased")
	})
}

func (c *checker) checkRaisedHits(tenant string) error {
	return c.EachRow(table.RaisedHits, table.TenantPrefix(tenant), func(k, v []byte) error {
		h := &command.Raised{}
		if ok, err := c.Decode(table.RaisedHits, k, v, h); !ok {
			return err
		}
		return c.Expect(string(raisedHitKey(tenant, h)) == string(k) && c.isLiveSession(table.Key(tenant, h.Session)),
			"session", table.DescribeRow(table.RaisedHits, k), "the hit's key does not match its content, or its session is erased")
	})
}

// isLiveSession reports whether the session with key k exists and is not erased.
func (c *checker) isLiveSession(k []byte) bool {
	s := rule.LoadOrNil[command.Session](c, table.Sessions, table.SplitKey(k, 2)...)
	return s != nil && s.State != Erased
}
