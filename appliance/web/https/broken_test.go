package https

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestMissedDeadlineIsNoTLSError(t *testing.T) {
	get := func(isLimited bool) error {
		s := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			assert.NoError(t, http.NewResponseController(w).SetWriteDeadline(time.Unix(1, 0)), "setting the deadline")
		}))
		if isLimited {
			s.Listener = newLimitListener(s.Listener, 1, 1)
		}
		s.StartTLS()
		defer s.Close()
		_, err := s.Client().Get(s.URL)
		return err
	}
	assert.ErrorContains(t, get(false), "bad record MAC", "with a plain listener")
	assert.ErrorIs(t, get(true), io.EOF, "with a node's")
}
