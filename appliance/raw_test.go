package appliance_test

import (
	"bufio"
	"bytes"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"

	"gatehouse/appliance"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/testtier"
)

// dialHTTP1 opens a connection on which the test writes HTTP/1.1 itself.
func dialHTTP1(t *testing.T, n *appliancetest.Node) *tls.Conn {
	t.Helper()
	c, err := tls.Dial("tcp", n.Address(), &tls.Config{RootCAs: n.Roots(t), MinVersion: tls.VersionTLS13, NextProtos: []string{"http/1.1"}})
	require.NoError(t, err)
	t.Cleanup(func() { c.Close() })
	require.NoError(t, c.SetDeadline(time.Now().Add(5*time.Minute)))
	return c
}

// readResponse reads the response. It returns nil if the connection was closed.
func readResponse(t *testing.T, c net.Conn) *appliancetest.Response {
	t.Helper()
	res, err := http.ReadResponse(bufio.NewReader(c), nil)
	if err != nil {
		return nil
	}
	defer res.Body.Close()
	b, err := io.ReadAll(res.Body)
	if err != nil {
		t.Errorf("an answer is cut off: %v", err)
	}
	return &appliancetest.Response{Status: res.StatusCode, Header: res.Header, Body: b}
}

// The body does not match its headers.
func TestBodyThatLies(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	home := n.Tenant(t)
	op := home.Key(t, access.Operator)
	picture := string(appliancetest.Evidence(t).Selfie)
	chunk := func(s string) string { return fmt.Sprintf("%x\r\n%s\r\n", len(s), s) }
	for _, c := range []struct {
		name, headers, body string
		status              int
		kind                string // problem kind; "" for net/http's own response
	}{
		{"longer than said, early", "Content-Length: 100000\r\n", picture[:200], 400, "malformed"},
		{"longer than said", "Content-Length: 184000\r\n", picture[:100000], 400, "malformed"},
		{"no end of chunks", "Transfer-Encoding: chunked\r\n", chunk(picture[:5000]), 400, "malformed"},
		{"no end of chunks, early", "Transfer-Encoding: chunked\r\n", chunk(picture[:100]), 400, "malformed"},
		{"a chunk that is no number", "Transfer-Encoding: chunked\r\n", chunk(picture[:5000]) + "zz\r\nxx\r\n0\r\n\r\n", 400, "malformed"},
		{"a chunk of a negative size", "Transfer-Encoding: chunked\r\n", chunk(picture[:5000]) + "-1\r\nxx\r\n0\r\n\r\n", 400, "malformed"},
		{"a chunk of an endless size", "Transfer-Encoding: chunked\r\n", chunk(picture[:5000]) + "ffffffffffffffffff\r\nxx\r\n0\r\n\r\n", 400, "malformed"},
		{"a chunk longer than said", "Transfer-Encoding: chunked\r\n", "5\r\n" + picture[:600] + "\r\n0\r\n\r\n", 400, "malformed"},
		{"too large by its header", "Content-Length: 104857601\r\n", "", 413, "too-large"},
		{"no length", "", picture, 422, "not-a-picture"},
		{"a negative length", "Content-Length: -1\r\n", picture, 400, ""},
		{"a length that is none", "Content-Length: 1e3\r\n", picture, 400, ""},
		{"two lengths", "Content-Length: 5\r\nContent-Length: 6\r\n", picture, 400, ""},
		{"another encoding", "Transfer-Encoding: gzip, chunked\r\n", chunk(picture) + "0\r\n\r\n", 501, ""},
		{"chunked twice", "Transfer-Encoding: chunked\r\nTransfer-Encoding: chunked\r\n", chunk(picture) + "0\r\n\r\n", 501, ""},
		{"a space before the colon", "Content-Length : 5\r\n", picture[:5], 400, ""},
		{"a folded header", "X: y\r\n Content-Length: 5\r\n", "", 422, "not-a-picture"},
		{"large headers", "X: " + strings.Repeat("x", 64<<10) + "\r\n", "", 431, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			id := op.Create(t)
			conn := dialHTTP1(t, n)
			fmt.Fprintf(conn, "PUT /v1/sessions/%s/evidence/selfie HTTP/1.1\r\nHost: x\r\nGatehouse-Version: 3\r\n"+
				"Authorization: Bearer %s\r\nContent-Type: image/jpeg\r\n%s\r\n%s",
				id, op.Key, c.headers, c.body)
			if err := conn.CloseWrite(); err != nil {
				t.Log(err) // the node was faster
			}
			a := readResponse(t, conn)
			if a == nil {
				t.Fatal("no answer")
			}
			assert.Equal(t, c.status, a.Status, "Status: %.300s, %s", a.Body, c.kind)
			assert.Equal(t, c.kind, a.Problem(t), "Problem")
			if s := op.Do(t, "GET", "/v1/sessions/"+id, nil); s.Text(t, "state") != "created" {
				t.Errorf("something was kept: %s", s.Body)
			}
		})
	}
	for line := range strings.Lines(n.Log()) {
		if strings.Contains(line, `"level":"ERROR"`) {
			t.Errorf("what a client does is called an error of the node: %s", line)
		}
	}
}

// Content-Length bounds the body. The excess is parsed as another, invalid request.
func TestBodyLongerThanItsLength(t *testing.T) {
	t.Parallel()
	n := appliancetest.NodeOf(t)
	op := n.Tenant(t).Key(t, access.Operator)
	id := op.Create(t)
	conn := dialHTTP1(t, n)
	picture := appliancetest.Evidence(t).Selfie
	fmt.Fprintf(conn,
		"PUT /v1/sessions/%s/evidence/selfie HTTP/1.1\r\nHost: x\r\nGatehouse-Version: 3\r\n"+
			"Authorization: Bearer %s\r\nContent-Type: image/jpeg\r\nContent-Length: 1000\r\n\r\n%s",
		id, op.Key, picture[:3000])
	in := bufio.NewReader(conn)
	first, err := http.ReadResponse(in, nil)
	require.NoError(t, err)
	require.Equal(t, 200, first.StatusCode, "first.StatusCode: %v", first)
	b, err := io.ReadAll(first.Body)
	require.NoError(t, err, "%s", b)
	assert.Contains(t, string(b), `"bytes":1000`)
	if second, err := http.ReadResponse(in, nil); err == nil && second.StatusCode != 400 {
		t.Errorf("the rest was answered %s", second.Status)
	}
}

// shortDeadlineListener lets a read that has a deadline block for at most limit. The time between two reads does not count,
// because the node spends it on its own work.
type shortDeadlineListener struct {
	net.Listener
	limit time.Duration
}

func (h shortDeadlineListener) Accept() (net.Conn, error) {
	c, err := h.Listener.Accept()
	return &shortDeadlineConn{Conn: c, limit: h.limit}, err
}

type shortDeadlineConn struct {
	net.Conn
	limit time.Duration

	mu       sync.Mutex
	deadline time.Time // as the node has set it
}

func (c *shortDeadlineConn) SetDeadline(at time.Time) error {
	return errors.Join(c.SetReadDeadline(at), c.SetWriteDeadline(at))
}

func (c *shortDeadlineConn) SetReadDeadline(at time.Time) error {
	c.mu.Lock()
	c.deadline = at
	c.mu.Unlock()
	return c.restartLimit()
}

func (c *shortDeadlineConn) Read(b []byte) (int, error) {
	if err := c.restartLimit(); err != nil {
		return 0, err
	}
	return c.Conn.Read(b)
}

func (c *shortDeadlineConn) restartLimit() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if soon := time.Now().Add(c.limit); c.deadline.After(soon) {
		return c.Conn.SetReadDeadline(soon)
	}
	return c.Conn.SetReadDeadline(c.deadline)
}

// A slow sender gets a response and holds no resources.
func TestSlowBody(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	const limit = time.Second
	n := appliancetest.Start(t, appliancetest.Opened(func(n *appliance.Node) {
		n.WrapListener(func(l net.Listener) net.Listener { return shortDeadlineListener{l, limit} })
	}))
	op := n.Home.Key(t, access.Operator)
	id := op.Create(t)
	p := appliancetest.Evidence(t)
	form := appliancetest.VerificationForm(t, p.Document, p.Selfie)
	head := func(method, path, kind string, length int) string {
		return fmt.Sprintf("%s %s HTTP/1.1\r\nHost: x\r\nGatehouse-Version: 3\r\n"+
			"Authorization: Bearer %s\r\nContent-Type: %s\r\nContent-Length: %d\r\n\r\n",
			method, path, op.Key, kind, length)
	}
	evidence := "/v1/sessions/" + id + "/evidence/selfie"
	t.Run("at once", func(t *testing.T) {
		testStalledRequests(t, n, map[string]string{
			"a picture, nothing":  head("PUT", evidence, "image/jpeg", 1000),
			"a picture, a bit":    head("PUT", evidence, "image/jpeg", 1000) + string(p.Selfie[:100]),
			"a picture, half":     head("PUT", evidence, "image/jpeg", 100000) + string(p.Selfie[:50000]),
			"JSON":                head("POST", "/v1/sessions", "application/json", 100) + "{",
			"a form, nothing":     head("POST", "/v1/verifications", form.Kind, len(form.Bytes)),
			"a form, half":        head("POST", "/v1/verifications", form.Kind, len(form.Bytes)) + string(form.Bytes[:len(form.Bytes)/2]),
			"a body that is none": head("POST", "/v1/sessions/"+id+"/submit", "image/jpeg", 100),
			"no whole header":     "PUT " + evidence + " HTTP/1.1\r\nHost: x\r\n",
			"nothing":             "",
		})
	})
	if s := op.Do(t, "GET", "/v1/sessions/"+id, nil); s.Text(t, "state") != "created" {
		t.Errorf("something was kept: %s", s.Body)
	}
}

// testStalledRequests sends the beginning of each request, and checks that the node gives up on it. All time out together.
func testStalledRequests(t *testing.T, n *appliancetest.Node, all map[string]string) {
	conns := map[string]net.Conn{}
	for name, sent := range all {
		conns[name] = dialHTTP1(t, n)
		_, err := io.WriteString(conns[name], sent)
		require.NoError(t, err, "sending %s", name)
	}
	for name, sent := range all {
		t.Run(name, func(t *testing.T) {
			conn := conns[name]
			a := readResponse(t, conn)
			if a == nil {
				if strings.Contains(sent, "Content-Length") {
					t.Error("no answer")
				}
				return
			}
			assert.Equal(t, 408, a.Status, "Status: %s", a.Body)
			if strings.Contains(sent, "Content-Length") {
				assert.Equal(t, "too-slow", a.Problem(t), "Problem: %s", a.Body)
			}
		})
	}
}

// A client that is still sending misses a refusal if the stream is reset. So the node first drains enough for
// a verification's two pictures, and more for an authenticated caller.
func TestRefusalWaitsForTheBody(t *testing.T) {
	testtier.Sequential(t)
	t.Parallel()
	n := appliancetest.NodeOf(t)
	op := n.Tenant(t).Key(t, access.Operator)
	const pictures = 16 << 20 // maxAnonymousDrain
	for _, c := range []struct {
		name, key       string
		size            int
		status, problem string
		whole           bool
	}{
		{"somebody unknown", "gh_unknown", pictures, "401", "unauthorized", true},
		{"somebody unknown who goes on", "gh_unknown", 3 * pictures, "401", "unauthorized", false},
		{"a client without the role", op.Key, 3 * pictures, "403", "forbidden", true},
	} {
		t.Run(c.name, func(t *testing.T) {
			status, answer, sent := upload(t, n, c.key, c.size)
			assert.Equal(t, c.status, status, "status %q: status", status)
			assert.Contains(t, answer, "urn:gatehouse:problem:"+c.problem, "status %q", status)
			if c.whole && sent != c.size {
				t.Errorf("answered after %d of %d bytes", sent, c.size)
			}
			if !c.whole && (sent < pictures || sent > pictures+1<<20) { // plus what is buffered
				t.Errorf("%d bytes were taken", sent)
			}
		})
	}
}

// upload sends a body over HTTP/2, as far as the node accepts it, until the response arrives.
func upload(t *testing.T, n *appliancetest.Node, key string, size int) (status, answer string, sent int) {
	t.Helper()
	c, err := tls.Dial("tcp", n.Address(), &tls.Config{RootCAs: n.Roots(t), MinVersion: tls.VersionTLS13, NextProtos: []string{"h2"}})
	require.NoError(t, err)
	defer c.Close()
	require.NoError(t, c.SetDeadline(time.Now().Add(5*time.Minute)))
	_, err = io.WriteString(c, http2.ClientPreface)
	require.NoError(t, err)
	frames := http2.NewFramer(c, c)
	frames.ReadMetaHeaders = hpack.NewDecoder(4096, nil)
	var head bytes.Buffer
	fields := hpack.NewEncoder(&head)
	for _, f := range [][2]string{{":method", "POST"}, {":scheme", "https"}, {":authority", n.Address()}, {":path", "/v1/tenants"},
		{"content-type", "application/json"}, {"authorization", "Bearer " + key}} {
		require.NoError(t, fields.WriteField(hpack.HeaderField{Name: f[0], Value: f[1]}))
	}
	err = errors.Join(frames.WriteSettings(), frames.WriteHeaders(http2.HeadersFrameParam{StreamID: 1, BlockFragment: head.Bytes(), EndHeaders: true}))
	const window = 65_535                           // RFC 9113, 6.9.2
	room := map[uint32]int{0: window, 1: window}    // of the connection, and of the stream
	for part := make([]byte, 16<<10); err == nil; { // the largest frame that each must take: 4.2
		if k := min(len(part), size-sent, room[0], room[1]); k > 0 {
			sent, room[0], room[1] = sent+k, room[0]-k, room[1]-k
			err = frames.WriteData(1, sent == size, part[:k])
			continue
		}
		var f http2.Frame
		if f, err = frames.ReadFrame(); err != nil {
			break
		}
		switch f := f.(type) {
		case *http2.SettingsFrame:
			if first, ok := f.Value(http2.SettingInitialWindowSize); ok {
				room[1] += int(first) - window
			}
			if !f.IsAck() {
				err = frames.WriteSettingsAck()
			}
		case *http2.WindowUpdateFrame:
			room[f.StreamID] += int(f.Increment)
		case *http2.MetaHeadersFrame:
			status = f.PseudoValue("status")
		case *http2.DataFrame:
			if answer += string(f.Data()); f.StreamEnded() {
				return status, answer, sent
			}
		case *http2.RSTStreamFrame, *http2.GoAwayFrame:
			t.Fatalf("after %d bytes, status %q and %q: %v", sent, status, answer, f)
		}
	}
	t.Fatalf("after %d bytes, status %q and %q: %v", sent, status, answer, err)
	return
}
