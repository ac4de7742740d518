package main_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/internal/process"
	"gatehouse/store/testport"
)

const (
	// clusterTimeout is the timeout for a cluster whose nodes start and stop on two busy cores.
	clusterTimeout = 5 * time.Minute
	maxWait        = 30 * time.Second // the longest wait that a node allows
)

// testCluster is a cluster of three nodes of the real binary or another release, and the writes that they
// acknowledged.
type testCluster struct {
	*testing.T
	nodes            []*testNode                  // server-1, -2, -3; Node is nil while stopped
	branch, admin    map[*testNode]*client.Client // clients of one node each
	anyNode          *client.Client               // the branch's client, with failover
	document, selfie []byte

	mu    sync.Mutex
	acked map[string]ackedSession // by session
}

// ackedSession is a session as it was acknowledged.
type ackedSession struct {
	state    api.SessionState
	evidence int
}

// startCluster starts three voters of a program, with the profiles admin and branch.
func startCluster(t *testing.T, program string) *testCluster {
	t.Helper()
	c := &testCluster{T: t, document: specimenJPEG(t), selfie: readFile(t, obama2), acked: map[string]ackedSession{}}
	dir := t.TempDir()
	t.Cleanup(func() {
		for _, s := range c.nodes {
			if s.Node != nil {
				s.Kill()
			}
			if t.Failed() {
				said := s.log.String()
				t.Logf("%s said at the end:\n%s", filepath.Base(s.Data), said[max(0, len(said)-8000):])
			}
		}
	})
	for i := range 3 {
		s := &testNode{dir: dir}
		s.Program = process.Program{Binary: program, Data: filepath.Join(dir, fmt.Sprintf("server-%d", i+1)), Log: &s.log,
			Flags: []string{"--listen", testport.Reserve(t)}}
		c.nodes = append(c.nodes, s)
		peer, name := testport.Reserve(t), filepath.Base(s.Data)
		if i == 0 {
			s.Flags = append(s.Flags, "--peer", peer, "--node-name", name)
			s.start(t)
			mustRun(t, "setup", "--server", s.Address, "--ca", s.CA, "--code", s.SetupCode, "--organisation", "Bank", "--profile", s.profile("admin"))
			s.createClient(t, "branch", "operator", "auditor", "reviewer")
			continue
		}
		o := run(t, exec.Command(program, "cluster", "join", c.nodes[0].invite(t), "--data", s.Data, "--peer", peer, "--name", name))
		require.Zero(t, o.code, "exit code: %+v", o)
		s.start(t)
	}
	c.createClients()
	for _, s := range c.nodes {
		c.nodes[0].waitForMember(t, filepath.Base(s.Data), "a voter", func(m *memberJSON) bool { return m != nil && m.Up && m.Role != "joining" })
	}
	return c
}

// createClients creates the API clients from the profiles' keys, and makes the profiles trust all nodes.
func (c *testCluster) createClients() {
	c.Helper()
	var ca []byte
	var servers []string
	for _, s := range c.nodes {
		ca, servers = append(ca, readFile(c.T, s.CA)...), append(servers, s.Address)
	}
	call := func(profile, servers string) *client.Client {
		n, err := client.New(client.Config{Server: servers, CA: ca, Key: c.nodes[0].key(c.T, profile)})
		require.NoError(c, err)
		return n
	}
	c.anyNode = c.failoverClient("branch")
	c.branch = map[*testNode]*client.Client{}
	c.admin = map[*testNode]*client.Client{}
	for _, s := range c.nodes {
		c.branch[s], c.admin[s] = call("branch", s.Address), call("admin", s.Address)
	}
	for _, name := range []string{"admin", "branch"} {
		b, err := json.Marshal(map[string]string{"server": servers[0], "ca": string(ca), "key": c.nodes[0].key(c.T, name)})
		if err == nil {
			err = os.WriteFile(c.nodes[0].profile(name), b, 0o600)
		}
		require.NoError(c, err)
	}
}

func (c *testCluster) running() (all []*testNode) {
	for _, s := range c.nodes {
		if s.Node != nil {
			all = append(all, s)
		}
	}
	return all
}

// retry retries a request with an idempotency key until it gets a response, as a branch system does. A
// refusal is returned at once.
func retry[T any](ctx context.Context, ask func() (T, error)) (T, error) {
	for end := time.Now().Add(clusterTimeout); ; {
		a, err := ask()
		var p *client.Problem
		if err == nil || ctx.Err() != nil || time.Now().After(end) || errors.As(err, &p) && p.Status < 500 && p.Status != http.StatusTooManyRequests {
			return a, err
		}
		time.Sleep(50 * time.Millisecond)
	}
}

func sessionRequest(reference string) api.SessionRequest {
	return api.SessionRequest{Kind: api.SessionKindIdentity, SubjectRef: &reference,
		Consent: api.Consent{Channel: api.ConsentChannelBranch, TextVersion: "1", GivenAt: time.Now().UTC()}}
}

// createSession creates a session.
func (c *testCluster) createSession(ctx context.Context, n *client.Client, reference string) (*api.Session, error) {
	in := sessionRequest(reference)
	a, err := retry(ctx, func() (*api.Session, error) { return n.CreateSession(ctx, reference, in) })
	if err == nil {
		c.recordAcked(a)
	}
	return a, err
}

// verify verifies a person.
func (c *testCluster) verify(ctx context.Context, n *client.Client, reference string) error {
	v := client.Verification{Session: sessionRequest(reference)}
	for to, b := range map[**client.Picture][]byte{&v.DocumentFront: c.document, &v.Selfie: c.selfie} {
		var err error
		if *to, err = client.NewPicture(bytes.NewReader(b), int64(len(b))); err != nil {
			return err
		}
	}
	a, err := retry(ctx, func() (*api.Session, error) { return n.Verify(ctx, reference, maxWait, v) })
	for tries := 3; err == nil && a.Decision == nil && tries > 0; tries-- {
		a, err = retry(ctx, func() (*api.Session, error) { return n.Session(ctx, a.Id, maxWait) })
	}
	if err != nil {
		return err
	}
	if a.Decision == nil || len(a.Evidence) != 2 {
		return fmt.Errorf("session %s is %s, with %d pictures and the decision %v", a.Id, a.State, len(a.Evidence), a.Decision)
	}
	c.recordAcked(a)
	return nil
}

func (c *testCluster) recordAcked(a *api.Session) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.acked[a.Id] = ackedSession{a.State, len(a.Evidence)}
}

func (c *testCluster) ackedCount() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.acked)
}

// startTraffic writes to any reachable node until stop is called.
func (c *testCluster) startTraffic() (stop func()) {
	c.Helper()
	ctx, cancel := context.WithCancel(c.Context())
	var done sync.WaitGroup
	done.Go(func() {
		for i := 0; ctx.Err() == nil; i++ {
			if _, err := c.createSession(ctx, c.anyNode, fmt.Sprintf("traffic %d", i)); err != nil && ctx.Err() == nil {
				c.Error(err)
			}
			time.Sleep(200 * time.Millisecond)
		}
	})
	stop = func() { cancel(); done.Wait() }
	c.Cleanup(stop)
	return stop
}

// assertServing checks that every running node accepts a write that all others show at once, and verifies a person
// on each of the given nodes.
func (c *testCluster) assertServing(when string, verifying ...*testNode) {
	c.Helper()
	var all sync.WaitGroup
	for _, s := range verifying {
		all.Go(func() {
			at := when + ", a person at " + filepath.Base(s.Data)
			assert.NoError(c, c.verify(c.Context(), c.branch[s], at), at)
		})
	}
	for _, s := range c.running() {
		all.Go(func() {
			name := filepath.Base(s.Data)
			made, err := c.createSession(c.Context(), c.branch[s], when+" at "+name)
			if err != nil {
				c.Errorf("%s: %s failed: %v", when, name, err)
				return
			}
			for _, other := range c.running() {
				if _, err := retry(c.Context(), func() (*api.Session, error) { return c.branch[other].Session(c.Context(), made.Id, 0) }); err != nil {
					c.Errorf("%s: %s does not show what %s has answered: %v", when, filepath.Base(other.Data), name, err)
				}
			}
		})
	}
	all.Wait()
}

// waitForWrites waits until this many more writes are acknowledged.
func (c *testCluster) waitForWrites(by int) {
	c.Helper()
	for from, end := c.ackedCount(), time.Now().Add(clusterTimeout); c.ackedCount() < from+by; time.Sleep(20 * time.Millisecond) {
		if time.Now().After(end) {
			c.Fatalf("of %d writes %d were answered in %v", by, c.ackedCount()-from, clusterTimeout)
		}
	}
}

// transferLeadership transfers leadership to a node if needed, and waits until all running nodes agree.
func (c *testCluster) transferLeadership(by *testNode) {
	c.Helper()
	name := filepath.Base(by.Data)
	for end := time.Now().Add(clusterTimeout); ; time.Sleep(50 * time.Millisecond) {
		agreed := true
		for _, s := range c.running() {
			m := s.member(c.T, name)
			agreed = agreed && m != nil && m.Role == "leader"
		}
		if agreed {
			return
		}
		if time.Now().After(end) {
			c.Fatalf("%s does not lead", name)
		}
		by.runAs(c.T, "admin", "cluster", "transfer", name) // refused while it lags, or leads already
	}
}

// waitForEqualStates waits until the nodes that run have the same state.
func (c *testCluster) waitForEqualStates() {
	c.Helper()
	for end := time.Now().Add(clusterTimeout); ; time.Sleep(100 * time.Millisecond) {
		seen := map[string]bool{}
		for _, s := range c.running() {
			of, err := retry(c.Context(), func() (*api.Cluster, error) { return c.admin[s].Cluster(c.Context()) })
			require.NoError(c, err)
			for _, m := range of.Members {
				if m.Node == s.id(c.T) {
					seen[fmt.Sprint(*m.AppliedIndex, *m.StateHash)] = true
				}
			}
		}
		if len(seen) == 1 {
			return
		}
		if time.Now().After(end) {
			c.Fatalf("the states stay apart: %v", seen)
		}
	}
}

// id returns the node's id.
func (s *testNode) id(t *testing.T) string {
	t.Helper()
	var f struct{ Node string }
	require.NoError(t, json.Unmarshal(readFile(t, filepath.Join(s.Data, "node.json")), &f))
	return f.Node
}

// assertNoLostWrites checks that every node shows all that was acknowledged, with its pictures.
func (c *testCluster) assertNoLostWrites() {
	c.Helper()
	var all sync.WaitGroup
	for _, s := range c.running() {
		all.Go(func() { c.assertNoLostWritesOn(s) })
	}
	all.Wait()
}

func (c *testCluster) assertNoLostWritesOn(s *testNode) {
	n, name := c.branch[s], filepath.Base(s.Data)
	for id, was := range c.acked {
		a, err := retry(c.Context(), func() (*api.Session, error) { return n.Session(c.Context(), id, 0) })
		if err != nil || a.State != was.state || len(a.Evidence) != was.evidence {
			c.Errorf("%s: session %s is %+v, it was %+v; %v", name, id, a, was, err)
			continue
		}
		for _, e := range a.Evidence {
			var b bytes.Buffer
			_, err := retry(c.Context(), func() (string, error) {
				b.Reset()
				return n.Evidence(c.Context(), id, api.Slot(e.Slot), api.PurposeReview, &b)
			})
			require.NoError(c, err, "%s, %s, %s", name, e.Slot, id)
			if !bytes.Equal(b.Bytes(), c.selfie) {
				assert.Equal(c, c.document, b.Bytes(), "Buffer: %s, %s, %s", name, e.Slot, id)
			}
		}
	}
}

// failoverClient returns a client of all nodes, with the key of one of the first node's profiles.
func (c *testCluster) failoverClient(profile string) *client.Client {
	c.Helper()
	var config client.Config
	var servers []string
	for _, s := range c.nodes {
		config.CA = append(config.CA, readFile(c.T, s.CA)...)
		servers = append(servers, s.Address)
	}
	config.Server = strings.Join(servers, ",")
	config.Key = c.nodes[0].key(c.T, profile)

	n, err := client.New(config)
	require.NoError(c, err)
	return n
}
