package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"gatehouse/appliance/api"
	"gatehouse/cmd/internal/process"
)

const (
	shownVerifications = 24
	downTime           = 10 * time.Second // how long the killed node stays down
)

// demonstration shows what a cluster does when its leader is killed.
type demonstration struct {
	*writers
	cluster *process.Cluster
	tell    func(string, ...any)
}

// cluster runs a demonstration: it forms three nodes, sends load to all, kills the leader, and shows that
// nothing was lost.
func (s *settings) cluster(ctx context.Context, _ *figures) (err error) {
	d := demonstration{tell: stopwatch(6)}
	if d.cluster, err = process.Form(ctx, process.Config{Binary: s.binary, Dir: s.dir, Nodes: 3, Tell: d.tell}); err != nil {
		return err
	}
	defer d.cluster.Close()
	d.tell("three nodes have a vote")
	began := time.Now()
	if d.writers, err = writeTo(ctx, d.cluster, 1); err != nil {
		return err
	}
	defer d.stop()
	if err := d.verifyAll(ctx, s); err != nil {
		return err
	}
	longest, err := d.longestOutage(began)
	if err != nil {
		return err
	}
	d.stop()
	d.tell("all verifications are decided; the longest write outage was %.2f s", longest.Seconds())
	return d.check(ctx)
}

// verifyAll has a branch at each node send its share of the verifications, and kills the leader after a third.
func (d demonstration) verifyAll(ctx context.Context, s *settings) error {
	d.tell("sending %d verifications to all three nodes", shownVerifications)
	load, ctx := errgroup.WithContext(ctx)
	var done atomic.Int32
	for i := range d.cluster.Members {
		load.Go(func() error {
			c, err := d.cluster.Client(d.key, i)
			for n := i; err == nil && n < shownVerifications; n += len(d.cluster.Members) {
				if err = d.verify(ctx, s, c, fmt.Sprintf("customer %d", n)); err == nil && done.Add(1) == shownVerifications/3 {
					load.Go(func() error { return d.killLeader(ctx) })
				}
			}
			return err
		})
	}
	return load.Wait()
}

// killLeader kills the leader, and restarts it later.
func (d demonstration) killLeader(ctx context.Context) error {
	leader, err := d.cluster.Leader(ctx)
	if err != nil {
		return err
	}
	d.tell("killing the leader, %s (SIGKILL), while verifications are in progress", leader.Name)
	leader.Kill()
	if !process.Sleep(ctx, downTime) {
		return ctx.Err()
	}
	d.tell("restarting %s", leader.Name)
	return leader.Start(ctx)
}

// check verifies that every node has everything that was acknowledged, and the same audit log.
func (d demonstration) check(ctx context.Context) error {
	nodes, err := d.cluster.Each(d.key)
	if err := errors.Join(err, d.cluster.Steady(ctx, settleTime)); err != nil {
		return err
	}
	all, worst := len(d.decided)+len(d.acknowledged), 0
	var log []byte
	for i, m := range d.cluster.Members {
		lost, err := d.lost(ctx, nodes[i])
		if err != nil {
			return err
		}
		worst = max(worst, lost)
		d.tell("%s has %d of %d", m.Name, all-lost, all)
		signed, err := nodes[i].Checkpoint(ctx, api.LogTenant)
		if err != nil {
			return err
		}
		if head, _, _ := bytes.Cut(signed, []byte("\n\n")); log == nil {
			log = head
		} else if !bytes.Equal(log, head) {
			fmt.Fprintf(os.Stderr, "the audit log of %s differs:\n%s\n%s\n", m.Name, log, head)
			return errors.New("the audit logs differ")
		}
	}
	d.tell("the audit log is the same on all nodes: %s", bytes.ReplaceAll(log, []byte("\n"), []byte(" ")))
	if worst > 0 {
		return fmt.Errorf("lost: %d of %d", worst, all)
	}
	fmt.Printf("nothing lost: %d of %d\n", all, all)
	return nil
}
