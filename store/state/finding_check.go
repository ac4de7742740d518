package state

import (
	"bytes"
	"cmp"
	"crypto/sha256"

	"gatehouse/store/command"
)

func (c *checker) checkFindings(tenant string) error {
	return c.eachRow(findings, tenantPrefix(tenant), func(k, v []byte) error {
		f := &command.Finding{}
		if ok, err := c.decode(findings, k, v, f); !ok {
			return err
		}
		s := loadOrNil[command.Session](c, sessions, tenant, f.Session)
		return c.expect(s != nil && s.State != Erased && bytes.Equal(findingKey(s), k), "session", describeRow(findings, k),
			"the finding's session is missing, erased or another")
	})
}

// checkSharers checks that the index names nobody whose erasure is complete.
func (c *checker) checkSharers(tenant string) error {
	prefix := tenantPrefix(tenant)
	return c.eachRow(sharers, prefix, func(k, _ []byte) error {
		u := loadOrNil[command.Subject](c, subjects, tenant, string(k[min(len(k), len(prefix)+sha256.Size):]))
		return c.expect(u != nil && (u.ErasedNs == 0 || c.get(deadlines, erasureDeadlineKey(u)) != nil), "subject", describeRow(sharers, k),
			"the sharer is missing or erased")
	})
}

func (c *checker) checkRevisions(tenant string) (err error) {
	for _, t := range []table{revisions, followUps} {
		err = cmp.Or(err, c.eachRow(t, tenantPrefix(tenant), func(k, _ []byte) error {
			u := loadOrNil[command.Subject](c, subjects, splitKey(k, 2)...)
			return c.expect(u != nil && u.ErasedNs == 0, "subject", describeRow(t, k), "the revision's subject is missing or erased")
		}))
	}
	return err
}
