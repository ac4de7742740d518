package main_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/cmd/gatehouse/internal/cli"
)

func TestTextFromATrialSaysSo(t *testing.T) {
	t.Parallel()
	s := startNode(t, "--accept-specimens")
	for _, line := range []string{"client list", "cluster status", "approvals list"} {
		text := s.runAs(t, "admin", strings.Fields(line)...)
		assert.Equal(t, cli.TrialNotice, text.stderr, "%s: stderr", line)
		assert.NotContains(t, text.stdout, cli.TrialNotice, "%s: stdout", line)
		assert.Empty(t, s.runAs(t, "admin", strings.Fields(line+" --json")...).stderr, "%s --json: stderr", line)
	}
}
