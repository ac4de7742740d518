package admin

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
)

// sealCall is an API call that reads or changes one node's seal.
type sealCall func(*client.Client, context.Context) (*api.Seal, error)

// identifyTimeout bounds the status requests before sealing, which may be urgent.
const identifyTimeout = time.Second

// seal seals the servers, and warns if other nodes of their cluster remain unsealed.
func seal(ctx context.Context, c *cli.Call, servers []cli.Server) error {
	cluster, named := identifyNodes(ctx, servers) // before sealing, because a sealed node does not respond
	if cluster != nil {
		c.SaveNodes(cluster) // so that --server can name the other nodes
	}
	err := changeSeal(ctx, c, servers, true, (*client.Client).Seal)
	if err != nil || cluster == nil {
		return err
	}
	var open []string
	for _, m := range cluster.Members {
		if !slices.Contains(named, m.Node) && !cli.ValueOr(m.Sealed, false) {
			open = append(open, cli.NodeName(&m))
		}
	}
	if len(open) == 0 {
		return nil
	}
	warning := fmt.Sprintf("the keys are wiped on only %d of %d nodes. NOT sealed: %s",
		len(cluster.Members)-len(open), len(cluster.Members), strings.Join(open, ", "))
	if c.JSON || len(servers) > 1 || otherNodesHint(&c.Node, servers[0]) == "" { // otherwise callSealOnServers has printed the advice
		warning += "; to seal them too, name them with --server"
	}
	c.Warn(warning)
	return nil
}

// identifyNodes returns the status of the servers' cluster, or nil if none responds in time, and the servers'
// node IDs.
func identifyNodes(ctx context.Context, servers []cli.Server) (cluster *api.Cluster, nodes []string) {
	ctx, cancel := context.WithTimeout(ctx, identifyTimeout)
	defer cancel()
	clusters, nodes := make([]*api.Cluster, len(servers)), make([]string, len(servers))
	var calls sync.WaitGroup
	for i, s := range servers {
		calls.Go(func() {
			status, err := s.Status(ctx)
			if err != nil {
				return
			}
			nodes[i] = status.Node
			if cluster, err := s.Cluster(ctx); err == nil {
				clusters[i] = cluster
			}
		})
	}
	calls.Wait()
	return cmp.Or(clusters...), nodes
}

// changeSeal seals or unseals each server. If there are several, it skips those already in that state.
func changeSeal(ctx context.Context, c *cli.Call, servers []cli.Server, sealed bool, do sealCall) error {
	if len(servers) == 1 {
		return callSealOnServers(ctx, c, servers, do)
	}
	return callSealOnServers(ctx, c, servers, func(n *client.Client, ctx context.Context) (*api.Seal, error) {
		if s, err := n.SealStatus(ctx); err != nil || s.Sealed == sealed {
			return s, err
		}
		return do(n, ctx)
	})
}

// sealResult is the response or error of one of several servers.
type sealResult struct {
	Server string `json:"server"`
	*api.Seal
	Error *cli.NodeProblem `json:"error,omitempty"`
}

// sealResults holds the results of all servers. It repeats the first response and the first error at the top
// level, where the output for a single server has them.
type sealResults struct {
	*api.Seal
	Servers []sealResult     `json:"servers"`
	Error   *cli.NodeProblem `json:"error,omitempty"`
}

// callSealOnServers calls all servers concurrently, so that one that hangs cannot delay sealing the others.
func callSealOnServers(ctx context.Context, c *cli.Call, servers []cli.Server, do sealCall) error {
	if len(servers) == 1 {
		s, err := do(servers[0].Client, ctx)
		if err == nil {
			cli.Show(c, s, func(s *api.Seal) string { return describeSeal(s) + otherNodesHint(&c.Node, servers[0]) })
		}
		return err
	}
	errs := make([]error, len(servers))
	all := sealResults{Servers: make([]sealResult, len(servers))}
	var calls sync.WaitGroup
	for i, s := range servers {
		calls.Go(func() {
			all.Servers[i].Server = s.Address
			all.Servers[i].Seal, errs[i] = do(s.Client, ctx)
		})
	}
	calls.Wait()
	for i := range all.Servers {
		a := &all.Servers[i]
		if errs[i] == nil {
			if all.Seal == nil {
				all.Seal = a.Seal
			}
			if !c.JSON {
				fmt.Fprintf(c.Out, "%s: %s", a.Server, describeSeal(a.Seal))
			}
			continue
		}
		p := cli.NodeProblem{Problem: cli.ErrorProblem(errs[i])}
		if cli.IsNodeError(errs[i]) {
			p = cli.DescribeOnline(errs[i])
		}
		a.Seal, a.Error = nil, &p
		if all.Error == nil {
			all.Error = &p
		}
		c.Exit = max(c.Exit, p.Exit)
		fmt.Fprintf(c.Err, "gatehouse: %s: %s\n", a.Server, cli.OneLine(cli.ErrorText(errs[i])))
	}
	if c.JSON {
		c.Print(all)
	}
	if all.Error != nil {
		return cli.ErrReported
	}
	return nil
}

// findSlotServers returns the server that has a slot, or all servers if the slot is the cluster's.
func findSlotServers(ctx context.Context, servers []cli.Server, slot string) (found []cli.Server, cluster bool, _ error) {
	var away error
	for n, s := range servers {
		seal, err := s.SealStatus(ctx)
		if err != nil {
			away = err
			continue
		}
		switch i := slices.IndexFunc(seal.Slots, func(have api.SealSlot) bool { return have.Id == slot }); {
		case i >= 0 && cli.ValueOr(seal.Slots[i].Cluster, false):
			return slices.Concat(servers[n:], servers[:n]), true, nil
		case i >= 0:
			return []cli.Server{s}, false, nil
		}
	}
	if away != nil {
		return nil, false, fmt.Errorf("no reachable server has slot %s: %w", slot, away)
	}
	var names []string
	for _, s := range servers {
		names = append(names, s.Address)
	}
	return nil, false, &client.Problem{Status: http.StatusNotFound, Title: "Not found",
		Detail: fmt.Sprintf("none of %s has the slot %s", strings.Join(names, ", "), slot), Next: "'gatehouse seal status' lists the slots"}
}

// otherNodesHint returns a note that the result covers only one node, if the profile lists more.
func otherNodesHint(n *cli.NodeFlags, asked cli.Server) string {
	p, err := n.LoadProfile()
	if err != nil || len(p.Nodes) < 2 {
		return ""
	}
	var all []string
	for _, one := range p.Nodes {
		all = append(all, one.Server)
	}
	return fmt.Sprintf("That is %s alone. For all nodes, add --server %s\n", asked.Address, strings.Join(all, ","))
}
