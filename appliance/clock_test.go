package appliance_test

import (
	"net/url"
	"path/filepath"

	"gatehouse/appliance/api"
	"gatehouse/appliance/ops/membership"
	"gatehouse/cluster/pki"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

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
		if a := n.Home.Admin.Do(t, "POST", "/v1/audit/search", appliancetest.JSON(`{"log":"system","action":"node.skew"}`)); a.Status == 200 {
			a.JSON(t, &found)
		}
		return slices.ContainsFunc(found.Events, func(l appliancetest.Leaf) bool { return l.Data["alarm"] == alarm && l.Data["ended"] == "false" })
	})
}

const clockError = 365 * 24 * time.Hour

// wantSessionDated checks the date that a new session gets, and returns its id.
func wantSessionDated(t *testing.T, op *appliancetest.Client, at time.Time, when string) string {
	t.Helper()
	session := op.Create(t)
	created, err := time.Parse(time.RFC3339, op.Do(t, "GET", "/v1/sessions/"+session, nil).Want(t, 200).Text(t, "created_at"))
	require.NoError(t, err)
	assert.WithinDuration(t, at, created, time.Hour, "date of a session %s", when)
	return session
}

func TestOneWrongClockDatesNothing(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	c := appliancetest.StartCluster(t)
	wrong, others := c.Leader(t), c.Followers(t)
	op := wrong.Home.Key(t, access.Operator)
	wrong.Clock.SetError(clockError)
	testwait.For(t, "the node to fail the check of its clock, and to hand over", func() bool {
		a := wrong.Home.Admin.Do(t, "GET", "/readyz", nil)
		return a.Status == 503 && strings.Contains(string(a.Body), "ahead of most voters") && c.Leader(t) != wrong
	})
	waitForClockAlarm(t, others[0], "clock_skewed")
	wantSessionDated(t, wrong.At(op), time.Now(), "on that node")

	c.Stop(t, others[1])
	others[0].Serving(t)
	waitForClockAlarm(t, others[0], "clock_unconfirmed")
	wantSessionDated(t, others[0].At(op), time.Now(), "without a majority of clocks")
}

func TestAClusterThatWasOffForTwoMonthsStarts(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	t.Parallel()
	c := appliancetest.StartCluster(t)
	for _, n := range c.Nodes {
		c.Stop(t, n)
	}
	sealed := c.Nodes[2]
	sealed.LoseKeyFile(t)
	for _, n := range c.Nodes {
		n.Clock.Advance(61 * 24 * time.Hour)
		c.StartAgain(t, n)
	}
	c.Nodes[0].Serving(t)
	c.Nodes[1].Serving(t)
	testwait.For(t, "the sealed node to get a certificate from another", func() bool {
		i, err := membership.OpenIdentity(filepath.Join(sealed.Data, "peer"))
		return err == nil && pki.IsValidAt(i.Leaf(), sealed.Clock.Now())
	})
}

func TestTwoPeopleBringBackASingleNode(t *testing.T) {
	t.Parallel()
	n := appliancetest.Start(t)
	op, auditor := n.Home.Key(t, access.Operator), n.Home.Key(t, access.Auditor)
	first, second := n.Home.NewKey(t, access.PlatformAdmin), n.Home.NewKey(t, access.PlatformAdmin)
	first.Do(t, "POST", "/v1/cluster/time/reset", nil).Want(t, 409)
	n.Restart(t, func() { n.Clock.SetError(clockError) })
	n.Clock.SetError(0)
	waitForClockAlarm(t, n, "clock_unconfirmed")
	earlier := wantSessionDated(t, op, time.Now().Add(clockError), "after the clock has jumped back")
	for _, who := range []*appliancetest.Client{first, first, second} {
		var reset api.TimeReset
		who.Do(t, "POST", "/v1/cluster/time/reset", nil).Want(t, 200).JSON(t, &reset)
		require.Equal(t, who == second, reset.Done, "whether the time was set")

		waiting := second.Do(t, "GET", "/v1/approvals", nil).Want(t, 200).Body
		assert.Equal(t, !reset.Done, strings.Contains(string(waiting), "time_reset"), "whether the reset is listed in %s", waiting)
	}
	n.Restart(t, nil)
	since := time.Now()
	later := wantSessionDated(t, op, since, "after the reset")
	assert.Less(t, earlier, later, "order of the ids, which decides the face on file")
	today := url.Values{"created_after": {since.Format(time.RFC3339Nano)}, "created_before": {since.Add(time.Hour).Format(time.RFC3339)}}
	assert.Contains(t, string(op.Do(t, "GET", "/v1/sessions?"+today.Encode(), nil).Want(t, 200).Body), later, "sessions by their date")
	for _, side := range []string{"after", "before"} {
		var found struct{ Events []appliancetest.Leaf }
		auditor.Do(t, "POST", "/v1/audit/search", appliancetest.JSON(map[string]any{"action": "session.create", side: since})).Want(t, 200).JSON(t, &found)
		assert.Len(t, found.Events, 1, "sessions in the audit log %s the reset", side)
	}
}
