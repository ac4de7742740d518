package cluster

import (
	"context"
	"errors"
	"flag"

	"gatehouse/appliance/base/datadir"
	"gatehouse/appliance/offline"
	members "gatehouse/appliance/ops/membership"
	"gatehouse/cmd/gatehouse/internal/cli"
)

func clusterJoinCommand() cli.Command {
	var o clusterJoinOptions
	return cli.Command{
		Name: "cluster join", Args: "TOKEN --data DIR --peer HOST:PORT", Plain: true, Summary: "join this server to a cluster",
		Manual: `
Joins the cluster that issued TOKEN ('gatehouse cluster invite'). DIR must be new or
empty. The node presents the token over TLS, pinned to the cluster's own certificate
authority, and receives a certificate and the cluster's keys. A key file unlocks these
keys at each start. A live cluster refuses a key file on the data's disk, so name
another with --seal-file. In a trial it may be DIR.seal. With --hsm-library,
--hsm-token and --hsm-pin-file, the node gets an HSM slot and no key file; start it
with the same flags.

The other nodes connect to this one at HOST:PORT. Use --peer-listen if it should
listen on a different address.

Then start the node with 'gatehouse run --data DIR'. Add --listen and --name, so that
clients on other machines can connect. The node fetches the state and the pictures from
the other nodes. It becomes a voter once it has all the data and has been stable for ten
seconds, unless it was invited with --no-vote. To follow the progress, run
'gatehouse cluster status --watch 2s'.

Exit codes: 0 joined; 1 failure, or no node of the cluster can be reached; 2 wrong
usage; 3 TOKEN cannot be read, or the cluster rejected the node: the message says
why.

Example:
  gatehouse cluster join ghj1.eyJ… --data /var/lib/gatehouse --peer 10.0.7.2:8444 --name server-2`,
		Flags: func(fs *flag.FlagSet) {
			fs.StringVar(&o.join.Data, "data", "", "store all data in this `DIR`, which must be new or empty")
			fs.StringVar(&o.join.Peer, "peer", "", "`HOST:PORT` at which the other nodes connect to this one")
			fs.StringVar(&o.join.Listen, "peer-listen", "", "listen for the other nodes on this `ADDRESS` (default: that of --peer)")
			fs.StringVar(&o.join.Name, "name", "", "human-readable `NAME` of the node, for example server-2")
			fs.StringVar(&o.join.SealFile, "seal-file", "", "create the key file at this `PATH` (default: DIR.seal)")
			cli.DefineHSMSlot(fs, &o.join.HSM)
		},
		Requires: "TOKEN, --data DIR and --peer HOST:PORT", Run: o.run,
	}
}

type clusterJoinOptions struct{ join offline.JoinOptions }

func (o *clusterJoinOptions) run(ctx context.Context, c *cli.Call, args []string) error {
	o.join.Version = c.Build.Version
	if err := cli.CheckHSM(o.join.HSM); err != nil {
		return err
	}
	o.join.Token = args[0]
	out, err := offline.Join(ctx, o.join)
	switch {
	case errors.Is(err, members.ErrToken), errors.Is(err, members.ErrRefused):
		return c.FailWithCode(err, cli.ExitRefused)
	case errors.Is(err, datadir.ErrData): // not a sign of damaged data
		return err
	case err != nil:
		return c.FailWithNodeCode(err)
	}
	c.Showf(out, "Node %s is a member of cluster %s.\n\nStart it:\n\n  gatehouse run --data %s --listen 0.0.0.0:8443 --name HOST%s\n\n",
		out.Node, out.Cluster, out.Data, cli.FormatHSMArgs(o.join.HSM.Config))
	return nil
}
