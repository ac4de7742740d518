package https

import (
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestStopEndsWebSocketsAndWaitsForThem(t *testing.T) {
	var u upgrades
	var hasEnded atomic.Bool
	begun := make(chan struct{})
	handler := u.track(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		close(begun)
		<-r.Context().Done()
		hasEnded.Store(true)
	}))
	r := httptest.NewRequest(http.MethodGet, "/", nil)
	r.Header.Set("Upgrade", "WebSocket")
	go handler.ServeHTTP(httptest.NewRecorder(), r)
	<-begun

	u.stop()
	u.wait(t.Context())
	assert.True(t, hasEnded.Load(), "the handler has returned")
	late := httptest.NewRecorder()
	handler.ServeHTTP(late, r)
	assert.Equal(t, http.StatusServiceUnavailable, late.Code, "a later request")
}
