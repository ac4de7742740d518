package membership

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestSharedSettingsThatDiffer(t *testing.T) {
	member := func(name string, networks ...string) MemberStatus {
		shared := SharedSettings{}
		shared.Set("applicant-days", "30")
		shared.Set("webhook-allow", networks...)

		var m MemberStatus
		m.Node = name
		m.Up = true
		m.Report.Setup = &Setup{Shared: shared}
		return m
	}
	earlier, down := member("earlier"), member("down", "10.9.0.0/16")
	earlier.Report.Setup.Shared = nil
	down.Up = false

	o := &Overview{Members: []MemberStatus{member("a", "10.1.0.0/16", "10.2.0.0/16"), member("b", "10.2.0.0/16", "10.1.0.0/16"), earlier, down}}
	assert.Empty(t, o.settingProblems(), "problems with another order, an earlier release and a node that is down")

	o.Members = append(o.Members, member("c"))
	found := o.settingProblems()
	require.Len(t, found, 1, "problems")
	assert.Equal(t, "The setting webhook-allow differs between the nodes: not set on c; 10.1.0.0/16 10.2.0.0/16 on a, b.", found[0].Cause)
	assert.Empty(t, found[0].Nodes, "nodes that an upgrade would blame")
}
