package faulttest

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"gatehouse/cmd/internal/process"
)

// firstFiles lists the files that a first start creates. The node is killed as soon as one appears.
func firstFiles() []string {
	const segment = "raft/log/00000000000000000001.log" // the first file of Raft's log
	return []string{"lock", "node.json", "../data.seal", "keyring", "seal.json", "tls", "tls/key.pem", "tls/cert.pem", "ballast", "blobs",
		"state.db.new", "state.db", "raft", "raft/vote.db.new", "raft/vote.db", "raft/log", "raft/snapshots", segment + ".new", segment,
		"peer", "peer/key.pem", "peer/cert.pem", "peer/members.json", "jobs", "gallery", "audit", "forward"}
}

// FirstStarts kills a new node during its first start, c.Kills times: once at each step that is visible in
// its directory, then at random moments. Each directory must start again, empty and ready to be set up.
func FirstStarts(ctx context.Context, c Config) (*CrashReport, error) {
	r := &CrashReport{}
	random := rand.New(rand.NewPCG(c.Seed, 3))
	for files := firstFiles(); r.Kills < c.Kills; {
		dir := filepath.Join(c.Dir, fmt.Sprintf("first-%d", r.Kills))
		free, err := process.FreeAddresses(1)
		if err := errors.Join(err, os.MkdirAll(dir, 0o700)); err != nil {
			return r, err
		}
		p := c.program(dir, "--peer", free[0]) // with a peer address, a first start also founds a cluster
		n, err := p.Begin()
		if err != nil {
			return r, err
		}
		at := "a random moment"
		if r.Kills < len(files) {
			at = files[r.Kills]
			awaitFile(filepath.Join(p.Data, at), n)
		} else {
			time.Sleep(time.Duration(random.Int64N(int64(beforeServe))))
		}
		n.Kill()
		r.Kills++
		if err := r.restartAndSetUp(ctx, p, "killed at "+at+" in its first start: "); err != nil {
			return r, err
		}
		if c.Progress != nil {
			c.Progress(r)
		}
		if len(r.Broken) == 0 {
			if err := os.RemoveAll(dir); err != nil {
				return r, err
			}
		}
	}
	return r, nil
}

// awaitFile spins until the file exists or the node serves.
func awaitFile(path string, n *process.Node) {
	for {
		select {
		case <-n.Announced():
			return
		default:
		}
		if _, err := os.Lstat(path); err == nil {
			return
		}
	}
}

// restartAndSetUp starts a node whose first start was interrupted, and sets it up.
func (r *CrashReport) restartAndSetUp(ctx context.Context, p process.Program, prefix string) error {
	n, err := p.Start(ctx)
	if exit := (*exec.ExitError)(nil); errors.As(err, &exit) {
		r.broken(Damage, "%sit does not start again: exit code %d", prefix, exit.ExitCode())
		return nil
	}
	if err != nil {
		return err
	}
	r.Restarts = append(r.Restarts, n.Took)
	if _, err := n.SetUp(ctx); err != nil {
		r.broken(Damage, "%sit cannot be set up: %v", prefix, err)
	}
	_, err = r.stop(ctx, p, n, prefix)
	return err
}
