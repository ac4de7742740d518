package replica_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/cluster/replica"
	"gatehouse/store/blob"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

func TestOpenFetches(t *testing.T) {
	t.Parallel()
	c := build(t, 3, nil)
	a, third := c.nodes[0], c.nodes[2]
	plain := random(200 << 10)
	name := keep(t, plain, third) // B does not have it
	for range 2 {
		if got, err := a.read(name); err != nil || !bytes.Equal(got, plain) {
			t.Fatalf("%d bytes, %v", len(got), err)
		}
	}
	if !a.whole(name) || third.gets.Load() != 1 {
		t.Errorf("kept: %v, transfers: %d", a.whole(name), third.gets.Load())
	}
	s := a.Stats()
	assert.EqualValues(t, 1, s.Healed, "Healed")
	assert.GreaterOrEqual(t, s.Bytes, int64(200<<10), "Bytes")
	assert.Zero(t, s.Rotten, "Rotten")
}

func TestManyOpenOne(t *testing.T) {
	t.Parallel()
	c := build(t, 2, nil)
	a, b := c.nodes[0], c.nodes[1]
	plain := random(1 << 20)
	name := keep(t, plain, b)
	h := b.Handler()
	b.instead(func(w http.ResponseWriter, q *http.Request) {
		for replica.Waiting(a.Replica, name) < 32 && q.Context().Err() == nil {
			runtime.Gosched()
		}
		h.ServeHTTP(w, q)
	})
	var wg sync.WaitGroup
	for range 32 {
		wg.Go(func() {
			if got, err := a.read(name); err != nil || !bytes.Equal(got, plain) {
				t.Errorf("%d bytes, %v", len(got), err)
			}
		})
	}
	wg.Wait()
	if n := b.gets.Load(); n != 1 {
		t.Errorf("%d transfers", n)
	}
}

// A cancelled caller leaves the transfer running for the others. The last one cancels it, and the next starts
// a new one.
func TestGivingUp(t *testing.T) {
	t.Parallel()
	c := build(t, 2, nil)
	a, b := c.nodes[0], c.nodes[1]
	plain := random(1 << 20)
	name := keep(t, plain, b)
	begun, goOn, ended := make(chan struct{}, 9), make(chan struct{}), make(chan struct{}, 9)
	h := b.Handler()
	b.instead(func(w http.ResponseWriter, q *http.Request) {
		begun <- struct{}{}
		select {
		case <-goOn:
			h.ServeHTTP(w, q)
		case <-q.Context().Done():
			ended <- struct{}{}
		}
	})
	open := func(ctx context.Context) chan error {
		out := make(chan error, 1)
		go func() {
			r, err := a.Open(ctx, key{}, header, name)
			if err == nil {
				r.Close()
			}
			out <- err
		}()
		return out
	}
	ctx1, leave1 := context.WithCancel(context.Background())
	ctx2, leave2 := context.WithCancel(context.Background())
	one := open(ctx1)
	<-begun
	two := open(ctx2)
	testwait.For(t, "the second caller to join the transfer", func() bool { return replica.Waiting(a.Replica, name) == 2 })
	leave1()
	assert.ErrorIs(t, <-one, context.Canceled)
	select {
	case <-ended:
		t.Fatal("the first who leaves ends it for all")
	case <-time.After(50 * time.Millisecond):
	}
	leave2()
	assert.ErrorIs(t, <-two, context.Canceled)
	select {
	case <-ended:
	case <-time.After(5 * time.Minute):
		t.Fatal("the transfer goes on for nobody")
	}
	three := open(context.Background())
	<-begun
	close(goOn)
	require.NoError(t, <-three)
	assert.True(t, a.whole(name), "whole")
}

// serving lists the ways in which a node can misbehave when asked for a blob.
var serving = map[string]func(m *node, stored []byte) http.HandlerFunc{
	"other bytes": func(m *node, b []byte) http.HandlerFunc {
		return func(w http.ResponseWriter, q *http.Request) {
			w.Header().Set("Content-Length", strconv.Itoa(len(b)))
			w.Write(flip(len(b) / 2)(bytes.Clone(b)))
		}
	},
	"fewer": func(m *node, b []byte) http.HandlerFunc {
		return func(w http.ResponseWriter, q *http.Request) {
			w.Header().Set("Content-Length", strconv.Itoa(len(b)-1))
			w.Write(b[:len(b)-1])
		}
	},
	"more": func(m *node, b []byte) http.HandlerFunc {
		return func(w http.ResponseWriter, q *http.Request) {
			w.Header().Set("Content-Length", strconv.Itoa(len(b)+1))
			w.Write(append(bytes.Clone(b), 0))
		}
	},
	"cut off": func(m *node, b []byte) http.HandlerFunc {
		return func(w http.ResponseWriter, q *http.Request) {
			w.Header().Set("Content-Length", strconv.Itoa(len(b)))
			w.Write(b[:len(b)/2])
		}
	},
	"a size beyond any disk": func(m *node, b []byte) http.HandlerFunc {
		return func(w http.ResponseWriter, q *http.Request) {
			w.Header().Set("Content-Length", strconv.FormatInt(1<<62, 10))
			w.Write(b)
		}
	},
	"a size beyond this disk": func(m *node, b []byte) http.HandlerFunc {
		return func(w http.ResponseWriter, q *http.Request) {
			w.Header().Set("Content-Length", strconv.FormatInt(plenty, 10))
			w.Write(b)
		}
	},
	"no size": func(m *node, b []byte) http.HandlerFunc {
		return func(w http.ResponseWriter, q *http.Request) {
			w.Write(b[:10])
			http.NewResponseController(w).Flush()
			w.Write(b[10:])
		}
	},
	"failure": func(m *node, b []byte) http.HandlerFunc {
		return func(w http.ResponseWriter, q *http.Request) { w.WriteHeader(http.StatusInternalServerError) }
	},
	"no answer": func(m *node, b []byte) http.HandlerFunc {
		return func(w http.ResponseWriter, q *http.Request) { <-m.end }
	},
	"no word of why not": func(m *node, b []byte) http.HandlerFunc {
		return func(w http.ResponseWriter, q *http.Request) {
			w.WriteHeader(http.StatusInternalServerError)
			http.NewResponseController(w).Flush()
			<-m.end
		}
	},
	"silence in the middle": func(m *node, b []byte) http.HandlerFunc {
		return func(w http.ResponseWriter, q *http.Request) {
			w.Header().Set("Content-Length", strconv.Itoa(len(b)))
			w.Write(b[:len(b)/2])
			http.NewResponseController(w).Flush()
			<-m.end
		}
	},
}

// impatientIfSilent shortens the idle timeout only for the entries of serving that need it to end.
func impatientIfSilent(what string) func(replica.Limits) {
	if !slices.Contains([]string{"no answer", "no word of why not", "silence in the middle"}, what) {
		return nil
	}
	return func(t replica.Limits) { *t.Idle = 5 * time.Second } // It also applies to the honest node, on a busy machine.
}

func TestFetchTriesTheNext(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	for what, f := range serving {
		t.Run(what, func(t *testing.T) {
			t.Parallel()
			c := build(t, 3, impatientIfSilent(what))
			a, b, third := c.nodes[0], c.nodes[1], c.nodes[2]
			plain := random(300 << 10)
			name := keep(t, plain, b, third)
			stored, err := os.ReadFile(b.file(name))
			if err != nil {
				t.Fatal(err)
			}
			b.instead(f(b, stored))
			if got, err := a.read(name); err != nil || !bytes.Equal(got, plain) {
				t.Fatalf("%d bytes, %v", len(got), err)
			}
			if b.gets.Load() == 0 || third.gets.Load() != 1 {
				t.Errorf("%d requests to B, %d to C", b.gets.Load(), third.gets.Load())
			}
			if left := a.files(t); len(left) != 1 || left[0] != name {
				t.Errorf("it leaves %v", left)
			}
		})
	}
}

func TestFetchFromNobody(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	for what, f := range serving {
		t.Run(what, func(t *testing.T) {
			t.Parallel()
			c := build(t, 2, impatientIfSilent(what))
			a, b := c.nodes[0], c.nodes[1]
			name := keep(t, random(300<<10), b)
			stored, err := os.ReadFile(b.file(name))
			if err != nil {
				t.Fatal(err)
			}
			b.instead(f(b, stored))
			_, err = a.read(name)
			// A complete response with the wrong hash means that the node has no good copy.
			want := replica.ErrUnreached
			if what == "other bytes" || what == "fewer" || what == "more" {
				want = replica.ErrNoCopy
			}
			if !errors.Is(err, want) || errors.Is(err, blob.ErrNotFound) != (want == replica.ErrNoCopy) {
				t.Errorf("%v, want %v", err, want)
			}
			if left := a.files(t); len(left) != 0 {
				t.Errorf("it leaves %v", left)
			}
		})
	}
}

func TestNobodyHasIt(t *testing.T) {
	t.Parallel()
	c := build(t, 3, nil)
	a := c.nodes[0]
	name := strings.Repeat("0", 64)
	_, err := a.read(name)
	assert.ErrorIs(t, err, replica.ErrNoCopy)
	assert.ErrorIs(t, err, blob.ErrNotFound)
	assert.NotErrorIs(t, err, replica.ErrUnreached)
	assert.ErrorIs(t, a.Heal(context.Background(), name), replica.ErrNoCopy)
	before := c.nodes[1].gets.Load()
	for _, no := range []string{"", "ab", "../../../../etc/passwd", strings.Repeat("A", 64), "have"} {
		_, err := a.read(no)
		assert.ErrorIs(t, err, blob.ErrNotFound, "%q", no)
	}
	if n := c.nodes[1].gets.Load(); n != before {
		t.Errorf("%d requests for what is no name", n-before)
	}
	c.nodes[1].server.Close()
	if _, err := a.read(name); !errors.Is(err, replica.ErrUnreached) || errors.Is(err, blob.ErrNotFound) {
		t.Errorf("with a node down: %v", err)
	}
	alone := build(t, 1, nil).nodes[0]
	if _, err := alone.read(name); !errors.Is(err, replica.ErrNoCopy) || !errors.Is(err, blob.ErrNotFound) {
		t.Errorf("alone: %v", err)
	}
}

func TestDamagedHere(t *testing.T) {
	t.Parallel()
	headerSize := 6 + 1 + 5 + len(header.Tenant+header.Subject+header.Object+header.KeyID+header.Class) + 4 + 32
	for what, change := range map[string]func([]byte) []byte{
		"magic":               flip(0),
		"format":              flip(6),
		"tenant":              flip(9),
		"salt":                flip(headerSize - 20),
		"the package":         flip(headerSize + 100),
		"a package's version": flip(headerSize),
		"last byte":           flip(-1),
		"cut short":           func(b []byte) []byte { return b[:len(b)-1] },
		"longer":              func(b []byte) []byte { return append(b, 0) },
		"empty":               func([]byte) []byte { return nil },
	} {
		t.Run(what, func(t *testing.T) {
			t.Parallel()
			c := build(t, 2, nil)
			a, b := c.nodes[0], c.nodes[1]
			plain := random(1000)
			name := keep(t, plain, a, b)
			a.damage(t, name, change)
			a.run(t)
			if got, err := a.read(name); err != nil || !bytes.Equal(got, plain) {
				t.Fatalf("%d bytes, %v", len(got), err)
			}
			if !a.whole(name) {
				t.Error("it is not whole")
			}
			if _, err := os.Stat(filepath.Join(a.dir, "quarantine", name)); err != nil {
				t.Errorf("the damaged one is not kept: %v", err)
			}
			testwait.For(t, "Repaired is told", func() bool { r, _, _ := a.told(); return len(r) == 1 && r[0] == name })
			s := a.Stats()
			assert.EqualValues(t, 1, s.Rotten, "Rotten")
			assert.EqualValues(t, 1, s.Repaired, "Repaired")
			assert.EqualValues(t, 1, s.Healed, "Healed")
		})
	}
}

// Damage that readers meet in the middle is healed while they read.
func TestHeal(t *testing.T) {
	t.Parallel()
	c := build(t, 3, nil)
	a, b, empty := c.nodes[0], c.nodes[1], c.nodes[2]
	plain := random(200 << 10)
	name := keep(t, plain, a, b)
	a.damage(t, name, flip(70<<10))
	var wg sync.WaitGroup
	for range 8 {
		wg.Go(func() {
			if got, err := a.read(name); err != nil || !bytes.Equal(got, plain) {
				t.Errorf("%d bytes, %v", len(got), err)
			}
		})
	}
	wg.Wait()
	if !a.whole(name) {
		t.Error("it is not whole")
	}
	if kept, _ := os.ReadDir(filepath.Join(a.dir, "quarantine")); len(kept) != 1 || b.gets.Load() != 1 {
		t.Errorf("%d in quarantine, %d transfers", len(kept), b.gets.Load())
	}

	// If no node has an intact copy, no wrong byte is returned.
	a.damage(t, name, flip(70<<10))
	b.damage(t, name, flip(150<<10))
	if got, err := a.read(name); !errors.Is(err, blob.ErrDamaged) || !errors.Is(err, replica.ErrNoCopy) || !bytes.Equal(got, plain[:64<<10]) {
		t.Errorf("%d bytes, %v", len(got), err)
	}
	// An unreachable node may still have it.
	name = keep(t, plain, empty)
	empty.damage(t, name, flip(150<<10))
	b.server.CloseClientConnections()
	b.server.Close()
	if got, err := empty.read(name); !errors.Is(err, replica.ErrUnreached) || !bytes.Equal(got, plain[:128<<10]) {
		t.Errorf("%d bytes, %v", len(got), err)
	}
}

// A wrong key is not a damaged blob.
func TestWrongKey(t *testing.T) {
	t.Parallel()
	c := build(t, 2, nil)
	a, b := c.nodes[0], c.nodes[1]
	name := keep(t, []byte("secret"), a, b)
	other := header
	other.Subject = "sub_b"
	_, err := a.Open(context.Background(), otherKey{}, header, name)
	assert.ErrorIs(t, err, blob.ErrDamaged)
	_, err = a.Open(context.Background(), key{}, other, name)
	assert.ErrorIs(t, err, blob.ErrHeader)
	if !a.whole(name) || b.gets.Load() != 0 || a.Stats().Rotten != 0 {
		t.Errorf("whole: %v, %d transfers, %+v", a.whole(name), b.gets.Load(), a.Stats())
	}
}

func TestFetchOntoAFullDisk(t *testing.T) {
	t.Parallel()
	c := build(t, 2, nil)
	a, b := c.nodes[0], c.nodes[1]
	name := keep(t, []byte("x"), b)
	a.free.Store(1 << 20)
	_, err := a.read(name)
	assert.ErrorIs(t, err, blob.ErrFull)
	assert.NotErrorIs(t, err, blob.ErrNotFound)
	a.free.Store(plenty)
	got, err := a.read(name)
	require.NoError(t, err)
	assert.Equal(t, "x", string(got), "read")
}

// A slow local disk is not mistaken for a stalled peer. The clock is fake, so that a busy machine cannot
// cause a stall.
func TestFetchOntoASlowDisk(t *testing.T) {
	t.Parallel()
	plain := random(17 << 20) // after 16 MiB the store looks at the disk again
	b := build(t, 1, nil).nodes[0]
	name := keep(t, plain, b)
	answer, err := b.client.Get(b.server.URL + "/blobs/" + name)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	stored, err := io.ReadAll(answer.Body)
	if err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		blobs, err := blob.Open(t.TempDir(), blob.Config{Free: func(string) (uint64, uint64, error) {
			time.Sleep(2 * time.Second)
			return plenty, plenty, nil
		}})
		if err != nil {
			t.Fatal(err)
		}
		a := &node{Replica: replica.New(replica.Config{Blobs: blobs, Peers: recorded(stored), Log: slog.New(slog.DiscardHandler), Repaired: func(string) {}})}
		*replica.LimitsOf(a.Replica).Idle = time.Second
		if got, err := a.read(name); err != nil || !bytes.Equal(got, plain) {
			t.Errorf("%d bytes, %v", len(got), err)
		}
	})
}

// recorded is a peer that replays a recorded response without a network.
type recorded []byte

func (recorded) Others() []string { return []string{"B"} }

func (r recorded) Do(string, *http.Request) (*http.Response, error) {
	return &http.Response{StatusCode: http.StatusOK, ContentLength: int64(len(r)), Body: io.NopCloser(bytes.NewReader(r))}, nil
}

// A local disk failure is returned to the caller, and no other node is tried.
func TestFetchOntoABrokenDisk(t *testing.T) {
	t.Parallel()
	c := build(t, 3, nil)
	a, third := c.nodes[0], c.nodes[2]
	name := keep(t, []byte("x"), c.nodes[1], third)
	if err := os.Remove(filepath.Join(a.dir, "blobs", "tmp")); err != nil {
		t.Fatal(err)
	}
	if _, err := a.read(name); !errors.Is(err, blob.ErrSync) || third.gets.Load() != 0 {
		t.Errorf("%v, %d requests to C", err, third.gets.Load())
	}
}

// A blob that no node has is fetched from the backup, if that is reachable.
func TestBackup(t *testing.T) {
	t.Parallel()
	c := build(t, 3, nil)
	b, answer := c.nodes[1], error(nil)
	name := keep(t, random(200<<10), b)
	stored, err := os.ReadFile(b.file(name))
	if err != nil {
		t.Fatal(err)
	}
	if err := b.blobs.Remove(name); err != nil {
		t.Fatal(err)
	}
	a := replica.New(replica.Config{Blobs: c.nodes[0].blobs, Peers: c.nodes[0], Log: slog.New(slog.DiscardHandler),
		Backup: func(_ context.Context, _ string, take func(io.Reader, int64) error) error {
			if answer != nil {
				return answer
			}
			return take(bytes.NewReader(stored), int64(len(stored)))
		}})
	for _, no := range []struct{ is, want error }{{errors.New("it is not mounted"), replica.ErrUnreached}, {blob.ErrNotFound, replica.ErrNoCopy}, {nil, nil}} {
		if answer = no.is; !errors.Is(a.Heal(t.Context(), name), no.want) {
			t.Errorf("the backup says %v: %v", no.is, a.Heal(t.Context(), name))
		}
	}
	if !c.nodes[0].whole(name) {
		t.Error("it did not come")
	}
}
