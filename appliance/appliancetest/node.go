// Package appliancetest runs a real appliance in the test's own process: real models, real files, real TLS on
// a free port, set up through its API. It is for tests only; the product must never import it. Every response
// that its clients receive is validated against the OpenAPI description.
package appliancetest

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"log/slog"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"sync"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance"
	"gatehouse/appliance/api"
	"gatehouse/appliance/base/clock"
	"gatehouse/appliance/base/egress"
	"gatehouse/appliance/base/egress/egresstest"
	"gatehouse/appliance/base/manual"
	"gatehouse/engine/enginetest"
)

// Option changes a node before it runs.
type Option func(*Node)

// Config changes the configuration.
func Config(change func(*appliance.Config)) Option { return func(n *Node) { change(&n.config) } }

// Trial makes the node a trial, as --accept-specimens does. By default it is live, with waivers for specimens and the conditions.
func Trial() Option {
	return Config(func(c *appliance.Config) {
		c.AcceptSpecimens = true
		c.Waivers = appliance.Waivers{}
	})
}

// Conditions makes the node take nobody until the conditions for going live are met, as a bank's does.
func Conditions() Option { return Config(func(c *appliance.Config) { c.Waivers.Conditions = false }) }

// Opened returns an option that calls do after the node is opened and before it runs.
func Opened(do func(*appliance.Node)) Option { return func(n *Node) { n.opened = do } }

// Port gives a single node a peer address. The node listens on a free port, and no other node joins it.
func Port() Option {
	return Config(func(c *appliance.Config) { c.Peer, c.PeerListen = "127.0.0.1:1", "127.0.0.1:0" })
}

// Node is one running appliance.
type Node struct {
	Data  string // directory
	Clock *Clock
	// Home is the first tenant. Its administrator also administers the cluster.
	Home *Tenant

	config   appliance.Config
	contract *contract
	log      *logBuffer
	opened   func(*appliance.Node)
	node     *appliance.Node
	http     *http.Client
	stop     func() error
}

// Start opens a node, serves, and sets it up. It is stopped when the test ends.
func Start(t testing.TB, options ...Option) *Node {
	t.Helper()
	n := Open(t, options...)
	n.Home = n.setUp(t)
	return n
}

// Open is Start without the set-up.
func Open(t testing.TB, options ...Option) *Node {
	t.Helper()
	n := &Node{Data: filepath.Join(t.TempDir(), "data"), Clock: &Clock{}, log: &logBuffer{}}
	n.contract = contracts.get("current", func() *contract { return describe(t) })
	models := modelConfigs.get("default", func() appliance.Config { return openModels(t) })
	n.config = appliance.Config{
		Data: n.Data, Listen: "127.0.0.1:0", Version: "test", Engine: models.Engine, Builtin: models.Builtin,
		Font:            func(name string) ([]byte, error) { return enginetest.ReadAsset("fonts/" + name) },
		Waivers:         appliance.Waivers{Specimens: true, Conditions: true},
		PrecheckTimeout: time.Hour,
		Manual:          fstest.MapFS{manual.APIFile: {Data: []byte(api.Page)}},
		Reserve:         1 << 20, Now: n.Clock.now, Log: slog.New(slog.NewJSONHandler(n.log, &slog.HandlerOptions{Level: slog.LevelDebug})),
	}
	for _, o := range options {
		o(n)
	}
	n.run(t)
	t.Cleanup(func() { n.end(t) })
	return n
}

// openModels returns a configuration with only the engine and the built-in packs.
func openModels(t testing.TB) appliance.Config {
	t.Helper()
	c := appliance.Config{Builtin: enginetest.Packs(t), Engine: enginetest.CachedConfig(t)}
	c.Engine.Pack = c.Builtin[0]
	return c
}

// confined gives a node a dialer that asks no name server and opens no connection, unless the test has set its own. A
// test that allows networks has started a receiver on 127.0.0.1, which the node may then reach.
func confined(c appliance.Config) appliance.Config {
	if c.EgressDialer.Intercept == nil {
		network := egresstest.New()
		if c.WebhookNetworks != nil || c.ProviderNetworks != nil {
			network.Admit("127.0.0.1")
		}
		c.EgressDialer = network.Dialer()
		if c.WebhookNetworks == nil { // so that a test can name a receiver that it never reaches
			c.WebhookNetworks = egress.PrivateNetworks()
		}
	}
	return c
}

func (n *Node) run(t testing.TB) {
	t.Helper()
	node, err := appliance.New(confined(n.config))
	require.NoError(t, err)
	ctx, cancel := context.WithCancel(context.Background())
	if err := node.Open(ctx); err != nil {
		cancel()
		t.Fatal(err)
	}
	if n.opened != nil {
		n.opened(node)
	}
	n.node = node
	n.http = n.Dial(t, nil)
	ended := make(chan error, 1)
	go func() { ended <- node.Run(ctx) }()
	n.stop = func() error {
		n.http.CloseIdleConnections() // otherwise net/http waits five seconds for an unused connection
		cancel()
		err := <-ended
		if e := node.Close(); err == nil {
			err = e
		}
		return err
	}
}

func (n *Node) end(t testing.TB) {
	assert.NoError(t, n.stop())
	// Go keeps the cleanups of a parallel test until all have ended. With the race detector, their nodes would fill 20 GB.
	n.node, n.stop = nil, nil
	log := n.Log()
	assert.NotContains(t, log, "panicked", "a handler panicked")
	assert.NotContains(t, log, "panic serving", "a handler panicked")
}

// Restart stops the node gracefully and starts it again on another port. If meanwhile is not nil, it runs in
// between.
func (n *Node) Restart(t testing.TB, meanwhile func()) {
	t.Helper()
	require.NoError(t, n.stop())
	if meanwhile != nil {
		meanwhile()
	}
	n.run(t)
}

// End stops the node for the rest of the test. It returns the cause if the node had exited by itself.
func (n *Node) End() error {
	stop := n.stop
	n.stop = func() error { return nil }
	return stop()
}

// RestartAfterFailure is like Restart for a node that has exited by itself. It returns the cause.
func (n *Node) RestartAfterFailure(t testing.TB, meanwhile func()) error {
	t.Helper()
	err := n.stop()
	meanwhile()
	n.run(t)
	return err
}

// Configuration returns the configuration that the node was opened with.
func (n *Node) Configuration() appliance.Config { return n.config }

// Change modifies the configuration for the node's next start.
func (n *Node) Change(by func(*appliance.Config)) { by(&n.config) }

// LoseKeyFile removes the first slot's key file.
func (n *Node) LoseKeyFile(t testing.TB) {
	t.Helper()
	require.NoError(t, os.Remove(n.Data+".seal"))
}

// Address returns the API's listen address.
func (n *Node) Address() string { return n.node.Address() }

// SetupCode returns the setup code of a node that is not set up yet.
func (n *Node) SetupCode() string { return n.node.SetupCode() }

// DemoLink returns the link of a demo's sign-in.
func (n *Node) DemoLink() string { return n.node.DemoLink() }

// Log returns the node's process log.
func (n *Node) Log() string { return n.log.String() }

// Certificate returns the node's own certificate.
func (n *Node) Certificate(t testing.TB) *x509.Certificate {
	t.Helper()
	b, err := os.ReadFile(n.node.CertificateFile())
	require.NoError(t, err)
	block, _ := pem.Decode(b)
	if block == nil {
		t.Fatal("the node's certificate is no PEM")
	}
	c, err := x509.ParseCertificate(block.Bytes)
	require.NoError(t, err)
	return c
}

// Roots returns a pool that holds the node's certificate file.
func (n *Node) Roots(t testing.TB) *x509.CertPool {
	t.Helper()
	b, err := os.ReadFile(n.node.CertificateFile())
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(b) {
		t.Fatalf("the node's certificate cannot be read: %v", err)
	}
	return pool
}

// Dial returns an HTTP client that pins the node's certificate, and presents own if it is not nil.
func (n *Node) Dial(t testing.TB, own *tls.Certificate) *http.Client {
	t.Helper()
	c := &tls.Config{RootCAs: n.Roots(t), MinVersion: tls.VersionTLS13}
	if own != nil {
		c.Certificates = []tls.Certificate{*own}
	}
	transport := &http.Transport{TLSClientConfig: c, ForceAttemptHTTP2: true}
	t.Cleanup(transport.CloseIdleConnections)
	return &http.Client{Transport: transport, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
}

// Clock is the real clock plus an offset. It can be stopped.
type Clock struct {
	mu      sync.Mutex
	ahead   time.Duration
	wrong   time.Duration
	stopped time.Time
}

func (c *Clock) now() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.stopped.IsZero() {
		return c.stopped
	}
	return clock.Shift(time.Now().Add(c.ahead), c.wrong)
}

// Now returns the node's current time.
func (c *Clock) Now() time.Time { return c.now() }

// SetError makes the clock wrong by d, as when a server's clock is stepped. No time passes.
func (c *Clock) SetError(d time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.wrong = d
}

// Advance lets the time d pass.
func (c *Clock) Advance(d time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.ahead += d
	if !c.stopped.IsZero() {
		c.stopped = c.stopped.Add(d)
	}
}

// Stop stops the clock until the test ends.
func (c *Clock) Stop(t testing.TB) {
	now := c.now()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.stopped = now
	t.Cleanup(func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.stopped = time.Time{}
	})
}

// logBuffer collects log output.
type logBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (l *logBuffer) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.Write(b)
}

func (l *logBuffer) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.String()
}

// ownNodes maps the name of a running test to the node that NodeOf has started for it.
var ownNodes sync.Map

// NodeOf returns the test's own node, or that of the test which it is a part of, and starts one if there is none. It
// lets helpers reach the node without passing it around.
func NodeOf(t testing.TB) *Node {
	t.Helper()
	for name := t.Name(); name != "."; name = path.Dir(name) {
		if n, ok := ownNodes.Load(name); ok {
			return n.(*Node)
		}
	}
	n := Start(t)
	ownNodes.Store(t.Name(), n)
	t.Cleanup(func() { ownNodes.Delete(t.Name()) })
	return n
}
