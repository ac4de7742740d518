package cluster

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/walk"
	"gatehouse/appliance/client"
	"gatehouse/appliance/ops/membership"
	"gatehouse/cmd/gatehouse/internal/cli"
)

func clusterStatusCommand() cli.Command {
	var o clusterStatusOptions
	return cli.Command{
		Name: "cluster status", Online: true, Summary: "show the nodes' health and any required actions",
		Manual: `
Prints a table of the cluster's nodes. For each node, it shows the role (leader, voter,
joining or inference), whether the node is reachable, how many log entries it is behind,
its release, its workload, and any problems. Below the table it lists each problem with its
cause and its fix, most urgent first. If nothing is listed, a write can commit.

If the nodes have a zone, site or country, a second table shows them. The command warns
if a majority of the voters shares a zone, or a round trip takes more than 10 ms.

You can ask any node. The addresses and certificates of all nodes are saved in the profile,
so that commands fail over to another node if the profile's own node is down.

--watch repeats the output until it is interrupted. With --until-steady, it exits once
every node is reachable, voting and up to date, and no CA rotation is in progress.

Exit codes: 0 a majority of the voters is reachable and no action is needed; 1 action is
needed; 5 no majority answers, or the node that you asked is unreachable. Anomalies, and
late webhooks or audit events, are listed but do not change the exit code.

Example:
  gatehouse cluster status --watch 2s`,
		Flags: func(fs *flag.FlagSet) {
			fs.DurationVar(&o.watch, "watch", 0, "repeat the output at this interval (`TIME`) until interrupted")
			fs.BoolVar(&o.untilSteady, "until-steady", false,
				"with --watch: exit once every node answers, votes and is up to date, and no rotation is under way")
		},
		Run: o.run,
	}
}

type clusterStatusOptions struct {
	watch       time.Duration
	untilSteady bool
}

func (o *clusterStatusOptions) run(ctx context.Context, c *cli.Call, _ []string) error {
	if o.watch < 0 || o.untilSteady && o.watch == 0 {
		return cli.Usagef("--until-steady needs --watch TIME")
	}
	nodes, err := c.Node.StatusClient()
	if err != nil {
		return err
	}
	fetch := func(ctx context.Context) (*api.Cluster, error) {
		s, warning, err := cli.Ask(ctx, nodes, (*client.Client).Cluster)
		if warning != "" && !c.JSON {
			fmt.Fprintf(c.Err, "gatehouse: %s\n", warning)
		}
		return s, err
	}
	_, err = cli.Wait(ctx, fetch, fetch, func(s *api.Cluster) (time.Duration, bool) {
		cli.Show(c, s, describeCluster)
		c.Exit = clusterExitCode(s)
		c.SaveNodes(s)
		return o.watch, o.watch > 0 && !(o.untilSteady && isSteady(s))
	})
	if errors.Is(err, cli.ErrStoppedWaiting) { // the normal way to end --watch
		return nil
	}
	return err
}

func clusterExitCode(s *api.Cluster) int {
	switch {
	case !s.Quorum:
		return cli.ExitUnavailable
	case len(s.Advice) > 0:
		return cli.ExitFailure
	}
	return cli.ExitDone
}

// isSteady reports whether a write can commit, every node is up and caught up, and no CA rotation or
// migration is in progress.
func isSteady(s *api.Cluster) bool {
	for _, m := range s.Members {
		if !m.Up || m.Role == api.MemberRoleJoining || cli.ValueOr(m.Starting, false) || cli.ValueOr(m.Missing, 0) != 0 || cli.ValueOr(m.Lag, 0) > 1000 {
			return false
		}
	}
	return canWrite(s) && isCASettled(s) && !hasProblem(s, membership.OldData) && !hasProblem(s, membership.Migrating)
}

func hasProblem(s *api.Cluster, kind string) bool {
	return slices.ContainsFunc(cli.ValueOr(s.Problems, nil), func(p membership.Problem) bool { return p.Kind == kind })
}

func canWrite(s *api.Cluster) bool {
	return s.Quorum && !slices.ContainsFunc(cli.ValueOr(s.Problems, nil), membership.IsOutage)
}

func describeCluster(s *api.Cluster) string {
	var w cli.Text
	quorum := "a majority answers"
	switch {
	case canWrite(s):
	case s.Quorum:
		quorum += ", but NOTHING CAN BE WRITTEN"
	case isMajorityUp(s):
		quorum = "there is no leader at the moment"
	default:
		quorum = "NO MAJORITY ANSWERS: nothing can be written"
	}
	w.Printf("Cluster %s: %s\n\n", s.Cluster, quorum)
	t := tabwriter.NewWriter(&w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(t, "  NODE\tADDRESS\tROLE\tBEHIND\tWORK\tDISK FREE\tRELEASE\t")
	for _, m := range s.Members {
		fmt.Fprintf(t, "  %s\t%s\t%s\t%s\t%s\t%s\t%s\t%s\n", cli.NodeName(&m), m.Address, formatRole(&m), formatLag(&m),
			formatJobs(&m), formatDiskFree(&m), cli.ValueOr(m.Release, "-"), formatProblems(&m))
	}
	_ = t.Flush() // writes to memory, so it cannot fail
	for _, m := range s.Members {
		if m.Name != "" {
			w.Printf("  %s is %s\n", m.Name, m.Node)
		}
	}
	for _, m := range s.Members {
		if m.Up && m.Sizing != nil && isResized(m.Sizing) {
			w.Printf("  %s runs with %s until it restarts\n", cli.NodeName(&m), formatCapacity(m.Sizing.Current))
		}
	}
	if s.Authority != nil {
		w.Printf("  %s\n", describeRotation(s))
	}
	writeLocations(&w, s.Members)
	for _, p := range cli.ValueOr(s.Problems, nil) {
		w.Printf("\n  * %s\n", cli.FormatProblem(p))
	}
	return w.String()
}

// isMajorityUp reports whether most voters are up, with or without a leader.
func isMajorityUp(s *api.Cluster) bool {
	voters, up := 0, 0
	for _, m := range s.Members {
		if m.Role == api.MemberRoleLeader || m.Role == api.MemberRoleVoter {
			voters++
			if m.Up {
				up++
			}
		}
	}
	return up > voters/2
}

func describeLeader(s *api.Cluster) string {
	for _, m := range s.Members {
		if m.Node == s.Leader {
			return cli.NodeName(&m) + " is the leader\n"
		}
	}
	return describeCluster(s)
}

func formatRole(m *api.Member) string {
	switch {
	case !m.Up:
		return string(m.Role) + ", AWAY"
	case m.Draining:
		return string(m.Role) + ", draining"
	}
	return string(m.Role)
}

func formatLag(m *api.Member) string {
	if m.Lag == nil || !m.Up {
		return "-"
	}
	return fmt.Sprint(*m.Lag)
}

func formatJobs(m *api.Member) string {
	if m.JobsRunning == nil || !m.Up {
		return "-"
	}
	return fmt.Sprintf("%d, %d wait", *m.JobsRunning, cli.ValueOr(m.JobsWaiting, 0))
}

func formatDiskFree(m *api.Member) string {
	if m.DiskFreeBytes == nil || !m.Up {
		return "-"
	}
	return fmt.Sprintf("%.1f GB", float64(*m.DiskFreeBytes)/1e9)
}

func formatProblems(m *api.Member) string {
	var all []string
	if cli.ValueOr(m.Starting, false) {
		all = append(all, "starting")
	}
	if cli.ValueOr(m.Sealed, false) {
		all = append(all, "sealed")
	}
	if cli.ValueOr(m.DiskFull, false) {
		all = append(all, "disk full")
	}
	if n := cli.ValueOr(m.Missing, 0); n > 0 {
		all = append(all, fmt.Sprintf("%d pictures missing", n))
	}
	if m.MissingSeconds != nil {
		all = append(all, "about "+walk.Round(time.Duration(*m.MissingSeconds)*time.Second)+" left")
	}
	if !m.Up && m.SeenAt != nil {
		all = append(all, "last seen "+cli.FormatTime(*m.SeenAt))
	}
	return strings.Join(all, ", ")
}
