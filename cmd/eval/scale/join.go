package scale

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/machine"
	"gatehouse/cmd/eval/node"
)

func (s *measurement) joinFigures() []figure.Figure {
	return []figure.Figure{
		s.within("catchup_share_of_disk", "ratio", 2, ">=", 0.5), figure.Goal(s.sized("catchup_p99_ratio"), "ratio", 2, "<=", 2),
		figure.Info(s.sized("catchup_p99_copy_ratio"), "ratio", 2),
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
	// settled: after a start it reads its state once, some of it twice, at 100 MiB a second.
	joinBefore  = time.Minute
	joinSettle  = 20 * time.Second
	joinInspect = 80 << 20
	joinLook    = 100 * time.Millisecond
)

// join joins an empty node to the first one.
func (s *measurement) join(ctx context.Context) (err error) {
	data := filepath.Join(s.dir, "server-2")
	if err := errors.Join(os.RemoveAll(data), os.RemoveAll(data+".seal")); err != nil {
		return err
	}
	bytes, err := machine.Size(filepath.Join(s.data(), "state.db"))
	if err != nil {
		return err
	}
	fmt.Fprintf(s.Progress, "the disk: %s are written, synced and read\n", gigabytes(bytes))
	write, read, err := machine.DiskSpeed(ctx, s.dir, bytes)
	if err != nil {
		return err
	}
	ports, err := node.FreeAddresses(2)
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
	defer func() { err = errors.Join(err, first.kill()) }()
	if _, err := first.ready(ctx); err != nil {
		return err
	}
	if err := s.removeOthers(ctx, first); err != nil { // with --keep it may have other members
		return err
	}
	w, err := s.writeSteadily(ctx, first)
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
	fmt.Fprintln(s.Progress, "the state is copied by nobody's program, as fast as the second node got it")
	w.setPhase("copy")
	if err := s.copyFile(ctx, filepath.Join(s.data(), "state.db"), float64(j.state)/j.applied.Seconds(), joinBefore); err != nil {
		return err
	}
	if err := w.stop(); err != nil {
		return err
	}
	return errors.Join(s.removeOthers(ctx, first), s.tellJoin(j, w, bytes, write, read))
}

// removeOthers removes all other members.
func (s *measurement) removeOthers(ctx context.Context, first *fullNode) error {
	c, err := client.New(client.Config{Server: first.Server, CA: first.CA, Key: s.made.Admin})
	if err != nil {
		return err
	}
	all, err := c.Cluster(ctx)
	if err != nil {
		return err
	}
	for _, m := range all.Members {
		if m.Node == all.Leader {
			continue
		}
		if _, err := c.RemoveMember(ctx, m.Node); err != nil {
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

// catchUp invites the second node, starts it, and waits until it has applied
// what the first one had when it began, and then until it is ready.
func (s *measurement) catchUp(ctx context.Context, first *fullNode, w *steadyWriters, data, address string) (j joinResult, err error) {
	c, err := client.New(client.Config{Server: first.Server, CA: first.CA, Key: s.made.Admin})
	if err != nil {
		return j, err
	}
	invited, err := c.Invite(ctx, api.InvitationRequest{})
	if err != nil {
		return j, err
	}
	if b, err := exec.CommandContext(ctx, s.program, "cluster", "join", invited.Token, "--data", data, "--peer", address,
		"--name", "server-2", "--json").CombinedOutput(); err != nil {
		return j, fmt.Errorf("the second node did not join: %w: %s", err, b)
	}
	at, err := c.Cluster(ctx)
	if err != nil {
		return j, err
	}
	has, _ := appliedBy(at)
	n, err := s.start(ctx, data)
	if err != nil {
		return j, err
	}
	defer func() { err = errors.Join(err, n.kill()) }()
	w.setPhase("during")
	for of := int64(0); of < has; {
		select {
		case <-n.ended:
			return j, fmt.Errorf("the second node ended: %w: %s", n.how, n.LogTail())
		case <-ctx.Done():
			return j, ctx.Err()
		case <-time.After(joinLook):
		}
		if time.Since(n.Began) > longest {
			return j, fmt.Errorf("the second node has not caught up after %v: %s", longest, n.LogTail())
		}
		if at, err = c.Cluster(ctx); err != nil {
			return j, err
		}
		_, of = appliedBy(at)
	}
	j.applied = time.Since(n.Began)
	w.setPhase("")
	fmt.Fprintf(s.Progress, "the second node has caught up after %.0f s\n", j.applied.Seconds())
	if j.state, err = machine.Size(filepath.Join(data, "state.db")); err != nil {
		return j, err
	}
	return j, s.waitForSegments(ctx, n, &j)
}

// waitForSegments waits until the second node has the first one's segments.
func (s *measurement) waitForSegments(ctx context.Context, n *fullNode, j *joinResult) error {
	for {
		want, err := filepath.Glob(filepath.Join(s.data(), "audit", "*", "*", "*.seg"))
		if err != nil {
			return err
		}
		missing := 0
		j.segments = 0
		for _, path := range want {
			i, err := os.Stat(filepath.Join(n.Data, strings.TrimPrefix(path, s.data())))
			if err != nil {
				missing++
				continue
			}
			j.segments += i.Size()
		}
		j.whole = time.Since(n.Began)
		if missing == 0 {
			return nil
		}
		select {
		case <-n.ended:
			return fmt.Errorf("the second node ended: %w: %s", n.how, n.LogTail())
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(joinLook):
		}
		if j.whole > longest {
			return fmt.Errorf("the second node lacks %d of %d segments after %v: %s", missing, len(want), longest, n.LogTail())
		}
	}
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

func (s *measurement) tellJoin(j joinResult, w *steadyWriters, bytes int64, write, read float64) error {
	before, during, beside := w.times("before"), w.times("during"), w.times("copy")
	if len(before) == 0 || len(during) == 0 || len(beside) == 0 {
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
	u := figure.Table{TerminalOnly: true,
		Title: fmt.Sprintf("Sessions created at the first node by %d clients, %.0f a second", joinWriters,
			float64(joinWriters)/joinPause.Seconds()),
		Head: []string{"when", "requests", "p50 ms", "p99 ms", "longest"}}
	for _, v := range []struct {
		when string
		all  []float64
	}{{"before", before}, {"while the new node catches up", during}, {"beside a plain copy of as many bytes a second", beside}} {
		u.Add(v.when, fmt.Sprint(len(v.all)), fmt.Sprintf("%.1f", figure.Percentile(v.all, 50)),
			fmt.Sprintf("%.1f", figure.Percentile(v.all, 99)), fmt.Sprintf("%.1f", figure.Percentile(v.all, 100)))
	}
	s.Table(u)
	share := (write + read) / j.applied.Seconds() * float64(j.state) / float64(bytes)
	s.Measure(s.sized("catchup_share_of_disk"), share)
	s.Measure(s.sized("catchup_p99_ratio"), figure.Percentile(during, 99)/figure.Percentile(before, 99))
	s.Measure(s.sized("catchup_p99_copy_ratio"), figure.Percentile(beside, 99)/figure.Percentile(before, 99))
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
func (s *measurement) writeSteadily(ctx context.Context, n *fullNode) (*steadyWriters, error) {
	n.Who.Key = s.made.Branch
	clients, err := n.Callers(joinWriters)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	w := &steadyWriters{cancel: cancel, took: map[string][]float64{}}
	r := api.SessionRequest{Kind: "identity", Consent: api.Consent{TextVersion: "2026-03", GivenAt: time.Now().UTC(), Channel: "branch"}}
	for i, c := range clients {
		w.over.Go(func() {
			time.Sleep(joinPause / joinWriters * time.Duration(i))
			beat := time.NewTicker(joinPause)
			defer beat.Stop()
			for ctx.Err() == nil {
				begin := time.Now()
				_, err := c.CreateSession(ctx, "", r)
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
	w.took[w.what] = append(w.took[w.what], machine.Milliseconds(took))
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
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(d):
		return nil
	}
}

func (w *steadyWriters) times(what string) []float64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.took[what]
}

// stop stops the writers. It returns an error if a write failed.
func (w *steadyWriters) stop() error {
	w.cancel()
	w.over.Wait()
	return w.err
}
