package faces_test

import (
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/faces"
	"gatehouse/store/keys"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// A partly loaded gallery is never searched.
func TestNothingBeforeAllIsLoaded(t *testing.T) {
	testtier.Full(t)
	w := founded(t)
	w.many(home, 0, 4000)
	k := w.newManager()
	if ok, why := k.Ready(); ok || why == "" {
		t.Errorf("before a load: %v %q", ok, why)
	}
	if _, err := k.Identify(t.Context(), home, "sub_x", probe(3999, 1)); !errors.Is(err, faces.ErrLoading) {
		t.Errorf("before a load: %v", err)
	}
	var ready bool
	var why string
	testwait.For(t, "a load that is seen under way", func() bool { // on a busy machine it can end before the first look
		k.Drop()
		k = w.newManager()
		k.Load()
		k.Load() // once is enough
		ready, why = k.Ready()
		return !ready
	})
	for ; ; ready, why = k.Ready() {
		f, err := k.Identify(t.Context(), home, "sub_x", probe(3999, 1))
		if ready {
			if why != "" || err != nil || len(f.Subjects.Candidates) == 0 || f.Subjects.Candidates[0].ID != session(3999) {
				t.Errorf("ready: %q, %+v, %v", why, f, err)
			}
			break
		}
		if !strings.Contains(why, "templates are loaded") && !strings.Contains(why, "not loaded") {
			t.Errorf("it says %q", why)
		}
		if err == nil && (len(f.Subjects.Candidates) == 0 || f.Subjects.Compared != 4000) || err != nil && !errors.Is(err, faces.ErrLoading) {
			t.Fatalf("half a gallery answers: %+v, %v", f, err)
		}
		if leave, err := k.LockTenant(home); err == nil { // the tenant can be ready before the node is
			leave()
		} else if !errors.Is(err, faces.ErrLoading) {
			t.Fatal(err)
		}
		time.Sleep(time.Millisecond)
	}
	if n := len(k.loaded); n > 1 {
		t.Errorf("told %d times that all is loaded", n)
	}
}

// A tenant that is new has galleries at once.
func TestNewTenant(t *testing.T) {
	w := founded(t)
	k := w.loaded()
	f, err := k.Identify(t.Context(), other, "sub_x", probe(0, 1))
	require.NoError(t, err)
	assert.Zero(t, f.Subjects.Compared, "Subjects.Compared")
	assert.Zero(t, f.Searched, "Searched")
	assert.NotNil(t, f.Subjects.Candidates, "Subjects.Candidates")
	w.many(other, 0, 1)
	got, _ := k.find(t, other, probe(0, 1), faces.Query{})
	assert.True(t, one(got, session(0)), "one: %v", got)
}

// A sealed node has no gallery, and says so; an unsealed one has all again.
func TestSealed(t *testing.T) {
	w := founded(t)
	w.many(home, 0, 50)
	w.manyBlocked(home, 100, 102)
	k := w.loaded()
	if n, bytes := k.Size(); n != 52 || bytes == 0 {
		t.Errorf("%d templates of %d bytes", n, bytes)
	}
	w.keys.Seal()
	k.Drop()
	if n, bytes := k.Size(); n != 0 || bytes != 0 {
		t.Errorf("sealed, with %d templates of %d bytes", n, bytes)
	}
	for name, ask := range map[string]func() error{
		"search": func() error { _, err := k.Identify(t.Context(), home, "sub_x", probe(1, 1)); return err },
		"lane":   func() error { _, err := k.LockTenant(home); return err },
		"stats":  func() error { _, err := k.Stats(home); return err },
		"verify": func() error { _, err := k.Verify(t.Context(), home); return err },
		"start":  func() error { return k.Start(home, false) },
	} {
		if err := ask(); !errors.Is(err, faces.ErrLoading) && !errors.Is(err, keys.ErrSealed) {
			t.Errorf("%s, sealed: %v", name, err)
		}
	}
	if err := k.Sync(home); err != nil {
		t.Errorf("sync, sealed: %v", err)
	}
	if ok, why := k.Ready(); ok || why == "" {
		t.Errorf("sealed, and ready: %q", why)
	}
	if err := w.keys.UnsealFile(); err != nil {
		t.Fatal(err)
	}
	k.load(t).whole(t, home, 50, 2)
	if got, _ := k.find(t, home, probe(1, 1), faces.Query{}); !slices.Contains(got, session(1)) {
		t.Errorf("unsealed: %v", got)
	}
}

// Sealing during a load drops everything and does not report readiness. The next load is complete.
func TestDropDuringALoad(t *testing.T) {
	testtier.Full(t)
	w := founded(t)
	w.many(home, 0, 1500)
	w.many(other, 0, 300)
	k := w.newManager()
	for after := range 25 {
		k.Load()
		time.Sleep(time.Duration(after) * time.Millisecond)
		k.Drop()
		if ok, _ := k.Ready(); ok {
			t.Fatalf("after %d ms: ready, and everything was dropped", after)
		}
		if n, bytes := k.Size(); n != 0 || bytes != 0 {
			t.Fatalf("after %d ms: %d templates of %d bytes are left", after, n, bytes)
		}
		for len(k.loaded) > 0 {
			<-k.loaded
		}
	}
	k.load(t).whole(t, home, 1500, 0)
	k.whole(t, other, 300, 0)
}

// However a load and a drop race, nothing is ready afterwards. Otherwise nothing would trigger a reload.
func TestDropAtTheEndOfALoad(t *testing.T) {
	testtier.Full(t)
	w := founded(t)
	w.many(home, 0, 3)
	k := w.newManager()
	stop := make(chan struct{})
	var group sync.WaitGroup
	for range 4 { // concurrent readers
		group.Go(func() {
			for {
				select {
				case <-stop:
					return
				default:
					k.Ready()
				}
			}
		})
	}
	for i := range 300 {
		k.Load()
		time.Sleep(time.Duration(i%30) * 20 * time.Microsecond)
		k.Drop()
		if ok, _ := k.Ready(); ok {
			t.Errorf("round %d: ready, and everything was dropped", i)
			break
		}
	}
	close(stop)
	group.Wait()
}

// A subject erased during loading is not found afterwards.
func TestErasureDuringALoad(t *testing.T) {
	w := founded(t)
	w.many(home, 0, 600)
	w.saved()
	for round := range uint64(5) {
		k := w.newManager()
		k.Load()
		var group sync.WaitGroup
		group.Go(func() {
			for p := round * 20; p < round*20+20; p++ {
				w.erase(home, subject(p))
				if err := k.Sync(home); err != nil {
					t.Error(err)
				}
			}
		})
		group.Wait()
		k.load(t)
		for p := round * 20; p < round*20+20; p++ {
			if got, _ := k.find(t, home, probe(p, 0), faces.Query{}); slices.Contains(got, session(p)) {
				t.Errorf("%d was erased and is found", p)
			}
		}
		k.whole(t, home, 600-int(round+1)*20, 0)
		k.Close(t.Context())
	}
}
