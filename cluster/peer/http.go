package peer

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"

	"gatehouse/cluster/pki"
)

const (
	// maxRequests limits concurrent requests per node and channel.
	maxRequests = 64
	idleTime    = 60 * time.Second
	headerTime  = 10 * time.Second
	maxHeader   = 16 << 10
)

// httpTransports holds a transport for each channel that uses HTTP/1.1.
type httpTransports map[Channel]*http.Transport

func (p *Port) newHTTPTransports() httpTransports {
	all := httpTransports{}
	for _, channel := range []Channel{RPC, Blob, Renewal} {
		all[channel] = &http.Transport{
			MaxIdleConnsPerHost: 8, MaxConnsPerHost: maxRequests, IdleConnTimeout: idleTime / 2, DisableCompression: true,
			ExpectContinueTimeout: time.Second, // lets a full node refuse before the body is sent
			DialTLSContext: func(ctx context.Context, _, address string) (net.Conn, error) {
				node, _, _ := strings.Cut(address, ":")
				c, err := p.Dial(ctx, node, channel)
				if err != nil {
					return nil, &DialError{node, err}
				}
				return c, nil
			},
		}
	}
	return all
}

func (c httpTransports) close() {
	for _, t := range c {
		t.CloseIdleConnections()
	}
}

// DialError reports that a node was not reached, so nothing of the request was sent.
type DialError struct {
	Node string
	Err  error
}

func (e *DialError) Error() string {
	return fmt.Sprintf("node %s cannot be reached: %v", e.Node, e.Err)
}
func (e *DialError) Unwrap() error { return e.Err }

// Do sends a request to a node on a channel. The URL has only a path and a query, and the request's context
// sets the timeout. It returns a *DialError if the node was not reached.
func (p *Port) Do(channel Channel, node string, r *http.Request) (*http.Response, error) {
	r.URL.Scheme, r.URL.Host, r.Host = "https", node, node
	return p.client[channel].RoundTrip(r)
}

// CloseIdle closes a channel's idle connections, so that the next request dials again.
func (p *Port) CloseIdle(channel Channel) { p.client[channel].CloseIdleConnections() }

type connKey struct{}

// SenderID returns the ID of the member that sent a request, or "" on the Join channel.
func SenderID(r *http.Request) string {
	if c, ok := r.Context().Value(connKey{}).(*Conn); ok {
		return c.Node
	}
	return ""
}

// Serve serves HTTP on a channel until the port is closed.
func (p *Port) Serve(channel Channel, h http.Handler) *http.Server {
	s := &http.Server{Handler: h, ReadHeaderTimeout: headerTime, IdleTimeout: idleTime, MaxHeaderBytes: maxHeader,
		ErrorLog:    slog.NewLogLogger(p.c.Log.Handler(), slog.LevelDebug),
		ConnContext: func(ctx context.Context, c net.Conn) context.Context { return context.WithValue(ctx, connKey{}, c) }}
	go func() { _ = s.Serve(p.Listener(channel)) }() // returns when the port closes
	return s
}

// JoinTransport returns a transport for the Join channel, used by nodes that are not yet members. The
// server's key fingerprint must start with key (nil accepts any), and its CA must have one of the given
// fingerprints. Once connected, the request's context sets the timeout.
func JoinTransport(cluster string, key []byte, authorities ...[32]byte) *http.Transport {
	return &http.Transport{DisableKeepAlives: true, DialTLSContext: func(ctx context.Context, network, address string) (net.Conn, error) {
		ctx, cancel := context.WithTimeout(ctx, 5*dialTimeout)
		defer cancel()
		raw, err := (&net.Dialer{}).DialContext(ctx, network, address)
		if err != nil {
			return nil, err
		}
		c := tls.Client(raw, &tls.Config{MinVersion: tls.VersionTLS13, NextProtos: []string{string(Join)}, InsecureSkipVerify: true,
			VerifyConnection: func(s tls.ConnectionState) error {
				if of := pki.Fingerprint(s.PeerCertificates[0]); !bytes.HasPrefix(of[:], key) {
					return fmt.Errorf("%w: the server's key does not match the key of the member with this address", ErrRefused)
				}
				for _, a := range s.PeerCertificates {
					if slices.Contains(authorities, pki.Fingerprint(a)) {
						// Ignore the certificate's validity period; the clocks are compared afterwards.
						return verifyIssuedBy(s.PeerCertificates[0], cluster, a)
					}
				}
				return fmt.Errorf("%w: it does not belong to the cluster that issued the invitation, or the authority has been rotated since: "+
					"create another invitation", ErrRefused)
			}})
		if err := c.HandshakeContext(ctx); err != nil {
			raw.Close()
			return nil, err
		}
		return struct{ net.Conn }{c}, nil // hides the TLS state, or the transport would interpret its ALPN protocol
	}}
}

func verifyIssuedBy(leaf *x509.Certificate, cluster string, authority *x509.Certificate) error {
	_, err := pki.Verify(leaf, cluster, []*x509.Certificate{authority}, leaf.NotBefore.Add(pki.Backdate))
	return err
}
