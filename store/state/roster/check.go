package roster

import (
	"crypto/sha256"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// Check checks the members, the invitations and the cluster's keys.
func Check(c *rule.Checker) error {
	if err := checkMembers(c); err != nil {
		return err
	}
	if err := checkInvitations(c); err != nil {
		return err
	}
	return checkClusterKeys(c)
}

// checkMembers checks the member rows and the size of the cluster.
func checkMembers(c *rule.Checker) error {
	var present []*command.Member
	err := c.EachRow(table.Members, nil, func(k, v []byte) error {
		m := &command.Member{}
		if ok, err := c.Decode(table.Members, k, v, m); !ok {
			return err
		}
		if m.RemovedNs == 0 {
			present = append(present, m)
		}
		for _, e := range []struct {
			ok   bool
			what string
		}{
			{m.Id == string(k), "the member's row key does not match its content"},
			{len(m.Key) == sha256.Size, "the member's key is not a SHA-256 hash"},
			{isValidAddress(m.Address), "the member's address is invalid"},
			{isValidLocation(m.Location), "the member's location is invalid"},
			{m.JoinedNs > 0, "the member has no join time"},
			{m.RemovedNs != 0 || uint64(m.Commands) >= db.MetaUint64(c, table.MetaVersion), "the member does not support the active command version"},
		} {
			if err := c.Expect(e.ok, "member", table.DescribeRow(table.Members, k), "%s", e.what); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	for _, m := range present {
		if err := c.Expect(!hasMemberConflict(present, m), "member", table.DescribeRow(table.Members, table.Key(m.Id)),
			"another member has the same address or name"); err != nil {
			return err
		}
	}
	if err := c.Expect(!hasTooManyMembers(present), "member", "", "too many members: %d and %d inference nodes, the limits are %d and %d",
		countMemberSlots(present, false), countMemberSlots(present, true), MaxMembers, MaxInferenceNodes); err != nil {
		return err
	}
	some := c.UncheckedKey(table.Members, nil)
	return c.Expect(some == nil || len(present) > 0, "member", "", "all members were removed")
}

func checkInvitations(c *rule.Checker) error {
	n := 0
	err := c.EachRow(table.Invitations, nil, func(k, v []byte) error {
		n++
		i := &command.Invitation{}
		if ok, err := c.Decode(table.Invitations, k, v, i); !ok {
			return err
		}
		for _, e := range []struct {
			ok   bool
			what string
		}{
			{i.Id == string(k), "the member's row key does not match its content"},
			{len(i.Secret) == sha256.Size, "the invitation's secret is not a SHA-256 hash"},
			{i.ExpiresNs > 0, "the invitation has no expiry time"},
			{i.Replaces == "" || c.Get(table.Members, table.Key(i.Replaces)) != nil, "the invitation replaces an unknown member"},
		} {
			if err := c.Expect(e.ok, "invitation", table.DescribeRow(table.Invitations, k), "%s", e.what); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	return c.Expect(n <= maxInvitations, "invitation", "", "too many invitations: %d, the limit is %d", n, maxInvitations)
}

// checkClusterKeys checks the rows of the CA and the key-ring.
func checkClusterKeys(c *rule.Checker) error {
	a, err := db.Load[command.Authority](c, table.Meta, table.MetaAuthority)
	begun := len(a.GetNextCertificate()) > 0
	step := begun == (len(a.GetNextKey()) > 0) && !(begun && len(a.GetEarlier()) > 0) // the rotation is at a valid step
	if err := c.ExpectComplete(table.MetaAuthority, err, len(a.GetCertificate()) > 0 && len(a.GetKey()) > 0 && step); err != nil {
		return err
	}
	r, err := db.Load[command.Ring](c, table.Meta, table.MetaRing)
	return c.ExpectComplete(table.MetaRing, err, len(r.GetSum()) == sha256.Size)
}
