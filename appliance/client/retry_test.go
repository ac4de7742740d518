package client_test

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/store/testport"
)

func TestRetries(t *testing.T) {
	status := func(ctx context.Context, c *client.Client) error { _, err := c.Status(ctx); return err }
	create := func(ctx context.Context, c *client.Client) error {
		_, err := c.CreateSession(ctx, "", api.SessionRequest{})
		return err
	}
	revoke := func(ctx context.Context, c *client.Client) error { _, err := c.RevokeClient(ctx, "cli_1"); return err }
	unseal := func(ctx context.Context, c *client.Client) error {
		_, err := c.Unseal(ctx, api.UnsealRequest{})
		return err
	}
	put := func(ctx context.Context, c *client.Client) error {
		_, err := c.PutEvidence(ctx, "ses_1", "selfie", picture(t, png))
		return err
	}
	for _, c := range []struct {
		name   string
		first  answer
		do     func(context.Context, *client.Client) error
		calls  int
		passes bool
	}{
		{"busy", problem(429, "Retry-After", "0"), status, 2, true},
		{"busy until a time that is past", problem(429, "Retry-After", "Sun, 06 Nov 1994 08:49:37 GMT"), status, 2, true},
		{"busy, with a key", problem(429, "Retry-After", "0"), create, 2, true},
		{"busy, refused before anything was done", problem(429, "Retry-After", "0"), put, 2, true},
		{"unavailable", problem(503, "Retry-After", "0"), status, 2, true},
		{"unavailable, with a key", problem(503, "Retry-After", "0"), create, 2, true},
		{"unavailable, may have been done", problem(503, "Retry-After", "0"), revoke, 1, false},
		{"unavailable, counts each time", problem(503, "Retry-After", "0"), unseal, 1, false},
		{"nothing said of later", problem(429), status, 1, false},
		{"nonsense said of later", problem(429, "Retry-After", "soon"), status, 1, false},
		{"too much later", problem(429, "Retry-After", "31"), status, 1, false},
		{"another failure", problem(500, "Retry-After", "0"), status, 1, false},
		{"refused", problem(422, "Retry-After", "0"), create, 1, false},
	} {
		n := start(t, c.first, ok("{}"))
		err := c.do(t.Context(), n.client(t))
		calls := n.received()
		if (err == nil) != c.passes || len(calls) != c.calls {
			t.Errorf("%s: %d calls, %v", c.name, len(calls), err)
		}
		for _, again := range calls[1:] {
			if again.header.Get("Idempotency-Key") != calls[0].header.Get("Idempotency-Key") || string(again.body) != string(calls[0].body) {
				t.Errorf("%s: the second call is another", c.name)
			}
		}
	}
}

func TestRetriesEnd(t *testing.T) {
	n := start(t, problem(503, "Retry-After", "0"))
	var p *client.Problem
	if _, err := n.client(t).Status(t.Context()); !errors.As(err, &p) || p.Status != 503 || len(n.received()) != 4 {
		t.Errorf("%d calls, %v", len(n.received()), err)
	}
}

// No call sleeps past its deadline: the problem is returned at once.
func TestRetriesAreBounded(t *testing.T) {
	n := start(t, problem(503, "Retry-After", "20"))
	ctx, cancel := context.WithTimeout(t.Context(), 19*time.Second)
	defer cancel()
	var p *client.Problem
	if _, err := n.client(t).Status(ctx); !errors.As(err, &p) || p.RetryAfter != 20*time.Second || ctx.Err() != nil {
		t.Errorf("%v, the context: %v", err, ctx.Err())
	}
}

// A pause ends with ctx.
func TestAPauseIsInterrupted(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	n := start(t, func(w http.ResponseWriter) {
		time.AfterFunc(50*time.Millisecond, cancel)
		problem(503, "Retry-After", "20")(w)
	})
	_, err := n.client(t).Status(ctx)
	assert.ErrorIs(t, err, context.Canceled)
}

func TestRefusedConnection(t *testing.T) {
	address := testport.Reserve(t)
	c, err := client.New(client.Config{Server: "https://" + address, CA: start(t, ok("{}")).ca(), Key: key})
	if err != nil {
		t.Fatal(err)
	}
	begin := time.Now()
	_, err = c.RevokeClient(t.Context(), "cli_1")
	assert.ErrorIs(t, err, client.ErrUnreachable)
	if _, err := c.Status(t.Context()); !errors.Is(err, client.ErrUnreachable) || time.Since(begin) < time.Second {
		t.Errorf("given up after %s: %v", time.Since(begin), err)
	}
	// It comes back while the client tries.
	later := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { ok("{}")(w) }))
	later.EnableHTTP2 = true
	later.Listener.Close()
	back := make(chan error, 1)
	time.AfterFunc(300*time.Millisecond, func() {
		l, err := net.Listen("tcp", address)
		if err == nil {
			later.Listener = l
			later.StartTLS()
		}
		back <- err
	})
	_, err = c.Status(t.Context())
	if listening := <-back; listening != nil {
		t.Fatalf("listening again: %v", listening)
	}
	later.Close()
	if err != nil {
		t.Error(err)
	}
}

// If the first server fails, the client retries on the next with the same key and pictures, and then stays
// there.
func TestTheNextServerIsAsked(t *testing.T) {
	busy := says(429, "application/problem+json", `{"type":"urn:gatehouse:problem:overloaded","detail":"9 verifications are waiting"}`, "Retry-After", "20")
	verify := func(c *client.Client) error {
		_, err := c.Verify(t.Context(), "k", 0, client.Verification{DocumentFront: picture(t, png), Selfie: picture(t, jpeg)})
		return err
	}
	put := func(c *client.Client) error {
		_, err := c.PutEvidence(t.Context(), "ses_1", "selfie", picture(t, png))
		return err
	}
	revoke := func(c *client.Client) error { _, err := c.RevokeClient(t.Context(), "cli_1"); return err }
	for _, c := range []struct {
		name  string
		first answer
		do    func(*client.Client) error
		turns bool
	}{
		{"a verification, the disk is full", problem(507), verify, true},
		{"a picture, the disk is full", problem(507), put, true},
		{"a picture, the node is sealed", problem(503), put, true},
		{"a verification, too many wait", busy, verify, true},
		{"a verification, the caller asks too often", problem(429), verify, false},
		{"what might take effect twice", problem(507), revoke, false},
	} {
		first, second := start(t, c.first), start(t, ok("{}"))
		node, err := client.New(client.Config{Server: first.URL + "," + second.URL, CA: append(first.ca(), second.ca()...), Key: key})
		if err != nil {
			t.Fatal(err)
		}
		err = c.do(node)
		asked, got := first.received(), second.received()
		if !c.turns {
			if err == nil || len(asked) != 1 || len(got) != 0 {
				t.Errorf("%s: %v, asked %d and %d times", c.name, err, len(asked), len(got))
			}
			continue
		}
		if err != nil || len(asked) != 1 || len(got) != 1 {
			t.Errorf("%s: %v, asked %d and %d times", c.name, err, len(asked), len(got))
			continue
		}
		if got[0].header.Get("Idempotency-Key") != asked[0].header.Get("Idempotency-Key") || len(got[0].body) < len(png) {
			t.Errorf("%s: the second request is another", c.name)
		}
		if err := c.do(node); err != nil || len(first.received()) != 1 {
			t.Errorf("%s: the first server is asked again: %v", c.name, err)
		}
	}
}

func TestTheErrorCoversAllServers(t *testing.T) {
	alive := start(t, says(503, "application/problem+json", `{"type":"urn:gatehouse:problem:unavailable","detail":"there is no majority"}`))
	first, second := testport.Reserve(t), testport.Reserve(t)
	down := "https://" + first + ",https://" + second
	for servers, want := range map[string]string{alive.URL + "," + down: "answered: there is no majority", down: "no answer from"} {
		node, err := client.New(client.Config{Server: servers, CA: alive.ca(), Key: key})
		if err != nil {
			t.Fatal(err)
		}
		_, err = node.Status(t.Context())
		require.ErrorIs(t, err, client.ErrUnreachable, servers)
		for _, part := range []string{want, first, second} {
			if !strings.Contains(err.Error(), part) {
				t.Errorf("%q lacks %q", err, part)
			}
		}
	}
}
