package host

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/installer/upgrade"
)

// upgradeCluster gives package upgrade access to the cluster through the API.
type upgradeCluster struct {
	self string // id of this server's node
	data string // its data directory
	any  *client.Client
	each []cli.Server
}

func newUpgradeCluster(c *cli.Call, data string) (*upgradeCluster, error) {
	file := filepath.Join(data, "node.json")
	b, err := os.ReadFile(file)
	if err != nil {
		return nil, cli.Refusef(file,
			"the file cannot be read: %w; name the node's data directory with --data, and run this as root", cli.UnwrapPathError(err))
	}
	var of struct{ Node string }
	if err := json.Unmarshal(b, &of); err != nil || of.Node == "" {
		return nil, cli.Refusef(file, "the file names no node")
	}
	n := &upgradeCluster{self: of.Node, data: data}
	if n.each, err = c.Node.AllServers(); err != nil {
		return nil, err
	}
	n.any, err = c.Node.Client()
	return n, err
}

func (n *upgradeCluster) Status(ctx context.Context) (*upgrade.ClusterStatus, error) {
	return n.convertStatus(n.any.Cluster(ctx))
}

func (n *upgradeCluster) Drain(ctx context.Context, on bool) (*upgrade.ClusterStatus, error) {
	return n.convertStatus(n.any.ChangeMember(ctx, n.self, api.MemberChange{Draining: &on}))
}

func (n *upgradeCluster) HandOver(ctx context.Context) error {
	_, err := n.any.Transfer(ctx, api.TransferRequest{})
	return err
}

// errNoLocalAddress means that the profile cannot reach the local node. Only that node can report whether it
// is ready.
var errNoLocalAddress = errors.New(
	"the profile has no address of this server's node: add it with --server, separated by a comma, and its certificate with --ca")

// checkReachable rejects a profile that has no address of this server's node. A server that does not respond
// may be that node, so it is not an error.
func (n *upgradeCluster) checkReachable(ctx context.Context) error {
	for _, s := range n.each {
		if at, err := s.Status(ctx); err != nil || at.Node == n.self {
			return ctx.Err()
		}
	}
	return cli.Usagef("%w", errNoLocalAddress)
}

// Ready asks this server's node whether it is ready.
func (n *upgradeCluster) Ready(ctx context.Context) error {
	local, err := n.findLocal(ctx)
	if err != nil {
		return err
	}
	if r, err := local.Ready(ctx); err != nil || !r.Ready {
		return errors.New("the node is not ready: it is still loading or has a fault; see its log")
	}
	return nil
}

// findLocal returns the profile's server that is this server's node.
func (n *upgradeCluster) findLocal(ctx context.Context) (*cli.Server, error) {
	err := errNoLocalAddress
	for _, s := range n.each {
		at, failed := s.Status(ctx)
		switch {
		case failed != nil:
			err = failed
		case at.Node == n.self:
			return &s, nil
		}
	}
	return nil, err
}

func (n *upgradeCluster) convertStatus(c *api.Cluster, err error) (*upgrade.ClusterStatus, error) {
	if p := (*client.Problem)(nil); errors.As(err, &p) && (p.Status == http.StatusUnauthorized || p.Status == http.StatusForbidden) {
		return nil, fmt.Errorf("%w: %w", upgrade.ErrDenied, err)
	}
	if err != nil {
		return nil, err
	}
	s := &upgrade.ClusterStatus{Quorum: c.Quorum, Active: int(c.ActiveVersion)}
	for _, m := range c.Members {
		of := upgrade.Member{Name: cli.NodeName(&m), Release: cli.ValueOr(m.Release, ""), Leads: m.Role == api.MemberRoleLeader,
			Votes: m.Role == api.MemberRoleLeader || m.Role == api.MemberRoleVoter, Inference: m.Role == api.MemberRoleInference,
			Up: m.Up, Draining: m.Draining, Sealed: cli.ValueOr(m.Sealed, false), Starting: cli.ValueOr(m.Starting, false),
			Behind: int(cli.ValueOr(m.Lag, 0)), Missing: cli.ValueOr(m.Missing, 0), Jobs: cli.ValueOr(m.JobsRunning, 0) + cli.ValueOr(m.JobsWaiting, 0)}
		of.Trouble = troubleOf(c, of.Name)
		if m.Node == n.self {
			s.Self = of
		} else {
			s.Others = append(s.Others, of)
		}
	}
	if s.Self.Name == "" {
		return nil, fmt.Errorf("this server's node, %s, does not belong to the cluster that the profile names", n.self)
	}
	return s, nil
}

// troubleOf returns a node's problems in a form that can be compared across its upgrade: their kinds.
func troubleOf(c *api.Cluster, name string) (all []string) {
	for _, p := range cli.ValueOr(c.Problems, nil) {
		if !p.Past && slices.Contains(p.Nodes, name) {
			all = append(all, "'gatehouse cluster status' reports "+p.Kind)
		}
	}
	return all
}

// readReleaseVersions runs a release's binary to learn what it supports and needs.
func readReleaseVersions(ctx context.Context, binary string) (versions, error) {
	var v versions
	out, err := exec.CommandContext(ctx, binary, "version", "--json").Output()
	if err == nil {
		err = json.Unmarshal(out, &v)
	}
	if err != nil {
		return v, fmt.Errorf("%s version: %w", binary, err)
	}
	return v, nil
}

// readCommandVersion returns the newest command version that a release's binary supports.
func readCommandVersion(ctx context.Context, binary string) (int, error) {
	v, err := readReleaseVersions(ctx, binary)
	return v.Commands, err
}
