package service

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/member"
	"gatehouse/cmd/eval/node"
)

func startFigures() []figure.Figure { return []figure.Figure{figure.Info("node_start_10k_s", "s", 2)} }

// start measures the time from exec until a node is ready, with many sessions that each have evidence and a
// decision.
func (s *benchmark) start(ctx context.Context) error {
	data := filepath.Join(s.dir, "start")
	n, err := node.Start(ctx, s.program, s.workers, data, node.Credentials{})
	if err != nil {
		return err
	}
	who := n.Who
	if err := n.Stop(); err != nil {
		return err
	}
	const sessions = 10_000
	if err := s.fill(ctx, data, who, sessions); err != nil {
		return err
	}
	var ready []float64
	t := figure.Table{TerminalOnly: true, Title: fmt.Sprintf("Start of a node with %d sessions", sessions), Head: []string{"start", "ready after, s"},
		Note: "From exec until /readyz returns 200; the figure is the median. The files are in the page cache."}
	for i := range s.ifQuick(1, 3) {
		took, err := s.ready(ctx, data, who, sessions)
		if err != nil {
			return err
		}
		ready = append(ready, took.Seconds())
		t.Add(fmt.Sprint(i+1), fmt.Sprintf("%.2f", took.Seconds()))
	}
	s.Table(t)
	s.Measure("node_start_10k_s", figure.Median(ready))
	return nil
}

// ready starts the node and waits for it; it must hold the sessions.
func (s *benchmark) ready(ctx context.Context, data string, who node.Credentials, sessions int) (time.Duration, error) {
	n, err := node.Start(ctx, s.program, s.workers, data, who)
	if err != nil {
		return 0, err
	}
	for { // early responses may report what is still missing
		if _, err = n.Get(ctx, "/readyz"); err == nil || ctx.Err() != nil || time.Since(n.Began) > node.StartTime {
			break
		}
		time.Sleep(5 * time.Millisecond)
	}
	took := time.Since(n.Began)
	if err == nil {
		err = checkSessions(ctx, n, sessions)
	}
	if err != nil {
		return 0, errors.Join(err, n.Kill())
	}
	return took, n.Stop()
}

// checkSessions checks that the node has the sessions' events, five for each.
func checkSessions(ctx context.Context, n *node.Node, sessions int) error {
	c, err := n.Caller()
	if err != nil {
		return err
	}
	status, err := c.Status(ctx)
	if err != nil {
		return err
	}
	for _, log := range status.Audit {
		if log.Size >= int64(5*sessions) {
			return nil
		}
	}
	return fmt.Errorf("the node does not hold %d sessions: its logs are %v", sessions, status.Audit)
}

// fill puts decided sessions into the state of a stopped node.
func (s *benchmark) fill(ctx context.Context, data string, who node.Credentials, sessions int) (err error) {
	owner, err := member.OwnerOf(data)
	if err != nil {
		return err
	}
	m, err := member.RunAlone(ctx, data, owner.Cluster, owner.Node)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, m.Close()) }()
	w := &member.Writer{Member: m, Tenant: who.Tenant, Client: who.Client}
	return figure.Each(ctx, s.Progress, "sessions", sessions, 64, func(ctx context.Context, _ int) error { return w.RunSession(ctx) })
}
