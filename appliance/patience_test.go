package appliance_test

import (
	"bufio"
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

	"gatehouse/appliance"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/testtier"
)

// deadlineRecorder records the latest read deadline that was set.
type deadlineRecorder struct {
	net.Listener
	mu      sync.Mutex
	longest time.Duration
}

func (a *deadlineRecorder) Accept() (net.Conn, error) {
	c, err := a.Listener.Accept()
	return recordingConn{c, a}, err
}

// reset returns the latest deadline since the previous call.
func (a *deadlineRecorder) reset() (far time.Duration) {
	a.mu.Lock()
	defer a.mu.Unlock()
	far, a.longest = a.longest, 0
	return far
}

type recordingConn struct {
	net.Conn
	recorder *deadlineRecorder
}

func (c recordingConn) SetReadDeadline(at time.Time) error {
	c.recorder.mu.Lock()
	c.recorder.longest = max(c.recorder.longest, time.Until(at))
	c.recorder.mu.Unlock()
	return c.Conn.SetReadDeadline(at)
}

// With HTTP/1.1 deadlines cut to a second, a missing body holds no resources, and a received body's deadline
// does not cancel a slow response.
func TestPatience(t *testing.T) {
	testtier.Full(t)
	testtier.Sequential(t)
	const limit = time.Second
	var in *appliance.Node
	listener := &deadlineRecorder{}
	n := appliancetest.Start(t, appliancetest.Opened(func(n *appliance.Node) {
		in = n
		n.WrapListener(func(l net.Listener) net.Listener {
			listener.Listener = shortDeadlineListener{l, limit}
			return listener
		})
	}))
	listener.reset()
	t.Run("before a credential", func(t *testing.T) {
		for name, credential := range map[string]string{"nobody": "", "somebody unknown": "Authorization: Bearer gh_x\r\n"} {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				conn := dialHTTP1(t, n)
				// So small that net/http waits for it before it answers.
				fmt.Fprintf(conn, "POST /v1/sessions HTTP/1.1\r\nHost: x\r\n%sContent-Type: application/json\r\nContent-Length: 100\r\n\r\n{", credential)
				all := bufio.NewReader(conn)
				res, err := http.ReadResponse(all, nil)
				require.NoError(t, err)
				_, err = io.Copy(io.Discard, res.Body)
				require.NoError(t, err)
				assert.Equal(t, 401, res.StatusCode, "res.StatusCode: %s", res.Status)
				if _, err := all.ReadByte(); err != io.EOF {
					t.Errorf("the connection is held: %v", err)
				}
			})
		}
	})
	// Ten seconds (anonymousTimeout), not the sixty of a body.
	far := listener.reset()
	assert.Positive(t, far, "whoever shows no credential may take %v: far", far)
	assert.LessOrEqual(t, far, 11*time.Second, "whoever shows no credential may take %v: far", far)
	t.Run("after it", func(t *testing.T) { testSlowResponses(t, n, in, limit) })
}

// testSlowResponses checks that a response may take longer than its request's body deadline.
func testSlowResponses(t *testing.T, n *appliancetest.Node, in *appliance.Node, limit time.Duration) {
	op := n.Home.Key(t, access.Operator)
	p := appliancetest.Evidence(t)
	form := appliancetest.VerificationForm(t, p.Document, p.Selfie)
	t.Run("a wait", func(t *testing.T) {
		t.Parallel()
		id := op.Create(t)
		conn := dialHTTP1(t, n)
		start := time.Now()
		fmt.Fprintf(conn, "GET /v1/sessions/%s?wait=1500ms HTTP/1.1\r\nHost: x\r\nGatehouse-Version: 3\r\n"+
			"Authorization: Bearer %s\r\n\r\n", id, op.Key)
		a := readResponse(t, conn)
		require.NotNil(t, a, "readResponse")
		assert.Equal(t, 200, a.Status, "Status: %+v", a)
		assert.GreaterOrEqual(t, time.Since(start), limit, "Since")
	})
	t.Run("a wait after a body", func(t *testing.T) {
		t.Parallel()
		in.Jobs().Pause()
		defer in.Jobs().Resume()
		conn := dialHTTP1(t, n)
		start := time.Now()
		fmt.Fprintf(conn, "POST /v1/verifications?wait=30s HTTP/1.1\r\nHost: x\r\nGatehouse-Version: 3\r\n"+
			"Authorization: Bearer %s\r\nContent-Type: %s\r\nContent-Length: %d\r\n\r\n%s",
			op.Key, form.Kind, len(form.Bytes), form.Bytes)
		time.AfterFunc(3*limit/2, in.Jobs().Resume)
		a := readResponse(t, conn)
		require.NotNil(t, a, "readResponse")
		require.Equal(t, 200, a.Status, "Status: %+v", a)
		require.GreaterOrEqual(t, time.Since(start), 3*limit/2, "Since")
		assert.Equal(t, "approved", a.Text(t, "state"), "state: %s", a.Body)
	})
	t.Run("events", func(t *testing.T) {
		t.Parallel()
		id := op.Create(t)
		conn := dialHTTP1(t, n)
		fmt.Fprintf(conn, "GET /v1/sessions/%s/events HTTP/1.1\r\nHost: x\r\nGatehouse-Version: 3\r\n"+
			"Authorization: Bearer %s\r\n\r\n", id, op.Key)
		res, err := http.ReadResponse(bufio.NewReader(conn), nil)
		require.NoError(t, err)
		lines := bufio.NewScanner(res.Body)
		next := func(state string) {
			t.Helper()
			for lines.Scan() {
				if strings.HasPrefix(lines.Text(), "data: ") {
					if !strings.Contains(lines.Text(), `"state":"`+state+`"`) {
						t.Errorf("told %s, want %s", lines.Text(), state)
					}
					return
				}
			}
			t.Fatalf("the stream ended before %s: %v", state, lines.Err())
		}
		next("created")
		time.Sleep(3 * limit / 2)
		op.Put(t, id, "selfie", p.Selfie).Want(t, 200)
		next("collecting")
	})
}
