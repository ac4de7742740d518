// Package capture serves the capture page to customers' browsers, and the same routes as JSON to the bank's app.
//
// It faces the internet, so it shares neither routes nor limits with the API. A link's ticket is part of a URL:
// logs and metrics must name only the route's pattern. Handlers only translate between HTTP and the use cases, and
// keep nothing that the next request needs, so any node can serve it.
package capture

import (
	"context"
	"crypto/rand"
	"fmt"
	"log/slog"
	"net/http"
	"net/netip"
	"net/url"
	"path"
	"runtime/debug"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"gatehouse/appliance/base/problem"
	tickets "gatehouse/appliance/kyc/capture"
	"gatehouse/appliance/kyc/capture/liveness"
	"gatehouse/appliance/ops/health"
	"gatehouse/store/id"
	ui "gatehouse/ui/capture"
)

// rootPath precedes every route.
const rootPath = "/capture"

// Config holds what a Handler needs from the node's start.
type Config struct {
	Base    *url.URL // from ParseBase
	Proxies []netip.Prefix
	// Detector and Mesh are the ONNX models with which the page guides the selfie and the challenge. They may be nil.
	Detector, Mesh []byte
	// ToProblem classifies the errors of the use cases, as for the API.
	ToProblem func(error) *problem.Problem
	// Fatal ends the process after a disk sync has failed.
	Fatal   func(error)
	Metrics *health.Metrics
	Log     *slog.Logger
	Now     func() time.Time
}

// Services holds the parts that exist only once the node has found its cluster.
type Services struct {
	Tickets    *tickets.Service
	Challenges *liveness.Service
	Sources    health.Sources
}

// Handler serves all routes below /capture.
type Handler struct {
	Config
	services       atomic.Pointer[Services]
	pages          *ui.Pages
	detector, mesh func() *modelFile
	mux            *http.ServeMux
	root           string // rootPath as customers see it

	node, addresses, sessions, uploads, envelopes *limiter
	memory                                        budget
	proxyWarning                                  rate.Sometimes
}

// New returns a handler that asks customers to try again until Open is called.
func New(c Config) (*Handler, error) {
	pages, err := ui.New()
	if err != nil {
		return nil, fmt.Errorf("loading the capture page: %w", err)
	}
	h := &Handler{Config: c, pages: pages, mux: http.NewServeMux(), root: c.Base.Path + rootPath, proxyWarning: rate.Sometimes{Interval: time.Hour},
		node: newLimiter(nodeQuota()), addresses: newLimiter(addressQuota()), sessions: newLimiter(sessionQuota()), uploads: newLimiter(uploadQuota()),
		envelopes: newLimiter(envelopeQuota())}
	h.detector = sync.OnceValue(func() *modelFile { return newModelFile("detector", c.Detector) }) // not at the start, which it would slow down
	h.mesh = sync.OnceValue(func() *modelFile { return newModelFile("mesh", c.Mesh) })
	for _, to := range routes() {
		h.mux.HandleFunc(to.pattern, func(w http.ResponseWriter, r *http.Request) { h.serve(w, r, to) })
	}
	return h, nil
}

// Open starts serving customers.
func (h *Handler) Open(s Services) { h.services.Store(&s) }

// Beside returns a handler that serves the capture page's paths, and leaves all others to next.
func (h *Handler) Beside(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if h.localPath(r.URL.Path) == "" {
			next.ServeHTTP(w, r)
			return
		}
		h.ServeHTTP(w, r)
	})
}

// localPath returns a path without that of the base URL, which a reverse proxy may or may not have removed. It
// returns "" for a path outside the page.
func (h *Handler) localPath(p string) string {
	for _, root := range []string{h.root, rootPath} {
		if rest, ok := strings.CutPrefix(p, root); ok && (rest == "" || rest[0] == '/') {
			return rootPath + rest
		}
	}
	return ""
}

func (h *Handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	// Clean the path here, because the redirect of http.ServeMux would lose the base URL's path.
	local := &url.URL{Path: path.Clean("/" + h.localPath(r.URL.Path)), RawQuery: r.URL.RawQuery}
	r = r.WithContext(r.Context())
	r.URL = local
	h.mux.ServeHTTP(w, r)
}

func (h *Handler) serve(w http.ResponseWriter, r *http.Request, to route) {
	start := time.Now()
	v := &visit{Handler: h, w: w, r: r, id: id.New(id.Request, h.Now(), rand.Reader), route: to.name(), claim: claim{budget: &h.memory}}
	v.body = &body{ReadCloser: r.Body, control: http.NewResponseController(w), begun: start}
	v.body.setDeadlines(time.Time{}, start.Add(answerTimeout))
	if r.ContentLength != 0 { // net/http reads some of a body that the handler leaves
		v.body.setDeadlines(start.Add(bodyPause), start.Add(answerTimeout))
	}
	setHeaders(w.Header(), v.id)
	defer func() {
		if p := recover(); p != nil {
			h.Log.Error("a handler panicked", "request", v.id, "route", v.route, "panic", fmt.Sprintf("%T", p), "stack", string(debug.Stack()))
			if v.status == 0 {
				v.refuse(problem.New(problem.Internal, "the handler panicked"))
			}
		}
		v.releaseAfter(0)
		took := time.Since(start)
		h.Metrics.ObserveRequest(v.route, v.status, took)
		h.Log.Log(context.Background(), slog.LevelDebug, "request", "request", v.id, "route", v.route, "status", v.status,
			"session", v.caller.Session, "ms", took.Milliseconds())
	}()
	err := v.admit(to.needs)
	if err == nil {
		err = to.handle(v)
	}
	if err != nil {
		v.refuse(err)
	}
}

// contentSecurityPolicy allows only this server's files. Previews are blobs, and the QR code is a data URL. The
// only Trusted Types policy creates the URL of the detector's worker.
const contentSecurityPolicy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' blob: data:; media-src 'self' blob:; " +
	"font-src 'self'; connect-src 'self'; worker-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'; " +
	"require-trusted-types-for 'script'; trusted-types gatehouse-worker"

// setHeaders sets the headers that every response has (OWASP ASVS 5, V3).
func setHeaders(h http.Header, request string) {
	h.Set("X-Request-Id", request)
	h.Set("Cache-Control", "no-store")
	h.Set("Content-Security-Policy", contentSecurityPolicy)
	h.Set("Permissions-Policy", "camera=(self), screen-wake-lock=(self), microphone=(), geolocation=()")
	h.Set("Referrer-Policy", "no-referrer")
	h.Set("Cross-Origin-Opener-Policy", "same-origin")
	h.Set("Cross-Origin-Resource-Policy", "same-origin")
	h.Set("Strict-Transport-Security", "max-age=31536000")
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("X-Robots-Tag", "noindex")
}
