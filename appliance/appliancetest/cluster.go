package appliancetest

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"gatehouse/appliance"
	"gatehouse/appliance/offline"
	"gatehouse/store/testport"
	"gatehouse/store/testwait"
)

// Cluster is a Raft cluster of nodes, each with its own files and ports.
type Cluster struct {
	Nodes   []*Node // the first one founded the cluster
	options []Option
	down    map[*Node]bool
}

// StartCluster starts three nodes: the first is set up, the others are invited and join. All are voters when
// it returns.
func StartCluster(t testing.TB, options ...Option) *Cluster {
	t.Helper()
	c := FoundCluster(t, options...)
	for _, name := range []string{"b", "c"} {
		c.Join(t, name)
	}
	c.Steady(t, 3)
	return c
}

// FoundCluster starts and sets up the first node of a cluster.
func FoundCluster(t testing.TB, options ...Option) *Cluster {
	t.Helper()
	c := &Cluster{options: options, down: map[*Node]bool{}}
	c.Nodes = []*Node{Start(t, append(c.nodeOptions(testport.Reserve(t)), Config(func(c *appliance.Config) { c.Name = "a" }))...)}
	return c
}

// raftSlack keeps a leader in office while other tests starve it of CPU for a second. Two elections still fit into the
// five seconds for which a request waits for a leader.
const raftSlack = 3

// nodeOptions returns the options for a node with the given peer address.
func (c *Cluster) nodeOptions(peer string) []Option {
	return append([]Option{Config(func(c *appliance.Config) { c.Peer, c.Engine.Runtime.Workers, c.RaftSlack = peer, 1, raftSlack })}, c.options...)
}

// Join invites a node through the first one, joins it, and waits until it serves.
func (c *Cluster) Join(t testing.TB, name string) *Node {
	t.Helper()
	return c.JoinWith(t, name, `{}`)
}

// JoinWith is like Join, with the body of the request for the invitation.
func (c *Cluster) JoinWith(t testing.TB, name, invitation string) *Node {
	t.Helper()
	peer, data := testport.Reserve(t), filepath.Join(t.TempDir(), "data")
	home := c.Nodes[0].Home
	token := home.Admin.Do(t, "POST", "/v1/cluster/invitations", JSON(invitation)).Want(t, 201).Text(t, "token")
	_, err := offline.Join(t.Context(), offline.JoinOptions{Data: data, Token: token, Peer: peer, Name: name, Version: "test"})
	require.NoError(t, err)
	n := Open(t, append(c.nodeOptions(peer), func(n *Node) { n.Data, n.config.Data = data, data })...)
	n.Home = &Tenant{ID: home.ID, Admin: n.At(home.Admin), keys: map[string]*Client{}}
	n.Serving(t)
	c.Nodes = append(c.Nodes, n)
	return n
}

// ClusterStatus holds the parts of a cluster's status that tests inspect.
type ClusterStatus struct {
	Leader  string
	Quorum  bool
	Members []struct {
		Node, Name, Role string
		Up               bool
	}
	Advice []string
}

// ClusterStatus returns the node's view of its cluster.
func (n *Node) ClusterStatus(t testing.TB) (s ClusterStatus) {
	t.Helper()
	n.Home.Admin.Do(t, "GET", "/v1/cluster", nil).Want(t, 200).JSON(t, &s)
	return s
}

// Steady waits until every running node sees the given number of reachable voters.
func (c *Cluster) Steady(t testing.TB, voters int) {
	t.Helper()
	var s ClusterStatus
	testwait.Until(t, func() bool {
		for _, n := range c.Nodes {
			if c.down[n] {
				continue
			}
			s = n.ClusterStatus(t)
			votes := 0
			for _, m := range s.Members {
				if m.Up && (m.Role == "leader" || m.Role == "voter") {
					votes++
				}
			}
			if !s.Quorum || votes != voters {
				return false
			}
		}
		return true
	}, func() string { return fmt.Sprintf("%d voters: %+v", voters, s) })
}

// Leader waits for a leader and returns it.
func (c *Cluster) Leader(t testing.TB) *Node {
	t.Helper()
	var leader *Node
	testwait.Until(t, func() bool {
		for _, n := range c.Nodes {
			if !c.down[n] && n.ClusterStatus(t).Leader == n.ID(t) {
				leader = n
			}
		}
		return leader != nil
	}, func() string { return "a leader" })
	return leader
}

// Followers returns the running nodes other than the leader.
func (c *Cluster) Followers(t testing.TB) (all []*Node) {
	t.Helper()
	leader := c.Leader(t)
	for _, n := range c.Nodes {
		if n != leader && !c.down[n] {
			all = append(all, n)
		}
	}
	return all
}

// ID returns the node's ID in its cluster.
func (n *Node) ID(t testing.TB) string {
	t.Helper()
	b, err := os.ReadFile(filepath.Join(n.Data, "node.json"))
	require.NoError(t, err)
	var f struct{ Node string }
	require.NoError(t, json.Unmarshal(b, &f))
	return f.Node
}

// Appliance returns the running appliance.
func (n *Node) Appliance() *appliance.Node { return n.node }

// At returns a client of this node with c's credential.
func (n *Node) At(c *Client) *Client { return &Client{Key: c.Key, ID: c.ID, node: n} }

// Serving waits until the node has found its cluster.
func (n *Node) Serving(t testing.TB) {
	t.Helper()
	var a *Response
	testwait.Until(t, func() bool {
		a = n.Home.Admin.Do(t, "GET", "/readyz", nil)
		return a.Status == 200
	}, func() string { return fmt.Sprintf("the node serves: %d %s", a.Status, a.Body) })
}

// Stop shuts a node down gracefully. StartAgain restarts it.
func (c *Cluster) Stop(t testing.TB, n *Node) {
	t.Helper()
	require.NoError(t, c.Ended(n))
}

// Ended stops a node. If the node had already exited, it returns the cause.
func (c *Cluster) Ended(n *Node) error {
	c.down[n] = true
	return n.End()
}

// StartAgain starts a stopped node. It does not wait until the node serves.
func (c *Cluster) StartAgain(t testing.TB, n *Node) {
	t.Helper()
	n.run(t)
	delete(c.down, n)
}
