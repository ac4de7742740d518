package process

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"slices"
	"syscall"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/appliance/offline"
	"gatehouse/appliance/ops/exitcode"
)

const (
	// AcceptSpecimens is the environment entry with which a released program approves drawn documents, and so founds a trial.
	// Earlier releases refuse the flag.
	AcceptSpecimens = "GATEHOUSE_ACCEPT_SPECIMENS=1"
	// Waivers is the entry with which a program that was built with the tag waivers stays live instead, and is exempt from
	// the specimen check and from the conditions for going live. Other programs ignore it.
	Waivers = "GATEHOUSE_TEST_WAIVERS=specimens conditions"
	// SpecimenWaiver is like Waivers, but leaves the conditions in force.
	SpecimenWaiver = "GATEHOUSE_TEST_WAIVERS=specimens"
	// NoWaivers makes every program behave as a released one.
	NoWaivers = "GATEHOUSE_TEST_WAIVERS="
)

// Dialer connects to nodes. The nil Dialer uses this machine's network.
type Dialer = func(ctx context.Context, network, address string) (net.Conn, error)

// Program is the real binary with one data directory. Only Binary and Data are required.
type Program struct {
	Binary string
	Data   string
	Listen string   // the API's address; by default, any free loopback port
	Flags  []string // extra flags for 'gatehouse run'
	Env    []string // environment entries, which override AcceptSpecimens and Waivers

	// Log receives the node's standard error. If it is nil, that is appended to LogFile, by default Data + ".log".
	Log     io.Writer
	LogFile string

	User   *syscall.Credential // the user that root runs it as
	Launch Launcher
	Dial   Dialer
}

// Node is a process of 'gatehouse run'. Its fields are valid once it serves.
type Node struct {
	*Process `json:"-"`

	Address   string `json:"address"`     // the API's URL
	CA        string `json:"certificate"` // path of the certificate
	Sealed    bool   `json:"sealed"`
	SetupCode string `json:"setup_code"` // empty once the node is set up

	Took time.Duration `json:"-"` // from exec to the announcement

	dial      Dialer
	announced chan struct{} // failure is set once this is closed
	failure   error
}

// Begin starts a node with the program's flags and more, and does not wait until it serves.
func (p Program) Begin(more ...string) (*Node, error) {
	args := []string{"run", "--data", p.Data, "--listen", cmp.Or(p.Listen, "127.0.0.1:0"), "--json"}
	cmd := exec.Command(p.Binary, slices.Concat(args, p.Flags, more)...)
	cmd.Env = slices.Concat(os.Environ(), []string{AcceptSpecimens, Waivers}, p.Env)
	if p.User != nil {
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: p.User}
	}
	out, in, err := os.Pipe() // our own pipe, because Wait closes exec's before all output is read
	if err != nil {
		return nil, err
	}
	defer in.Close() // the process has its own descriptor
	cmd.Stdout, cmd.Stderr = in, p.Log
	var log string
	if p.Log == nil {
		log = cmp.Or(p.LogFile, p.Data+".log")
	}
	n := &Node{dial: p.Dial, announced: make(chan struct{})}
	if n.Process, err = p.Launch.Start(cmd, log); err != nil {
		return nil, errors.Join(err, out.Close())
	}
	go func() {
		defer out.Close()
		if n.failure = json.NewDecoder(out).Decode(n); n.failure == nil && n.Address == "" {
			n.failure = errors.New("it announced no address") // it printed an error instead
		}
		n.Took = time.Since(n.Began)
		close(n.announced)
		_, _ = io.Copy(io.Discard, out) // the node must never wait for a reader
	}()
	return n, nil
}

// Start starts a node and waits until it serves. If the node exits instead, the error wraps an
// *exec.ExitError. Once it serves, the node does not end with ctx.
func (p Program) Start(ctx context.Context, more ...string) (*Node, error) {
	n, err := p.Begin(more...)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, hangTime)
	defer cancel()
	if err := n.Serves(ctx); err != nil {
		return nil, errors.Join(err, n.KillWithin(KillTime))
	}
	return n, nil
}

// Announced returns a channel that is closed when the node serves, or has failed to.
func (n *Node) Announced() <-chan struct{} { return n.announced }

// Serves waits until the node serves its API. If it exits instead, the error wraps an *exec.ExitError.
func (n *Node) Serves(ctx context.Context) error {
	select {
	case <-ctx.Done():
		return n.Explain(fmt.Errorf("it does not serve: %w", ctx.Err()))
	case <-n.announced:
	}
	if n.failure != nil {
		return n.Explain(fmt.Errorf("it ended before it served: %w", errors.Join(n.Wait(hangTime), n.failure)))
	}
	return nil
}

// Ready waits until the node serves and /readyz reports that it is ready.
func (n *Node) Ready(ctx context.Context) error {
	if err := n.Serves(ctx); err != nil {
		return err
	}
	c, err := n.Client("")
	if err != nil {
		return err
	}
	for {
		state, err := c.Ready(ctx)
		switch {
		case err == nil && state.Ready:
			return nil
		case !n.Runs():
			return n.Explain(fmt.Errorf("it ended before it was ready: %w", errors.Join(n.Err(), err)))
		case !Sleep(ctx, pollEvery):
			return n.Explain(fmt.Errorf("it is not ready: %+v: %w", state, errors.Join(ctx.Err(), err)))
		}
	}
}

// Client returns a client of the node, with its own connection.
func (n *Node) Client(key string) (*client.Client, error) {
	ca, err := os.ReadFile(n.CA)
	if err != nil {
		return nil, err
	}
	return client.New(client.Config{Server: n.Address, CA: ca, Key: key, Dial: n.dial})
}

// SetUp sets a new node up, and returns the key of its first administrator.
func (n *Node) SetUp(ctx context.Context) (key string, err error) {
	anonymous, err := n.Client("")
	if err != nil {
		return "", err
	}
	made, err := anonymous.Setup(ctx, "", api.SetupRequest{Code: n.SetupCode, Name: "administrator", Organisation: "bank"})
	if err != nil {
		return "", err
	}
	return *made.Key, nil
}

// SaveProfile writes a profile with which the command line calls the node.
func (n *Node) SaveProfile(path, key string) error {
	ca, err := os.ReadFile(n.CA)
	if err != nil {
		return err
	}
	return saveProfile(path, n.Address, ca, key)
}

func saveProfile(path, servers string, ca []byte, key string) error {
	b, err := json.Marshal(map[string]string{"server": servers, "ca": string(ca), "key": key})
	if err != nil {
		return err
	}
	return os.WriteFile(path, b, 0o600)
}

// Check runs 'gatehouse data check' over the directory of a stopped node, on this machine. What it finds is
// in the report, and no error.
func (p Program) Check(ctx context.Context) (*offline.Report, error) {
	out, err := exec.CommandContext(ctx, p.Binary, "data", "check", "--data", p.Data, "--json").Output()
	exit := (*exec.ExitError)(nil)
	if err != nil && (!errors.As(err, &exit) || exit.ExitCode() != exitcode.History) {
		return nil, fmt.Errorf("data check: %w: %.500s", err, out)
	}
	r := new(offline.Report)
	if err := json.Unmarshal(out, r); err != nil {
		return nil, fmt.Errorf("data check said %.500q: %w", out, err)
	}
	if r.Node == "" {
		return nil, fmt.Errorf("data check refused: %.500s", out)
	}
	return r, nil
}
