package cluster

import (
	"context"
	"crypto/sha256"
	"flag"
	"fmt"
	"net"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/appliance/offline"
	"gatehouse/cmd/gatehouse/internal/cli"
)

func ClusterCommands() []cli.Command {
	var o clusterOptions
	return append([]cli.Command{clusterStatusCommand(), {
		Name: "cluster invite", Online: true, Summary: "create a join token for a new node",
		Manual: `
Prints a token that lets one new node join the cluster. The token works once and expires
after ten minutes. Anyone who has it can get the cluster's keys, so handle it like a
password.

On the new server, run 'gatehouse install --join TOKEN', or, if you start the node
yourself, 'gatehouse cluster join TOKEN --data DIR --peer HOST:PORT'.

The nodes connect to each other at their --peer addresses. A cluster of three nodes
survives the loss of any one of them. In a cluster of two nodes, the second node keeps a
copy of the data but does not vote. If both nodes voted, losing either one would stop
the cluster.

With --no-vote, the new node is an inference node: it takes verifications, but never
votes or leads, so the cluster keeps working without it. It holds the keys and all data
like any other node, and must be protected like one.

Example:
  gatehouse cluster invite
  gatehouse cluster invite --no-vote`,
		Flags: func(fs *flag.FlagSet) {
			fs.BoolVar(&o.noVote, "no-vote", false, "invite an inference node, which takes verifications and never votes")
		},
		Run: o.runInvite,
	}, clusterJoinCommand(), {
		Name: "cluster transfer", Args: "[NODE]", Online: true, Summary: "make another node the leader",
		Manual: `
Transfers leadership to NODE (an id or a name). Without NODE, the most up-to-date node
becomes the leader. Writes pause for less than a second. A leader that is shut down
normally transfers leadership automatically.

Example:
  gatehouse cluster transfer server-3`,
		WrongArgs: "expected at most one NODE", Run: cli.Online(runClusterTransfer, describeLeader),
	}, {
		Name: "cluster drain", Args: "NODE", Online: true, Summary: "stop or resume assigning work to a node",
		Manual: `
Stops assigning new verifications to NODE (an id or a name). The node finishes its
current verifications, and it still votes and answers requests. --undo makes it accept
work again.

Example:
  gatehouse cluster drain server-2`,
		Flags: func(fs *flag.FlagSet) { fs.BoolVar(&o.undo, "undo", false, "let the node accept work again") },
		Run:   cli.Online(o.runDrain, describeCluster),
	}, clusterAcknowledgeCommand(), clusterResizeCommand(), {
		Name: "cluster set-address", Args: "NODE HOST:PORT", Online: true, Summary: "change a node's address",
		Manual: `
Sets the HOST:PORT at which the other nodes connect to NODE (an id or a name). Nodes are
identified by id and key, so nothing else changes. A node that is started with a new
--peer announces its new address automatically. Use this command if that fails.

If all addresses have changed and no node can reach another, stop the nodes. Then run
this command on each server with --data DIR, once for each of the other nodes. With
--data, it changes only the address list of that stopped node. Once the nodes can reach
each other, the addresses stored in the cluster apply again.

Example:
  gatehouse cluster set-address server-2 10.0.7.2:8444
  gatehouse cluster set-address server-2 10.0.7.2:8444 --data /var/lib/gatehouse`,
		Flags: func(fs *flag.FlagSet) {
			fs.StringVar(&o.data, "data", "", "change only the address list of the stopped node in this `DIR`")
		},
		Run: o.runSetAddress,
	}, {
		Name: "cluster replace", Args: "NODE", Online: true, Summary: "replace a permanently failed node",
		Manual: `
Prints a join token, as 'gatehouse cluster invite' does. The node that joins with this
token replaces NODE (an id or a name). Once the new node has the state and has been
stable for ten seconds, it becomes a voter. It copies the pictures meanwhile and afterwards.
NODE loses its vote, and is removed as soon as another node has every picture. NODE does
not need to be running. The replacement of an inference node is an inference node.

If the new server has the same name or address as NODE, shut down NODE first. NODE is
then removed as soon as the new server joins.

Example:
  gatehouse cluster replace server-2`,
		Run: cli.Online(runClusterReplace, describeInvitation),
	}, {
		Name: "cluster remove", Args: "NODE", Online: true, Summary: "remove a node permanently",
		Manual: `
Removes NODE (an id or a name) permanently. Its certificate becomes invalid. The server
can come back only as a new node, with an invitation and an empty directory. Its
disk still contains all its data: wipe it.

The command is refused if the remaining nodes would not be a majority. If three voters
become two, the cluster stops as soon as either of them is down. To replace a server,
use 'gatehouse cluster replace' instead, which never leaves the cluster with only two
voters.

The command first looks for every picture on the other nodes. If NODE has the last copy of
some, or may have because it is down, the command counts them and removes nothing.
--accept-loss skips this. The nodes then fetch those pictures from the backup, if it has them.

Example:
  gatehouse cluster remove server-2`,
		Flags: func(fs *flag.FlagSet) {
			fs.BoolVar(&o.acceptLoss, "accept-loss", false, "remove the node even if it has the last copy of some pictures")
		},
		Run: cli.Online(o.runRemove, describeCluster),
	}, clusterFinaliseCommand(), clusterResetTimeCommand(), {
		Name: "cluster renew", Args: "--data DIR", Plain: true, Summary: "renew the expired certificate of a stopped node",
		Manual: `
A node renews its cluster certificate automatically, ten days before it expires. If the
node is down for those ten days, the certificate expires and the other nodes reject the
node. This command issues a new certificate, using the cluster's certificate authority
(CA), which is stored in the node's data. It needs the node's key file, and
the node must be stopped.

Check the clocks first: if one is wrong, valid certificates appear to have expired.

Renewing does not help if this node has missed a CA rotation, for example because its
disk was restored from a copy. 'gatehouse cluster status --json' on another node shows
the current CA. In that case remove the node there, wipe its directory, and let it join
again.

Example:
  gatehouse cluster renew --data /var/lib/gatehouse`,
		Flags: func(fs *flag.FlagSet) {
			fs.StringVar(&o.data, "data", "", "the node's `DIR`")
			cli.DefineHSM(fs, &o.hsm.Config)
		},
		Requires: "--data DIR", Run: o.runRenew,
	}, clusterRotateAuthorityCommand()}, clusterCACommands()...)
}

type clusterOptions struct {
	acceptLoss   bool
	noVote, undo bool
	data         string
	hsm          offline.HSMOptions
}

func (o *clusterOptions) runInvite(ctx context.Context, c *cli.Call, _ []string) error {
	r, describe := api.InvitationRequest{}, describeInvitation
	if o.noVote {
		r.NoVote, describe = &o.noVote, describeInferenceInvitation
	}
	return cli.CallAndPrint(c, func(n *client.Client) (*api.Invitation, error) { return n.Invite(ctx, r) }, describe)
}

func runClusterTransfer(ctx context.Context, _ *cli.Call, n *client.Client, args []string) (*api.Cluster, error) {
	var t api.TransferRequest
	if len(args) == 1 {
		t.Node = &args[0]
	}
	return n.Transfer(ctx, t)
}

func (o *clusterOptions) runDrain(ctx context.Context, _ *cli.Call, n *client.Client, args []string) (*api.Cluster, error) {
	return n.ChangeMember(ctx, args[0], api.MemberChange{Draining: new(!o.undo)})
}

func (o *clusterOptions) runRemove(ctx context.Context, _ *cli.Call, n *client.Client, args []string) (*api.Cluster, error) {
	if o.acceptLoss {
		return n.RemoveMemberAcceptingLoss(ctx, args[0])
	}
	return n.RemoveMember(ctx, args[0])
}

func (o *clusterOptions) runSetAddress(ctx context.Context, c *cli.Call, args []string) error {
	if host, port, err := net.SplitHostPort(args[1]); err != nil || host == "" || port == "" {
		return cli.Usagef("%q is not a HOST:PORT", args[1])
	}
	if o.data != "" {
		if err := offline.MoveMember(o.data, args[0], args[1]); err != nil {
			return c.FailWithNodeCode(err)
		}
		c.Showf(setAddressResult{args[0], args[1]}, "The node in %s will connect to %s at %s.\n", o.data, args[0], args[1])
		return nil
	}
	return cli.CallAndPrint(c, func(n *client.Client) (*api.Cluster, error) {
		return n.ChangeMember(ctx, args[0], api.MemberChange{Address: &args[1]})
	}, describeCluster)
}

func runClusterReplace(ctx context.Context, _ *cli.Call, n *client.Client, args []string) (*api.Invitation, error) {
	return n.Invite(ctx, api.InvitationRequest{Replaces: &args[0]})
}

func (o *clusterOptions) runRenew(ctx context.Context, c *cli.Call, _ []string) error {
	if err := cli.CheckHSM(o.hsm); err != nil {
		return err
	}
	cert, authority, err := offline.RenewCertificate(ctx, o.data, o.hsm.Config)
	if err != nil {
		return c.FailWithNodeCode(err)
	}
	r := renewResult{cert.NotBefore, cert.NotAfter, fmt.Sprintf("%x", sha256.Sum256(authority.Raw))}
	c.Showf(r, `The certificate is valid from %s to %s.
It was issued by CA %s. If 'gatehouse cluster status' on another node
shows a different CA, the cluster will reject this node: see 'gatehouse help cluster renew'.
`, cli.FormatTime(r.From), cli.FormatTime(r.Until), shortHash(r.Authority))
	return nil
}

func describeInvitation(i *api.Invitation) string {
	hsm := ""
	if cli.ValueOr(i.HsmRequired, false) {
		hsm = " --hsm-library FILE --hsm-token LABEL --hsm-pin-file FILE"
	}
	return fmt.Sprintf(`On the new server, before %s:

  gatehouse install --join %s%s

If you start the node yourself, use 'gatehouse cluster join' instead.
`, cli.FormatTime(i.ExpiresAt), i.Token, hsm)
}

func describeInferenceInvitation(i *api.Invitation) string {
	return describeInvitation(i) + "\nThe new node will be an inference node, which never votes. It gets the keys and all data:\nprotect it like any node.\n"
}

// setAddressResult is the output of 'cluster set-address' for a stopped node.
type setAddressResult struct {
	Node    string `json:"node"`
	Address string `json:"address"`
}

// renewResult is the output of 'cluster renew'.
type renewResult struct {
	From  time.Time `json:"not_before"`
	Until time.Time `json:"not_after"`
	// Authority is the hex SHA-256 of the issuing CA's certificate.
	Authority string `json:"authority"`
}
