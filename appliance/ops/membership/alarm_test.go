package membership_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/ops/membership"
	alarm "gatehouse/cluster/watch"
	"gatehouse/store/command"
	"gatehouse/store/testwait"
)

// Any node reports another node's alarms, with their remedies.
func TestAlarmsOfAnotherNode(t *testing.T) {
	t.Parallel()
	h := founded(t)
	h.join(t, "b", "").says.Store(&membership.Report{Alarms: []alarm.Kind{alarm.Full, "of_tomorrow"}, Full: true})
	testwait.For(t, "it says so", func() bool { return strings.Contains(h.nodes[0].advice(t), "b: "+alarm.Full.Description()) })
	assert.Contains(t, h.nodes[0].advice(t), `"of_tomorrow"`, "an alarm of a newer release")
}

// advice returns the causes and fixes of all problems.
func (n *node) advice(t *testing.T) (text string) {
	t.Helper()
	for _, p := range n.overview(t).Problems(nil) {
		text += p.Cause + " " + p.Fix + "\n"
	}
	return text
}

// healthyThree returns the overview of three voters, of which a leads.
func healthyThree() *membership.Overview {
	o := &membership.Overview{Leader: "a", Quorum: true, Active: command.Version}
	for _, name := range []string{"a", "b", "c"} {
		o.Members = append(o.Members, membership.MemberStatus{Member: membership.Member{Node: name}, Role: "voter", Up: true, Commands: command.Version})
	}
	return o
}

func TestAlarmOfAllNodesIsOneProblem(t *testing.T) {
	for _, k := range alarm.Kinds() {
		if k == alarm.Full || k == alarm.ZoneMajority || k == alarm.SlowLink { // The overview measures these itself.
			continue
		}
		o := healthyThree()
		for i := range o.Members {
			o.Members[i].Report.AddAlarm(alarm.Alarm{Kind: k, Detail: "the measurement"})
		}
		all := o.Problems(nil)
		require.Len(t, all, 1, "problems of %s", k)
		assert.Equal(t, 1, strings.Count(all[0].Cause, "the measurement"), "details of %s", k)
		assert.Equal(t, k.IsClusterWide(), len(all[0].Nodes) == 0, "whether %s names no node", k)
	}
}

func TestOneCauseIsOneProblem(t *testing.T) {
	only := func(o *membership.Overview, commitErr error, kind string) membership.Problem {
		t.Helper()
		all := o.Problems(commitErr)
		require.Len(t, all, 1, "problems beside %s", kind)
		assert.Equal(t, kind, all[0].Kind, "kind")
		return all[0]
	}
	o, stuck := healthyThree(), errors.New("leadership transfer in progress")
	assert.Empty(t, o.Problems(nil), "problems of a healthy cluster")
	assert.Contains(t, only(o, stuck, membership.NoCommit).Cause, stuck.Error(), "cause")

	o.Members[0].Report.Alarms = []alarm.Kind{alarm.Stalled, alarm.SlowDisk, alarm.LeaderKept}
	only(o, nil, string(alarm.Stalled))

	o.Members[0].Up = false
	assert.Equal(t, []string{"a"}, only(o, stuck, membership.NoCommit).Nodes, "nodes, while the leader hangs")
	o.Leader = "b"
	assert.Contains(t, only(o, nil, membership.NodeDown).Fix, "'gatehouse cluster replace a'", "fix")
	o.Members[0].Rejected = true
	assert.NotContains(t, only(o, nil, membership.NodeRejected).Fix, "start", "fix for a node that runs")

	o.Quorum, o.Members[1].Up, o.Members[1].Rejected = false, false, true
	o.Members[2].Report.Alarms = []alarm.Kind{alarm.BackupLate}
	assert.NotContains(t, only(o, nil, membership.NoMajority).Fix, "start", "fix for two nodes that run")
	o.Members[0].Rejected, o.Members[1].Rejected = false, false
	assert.Regexp(t, `^Check the network to a and b, [^.]+\. If a majority`, only(o, nil, membership.NoMajority).Fix, "one fix for two silent nodes")
}
