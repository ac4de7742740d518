package process

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
)

const (
	// formTime is the default timeout for forming a cluster, which takes some seconds.
	formTime = 2 * time.Minute
	// memberStopTime is the timeout for a member's shutdown. A node gives requests ten seconds to finish.
	memberStopTime = 30 * time.Second
)

// Config configures a cluster.
type Config struct {
	Binary string
	Dir    string // for the administrator's profile, and the nodes' logs and data
	Nodes  int
	Flags  []string // extra flags for 'gatehouse run'
	Dial   Dialer
	Tell   func(format string, args ...any) // prints progress
	// Place, if set, may change where and how a member runs. By default it runs on this machine's loopback address.
	Place func(*Member) error
	// Prepare, if set, is called once the first node is set up, before it has a peer port. It must stop that node, and
	// may then change its data.
	Prepare func(context.Context, *Cluster) error
	Timeout time.Duration // for forming the cluster; 0: two minutes
}

// Cluster is a cluster of node processes.
type Cluster struct {
	Config
	Members []*Member
	Admin   string // the administrator's key
	Profile string // the file with the administrator's profile

	ca []byte // the certificates of all members
}

// Member is one node of a cluster, running or not. Its methods are safe for concurrent use.
type Member struct {
	Program
	Name string
	Peer string // the address of its peer port

	node atomic.Pointer[Node]
}

// Begin starts the member, and does not wait until it serves.
func (m *Member) Begin(flags ...string) (*Node, error) {
	n, err := m.Program.Begin(flags...)
	if err == nil {
		m.node.Store(n)
	}
	return n, err
}

// Start starts the member, and waits until it serves.
func (m *Member) Start(ctx context.Context, flags ...string) error {
	n, err := m.Program.Start(ctx, flags...)
	if err != nil {
		return fmt.Errorf("%s: %w", m.Name, err)
	}
	m.node.Store(n)
	return nil
}

// Node returns the member's latest process, or nil if there is none.
func (m *Member) Node() *Node { return m.node.Load() }

// Runs reports whether the member's process is running.
func (m *Member) Runs() bool { return m.Node() != nil && m.Node().Runs() }

// Kill ends the member like a power cut, if it runs.
func (m *Member) Kill() {
	if m.Runs() {
		_ = m.Node().KillWithin(KillTime) // a process stuck in the kernel is as good as dead
	}
}

// Stop shuts the running member down gracefully.
func (m *Member) Stop() error {
	if err := m.Node().StopWithin(memberStopTime); err != nil {
		return fmt.Errorf("%s: %w", m.Name, err)
	}
	return nil
}

// Form creates a cluster as an operator would: the first node is set up, and the others are invited and join.
// All are voters when it returns.
func Form(ctx context.Context, config Config) (*Cluster, error) {
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(config.Timeout, formTime))
	defer cancel()
	c := &Cluster{Config: config, Profile: filepath.Join(config.Dir, "admin.json")}
	if err := c.form(ctx); err != nil {
		c.Close()
		return nil, fmt.Errorf("the cluster was not formed: %w", err)
	}
	return c, nil
}

func (c *Cluster) form(ctx context.Context) error {
	free, err := FreeAddresses(2 * c.Nodes)
	if err != nil {
		return err
	}
	for i := range c.Nodes {
		m := &Member{Name: fmt.Sprintf("server-%d", i+1), Peer: free[2*i]}
		data := filepath.Join(c.Dir, m.Name)
		m.Program = Program{Binary: c.Binary, Data: data, Listen: free[2*i+1], Flags: c.Flags, LogFile: data + ".log", Dial: c.Dial}
		c.Members = append(c.Members, m)
		if c.Place != nil {
			if err := c.Place(m); err != nil {
				return err
			}
		}
	}
	c.Tell("%s starts, alone", c.Members[0].Name)
	if err := c.found(ctx, c.Members[0]); err != nil {
		return err
	}
	for _, m := range c.Members[1:] {
		c.Tell("%s joins by invitation", m.Name)
		if err := c.join(ctx, m); err != nil {
			return err
		}
	}
	return c.Steady(ctx, cmp.Or(c.Timeout, formTime))
}

// found starts the first member and sets it up.
func (c *Cluster) found(ctx context.Context, first *Member) (err error) {
	asMember := []string{"--peer", first.Peer, "--node-name", first.Name}
	flags := asMember
	if c.Prepare != nil {
		flags = nil
	}
	if err := first.Start(ctx, flags...); err != nil {
		return err
	}
	if c.Admin, err = first.Node().SetUp(ctx); err != nil {
		return err
	}
	if err := c.trust(first); err != nil || c.Prepare == nil {
		return err
	}
	if err := c.Prepare(ctx, c); err != nil {
		return err
	}
	return first.Start(ctx, asMember...)
}

// Invite returns a token for a member. invite is the subcommand of 'cluster' that prints it, with its arguments.
func (c *Cluster) Invite(ctx context.Context, m *Member, invite ...string) (token string, err error) {
	var i api.Invitation
	err = c.runBeside(ctx, m, &i, invite...)
	return i.Token, err
}

// Admit gives a member without data its identity. If that is refused, the token stays valid.
func (c *Cluster) Admit(ctx context.Context, m *Member, token string) error {
	return c.runBeside(ctx, m, new(any), "join", token, "--data", m.Data, "--peer", m.Peer, "--name", m.Name)
}

// runBeside runs a subcommand of 'cluster' where a member runs, and decodes what it prints.
func (c *Cluster) runBeside(ctx context.Context, m *Member, out any, args ...string) error {
	cmd := exec.Command(c.Binary, slices.Concat([]string{"cluster"}, args, []string{"--json"})...)
	cmd.Env = append(os.Environ(), "GATEHOUSE_PROFILE="+c.Profile)
	return m.Launch.Run(ctx, cmd, out)
}

// join admits a new member and starts it.
func (c *Cluster) join(ctx context.Context, m *Member) error {
	token, err := c.Invite(ctx, m, "invite")
	if err != nil {
		return err
	}
	if err := c.Admit(ctx, m, token); err != nil {
		return err
	}
	if err := m.Start(ctx); err != nil {
		return err
	}
	return c.trust(m)
}

// trust adds a member's API certificate to the trusted ones, and writes the administrator's profile.
func (c *Cluster) trust(m *Member) error {
	cert, err := os.ReadFile(m.Node().CA)
	if err != nil {
		return err
	}
	c.ca = append(c.ca, cert...)
	return saveProfile(c.Profile, servers(c.Members), c.ca, c.Admin)
}

func servers(members []*Member) string {
	var all []string
	for _, m := range members {
		all = append(all, "https://"+m.Listen)
	}
	return strings.Join(all, ",")
}

// Close kills all running members.
func (c *Cluster) Close() {
	for _, m := range c.Members {
		m.Kill()
	}
}

// Client returns a client that tries one member first and fails over to the others.
func (c *Cluster) Client(key string, first int) (*client.Client, error) {
	first %= len(c.Members)
	return c.Only(key, slices.Concat(c.Members[first:], c.Members[:first])...)
}

// Only returns a client that calls only the given members.
func (c *Cluster) Only(key string, members ...*Member) (*client.Client, error) {
	return client.New(client.Config{Server: servers(members), CA: c.ca, Key: key, Dial: c.Dial})
}

// Each returns one client for each member, without failover.
func (c *Cluster) Each(key string) (all []*client.Client, err error) {
	for _, m := range c.Members {
		one, err := c.Only(key, m)
		if err != nil {
			return nil, err
		}
		all = append(all, one)
	}
	return all, nil
}

// NewKey has the administrator create an API client, and returns its key.
func (c *Cluster) NewKey(ctx context.Context, name string, roles ...api.Role) (string, error) {
	admin, err := c.Client(c.Admin, 0)
	if err != nil {
		return "", err
	}
	made, err := CreateClient(ctx, admin, name, roles...)
	if err != nil {
		return "", err
	}
	return *made.Key, nil
}

// CreateClient creates an API client. An operator may vouch, unless the cluster is too old to know that right.
func CreateClient(ctx context.Context, admin *client.Client, name string, roles ...api.Role) (*api.Enrolled, error) {
	request := api.ClientRequest{Name: name, Roles: roles}
	if !slices.Contains(roles, api.RoleOperator) {
		return admin.CreateClient(ctx, "", request)
	}

	vouching := request
	vouching.MayVouch = new(true)
	made, err := admin.CreateClient(ctx, "", vouching)
	if refused, ok := errors.AsType[*client.Problem](err); ok && refused.Status == http.StatusBadRequest {
		return admin.CreateClient(ctx, "", request)
	}
	return made, err
}

// Steady waits until every running member responds, votes and is up to date.
func (c *Cluster) Steady(ctx context.Context, limit time.Duration) error {
	return Await(ctx, "a steady cluster", limit, func(ctx context.Context) error {
		s, err := c.Status(ctx)
		if err != nil {
			return err
		}
		missing := 0
		for _, m := range c.Members {
			if m.Runs() {
				missing++
			}
		}
		for _, m := range s.Members {
			if m.Up && m.Role != api.MemberRoleJoining {
				missing--
			}
		}
		if !s.Quorum || missing != 0 {
			return fmt.Errorf("its status is %+v", s)
		}
		return nil
	})
}

// Status returns the cluster's status as one running member sees it.
func (c *Cluster) Status(ctx context.Context) (*api.Cluster, error) {
	i := slices.IndexFunc(c.Members, (*Member).Runs)
	if i < 0 {
		return nil, errors.New("no node runs")
	}
	admin, err := c.Only(c.Admin, c.Members[i])
	if err != nil {
		return nil, err
	}
	return admin.Cluster(ctx)
}

// Leader returns the leader that the members know.
func (c *Cluster) Leader(ctx context.Context) (*Member, error) {
	s, err := c.Status(ctx)
	if err != nil {
		return nil, err
	}
	for _, shown := range s.Members {
		for _, m := range c.Members {
			if shown.Node == s.Leader && shown.Name == m.Name {
				return m, nil
			}
		}
	}
	return nil, errors.New("no node leads")
}
