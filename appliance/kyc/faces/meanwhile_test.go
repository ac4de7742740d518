package faces_test

import (
	"context"
	"os"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/kyc/faces"
)

// hook runs f once, at the n-th check for cancellation.
type hook struct {
	context.Context
	n    atomic.Int64
	at   int64
	f    func()
	fail error
}

func (h *hook) Err() error {
	if h.n.Add(1) == h.at {
		h.f()
	}
	return h.fail
}

// A load that starts during a drop still reports its completion.
func TestLoadWhileDropping(t *testing.T) {
	w := founded(t)
	w.many(home, 0, 20)
	hold, in := make(chan struct{}), make(chan struct{}, 10)
	first := atomic.Bool{}
	first.Store(true)
	k := w.newManager(func(c *faces.ManagerConfig) {
		c.Loaded = func() {
			in <- struct{}{}
			if first.Swap(false) {
				<-hold // any work that Drop waits for: an HNSW build, a rebuild
			}
		}
	})
	k.Load()
	<-in
	done := make(chan struct{})
	go func() { k.Drop(); close(done) }()
	for ok := true; ok; ok, _ = k.Ready() {
		time.Sleep(time.Millisecond)
	}
	k.Load() // Run's tick: the keys are still open
	<-in
	close(hold)
	<-done
	k.Load() // unseal
	select {
	case <-in:
	case <-time.After(5 * time.Minute):
		t.Error("after the unseal Loaded is never told: the pool stays paused")
	}
}

// A failed save keeps the previous snapshot.
func TestSaveThatFails(t *testing.T) {
	w := founded(t)
	w.many(home, 0, 300)
	w.saved()
	w.many(home, 300, 600)
	k := w.loaded()
	ctx, cancel := context.WithCancel(context.Background())
	// times out during the save
	slow := &late{Context: ctx, after: 3, cancel: cancel}
	k.Close(slow)
	_, err := os.Stat(w.file(home, "subjects"))
	if err != nil {
		t.Errorf("the good snapshot of before is gone: %v", err)
	}
}

type late struct {
	context.Context
	after  int64
	n      atomic.Int64
	cancel func()
}

func (l *late) Err() error {
	if l.n.Add(1) > l.after {
		l.cancel()
	}
	return l.Context.Err()
}

// The same subject's second session, decided during the first one's search, is not a duplicate.
func TestOwnFaceMeanwhile(t *testing.T) {
	w := founded(t)
	w.many(home, 0, 3)
	k := w.loaded()
	h := &hook{Context: t.Context(), at: 1}
	h.f = func() {
		w.submitted(home, "ses_second", subject(1))
		w.newest[home] = w.decided(home, "ses_second", subject(1), probe(1, 2), w.newest[home])
		w.flush()
		if err := k.Sync(home); err != nil {
			t.Error(err)
		}
	}
	f, err := k.Identify(h, home, subject(1), probe(1, 1))
	if err != nil {
		t.Fatal(err)
	}
	if len(f.Subjects.Candidates) > 0 {
		t.Errorf("the person's own second session is a candidate")
	}
	f, err = k.UpdateSearch(t.Context(), home, subject(1), probe(1, 1), f)
	if err != nil {
		t.Fatal(err)
	}
	if len(f.Subjects.Candidates) > 0 {
		t.Errorf("and in Again: %+v", f.Subjects.Candidates)
	}
}

// A face enrolled while a search waits is found once.
func TestEnrolledWhileSearched(t *testing.T) {
	w := founded(t)
	w.many(home, 0, 3)
	k := w.loaded()
	h := &hook{Context: t.Context(), at: 1}
	h.f = func() {
		w.many(home, 9, 10)
		if err := k.Sync(home); err != nil {
			t.Error(err)
		}
	}
	f, err := k.Identify(h, home, "sub_x", probe(9, 1))
	if err != nil {
		t.Fatal(err)
	}
	f, err = k.UpdateSearch(t.Context(), home, "sub_x", probe(9, 1), f)
	if err != nil {
		t.Fatal(err)
	}
	assert.Len(t, f.Subjects.Candidates, 1, "Subjects.Candidates")
}

// Only a removal invalidates the snapshot.
func TestSyncKeepsTheSnapshot(t *testing.T) {
	w := founded(t)
	w.many(home, 0, 300)
	w.saved()
	k := w.newManager()                  // being loaded, or just dropped
	if err := k.Sync(home); err != nil { // as after BLOCK or COMPLETE: nothing was removed
		t.Fatal(err)
	}
	if _, err := os.Stat(w.file(home, "subjects")); err != nil {
		t.Errorf("the snapshot is gone although nobody was removed: %v", err)
	}
}

// Erasing a subject without a face keeps the snapshot too.
func TestErasureWithoutAFaceKeepsTheSnapshot(t *testing.T) {
	w := founded(t)
	w.many(home, 0, 300)
	w.saved()
	w.submitted(home, "ses_no_face", "sub_no_face")
	k := w.loaded()
	w.erase(home, "sub_no_face")
	if err := k.SyncRemoval(home); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(w.file(home, "subjects")); err != nil {
		t.Errorf("the snapshot is gone although no face was removed: %v", err)
	}
}

// Templates are decrypted outside the state's lock. An erasure still removes a face that a rebuild has already added,
// has decrypted but not added, or has yet to read, and does so before any search.
func TestErasureDuringARebuild(t *testing.T) {
	const people = 600 // more than one batch
	w := founded(t)
	w.many(home, 0, people)
	k := w.loaded()
	erased := []uint64{0, 100, people - 1}
	if err := k.RebuildNow(t.Context(), home, func(done, _ int) {
		if done != 1 {
			return
		}
		for _, p := range erased {
			w.erase(home, subject(p))
		}
		if err := k.SyncRemoval(home); err != nil {
			t.Error(err)
		}
	}); err != nil {
		t.Fatal(err)
	}
	if n, _ := k.Size(); n != people-len(erased) {
		t.Errorf("the galleries hold %d templates, want %d", n, people-len(erased))
	}
	for _, p := range erased {
		if got, _ := k.find(t, home, probe(p, 0), faces.Query{}); slices.Contains(got, session(p)) {
			t.Errorf("%d was erased and is found", p)
		}
	}
	k.whole(t, home, people-len(erased), 0)
}
