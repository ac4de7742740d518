package main_test

import (
	"crypto/tls"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const apiKey = "gh_keythatmustnotleak"

// reply is the fake node's response on a route. Its body is JSON or text.
type reply struct {
	status int
	body   any
}

// recordedRequest is a request that the fake node received.
type recordedRequest struct {
	request string // method, path and query
	header  http.Header
	body    string
}

// fakeNode is a fake node for testing a command's own behaviour. Routes that are not in replies return 404.
type fakeNode struct {
	*httptest.Server
	dir      string
	replies  map[string]reply // by method and path
	mu       sync.Mutex
	requests []recordedRequest
}

func newFakeNode(t *testing.T, replies map[string]reply) *fakeNode {
	t.Helper()
	n := &fakeNode{dir: t.TempDir(), replies: replies}
	n.Server = httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		b, err := io.ReadAll(r.Body)
		assert.NoError(t, err)
		n.mu.Lock()
		n.requests = append(n.requests, recordedRequest{r.Method + " " + r.RequestURI, r.Header, string(b)})
		n.mu.Unlock()
		answer, ok := n.replies[r.Method+" "+r.URL.Path]
		if !ok {
			answer = problemReply(http.StatusNotFound)
		}
		w.Header().Set("Content-Type", "application/json")
		if answer.status >= 400 {
			w.Header().Set("Content-Type", "application/problem+json")
		}
		if text, ok := answer.body.(string); ok {
			w.Header().Set("Content-Type", "text/plain")
			w.WriteHeader(answer.status)
			io.WriteString(w, text)
			return
		}
		w.WriteHeader(answer.status)
		assert.NoError(t, json.NewEncoder(w).Encode(answer.body))
	}))
	n.Config.ErrorLog = log.New(io.Discard, "", 0) // handshakes that are meant to fail
	n.EnableHTTP2, n.TLS = true, &tls.Config{MinVersion: tls.VersionTLS13}
	n.StartTLS()
	t.Cleanup(n.Close)
	n.save(t, "ca.pem", n.ca())
	n.save(t, "key", apiKey+"\n")
	n.save(t, "profile.json", n.profile(apiKey))
	return n
}

func (n *fakeNode) save(t *testing.T, name, content string) {
	t.Helper()
	require.NoError(t, os.WriteFile(n.path(name), []byte(content), 0o600))
}

func (n *fakeNode) path(name string) string { return filepath.Join(n.dir, name) }

func (n *fakeNode) ca() string {
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: n.Certificate().Raw}))
}

func (n *fakeNode) profile(key string) string {
	b, err := json.Marshal(map[string]string{"server": n.URL, "ca": n.ca(), "key": key})
	if err != nil {
		panic(err)
	}
	return string(b)
}

// run runs a command with the fake node's profile.
func (n *fakeNode) run(t *testing.T, args ...string) commandResult {
	t.Helper()
	return gatehouse(t, append(args, "--profile", n.path("profile.json"))...)
}

// lastRequest returns the most recent request.
func (n *fakeNode) lastRequest(t *testing.T) recordedRequest {
	t.Helper()
	n.mu.Lock()
	defer n.mu.Unlock()
	if len(n.requests) == 0 {
		t.Fatal("nothing was asked")
	}
	return n.requests[len(n.requests)-1]
}

func (n *fakeNode) requestCount() int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return len(n.requests)
}

func problemReply(status int) reply {
	return reply{status, map[string]any{"type": "urn:gatehouse:problem:x", "title": "Title", "status": status,
		"detail": fmt.Sprintf("detail of %d", status), "next": "do this", "request_id": "req_1"}}
}

// words splits a command line.
func words(line string) []string { return strings.Fields(line) }
