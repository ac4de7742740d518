package state

import (
	"bytes"
	"cmp"
	"crypto/sha256"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

func (c *checker) checkFindings(tenant string) error {
	return c.EachRow(table.Findings, table.TenantPrefix(tenant), func(k, v []byte) error {
		f := &command.Finding{}
		if ok, err := c.Decode(table.Findings, k, v, f); !ok {
			return err
		}
		s := rule.LoadOrNil[command.Session](c, table.Sessions, tenant, f.Session)
		return c.Expect(s != nil && s.State != Erased && bytes.Equal(FindingKey(s), k), "session", table.DescribeRow(table.Findings, k),
			"the finding's session is missing, erased or another")
	})
}

// checkSharers checks that the index names nobody whose erasure is complete.
func (c *checker) checkSharers(tenant string) error {
	prefix := table.TenantPrefix(tenant)
	return c.EachRow(table.Sharers, prefix, func(k, _ []byte) error {
		u := rule.LoadOrNil[command.Subject](c, table.Subjects, tenant, string(k[min(len(k), len(prefix)+sha256.Size):]))
		return c.Expect(u != nil && (u.ErasedNs == 0 || c.Get(table.Deadlines, erasureDeadlineKey(u)) != nil), "subject", table.DescribeRow(table.Sharers, k),
			"the sharer is missing or erased")
	})
}

func (c *checker) checkRevisions(tenant string) (err error) {
	for _, t := range []table.Table{table.Revisions, table.FollowUps} {
		err = cmp.Or(err, c.EachRow(t, table.TenantPrefix(tenant), func(k, _ []byte) error {
			u := rule.LoadOrNil[command.Subject](c, table.Subjects, table.SplitKey(k, 2)...)
			return c.Expect(u != nil && u.ErasedNs == 0, "subject", table.DescribeRow(t, k), "the revision's subject is missing or erased")
		}))
	}
	return err
}
