package client_test

import (
	"context"
	"errors"
	"flag"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/store/testtier"
)

// TestMain runs more parallel tests than there are cores, since they mostly wait.
func TestMain(m *testing.M) {
	flag.Parse()
	if err := flag.Set("test.parallel", "8"); err != nil {
		panic(err)
	}
	m.Run()
}

// hanging is a proxy that can simulate a stopped process: it accepts connections but forwards nothing.
type hanging struct {
	net.Listener
	mu    sync.RWMutex // held while it hangs
	pace  atomic.Int64 // pause after each 32 KiB to the node
	conns sync.WaitGroup
}

func hang(t *testing.T, n *node) *hanging {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	h := &hanging{Listener: l}
	h.conns.Go(func() {
		for {
			in, err := l.Accept()
			if err != nil {
				return
			}
			out, err := net.Dial("tcp", n.Listener.Addr().String())
			if err != nil {
				in.Close()
				continue
			}
			h.conns.Go(func() { h.carry(in, out, &h.pace) })
			h.conns.Go(func() { h.carry(out, in, new(atomic.Int64)) })
		}
	})
	t.Cleanup(func() {
		l.Close()
		n.CloseClientConnections()
		h.conns.Wait()
	})
	return h
}

func (h *hanging) carry(from, to net.Conn, pace *atomic.Int64) {
	defer to.Close()
	defer from.Close()
	b := make([]byte, 32<<10)
	for {
		n, err := from.Read(b)
		h.mu.RLock()
		_, failed := to.Write(b[:n])
		h.mu.RUnlock()
		time.Sleep(time.Duration(pace.Load()))
		if err != nil || failed != nil {
			return
		}
	}
}

// two returns a client with two servers: the first hangs on demand, and the second is healthy.
func two(t *testing.T, first *node) (c *client.Client, h *hanging, second *node) {
	t.Helper()
	second = start(t, ok("{}"))
	h = hang(t, first)
	c, err := client.New(client.Config{Server: "https://" + h.Addr().String() + "," + second.URL, CA: append(first.ca(), second.ca()...), Key: key})
	if err != nil {
		t.Fatal(err)
	}
	return c, h, second
}

func (h *hanging) now(t *testing.T) {
	h.mu.Lock()
	t.Cleanup(h.mu.Unlock) // before those of hang
}

// Any request fails over to the next server if nothing was sent yet.
func TestAServerThatHangsAtOnce(t *testing.T) {
	t.Parallel()
	first := start(t, ok("{}"))
	c, h, second := two(t, first)
	h.now(t)
	if _, err := c.RevokeClient(t.Context(), "cli_1"); err != nil || len(first.received()) != 0 || len(second.received()) != 1 {
		t.Errorf("%v, asked %d and %d times", err, len(first.received()), len(second.received()))
	}
}

// If a server hangs mid-request, only retryable requests fail over, with the same key.
func TestAServerThatHangsLater(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	for name, of := range map[string]struct {
		do    func(context.Context, *client.Client) error
		turns bool
	}{
		"a question":      {func(ctx context.Context, c *client.Client) error { _, err := c.Status(ctx); return err }, true},
		"a long question": {func(ctx context.Context, c *client.Client) error { _, err := c.VerifyGallery(ctx, "k"); return err }, true},
		"what has a key": {func(ctx context.Context, c *client.Client) error {
			_, err := c.CreateSession(ctx, "k", api.SessionRequest{})
			return err
		}, true},
		"what takes effect": {func(ctx context.Context, c *client.Client) error { _, err := c.RevokeClient(ctx, "cli_1"); return err }, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			first := start(t, ok("{}"))
			c, h, second := two(t, first)
			if err := of.do(t.Context(), c); err != nil {
				t.Fatal(err)
			}
			h.now(t)
			err := of.do(t.Context(), c)
			got := second.received()
			if of.turns && (err != nil || len(got) != 1 || got[0].header.Get("Idempotency-Key") != first.received()[0].header.Get("Idempotency-Key")) {
				t.Errorf("%v, the next was asked %d times", err, len(got))
			}
			if !of.turns && (!errors.Is(err, client.ErrUnreachable) || len(got) != 0) {
				t.Errorf("%v, the next was asked %d times", err, len(got))
			}
		})
	}
}

// Neither a slow response nor a slow upload causes a failover, though both exceed the hang timeout.
func TestAServerThatTakesLong(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	const long = 12 * time.Second
	t.Run("over an answer", func(t *testing.T) {
		t.Parallel()
		c, _, second := two(t, start(t, func(w http.ResponseWriter) {
			time.Sleep(long)
			ok("{}")(w)
		}))
		if _, err := c.Session(t.Context(), "ses_1", 30*time.Second); err != nil || len(second.received()) != 0 {
			t.Errorf("%v, the next was asked %d times", err, len(second.received()))
		}
	})
	t.Run("over a picture", func(t *testing.T) {
		t.Parallel()
		first := start(t, ok("{}"))
		c, h, second := two(t, first)
		if _, err := c.Status(t.Context()); err != nil { // it is connected
			t.Fatal(err)
		}
		h.pace.Store(int64(long * (32 << 10) / time.Duration(len(png))))
		begun := time.Now()
		if _, err := c.PutEvidence(t.Context(), "ses_1", "selfie", picture(t, png)); err != nil || len(second.received()) != 0 || len(first.received()) != 2 {
			t.Errorf("%v, the next was asked %d times", err, len(second.received()))
		}
		if time.Since(begun) < long*3/4 {
			t.Error("it was not slow: the test shows nothing")
		}
	})
}

// The caller's deadline takes precedence.
func TestAServerThatHangsForTooLong(t *testing.T) {
	t.Parallel()
	c, h, second := two(t, start(t, ok("{}")))
	h.now(t)
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	if _, err := c.Status(ctx); !errors.Is(err, context.DeadlineExceeded) || len(second.received()) != 0 {
		t.Errorf("%v, the next was asked %d times", err, len(second.received()))
	}
}
