package replica_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/cluster/replica"
	"gatehouse/store/blob"
	"gatehouse/store/testwait"
)

// quick shortens the passes, for tests that wait for several.
func quick(t replica.Limits) {
	*t.Pass, *t.Gap, *t.Shun = 50*time.Millisecond, 5*time.Millisecond, 20*time.Millisecond
}

// afterPasses returns once the node has begun and completed two more passes.
func (m *node) afterPasses(t *testing.T) {
	t.Helper()
	for range 3 {
		last := m.Stats().LastPass
		testwait.For(t, "another pass", func() bool { return m.Stats().LastPass.After(last) })
	}
}

func hasAll(m *node, names []string) bool {
	return !slices.ContainsFunc(names, func(name string) bool { return !m.whole(name) })
}

// A node misses an outage's worth of blobs; another has lost its disk.
func TestHealing(t *testing.T) {
	t.Parallel()
	c := build(t, 3, nil)
	a, b, third := c.nodes[0], c.nodes[1], c.nodes[2]
	address := b.server.Listener.Addr().String()
	b.server.CloseClientConnections()
	b.server.Close()
	var names []string
	for i := range 15 {
		ref, err := a.put(random(1000 * (i + 1)))
		if err != nil {
			t.Fatal(err)
		}
		names = append(names, ref.Name)
	}
	c.name(names...)
	if b.whole(names[0]) || !hasAll(third, names) {
		t.Fatal("the outage is none")
	}
	b.serve(t, address)
	b.run(t) // the first pass is at once
	testwait.For(t, "B has all", func() bool { s := b.Stats(); return s.Missing == 0 && !s.LastPass.IsZero() && hasAll(b, names) })
	if a.gets.Load() == 0 || third.gets.Load() == 0 {
		t.Error("one node gives all")
	}
	s := b.Stats()
	assert.EqualValues(t, 15, s.Healed, "Healed")
	assert.Zero(t, s.Lost, "Lost")

	for _, name := range names {
		if err := a.blobs.Remove(name); err != nil {
			t.Fatal(err)
		}
	}
	a.run(t)
	testwait.For(t, "A has all", func() bool { return hasAll(a, names) })
	testwait.For(t, "the pass ends", func() bool { s := a.Stats(); return s.Missing == 0 && !s.LastPass.IsZero() })

	// The next pass is a minute away, but for Wake.
	late := keep(t, random(5000), third)
	c.name(late)
	woken := b.Stats().LastPass
	b.Wake()
	testwait.For(t, "B has what it was woken for", func() bool { return b.whole(late) })
	if a.whole(late) {
		t.Error("A has it unasked")
	}

	// Waking it for a named blob needs no full pass.
	testwait.For(t, "the pass ends", func() bool { s := b.Stats(); return s.Missing == 0 && s.LastPass != woken })
	before := b.Stats().LastPass
	var several []string
	for range 5 {
		several = append(several, keep(t, random(100), third))
	}
	b.Wake(append(several, several[0], names[0], strings.Repeat("0", 64), "no name")...)
	testwait.For(t, "B has those", func() bool { return hasAll(b, several) })
	testwait.For(t, "one of them nobody has", func() bool { return b.Stats().Missing == 1 })
	if after := b.Stats().LastPass; after != before {
		t.Errorf("it looked through all at %v", after)
	}
	if repaired, lost, _ := b.told(); len(repaired)+len(lost) != 0 {
		t.Errorf("told: %v, %v", repaired, lost)
	}
}

// The blobs with one copy arrive before any with two, and the job reports its progress.
func TestFewestCopiesFirst(t *testing.T) {
	t.Parallel()
	w := &worker{}
	c := buildWith(t, 3, nil, w.runsCopies)
	a := c.nodes[0]
	b, third := c.nodes[1], c.nodes[2]
	var single, double []string
	for range 8 {
		double = append(double, keep(t, random(100), b, third))
		single = append(single, keep(t, random(100), third))
	}
	c.name(slices.Concat(double, single)...)
	w.before = func(context.Context) error {
		assert.False(t, slices.ContainsFunc(double, a.whole) && !hasAll(a, single), "a blob with two copies came before one with a single copy")
		return nil
	}

	_, err := replica.Pass(a.Replica, t.Context())
	require.NoError(t, err)
	assert.True(t, hasAll(a, c.names()), "A has all")
	assert.EqualValues(t, 16, w.done.Load(), "the job's progress")
	assert.Zero(t, a.Stats().Missing, "Missing")
	assert.True(t, a.Stats().Counted, "Counted")
	a.Wake()
	assert.False(t, a.Stats().Counted, "Counted after the state has changed")
}

// A copy that gets no turn holds up neither a reader of its blob nor a new blob.
func TestCopyMakesNobodyWait(t *testing.T) {
	t.Parallel()
	var waiting atomic.Bool
	w := &worker{before: func(ctx context.Context) error {
		waiting.Store(true)
		<-ctx.Done()
		return ctx.Err()
	}}
	c := buildWith(t, 2, nil, w.runsCopies)
	a, b := c.nodes[0], c.nodes[1]
	old := keep(t, random(5000), b)
	c.name(old)
	a.run(t)
	testwait.For(t, "the copy to wait for its turn", waiting.Load)

	fresh := keep(t, random(5000), b)
	a.Wake(fresh)
	testwait.For(t, "the new blob", func() bool { return a.whole(fresh) })
	require.False(t, a.whole(old), "the copy went on without a turn")
	_, err := a.read(old)
	require.NoError(t, err)
	assert.EqualValues(t, 2, b.gets.Load(), "transfers")
}

// After a restore, a node that is down does not keep the others from the backup.
func TestCopyFromTheBackupWhileANodeIsDown(t *testing.T) {
	t.Parallel()
	var stored []byte
	c := buildWith(t, 2, nil, func(c *replica.Config) {
		c.Backup = func(_ context.Context, _ string, take func(io.Reader, int64) error) error {
			return take(bytes.NewReader(stored), int64(len(stored)))
		}
	})
	a, b := c.nodes[0], c.nodes[1]
	name := keep(t, random(100), b)
	c.name(name)
	stored, err := os.ReadFile(b.file(name))
	require.NoError(t, err)
	b.server.Close()

	_, err = replica.Pass(a.Replica, t.Context())
	require.NoError(t, err)
	assert.True(t, a.whole(name), "A has the blob")
}

func TestCountLastCopies(t *testing.T) {
	t.Parallel()
	c := build(t, 3, nil)
	a := c.nodes[0]
	b, third := c.nodes[1], c.nodes[2]
	for _, on := range [][]*node{{a}, {b}, {b}, {a, b}, {b, third}, {a, b, third}} {
		c.name(keep(t, random(100), on...))
	}
	c.name(strings.Repeat("1", 64))
	want := func(node string, count int, why string) {
		t.Helper()
		got, err := a.CountLastCopies(t.Context(), node)
		require.NoError(t, err)
		assert.Equal(t, count, got, why)
	}

	want("", 1, "of the node that counts")
	want("B", 2, "of another node")
	want("C", 0, "of a node whose blobs have other copies")
	third.server.CloseClientConnections()
	third.server.Close()
	want("B", 3, "a copy on a node that is down does not count")
	want("C", 1, "a node that is down may have what nobody else has")
}

func TestLost(t *testing.T) {
	t.Parallel()
	c := build(t, 3, quick)
	a, b, third := c.nodes[0], c.nodes[1], c.nodes[2]
	gone := keep(t, random(100), third)
	if err := os.Rename(third.file(gone), filepath.Join(third.dir, "aside")); err != nil {
		t.Fatal(err)
	}
	rotten := keep(t, random(100), b, third) // has a damaged copy
	b.damage(t, rotten, flip(-1))
	third.damage(t, rotten, flip(20))
	erased := strings.Repeat("1", 64) // briefly referenced by a slightly stale state
	c.name(erased)

	// While a node is unreachable, no blob is reported as lost.
	address := b.server.Listener.Addr().String()
	b.server.CloseClientConnections()
	b.server.Close()
	a.run(t)
	testwait.For(t, "a pass", func() bool { return a.Stats().Missing == 1 })
	c.mu.Lock()
	c.named = []string{gone, rotten}
	c.mu.Unlock()
	a.afterPasses(t)
	if _, lost, _ := a.told(); len(lost) != 0 || a.Stats().Lost != 0 {
		t.Fatalf("lost with a node down: %v", lost)
	}

	b.serve(t, address)
	want := []string{gone, rotten}
	slices.Sort(want)
	testwait.For(t, "Lost is told", func() bool {
		_, lost, _ := a.told()
		slices.Sort(lost)
		return slices.Equal(lost, want)
	})
	s := a.Stats()
	assert.Equal(t, 2, s.Lost, "Lost")
	assert.Equal(t, 2, s.Missing, "Missing")

	// One reappears, and no loss is reported twice.
	if err := os.Rename(filepath.Join(third.dir, "aside"), third.file(gone)); err != nil {
		t.Fatal(err)
	}
	testwait.For(t, "Repaired is told", func() bool { r, _, _ := a.told(); return slices.Equal(r, []string{gone}) })
	if !a.whole(gone) {
		t.Error("repaired, and not whole")
	}
	a.afterPasses(t)
	if _, lost, _ := a.told(); len(lost) != 2 || a.Stats().Lost != 1 {
		t.Errorf("told %v, %+v", lost, a.Stats())
	}
	c.mu.Lock()
	c.named = nil // erased
	c.mu.Unlock()
	testwait.For(t, "what is not named is not lost", func() bool { s := a.Stats(); return s.Lost == 0 && s.Missing == 0 })
}

// A blob that the state still references briefly after the peers deleted it is not reported as lost.
func TestErasedIsNotLost(t *testing.T) {
	t.Parallel()
	const pass = 5 * time.Second // a busy machine has held the test up for one
	c := build(t, 2, func(t replica.Limits) { quick(t); *t.Pass = pass })
	a := c.nodes[0]
	c.name(strings.Repeat("1", 64))
	a.run(t)
	testwait.For(t, "a pass", func() bool { return !a.Stats().LastPass.IsZero() })
	for range 5 { // however often it is woken
		a.Wake()
		time.Sleep(20 * time.Millisecond)
	}
	c.mu.Lock()
	c.named = nil
	c.mu.Unlock()
	before := a.Stats().LastPass
	testwait.For(t, "a pass when it was", func() bool { s := a.Stats(); return s.Missing == 0 && s.LastPass.Sub(before) > 500*time.Millisecond })
	_, lost, _ := a.told()
	assert.Empty(t, lost, "lost")
	assert.Zero(t, a.Stats().Missing, "Stats.Missing")
}

// Healing proceeds when unavailable blobs come first.
func TestHealingBehindTheHopeless(t *testing.T) {
	t.Parallel()
	c := build(t, 2, nil)
	a, b := c.nodes[0], c.nodes[1]
	for i := range 10 {
		c.name(strings.Repeat(string(rune('0'+i)), 64))
	}
	var names []string
	for range 7 {
		names = append(names, keep(t, random(100), b))
	}
	c.name(names...)
	a.run(t)
	testwait.For(t, "A has all that B has", func() bool { return hasAll(a, names) })
	testwait.For(t, "the pass ends", func() bool { return !a.Stats().LastPass.IsZero() })
	s := a.Stats()
	assert.Equal(t, 10, s.Missing, "Missing")
	assert.EqualValues(t, 7, s.Healed, "Healed")
}

// A hung node does not block healing.
func TestHealingAroundAHangingNode(t *testing.T) {
	t.Parallel()
	for what, hang := range map[string]func(m *node, h http.Handler) http.HandlerFunc{
		"always": func(m *node, _ http.Handler) http.HandlerFunc {
			return func(http.ResponseWriter, *http.Request) { <-m.end }
		},
		"when asked for a blob": func(m *node, h http.Handler) http.HandlerFunc {
			return func(w http.ResponseWriter, q *http.Request) {
				if q.Method == http.MethodGet {
					<-m.end
				}
				h.ServeHTTP(w, q)
			}
		},
	} {
		t.Run(what, func(t *testing.T) {
			t.Parallel()
			c := build(t, 3, func(t replica.Limits) { *t.Ask, *t.Idle = time.Second, time.Second })
			a, b, third := c.nodes[0], c.nodes[1], c.nodes[2]
			for range 40 {
				c.name(keep(t, random(100), b, third))
			}
			var hung atomic.Int32
			hangs := hang(b, b.Handler())
			b.instead(func(w http.ResponseWriter, q *http.Request) {
				hung.Add(1)
				hangs(w, q)
			})
			a.run(t)
			testwait.For(t, "A has all", func() bool { return hasAll(a, c.names()) })
			if n := hung.Load(); n > 20 { // not each pull has to find out
				t.Errorf("B was asked %d times", n)
			}
		})
	}
}

func TestHealingOntoAFullDisk(t *testing.T) {
	t.Parallel()
	c := build(t, 2, quick)
	a, b := c.nodes[0], c.nodes[1]
	for range 5 {
		c.name(keep(t, random(100), b))
	}
	a.free.Store(1 << 20)
	a.run(t)
	testwait.For(t, "it tries", func() bool { return b.gets.Load() > 2 })
	s := a.Stats()
	assert.Equal(t, 5, s.Missing, "Missing")
	assert.Zero(t, s.Healed, "Healed")
	a.free.Store(plenty)
	testwait.For(t, "A has all", func() bool { return hasAll(a, c.names()) })
	_, lost, stopped := a.told()
	assert.Zero(t, len(lost)+len(stopped), "length of lost + length of stopped")
}

func TestHealingOntoABrokenDisk(t *testing.T) {
	t.Parallel()
	c := build(t, 2, quick)
	a, b := c.nodes[0], c.nodes[1]
	c.name(keep(t, random(100), b))
	if err := os.Remove(filepath.Join(a.dir, "blobs", "tmp")); err != nil {
		t.Fatal(err)
	}
	a.run(t)
	testwait.For(t, "Stop is told", func() bool { _, _, s := a.told(); return len(s) == 1 && errors.Is(s[0], blob.ErrSync) })
	if n := b.gets.Load(); n != 1 {
		t.Errorf("after the disk failed it goes on: %d transfers", n)
	}
}
