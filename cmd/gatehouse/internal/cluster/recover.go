package cluster

import (
	"context"
	"flag"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"gatehouse/appliance/offline"
	"gatehouse/cmd/gatehouse/internal/cli"
)

func RecoverCommand() cli.Command {
	var o recoverOptions
	return cli.Command{
		Name: "data recover", Plain: true, Args: "--data DIR [--peers FILE]", Summary: "recover a cluster that has permanently lost its majority",
		Manual: `
Use this only as a last resort, when nodes and their disks are permanently lost and the
remaining nodes are not a majority. It forms a new cluster from the remaining nodes. If
a lost node can come back, or its disk can be put into another server, do that instead:
then nothing is lost.

Changes that were stored only on the lost nodes are lost. Usually no committed change is
lost, provided that the lost nodes alone were not a majority. Otherwise, you lose the
changes that had not yet reached the remaining nodes. This also applies if
the only node with a vote is lost. Writes that were in progress may still be applied,
although their callers got no response. Each audit log is closed and continues in a new
epoch, whose first event names the last state of the closed log. The closed logs remain
readable ('audit tail --epoch N').

What to do, while no node of the cluster is running:

 1. On each remaining server, run 'gatehouse data recover --data DIR'. It prints one
    line that says how up to date the node is, and changes nothing.
 2. Collect these lines in one file, FILE, and copy it to each of these servers.
 3. On each, run 'gatehouse data recover --data DIR --peers FILE'. It shows what would
    be done. Add --cluster NAME, with the cluster's name as shown, to do it. The
    previous files are kept in DIR/before-recovery-TIME.
 4. Start the node that step 3 told you to start first, then the other nodes.
 5. Add new servers: 'gatehouse cluster invite'. Send auditors the new keys:
    'gatehouse audit trust'.

Inference nodes take the same steps and stay inference nodes, so at least one other node
must remain.

NEVER START A LOST NODE AGAIN with its old directory. Two lost nodes could still form a
majority of the old cluster, and would make decisions in parallel with the new cluster.

Use the same peers file on every remaining node. Different files could create two
separate clusters.

Exit codes: 0 the recovery was done, or the plan was shown; 1 failure, nothing was
changed; 2 wrong usage; 12 the files are inconsistent. If a crash interrupted an earlier
recovery, the command first completes and reports that recovery, even if it then exits
with 1.

Example:
  gatehouse data recover --data /var/lib/gatehouse >>peers
  gatehouse data recover --data /var/lib/gatehouse --peers peers
  gatehouse data recover --data /var/lib/gatehouse --peers peers --cluster clu_06c2t0e6o1qk5f3b2a1s9d8f7g --approved-by INC-4711`,
		Flags: func(fs *flag.FlagSet) {
			fs.StringVar(&o.dir, "data", "", "the stopped node's `DIR`")
			fs.StringVar(&o.peers, "peers", "", "`FILE` with the lines of all remaining nodes")
			fs.StringVar(&o.cluster, "cluster", "", "confirm the recovery with the cluster's `NAME`, as shown in the plan")
			fs.StringVar(&o.approved, "approved-by", "", "record in the audit log who or what authorised it: `CODE`s separated by commas")
		},
		Requires: "--data DIR", Run: o.run,
	}
}

type recoverOptions struct {
	dir, peers, cluster, approved string
}

func (r *recoverOptions) run(_ context.Context, c *cli.Call, _ []string) error {
	if r.peers == "" {
		if r.cluster != "" || r.approved != "" {
			return cli.Usagef("--cluster and --approved-by require --peers FILE")
		}
		s, err := offline.ReadSurvivor(r.dir)
		if err != nil {
			return c.FailWithNodeCode(err)
		}
		c.Showf(s, "%s\n", s)
		return nil
	}
	approved, err := cli.ParseApprovals(r.approved)
	if err != nil {
		return err
	}
	peers, err := readPeers(r.peers)
	if err != nil {
		return c.FailWithNodeCode(err)
	}
	plan, err := offline.PlanRecovery(r.dir, peers)
	if err != nil {
		return c.FailWithNodeCode(err)
	}
	switch r.cluster {
	case "":
		cli.Show(c, plan, describePlan)
		return nil
	case plan.Cluster:
	default:
		return cli.Usagef("this node belongs to cluster %s, not %s", plan.Cluster, r.cluster)
	}
	done, err := offline.Recover(r.dir, peers, approved, time.Now())
	return cli.Finish(c, done, c.FailWithNodeCode(err), describeRecoveryResult)
}

// readPeers parses a peers file. It reads one byte past the size limit, to detect a larger file.
func readPeers(path string) ([]offline.Survivor, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	b, err := io.ReadAll(io.LimitReader(f, offline.MaxPeersFileSize+1))
	if err != nil {
		return nil, err
	}
	return offline.ParsePeers(b)
}

func listSurvivors(p *offline.RecoveryResult) string {
	all := strings.Join(p.Voters, ", ")
	for _, node := range p.Inference {
		all += ", " + node + " (inference node)"
	}
	return all
}

func describePlan(p *offline.RecoveryResult) string {
	var w cli.Text
	w.Printf("cluster    %s\nthis node  %s, entry %d of term %d, known to be committed up to %d\n", p.Cluster, p.Node, p.Index, p.Term, p.Applied)
	w.Printf("remaining  %s\nlost       %s\n", listSurvivors(p), strings.Join(p.Lost, ", "))
	if p.First == p.Node {
		w.Printf("\nThis node has the newest entries. It keeps all of them, including the last %d, and must be started first.\n", p.Open)
	} else {
		w.Printf("\n%s has the newest entries and must be started first. This node drops its last %d and fetches the missing ones from there.\n",
			p.First, p.Open)
	}
	w.Printf(
		"The lost nodes will be removed for good; never start one again with its old directory.\nThe audit logs will continue in epoch "+
			"%d.\n\nNothing has been changed yet. To carry out the recovery, run the same command with --cluster %s\n", p.Epoch, p.Cluster)
	return w.String()
}

func describeRecoveryResult(p *offline.RecoveryResult) string {
	then := "Start it now"
	if p.First != p.Node {
		then = "Start it once " + p.First + " runs"
	}
	return fmt.Sprintf("The cluster %s now consists of %s.\nThe previous files are in %s.\n%s. Never start a lost node (%s) again with its old directory.\n",
		p.Cluster, listSurvivors(p), p.Kept, then, strings.Join(p.Lost, ", "))
}
