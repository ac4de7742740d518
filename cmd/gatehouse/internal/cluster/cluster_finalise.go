package cluster

import (
	"context"
	"fmt"
	"strings"

	"golang.org/x/mod/semver"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
)

func clusterFinaliseCommand() cli.Command {
	return cli.Command{
		Name: "cluster finalise", Aliases: []string{"finalize"}, Online: true, Summary: "enable the features of a new release once all nodes run it",
		Manual: `
After an upgrade, the nodes only use features of the earlier release, so that any node
can still be rolled back. This command raises the active command version to the newest
one that all nodes support. After that, you can no longer go back to the earlier
release.

Data of a release before 0.7.0 is finalised in two steps. The first time, the command
starts its migration, after which the cluster serves as if it had run 0.7.0. See
'gatehouse manual older-releases'.

The command fails if any node still runs the earlier release. A node that is down counts
with the release that it last ran. 'gatehouse cluster status' shows each node's release.

Exit codes: 0 the cluster is finalised, now or before (with --json, see the field
"finalised"); 3 a node runs an earlier release.

Example:
  gatehouse cluster finalise`,
		Run: cli.Online(runClusterFinalise, (*finaliseResult).describe),
	}
}

// runClusterFinalise compares the active version before and after, because the answer of a node of any
// release is the same whether or not it has changed anything.
func runClusterFinalise(ctx context.Context, c *cli.Call, n *client.Client, _ []string) (*finaliseResult, error) {
	before, err := n.Cluster(ctx)
	if err != nil {
		return nil, err
	}
	after, err := n.Finalise(ctx, nil)
	if err != nil {
		return nil, err
	}
	raised := after.ActiveVersion > before.ActiveVersion
	if _, older := olderNodes(after); !raised && len(older) > 0 {
		c.Exit = cli.ExitRefused
	}
	return &finaliseResult{after, raised}, nil
}

// finaliseResult is the result of 'cluster finalise'.
type finaliseResult struct {
	*api.Cluster
	Finalised bool `json:"finalised"` // this run has raised the active version
}

func (f *finaliseResult) describe() string {
	outcome := fmt.Sprintf("Nothing to finalise: command version %d, the newest that all nodes support, is already active.", f.ActiveVersion)
	if f.Finalised {
		outcome = fmt.Sprintf("Finalised: command version %d is now active. The nodes can no longer go back to the earlier release.", f.ActiveVersion)
		if f.NewestVersion > f.ActiveVersion {
			outcome += " Each tenant is served once its data is migrated. Finalise once more for the features of this release."
		}
	} else if newest, older := olderNodes(f.Cluster); len(older) > 0 {
		outcome = fmt.Sprintf("Nothing was finalised: release %s cannot be finalised by or with a node of an earlier one. Upgrade %s, then run this again.",
			newest, strings.Join(older, ", "))
	}
	return describeCluster(f.Cluster) + "\n" + cli.OneLine(outcome) + "\n"
}

// olderNodes returns the newest release in the cluster, and the nodes that run an earlier one.
func olderNodes(s *api.Cluster) (newest string, older []string) {
	for _, m := range s.Members {
		if release := cli.ValueOr(m.Release, ""); semver.Compare("v"+release, "v"+newest) > 0 {
			newest = release
		}
	}
	for _, m := range s.Members {
		if m.Release != nil && semver.Compare("v"+*m.Release, "v"+newest) < 0 {
			older = append(older, fmt.Sprintf("%s (%s)", cli.NodeName(&m), *m.Release))
		}
	}
	return newest, older
}
