package service

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/rig"
	"gatehouse/cmd/internal/process"
)

func (s *scaleRun) joinFigures() []figure.Figure {
	return []figure.Figure{
		s.within("catchup_share_of_disk", "ratio", 2, ">=", 0.5), figure.Goal(s.sized("catchup_p99_ratio"), "ratio", 2, "<=", 2),
		figure.Info(s.sized("catchup_s"), "s", 1), figure.Info(s.sized("catchup_mb_per_s"), "MB/s", 0), figure.Info(s.sized("catchup_segments_s"), "s", 1),
		figure.Info(s.sized("disk_write_mb_per_s"), "MB/s", 0), figure.Info(s.sized("disk_read_mb_per_s"), "MB/s", 0),
		figure.Info(s.sized("catchup_p99_before_ms"), "ms", 1), figure.Info(s.sized("catchup_p99_during_ms"), "ms", 1),
	}
}

const (
	// The first node's writers: as many as the goal specifies, creating 40 sessions a second in total, ten
	// times what a node decides.
	joinWriters = 4
	joinPause   = 100 * time.Millisecond
	// joinBefore is how long the writers run before the new node joins. The first node must also have
	// settled: after a start it reads its state once, some of it twice, at 60 to 100 MiB a second.
	joinBefore  = time.Minute
	joinSettle  = 20 * time.Second
	joinInspect = 40 << 20
)

// join joins an empty node to the first one.
func (s *scaleRun) join(ctx context.Context) error {
	data := filepath.Join(s.dir, "server-2")
	if err := errors.Join(os.RemoveAll(data), os.RemoveAll(data+".seal")); err != nil {
		return err
	}
	bytes, err := rig.Size(filepath.Join(s.data(), "state.db"))
	if err != nil {
		return err
	}
	fmt.Fprintf(s.Progress, "the disk: %s are written, synced and read\n", gigabytes(bytes))
	write, read, err := rig.DiskSpeed(ctx, s.dir, bytes)
	if err != nil {
		return err
	}
	ports, err := process.FreeAddresses(2)
	if err != nil {
		return err
	}
	if _, err := s.dropCaches(); err != nil {
		return err
	}
	first, err := s.start(ctx, s.data(), "--peer", ports[0], "--node-name", "server-1")
	if err != nil {
		return err
	}
	defer first.Kill()
	if err := removeOthers(ctx, first.Admin); err != nil { // with --keep it may have other members
		return err
	}
	w, err := writeSteadily(ctx, first)
	if err != nil {
		return err
	}
	defer w.stop()
	if err := w.phase(ctx, "", joinSettle+time.Duration(bytes/joinInspect)*time.Second); err != nil {
		return err
	}
	if err := w.phase(ctx, "before", joinBefore); err != nil {
		return err
	}
	j, err := s.catchUp(ctx, first, w, data, ports[1])
	if err != nil {
		return err
	}
	if err := w.stop(); err != nil {
		return err
	}
	return errors.Join(removeOthers(ctx, first.Admin), s.tellJoin(j, w, bytes, write, read))
}

// removeOthers removes all other members.
func removeOthers(ctx context.Context, c *client.Client) error {
	all, err := c.Cluster(ctx)
	if err != nil {
		return err
	}
	for _, m := range all.Members {
		if m.Node == all.Leader {
			continue
		}
		if _, err := c.RemoveMemberAcceptingLoss(ctx, m.Node); err != nil { // the invented pictures were never replicated
			return err
		}
	}
	return nil
}

// joinResult holds the measurements of the joining node.
type joinResult struct {
	applied, whole  time.Duration // time from exec until it has the state, and the segments too
	state, segments int64         // sizes in bytes
}

// catchUp invites the second node, starts it, and waits until it has applied what the first one had when it began, and
// then until it has the first one's segments.
func (s *scaleRun) catchUp(ctx context.Context, first *rig.Node, w *steadyWriters, data, address string) (j joinResult, err error) {
	invited, err := first.Admin.Invite(ctx, api.InvitationRequest{})
	if err != nil {
		return j, err
	}
	if err := process.Run(ctx, nil, s.program, "cluster", "join", invited.Token, "--data", data, "--peer", address, "--name", "server-2"); err != nil {
		return j, err
	}
	at, err := first.Admin.Cluster(ctx)
	if err != nil {
		return j, err
	}
	goal, _ := appliedBy(at)
	n, err := process.Program{Binary: s.program, Data: data}.Begin()
	if err != nil {
		return j, err
	}
	defer n.Kill()
	w.setPhase("during")
	err = await(ctx, n, "the second node's state", func() (bool, error) {
		at, err := first.Admin.Cluster(ctx)
		if err != nil {
			return false, err
		}
		_, applied := appliedBy(at)
		return applied >= goal, nil
	})
	if err != nil {
		return j, err
	}
	j.applied = time.Since(n.Began)
	w.setPhase("")
	if j.state, err = rig.Size(filepath.Join(data, "state.db")); err != nil {
		return j, err
	}
	err = await(ctx, n, "the second node's segments", func() (bool, error) {
		want, err := fs.Glob(os.DirFS(s.data()), "audit/*/*/*.seg")
		j.segments = 0
		for _, name := range want {
			i, err := os.Stat(filepath.Join(data, name))
			if err != nil {
				return false, nil
			}
			j.segments += i.Size()
		}
		return true, err
	})
	j.whole = time.Since(n.Began)
	return j, err
}

// appliedBy returns the applied indexes of the leader and of the other node.
func appliedBy(c *api.Cluster) (leader, other int64) {
	for _, m := range c.Members {
		switch {
		case m.AppliedIndex == nil:
		case m.Node == c.Leader:
			leader = *m.AppliedIndex
		default:
			other = *m.AppliedIndex
		}
	}
	return leader, other
}

func (s *scaleRun) tellJoin(j joinResult, w *steadyWriters, bytes int64, write, read float64) error {
	before, during := w.took["before"], w.took["during"]
	if len(before) == 0 || len(during) == 0 {
		return errors.New("nothing was written meanwhile")
	}
	rate := func(n int64, s float64) float64 { return float64(n) / 1e6 / s }
	t := figure.Table{Title: "A new node catches up", Head: []string{"what", "bytes", "s", "MB/s"},
		Note: `Both nodes are on one disk, which must both read and write the state, so the
node is compared with a file of the same size that is written, synced and read again, uncached. The
node gets the state, with the templates from which it builds its gallery. The times exclude
pictures; this data set has none.`}
	row := func(what string, n int64, sec float64) {
		t.Add(what, gigabytes(n), fmt.Sprintf("%.1f", sec), fmt.Sprintf("%.0f", rate(n, sec)))
	}
	row("a file written and synced", bytes, write)
	row("… read", bytes, read)
	row("… both", bytes, write+read)
	row("the new node, until it has applied what the first had", j.state, j.applied.Seconds())
	row("… and has the sealed segments of the audit logs", j.state+j.segments, j.whole.Seconds())
	s.Table(t)
	share := (write + read) / j.applied.Seconds() * float64(j.state) / float64(bytes)
	s.Measure(s.sized("catchup_share_of_disk"), share)
	s.Measure(s.sized("catchup_p99_ratio"), figure.Percentile(during, 99)/figure.Percentile(before, 99))
	s.Measure(s.sized("catchup_s"), j.applied.Seconds())
	s.Measure(s.sized("catchup_mb_per_s"), rate(j.state, j.applied.Seconds()))
	s.Measure(s.sized("catchup_segments_s"), j.whole.Seconds())
	s.Measure(s.sized("disk_write_mb_per_s"), rate(bytes, write))
	s.Measure(s.sized("disk_read_mb_per_s"), rate(bytes, read))
	s.Measure(s.sized("catchup_p99_before_ms"), figure.Percentile(before, 99))
	s.Measure(s.sized("catchup_p99_during_ms"), figure.Percentile(during, 99))
	return nil
}

// steadyWriters write at a fixed rate, and record their latencies by phase.
type steadyWriters struct {
	cancel context.CancelFunc
	over   sync.WaitGroup

	mu   sync.Mutex
	what string
	took map[string][]float64 // ms
	err  error
}

// writeSteadily creates sessions at a node until it is stopped, each client at a fixed interval. A late
// client does not start the next one at once; its wait is included in its latency.
func writeSteadily(ctx context.Context, n *rig.Node) (_ *steadyWriters, err error) {
	clients := make([]*client.Client, joinWriters)
	for i := range clients {
		if clients[i], err = n.Client(n.Who.Key); err != nil {
			return nil, err
		}
	}
	ctx, cancel := context.WithCancel(ctx)
	w := &steadyWriters{cancel: cancel, took: map[string][]float64{}}
	for i, c := range clients {
		w.over.Go(func() {
			time.Sleep(joinPause / joinWriters * time.Duration(i))
			beat := time.NewTicker(joinPause)
			defer beat.Stop()
			for ctx.Err() == nil {
				begin := time.Now()
				_, err := c.CreateSession(ctx, "", rig.SessionRequest())
				if ctx.Err() == nil {
					w.add(time.Since(begin), err)
				}
				select {
				case <-ctx.Done():
				case <-beat.C:
				}
			}
		})
	}
	return w, nil
}

func (w *steadyWriters) add(took time.Duration, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.took[w.what] = append(w.took[w.what], rig.Milliseconds(took))
	if err != nil && w.err == nil {
		w.err = fmt.Errorf("a session could not be created: %w", err)
	}
}

// setPhase names the current phase. "" is not measured.
func (w *steadyWriters) setPhase(what string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.what = what
}

// phase runs a phase for d.
func (w *steadyWriters) phase(ctx context.Context, what string, d time.Duration) error {
	w.setPhase(what)
	defer w.setPhase("")
	process.Sleep(ctx, d)
	return ctx.Err()
}

// stop stops the writers. It returns an error if a write failed.
func (w *steadyWriters) stop() error {
	w.cancel()
	w.over.Wait()
	return w.err
}
