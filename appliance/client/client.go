// Package client is a Go client for the API in appliance/api. It has one method for each operation that the
// command line needs, and uses the API's own types. In all methods, key is the idempotency key; if it is empty, a random
// one is used.
//
// It must never trust a certificate other than those it is given, follow a redirect with its credential, or
// retry a request that could take effect twice. Its errors must never contain a credential or request data.
//
// A program outside the repository needs the release's gatehouse-go.zip, but no other module and no C compiler. Its go.mod
// points to the unpacked folder:
//
//	require gatehouse v0.0.0
//
//	replace gatehouse => ./gatehouse-go
//
// The folder example holds a whole program.
package client

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"gatehouse/appliance/api"
)

// Config specifies the node to call and the credentials to use.
type Config struct {
	Server      string           // https://host[:port]; a comma-separated list enables failover
	CA          []byte           // PEM: the only roots that are trusted
	Key         string           // API key; optional
	Certificate *tls.Certificate // client certificate; optional
	// Token, if not nil, replaces Key. It is called for each request, and returns an OAuth2 access token that
	// is still valid.
	Token func(context.Context) (string, error)
	// Once disables retries, so that a load test sees what the node refuses.
	Once bool
	// Dial connects to the node. If nil, a net.Dialer is used.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	// Version3 requests the responses of API version 3, which has the state "cancelled". The default is
	// version 2, so that a program meets no value that it was not written for.
	Version3 bool
}

func (c Config) apiVersion() api.ApiVersion {
	if c.Version3 {
		return api.ApiVersionN3
	}
	return api.ApiVersionN2
}

// Client calls one node, or the nodes of one cluster. It is safe for concurrent use.
type Client struct {
	servers []*url.URL
	current atomic.Uint32 // selects the current server
	isTrial atomic.Bool
	key     string
	token   func(context.Context) (string, error)
	noRetry bool // sends each request once
	version api.ApiVersion
	http    *http.Client
	http1   *http.Client // for upgrades, which HTTP/2 does not have
}

// IsTrial reports whether an answer so far came from a trial, which never serves real people.
func (c *Client) IsTrial() bool { return c.isTrial.Load() }

const (
	dialTimeout = 10 * time.Second
	// pingAfter is the idle time before a connection is probed. Only that limits the wait for a response: a node ends
	// a request that has stalled, and may take any time over one that has not.
	pingAfter   = 15 * time.Second
	pingTimeout = 15 * time.Second
	// failoverTimeout replaces dialTimeout, pingAfter and pingTimeout if there is another server to try. A
	// lost SYN is resent after one and three seconds (RFC 6298). A connected server that hangs is abandoned
	// after ten, by which time its peers have given up on it too (after eight, see package membership). Slow
	// calls are not cut off, because the node still answers pings.
	failoverTimeout = 5 * time.Second
)

// New returns a Client. It does not connect.
func New(c Config) (*Client, error) {
	var servers []*url.URL
	for _, address := range strings.Split(c.Server, ",") {
		server, err := parseServer(strings.TrimSpace(address))
		if err != nil {
			return nil, err
		}
		servers = append(servers, server)
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(c.CA) {
		return nil, fmt.Errorf("%w: the node's CA file contains no certificate; use the PEM file written by the node", ErrConfig)
	}
	t := &tls.Config{MinVersion: tls.VersionTLS13, RootCAs: roots}
	if c.Certificate != nil {
		t.Certificates = []tls.Certificate{*c.Certificate}
	}
	connect, silence, pong := dialTimeout, pingAfter, pingTimeout
	if len(servers) > 1 {
		connect, silence, pong = failoverTimeout, failoverTimeout, failoverTimeout
	}
	dial := c.Dial
	if dial == nil {
		dial = (&net.Dialer{Timeout: connect}).DialContext
	}
	keepResponse := func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	var protocols http.Protocols
	protocols.SetHTTP2(true)
	caller := &http.Client{
		// No proxy: the node is on the bank's own network.
		Transport: &http.Transport{
			TLSClientConfig:     t,
			Protocols:           &protocols,
			HTTP2:               &http.HTTP2Config{SendPingTimeout: silence, PingTimeout: pong},
			DialContext:         dial,
			TLSHandshakeTimeout: connect,
			MaxIdleConnsPerHost: 1,
		},
		CheckRedirect: keepResponse,
	}
	upgrader := &http.Client{
		Transport: &http.Transport{
			TLSClientConfig:       t.Clone(),
			DialContext:           dial,
			TLSHandshakeTimeout:   connect,
			ResponseHeaderTimeout: silence + pong,
			IdleConnTimeout:       time.Second, // only a refusal leaves its connection idle
		},
		CheckRedirect: keepResponse,
	}
	return &Client{
		servers: servers,
		key:     c.Key,
		token:   c.Token,
		noRetry: c.Once,
		version: c.apiVersion(),
		http:    caller,
		http1:   upgrader,
	}, nil
}

// CloseIdleConnections closes the connections that no call is using. The client remains usable.
func (c *Client) CloseIdleConnections() { c.http.CloseIdleConnections() }

func parseServer(address string) (*url.URL, error) {
	server, err := url.Parse(address)
	if err != nil {
		// the cause would quote the address, which may contain a password
		return nil, fmt.Errorf("%w: the address must have the form https://host:port", ErrConfig)
	}
	if server.Scheme != "https" || server.Host == "" || server.User != nil || server.Path != "" && server.Path != "/" ||
		server.RawQuery != "" || server.Fragment != "" {
		return nil, fmt.Errorf("%w: the server's address must be https://host:port, without anything else", ErrConfig)
	}
	return &url.URL{Scheme: "https", Host: server.Host}, nil
}

// server returns the current server and its position.
func (c *Client) server() (*url.URL, uint32) {
	at := c.current.Load()
	return c.servers[int(at)%len(c.servers)], at
}

// failOver switches to the next server, unless another goroutine already has. It returns false if there is
// only one.
func (c *Client) failOver(from uint32) bool {
	if len(c.servers) == 1 {
		return false
	}
	c.current.CompareAndSwap(from, from+1)
	return true
}

// Host returns the current server's host, for display.
func (c *Client) Host() string {
	s, _ := c.server()
	return s.Host
}
