// Package console implements the web interface for reviewers, compliance staff, auditors and operators.
//
// Requests reach it only through the API's gate, using this package's route table, and it calls the same
// services as the API. It must never do what the API cannot, show personal data before the access is in the
// audit log, or respond with uploaded bytes.
package console

import (
	"context"
	"log/slog"
	"net/http"
	"strings"
	"time"

	"golang.org/x/sync/semaphore"

	"gatehouse/appliance/account/admin"
	"gatehouse/appliance/account/staff"
	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc"
	"gatehouse/appliance/kyc/customers"
	"gatehouse/appliance/kyc/imports/batch"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/kyc/trust"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/appliance/ops/anomaly"
	"gatehouse/appliance/ops/archiver"
	"gatehouse/appliance/ops/auditlog"
	"gatehouse/appliance/ops/health"
	"gatehouse/appliance/ops/hsmseal"
	"gatehouse/appliance/ops/membership"
	"gatehouse/appliance/ops/reporting"
	"gatehouse/appliance/ops/tenantkey"
	"gatehouse/appliance/ops/tier"
	"gatehouse/appliance/ops/webhook"
	"gatehouse/engine"
	"gatehouse/store/state"
	"gatehouse/ui"
)

// Config holds the console's dependencies.
type Config struct {
	kyc.Services
	Engine   *engine.Engine
	Admin    *admin.Service
	HSM      *hsmseal.Manager
	AuditLog *auditlog.Service
	Backup   *archiver.Archiver
	Tier     *tier.Service
	GoLive   *health.GoLive
	Health   health.Sources
	Members  *membership.Service
	Staff    *staff.Service
	Webhooks *webhook.Notifier
	State    *state.State
	Log      *slog.Logger
	Now      func() time.Time
	// Anomalies holds the current anomaly alarms.
	Anomalies *anomaly.Monitor
	// TenantKeys knows the tenants that have a key in the HSM.
	TenantKeys *tenantkey.Manager
	// Export responds with an audit log bundle, and Alone runs an expensive operation. Both apply concurrency
	// limits that the console shares with the API.
	Export func(context.Context, http.ResponseWriter, access.Caller, string, *api.AuditRange, *proposal.Idempotency) error
	Alone  func(access.Caller, *http.Request, func() error) error
	// Receive reads the files of a screening list and the named fields from a multipart form.
	Receive func(http.ResponseWriter, *http.Request, access.Caller, ...string) (*screening.Upload, map[string]string, error)
	// ReceivePack imports the model pack in a multipart form, under an idempotency key.
	ReceivePack func(http.ResponseWriter, *http.Request, access.Caller, *string) error
	// ReceiveForm reads a form with pictures into memory, until the caller releases it. most holds the size limits
	// of its fields.
	ReceiveForm func(w http.ResponseWriter, r *http.Request, most map[string]int) (in map[string][]byte, release func(), err error)
	// ReceiveTrust reads a change of the trust store into memory, until the caller releases it.
	ReceiveTrust func(http.ResponseWriter, *http.Request) (change trust.Change, release func(), err error)
	// ParseSession validates the request for a new session, as the API does.
	ParseSession func(api.SessionRequest, time.Time) (session.Request, error)
	// ExportCustomers is ExportSessions for customers.
	ExportCustomers func(w http.ResponseWriter, r *http.Request, c access.Caller, q customers.Query, separator rune) error
	// SendAttachment responds with an attachment as a download.
	SendAttachment func(w http.ResponseWriter, r *http.Request, c access.Caller, session, attachment string) error
	// ExportSessions streams the sessions that match a query as CSV, within the limit on concurrent exports.
	ExportSessions func(w http.ResponseWriter, r *http.Request, c access.Caller, q session.Query, separator rune) error
	// Endpoint returns the API's URL and the certificate to trust (DER), for somebody who has opened the console at host.
	Endpoint func(host string) (address string, trusted []byte, err error)
	// ReceiveCustomers reads a form with a file of customers, and SendScreening streams its result, as the API does.
	ReceiveCustomers func(http.ResponseWriter, *http.Request, access.Caller, ...string) (*batch.Run, batch.Options, error)
	SendScreening    func(http.ResponseWriter, *http.Request, access.Caller, *batch.Run) error
	// ExportSubject responds with the archive of a person's data, as the API does.
	ExportSubject func(w http.ResponseWriter, r *http.Request, c access.Caller, subject string) error
	// Reporting produces reports, and SendReport responds with one, as the API does.
	Reporting  *reporting.Service
	SendReport func(http.ResponseWriter, *http.Request, func(context.Context) (*reporting.File, error)) error
	// Stopping is done when the node begins to stop.
	Stopping context.Context
}

// Console serves the console's pages. It is safe for concurrent use.
type Console struct {
	Config
	ui      *ui.UI
	pages   map[string]route // keyed by operation
	reports *cspReporter

	keptMemory *semaphore.Weighted // bytes of the files that may travel back in a page
}

// New returns a Console.
func New(c Config) (*Console, error) {
	look, err := ui.New()
	if err != nil {
		return nil, err
	}
	out := &Console{Config: c, ui: look, pages: map[string]route{}, reports: &cspReporter{log: c.Log, now: c.Now}}
	out.keptMemory = semaphore.NewWeighted(maxKeptMemory)
	for _, p := range routeTable() {
		out.pages[p.Operation] = p
	}
	return out, nil
}

// OwnsPath reports whether a URL path belongs to the console, even if it has no page there.
func OwnsPath(path string) bool {
	return path == "/" || path == "/console" || strings.HasPrefix(path, "/console/")
}

// Serve handles a request that the gate has admitted.
func (c *Console) Serve(w http.ResponseWriter, r *http.Request, who access.Caller, operation string) error {
	v := c.newContext(w, r, who, operation)
	v.noteActivity()
	serve := v.serve
	if r.Method == http.MethodPost {
		serve = v.submit
	}
	if err := serve(); err != nil {
		return refusal{err, v}
	}
	return nil
}

// serveAsset serves a static file. Its name contains its hash, so it can be cached indefinitely.
func (v *requestContext) serveAsset() error {
	a, found := v.ui.Asset(v.r.PathValue("asset"))
	if !found {
		return problem.New(problem.NotFound, "the file belongs to another release").WithAdvice("load the page again")
	}
	v.w.Header().Set("Cache-Control", "public, max-age=31536000, immutable") // RFC 8246
	return v.send(http.StatusOK, a.Type, a.Bytes)
}

// contentSecurityPolicy returns a page's policy (CSP 3). It allows only this server's files and the page's
// own script, and forbids inline code and turning strings into HTML. Violations are reported.
func contentSecurityPolicy(nonce string) string {
	return strings.Join([]string{
		"default-src 'none'", "script-src 'nonce-" + nonce + "'", "style-src 'self'", "img-src 'self'", "media-src 'self'", "connect-src 'self'",
		"form-action 'self'", "base-uri 'none'", "frame-ancestors 'none'", "require-trusted-types-for 'script'", "trusted-types 'none'",
		"report-uri " + reportsPath,
	}, "; ")
}

// SetSecurityHeaders sets the headers that every console response has (OWASP ASVS 5, V3).
func SetSecurityHeaders(h http.Header) {
	h.Set("Content-Security-Policy", "default-src 'none'; frame-ancestors 'none'") // pages override this
	h.Set("Referrer-Policy", "no-referrer")
	h.Set("Cross-Origin-Opener-Policy", "same-origin")
	h.Set("Cross-Origin-Resource-Policy", "same-origin")
	h.Set("Permissions-Policy", "camera=(), microphone=(), geolocation=()")
}
