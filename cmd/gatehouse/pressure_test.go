package main_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/store/testtier"
)

// submit sends a whole verification once, and does not wait for its decision.
func (c *testCluster) submit(ctx context.Context, n *client.Client, reference string) (_ *api.Session, err error) {
	v := client.Verification{Session: sessionRequest(reference)}
	for to, b := range map[**client.Picture][]byte{&v.DocumentFront: c.document, &v.Selfie: c.selfie} {
		if *to, err = client.NewPicture(bytes.NewReader(b), int64(len(b))); err != nil {
			return nil, err
		}
	}
	return n.Verify(ctx, reference, 0, v)
}

// waitForJobs waits until the workers are done with submitted sessions, and records them as acknowledged. It returns the states
// of those that got no decision.
func (c *testCluster) waitForJobs(ids []string) (undecided []api.SessionState) {
	c.Helper()
	ctx, cancel := context.WithTimeout(c.Context(), clusterTimeout)
	defer cancel()
	for _, id := range ids {
		a := &api.Session{State: api.SessionStateSubmitted}
		for a.State == api.SessionStateSubmitted || a.State == api.SessionStateProcessing {
			var err error
			if a, err = retry(ctx, func() (*api.Session, error) { return c.anyNode.Session(ctx, id, maxWait) }); err != nil {
				c.Fatalf("session %s still waits for a worker: %v", id, err)
			}
		}
		if c.recordAcked(a); a.Decision == nil {
			undecided = append(undecided, a.State)
		}
	}
	return undecided
}

// raftTerm returns the line of a node's metrics that has its Raft term.
func (s *testNode) raftTerm(t *testing.T) string {
	t.Helper()
	code, metrics := s.get(t, "/metrics", s.key(t, "admin"))
	line := regexp.MustCompile(`(?m)^gatehouse_raft_term .*`).FindString(metrics)
	if line == "" {
		t.Fatalf("the metrics have no term: %d %.200s", code, metrics)
	}
	return line
}

// A limit that is too low must not look like damaged data, for which an administrator would replace the node.
func TestTooLittleAddressSpace(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	const script = `ulimit -v 3500000 && exec "$0" run --data "$1" --listen 127.0.0.1:0`
	run(t, exec.CommandContext(t.Context(), "sh", "-c", script, binary, filepath.Join(t.TempDir(), "data"))).
		requireFailure(t, 1, "limited to 3.3 GiB", "LimitAS")
}

// The kernel refuses the leader any more memory while it verifies. Unlike a kill, that runs the code behind each failed
// allocation. Nothing that was acknowledged is lost, no verification is left waiting, and the node comes back. A verification
// may end without a decision, because a decoder that dies for lack of memory looks like one that a damaged picture has crashed.
func TestOutOfMemory(t *testing.T) {
	testtier.Chaos(t)
	c := startCluster(t, binary)
	victim := c.nodes[0]
	c.transferLeadership(victim)
	c.assertServing("with enough memory", victim)
	stop := c.startTraffic()
	c.waitForWrites(3)
	first, err := retry(t.Context(), func() (*api.Session, error) { return c.submit(t.Context(), c.branch[victim], "first") })
	require.NoError(t, err)
	accepted := []string{first.Id}
	require.NoError(t, unix.Prlimit(victim.PID(), unix.RLIMIT_DATA, &unix.Rlimit{Cur: 1, Max: 1}, nil)) // 0 would mean no limit
	for i := 0; i < 50 && victim.Runs(); i++ {
		if a, err := c.submit(t.Context(), c.branch[victim], fmt.Sprint("starved ", i)); err == nil {
			accepted = append(accepted, a.Id)
		}
	}
	ended := victim.Wait(clusterTimeout)
	why := regexp.MustCompile(`out of memory|cannot allocate memory|bad_alloc|pthread_create failed`).FindString(victim.log.String())
	require.False(t, victim.Runs(), "the node has not run out of memory: Runs: %v", ended)
	require.NotEmpty(t, why, "the node has not run out of memory: why")
	c.waitForWrites(3) // the other two continue
	victim.start(t)
	ctx, cancel := context.WithTimeout(t.Context(), clusterTimeout)
	defer cancel()
	require.NoError(t, victim.Ready(ctx))
	t.Logf("%q with %d accepted verifications; ready %v after the restart", why, len(accepted), time.Since(victim.Began).Round(time.Millisecond))
	stop()
	if undecided := c.waitForJobs(accepted); len(undecided) > 0 {
		t.Errorf("without a decision: %v", undecided)
	}
	c.assertServing("after the restart", victim)
	c.waitForEqualStates()
	c.assertNoLostWrites()
	victim.stop(t)
}

// dialAtMost returns a dialer that waits while n of its connections are open.
func dialAtMost(n int) func(context.Context, string, string) (net.Conn, error) {
	open := make(chan struct{}, n)
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		select {
		case open <- struct{}{}:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
		conn, err := new(net.Dialer).DialContext(ctx, network, address)
		if err != nil {
			<-open
			return nil, err
		}
		return countedConn{conn, sync.OnceFunc(func() { <-open })}, nil
	}
}

type countedConn struct {
	net.Conn
	release func()
}

func (c countedConn) Close() error {
	defer c.release()
	return c.Conn.Close()
}

// For five seconds, the leader gets ten times the requests that a client may make, and ten times the verifications that two
// cores can decide, while four addresses hold all of its connections. It refuses the excess, and stays in office.
func TestFloodLeavesRaftAlive(t *testing.T) {
	testtier.Chaos(t)
	const (
		ticks, tick     = 100, 50 * time.Millisecond
		requestsPerTick = 100 // 2,000 per second, and one verification beside them
		addresses, held = 4, 512
	)
	c := startCluster(t, binary)
	leader := c.nodes[0]
	// Each waiting request dials. On a slow machine they would exceed their address's share, and be closed without an answer.
	dial := dialAtMost(held / 4)
	flooder := func(name string) *client.Client {
		leader.createClient(t, name, "operator")
		n, err := client.New(client.Config{Server: leader.Address, CA: readFile(t, leader.CA), Key: leader.key(t, name), Once: true, Dial: dial})
		require.NoError(t, err)
		return n
	}
	creator, verifier := flooder("creator"), flooder("verifier")
	c.transferLeadership(leader)
	term := leader.raftTerm(t)
	for i := range addresses * held {
		from := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 0, byte(2+i%addresses))}}
		conn, err := from.DialContext(t.Context(), "tcp", strings.TrimPrefix(leader.Address, "https://"))
		require.NoError(t, err)
		t.Cleanup(func() { conn.Close() })
	}

	var (
		flood    sync.WaitGroup
		mu       sync.Mutex
		statuses = map[int]int{}
		verified []string
	)
	count := func(a *api.Session, err error) {
		mu.Lock()
		defer mu.Unlock()
		switch p := (*client.Problem)(nil); {
		case err == nil && a.State == api.SessionStateCreated:
			statuses[http.StatusCreated]++
			c.recordAcked(a)
		case err == nil:
			statuses[http.StatusAccepted]++
			verified = append(verified, a.Id)
		case errors.As(err, &p) && (p.Status == http.StatusTooManyRequests || p.Status == http.StatusServiceUnavailable):
			statuses[p.Status]++
		default:
			t.Errorf("neither accepted nor refused: %v", err)
		}
	}
	ctx, cancel := context.WithTimeout(t.Context(), clusterTimeout)
	defer cancel()
	stop := c.startTraffic() // of a branch that behaves; it fails the test if a write is not answered
	pace := time.NewTicker(tick)
	defer pace.Stop()
	for i := range ticks {
		<-pace.C
		flood.Go(func() { count(c.submit(ctx, verifier, fmt.Sprint("verified ", i))) })
		for j := range requestsPerTick {
			reference := fmt.Sprint("created ", i, " ", j)
			flood.Go(func() { count(creator.CreateSession(ctx, reference, sessionRequest(reference))) })
		}
	}
	flood.Wait()
	c.waitForWrites(1)
	stop()
	t.Logf("answers by status: %v", statuses)
	assert.NotZero(t, statuses[http.StatusCreated], "the leader must accept some of the flood, and refuse the rest: statuses[http.StatusCreated]")
	assert.NotZero(t, statuses[http.StatusAccepted], "the leader must accept some of the flood, and refuse the rest: statuses[http.StatusAccepted]")
	assert.NotZero(t, statuses[http.StatusTooManyRequests],
		"the leader must accept some of the flood, and refuse the rest: statuses[http.StatusTooManyRequests]")
	if undecided := c.waitForJobs(verified); len(undecided) > 0 {
		t.Errorf("accepted verifications ended without a decision: %v", undecided)
	}
	for _, s := range c.nodes {
		if now := s.raftTerm(t); now != term {
			t.Errorf("there was an election: %s, before the flood %s", now, term)
		}
	}
	c.waitForEqualStates()
	c.assertNoLostWritesOn(c.nodes[1])
}
