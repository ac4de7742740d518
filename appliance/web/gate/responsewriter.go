package gate

import (
	"net/http"
	"sync/atomic"
	"time"
)

// answerTimeout is the least time that a client has to take a response, however long its handler has worked.
const answerTimeout = 10 * time.Second

// responseWriter records the status and size of a response.
type responseWriter struct {
	http.ResponseWriter
	code     int
	bytes    int64
	deadline atomic.Pointer[time.Time] // for writing; progress sets it from other goroutines

	beforeError func() // called before the header of an error response is written; may be nil
}

func (a *responseWriter) WriteHeader(code int) {
	a.begin(code)
	if code >= http.StatusBadRequest && a.beforeError != nil {
		a.beforeError()
	}
	a.ResponseWriter.WriteHeader(code)
}

func (a *responseWriter) Write(b []byte) (int, error) {
	a.begin(http.StatusOK)
	n, err := a.ResponseWriter.Write(b)
	a.bytes += int64(n)
	return n, err
}

// begin records the status, and renews a deadline that the handler's work has used up. Over HTTP/1, the response could otherwise not
// be written, although its work is done.
func (a *responseWriter) begin(code int) {
	if a.code != 0 {
		return
	}
	a.code = code
	least := time.Now().Add(answerTimeout)
	if at := a.deadline.Load(); at != nil && !at.IsZero() && at.Before(least) {
		_ = a.SetWriteDeadline(least) // the response meets the same error
	}
}

// SetWriteDeadline is called by http.ResponseController.
func (a *responseWriter) SetWriteDeadline(at time.Time) error {
	a.deadline.Store(&at)
	return http.NewResponseController(a.ResponseWriter).SetWriteDeadline(at)
}

// Unwrap returns the underlying writer for http.ResponseController.
func (a *responseWriter) Unwrap() http.ResponseWriter { return a.ResponseWriter }
