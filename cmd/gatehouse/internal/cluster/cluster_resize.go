package cluster

import (
	"context"
	"flag"
	"fmt"
	"slices"
	"strings"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
)

func clusterResizeCommand() cli.Command {
	var o clusterResizeOptions
	return cli.Command{
		Name: "cluster resize", Args: "[NODE]", Online: true, Summary: "change a running node's workers or devices",
		Manual: `
Changes the workers or the devices of NODE (an id or a name) while it runs. A single node
needs no NODE. Running verifications finish, and the node's queue and admission limits
follow the new size. A GPU can be added only on a node that was started with --runtime.

The change lasts until the node restarts. For a lasting change, edit 'workers' and
'device' in the node's configuration file, and send the node SIGHUP: 'systemctl reload
gatehouse'.

Example:
  gatehouse cluster resize server-2 --workers 6
  gatehouse cluster resize gpu-1 --device cpu,cuda:0`,
		Flags: func(fs *flag.FlagSet) {
			fs.IntVar(&o.workers, "workers", 0, "run at most `N` models at a time on the CPU")
			fs.StringVar(&o.device, "device", "", "run the models on this `DEVICE`: cpu, cuda:0, or several: cpu,cuda:0,cuda:1")
		},
		WrongArgs: "expected at most one NODE", Run: o.run,
	}
}

type clusterResizeOptions struct {
	workers int
	device  string
}

func (o *clusterResizeOptions) run(ctx context.Context, c *cli.Call, args []string) error {
	var change api.CapacityChange
	if c.IsSet("workers") {
		change.Workers = &o.workers
	}
	if c.IsSet("device") {
		change.Devices = new(strings.Split(o.device, ","))
	}
	switch {
	case change.Workers == nil && change.Devices == nil:
		return cli.Usagef("requires --workers N or --device DEVICE")
	case change.Workers != nil && o.workers < 1:
		return cli.Usagef("--workers must be at least 1, not %d", o.workers)
	case change.Devices != nil:
		if _, _, err := cli.ParseDevices(o.device); err != nil {
			return err
		}
	}
	return cli.CallAndPrint(c, func(n *client.Client) (*api.Sizing, error) {
		return resize(ctx, n, args, change)
	}, describeSizing)
}

// resize changes the node that args names, or else the cluster's only node.
func resize(ctx context.Context, n *client.Client, args []string, change api.CapacityChange) (*api.Sizing, error) {
	if len(args) == 1 {
		return n.ResizeMember(ctx, args[0], change)
	}
	s, err := n.Cluster(ctx)
	if err != nil {
		return nil, err
	}
	if len(s.Members) != 1 {
		return nil, cli.Usagef("the cluster has %d nodes: say which NODE to change", len(s.Members))
	}
	return n.ResizeMember(ctx, s.Members[0].Node, change)
}

func describeSizing(s *api.Sizing) string {
	if !isResized(s) {
		return fmt.Sprintf("The node runs with %s, as it is configured.\n", formatCapacity(s.Current))
	}
	return fmt.Sprintf(`The node runs with %s.
After a restart it will have %s again. To keep the change, put this in its configuration:

  workers: %d
  device: %s
`, formatCapacity(s.Current), formatCapacity(s.Configured), s.Current.Workers, strings.Join(s.Current.Devices, ","))
}

func isResized(s *api.Sizing) bool {
	return s.Current.Workers != s.Configured.Workers || !slices.Equal(s.Current.Devices, s.Configured.Devices)
}

func formatCapacity(c api.Capacity) string {
	return cli.Plural(c.Workers, "worker") + " and device " + strings.Join(c.Devices, ",")
}
