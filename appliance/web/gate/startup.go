package gate

import (
	"crypto/rand"
	"encoding/json"
	"net/http"
	"sync/atomic"
	"time"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/web/console"
	"gatehouse/store/id"
)

// StartupHandler is the handler of a starting node. It refuses requests until the node has found its cluster.
type StartupHandler struct {
	api atomic.Pointer[http.Handler]
	// exclusionProblem returns the reason why the node cannot rejoin its cluster, or nil. It is set before the server
	// starts.
	exclusionProblem func() *problem.Problem
	// unreachablePeers returns the names of the unreachable nodes, or "" if there are none.
	unreachablePeers func() string
}

// NewStartupHandler returns a handler that refuses requests until Open is called. The two functions supply
// the reason for the refusal.
func NewStartupHandler(outside func() *problem.Problem, unreached func() string) *StartupHandler {
	return &StartupHandler{exclusionProblem: outside, unreachablePeers: unreached}
}

// Open passes all further requests on to api.
func (h *StartupHandler) Open(api http.Handler) { h.api.Store(&api) }

func (h *StartupHandler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if api := h.api.Load(); api != nil {
		(*api).ServeHTTP(w, r)
		return
	}
	w.Header().Set("Cache-Control", "no-store")
	request := id.New(id.Request, time.Now(), rand.Reader)
	w.Header().Set("X-Request-Id", request)
	if r.Method == http.MethodGet && r.URL.Path == "/livez" {
		_, _ = w.Write([]byte("ok\n")) // a write fails only if the client has disconnected
		return
	}
	r, body := watchBody(w, r)
	body.announce()
	defer body.drain(false)
	p := problem.New(problem.Unavailable, "the node is starting, and has not caught up with its cluster yet")
	p.Next = "use another node, or try again shortly"
	if missing := h.unreachablePeers(); missing != "" {
		p.Detail = "the node is waiting for the rest of its cluster: a majority of the voting nodes must be reachable"
		p.Next = "this node cannot reach " + missing + ": start the missing nodes, or run 'gatehouse cluster status' on them"
	}
	if o := h.exclusionProblem(); o != nil {
		p = o
	}
	w.Header().Set("Retry-After", "1")
	if console.OwnsPath(r.URL.Path) && console.WriteWaitingPage(w, p, request) == nil {
		return
	}
	w.Header().Set("Content-Type", "application/problem+json")
	w.WriteHeader(p.Kind.Status())
	_ = json.NewEncoder(w).Encode(map[string]any{"type": "urn:gatehouse:problem:" + string(p.Kind), "title": p.Kind.Title(),
		"status": p.Kind.Status(), "detail": p.Detail, "next": p.Advice(), "request_id": request})
}
