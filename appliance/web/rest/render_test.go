package rest

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/store/keys"
)

func TestKeyThatHasNotArrivedAsksForARetry(t *testing.T) {
	t.Parallel()
	w := httptest.NewRecorder()
	WriteProblem(w, "req_1", fmt.Errorf("version 6 of the ring key: %w", keys.ErrUnknownKey))
	assert.Equal(t, http.StatusServiceUnavailable, w.Code, "the status")
	assert.Contains(t, w.Body.String(), "urn:gatehouse:problem:unavailable", "the problem")
	assert.Equal(t, "1", w.Header().Get("Retry-After"), "Retry-After")
}
