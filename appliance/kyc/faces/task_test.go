package faces_test

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/engine/gallery"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// ended waits for a tenant's task.
func (k *testManager) ended(t *testing.T, tenant string) faces.TaskStatus {
	t.Helper()
	var task faces.TaskStatus
	testwait.For(t, "the task to end", func() bool {
		s, err := k.Stats(tenant)
		if err != nil {
			t.Fatal(err)
		}
		task = s.Task
		return !task.Busy
	})
	return task
}

// A rebuild yields the same galleries. Only one runs at a time, and searches continue.
func TestRebuild(t *testing.T) {
	testtier.Sequential(t)
	w := founded(t)
	w.many(home, 0, 2000)
	w.manyBlocked(home, 5000, 5010)
	k := w.loaded()
	before, _ := k.find(t, home, probe(5, 1), faces.Query{K: 50, FPIR: 0.9})
	// On a busy machine a rebuild can end before the next task is requested, which shows nothing.
	testwait.For(t, "a second task, and another tenant's, to be refused", func() bool {
		k.ended(t, home)
		k.ended(t, other)
		if err := k.Start(home, false); err != nil {
			t.Fatal(err)
		}
		return errors.Is(k.Start(home, true), faces.ErrBusy) && errors.Is(k.Start(other, false), faces.ErrBusy)
	})
	s, err := k.Stats(home)
	require.NoError(t, err)
	assert.Equal(t, "rebuild", s.Task.Name, "Task.Name")
	task := k.ended(t, home)
	assert.Empty(t, task.Error, "task.Error")
	assert.Equal(t, 2010, task.Done, "task.Done")
	assert.Equal(t, 2010, task.Of, "task.Of")
	k.whole(t, home, 2000, 10)
	if after, _ := k.find(t, home, probe(5, 1), faces.Query{K: 50, FPIR: 0.9}); !slices.Equal(before, after) {
		t.Errorf("%v, before %v", after, before)
	}
	if err := k.Start("ten_x", false); err == nil {
		t.Error("a tenant that is not there was rebuilt")
	}
}

// A search during the swap sees the old or the new galleries, never an empty one.
func TestSearchDuringARebuild(t *testing.T) {
	w := founded(t)
	w.many(home, 0, 20) // small, so that swaps are frequent
	w.manyBlocked(home, 100, 102)
	k := w.loaded()
	ctx, stop := context.WithTimeout(t.Context(), 2*time.Second)
	defer stop()
	var group sync.WaitGroup
	for range 3 {
		group.Go(func() {
			for ctx.Err() == nil {
				f, err := k.Identify(t.Context(), home, "sub_x", probe(5, 0))
				if err != nil || f.Subjects.Compared != 20 || f.Blocklist.Compared != 2 || len(f.Subjects.Candidates) == 0 ||
					f.Subjects.Candidates[0].ID != session(5) {
					t.Errorf("found %+v, %v; want session 5 first", f, err)
					return
				}
			}
		})
	}
	for ctx.Err() == nil && !t.Failed() {
		if err := k.Start(home, false); err != nil && !errors.Is(err, faces.ErrBusy) {
			t.Errorf("rebuild: %v", err)
		}
		time.Sleep(100 * time.Microsecond)
	}
	stop()
	group.Wait()
}

// Verify confirms that a gallery matches the state, even while the state changes.
func TestVerifyMeanwhile(t *testing.T) {
	w := founded(t)
	w.many(home, 0, 5)
	k := w.loaded()
	ctx, stop := context.WithTimeout(t.Context(), 2*time.Second)
	defer stop()
	var group sync.WaitGroup
	for range 2 {
		group.Go(func() {
			for ctx.Err() == nil {
				if r, err := k.Verify(t.Context(), home); err != nil || !r.OK() {
					t.Errorf("verified %+v, %v; want no difference", r, err)
					return
				}
			}
		})
	}
	for p := uint64(5); ctx.Err() == nil && !t.Failed(); p++ {
		w.many(home, p, p+1)
		w.erase(home, subject(p-1))
	}
	stop()
	group.Wait()
}

// The HNSW index is built on demand, and its results are identified.
func TestGraph(t *testing.T) {
	testtier.Sequential(t)
	testtier.Full(t)
	w := founded(t)
	w.many(home, 0, 2000)
	k := w.loaded()
	if err := k.Start(home, true); err != nil {
		t.Fatal(err)
	}
	task := k.ended(t, home)
	require.Empty(t, task.Error, "task.Error")
	require.Equal(t, "graph", task.Name, "task.Name")
	s, err := k.Stats(home)
	require.NoError(t, err)
	assert.Equal(t, 2000, s.Subjects.Graph, "Subjects.Graph")
	assert.GreaterOrEqual(t, s.Subjects.Recall, 0.9, "Subjects.Recall")
	f, err := k.Search(t.Context(), home, probe(5, 1), faces.Query{K: 3, Engine: gallery.Graph})
	if err == nil {
		assert.Equal(t, "graph", f.Subjects.Engine, "Subjects.Engine")
		require.NotEmpty(t, f.Subjects.Candidates, "Subjects.Candidates")
		assert.Equal(t, session(5), f.Subjects.Candidates[0].ID, "Subjects.Candidates[0].ID")
	}
	if err != nil {
		t.Errorf("a search of the graph: %v", err)
	}
}

// Under concurrent searches, enrolments, removals and rebuilds, enrolled faces are always found, erased ones
// never, and there is no other result.
func TestAllAtOnce(t *testing.T) {
	testtier.Full(t)
	w := founded(t)
	w.many(home, 0, 600) // 0..99 stay
	w.manyBlocked(home, 5000, 5050)
	k := w.loaded()
	var erased [600]atomic.Bool
	ctx, stop := context.WithTimeout(t.Context(), 3*time.Second)
	defer stop()
	var group sync.WaitGroup
	for i := range 3 {
		group.Go(func() {
			r := rand.New(rand.NewPCG(1, uint64(i)))
			for ctx.Err() == nil {
				p := r.Uint64N(600)
				gone := erased[p].Load()
				f, err := k.Search(t.Context(), home, probe(p, 0), faces.Query{K: 10})
				if err != nil {
					t.Errorf("search: %v", err)
					return
				}
				found := slices.ContainsFunc(f.Subjects.Candidates, func(c measurement.Candidate) bool { return c.ID == session(p) })
				if gone && found || p < 100 && !found {
					t.Errorf("person %d, erased %v: found %v", p, gone, found)
					return
				}
			}
		})
	}
	group.Go(func() {
		for p := uint64(100); p < 600 && ctx.Err() == nil; p++ {
			w.erase(home, subject(p))
			erased[p].Store(true)
			w.many(home, 10_000+2*p, 10_002+2*p)
			if p%10 == 0 {
				w.unblock(home, blocked(5000+(p-100)/10))
			}
			if err := k.Sync(home); err != nil {
				t.Errorf("sync: %v", err)
			}
			time.Sleep(5 * time.Millisecond)
		}
	})
	group.Go(func() {
		for ctx.Err() == nil {
			if err := k.Start(home, false); err != nil && !errors.Is(err, faces.ErrBusy) {
				t.Errorf("rebuild: %v", err)
			}
			time.Sleep(7 * time.Millisecond)
		}
	})
	group.Go(func() {
		for ctx.Err() == nil {
			if _, err := k.Stats(home); err != nil {
				t.Errorf("stats: %v", err)
			}
			k.Size()
			time.Sleep(time.Millisecond)
		}
	})
	group.Wait()
	k.ended(t, home)
	s, err := k.Stats(home)
	if err != nil {
		t.Fatal(err)
	}
	k.whole(t, home, s.Subjects.Templates, s.Blocklist.Templates)
	assert.Empty(t, k.ended(t, home).Error, "task.Error")
}

// Stopping or sealing under load leaves no gallery in memory, and intact files on disk.
func TestStopAmidstAll(t *testing.T) {
	testtier.Full(t)
	w := founded(t)
	w.many(home, 0, 800)
	for round := range uint64(12) {
		k := w.loaded()
		ctx, stop := context.WithCancel(t.Context())
		var group sync.WaitGroup
		for range 2 {
			group.Go(func() {
				for ctx.Err() == nil {
					if _, err := k.Search(ctx, home, probe(5, 1), faces.Query{K: 10}); err != nil && ctx.Err() == nil &&
						!errors.Is(err, faces.ErrLoading) {
						t.Errorf("search: %v", err)
						return
					}
				}
			})
		}
		group.Go(func() {
			w.many(home, 2000+10*round, 2010+10*round)
			w.erase(home, subject(2000+10*round))
			if err := k.Sync(home); err != nil {
				t.Errorf("sync: %v", err)
			}
		})
		if err := k.Start(home, round%2 == 1); err != nil {
			t.Error(err)
		}
		time.Sleep(time.Duration(round) * 2 * time.Millisecond)
		k.Close(t.Context())
		stop()
		group.Wait()
		if n, bytes := k.Size(); n != 0 || bytes != 0 {
			t.Errorf("%d templates of %d bytes are left", n, bytes)
		}
	}
	w.loaded().whole(t, home, 800+12*9, 0)
}
