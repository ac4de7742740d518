package cluster

import (
	"fmt"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/store/state"
)

func clusterResetTimeCommand() cli.Command {
	return cli.Command{
		Name: "cluster reset-time", Online: true, Summary: "set the cluster's time to the servers' clocks, with a second administrator",
		Manual: `
Use it on the alarm clock_behind, or on a single node's clock_unconfirmed, once you have
checked that the servers' clocks are right. The first administrator's command proposes
the reset, and the second's carries it out.

When the time goes back, everybody is signed out of the console, and waiting proposals
lapse. What has expired by the cluster's time stays expired: sessions, links, invitations
and replaced API keys. No hold, retention or cooling-off period gets shorter, and no audit
record changes.

Example:
  gatehouse cluster reset-time`,
		Run: cli.Method((*client.Client).ResetTime, describeTimeReset),
	}
}

func describeTimeReset(r *api.TimeReset) string {
	change := fmt.Sprintf("from %s to %s", r.From.Format(time.RFC3339), r.To.Format(time.RFC3339))
	if r.Done {
		return "The cluster's time was set " + change + ".\n"
	}
	return "Proposed: set the cluster's time " + change + ".\n" +
		"Going back signs everybody out, drops waiting proposals, and ends links and overlaps of API keys that the wrong time has passed.\n" +
		"If the second time is right, another administrator runs 'gatehouse cluster reset-time' within " + state.ProposedTimeReset.Deadline() + ".\n" +
		"Neither may have created the other's credential recently: the command would then only propose again.\n"
}
