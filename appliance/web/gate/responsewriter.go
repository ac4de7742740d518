package gate

import (
	"bytes"
	"net/http"
	"strconv"
	"strings"

	"gatehouse/appliance/api/released"
	"gatehouse/appliance/web/rest"
)

// responseWriter records the status and size of a response, and converts it to the API version that the
// client uses.
type responseWriter struct {
	http.ResponseWriter
	code  int
	bytes int64

	beforeError func() // called before the header of an error response is written; may be nil

	legacy       *released.Responses // nil if the client uses the current version
	pattern      string              // route pattern
	pendingShape *released.Shape     // shape of the JSON body for which the header is held back
}

// WriteHeader holds back the header of a JSON response that needs converting, because that may shorten the
// body. The body must then be written in a single call.
func (a *responseWriter) WriteHeader(code int) {
	if a.code == 0 {
		a.code = code
	}
	if code >= http.StatusBadRequest && a.beforeError != nil {
		a.beforeError()
	}
	if a.legacy != nil {
		switch a.Header().Get("Content-Type") {
		case "application/json":
			a.pendingShape = a.legacy.Of(a.pattern, code)
		case "application/problem+json":
			a.pendingShape = a.legacy.Problem()
		}
	}
	if a.pendingShape == nil {
		a.ResponseWriter.WriteHeader(code)
	}
}

func (a *responseWriter) Write(b []byte) (int, error) {
	if a.code == 0 {
		a.code = http.StatusOK
	}
	text := b
	if a.pendingShape != nil {
		text = a.pendingShape.Fit(b)
		a.pendingShape = nil
		a.Header().Set("Content-Length", strconv.Itoa(len(text)))
		a.ResponseWriter.WriteHeader(a.code)
	} else if a.legacy != nil && strings.HasPrefix(a.Header().Get("Content-Type"), rest.EventStream) {
		text = a.convertEvent(b)
	}
	n, err := a.ResponseWriter.Write(text)
	a.bytes += int64(n)
	if err == nil {
		n = len(b)
	}
	return n, err
}

// convertEvent converts the data of a server-sent event to the client's API version.
func (a *responseWriter) convertEvent(b []byte) []byte {
	head, data, found := bytes.Cut(b, []byte("\ndata: "))
	if !found {
		return b
	}
	return append(append(bytes.Clone(head), "\ndata: "...), a.legacy.Session().Fit(data)...)
}

// Unwrap returns the underlying writer for http.ResponseController.
func (a *responseWriter) Unwrap() http.ResponseWriter { return a.ResponseWriter }
