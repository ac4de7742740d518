package https

import (
	"bufio"
	"bytes"
	"crypto/tls"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"

	"gatehouse/store/testwait"
)

// site is a Server whose deadlines a test can expire.
type site struct {
	net.Listener
	client *tls.Config

	mu    sync.Mutex
	conns []*watchedConn
}

// watchedConn remembers which deadlines the server has set.
type watchedConn struct {
	net.Conn
	mu                  sync.Mutex
	read, write, closed bool
}

func (c *watchedConn) SetDeadline(at time.Time) error {
	return errors.Join(c.SetReadDeadline(at), c.SetWriteDeadline(at))
}

func (c *watchedConn) SetReadDeadline(at time.Time) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.read = !at.IsZero()
	return c.Conn.SetReadDeadline(at)
}

func (c *watchedConn) SetWriteDeadline(at time.Time) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.write = !at.IsZero()
	return c.Conn.SetWriteDeadline(at)
}

func (c *watchedConn) Close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.closed = true
	return c.Conn.Close()
}

// expire lets the deadlines that are set pass, and reports whether the server has closed the connection.
func (c *watchedConn) expire() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.read {
		_ = c.Conn.SetReadDeadline(time.Unix(1, 0)) // fails only if it is closed
	}
	if c.write {
		_ = c.Conn.SetWriteDeadline(time.Unix(1, 0))
	}
	return c.closed
}

func (s *site) Accept() (net.Conn, error) {
	c, err := s.Listener.Accept()
	if err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.conns = append(s.conns, &watchedConn{Conn: c})
	return s.conns[len(s.conns)-1], nil
}

// awaitTimeout expires the deadlines of the newest connection until the server closes it.
func (s *site) awaitTimeout(t *testing.T) {
	t.Helper()
	s.mu.Lock()
	c := s.conns[len(s.conns)-1]
	s.mu.Unlock()
	testwait.For(t, "the server to close the connection", c.expire)
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func serve(t *testing.T, handler http.HandlerFunc) *site {
	t.Helper()
	donor := httptest.NewTLSServer(nil) // of a certificate
	donor.Close()
	server, err := Listen("127.0.0.1:0")
	check(t, err)
	s := &site{client: donor.Client().Transport.(*http.Transport).TLSClientConfig}
	server.Wrap(func(l net.Listener) net.Listener { s.Listener = l; return s })
	server.Prepare(handler, &tls.Config{Certificates: donor.TLS.Certificates}, slog.New(slog.DiscardHandler))
	ended := make(chan error, 1)
	go func() { ended <- server.Serve() }()
	t.Cleanup(func() { check(t, errors.Join(server.Close(), <-ended)) })
	return s
}

func (s *site) dial(t *testing.T, protocol string) net.Conn {
	t.Helper()
	config := s.client.Clone()
	config.NextProtos = []string{protocol}
	c, err := tls.Dial("tcp", s.Addr().String(), config)
	check(t, err)
	t.Cleanup(func() { c.NetConn().Close() })
	check(t, c.SetDeadline(time.Now().Add(5*time.Minute)))
	return c
}

// dialHTTP2 opens a connection whose flow control never holds the server back.
func (s *site) dialHTTP2(t *testing.T) *http2.Framer {
	t.Helper()
	c := s.dial(t, "h2")
	_, err := io.WriteString(c, http2.ClientPreface)
	frames := http2.NewFramer(c, c)
	check(t, errors.Join(err, frames.WriteSettings(http2.Setting{ID: http2.SettingInitialWindowSize, Val: 1 << 30}), frames.WriteWindowUpdate(0, 1<<30)))
	return frames
}

// get returns the header frame of a request, with one further header.
func get(t *testing.T, stream uint32, value string) http2.HeadersFrameParam {
	t.Helper()
	var block bytes.Buffer
	fields := hpack.NewEncoder(&block)
	for _, f := range [][2]string{{":method", "GET"}, {":scheme", "https"}, {":authority", "x"}, {":path", "/"}, {"x", value}} {
		check(t, fields.WriteField(hpack.HeaderField{Name: f[0], Value: f[1], Sensitive: true}))
	}
	return http2.HeadersFrameParam{StreamID: stream, BlockFragment: block.Bytes(), EndHeaders: true, EndStream: true}
}

func TestHiddenRequestIsNeverServed(t *testing.T) {
	s := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/first" {
			t.Errorf("%s was served", r.URL.Path)
		}
		if _, err := io.Copy(io.Discard, r.Body); err != nil {
			w.WriteHeader(http.StatusBadRequest)
		}
	})
	const first, hidden = "POST /first HTTP/1.1\r\nHost: x\r\n", "GET /hidden HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n"
	for name, c := range map[string]struct {
		request string
		status  int
	}{
		"a length and chunks":    {first + "Content-Length: 57\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n", 200},
		"a folded encoding":      {first + "Content-Length: 57\r\nTransfer-Encoding:\r\n chunked\r\n\r\n0\r\n\r\n", 200},
		"chunks in HTTP/1.0":     {"POST /first HTTP/1.0\r\nConnection: keep-alive\r\nTransfer-Encoding: chunked\r\n\r\n", 200},
		"two lengths":            {first + "Content-Length: 0\r\nContent-Length: 52\r\n\r\n", 400},
		"an unknown encoding":    {first + "Transfer-Encoding: xchunked\r\n\r\n0\r\n\r\n", 501},
		"a bare LF after a size": {first + "Transfer-Encoding: chunked\r\n\r\n1\nx\r\n0\r\n\r\n", 400},
		"a space before a colon": {first + "Transfer-Encoding : chunked\r\n\r\n0\r\n\r\n", 400},
	} {
		conn := s.dial(t, "http/1.1")
		_, err := io.WriteString(conn, c.request+hidden)
		check(t, err)
		in := bufio.NewReader(conn)
		a, err := http.ReadResponse(in, nil)
		check(t, err)
		a.Body.Close()
		assert.Equal(t, c.status, a.StatusCode, "%s: StatusCode: %s", name, a.Status)
		if second, err := http.ReadResponse(in, nil); err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("%s: the connection stays open: %v, %v", name, second, err)
		}
	}
	frames := s.dialHTTP2(t)
	check(t, frames.WriteHeaders(get(t, 1, "y\r\n\r\n"+hidden)))
	for {
		f, err := frames.ReadFrame()
		check(t, err)
		if reset, ok := f.(*http2.RSTStreamFrame); ok && reset.ErrCode == http2.ErrCodeProtocol {
			return
		} else if f.Header().StreamID == 1 {
			t.Fatalf("a line break in an HTTP/2 header: %v", f)
		}
	}
}

func TestIdleConnectionIsClosed(t *testing.T) {
	s := serve(t, func(http.ResponseWriter, *http.Request) {})
	conn := s.dial(t, "http/1.1")
	_, err := io.WriteString(conn, "GET / HTTP/1.1\r\nHost: x\r\n\r\n")
	check(t, err)
	a, err := http.ReadResponse(bufio.NewReader(conn), nil)
	check(t, err)
	if a.Body.Close(); a.Close {
		t.Error("an ordinary request ends its connection")
	}
	s.awaitTimeout(t)
}

// The handler sets a deadline as the gate does. With HTTP/2, that alone does not end a blocked write.
func TestClientThatStopsReadingIsDropped(t *testing.T) {
	begun, ended := make(chan struct{}, 1), make(chan error, 1)
	s := serve(t, func(w http.ResponseWriter, _ *http.Request) {
		err := http.NewResponseController(w).SetWriteDeadline(time.Now().Add(time.Hour))
		begun <- struct{}{}
		for piece, n := make([]byte, 64<<10), 0; err == nil && n < 8<<10; n++ { // far more than a socket's buffers
			_, err = w.Write(piece)
		}
		ended <- err
	})
	for _, request := range []func() error{
		func() error {
			_, err := io.WriteString(s.dial(t, "http/1.1"), "GET / HTTP/1.1\r\nHost: x\r\n\r\n")
			return err
		},
		func() error { return s.dialHTTP2(t).WriteHeaders(get(t, 1, "")) },
	} {
		check(t, request())
		<-begun
		s.awaitTimeout(t)
		if <-ended == nil {
			t.Error("the whole response was written")
		}
	}
}

func TestResetStreamsStartFewHandlers(t *testing.T) {
	const streams, concurrent = 5000, 250 // the latter is net/http's limit
	var started atomic.Int32
	release := make(chan struct{})
	defer close(release)
	s := serve(t, func(http.ResponseWriter, *http.Request) { started.Add(1); <-release })
	frames := s.dialHTTP2(t)
	var err error
	for id := uint32(1); id < 2*streams && err == nil; id += 2 {
		err = errors.Join(frames.WriteHeaders(get(t, id, "")), frames.WriteRSTStream(id, http2.ErrCodeCancel))
	}
	for err == nil {
		_, err = frames.ReadFrame()
	}
	if errors.Is(err, os.ErrDeadlineExceeded) || started.Load() > concurrent {
		t.Errorf("%d handlers were started, and then: %v", started.Load(), err)
	}
}

func TestEndlessHeadersEndTheConnection(t *testing.T) {
	s := serve(t, func(http.ResponseWriter, *http.Request) { t.Error("the request was served") })
	frames, head := s.dialHTTP2(t), get(t, 1, "")
	head.EndHeaders = false
	var field bytes.Buffer
	check(t, hpack.NewEncoder(&field).WriteField(hpack.HeaderField{Name: "x", Value: string(bytes.Repeat([]byte("~"), 16_000)), Sensitive: true}))
	err := frames.WriteHeaders(head)
	for n := 0; err == nil && n < 16_000; n++ { // 256 MB, far more than a socket's buffers
		err = frames.WriteContinuation(1, false, field.Bytes())
	}
	if err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("the server keeps the connection: %v", err)
	}
}
