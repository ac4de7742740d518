package upgrade_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"gatehouse/installer"
	"gatehouse/installer/upgrade"
)

const (
	old   = "1.0.0"
	newer = "1.1.0"
)

var commands = map[string]int{old: 3, newer: 4}

// cluster is a fake cluster with releases in real folders. Its methods are the operations of one server's
// upgrade.
type cluster struct {
	*testing.T
	mu     sync.Mutex
	nodes  []*node
	active int
	denied bool
	broken string // a release with which no node starts
}

type node struct {
	*cluster
	upgrade.Member
	disk installer.Layout
	dies func() // if set, called after a given number of calls
	said []string
}

func newCluster(t *testing.T, names ...string) *cluster {
	t.Helper()
	return clusterOn(t, servers(t, len(names)), names...)
}

// servers returns servers that have both releases.
func servers(t *testing.T, n int) (all []installer.Layout) {
	t.Helper()
	for range n {
		l := installer.Layout{Root: t.TempDir()}
		for _, v := range []string{old, newer} {
			if err := l.InstallRelease(v, strings.NewReader(v)); err != nil {
				t.Fatal(err)
			}
		}
		all = append(all, l)
	}
	return all
}

// clusterOn returns a cluster on these servers, all running the old release.
func clusterOn(t *testing.T, disks []installer.Layout, names ...string) *cluster {
	t.Helper()
	c := &cluster{T: t, active: 3}
	for i, name := range names {
		if err := disks[i].SwitchRelease(old); err != nil {
			t.Fatal(err)
		}
		if err := os.Remove(disks[i].Home() + "/previous"); err != nil && !errors.Is(err, os.ErrNotExist) {
			t.Fatal(err)
		}
		c.nodes = append(c.nodes, &node{cluster: c, disk: disks[i], Member: upgrade.Member{Name: name, Release: old, Up: true, Votes: true, Leads: i == 0}})
	}
	return c
}

func (n *node) server() *upgrade.Server {
	version := func(binary string) string {
		if strings.Contains(binary, newer) {
			return newer
		}
		return old
	}
	return &upgrade.Server{Layout: n.disk, Nodes: n, Restart: n.restart,
		MaxVersion: func(_ context.Context, binary string) (int, error) { return commands[version(binary)], nil },
		Test:       func(context.Context, string) error { return nil },
		Prepare:    func(context.Context, string) error { return nil },
		Progress:   func(context.Context) map[string]int64 { return nil },
		Logf: func(format string, args ...any) {
			n.mu.Lock()
			defer n.mu.Unlock()
			n.said = append(n.said, fmt.Sprintf(format, args...))
		}}
}

// asked starts every call. A killed command does nothing more.
func (n *node) asked(ctx context.Context) error {
	if n.dies != nil {
		n.dies()
	}
	return ctx.Err()
}

func (n *node) Status(ctx context.Context) (*upgrade.ClusterStatus, error) {
	if err := n.asked(ctx); err != nil {
		return nil, err
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.denied {
		return nil, upgrade.ErrDenied
	}
	if !slices.ContainsFunc(n.nodes, func(o *node) bool { return o.Up }) {
		return nil, errors.New("connection refused")
	}
	return n.standing(), nil
}

func (n *node) standing() *upgrade.ClusterStatus {
	s := &upgrade.ClusterStatus{Active: n.active, Self: n.Member}
	up := 0
	for _, o := range n.nodes {
		if o.Up {
			up++
		}
		if o != n {
			s.Others = append(s.Others, o.Member)
		}
	}
	s.Quorum = up > len(n.nodes)/2
	for _, o := range s.Others {
		if o.Release != n.Release && n.Release == old {
			s.Self.Trouble = []string{n.Name + " runs an earlier release than " + o.Name}
		}
	}
	return s
}

func (n *node) Drain(ctx context.Context, on bool) (*upgrade.ClusterStatus, error) {
	if err := n.asked(ctx); err != nil {
		return nil, err
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.Draining = on
	return n.standing(), nil
}

func (n *node) HandOver(ctx context.Context) error {
	if err := n.asked(ctx); err != nil {
		return err
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.Leads = false
	n.nodes[(slices.Index(n.nodes, n)+1)%len(n.nodes)].Leads = true
	return nil
}

func (n *node) Ready(ctx context.Context) error { return n.asked(ctx) }

func (n *node) restart(ctx context.Context) error {
	if err := n.asked(ctx); err != nil {
		return err
	}
	n.mu.Lock()
	for _, o := range n.nodes {
		if !o.Inference && o != n && !o.Up {
			n.Errorf("%s and %s are away at one time", n.Name, o.Name)
		}
	}
	if n.Leads && len(n.nodes) > 1 {
		n.Errorf("%s was restarted while it led", n.Name)
	}
	n.Up = false
	n.mu.Unlock()
	time.Sleep(3 * time.Second)
	n.mu.Lock()
	defer n.mu.Unlock()
	runs, err := n.disk.Current()
	if err != nil {
		n.Error(err)
	}
	if n.Release = runs; runs != n.broken && commands[runs] >= n.active {
		n.Up = true
	}
	return nil
}

// runs checks that all nodes run a release, and work.
func (c *cluster) runs(release string) {
	c.Helper()
	for _, n := range c.nodes {
		if now, err := n.disk.Current(); err != nil || now != release || n.Release != release || !n.Up || n.Draining {
			c.Errorf("%s: current %s, %+v, %v", n.Name, now, n.Member, err)
		}
	}
}

func is(t *testing.T, err, want error, words ...string) {
	t.Helper()
	if !errors.Is(err, want) {
		t.Errorf("%v, want %v", err, want)
	}
	for _, w := range words {
		if err == nil || !strings.Contains(err.Error(), w) {
			t.Errorf("%v lacks %q", err, w)
		}
	}
}

func TestOneAfterTheOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, "one", "two", "three")
		one, two, three := c.nodes[0].server(), c.nodes[1].server(), c.nodes[2].server()
		is(t, one.Apply(t.Context()), upgrade.ErrNotNow, "this node leads", "upgrade two first")
		for _, s := range []*upgrade.Server{two, three, one, one} {
			is(t, s.Apply(t.Context()), nil)
		}
		c.runs(newer)
		for _, s := range []*upgrade.Server{one, two, three, one} {
			is(t, s.RollBackToPrevious(t.Context()), nil)
		}
		c.runs(old)
	})
}

// A command that is killed after any call resumes when it is rerun on the same server, also after an attempt
// on another server was refused.
func TestTheCommandDies(t *testing.T) {
	disks := servers(t, 3)
	for back := range 2 {
		finished := false
		for at := 1; !finished; at++ {
			synctest.Test(t, func(t *testing.T) {
				c := clusterOn(t, disks, "one", "two", "three")
				do := (*upgrade.Server).Apply
				if back == 1 {
					for _, i := range []int{1, 2, 0} {
						is(t, c.nodes[i].server().Apply(t.Context()), nil)
					}
					do = (*upgrade.Server).RollBackToPrevious
				}
				first := c.nodes[2]
				if first.Leads {
					first = c.nodes[1]
				}
				ctx, cancel := context.WithCancel(t.Context())
				calls := 0
				first.dies = func() {
					if calls++; calls == at {
						cancel()
					}
				}
				err := do(first.server(), ctx)
				finished = calls < at
				first.dies = nil
				cancel()
				if (err == nil) != finished {
					t.Errorf("dead at call %d: %v", at, err)
				}
				if first.Draining {
					for _, n := range c.nodes {
						if n != first {
							is(t, do(n.server(), t.Context()), upgrade.ErrNotNow)
						}
					}
				}
				for range 2 { // the leader goes last
					for _, n := range append([]*node{first}, c.nodes...) {
						if err := do(n.server(), t.Context()); err != nil && !errors.Is(err, upgrade.ErrNotNow) {
							t.Errorf("after a death at call %d: %s: %v", at, n.Name, err)
						}
					}
				}
				c.runs([]string{newer, old}[back])
			})
		}
	}
}

// The command is run as soon as it has ended on the server before, and asks a follower.
func TestRightAfterAnother(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, "one", "two", "three")
		two := c.nodes[1]
		two.Draining = true
		time.AfterFunc(50*time.Millisecond, func() {
			c.mu.Lock()
			defer c.mu.Unlock()
			two.Draining = false
		})
		is(t, c.nodes[2].server().Apply(t.Context()), nil)
	})
}

func TestTwoAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, "one", "two", "three")
		errs := make([]error, 2)
		var all sync.WaitGroup
		for i := range errs {
			all.Go(func() { errs[i] = c.nodes[i+1].server().Apply(t.Context()) })
		}
		all.Wait()
		assert.NotEqual(t, errs[1] == nil, errs[0] == nil, "whether errs[0] succeeds: %v, %v", errs[0], errs[1])
		is(t, errors.Join(errs...), upgrade.ErrNotNow, "is being upgraded")
	})
}

func TestAReleaseThatDoesNotStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, "one", "two", "three")
		c.broken = newer
		is(t, c.nodes[1].server().Apply(t.Context()), upgrade.ErrUnhealthy, "has not started")
		c.runs(old)
	})
}

func TestASlowStartIsAwaitedWhileItHasProgress(t *testing.T) {
	const needs = time.Hour
	for name, c := range map[string]struct {
		loaded func(since time.Duration) time.Duration
		want   error
	}{
		"steady":       {func(d time.Duration) time.Duration { return d }, nil},
		"stalled":      {func(d time.Duration) time.Duration { return min(d, needs/2) }, upgrade.ErrUnhealthy},
		"always again": {func(d time.Duration) time.Duration { return d % (needs / 2) }, upgrade.ErrUnhealthy},
	} {
		for _, inRestart := range []bool{true, false} {
			t.Run(fmt.Sprint(name, " ", inRestart), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					all, began := newCluster(t, "one"), time.Now()
					n := &slowNode{all.nodes[0], func() bool { return c.loaded(time.Since(began)) >= needs }}
					s := n.server()
					s.Nodes = n
					s.Progress = func(context.Context) map[string]int64 {
						return map[string]int64{"faces": int64(c.loaded(time.Since(began)))}
					}
					if inRestart {
						s.Restart = n.restartUntilReady
					}

					if c.want == nil {
						is(t, s.Apply(t.Context()), nil)
						all.runs(newer)
						return
					}
					is(t, s.Apply(t.Context()), c.want, "no progress")
					all.runs(old)
					assert.Greater(t, time.Since(began), needs/2, "the time until the rollback")
				})
			})
		}
	}
}

// slowNode is a node whose newer release is ready only once it has loaded.
type slowNode struct {
	*node
	isLoaded func() bool
}

func (n *slowNode) Ready(context.Context) error {
	if n.Release == newer && !n.isLoaded() {
		return errors.New("loading")
	}
	return nil
}

func (n *slowNode) restartUntilReady(ctx context.Context) error {
	err := n.restart(ctx)
	for ; err == nil && n.Ready(ctx) != nil; err = ctx.Err() {
		time.Sleep(time.Second)
	}
	return err
}

// On a single server, no node responds while its release fails to start.
func TestAServerAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, "one")
		one, s := c.nodes[0], c.nodes[0].server()
		c.broken = newer
		is(t, s.Apply(t.Context()), upgrade.ErrUnhealthy)
		c.runs(old)

		c.broken, one.Trouble = "", []string{"the clock differs by 3s"}
		s.Restart = func(ctx context.Context) error {
			one.Trouble = []string{"the clock differs by 3.1s"}
			return one.restart(ctx)
		}
		is(t, s.Apply(t.Context()), nil)

		c.active, c.denied = 4, true
		is(t, s.RollBackToPrevious(t.Context()), upgrade.ErrDenied)
		c.runs(newer)
		c.denied, one.Up = false, false
		is(t, s.RollBackToPrevious(t.Context()), upgrade.ErrUnhealthy)
		c.runs(newer)
	})
}

func TestWhatIsRefused(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*cluster)
		want   error
		says   string
	}{
		"another is away":       {func(c *cluster) { c.nodes[0].Up = false }, upgrade.ErrNotNow, "one does not answer"},
		"another is sealed":     {func(c *cluster) { c.nodes[0].Sealed = true }, upgrade.ErrNotNow, "gatehouse unseal"},
		"another is starting":   {func(c *cluster) { c.nodes[0].Starting = true }, upgrade.ErrNotNow, "catching up"},
		"another lacks much":    {func(c *cluster) { c.nodes[0].Missing = 1 }, upgrade.ErrNotNow, "catching up"},
		"another is maintained": {func(c *cluster) { c.nodes[0].Draining = true }, upgrade.ErrNotNow, "cluster drain one --undo"},
		"finalised since":       {func(c *cluster) { c.active = 5 }, upgrade.ErrFinalised, newer},
	} {
		synctest.Test(t, func(t *testing.T) {
			of := newCluster(t, "one", "two", "three")
			c.change(of)
			s := of.nodes[1].server()
			is(t, s.Apply(t.Context()), c.want, c.says)
			if now, err := s.Current(); err != nil || now != old || of.nodes[1].Draining {
				t.Errorf("%s: it left %s, %+v, %v", name, now, of.nodes[1].Member, err)
			}
		})
	}
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, "one", "two", "three")
		for _, i := range []int{1, 2, 0} {
			is(t, c.nodes[i].server().Apply(t.Context()), nil)
		}
		c.active = 4
		is(t, c.nodes[1].server().RollBackToPrevious(t.Context()), upgrade.ErrFinalised, old)
		c.runs(newer)
		s := c.nodes[0].server()
		s.Root = t.TempDir()
		is(t, s.Apply(t.Context()), upgrade.ErrNoRelease, "upgrade stage")
		is(t, s.RollBackToPrevious(t.Context()), upgrade.ErrNoRelease)
	})
}

// The power failed between the two links, so the running release is also linked as the previous one.
func TestHalfSwitched(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, "one", "two", "three")
		two := c.nodes[1]
		if err := os.Symlink("releases/"+old, two.disk.Home()+"/previous"); err != nil {
			t.Fatal(err)
		}
		is(t, two.server().RollBackToPrevious(t.Context()), nil)
		c.runs(old)
		is(t, two.server().Apply(t.Context()), nil)
		is(t, two.server().RollBackToPrevious(t.Context()), nil)
		c.runs(old)
	})
}

// A node that needs manual unsealing keeps its turn.
func TestASealedNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, "one", "two")
		two := c.nodes[1]
		s := two.server()
		restart := s.Restart
		s.Restart = func(ctx context.Context) error { defer func() { two.Sealed = true }(); return restart(ctx) }
		is(t, s.Apply(t.Context()), upgrade.ErrSealed, "this command again")
		two.Sealed = false
		is(t, s.Apply(t.Context()), nil)
	})
}

// A release that lacks something, such as its CUDA pack, is refused before the node is drained or restarted.
func TestReleaseThatCannotBePrepared(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, "one", "two", "three")
		n := c.nodes[1]
		lacking := n.server()
		lacking.Prepare = func(_ context.Context, version string) error { return fmt.Errorf("%s %w", version, upgrade.ErrUnfit) }
		untouched := func(want string) {
			t.Helper()
			if now, err := n.disk.Current(); now != want || err != nil || n.Release != want || n.Draining {
				t.Errorf("current %q, %v, node %+v; want %s", now, err, n.Member, want)
			}
		}
		is(t, lacking.Apply(t.Context()), upgrade.ErrUnfit, newer)
		untouched(old)
		is(t, n.server().Apply(t.Context()), nil)
		is(t, lacking.RollBackToPrevious(t.Context()), upgrade.ErrUnfit, old)
		untouched(newer)
	})
}

// An inference node that is down, drained and on the old release holds up neither an upgrade nor a rollback.
func TestInferenceNodeHoldsNothingUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, "one", "two", "three", "gpu")
		gpu := c.nodes[3]
		gpu.Votes, gpu.Up, gpu.Draining = false, false, true
		is(t, c.nodes[1].server().Apply(t.Context()), upgrade.ErrNotNow, "gpu")
		gpu.Inference = true
		for _, i := range []int{1, 2, 0} {
			is(t, c.nodes[i].server().Apply(t.Context()), nil)
		}
		is(t, c.nodes[0].server().RollBackToPrevious(t.Context()), nil)
		if got := []string{c.nodes[0].Release, c.nodes[1].Release, c.nodes[2].Release}; !slices.Equal(got, []string{old, newer, newer}) {
			t.Errorf("the releases are %v", got)
		}
	})
}
