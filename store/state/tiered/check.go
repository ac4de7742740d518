package tiered

import (
	"encoding/binary"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// Check checks that marks and deletions belong to known targets, and add up to their usage.
func Check(c *rule.Checker) error {
	t := rule.LoadOrNil[command.Tier](c, table.Meta, table.TierRow)
	counted := map[uint32]*command.TierUsage{}
	for _, one := range t.GetTargets() {
		counted[one.Number] = &command.TierUsage{}
	}
	if err := c.Expect(t.GetCurrent() == 0 || counted[t.Current] != nil, "tier", table.TierRow, "the current target is unknown"); err != nil {
		return err
	}
	err := c.EachRow(table.Tiered, nil, func(k, v []byte) error {
		mark := &command.TieredBlob{}
		if ok, err := c.Decode(table.Tiered, k, v, mark); !ok {
			return err
		}
		u := counted[mark.Target]
		if u != nil {
			u.Pictures, u.Bytes = u.Pictures+1, u.Bytes+mark.Stored
		}
		return c.Expect(u != nil && c.Get(table.Blobs, k) != nil && c.Get(table.TierDeletions, tierDeletionKey(mark.Target, string(k))) == nil,
			"tier", table.DescribeRow(table.Tiered, k), "the picture is unreferenced, in an unknown target, or about to be deleted from it")
	})
	if err != nil {
		return err
	}
	err = c.EachRow(table.TierDeletions, nil, func(k, _ []byte) error {
		if len(k) > 8 {
			if u := counted[uint32(binary.BigEndian.Uint64(k))]; u != nil {
				u.Deletions++
				return nil
			}
		}
		return c.AddFinding("tier", table.DescribeRow(table.TierDeletions, k), "the deletion belongs to an unknown target")
	})
	for _, one := range t.GetTargets() {
		if err == nil {
			stored, unreadable := loadTierUsage(c, one.Number)
			if stored.Deletions > 0 {
				counted[one.Number].DeletionsFrom = stored.DeletionsFrom
			}
			err = c.Expect(unreadable == nil && proto.Equal(stored, counted[one.Number]), "tier", one.Address, "the target's usage does not match its pictures")
		}
	}
	return err
}
