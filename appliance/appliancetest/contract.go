package appliancetest

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/getkin/kin-openapi/openapi3filter"
	"github.com/getkin/kin-openapi/routers"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/engine/picture/format"
)

// contract is the API's OpenAPI description.
type contract struct {
	doc *openapi3.T
}

// Description reads appliance/api/openapi.yaml, wherever in the tree the test
// runs.
func Description(t testing.TB) *openapi3.T {
	t.Helper()
	dir, err := os.Getwd()
	require.NoError(t, err)
	for {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			break
		}
		parent := filepath.Dir(dir)
		if parent == dir {
			t.Fatal("no go.mod above the test")
		}
		dir = parent
	}
	doc, err := openapi3.NewLoader().LoadFromFile(filepath.Join(dir, "appliance", "api", "openapi.yaml"))
	require.NoError(t, err)
	return doc
}

// asText makes the validator accept these bodies without decoding them.
var asText = sync.OnceFunc(func() {
	for _, kind := range append(format.MediaTypes(), "text/html", "application/x-tar") {
		openapi3filter.RegisterBodyDecoder(kind, func(b io.Reader, _ http.Header, _ *openapi3.SchemaRef, _ openapi3filter.EncodingFn) (any, error) {
			all, err := io.ReadAll(b)
			return string(all), err
		})
	}
	openapi3filter.RegisterBodyDecoder("application/yaml", openapi3filter.RegisteredBodyDecoder("text/plain"))
	openapi3filter.RegisterBodyDecoder("text/event-stream", func(b io.Reader, _ http.Header, _ *openapi3.SchemaRef, _ openapi3filter.EncodingFn) (any, error) {
		all, err := io.ReadAll(b)
		event := map[string]any{} // the first
		first, _, _ := strings.Cut(string(all), "\n\n")
		for line := range strings.SplitSeq(first, "\n") {
			name, value, _ := strings.Cut(line, ": ")
			event[name] = value
		}
		return event, err
	})
})

func describe(t testing.TB) *contract {
	t.Helper()
	asText()
	doc := Description(t)
	// Responses allow fields that later releases add, but this release must describe all that it sends.
	for _, s := range doc.Components.Schemas {
		if a := &s.Value.AdditionalProperties; len(s.Value.Properties) > 0 && a.Has == nil && a.Schema == nil {
			a.Has = new(bool)
		}
	}
	return &contract{doc: doc}
}

// route returns the operation for a request, or nil if the description has none.
func (c *contract) route(method, path string) *routers.Route {
	parts := strings.Split(path, "/")
	var best *routers.Route
	for template, item := range c.doc.Paths.Map() {
		names := strings.Split(template, "/")
		if len(names) != len(parts) || item.GetOperation(method) == nil {
			continue
		}
		fits := true
		for i, name := range names {
			fits = fits && (name == parts[i] || strings.HasPrefix(name, "{") && parts[i] != "")
		}
		if fits && (best == nil || !strings.Contains(template, "{")) {
			best = &routers.Route{Spec: c.doc, Path: template, PathItem: item, Method: method, Operation: item.GetOperation(method)}
		}
	}
	return best
}

// check validates a response against the description. The response to an undescribed request must be a
// problem document.
func (c *contract) check(t testing.TB, r *http.Request, a *Response) {
	t.Helper()
	for _, header := range []string{"X-Request-Id", "Cache-Control"} {
		if a.Header.Get(header) == "" {
			t.Errorf("%s %s: the response has no %s", r.Method, r.URL, header)
		}
	}
	route := c.route(r.Method, r.URL.EscapedPath())
	if route == nil {
		if r.Method != http.MethodHead {
			c.checkProblem(t, r, a)
		}
		return
	}
	in := &openapi3filter.ResponseValidationInput{
		RequestValidationInput: &openapi3filter.RequestValidationInput{Request: r, Route: route,
			Options: &openapi3filter.Options{AuthenticationFunc: openapi3filter.NoopAuthenticationFunc}},
		Status: a.Status, Header: a.Header, Body: io.NopCloser(bytes.NewReader(a.Body)),
		Options: &openapi3filter.Options{IncludeResponseStatus: true, MultiError: true},
	}
	if a.Status == http.StatusNotModified { // without a body
		in.Options.ExcludeResponseBody = true
	}
	if a.Status < 500 && a.Status != http.StatusRequestTimeout && a.Status != http.StatusMethodNotAllowed &&
		route.Operation.Responses.Status(a.Status) == nil {
		t.Errorf("%s %s: the description does not name %d: %.300s", r.Method, r.URL, a.Status, a.Body)
	}
	err := openapi3filter.ValidateResponse(context.Background(), in)
	assert.NoError(t, err, "%s %s: %d, %.300s", r.Method, r.URL, a.Status, a.Body)
	isProblem := a.Header.Get("Content-Type") == "application/problem+json"
	if known := route.Operation.Responses.Status(a.Status); known == nil || isProblem && known.Value.Content["application/problem+json"] != nil {
		c.checkProblem(t, r, a)
	} else if isProblem {
		t.Errorf("%s %s: %d is a problem: %.300s", r.Method, r.URL, a.Status, a.Body)
	}
}

// checkProblem validates a problem document.
func (c *contract) checkProblem(t testing.TB, r *http.Request, a *Response) {
	t.Helper()
	if kind := a.Header.Get("Content-Type"); kind != "application/problem+json" {
		t.Errorf("%s %s: %d is %s: %.300s", r.Method, r.URL, a.Status, kind, a.Body)
		return
	}
	var v map[string]any
	a.JSON(t, &v)
	assert.NoError(t, c.doc.Components.Schemas["Problem"].Value.VisitJSON(v), "%s %s: %.300s", r.Method, r.URL, a.Body)
	assert.Equal(t, float64(a.Status), v["status"], "%s %s: result[status]", r.Method, r.URL)
	assert.Equal(t, a.Header.Get("X-Request-Id"), v["request_id"], "%s %s: result[request_id]", r.Method, r.URL)
	require.NotNil(t, v["next"], "%s %s: result[next]", r.Method, r.URL)
	assert.Regexp(t, `^urn:gatehouse:problem:`, v["type"].(string), "%s %s", r.Method, r.URL)
}
