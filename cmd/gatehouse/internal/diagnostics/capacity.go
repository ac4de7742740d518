package diagnostics

import (
	"context"
	"fmt"
	"text/tabwriter"
	"time"

	"gatehouse/appliance/diagnostics"
	"gatehouse/cmd/gatehouse/internal/cli"
)

func CapacityCommand() cli.Command {
	return cli.Command{
		Name: "capacity", Online: true, Summary: "estimate the cluster's verification throughput",
		Manual: `
Estimates how many verifications per minute the cluster can handle, from the metrics of
the running nodes. It also shows which resource is the bottleneck, the spare capacity in
the busiest minute of the last 24 hours, and when the first disk will be full. It
generates no load: use 'gatehouse loadtest ramp' for that.

It asks the nodes that the profile or --server names (separated by commas). The client
needs the role monitor in the platform tenant (the tenant that runs the cluster).

The estimate is based on the cost of the verifications since the nodes started. The disk
forecast uses the growth since the node started, over at most a week. There is no forecast
in the first hour. Only the CPUs' part of the cost is known, so the estimate is too high
for a node whose GPU is the bottleneck: measure that with 'gatehouse bench verify'.

With a storage tier, it also forecasts the pictures on the nodes and in the tier, from
those that arrived in the last week.

Example:
  gatehouse capacity --server https://idv-1:8443,https://idv-2:8443,https://idv-3:8443`,
		Run: runCapacity,
	}
}

func runCapacity(ctx context.Context, c *cli.Call, _ []string) error {
	servers, err := c.Node.NamedServers()
	if err != nil {
		return err
	}
	var nodes []diagnostics.Node
	members := 0
	for _, s := range servers {
		m, err := fetchMetrics(ctx, s.Client)
		if err != nil {
			return err
		}
		if _, sees := m[metricJobsWaiting]; !sees {
			return fmt.Errorf("%w: this client may not read all metrics; use a client of the platform tenant with the role monitor", cli.ErrSignedOut)
		}
		members = max(members, int(m["gatehouse_cluster_members"]))
		nodes = append(nodes, diagnostics.Node{Name: s.Host(), Samples: m})
	}
	e, err := diagnostics.ComputeCapacity(nodes)
	if err != nil {
		return fmt.Errorf("%w; run a verification, or run 'gatehouse loadtest'", err)
	}
	e.Tier = diagnostics.ForecastTier(nodes, time.Now())
	cli.Show(c, e, describeCapacity)
	if len(nodes) < members && !c.JSON {
		fmt.Fprintf(c.Err, "gatehouse: the cluster has %d nodes; name all of them with --server, separated by commas\n", members)
	}
	return nil
}

// resourceName returns the manual's term for a resource, whose value in JSON must stay as it was released.
func resourceName(r diagnostics.Resource) string {
	if r == diagnostics.CPUs {
		return "CPUs"
	}
	return string(r)
}

func describeCapacity(e *diagnostics.Capacity) string {
	var w cli.Text
	w.Printf("%s: %.0f verifications a minute", cli.Plural(e.Nodes, "node"), e.PerMinute)
	if e.Nodes > 1 {
		w.Printf(", %.0f with one node down", e.WithoutOne)
	}
	w.Printf("\nLimited by: %s\n\n", resourceName(e.Limit))
	t := tabwriter.NewWriter(&w, 0, 0, 2, ' ', 0)
	for _, l := range e.Limits {
		rate := "-"
		if l.PerMinute > 0 {
			rate = fmt.Sprintf("%.0f a minute", l.PerMinute)
		}
		fmt.Fprintf(t, "  %s\t%s\t%s\n", resourceName(l.Resource), rate, l.Why)
	}
	_ = t.Flush() // writes to memory, so it cannot fail
	w.Printf("\n  Busiest minute of the last 24 hours, without tests: %.0f, so %.0f %% was free.\n", e.Peak, 100*e.Headroom)
	if e.DiskFull != nil {
		w.Printf("  The first disk will be full on %s.\n", e.DiskFull.Format("2006-01-02"))
	} else {
		w.WriteString("  No disk is forecast to fill up.\n")
	}
	if f := e.Tier; f != nil {
		size := func(bytes float64) string { return cli.GiB(int64(bytes)) }
		w.Printf("  At %s of new pictures a day, those on each node level off at %s.\n", size(f.DailyBytes), size(f.NodeBytes))
		w.Printf("  The storage tier holds %s, and will hold up to %s in a year.\n", size(f.Bytes), size(f.BytesInYear))
		if f.Full != nil {
			w.Printf("  The storage tier will be full on %s.\n", f.Full.Format(time.DateOnly))
		}
	}
	if e.Measured < 50 {
		w.Printf("  This is a rough estimate: it is based on only %s.\n", cli.Plural(int(e.Measured), "verification"))
	}
	return w.String()
}
