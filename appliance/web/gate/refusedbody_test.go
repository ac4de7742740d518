package gate

import (
	"bufio"
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/web/rest"
)

func TestRefusalOfALargeBodyArrives(t *testing.T) {
	s := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, body := watchBody(w, r)
		body.announce()
		rest.WriteProblem(w, "", problem.New(problem.NotAPicture, "the reason"))
		body.drain(true)
	}))
	defer s.Close()
	const size = 64 << 20
	for name, sent := range map[string]int{"a client that reads last": size, "a client that waits": 0} {
		c, err := tls.Dial("tcp", s.Listener.Addr().String(), s.Client().Transport.(*http.Transport).TLSClientConfig)
		require.NoError(t, err, name)
		defer c.Close()
		_, err = c.Write(append(fmt.Appendf(nil, "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: %d\r\n\r\n", size), make([]byte, sent)...))
		require.NoError(t, err, name)
		answer, err := http.ReadResponse(bufio.NewReader(c), nil)
		require.NoError(t, err, name)
		text, err := io.ReadAll(answer.Body)
		require.NoError(t, err, name)
		assert.Contains(t, string(text), "the reason", name)
		assert.True(t, answer.Close, "%s: the connection is closed", name)
	}
}

func TestLateAnswerIsStillSent(t *testing.T) {
	s := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		out := &responseWriter{ResponseWriter: w}
		assert.NoError(t, http.NewResponseController(out).SetWriteDeadline(time.Unix(1, 0)), "setting the deadline")
		out.WriteHeader(http.StatusAccepted)
	}))
	defer s.Close()
	answer, err := s.Client().Get(s.URL)
	require.NoError(t, err)
	defer answer.Body.Close()
	assert.Equal(t, http.StatusAccepted, answer.StatusCode, "the status")
}
