// Package https runs a node's TLS listeners and manages the certificate that they serve.
package https

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"time"
)

const (
	// HTTP/2 receive buffers, which bound how much of an upload waits in memory to be encrypted. With Go's
	// defaults of about 1 MB, an upload used 0.9 to 1.2 MB of memory; with these it uses 0.6 MB.
	connectionBuffer = 512 << 10
	streamBuffer     = 256 << 10
	// writeStall closes an HTTP/2 connection whose client reads nothing for this long. A handler's deadline cannot
	// do that: it resets the stream with a frame, which waits behind the blocked write.
	writeStall = time.Minute
)

// Server is a listener and its HTTP server. The API has one, and so do the console and the capture page if
// they have their own addresses.
type Server struct {
	listener net.Listener
	server   *http.Server
	proxies  []netip.Prefix
	upgrades upgrades
}

// Listen binds the address. A node calls it before the slow parts of startup, so that a port in use is
// reported early.
func Listen(address string) (*Server, error) {
	l, err := net.Listen("tcp", address)
	if err != nil {
		return nil, err
	}
	return &Server{listener: l}, nil
}

// Prepare sets the server's handler, TLS configuration and log. It must be called before Serve.
func (s *Server) Prepare(handler http.Handler, config *tls.Config, log *slog.Logger) {
	handler = s.upgrades.track(handler)
	s.server = &http.Server{Handler: closeAfterAmbiguousBody(handler), TLSConfig: config, ReadHeaderTimeout: 10 * time.Second, IdleTimeout: 2 * time.Minute,
		MaxHeaderBytes: 32 << 10, ErrorLog: slog.NewLogLogger(log.Handler(), slog.LevelDebug),
		HTTP2: &http.HTTP2Config{MaxReceiveBufferPerConnection: connectionBuffer, MaxReceiveBufferPerStream: streamBuffer, WriteByteTimeout: writeStall}}
}

// closeAfterAmbiguousBody ends a connection after a request whose end a proxy may have seen elsewhere, so that the
// rest of its body cannot pass as another request (RFC 9112, 6.1). This concerns every chunked request and all of
// HTTP/1.0, because net/http removes the conflicting header before a handler can see it.
func closeAfterAmbiguousBody(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if len(r.TransferEncoding) > 0 || !r.ProtoAtLeast(1, 1) {
			w.Header().Set("Connection", "close")
		}
		next.ServeHTTP(w, r)
	})
}

// ExemptProxies lifts the connection limit per address for reverse proxies, which connect for many clients. It
// must be called before Serve.
func (s *Server) ExemptProxies(proxies []netip.Prefix) { s.proxies = proxies }

// Serve accepts connections until Shutdown or Close is called.
func (s *Server) Serve() error {
	limited := newLimitListener(s.listener, maxConnections, maxConnectionsPerIP)
	limited.exempt = s.proxies
	if err := s.server.ServeTLS(limited, "", ""); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

// Shutdown stops the server after the requests in progress have finished.
func (s *Server) Shutdown(ctx context.Context, log *slog.Logger) {
	s.upgrades.stop()
	if err := s.server.Shutdown(ctx); err != nil {
		log.Warn("requests were interrupted", "error", err)
		s.server.Close()
	}
	s.upgrades.wait(ctx)
}

// Close closes the listener and all connections at once.
func (s *Server) Close() error {
	if s.server != nil {
		s.upgrades.stop()
		return errors.Join(s.server.Close(), ignoreClosed(s.listener.Close()))
	}
	return s.listener.Close()
}

func ignoreClosed(err error) error {
	if errors.Is(err, net.ErrClosed) {
		return nil
	}
	return err
}

// ListensOnAll reports whether the server listens on all addresses of this host.
func (s *Server) ListensOnAll() bool { return s.Addr().IP.IsUnspecified() }

// Address returns the address at which a client on this host reaches the server.
func (s *Server) Address() string {
	a := s.Addr()
	if s.ListensOnAll() { // no certificate includes 0.0.0.0
		return fmt.Sprintf("127.0.0.1:%d", a.Port)
	}
	return a.String()
}

// Addr returns the address that the server listens on.
func (s *Server) Addr() *net.TCPAddr { return s.listener.Addr().(*net.TCPAddr) }

// Wrap replaces the listener by one that wraps it. It must be called before Serve.
func (s *Server) Wrap(wrap func(net.Listener) net.Listener) { s.listener = wrap(s.listener) }
