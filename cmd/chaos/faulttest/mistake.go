package faulttest

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/cmd/internal/process"
)

const (
	// lagTime is how long a node is down before another one goes down, so that it misses some writes.
	lagTime = 2 * time.Second
	// exitHistory is the exit code of a node whose directory must not be used (gatehouse run --help).
	exitHistory = 12
)

// moveNode moves a lagging node to another address while another node is down.
func (t *testCluster) moveNode(ctx context.Context, f Fault, n *node) error {
	off := t.nodes[3-slices.Index(t.nodes, n)-t.leader]
	if err := n.down(kill); err != nil {
		return err
	}
	process.Sleep(ctx, lagTime)
	if err := off.down(kill); err != nil {
		return err
	}
	host, _, err := net.SplitHostPort(n.Peer)
	if err != nil {
		return err
	}
	n.moved++
	n.flags = []string{"--peer", fmt.Sprintf("%s:%d", host, 8444+n.moved)}
	n.up()
	err = process.Await(ctx, "a majority", recoveryTime, func(ctx context.Context) error {
		if v := t.views(ctx)[slices.Index(t.nodes, n)]; v == nil || !v.Quorum {
			return fmt.Errorf("%s at %s does not reach a majority while %s is off", n.Name, n.flags[1], off.Name)
		} else if !slices.ContainsFunc(v.Members, func(m api.Member) bool { return m.Address == n.flags[1] }) {
			return fmt.Errorf("no member has the address %s: %w", n.flags[1], errMissed)
		}
		return nil
	})
	process.Sleep(ctx, f.For)
	off.up()
	return err
}

// cloneNode copies a node's disk to another machine, and starts the copy while the node runs.
func (t *testCluster) cloneNode(ctx context.Context, f Fault, n *node) error {
	if t.spare == nil {
		m, err := t.lab.AddMachine(ctx, diskSize)
		if err != nil {
			return err
		}
		t.spare = m
	}
	clone := &process.Member{Program: process.Program{Binary: t.Binary, LogFile: filepath.Join(t.Dir, "copy.log")}}
	t.spare.Place(clone)
	err := n.down(kill)
	if err == nil {
		err = exec.CommandContext(ctx, "cp", "-a", n.Data, clone.Data).Run()
	}
	n.up()
	if err != nil {
		return fmt.Errorf("copying the disk of %s: %w", n.Name, err)
	}
	defer os.RemoveAll(clone.Data)
	if err := process.Await(ctx, "a whole cluster", recoveryTime, t.steady); err != nil {
		return err
	}
	process.Sleep(ctx, f.For)
	p, err := clone.Begin("--peer", clone.Peer, "--reserve", reserve)
	if err != nil {
		return err
	}
	select {
	case <-p.Ended():
	case <-ctx.Done():
		return errors.Join(ctx.Err(), kill(p.Process))
	case <-time.After(recoveryTime):
		return errors.Join(fmt.Errorf("a copy of %s is still running beside it after %v", n.Name, recoveryTime), kill(p.Process))
	}
	if exit := (*exec.ExitError)(nil); !errors.As(p.Err(), &exit) || exit.ExitCode() != exitHistory {
		return fmt.Errorf("a copy of %s that was started beside it ended with %v, not with exit code 12", n.Name, p.Err())
	}
	return nil
}

// transferTo asks for leadership to go to a node that is dead or hangs. It asks twice, because Raft can block on the second
// attempt (hashicorp/raft issue 696).
func (t *testCluster) transferTo(ctx context.Context, f Fault, n *node) error {
	return t.during(ctx, f.Kind, []*node{n}, func() error {
		process.Sleep(ctx, f.For)
		for _, asked := range t.targets {
			if asked.name == n.Name {
				continue
			}
			if _, err := asked.admin.Transfer(ctx, api.TransferRequest{Node: &n.Name}); Status(err) != http.StatusConflict && !isBusy(Status(err)) {
				return fmt.Errorf("%s did not refuse a transfer to %s: %v", asked.name, n.Name, err)
			}
		}
		return nil
	})
}
