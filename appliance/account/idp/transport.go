// Package idp deals with the bank's identity provider: how a node connects to it, which settings are valid, and the
// access tokens that it issues to API clients. Package staff has the sign-in of people.
package idp

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"io"
	"net/http"
	"sync"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"

	"gatehouse/appliance/base/egress"
)

const (
	// Timeout limits each request. Ten seconds is plenty within a bank's network.
	Timeout = 10 * time.Second
	// maxResponse limits a response, in bytes. Key sets and discovery documents are a few KB.
	maxResponse = 1 << 20
	// ForbiddenAdvice says what to do about egress.ErrForbidden.
	ForbiddenAdvice = "the node's operator can allow the network with 'gatehouse run --provider-allow', or name a proxy with --provider-proxy"
)

// Transport is an HTTP transport that connects only to allowed networks, and to the hosts that have a proxy.
type Transport struct {
	direct, proxied *http.Transport
	proxies         egress.Proxies
	now             func() time.Time

	mu  sync.Mutex
	off time.Duration // offset of our clock from the last response's Date
}

// NewTransport returns a Transport that trusts the host's CAs and those in authority, which is PEM.
func NewTransport(allow egress.Networks, proxies egress.Proxies, dialer egress.Dialer, authority string, now func() time.Time) (*Transport, error) {
	roots, err := x509.SystemCertPool()
	if err != nil {
		return nil, err
	}
	roots.AppendCertsFromPEM([]byte(authority)) // the PEM was validated when it was stored
	direct := &http.Transport{DialContext: allow.Restrict(dialer), TLSClientConfig: &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12},
		DisableKeepAlives: true, MaxResponseHeaderBytes: 64 << 10}
	return &Transport{direct: direct, proxied: proxies.Tunnel(direct, dialer), proxies: proxies, now: now}, nil
}

// ClientContext returns a context that makes the OIDC and OAuth2 libraries use this transport.
func (l *Transport) ClientContext(ctx context.Context) context.Context {
	return oidc.ClientContext(ctx, l.Client())
}

// Client returns an HTTP client that follows no redirects.
func (l *Transport) Client() *http.Client {
	return &http.Client{Transport: l, Timeout: Timeout, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
}

// RoundTrip records the provider's clock offset and limits the size of the response.
func (l *Transport) RoundTrip(r *http.Request) (*http.Response, error) {
	route := l.direct
	if l.proxies.For(r.URL) != nil {
		route = l.proxied
	}
	a, err := route.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	if at, err := http.ParseTime(a.Header.Get("Date")); err == nil {
		l.mu.Lock()
		l.off = l.now().Sub(at)
		l.mu.Unlock()
	}
	a.Body = struct {
		io.Reader
		io.Closer
	}{io.LimitReader(a.Body, maxResponse), a.Body}
	return a, nil
}

// Skew returns by how much this node's clock was ahead of the provider's at the last response.
func (l *Transport) Skew() time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.off
}
