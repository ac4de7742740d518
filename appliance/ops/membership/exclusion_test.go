package membership_test

import (
	"bytes"
	"strings"
	"testing"

	"gatehouse/appliance/base/access"
	"gatehouse/cluster"
	"gatehouse/store/testwait"
)

// A node that was removed while down reports that its peers reject it, and advises what to do.
func TestRemovedWhileItWasOff(t *testing.T) {
	t.Parallel()
	h := founded(t)
	b, c := h.join(t, "b", ""), h.join(t, "c", "")
	if p := b.ExclusionProblem(); p != nil {
		t.Errorf("a member: %v", p)
	}
	b.stop()
	must(t, h.nodes[0].Remove(t.Context(), access.Caller{}, b.id, false))
	must(t, c.raft.WaitReady(t.Context()))
	testwait.For(t, "the third knows it", func() bool { return len(c.overview(t).Members) == 2 })
	// A node can reject a poll while it is still joining, and only a successful poll clears that.
	testwait.For(t, "a report from the third", func() bool { _, up := h.nodes[0].LastReport(c.id); return up })
	c.stop() // an unreachable node rejects nothing
	b.log = new(bytes.Buffer)
	b.open(t, cluster.Restart)
	b.run()
	testwait.For(t, "it is turned away", func() bool { return b.ExclusionProblem() != nil })
	if advice := b.advice(t); !strings.Contains(advice, b.ExclusionProblem().Detail) ||
		!strings.Contains(advice, "wipe its directory") {
		t.Errorf("what to do:\n%s", advice)
	}
	b.afterPolls(t, 2) // they add no line to the log
	b.stop()
	if log := b.log.String(); strings.Count(log, "is excluded from its cluster") != 1 || !strings.Contains(log, "wipe its directory") {
		t.Errorf("its log:\n%s", log)
	}
	if p := h.nodes[0].ExclusionProblem(); p != nil {
		t.Errorf("the one that is left: %v", p)
	}
}
