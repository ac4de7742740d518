package gate

import "net/http"

// responseWriter records the status and size of a response.
type responseWriter struct {
	http.ResponseWriter
	code  int
	bytes int64

	beforeError func() // called before the header of an error response is written; may be nil
}

func (a *responseWriter) WriteHeader(code int) {
	if a.code == 0 {
		a.code = code
	}
	if code >= http.StatusBadRequest && a.beforeError != nil {
		a.beforeError()
	}
	a.ResponseWriter.WriteHeader(code)
}

func (a *responseWriter) Write(b []byte) (int, error) {
	if a.code == 0 {
		a.code = http.StatusOK
	}
	n, err := a.ResponseWriter.Write(b)
	a.bytes += int64(n)
	return n, err
}

// Unwrap returns the underlying writer for http.ResponseController.
func (a *responseWriter) Unwrap() http.ResponseWriter { return a.ResponseWriter }
