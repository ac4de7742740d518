// Package gate is the middleware in front of the REST API and the console. For every request it finds the
// route, authenticates the caller, checks the roles and enforces the rate limits. The API and the console
// import neither this package nor each other.
package gate

import (
	"net/http"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/web/console"
	"gatehouse/appliance/web/reader"
	"gatehouse/appliance/web/rest"
)

// Config holds the services that both front ends use, and the gate's own limits.
type Config struct {
	rest.Config
	// Rate and Concurrent limit a client's requests per second and its concurrent requests.
	Rate, Concurrent int
	// Endpoint tells the console where clients reach the API; see console.Config.
	Endpoint func(host string) (address string, trusted []byte, err error)
}

// Handlers holds the HTTP handlers, which share one gate. Both serves all routes; API and Console serve only
// their own.
type Handlers struct{ Both, API, Console http.Handler }

// New returns the handlers for all routes.
func New(c Config) (*Handlers, error) {
	d := &denialRecorder{proposer: c.Proposer, metrics: c.Metrics, log: c.Log, now: c.Now, limiter: newRateLimiter("credential", c.Rate, c.Concurrent)}
	server, err := rest.New(c.Config, d.recordMissingRole)
	if err != nil {
		return nil, err
	}
	pages, err := console.New(console.Config{
		Services: c.Services, Engine: c.Engine, Admin: c.Admin, HSM: c.HSM, AuditLog: c.AuditLog, Members: c.Members, Staff: c.Staff,
		State: c.Sources.State, Anomalies: c.Sources.Anomalies, Log: c.Log, Now: c.Now, Webhooks: c.Webhooks, Endpoint: c.Endpoint,
		Tier: c.Tier, TenantKeys: c.TenantKeys, GoLive: c.GoLive, Health: c.Sources,
		Export: server.SendBundle, Alone: server.RunLimited, Receive: server.ReceiveList, ReceivePack: server.ReceivePack, Stopping: c.Stopping,
		ExportSubject: server.SendSubjectExport, Reporting: c.Reporting, SendReport: rest.SendReport,
		ReceiveForm: server.ReceiveForm, ParseSession: rest.ParseSessionRequest, ExportSessions: server.SendSessionExport, Backup: c.Backup,
		ExportCustomers: server.SendCustomerExport, SendAttachment: server.SendAttachment,
		ReceiveTrust: server.ReceiveTrust, ReceiveCustomers: server.ReceiveCustomers, SendScreening: server.SendScreening,
	})
	if err != nil {
		return nil, err
	}
	t := newRouter()
	server.Register(t)
	readers := &reader.Server{Staff: c.Staff, Sessions: c.Sessions, Board: c.Counter, Log: c.Log, Stopping: c.Stopping}
	g, err := newGate(c, t, d, pages, readers)
	if err != nil {
		return nil, err
	}
	register := func(routes []access.Route, serve func(http.ResponseWriter, *http.Request, access.Caller, string) error) {
		for _, p := range routes {
			t.HandleFunc(p.Method+" "+p.Path, func(w http.ResponseWriter, r *http.Request) {
				server.RunHandler(r, func(c access.Caller) error { return serve(w, r, c, p.Operation) },
					func(c access.Caller, err error) { g.writeError(w, r, c, err) })
			})
		}
	}
	register(console.Routes(), pages.Serve)
	register(reader.Routes(), readers.Serve)
	return &Handlers{Both: g, API: g.withRoutes(false), Console: g.withRoutes(true)}, nil
}
