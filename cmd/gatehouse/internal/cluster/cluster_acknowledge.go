package cluster

import (
	"context"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
)

func clusterAcknowledgeCommand() cli.Command {
	return cli.Command{
		Name: "cluster acknowledge", Args: "ALARM", Online: true, Summary: "end an alarm about a past event",
		Manual: `
Ends an alarm about a past event on all nodes, and records that in the audit log. The next
such event raises it again. An alarm about a present condition ends only with its repair.

An emergency credential cannot acknowledge an alarm, nor for a week can those that it has
issued. A tenant's administrator acknowledges that tenant's own alarm separately.

Example:
  gatehouse cluster acknowledge emergency_access`,
		Run: cli.Online(runClusterAcknowledge, func(p *api.HealthProblem) string { return "Acknowledged: " + cli.OneLine(p.Cause) + "\n" }),
	}
}

func runClusterAcknowledge(ctx context.Context, _ *cli.Call, n *client.Client, args []string) (*api.HealthProblem, error) {
	return n.AcknowledgeAlarm(ctx, api.AcknowledgeRequest{Alarm: args[0]})
}
