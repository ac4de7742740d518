package gate

import (
	"context"
	"net"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/task"
)

// pipes is a listener without sockets, on which a test's time can pass.
type pipes chan net.Conn

func (p pipes) Accept() (net.Conn, error) {
	if c, ok := <-p; ok {
		return c, nil
	}
	return nil, net.ErrClosed
}
func (p pipes) Close() error   { close(p); return nil }
func (p pipes) Addr() net.Addr { return &net.TCPAddr{} }

func (p pipes) dial(context.Context, string, string) (net.Conn, error) {
	near, far := net.Pipe()
	p <- far
	return near, nil
}

func TestARequestLastsWhileItHasProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var protocols http.Protocols
		protocols.SetUnencryptedHTTP2(true)
		server := &http.Server{Protocols: &protocols, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			assert.NoError(t, http.NewResponseController(w).SetWriteDeadline(time.Now().Add(stallTimeout)), "setting the deadline")
			ctx, answered := postponeOnProgress(r.Context(), w)
			defer answered()
			for range 60 {
				time.Sleep(time.Minute)
				task.NoteProgress(ctx)
			}
			if r.URL.Path == "/stalls" {
				<-ctx.Done()
			}
		})}
		listener := make(pipes)
		go func() { assert.ErrorIs(t, server.Serve(listener), http.ErrServerClosed, "the end of the server") }()
		defer server.Close()
		client := &http.Client{Transport: &http.Transport{Protocols: &protocols, DialContext: listener.dial}}

		answer, err := client.Get("http://node.test/ends")
		require.NoError(t, err, "an hour's request")
		_ = answer.Body.Close() // only the status matters

		began := time.Now()
		_, err = client.Get("http://node.test/stalls")
		assert.Error(t, err, "a request that stalls")
		assert.Equal(t, time.Hour+stallTimeout, time.Since(began), "when the stalled request ends")
	})
}
