// Package rest implements the HTTPS API. Package api defines its contract, from which the routing is also
// generated.
//
// The gate admits requests only according to the table in package access. Each operation has a handler of
// its name, which the generated type operations calls after the checks that the description implies. Handlers only
// translate between the API's types and the services, which do the work. The package must never put personal data
// or a key into a log or a problem document.
package rest

import (
	"context"
	"io/fs"
	"log/slog"
	"time"

	"gatehouse/appliance/account/admin"
	"gatehouse/appliance/account/idp"
	"gatehouse/appliance/account/staff"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/appliance/ops/archiver"
	"gatehouse/appliance/ops/auditlog"
	"gatehouse/appliance/ops/finalise"
	"gatehouse/appliance/ops/health"
	"gatehouse/appliance/ops/hsmseal"
	"gatehouse/appliance/ops/keyrotation"
	"gatehouse/appliance/ops/membership"
	"gatehouse/appliance/ops/reporting"
	"gatehouse/appliance/ops/tenantmove"

	"gatehouse/appliance/ops/tenantkey"
	"gatehouse/appliance/ops/tier"
	"gatehouse/appliance/ops/webhook"
	"gatehouse/engine"
	"gatehouse/engine/picture"
)

// Limits of the API.
const (
	// maxJSON limits a JSON body. The largest value, a certificate, has 16 KiB.
	maxJSON = 64 << 10
	// maxPolicy limits a body with rules or settings of 190 KiB, in which every character may be escaped.
	maxPolicy   = 512 << 10
	MaxWait     = 30 * time.Second // longest wait for a decision
	defaultWait = 10 * time.Second
	// streamTimeout ends an event stream, so that no connection stays open indefinitely.
	streamTimeout     = 10 * time.Minute
	heartbeatInterval = 15 * time.Second
	// galleryRetryAfter is the Retry-After while a gallery is loading. A million templates should be ready
	// within five seconds of a start.
	galleryRetryAfter = 5 * time.Second
	// Page sizes.
	defaultLimit = 50
	maxLimit     = 200
)

// formMemory returns the memory budget for buffered forms. It fits one comparison of the largest pictures, or
// twenty of typical phone pictures.
func formMemory() int64 { return 2*int64(picture.DefaultLimits().Bytes) + FormOverhead }

// Config holds the API's dependencies and limits.
type Config struct {
	Manual  fs.FS // the built manual; may be nil
	Version string
	kyc.Services
	Admin    *admin.Service
	HSM      *hsmseal.Manager
	AuditLog *auditlog.Service
	Imports  *tenantmove.Importer
	Webhooks *webhook.Notifier
	Staff    *staff.Service
	Tokens   *idp.Tokens
	Backup   *archiver.Archiver
	Tier     *tier.Service
	Members  *membership.Service
	Keys     *keyrotation.Rotator

	TenantKeys *tenantkey.Manager

	Engine    *engine.Engine
	Sources   health.Sources
	GoLive    *health.GoLive
	Finaliser *finalise.Service
	Metrics   *health.Metrics
	Log       *slog.Logger
	Now       func() time.Time
	Proposer  *proposal.Proposer
	// Reporting produces the KYC reports and the evidence for an audit.
	Reporting *reporting.Service
	// TenantExports writes the exports of whole tenants.
	TenantExports *tenantmove.Exporter
	// CaptureEndpoint returns the base of this node's capture links, and the certificate chain that it serves there.
	CaptureEndpoint func() (base string, chain [][]byte, err error)
	// AcceptSpecimens is set if the node approves specimen documents in every tenant.
	AcceptSpecimens bool
	// Stopping is done when the node begins to stop. Waiting requests then return.
	Stopping context.Context
	// Fatal ends the process after a disk sync has failed.
	Fatal func(error)
	// MaxStandaloneOps limits concurrent standalone operations, such as face comparisons. Further requests get status
	// 429.
	MaxStandaloneOps func() int
}

// Server has a handler for each operation of the API.
type Server struct {
	Config
	denied        func(access.Caller)
	standaloneOps *fairSemaphore // standalone operations, per client
	forms         memoryBudget   // for buffered forms
	exports       *fairSemaphore // running exports, per tenant
	texts         *ruleset.CustomerTexts
	operators     *operatorFilter
}

// New returns the API's handlers. They call denied when a use case refuses a caller for lack of a role.
func New(c Config, denied func(access.Caller)) (*Server, error) {
	texts, err := ruleset.ReadCustomerTexts()
	if err != nil {
		return nil, err
	}
	return &Server{Config: c, denied: denied, standaloneOps: newFairSemaphore(c.MaxStandaloneOps), forms: memoryBudget{limit: formMemory()},
		exports: newFairSemaphore(func() int { return maxConcurrentExports }), texts: texts, operators: newOperatorFilter()}, nil
}

// Register adds the handlers of all operations to a router.
func (s *Server) Register(router ServeMux) {
	HandlerWithOptions(operations{s}, StdHTTPServerOptions{BaseRouter: router, ErrorHandlerFunc: s.writeParameterError})
}
