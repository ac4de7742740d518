package cluster

import (
	"context"
	"fmt"
	"strings"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/cmd/gatehouse/internal/cli"
)

func clusterRotateAuthorityCommand() cli.Command {
	return cli.Command{
		Name: "cluster rotate-authority", Aliases: []string{"rotate-ca"}, Online: true, Summary: "replace the CA with which the nodes identify each other",
		Manual: `
Replaces the cluster's certificate authority (CA) in three steps. All nodes first trust
the new CA, then get certificates from it, and finally stop trusting the old CA. There
is no downtime. It takes seconds if all nodes are up. Each step waits for every node, so
a node that is down blocks the rotation: start it, or remove it from the cluster.

The command prints each step on stderr and waits until the rotation is complete.
Ctrl-C only stops the waiting; the nodes continue even if the leader changes,
and 'gatehouse cluster status' shows the progress. If a rotation is already under
way, the command waits for that one instead of starting another.

Rotate the CA if its key may have been compromised. With that key an attacker
could impersonate the cluster to a server that joins, and so get the cluster's keys.
The key gives no access to existing nodes, because they also identify each other by
keys of their own. Unused invitations become invalid: create new ones.


Exit codes: 0 the rotation is complete; 1 it was started, but the waiting was
interrupted; 5 no node answers any more.

Example:
  gatehouse cluster rotate-authority`,
		Run: runClusterRotateAuthority,
	}
}

func runClusterRotateAuthority(ctx context.Context, c *cli.Call, _ []string) error {
	node, err := c.Node.Client()
	if err != nil {
		return err
	}
	started, said := false, ""
	s, err := cli.Wait(ctx, node.RotateAuthority, node.Cluster, func(s *api.Cluster) (time.Duration, bool) {
		started = true
		if now := describeRotation(s); !isCASettled(s) && now != said {
			said = now
			fmt.Fprintln(c.Err, now)
		}
		return cli.ProgressInterval, !isCASettled(s)
	})
	if err != nil && started && ctx.Err() != nil {
		c.Exit = cli.ExitFailure
		fmt.Fprintln(c.Err, "gatehouse: the rotation continues in the background; 'gatehouse cluster status' shows the progress")
		return nil
	}
	if err != nil {
		return err
	}
	c.Showf(s, "All nodes now have certificates from authority %s, and trust no other.\n", shortHash(cli.ValueOr(s.Authority, api.Authority{}).Sha256))
	return nil
}

func isCASettled(s *api.Cluster) bool {
	return s.Authority == nil || s.Authority.Phase == api.AuthorityPhaseSettled
}

// shortHash returns enough of a hex SHA-256 to tell two apart.
func shortHash(sum string) string { return sum[:min(12, len(sum))] }

// describeRotation formats the state of the CA rotation on one line.
func describeRotation(s *api.Cluster) string {
	a := cli.ValueOr(s.Authority, api.Authority{})
	var text string
	switch a.Phase {
	case api.AuthorityPhaseIntroducing:
		text = "a new authority is being introduced"
	case api.AuthorityPhaseRenewing:
		text = "the nodes are getting certificates from authority " + shortHash(a.Sha256)
	default:
		return "the nodes have certificates from authority " + shortHash(a.Sha256)
	}
	var waits []string
	for _, w := range a.Waits {
		name := w.Node
		for _, m := range s.Members {
			if m.Node == w.Node {
				name = cli.NodeName(&m)
			}
		}
		waits = append(waits, name+" "+cli.OneLine(w.Why))
	}
	if len(waits) > 0 {
		text += "; waiting: " + strings.Join(waits, ", ")
	}
	return text
}
