package manual_test

import (
	"compress/gzip"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/manual"
)

// serve starts a server, and returns a function that sends a request with alternating header names and values.
func serve(t *testing.T, built fs.FS) func(method, path string, headers ...string) (*http.Response, string) {
	t.Helper()
	pages, err := manual.NewServer(built)
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewServer(pages.Beside(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusTeapot) })))
	t.Cleanup(server.Close)
	return func(method, path string, headers ...string) (*http.Response, string) {
		t.Helper()
		r, err := http.NewRequest(method, server.URL+path, nil)
		if err != nil {
			t.Fatal(err)
		}
		r.Header.Set("Accept-Encoding", "identity")
		for i := 0; i < len(headers); i += 2 {
			r.Header.Set(headers[i], headers[i+1])
		}
		resp, err := server.Client().Transport.RoundTrip(r)
		if err != nil {
			t.Fatal(err)
		}
		defer resp.Body.Close()
		body, err := io.ReadAll(resp.Body)
		if err != nil {
			t.Fatal(err)
		}
		return resp, string(body)
	}
}

func sample() fs.FS {
	return fstest.MapFS{"manual/index.html": {Data: []byte("index")}, "manual/audit/verifier.html": {Data: []byte("verifier")},
		"manual/example.txt": {Data: []byte("<html>")}, "contents.json": {Data: []byte("[]")}}
}

func TestPaths(t *testing.T) {
	do := serve(t, sample())
	for request, want := range map[string]int{
		"GET /manual/": 200, "HEAD /manual/index.html": 200, "GET /manual": 301, "POST /manual/": 405,
		"GET /manual/gone/": 404, "GET /manual/../contents.json": 404, "GET /manual/%2e%2e/v1/status": 404,
		"GET /manuals": http.StatusTeapot, "GET /v1/manual/": http.StatusTeapot, "GET /": http.StatusTeapot,
	} {
		method, path, _ := strings.Cut(request, " ")
		if resp, _ := do(method, path); resp.StatusCode != want {
			t.Errorf("%s: %d, want %d", request, resp.StatusCode, want)
		}
	}
	if resp, body := serve(t, nil)("GET", "/manual/"); resp.StatusCode != 404 || !strings.Contains(body, "built without") {
		t.Errorf("without a manual: %d %s", resp.StatusCode, body)
	}
}

func TestOtherNamesOfAPage(t *testing.T) {
	do := serve(t, sample())
	for path, want := range map[string]string{"audit/verifier": "audit/verifier.html", "docs/audit/verifier.md": "audit/verifier.html",
		"docs/example.txt": "example.txt", "docs/README.md": "index.html", "audit/": "index.html", "audit": "index.html"} {
		resp, _ := do("GET", "/manual/"+path)
		assert.Equal(t, 302, resp.StatusCode, "%s: resp.StatusCode: %v", path, resp.Header)
		assert.Equal(t, "/manual/"+want, resp.Header.Get("Location"), "%s: Location", path)
	}
	resp, body := do("GET", "/manual/gone")
	assert.Equal(t, 404, resp.StatusCode, "resp.StatusCode")
	assert.Contains(t, body, `<a href="/manual/">`)
}

func TestOnlyTheVerifierMayRunInlineScript(t *testing.T) {
	do := serve(t, sample())
	for path, inline := range map[string]bool{"/manual/": false, "/manual/example.txt": false, "/manual/gone": false, "/manual/audit/verifier.html": true} {
		resp, _ := do("GET", path)
		policy := resp.Header.Get("Content-Security-Policy")
		assert.Regexp(t, `^default-src 'none';`, policy, path)
		assert.NotContains(t, policy, "connect-src", path)
		assert.Equal(t, inline, strings.Contains(policy, "unsafe"), "%s: whether policy contains unsafe", path)
		assert.Equal(t, "nosniff", resp.Header.Get("X-Content-Type-Options"), "%s: X-Content-Type-Options", path)
	}
	resp, _ := do("GET", "/manual/example.txt")
	assert.Equal(t, "text/plain; charset=utf-8", resp.Header.Get("Content-Type"), "Content-Type")
}

func TestCompressionAndTags(t *testing.T) {
	do := serve(t, sample())
	plain, body := do("GET", "/manual/", "Accept-Encoding", "br, gzip;q=0")
	assert.Equal(t, "index", body, "body")
	assert.Empty(t, plain.Header.Get("Content-Encoding"), "Content-Encoding")
	packed, body := do("GET", "/manual/", "Accept-Encoding", "br, gzip")
	zr, err := gzip.NewReader(strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	text, err := io.ReadAll(zr)
	require.NoError(t, err)
	assert.Equal(t, "index", string(text), "text")
	assert.Equal(t, "gzip", packed.Header.Get("Content-Encoding"), "Content-Encoding")
	if resp, _ := do("GET", "/manual/", "If-None-Match", plain.Header.Get("ETag")); resp.StatusCode != 304 {
		t.Errorf("with its tag: %d", resp.StatusCode)
	}
	for path, tag := range map[string]string{"/manual/": packed.Header.Get("ETag"), "/manual/example.txt": plain.Header.Get("ETag")} {
		if resp, _ := do("GET", path, "If-None-Match", tag); resp.StatusCode != 200 {
			t.Errorf("%s with another tag: %d", path, resp.StatusCode)
		}
	}
}

// deadlineRecorder is a ResponseRecorder that notes the read deadline.
type deadlineRecorder struct {
	*httptest.ResponseRecorder
	read time.Time
}

func (d *deadlineRecorder) SetReadDeadline(at time.Time) error { d.read = at; return nil }
func (*deadlineRecorder) SetWriteDeadline(time.Time) error     { return nil }

// A read deadline that passes during a download would cancel the later requests on its connection.
func TestOnlyAClosingConnectionGetsAReadDeadline(t *testing.T) {
	pages, err := manual.NewServer(sample())
	if err != nil {
		t.Fatal(err)
	}
	for body, want := range map[string]bool{"": false, "unwanted": true} {
		w := &deadlineRecorder{ResponseRecorder: httptest.NewRecorder()}
		pages.Beside(nil).ServeHTTP(w, httptest.NewRequest("GET", "/manual/", strings.NewReader(body)))
		if w.Body.String() != "index" || w.read.IsZero() == want || (w.Header().Get("Connection") == "close") != want {
			t.Errorf("with the body %q: deadline %v, %v", body, w.read, w.Header())
		}
	}
}
