package access

import (
	"slices"
	"sync"

	"gatehouse/store/audit"
	"gatehouse/store/state"
)

// Role is a set of permissions of a client or user.
type Role string

const (
	PlatformAdmin Role = state.PlatformAdmin // manages the cluster: tenants, seal
	TenantAdmin   Role = state.TenantAdmin   // manages a tenant and its clients
	Operator      Role = "operator"          // runs verifications at a branch
	Reviewer      Role = "reviewer"          // reviews evidence
	Compliance    Role = "compliance"        // sees everything and can erase
	Auditor       Role = "auditor"           // reads the audit log
	Monitor       Role = "monitor"           // health and metrics
)

// Roles returns all roles.
func Roles() []Role {
	return []Role{PlatformAdmin, TenantAdmin, Operator, Reviewer, Compliance, Auditor, Monitor}
}

// Route describes one API operation: who may call it and which audit event it records.
type Route struct {
	Operation string // operationId in openapi.yaml
	Method    string
	Path      string
	Roles     []Role       // any one suffices; empty: no credential needed
	Audit     audit.Action // empty if the operation changes nothing and shows no personal data
	Traits    Trait        // bit set
}

// Trait is a flag for a route that needs special handling.
type Trait uint16

const (
	Sealed          Trait = 1 << iota // also served by a sealed node
	Local                             // reports this node's state even without a quorum, using the last known credentials
	Bulk                              // uploads evidence, so is refused when the disk is full
	Probe                             // also served without a credential, as a bare yes or no, for load balancers
	Own                               // open to any authenticated caller, for their own data
	WhileSuspended                    // also served while the caller's tenant is suspended
	WhileLocked                       // also served while the caller's tenant is locked
	WhileRolledBack                   // also served after a rollback has stopped the cluster, as are Sealed and Local routes
	WhileOldData                      // also served while data of an earlier release waits to be finalised, as are Sealed and Local routes
)

// HasTrait reports whether the route has any of the traits in t.
func (r Route) HasTrait(t Trait) bool { return r.Traits&t != 0 }

// routesByOperation is a constant table. It is built once, because a node looks up hundreds of routes as it starts.
var routesByOperation = sync.OnceValue(func() map[string]Route {
	routes := map[string]Route{}
	for _, route := range Routes() {
		routes[route.Operation] = route
	}
	return routes
})

// RouteOf returns an operation of the API. It panics if there is no such operation, because an empty route would admit
// everybody.
func RouteOf(operation string) Route {
	route, isKnown := routesByOperation()[operation]
	if !isKnown {
		panic("access: unknown operation " + operation)
	}
	route.Roles = slices.Clone(route.Roles)
	return route
}

// The versions of the API that a node serves.
const (
	OldestVersion = 2
	NewestVersion = 3
)

// Authentication methods.
const (
	ByKey         = "key"
	ByCertificate = "certificate"
	ByToken       = "token" // an OAuth2 access token
	ByCode        = "code"
	ByTicket      = "ticket" // a customer on the capture page
	ByNothing     = "none"
	// Methods for console users.
	ByAuthenticator = "password+totp"
	ByRecovery      = "password+recovery"
	ByPasskey       = "passkey"
	ByProvider      = state.AuthnOIDC
	ByLink          = "link"
	ByDemo          = "demo"
	ByReader        = "reader" // the program at a teller's chip reader
)

// Caller identifies the sender of a request and carries the request's metadata.
type Caller struct {
	Client  string // client or user ID; empty if unauthenticated
	Tenant  string
	Roles   []Role
	Authn   string   // authentication method; empty for the node itself
	KeyHash [32]byte // SHA-256 of the API key, if Authn is ByKey
	Request string   // request ID
	Route   string   // method and path in the route table
	Purpose string
	Test    string // purpose of a test tenant (state.SpecimenTenant, state.LoadTestTenant); empty in production
	// Trial is set if the cluster is one.
	Trial bool
	// Suspended is set if the caller's tenant is suspended.
	Suspended bool
	// OwnBranch is the branch to whose sessions the caller is limited; empty: it has no limit.
	OwnBranch string
	// MinVersion is the oldest API version that the caller's credential may use.
	MinVersion int
	// Seen is what the request's changes rest on, or nil.
	Seen *Seen
}

// CanAccess reports whether the caller may use the route.
func (c Caller) CanAccess(r Route) bool {
	return len(r.Roles) == 0 || slices.ContainsFunc(c.Roles, func(have Role) bool { return slices.Contains(r.Roles, have) })
}

// IsSuspendedFrom reports whether the suspension of the caller's tenant closes a route.
func (c Caller) IsSuspendedFrom(r Route) bool { return c.Suspended && !r.HasTrait(WhileSuspended) }

// IsTest reports whether the caller's verifications are not real ones, because its tenant is for tests or belongs to a trial.
func (c Caller) IsTest() bool { return c.Test != "" || c.Trial }

// HasRole reports whether the caller has a role.
func (c Caller) HasRole(r Role) bool { return slices.Contains(c.Roles, r) }
