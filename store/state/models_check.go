package state

import (
	"slices"

	"gatehouse/store/command"
	"gatehouse/store/state/table"
)

// checkModels checks that the packs, the stage and the pending proposal fit together.
func (c *checker) checkModels() error {
	row := c.Get(table.Meta, table.MetaModels)
	if row == nil {
		return nil
	}
	m := &command.Models{}
	if ok, err := c.Decode(table.Meta, table.MetaModels, row, m); !ok {
		return err
	}
	migrating := slices.Contains([]string{StageImported, StageShadow, StageCanary, StagePromoted}, m.Stage)
	for _, rule := range []struct {
		holds   bool
		problem string
	}{
		{isValidPack(m.Active), "there is no active pack"},
		{migrating && isValidPack(m.Other) || m.Stage == "" && m.Other == nil, "the stage does not match the packs"},
		{(m.Stage == StageCanary) == (MinCanaryPercent <= m.CanaryPercent && m.CanaryPercent <= MaxCanaryPercent), "the share does not match the stage"},
		{m.Proposal == nil || migrating && m.Stage != StagePromoted, "a step is proposed that the stage does not allow"},
	} {
		if err := c.Expect(rule.holds, "models", table.DescribeRow(table.Meta, table.MetaModels), "%s", rule.problem); err != nil {
			return err
		}
	}
	return nil
}
