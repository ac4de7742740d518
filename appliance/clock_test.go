package appliance_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// waitForClockAlarm waits until the system log says that an alarm about the clock was raised.
func waitForClockAlarm(t *testing.T, n *appliancetest.Node, alarm string) {
	t.Helper()
	testwait.For(t, "the alarm "+alarm+" in the audit log", func() bool {
		var found struct{ Events []appliancetest.Leaf }
		n.Home.Admin.Do(t, "POST", "/v1/audit/search", appliancetest.JSON(`{"log":"system","action":"node.skew"}`)).Want(t, 200).JSON(t, &found)
		return slices.ContainsFunc(found.Events, func(l appliancetest.Leaf) bool { return l.Data["alarm"] == alarm && l.Data["ended"] == "false" })
	})
}

// A leader whose clock is set back keeps working. The audit log's time never goes back, and the log records both that the
// clock is behind and that two nodes disagree.
func TestClockThatIsSetBack(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	c := appliancetest.FoundCluster(t)
	n := c.Nodes[0]
	c.Join(t, "b")
	op, auditor := n.Home.Key(t, access.Operator), n.Home.Key(t, access.Auditor)
	op.Create(t)
	n.Clock.Advance(-time.Hour)
	op.Create(t)
	waitForClockAlarm(t, n, "clock_behind")
	waitForClockAlarm(t, n, "clock_skewed")

	var page struct {
		Events []struct {
			TS   time.Time
			Mono time.Time `json:"ts_mono"`
		}
	}
	auditor.Do(t, "GET", "/v1/audit/events?limit=200", nil).Want(t, 200).JSON(t, &page)
	wentBack := false
	for i, e := range page.Events[1:] {
		if e.Mono.Before(page.Events[i].Mono) {
			t.Errorf("ts_mono goes from %v back to %v", page.Events[i].Mono, e.Mono)
		}
		wentBack = wentBack || e.TS.Before(page.Events[i].TS)
	}
	if !wentBack {
		t.Error("ts does not show the step of the clock")
	}
}

// A leader whose clock jumps ahead drags the cluster's time along, so the others' clocks seem to be behind. They must
// stay in the load balancer all the same.
func TestOnlyTheWrongClockIsNotReady(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	c := appliancetest.StartCluster(t)
	wrong, others := c.Leader(t), c.Followers(t)
	wrong.Clock.Advance(10 * time.Minute)
	testwait.For(t, "the node to fail the check of its clock", func() bool {
		a := wrong.Home.Admin.Do(t, "GET", "/readyz", nil)
		return a.Status == 503 && strings.Contains(string(a.Body), "ahead of most voters")
	})
	wrong.Home.Key(t, access.Operator).Create(t)
	waitForClockAlarm(t, others[0], "clock_behind")
	for _, n := range others {
		n.Serving(t)
	}
	wrong.Clock.Advance(-10 * time.Minute)
	wrong.Serving(t)
}
