package main_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/store/testtier"
)

func TestTierCommands(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	s, dir := startNode(t), t.TempDir()
	for _, step := range []struct {
		args string
		code int
		want string
	}{
		{"status", 0, "There is no storage tier"},
		{"enable --to " + dir, 2, "--after"},
		{"enable --to " + dir + " --after 3w", 2, "whole days"},
		{"enable --to " + dir + " --after 30d", 0, "30 days after"},
		{"enable --to " + dir + "/ --after 0d", 0, "warning"},
		{"status", 1, "no backup is enabled"},
		{"forget " + dir, 3, "not a former target"},
		{"disable", 0, "all pictures are on the nodes"},
	} {
		o := s.runAs(t, "admin", words("tier "+step.args)...)
		assert.Equal(t, step.code, o.code, "tier %s: exit code: %+v", step.args, o)
		assert.Contains(t, o.stdout+o.stderr, step.want, "tier %s", step.args)
	}
}
