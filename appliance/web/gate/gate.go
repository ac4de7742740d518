package gate

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"runtime/debug"
	"strings"
	"time"

	"gatehouse/appliance/account/idp"
	"gatehouse/appliance/account/staff"
	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/barrier"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/web/console"
	"gatehouse/appliance/web/reader"
	"gatehouse/appliance/web/rest"
	"gatehouse/engine/onnx"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/keys"
	"gatehouse/store/state"
)

const (
	// anonymousTimeout is how long a client that is not yet authenticated has to send its request.
	anonymousTimeout = 10 * time.Second
	// A body must arrive within bodyTimeout or, if it is large, at bodyRate bytes per second. That is about 3
	// Mbit/s, a slow uplink.
	bodyTimeout = 60 * time.Second
	bodyRate    = 350 << 10
	// stallTimeout ends a request that has neither a response nor progress. Clients need no limit of their own.
	stallTimeout = bodyTimeout + rest.MaxWait
)

// gate is the middleware in front of all routes. It assigns the request ID, finds the route, authenticates
// and authorises the caller, and enforces the rate limits.
type gate struct {
	Config
	router  *router
	routes  map[string]route // keyed by the router's pattern
	clients *rateLimiter
	tenants *rateLimiter
	denials *denialRecorder
	console *console.Console
	readers *reader.Server
	origins *http.CrossOriginProtection
}

// route is an API or console route, with its query parameters from the OpenAPI description.
type route struct {
	access.Route
	queries []string
	page    bool // a console route
	reader  bool // for the program at a teller's chip reader, which calls the console's address
}

func newGate(c Config, t *router, d *denialRecorder, pages *console.Console, readers *reader.Server) (*gate, error) {
	g := &gate{
		Config:  c,
		router:  t,
		routes:  map[string]route{},
		clients: d.limiter,
		tenants: newRateLimiter("tenant", tenantShare*c.Rate, tenantShare*c.Concurrent),
		denials: d,
		console: pages,
		readers: readers,
		origins: http.NewCrossOriginProtection(),
	}
	// An identity provider posts its response from its own site. The handler only redirects.
	g.origins.AddInsecureBypassPattern(http.MethodPost + " " + staff.ProviderPath)
	for _, r := range access.Routes() {
		pattern := r.Method + " " + r.Path
		names, known := rest.QueryParams(r.Operation)
		if !known || t.find(r.Method, &url.URL{Path: r.Path}) != pattern {
			return nil, fmt.Errorf("route %s is in the access table but not in the OpenAPI description", pattern)
		}
		g.routes[pattern] = route{Route: r, queries: names}
	}
	for _, r := range console.Routes() {
		g.routes[r.Method+" "+r.Path] = route{Route: r, page: true}
	}
	for _, r := range reader.Routes() {
		g.routes[r.Method+" "+r.Path] = route{Route: r, queries: []string{reader.UnpluggedParameter}, reader: true}
	}
	return g, nil
}

// withRoutes returns a copy of the gate that has only the console's routes if pages is set, and only the API's
// otherwise.
func (g *gate) withRoutes(pages bool) *gate {
	one := *g
	one.routes = maps.Clone(g.routes)
	maps.DeleteFunc(one.routes, func(_ string, r route) bool { return (r.page || r.reader) != pages })
	return &one
}

// tenantShare is a tenant's rate limit as a multiple of one client's, however many clients it has.
const tenantShare = 4

var requestIDPattern = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$`)

func (g *gate) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	start := time.Now()
	out := &responseWriter{ResponseWriter: w}
	if console.OwnsPath(r.URL.Path) {
		console.SetSecurityHeaders(out.Header())
	}
	c := access.Caller{Authn: access.ByNothing, Request: r.Header.Get("X-Request-Id"), Purpose: r.Header.Get("Purpose")}
	if !api.Purpose(c.Purpose).Valid() { // free text must not get into the log
		c.Purpose = ""
	}
	if !requestIDPattern.MatchString(c.Request) {
		c.Request = id.New(id.Request, g.Now(), rand.Reader)
	}
	out.Header().Set("X-Request-Id", c.Request)
	out.Header().Set("Cache-Control", "no-store")
	out.Header().Set("X-Content-Type-Options", "nosniff")
	out.Header().Set("Strict-Transport-Security", "max-age=31536000")
	route := "none"
	defer func() {
		if p := recover(); p != nil {
			if p == http.ErrAbortHandler {
				if out.code != 0 { // without the header, the client would take the node for unreachable
					_ = http.NewResponseController(out).Flush() // the connection is about to be broken anyway
				}
				panic(p)
			}
			g.Log.Error("a handler panicked", "request", c.Request, "route", route, "panic", fmt.Sprintf("%T", p), "stack", string(debug.Stack()))
			if out.code == 0 {
				g.writeError(out, r, c, problem.New(problem.Internal, "the request could not be answered"))
			}
		}
		took := time.Since(start)
		g.Metrics.ObserveRequest(route, out.code, took)
		g.Log.Log(context.Background(), logLevel(out.code), "request", "request", c.Request, "route", route, "status", out.code,
			"client", c.Client, "ms", took.Milliseconds(), "bytes", out.bytes)
	}()
	control := http.NewResponseController(out)
	r, body := watchBody(out, r)
	out.beforeError = func() {
		if console.OwnsPath(r.URL.Path) { // a page is larger than the response's buffer, so it would be sent before the drain
			body.drainBefore(c.Client != "")
		}
		body.announce()
	}
	err := errors.Join(control.SetReadDeadline(start.Add(anonymousTimeout)), control.SetWriteDeadline(start.Add(stallTimeout)))
	if err == nil {
		err = g.dispatch(out, r, &c, &route)
	}
	if err != nil {
		g.logServerError(c, route, err)
		g.writeError(out, r, c, err)
	}
	if out.code >= http.StatusBadRequest {
		body.drain(c.Client != "")
	}
}

func logLevel(code int) slog.Level {
	if code >= 500 {
		return slog.LevelWarn
	}
	return slog.LevelDebug
}

// dispatch checks a request and passes it to the router, or returns the reason for refusing it.
func (g *gate) dispatch(w *responseWriter, r *http.Request, c *access.Caller, name *string) error {
	pattern := g.router.find(r.Method, r.URL)
	route, known := g.routes[pattern]
	if known {
		*name, c.Route = pattern, pattern
	}
	if !known || !route.HasTrait(access.Local) {
		// Catch up with the leader first, because another node may just have granted or revoked access.
		// Ignore cancellation: a client that half-closes its connection cancels the context but still waits
		// for the response.
		if err := g.Sources.Node.Read(context.WithoutCancel(r.Context())); err != nil {
			return err
		}
	}
	page := console.OwnsPath(r.URL.Path)
	if page {
		if err := g.authenticateBrowser(r, c); err != nil {
			return err
		}
	} else if err := g.checkSetUp(route.Route, r); err != nil {
		return err
	} else if err := g.authenticateProgram(route, r, c); err != nil {
		if !route.reader || errors.Is(err, problem.New(problem.Unauthorized, "")) {
			g.denials.recordUnknownCredential(*c)
		}
		return err
	}
	if !known {
		return g.noRouteError(w, r)
	}
	probe := c.Client == "" && route.HasTrait(access.Probe)
	if (len(route.Roles) > 0 || route.HasTrait(access.Own)) && !probe {
		if c.Client == "" {
			return problem.New(problem.Unauthorized, "%s requires a credential", pattern)
		}
		if !c.CanAccess(route.Route) {
			g.denials.recordMissingRole(*c)
			return problem.New(problem.Forbidden, "%s requires the role %s", pattern, joinRoles(route.Roles))
		}
		release, err := g.acquireRateLimit(*c)
		if err != nil {
			g.Metrics.CountDenied("rate")
			return err
		}
		if route.reader { // it waits all day, and a large bank's counters would take all of the tenant's places
			release()
		} else {
			defer release()
		}
	}
	if err := g.checkServing(route.Route); err != nil {
		return err
	}
	if err := g.checkSuspension(route.Route, c); err != nil {
		return err
	}
	if c.Trial && !page {
		w.Header().Set("Gatehouse-Trial", "true")
	}
	if !route.HasTrait(access.Sealed) && !probe && g.Sources.Keys.Sealed() {
		return problem.New(problem.Sealed, "the node is sealed")
	}
	if !route.HasTrait(access.Sealed|access.Local) && !g.Sources.WaitForKeyRing(r.Context()) {
		return problem.New(problem.Unavailable, "this node does not have the cluster's current key-ring yet")
	}
	if err := g.checkTenantOpen(route.Route, *c); err != nil {
		return err
	}
	if route.HasTrait(access.Bulk) && g.Sources.Disk.Full() {
		return problem.New(problem.DiskFull, "there is not enough disk space for new evidence")
	}
	if !page {
		if err := rest.CheckRequest(r, route.queries); err != nil {
			return err
		}
		if err := g.checkVersion(route.Route, *c, rest.VersionOf(r)); err != nil {
			return err
		}
	}
	ctx := onnx.Claim{Owner: c.Tenant, Background: c.Test == state.LoadTestTenant}.Context(r.Context())
	ctx, answered := postponeOnProgress(ctx, w)
	defer answered()
	r = r.WithContext(rest.WithCaller(ctx, *c))
	body := &requestBody{ReadCloser: r.Body, control: http.NewResponseController(w)}
	if err := body.setDeadline(r); err != nil {
		return err
	}
	r.Body = body
	g.router.ServeHTTP(w, r)
	return nil
}

// acquireRateLimit counts a request against the limits of its client and its tenant.
func (g *gate) acquireRateLimit(c access.Caller) (release func(), err error) {
	one, err := g.clients.acquire(c.Client, g.Now())
	if err != nil {
		return nil, err
	}
	all, err := g.tenants.acquire(c.Tenant, g.Now())
	if err != nil {
		one()
		return nil, err
	}
	return func() { all(); one() }, nil
}

func joinRoles(all []access.Role) string {
	var names []string
	for _, r := range all {
		names = append(names, string(r))
	}
	return strings.Join(names, ", ")
}

// noRouteError returns the error for an unknown route or method, and sets the Allow header for the latter.
func (g *gate) noRouteError(w http.ResponseWriter, r *http.Request) error {
	var allowed []string
	for _, method := range []string{"GET", "HEAD", "POST", "PUT", "DELETE"} {
		if g.routes[g.router.find(method, r.URL)].Path != "" {
			allowed = append(allowed, method)
		}
	}
	if len(allowed) == 0 {
		return problem.New(problem.NoRoute, "the route does not exist")
	}
	w.Header().Set("Allow", strings.Join(allowed, ", ")) // RFC 9110, 15.5.6
	return problem.New(problem.NoMethod, "the route does not support %.20q", r.Method)
}

// authenticateProgram identifies a caller that is no browser. A reader's credential and the API's each open only their own routes.
func (g *gate) authenticateProgram(to route, r *http.Request, c *access.Caller) error {
	switch {
	case !to.reader:
		return g.authenticate(r, c)
	case len(to.Roles) == 0:
		return nil
	case g.Sources.Keys.Sealed(): // it cannot tell, and a program that is refused as unknown asks to be paired again
		return problem.New(problem.Sealed, "the node is sealed")
	}
	return g.readers.Identify(r, c)
}

// authenticate identifies the caller by the request's credential. Without one, the caller stays anonymous.
func (g *gate) authenticate(r *http.Request, c *access.Caller) error {
	wrong := problem.New(problem.Unauthorized, "the credential is unknown, was revoked, or still awaits approval") // a stranger must not learn which
	var row *command.Client
	var err error
	header := r.Header.Values("Authorization")
	switch {
	case len(header) > 1:
		return wrong
	case len(header) == 1:
		scheme, text, _ := strings.Cut(header[0], " ")
		if strings.EqualFold(scheme, "Bearer") && idp.IsJWT(text) {
			return g.Tokens.Authenticate(r.Context(), c, text, r.TLS)
		}
		hash, bad := access.HashKey(text)
		if !strings.EqualFold(scheme, "Bearer") || bad != nil { // RFC 9110, 11.1
			return problem.New(problem.Unauthorized, "%v", access.ErrKey)
		}
		c.Authn, c.KeyHash = access.ByKey, hash
		row, err = state.Read(g.Sources.State, func(v *state.View) (*command.Client, error) { return v.ClientByKey(hash) })
		if err == nil && !state.KeyWorks(row, hash, g.Now().UnixNano()) {
			return problem.New(problem.Unauthorized, "the API key was replaced, and its overlap is over").WithAdvice("use the client's new key")
		}
	case r.TLS != nil && len(r.TLS.PeerCertificates) > 0:
		cert := r.TLS.PeerCertificates[0]
		if now := g.Now(); now.After(cert.NotAfter) || now.Before(cert.NotBefore) {
			return problem.New(problem.Unauthorized, "the client certificate has expired or is not valid yet")
		}
		c.Authn = access.ByCertificate
		hash := sha256.Sum256(cert.RawSubjectPublicKeyInfo)
		row, err = state.Read(g.Sources.State, func(v *state.View) (*command.Client, error) { return v.ClientByCertificate(hash) })
	default:
		return nil
	}
	if errors.Is(err, state.ErrNotFound) {
		return wrong
	}
	if err != nil {
		return err
	}
	c.Client, c.Tenant = row.Id, row.Tenant
	for _, role := range row.Roles {
		c.Roles = append(c.Roles, access.Role(role))
	}
	return g.Sources.State.View(func(v *state.View) error {
		c.SetLimits(row, v.HasSafeDefaults())
		t, err := v.Tenant(c.Tenant)
		c.Test = t.GetTest()
		return err
	})
}

// authenticateBrowser identifies a console user by the login cookie. It refuses cross-origin requests that
// change state.
func (g *gate) authenticateBrowser(r *http.Request, c *access.Caller) error {
	if err := g.origins.Check(r); err != nil {
		return problem.New(problem.Forbidden, "the form was sent from another site").WithAdvice("open the console, and do it there")
	}
	return g.console.Identify(r, c)
}

// writeError writes a refusal as a problem document for the API, or as a page for the console.
func (g *gate) writeError(w http.ResponseWriter, r *http.Request, c access.Caller, err error) {
	if !console.OwnsPath(r.URL.Path) {
		rest.WriteProblem(w, c.Request, err)
		return
	}
	if failed := g.console.WriteError(w, r, c, rest.ToProblem(err), err); failed != nil {
		g.Log.Error("a page could not be written", "request", c.Request, "error", failed)
		rest.WriteProblem(w, c.Request, err)
	}
}

// logServerError logs err unless it is the client's fault.
func (g *gate) logServerError(c access.Caller, route string, err error) {
	var p *problem.Problem
	isCallersFault := errors.As(err, &p) && p.Kind.Status() < 500
	if isCallersFault || errors.Is(err, keys.ErrLocked) || errors.Is(err, barrier.ErrClosed) { // the status reports the last two
		return
	}
	g.Log.Error("a request failed", "request", c.Request, "route", route, "error", err)
}
