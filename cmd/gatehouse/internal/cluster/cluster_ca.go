package cluster

import (
	"context"
	"flag"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
)

func clusterCACommands() []cli.Command {
	var o switchOptions
	return []cli.Command{{
		Name: "cluster ca", Online: true, Summary: "print the CA that clients must trust",
		Manual: `
Prints the certificate of the CA that issues the API certificates of all nodes, also of
future ones and of a standby. Give it to branch systems, browsers, the load balancer and
monitoring. During a change of the CA, it prints both.

A cluster that an earlier release founded has no CA, and its nodes keep their self-signed
certificates. To change that, or to replace the CA, run 'gatehouse cluster ca create'.

Example:
  gatehouse cluster ca >gatehouse-ca.pem`,
		Run: cli.Online(runClusterCA, describeCA),
	}, {
		Name: "cluster ca create", Online: true, Summary: "create the next CA for the nodes' API certificates",
		Manual: `
Creates the next CA, unless there is one, and adds it to this profile. The nodes keep their
certificates until 'gatehouse cluster ca switch'. Replace the CA if a disk was stolen
together with its key file.

Example:
  gatehouse cluster ca create`,
		Run: cli.Online(runCreateCA, func(*api.ClusterCA) string {
			return `The next CA is ready, and no node uses it yet.
  1. Make every client trust it too: 'gatehouse cluster ca' prints it, and 'gatehouse profile update' adds it to a profile.
  2. Run 'gatehouse cluster ca switch --yes'.
`
		}),
	}, {
		Name: "cluster ca switch", Args: "--yes", Online: true, Summary: "make the nodes use the next CA",
		Manual: `
Each unsealed node gets a certificate from the next CA within seconds, without a restart.
Clients that trust only a copy of a node's earlier cert.pem, its fingerprint or the earlier
CA can then no longer connect. The nodes keep their keys, so pins of a public key stay valid.
A node that serves the bank's own certificate goes on doing so.

Example:
  gatehouse cluster ca switch --yes`,
		Flags: func(fs *flag.FlagSet) { fs.BoolVar(&o.yes, "yes", false, "confirm that the clients trust the next CA") },
		Run:   o.run,
	}}
}

func runClusterCA(ctx context.Context, _ *cli.Call, n *client.Client, _ []string) (*api.ClusterCA, error) {
	ca, err := n.ClusterCA(ctx)
	if err == nil && describeCA(ca) == "" {
		err = &client.Problem{Status: problem.ClusterState.Status(), Title: "No CA", Detail: "the nodes have self-signed certificates",
			Next: "run 'gatehouse cluster ca create'"}
	}
	return ca, err
}

func describeCA(ca *api.ClusterCA) string {
	return cli.ValueOr(ca.Certificate, "") + cli.ValueOr(ca.NextCertificate, "")
}

func runCreateCA(ctx context.Context, c *cli.Call, n *client.Client, _ []string) (*api.ClusterCA, error) {
	ca, err := n.ChangeClusterCA(ctx, api.ClusterCAChange{Step: "create"})
	if err == nil {
		followCA(c, ca)
	}
	return ca, err
}

// followCA keeps the caller's own profile working.
func followCA(c *cli.Call, ca *api.ClusterCA) {
	if c.Node.Server != "" || c.Node.CA != "" {
		c.Warn("the profile is unchanged, because of --server or --ca: run 'gatehouse profile update'")
	} else if _, _, err := c.UpdateProfile(ca); err != nil {
		c.Warn("the profile does not trust the next CA yet: " + err.Error())
	}
}

type switchOptions struct{ yes bool }

func (o *switchOptions) run(ctx context.Context, c *cli.Call, _ []string) error {
	if !o.yes {
		return cli.Usagef("requires --yes: first add the output of 'gatehouse cluster ca' to what every client trusts, " +
			"because copies of a node's cert.pem and pins of its certificate stop working")
	}
	return cli.CallAndPrint(c, func(n *client.Client) (*api.ClusterCA, error) {
		ca, err := n.ClusterCA(ctx)
		if err != nil {
			return nil, err
		}
		followCA(c, ca) // before the switch, so that a lost answer cannot lock the caller out
		return n.ChangeClusterCA(ctx, api.ClusterCAChange{Step: "switch"})
	}, func(*api.ClusterCA) string {
		return "The nodes switch within seconds. Copies of their earlier cert.pem, and pins of those certificates, must be replaced.\n" +
			"Then run 'gatehouse profile update', so that the profile trusts no earlier CA.\n"
	})
}
