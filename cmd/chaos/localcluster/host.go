package localcluster

import (
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"

	"gatehouse/cmd/chaos/testbed"
)

// Host is where the program of a node runs.
type Host interface {
	// Addresses returns the API and peer addresses, as HOST:PORT.
	Addresses() (api, peer string, err error)
	// Data returns the data directory, which the node creates.
	Data() string
	// Start runs a program, which does not end with ctx.
	Start(ctx context.Context, c Command) (Process, error)
}

// Command is what a host runs.
type Command struct {
	Argv           []string // the program first, as a path
	Env            []string // in addition to the harness's environment
	Stdout, Stderr io.Writer
}

// Process is a process on a host.
type Process interface {
	Kill() error                    // kills it and waits for the exit
	Stop(ctx context.Context) error // stops it gracefully and waits; fails on an unclean exit
	Ended() <-chan struct{}
	Err() error // how it ended
}

// Dialer connects to nodes.
type Dialer func(ctx context.Context, network, address string) (net.Conn, error)

// OnMachine runs programs on a machine of a test bed.
func OnMachine(m *testbed.Machine) Host { return machine{m} }

type machine struct{ *testbed.Machine }

// Addresses returns the product's default ports, because the machine has its own IP address.
func (m machine) Addresses() (api, peer string, err error) {
	a := m.Addr().String()
	return a + ":8443", a + ":8444", nil
}

func (m machine) Data() string { return filepath.Join(m.Machine.Data(), "node") }

func (m machine) Start(ctx context.Context, c Command) (Process, error) {
	p, err := m.Machine.Start(ctx, testbed.Command{Argv: c.Argv, Env: c.Env, Stdout: c.Stdout, Stderr: c.Stderr})
	if err != nil {
		return nil, err
	}
	return p, nil
}

// Loopback runs programs on this machine; the node's files are in dir.
func Loopback(dir, name string) Host { return loopback(filepath.Join(dir, name)) }

type loopback string

func (l loopback) Data() string { return string(l) }

// Addresses returns addresses that are currently unused.
func (l loopback) Addresses() (api, peer string, err error) {
	for _, to := range []*string{&api, &peer} {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return "", "", err
		}
		defer listener.Close()
		*to = listener.Addr().String()
	}
	return api, peer, nil
}

func (l loopback) Start(_ context.Context, c Command) (Process, error) {
	cmd := exec.Command(c.Argv[0], c.Argv[1:]...)
	cmd.Env = append(os.Environ(), c.Env...)
	cmd.Stdout, cmd.Stderr = c.Stdout, c.Stderr
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	p := &local{cmd: cmd, ended: make(chan struct{})}
	go func() {
		p.err = cmd.Wait()
		close(p.ended)
	}()
	return p, nil
}

type local struct {
	cmd   *exec.Cmd
	ended chan struct{} // err is set once this is closed
	err   error
}

func (p *local) Ended() <-chan struct{} { return p.ended }

func (p *local) Err() error {
	<-p.ended
	return p.err
}

func (p *local) Kill() error {
	_ = p.cmd.Process.Signal(syscall.SIGKILL) // it may have exited already
	<-p.ended
	return nil
}

func (p *local) Stop(ctx context.Context) error {
	if err := p.cmd.Process.Signal(syscall.SIGTERM); err != nil {
		return fmt.Errorf("it had ended by itself: %w", err)
	}
	select {
	case <-p.ended:
		return p.err
	case <-ctx.Done():
		return ctx.Err()
	}
}
