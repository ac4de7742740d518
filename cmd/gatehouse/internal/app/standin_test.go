package app_test

import (
	"encoding/json"
	"encoding/pem"
	"fmt"
	"hash/crc32"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/getkin/kin-openapi/openapi3"
)

// standIn is a node on loopback that answers each operation with a value made up from the API's specification.
// A full answer has every optional member, and a minimal one has none. The answer to a repeated request is
// always minimal, so that paging and waiting end.
type standIn struct {
	*httptest.Server
	routes []route

	mu       sync.Mutex
	full     bool
	answered map[*openapi3.Operation]bool
	log      strings.Builder
}

type route struct {
	path *regexp.Regexp
	*openapi3.PathItem
}

func newStandIn(t *testing.T) *standIn {
	spec, err := openapi3.NewLoader().LoadFromFile("../../../../appliance/api/openapi.yaml")
	must(t, err)
	s := &standIn{}
	for _, path := range spec.Paths.InMatchingOrder() {
		pattern := regexp.MustCompile(`\{\w+\}`).ReplaceAllString(path, "[^/]+")
		s.routes = append(s.routes, route{regexp.MustCompile("^" + pattern + "$"), spec.Paths.Value(path)})
	}
	s.Server = httptest.NewUnstartedServer(s)
	s.EnableHTTP2 = true
	s.StartTLS()
	t.Cleanup(s.Close)
	return s
}

func (s *standIn) certificate() string {
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.Certificate().Raw}))
}

func (s *standIn) reset(full bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.full, s.answered = full, map[*openapi3.Operation]bool{}
	s.log.Reset()
}

// requests returns a line for each request since the last reset.
func (s *standIn) requests() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.log.String()
}

func (s *standIn) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body) // a body that is cut off shows in the log
	s.mu.Lock()
	defer s.mu.Unlock()
	s.record(r, string(body))
	i := slices.IndexFunc(s.routes, func(to route) bool {
		return to.path.MatchString(r.URL.EscapedPath()) && to.GetOperation(r.Method) != nil
	})
	if i < 0 || strings.Contains(r.URL.Path, "unknown") {
		w.Header().Set("Content-Type", "application/problem+json")
		w.WriteHeader(http.StatusNotFound)
		fmt.Fprint(w, `{"type": "urn:gatehouse:problem:not-found", "title": "Not found", "detail": "there is no such thing", "next": "check the id"}`)
		return
	}
	op := s.routes[i].GetOperation(r.Method)
	full := s.full && !s.answered[op]
	s.answered[op] = true
	responses := op.Responses.Map()
	success := responses[slices.Min(slices.Collect(maps.Keys(responses)))].Value
	for name, header := range success.Headers {
		if schema := header.Value.Schema.Value; schema.Type.Is("integer") {
			w.Header().Set(name, fmt.Sprint(invent(name, schema, full, nil)))
		}
	}
	content := success.Content
	if media := content["application/json"]; media != nil && !strings.Contains(r.URL.RawQuery, "format=") {
		w.Header().Set("Content-Type", "application/json")
		json.NewEncoder(w).Encode(invent("answer", media.Schema.Value, full, nil))
	} else if len(content) > 0 {
		w.Header().Set("Content-Type", slices.Max(slices.Collect(maps.Keys(content))))
		fmt.Fprintln(w, "content")
	}
}

func (s *standIn) record(r *http.Request, body string) {
	fmt.Fprintf(&s.log, "> %s %s", r.Method, r.URL)
	for _, name := range []string{"Idempotency-Key", "Purpose"} {
		if value := r.Header.Get(name); value != "" {
			fmt.Fprintf(&s.log, " %s=%s", name, value)
		}
	}
	if r.Header.Get("Content-Type") == "application/json" {
		fmt.Fprint(&s.log, " ", body)
	} else if body != "" {
		fmt.Fprintf(&s.log, " %q", body)
	}
	s.log.WriteByte('\n')
}

// invent returns a value for a schema. It depends on the member's name, so that a mix-up of two members shows,
// and its times are in the past, so that they never come due. outer holds the enclosing schemas.
func invent(name string, schema *openapi3.Schema, full bool, outer []*openapi3.Schema) any {
	n := int(crc32.ChecksumIEEE([]byte(name))%97) + 2
	if !full {
		n = 0
	}
	switch {
	case len(schema.Enum) > 0:
		return schema.Enum[n%len(schema.Enum)]
	case schema.Format == "date-time":
		return time.Date(2020, 1, 1+n, 12, n, 0, 0, time.UTC)
	case schema.Format == "byte":
		return []byte(name)
	case schema.Type.Is("string"):
		return name
	case schema.Type.Is("boolean"):
		return full
	case schema.Type.Is("integer"):
		return n
	case schema.Type.Is("number"):
		return float64(n) / 8
	case schema.Type.Is("array") && full:
		return []any{invent(name, schema.Items.Value, full, outer)}
	case schema.Type.Is("array"):
		return []any{}
	}
	object := map[string]any{}
	for name, member := range schema.Properties {
		if slices.Contains(schema.Required, name) || full && !slices.Contains(outer, schema) {
			object[name] = invent(name, member.Value, full, append(outer, schema))
		}
	}
	if other := schema.AdditionalProperties.Schema; other != nil && full {
		object["key"] = invent(name, other.Value, full, outer)
	}
	return object
}
