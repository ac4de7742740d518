package cluster

import (
	"context"
	"flag"
	"fmt"
	"strings"

	"golang.org/x/mod/semver"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
)

func clusterFinaliseCommand() cli.Command {
	var o finaliseOptions
	return cli.Command{
		Name:    "cluster finalise",
		Aliases: []string{"finalize"},
		Args:    "[FILE]",
		Online:  true,
		Summary: "enable the features of a new release once all nodes run it",
		Manual: `
After an upgrade, the nodes only use features of the earlier release, so that any node
can still be rolled back. This command raises the active command version to the newest
one that all nodes support. After that, you can no longer go back to the earlier
release.

The upgrade from 0.7.0 makes the cluster live, or a trial. First run the command with
--preview. That shows the open conditions, and what would have changed in the last 30
days, and writes the choices to FILE unless it exists. Meet the conditions, and edit the
file. Two administrators then each run the command with it, within a day.

Data of a release before 0.7.0 is finalised in two steps. The first time, the command
starts its migration, after which the cluster serves as if it had run 0.7.0. See
'gatehouse manual upgrade'.

The command fails if any node still runs the earlier release. A node that is down counts
with the release that it last ran. 'gatehouse cluster status' shows each node's release.

Exit codes: 0 the cluster is finalised, now or before (with --json, see the field
"finalised"); 1 the preview has an open condition; 3 a node runs an earlier release, a
condition is open, or the second administrator is awaited.

Example:
  gatehouse cluster finalise --preview choices.yaml
  gatehouse cluster finalise choices.yaml`,
		Flags: func(fs *flag.FlagSet) {
			fs.BoolVar(&o.preview, "preview", false, "change nothing: show what would change, and write the choices to FILE")
		},
		Run: o.run,
	}
}

type finaliseOptions struct{ preview bool }

func (o *finaliseOptions) run(ctx context.Context, c *cli.Call, args []string) error {
	if !o.preview {
		return cli.Online(runClusterFinalise, (*finaliseResult).describe)(ctx, c, args)
	}
	if len(args) == 0 {
		return cli.Usagef("--preview needs the FILE for the choices")
	}
	n, err := c.Node.Client()
	if err != nil {
		return err
	}
	return runPreview(ctx, c, n, args[0])
}

// runClusterFinalise compares the active version before and after, because the answer of a node of any
// release is the same whether or not it has changed anything.
func runClusterFinalise(ctx context.Context, c *cli.Call, n *client.Client, args []string) (_ *finaliseResult, err error) {
	var choices *api.FinaliseChoices
	if len(args) > 0 {
		if choices, err = readChoices(args[0]); err != nil {
			return nil, err
		}
	}
	before, err := n.Cluster(ctx)
	if err != nil {
		return nil, err
	}
	after, err := n.FinaliseWith(ctx, choices)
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
